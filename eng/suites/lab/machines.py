"""Does faults to real processes, disks and networks, and checks that each took effect. Every method blocks."""
import contextlib
import glob
import os
import shutil
import signal
import subprocess
import time
from collections.abc import Callable, Iterable, Sequence

from harness.network import address_of
from .driver import SERVERS, Driver, Process, RunFailed

SIGNAL_SECONDS = 30


def client_machine(machine: int) -> int:
    """As in the model, a client is cut off with its server, but does not lose power with it."""
    return 10 + machine


def state_of(pid: int) -> str:
    """The kernel's letter for it; empty when it is gone."""
    try:
        with open(f"/proc/{pid}/stat") as stat:
            return stat.read().rpartition(")")[2].split()[0]
    except (FileNotFoundError, ProcessLookupError):
        return ""


def pids_on(machine: int, name: str = "") -> list[int]:
    """The processes of a machine, or only those with that name."""
    pids = []
    # A machine without power has no namespace, and a process may exit while it is looked at.
    for folder in glob.glob("/proc/[0-9]*"):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError, PermissionError), open(f"{folder}/comm") as comm:
            if os.path.samefile(f"{folder}/ns/net", f"/run/netns/n{machine}") and name in ("", comm.read().strip()):
                pids.append(int(os.path.basename(folder)))
    return [pid for pid in pids if pid != os.getpid()]


class Machines:
    """The methods for faults return the moment from which the fault held."""

    def __init__(self, driver: Driver) -> None:
        self.driver, self.network = driver, driver.network
        self.all = sorted(driver.disks)
        self.off: set[int] = set()
        self.lost: set[int] = set()
        self.paused: set[Process] = set()
        for machine in SERVERS:
            self.network.enter(client_machine(machine))

    def is_running(self, process: Process) -> bool:
        return process not in self.paused and bool(self.driver.pids(process))

    def start(self, machines: Iterable[int]) -> None:
        for machine in list(machines):
            self.off.discard(machine)
            self.lost.discard(machine)
            for process in self.driver.processes:
                if process.machine == machine and not self.driver.pids(process):
                    self.driver.launch(process)

    def cut(self, some: Iterable[int], others: Sequence[int], is_one_way: bool) -> float:
        pairs = [(one, other) for one in some for other in others if one != other]
        if not pairs:
            raise RunFailed("both ends are on the same machine")
        pairs += [] if is_one_way else [(other, one) for one, other in pairs]
        self.network.drop((a, b) for one, other in pairs for a in (one, client_machine(one)) for b in (other, client_machine(other)))
        moment = time.monotonic()
        for one, other in pairs:
            route = ["ip", "route", "get", address_of(other), "from", address_of(one), "iif", f"to{one}"]
            if subprocess.run(route, capture_output=True).returncode == 0:
                raise RunFailed(f"packets still pass from machine {one} to machine {other}")
        return moment

    def kill(self, processes: Sequence[Process]) -> float:
        moment = self._signal(self._pids(processes, "not running"), signal.SIGKILL, self._is_gone)
        self.paused -= set(processes)
        return moment

    def pause(self, processes: Sequence[Process]) -> float:
        running = [process for process in processes if self.is_running(process)]
        moment = self._signal(self._pids(running, "not running"), signal.SIGSTOP, lambda pid: state_of(pid) in ("T", "Z", ""))
        self.paused |= set(running)
        return moment

    def resume(self, processes: Sequence[Process]) -> None:
        self._signal(self._pids(self.paused.intersection(processes), "not paused"), signal.SIGCONT, lambda pid: state_of(pid) != "T")
        self.paused -= set(processes)

    def power_off(self, machines: Sequence[int]) -> float:
        """All stop at one moment. No connection is closed, and what is only in the page cache is lost."""
        powered = [machine for machine in machines if machine not in self.off]
        if not powered:
            raise RunFailed("without power already")
        moment, pids = 0.0, set[int]()
        # A process may fork before it stops.
        while more := {pid for machine in powered for pid in pids_on(machine)} - pids:
            stopped = self._signal(sorted(more), signal.SIGSTOP, lambda pid: True)
            moment, pids = moment or stopped, pids | more
        for machine in powered:
            self.driver.disks[machine].cut_power()
        self.network.switch_off(powered)
        self._signal(sorted(pids), signal.SIGKILL, self._is_gone)
        for machine in powered:
            self.driver.disks[machine].restore_power()
        self.off |= set(powered)
        self.paused = {process for process in self.paused if process.machine not in powered}
        return moment or time.monotonic()

    def lose_disk(self, machines: Sequence[int]) -> float:
        moment = time.monotonic() if self.off.issuperset(machines) else self.power_off(machines)
        for entry in (entry for machine in machines for entry in os.scandir(self.driver.disks[machine].path)):
            (shutil.rmtree if entry.is_dir() else os.remove)(entry.path)
        self.lost |= set(machines)
        return moment

    def repair(self) -> None:
        self.network.heal()
        if self.paused:
            self.resume(list(self.paused))
        self.start(machine for machine in self.all if machine not in self.lost)

    def _pids(self, processes: Iterable[Process], otherwise: str) -> list[int]:
        if pids := [pid for process in processes for pid in self.driver.pids(process)]:
            return pids
        raise RunFailed(otherwise)

    def _is_gone(self, pid: int) -> bool:
        for launched in self.driver.launched.values():
            launched.poll()
        # A child of a suspended parent stays a zombie; it is without threads and files then.
        with contextlib.suppress(FileNotFoundError):
            return state_of(pid) in ("Z", "") and len(os.listdir(f"/proc/{pid}/task")) <= 1
        return True

    @staticmethod
    def _signal(pids: Sequence[int], number: signal.Signals, took_effect: Callable[[int], bool]) -> float:
        for pid in pids:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, number)
        moment = time.monotonic()
        while not all(map(took_effect, pids)):
            if time.monotonic() > moment + SIGNAL_SECONDS:
                raise RunFailed(f"{number.name} had no effect within {SIGNAL_SECONDS} s")
            time.sleep(0.01)
        return moment
