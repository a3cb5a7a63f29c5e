"""Strikes members with a fault, and heals it. Starting members again is left to the supervisor."""
import random
import signal
from collections.abc import Callable
from itertools import combinations, product

from harness.cluster import Cluster, Member
from .syscalls import SPACE_TAKERS, SYNCS, Injection

# After these a member may stop itself.
STOPPING_FAULTS = ("eio", "enospc")


def choose(target: str, members: list[Member], leader: Member | None, rng: random.Random) -> list[Member]:
    """The victims. Where the leader is gone or not known, any member stands for it."""
    first = leader if leader in members and leader else rng.choice(members)
    others = [member for member in members if member is not first]
    if target == "leader":
        return [first]
    if target == "follower":
        return [rng.choice(others or members)]
    return rng.sample(members, {"all": len(members), "majority": len(members) // 2 + 1, "some": rng.randint(1, len(members))}[target])


class Strike:
    """One fault, in force from the constructor's return until heal()."""

    def __init__(self, kind: str, cluster: Cluster, victims: list[Member], rng: random.Random) -> None:
        self.kind, self.victims, self._cluster = kind, victims, cluster
        self._injections: list[Injection] = []
        self._undo: list[Callable[[], None]] = []
        strikes: dict[str, Callable[[], None]] = {
            "kill": self._kill,
            "power": self._cut_power,
            # What a member acknowledges while its syncs hang is not on its disk when the power goes.
            "hang-power": lambda: self._inject(SYNCS, "delay_enter=600s"),
            "eio": lambda: self._inject(SYNCS, f"error=EIO:when={rng.choice([1, 1, 2, 5])}+"),
            "enospc": lambda: self._inject(SPACE_TAKERS, "error=ENOSPC"),
            "slow": lambda: self._inject(SYNCS, f"delay_enter={rng.choice([100, 400, 1500])}ms"),
            "full": lambda: self._fill(rng),
            "partition": self._partition,
            "freeze": self._freeze,
        }
        strikes[kind]()

    def heal(self) -> None:
        if self.kind == "hang-power":
            self._cut_power()
        for injection in self._injections:
            injection.end()
        for undo in self._undo:
            undo()

    def _signal(self, number: signal.Signals) -> None:
        for member in self.victims:
            member.signal(number)

    def _kill(self) -> None:
        self._signal(signal.SIGKILL)
        for member in self.victims:
            member.kill()

    def _cut_power(self) -> None:
        # Stopped first and killed before the disk goes: no other machine may hear of closed sockets or I/O errors, as none would without power.
        victims = [member for member in self.victims if member in self._cluster.members]
        disks = [disk for member in victims for disk in member.disks]
        self._signal(signal.SIGSTOP)
        self._cluster.network.switch_off(member.machine for member in victims)
        self._signal(signal.SIGKILL)
        for disk in disks:
            disk.cut_power()
        while self._injections:
            self._injections.pop().abort()
        self._kill()
        for disk in disks:
            disk.restore_power()

    def _inject(self, calls: str, effect: str) -> None:
        for member in self.victims:
            if member.process and member.is_running:
                injection = Injection(member.process.pid, calls, effect, f"{self._cluster.logs}/{member.name}.strace")
                self._injections.append(injection)
                # strace cannot attach to a process that is exiting, as a removed member does.
                if not injection.is_attached:
                    member.process.wait(10)

    def _fill(self, rng: random.Random) -> None:
        for member in self.victims:
            disk = rng.choice(member.disks)
            disk.fill()
            self._undo.append(disk.free)

    def _partition(self) -> None:
        """The victims from the others; when all are victims, each from each."""
        inside = [member.machine for member in self.victims]
        outside = [member.machine for member in self._cluster.members if member not in self.victims]
        self._cluster.network.cut(product(inside, outside) if outside else combinations(inside, 2))
        self._undo.append(self._cluster.network.heal)

    def _freeze(self) -> None:
        self._signal(signal.SIGSTOP)
        self._undo.append(lambda: self._signal(signal.SIGCONT))
