"""Load, faults and samples for the length of a soak, and the accounts at its end."""
import json
import signal
import threading
import time
import traceback
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from pathlib import Path

from harness import Stuck, shell, wait_for
from harness.network import Network
from . import verdicts
from .ledger import Contents
from .plan import MEMBERS, Fault, faults_of
from .system import System
from .verdicts import Verdict

SAMPLE_SECONDS, SAMPLES_PER_LINE, STOP_SECONDS = 5, 12, 120
# An archive lacks the writes of its last interval of 5 s, and counts as behind after three intervals and 2 s.
ARCHIVE_SECONDS = 20


def attempt(claim: str, work: Callable[[], Verdict]) -> Verdict:
    """An error fails this verdict, and the others are still given."""
    try:
        return work()
    except Exception as error:
        traceback.print_exc()
        return Verdict(claim, False, str(error) or repr(error))


class Soak:
    def __init__(self, systems: Sequence[System], network: Network, logs: Path, seed: int, seconds: float) -> None:
        self.systems, self._network, self._logs, self._seed, self._seconds = systems, network, logs, seed, seconds
        self.faults: Counter[str] = Counter()
        self.began = time.monotonic()
        self._stopping = threading.Event()
        self._threads: list[threading.Thread] = []
        self._errors: list[BaseException] = []

    def run(self) -> Iterator[tuple[str, Verdict]]:
        """Each verdict comes with the name of its cluster."""
        claim = "every member serves after every fault, and exits only when told to"
        yield "both", attempt(claim, lambda: Verdict(claim, self._endure(), f"{self.faults.total()} faults"))
        for system in self.systems:
            for member in MEMBERS:
                yield system.name, self._account(system, f"at member {member}", partial(system.read, member))
        time.sleep(ARCHIVE_SECONDS)
        # Not a shutdown, which could write to the archive what the running members have failed to.
        self._kill(MEMBERS)
        for system in self.systems:
            yield system.name, self._account(system, "in a restore from the archive", system.restore)
            yield system.name, attempt("the archive verifies", partial(self._verify, system))
            for quantity in system.samples[0].usage if system.samples else ():
                yield system.name, verdicts.stays_flat(quantity, system.samples, self._seconds)

    def _endure(self) -> bool | None:
        """None without a fault."""
        self._start(MEMBERS)
        for system in self.systems:
            system.settle()
            system.prepare()
        self.began, threading.excepthook = time.monotonic(), self._note_error
        loops = [self._sample, *(client for system in self.systems for client in system.clients(self._seed, self._stopping))]
        self._threads = [threading.Thread(target=loop, daemon=True) for loop in loops]
        for thread in self._threads:
            thread.start()
        try:
            for fault in faults_of(self._seed):
                self._rest(min(fault.quiet_seconds, self._seconds - self._elapsed()))
                if self._elapsed() >= self._seconds:
                    break
                self._inject(fault)
        finally:
            self._stopping.set()
            wait_for("the clients' last calls", lambda: not any(thread.is_alive() for thread in self._threads), STOP_SECONDS)
        self._rest(0)
        return True if self.faults else None

    def _rest(self, seconds: float) -> None:
        self._stopping.wait(seconds)
        for system in self.systems:
            system.settle()
        if self._errors:
            raise self._errors[0]

    def _inject(self, fault: Fault) -> None:
        for system in self.systems:
            if fault.kind == "transfer":
                system.elect(fault.member if system.last_leader != fault.member else fault.member % len(MEMBERS) + 1)
            elif fault.at_leader:
                system.elect(fault.member)
        leaders = ", ".join(f"{system.name} {system.last_leader}" for system in self.systems)
        self._say(f"transfer; leaders: {leaders}" if fault.kind == "transfer" else
                  f"{fault.kind}: member {' and '.join(map(str, fault.victims))} for {fault.seconds:.1f} s; leaders: {leaders}")
        if fault.kind in ("kill", "kill of two", "restart"):
            (self._stop if fault.kind == "restart" else self._kill)(fault.victims)
            time.sleep(fault.seconds)
            self._start(fault.victims)
        elif fault.kind == "pause":
            self._signal(fault.victims, signal.SIGSTOP)
            time.sleep(fault.seconds)
            self._signal(fault.victims, signal.SIGCONT)
        elif fault.kind == "cut":
            self._network.cut((fault.member, other) for other in MEMBERS if other != fault.member)
            time.sleep(fault.seconds)
            self._network.heal()
        self._rest(0)
        self.faults[fault.kind] += 1

    def _processes(self, members: Sequence[int]) -> list[shell.Process]:
        return [system.process(member) for system in self.systems for member in members]

    def _start(self, members: Sequence[int]) -> None:
        for system in self.systems:
            for member in members:
                system.start(member)

    def _signal(self, members: Sequence[int], number: signal.Signals) -> None:
        for process in self._processes(members):
            process.send_signal(number)

    def _kill(self, members: Sequence[int]) -> None:
        self._signal(members, signal.SIGKILL)
        for process in self._processes(members):
            process.wait()

    def _stop(self, members: Sequence[int]) -> None:
        if any(statuses := shell.stop(self._processes(members), STOP_SECONDS)):
            raise Stuck(f"after SIGTERM, member {members[0]} of the {' and the '.join(one.name for one in self.systems)} exited with statuses {statuses}")

    def _sample(self) -> None:
        with open(self._logs / "samples.jsonl", "w", buffering=1) as file:
            while not self._stopping.wait(SAMPLE_SECONDS - self._elapsed() % SAMPLE_SECONDS):
                for system in self.systems:
                    sample = system.sample(self._elapsed(), self.faults.total())
                    file.write(json.dumps({"cluster": system.name, **sample._asdict()}) + "\n")
                    if len(system.samples) % SAMPLES_PER_LINE == 0:
                        self._say(f"{system.name}: {sample.writes:,} writes; " + "; ".join(f"{name}: {value:.0f}" for name, value in sample.usage.items()))

    def _account(self, system: System, where: str, read: Callable[[], Contents]) -> Verdict:
        return attempt(f"the data can be read {where}", lambda: verdicts.writes_are_kept(where, read(), system.ledgers, self.faults))

    def _verify(self, system: System) -> Verdict:
        (self._logs / f"{system.name}-verify.log").write_text(system.on_archive("backup", "verify", system.archive))
        return Verdict("the archive verifies", True, "")

    def _note_error(self, failure: threading.ExceptHookArgs) -> None:
        self._errors.append(failure.exc_value or Stuck("a thread has failed"))

    def _elapsed(self) -> float:
        return time.monotonic() - self.began

    def _say(self, text: str) -> None:
        print(f"{self._elapsed() / 60:6.1f} min  {time.strftime('%H:%M:%S')}  {text}\n", end="", flush=True)
