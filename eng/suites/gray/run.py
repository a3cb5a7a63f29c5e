"""One row on one system, in namespaces of its own, with which all its processes end."""
import json
import subprocess
import sys
import time
from collections.abc import Sequence
from dataclasses import asdict, replace
from pathlib import Path

from harness import ROOT, Stuck, wait_for
from harness.namespaces import INIT, ISOLATED, private_directory

from .figures import Event, Figures, measure
from .rows import BY_NAME, Row
from .world import World

SETTLE_SECONDS = 3


class Run:
    """Starts its cluster at once, and its clients and the fault on request: members that start would take the processor from those being measured."""

    def __init__(self, row: Row, command: Sequence[str], logs: Path) -> None:
        logs.mkdir(parents=True, exist_ok=True)
        self._log = logs / "run.log"
        with self._log.open("w") as log:
            self._process = subprocess.Popen([*ISOLATED, *INIT, sys.executable, "-B", "-m", __name__, row.name, str(logs), *command],
                                             stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, cwd=ROOT / "eng")

    def wait_until_started(self) -> None:
        assert self._process.stdout
        self._process.stdout.readline()

    def begin(self) -> None:
        assert self._process.stdin
        self._process.stdin.close()

    def result(self) -> Figures:
        assert self._process.stdout
        found = self._process.stdout.read()
        if self._process.wait():
            raise Stuck("".join(self._log.read_text().strip().splitlines()[-1:]))
        return Figures(**json.loads(found))


def _observe(row: Row, world: World) -> Figures:
    path = Path(world.logs, "events.jsonl")
    observer = world.start_client(path.name)
    wait_for("the clients' sessions", lambda: '"ready"' in path.read_text() or observer.poll() is not None)
    if observer.returncode is not None:
        raise Stuck("the clients failed before the fault; the machine may be too busy for so many --jobs")
    time.sleep(SETTLE_SECONDS)
    world.make_leader(row.leader)
    if row.before_fault:
        row.before_fault(world)
    began = time.time()
    print(f"the fault begins at {time.strftime('%T', time.gmtime(began))}.{int(began % 1 * 1000):03} UTC", file=sys.stderr)
    row.fault(world)
    time.sleep(max(0, began + row.seconds - time.time()))
    seconds = time.time() - began
    for process in (*world.processes.values(), *world.helpers):
        if process.poll() is not None:
            raise Stuck(f"a process exited with status {process.returncode}: {process.args!r}")
    observer.communicate(timeout=30)

    names = {str(member): name for name, member in world.ids.items()}
    events = [replace(event, began=round(event.began - began, 3), ended=round(event.ended - began, 3), member=names.get(str(event.member), ""))
              for event in (Event(**json.loads(line)) for line in path.read_text().splitlines()) if event.source != "ready"]
    path.write_text("".join(json.dumps(asdict(event)) + "\n" for event in events))
    if any(event.source == "session" and event.ended < 0 for event in events):
        raise Stuck("a session was lost before the fault; the machine may be too busy for so many --jobs")
    return measure(events, seconds, row.sick)


def _inside(row: Row, logs: str, command: Sequence[str]) -> None:
    world = World(private_directory(), logs, command, row.voters)
    if row.before_start:
        row.before_start(world)
    world.found()
    world.make_leader(row.leader)
    print("started", flush=True)
    sys.stdin.read()
    print(json.dumps(asdict(_observe(row, world))))


if __name__ == "__main__":
    _inside(BY_NAME[sys.argv[1]], sys.argv[2], sys.argv[3:])
