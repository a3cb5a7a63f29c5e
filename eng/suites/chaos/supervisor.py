"""Keeps members running as an init system does, and lets a step's fault strike and heal while the operator waits.

Only the calling thread touches processes, disks and the network. Calls to members run beside it, so a fault can strike while one is under way.
"""
import random
import signal
import subprocess
import time
from collections.abc import Callable, Sequence
from concurrent import futures
from datetime import datetime
from typing import TypeVar

from harness.api import CallFailed
from harness.cluster import Cluster, Member
from .faults import STOPPING_FAULTS, Strike, choose
from .plan import Fault
from .verdicts import Violation

T = TypeVar("T")
POLL_SECONDS = 0.15


class NotYet(Exception):
    """What an attempt found instead of what it waits for."""


def note(text: str) -> None:
    """A line of the life's own log, to be read beside the members' logs."""
    print(f"{datetime.now():%H:%M:%S.%f}"[:-3], text, flush=True)


class Supervisor:
    def __init__(self, cluster: Cluster, deadline_seconds: float) -> None:
        self.cluster, self._deadline_seconds = cluster, deadline_seconds
        self.leader: Member | None = None
        self.strike: Strike | None = None
        # Members whose system calls were made to fail at some time.
        self.had_errors: set[str] = set()
        self._wanted: set[Member] = set()
        self._leaving: set[Member] = set()
        self._may_exit: set[subprocess.Popen[bytes] | None] = set()
        self._fault: Fault | None = None
        self._rng = random.Random(0)
        self._strike_at: float | None = None
        self._heal_at: float | None = None
        self._was_struck = False
        self._served: set[Member] = set()
        self._pool = futures.ThreadPoolExecutor(1)

    def begin_step(self, fault: Fault | None, rng: random.Random) -> None:
        self._fault, self._rng, self._was_struck = fault, rng, False
        self._served = set(self.cluster.members)

    def point(self, number: int) -> None:
        """A point of an operation. If the step's fault is due here, it strikes now or within the next moments."""
        if self._fault and self._fault.point <= number and self._strike_at is None:
            self._strike_at = time.monotonic() + self._rng.choice([0, 0.01, 0.05, 0.4]) * self._rng.random()
            self._tick()

    def strike_now(self) -> None:
        """The step's fault strikes unless it has, and then lasts until finish_fault()."""
        if fault := self._fault:
            victims = choose(fault.target, self.cluster.members, self.leader, self._rng)
            note(f"{fault.kind} strikes {' '.join(member.name for member in victims)}")
            self._fault, self._strike_at, self._was_struck = None, None, True
            if fault.kind in STOPPING_FAULTS:
                self._may_exit |= {member.process for member in victims}
                self.had_errors |= {member.name for member in victims}
            self.strike = Strike(fault.kind, self.cluster, victims, self._rng)
            self._excuse_starts_on_full_disks()

    def finish_fault(self) -> None:
        """Returns when the step's fault has struck and is healed."""
        self.strike_now()
        self._schedule_healing()
        self.wait("the fault's end", lambda: self.strike is None)

    def _schedule_healing(self) -> None:
        if self.strike and self._heal_at is None:
            self._heal_at = time.monotonic() + self._rng.uniform(0.2, 2)

    def start(self, member: Member) -> None:
        note(f"starting {member.name}")
        self._wanted.add(member)
        self.cluster.start(member)
        self._excuse_starts_on_full_disks()

    def _excuse_starts_on_full_disks(self) -> None:
        """A member's first start fails on a full disk. One that served before this step has to stay, also when it restarts."""
        if self.strike and self.strike.kind == "full":
            self._may_exit |= {member.process for member in self.strike.victims if member not in self._served}

    def stop(self, member: Member) -> None:
        """With SIGTERM, which has to end it with status 0."""
        note(f"stopping {member.name}")
        self._wanted.discard(member)
        member.signal(signal.SIGTERM)
        self.wait(f"{member.name} to shut down", lambda: not member.is_running)
        # Before a process has set its handler, the signal itself ends it.
        if member.process and member.process.returncode not in (0, -signal.SIGTERM) and member.process not in self._may_exit:
            raise self._exited(member)
        member.process = None

    def expect_removal(self, member: Member) -> None:
        """From now on the member may exit with status 0, and then stays down."""
        self._leaving.add(member)

    def await_removal(self, member: Member) -> None:
        self.wait(f"the removed {member.name} to stop itself", lambda: member not in self._wanted)
        self.destroy([member])

    def destroy(self, members: Sequence[Member]) -> None:
        note(f"destroying {' '.join(member.name for member in members)}")
        self._wanted -= set(members)
        if self.strike and self.strike.kind == "hang-power":
            self._heal()
        self.cluster.destroy(members)

    def wait(self, what: str, attempt: Callable[[], T | None]) -> T:
        """Repeats an attempt until it returns something true. It must not start or stop members."""
        deadline, last = time.monotonic() + self._deadline_seconds, ""
        while time.monotonic() < deadline:
            future = self._pool.submit(attempt)
            while not futures.wait([future], self._until_next_tick()).done:
                self._tick()
            try:
                if result := future.result():
                    return result
            except (CallFailed, NotYet) as failure:
                last = f"; last: {failure}"
            time.sleep(self._until_next_tick())
            self._tick()
        raise Violation("stuck", f"waited {self._deadline_seconds:g} s for {what}{last}")

    def _until_next_tick(self) -> float:
        return min([POLL_SECONDS, *(max(0, due - time.monotonic()) for due in (self._strike_at, self._heal_at) if due is not None)])

    def _tick(self) -> None:
        if self._strike_at is not None and time.monotonic() >= self._strike_at and self.cluster.members:
            self.strike_now()
            self._schedule_healing()
        if self._heal_at is not None and time.monotonic() >= self._heal_at:
            self._heal()
        for member in self.cluster.members:
            if member in self._wanted and not member.is_running:
                self._revive(member)

    def _heal(self) -> None:
        if self.strike:
            note(f"{self.strike.kind} ends")
            self.strike.heal()
        self.strike = self._heal_at = None

    def _revive(self, member: Member) -> None:
        if member.process:
            note(f"{member.name} exited with status {member.process.returncode}")
            if member in self._leaving and member.process.returncode == 0:
                self._wanted.discard(member)
                return
            if member.process not in self._may_exit and not (self._was_struck and member.is_new):
                raise self._exited(member)
            member.process = None
        if self.strike is None:
            self.start(member)

    @staticmethod
    def _exited(member: Member) -> Violation:
        with open(member.log_file, errors="replace") as log:
            last = log.readlines()[-1].strip()
        return Violation("exit", f"{member.name} exited with status {member.process and member.process.returncode}: {last}")
