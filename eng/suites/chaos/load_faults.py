"""Single faults for load.py. Each is a generator that gets the leader's name, breaks something, yields, and heals it."""
import json
import os
import random
import signal
import subprocess
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from harness import Checks, wait_for, wait_until
from harness.api import ALL_KEYS, Json, encode
from .load_store import LoadedStore

HEAL_SECONDS = 60
# Dropping all packets of one direction would stop both, since TCP waits for acknowledgements. PSH is on the packets that carry messages' ends.
MESSAGES = ("-p", "tcp", "--tcp-flags", "PSH", "PSH")
Broken = Iterator[None]


@dataclass(frozen=True)
class Fault:
    name: str
    strike: Callable[[str], Broken]
    seconds: float
    # Two members stay in touch, so service must go on.
    spares_majority: bool = True


class Faults:
    def __init__(self, store: LoadedStore, checks: Checks, chance: random.Random) -> None:
        self._store, self._check, self._random = store, checks.that, chance

    def all(self) -> list[Fault]:
        store = self._store
        if store.has_witness:
            return [
                Fault("with a witness, kill -9 of the leader", self._kill_beside_witness, 2),
                Fault("with a witness, it is cut off", self._cut_off_witness, 3),
                Fault("with a witness, full outage, kill -9 of all", lambda _: self._kill(*store.names), 0, spares_majority=False),
            ]
        return [
            Fault("nothing", lambda _: self._kill(), 2),
            Fault("kill -9 of the leader", self._kill, 3),
            Fault("kill -9 of a follower", lambda leader: self._kill(self._follower(leader)), 2),
            Fault("kill -9 of a majority", lambda leader: self._kill(leader, self._follower(leader)), 2, spares_majority=False),
            Fault("full outage, kill -9 of all", lambda _: self._kill(*store.names), 1, spares_majority=False),
            Fault("leader cut off", self._cut, 4),
            Fault("leader cut off while it acknowledges alone", self._roll_back, 3),
            Fault("leader mute, hears the others", lambda leader: self._cut(leader, chains=["OUTPUT"], match=MESSAGES), 5),
            Fault("leader deaf, is heard by the others", lambda leader: self._cut(leader, chains=["INPUT"], match=MESSAGES), 5),
            Fault("followers cut off from each other", lambda leader: self._cut(*store.others(leader)), 3),
            Fault("leader stopped for a while (SIGSTOP)", self._freeze, 4),
            Fault("rolling restart", self._roll, 0),
            Fault("leader's disk full", self._fill_disk, 3, spares_majority=False),
            Fault("flipped bit in the middle of a closed log", lambda leader: self._flip(self._follower(leader), in_middle=True), 2),
            Fault("flipped bit at the end of a closed log", lambda leader: self._flip(self._follower(leader), in_middle=False), 2),
        ]

    def check_witness(self, when: str) -> None:
        calls: list[tuple[str, Json]] = [("range", ALL_KEYS), ("range", {**ALL_KEYS, "serializable": True}), ("put", {"key": encode("k")})]
        reasons = [self._store.refusal(self._store.last, f"kv/{path}", request) for path, request in calls]
        self._check(f"the witness refuses reads, stale reads and writes {when}", all("this member is a witness" in reason for reason in reasons), reasons)

    def _follower(self, leader: str) -> str:
        return self._random.choice(self._store.others(leader))

    def _kill(self, *victims: str) -> Broken:
        self._store.kill(*victims)
        yield
        self._store.launch(*victims)

    def _cut(self, name: str, *peers: str, chains: Sequence[str] = ("OUTPUT", "INPUT"), match: Sequence[str] = ()) -> Broken:
        for peer in peers or self._store.others(name):
            for chain in chains:
                self._store.drop(name, chain, peer, *match)
        yield
        self._store.iptables(name, "-F")

    def _freeze(self, leader: str) -> Broken:
        self._store.processes[leader].send_signal(signal.SIGSTOP)
        yield
        self._store.processes[leader].send_signal(signal.SIGCONT)

    def _roll(self, leader: str) -> Broken:
        for name in [*self._store.others(leader), leader]:
            self._check(f"rolling restart: {name} shuts down cleanly", (status := self._store.stop(name)) == 0, f"exit {status}")
            self._check(f"rolling restart: another member leads as soon as {name} has exited", self._store.another_leads(name))
            self._store.launch(name)
            self._store.ready(HEAL_SECONDS)
        yield

    def _fill_disk(self, _: str) -> Broken:
        store, small = self._store, self._store.last
        store.make_leader(small)
        # Without a buffer: what a full disk leaves in one would be written, and fail, once more at the close.
        with open(f"{store.home}/{small}/ballast", "wb", buffering=0) as file, suppress(OSError):
            while file.write(bytes(1 << 20)):
                pass
        yield
        self._check("disk full: the member says so", "of disk are free: writes are refused" in store.log_text(small))
        os.remove(file.name)
        if store.processes[small].poll() is not None:
            store.launch(small)

    def _flip(self, victim: str, in_middle: bool) -> Broken:
        store = self._store
        store.stop(victim)
        with sorted(Path(store.home, victim).rglob("wal-*.log"))[0 if in_middle else -1].open("r+b") as file:
            used = file.read().rstrip(b"\0")
            # The very last record says that what is before it was durable; it holds nothing else.
            at = file.seek(len(used) // 2 if in_middle else len(used) - 100)
            file.write(bytes([used[at] ^ 1 << self._random.randrange(8)]))
        before = len(store.log_text(victim))
        store.launch(victim)
        yield
        for what, texts in (("notices", ["is damaged at byte", "does not follow the records before it"]), ("is repaired", ["the damaged log is repaired"])):
            said, _ = wait_until(lambda: any(text in store.log_text(victim)[before:] for text in texts), HEAL_SECONDS)
            self._check(f"flipped bit: the member {what} and says so", said, "" if said else store.log_text(victim)[-300:])

    def _kill_beside_witness(self, leader: str) -> Broken:
        for _ in self._kill(leader):
            leads = wait_until(lambda: self._store.leader() in set(self._store.with_data) - {leader}, HEAL_SECONDS)[0]
            self._check("with a witness, kill -9 of the leader: the other member with data leads", leads)
            yield

    def _cut_off_witness(self, _: str) -> Broken:
        yield from self._cut(self._store.last)
        self.check_witness("after it was cut off")

    def _roll_back(self, leader: str) -> Broken:
        """A leader that is cut off acknowledges writes whose concern allows that. The failover takes them back, and they can be written again."""
        store, folder, other = self._store, f"taken-back/{self._random.getrandbits(32)}", self._follower(leader)

        def put(concern: str) -> dict[str, str]:
            headers = {"veche-write-concern": concern, "veche-write-timeout-ms": "50"}
            writes = {f"{folder}/{concern}{number}": f"value {number}" for number in range(20)}
            return {key: value for key, value in writes.items() if store.post(leader, "/v3/kv/put", {"key": encode(key), "value": encode(value)}, headers)}

        def rollback(*arguments: str) -> list[Json]:
            printed = subprocess.run([store.program, "rollback", *arguments, "-o", "json"], capture_output=True, text=True).stdout
            return [json.loads(line) for line in printed.splitlines() if line.strip()]

        def files() -> list[str]:
            return [os.path.join(store.home, leader, "rollback", row["file"]) for row in rollback("list", "--data-dir", f"{store.home}/{leader}")]

        def are_kept() -> bool:
            rows = [row for file in files() for row in rollback("show", file) if (row.get("acknowledged"), row.get("concern")) == ("yes", "leader")]
            return weak.items() <= {(row.get("key"), row.get("value")) for row in rows}

        for _ in self._cut(leader):
            # Those first: it steps down when it has heard from no peer for a while.
            weak = put("leader")
            self._check("a leader that is cut off acknowledges writes at leader, and none at majority", weak and not put("majority"), len(weak))
            yield
        wait_for("rollback files with their values, their concern, and that they were acknowledged", are_kept, HEAL_SECONDS)
        self._check("writes at leader: the cluster has none of them", not weak.keys() & store.below(other, folder).keys())
        for file in files():
            done = subprocess.run([store.program, "rollback", "reapply", file, "--endpoints", store.endpoints, "--timeout=30s"], capture_output=True, text=True)
            print(done.stdout, done.stderr, flush=True)
        self._check("writes at leader: reapply writes them", wait_until(lambda: weak.items() <= store.below(other, folder).items(), 20)[0])
