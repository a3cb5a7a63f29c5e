"""One fault at a time under heavy load: first with three members, then with two and a witness. `veche drill record` judges the history of each fault."""
import random
import re
import time
from pathlib import Path

from harness import Checks, wait_for, wait_until
from harness.api import encode
from harness.network import Network
from suites.recording import Recording, busy_machine_seconds
from .load_faults import HEAL_SECONDS, Fault, Faults
from .load_store import LoadedStore
from .report import MAJORITY_PAUSE_SECONDS
from .result import Script


def play(script: Script, program: str, home: Path, logs: Path, checks: Checks) -> list[list[str]]:
    """Returns the rows of the results page."""
    network, run = Network(), Run(script, checks)
    for first_machine, has_witness in ((1, False), (4, True)):
        run.play(LoadedStore(str(home), str(logs), program, network, first_machine, has_witness))
    return run.rows


class Run:
    def __init__(self, script: Script, checks: Checks) -> None:
        self._only, self._until, self._random, self._checks = script.only, time.monotonic() + 60 * script.minutes, random.Random(script.seed), checks
        self._quiet_pause_seconds = 0.0
        self.rows: list[list[str]] = []

    def play(self, store: LoadedStore) -> None:
        faults, written = Faults(store, self._checks, self._random), dict[str, str]()
        if not (chosen := [fault for fault in faults.all() if re.search(self._only, fault.name) or fault.name == "nothing"]):
            return
        store.launch(*store.names)
        for fault in chosen:
            written |= self._record(store, fault, 1)
        while time.monotonic() < self._until:
            written |= self._record(store, self._random.choice(chosen), self._random.uniform(0.3, 4))

        def agreed() -> dict[str, str] | None:
            first, *others = [store.below(name, "chaos") for name in store.with_data]
            return first if all(other == first for other in others) else None

        lost = written.items() - wait_for("all members to have the same data", agreed, 30).items()
        self._checks.that("all members have every write-once key that was acknowledged", written and not lost, f"{len(lost)} of {len(written)} lost")
        if store.has_witness:
            faults.check_witness("in the end")
        store.kill(*store.names)

    def _record(self, store: LoadedStore, fault: Fault, stretch: float) -> dict[str, str]:
        """Returns the write-once keys that were acknowledged."""
        number, leader = f"{len(self.rows) + 1:04}", wait_for("healthy members and a leader", lambda: store.ready(1)[0], HEAL_SECONDS)
        recording = Recording([store.client[name] for name in store.with_data], f"chaos/{number}/", f"{store.home}/history-{number}", store.program)
        time.sleep(1.5)
        begun = time.monotonic_ns()
        for _ in fault.strike(leader):
            time.sleep(fault.seconds * stretch)
            if fault.spares_majority:
                self._write_during(store, fault, leader)
        lasted = (time.monotonic_ns() - begun) / 1e9
        ready, healing = store.ready(HEAL_SECONDS)
        time.sleep(1)
        ended = time.monotonic_ns()
        recording.stop()
        self._checks.that(f"{fault.name}: three healthy members and one leader after it", ready, f"{healing:.1f} s after healing")
        recording.judge(self._checks, fault.name, store.logs)
        writes, reads, client = recording.pauses(begun, ended)
        self._quiet_pause_seconds = self._quiet_pause_seconds or writes
        if fault.spares_majority:
            bound = MAJORITY_PAUSE_SECONDS + busy_machine_seconds(self._quiet_pause_seconds)
            self._checks.that(f"{fault.name}: a majority is in touch, so writes go on", writes < bound, f"longest pause {writes:.2f} s")
        outcomes = [str(recording.told.get(outcome, 0)) for outcome in ("ok", "info", "fail")]
        self.rows.append([fault.name, f"{lasted:.1f}", f"{writes:.2f}", f"{reads:.2f}", f"{client:.2f}", f"{healing:.1f}", *outcomes])
        return dict(recording.once)

    def _write_during(self, store: LoadedStore, fault: Fault, old_leader: str) -> None:
        """Most faults are shorter than the bound on the pause, so a cluster that just waited for the healing would keep that bound."""
        # The old leader last: when it is cut off or stopped, the call lasts until its timeout.
        members = sorted(store.with_data, key=lambda name: name == old_leader)
        written, _ = wait_until(lambda: any(store.post(name, "/v3/kv/put", {"key": encode("probe")}) for name in members), MAJORITY_PAUSE_SECONDS)
        self._checks.that(f"{fault.name}: a write is acknowledged before the fault is healed", written)
