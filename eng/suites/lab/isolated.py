"""One real run in namespaces of its own. Its processes, addresses, disks and shared memory end with it."""
import asyncio
import json
import os
import subprocess
import sys
from dataclasses import asdict, dataclass
from pathlib import Path

from harness import ROOT
from harness.namespaces import INIT, ISOLATED, private_directory
from harness.network import Network
from harness.shell import run
from .driver import RunFailed
from .history import Outcome
from .run import Run
from .script import read_script
from .systems import DRIVERS


@dataclass
class Job:
    system: str
    settings: dict[str, str]
    script: str
    program: str
    logs: str


def run_isolated(job: Job) -> tuple[Outcome | None, str, float]:
    """The outcome or the reason why there is none, and the load average."""
    result = Path(job.logs, "result.json")
    result.parent.mkdir(parents=True, exist_ok=True)
    result.unlink(missing_ok=True)
    command = [*ISOLATED, "--ipc", *INIT, sys.executable, "-B", "-m", __name__, json.dumps(asdict(job))]
    with open(f"{job.logs}/run.log", "w") as log:
        subprocess.run(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, cwd=ROOT / "eng")
    if not result.exists():
        return None, f"the run broke off: {''.join(Path(job.logs, 'run.log').read_text().splitlines()[-1:])}", os.getloadavg()[0]
    found = json.loads(result.read_text())
    return found["outcome"] and Outcome(**found["outcome"]), found["unknown"], found["load"]


async def _inside(job: Job) -> None:
    run("mount", "-t", "tmpfs", "tmpfs", "/dev/shm")
    os.chdir(private_directory())
    real = Run(DRIVERS[job.system](os.getcwd(), job.logs, Network(), job.settings, job.program), read_script("", job.script))
    try:
        outcome, unknown = asdict(await real.run()), ""
    except RunFailed as failure:
        outcome, unknown = None, str(failure)
    Path(job.logs, "history.jsonl").write_text("".join(json.dumps(write) + "\n" for write in real.timeline()))
    Path(job.logs, "result.json").write_text(json.dumps({"outcome": outcome, "unknown": unknown, "load": real.load}))


if __name__ == "__main__":
    asyncio.run(_inside(Job(**json.loads(sys.argv[1]))))
