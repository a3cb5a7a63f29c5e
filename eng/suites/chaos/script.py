"""Plays one Script, as life.py plays a plan. The campaign starts it in namespaces of its own."""
import json
import sys
import time
import traceback
from dataclasses import asdict
from pathlib import Path

from harness import Checks
from harness.cluster import Cluster
from . import autopilot, load
from .result import Result, Script, Settings


def play(script: Script, settings: Settings, logs: Path) -> Result:
    result, checks, begun, home = Result(str(script)), Checks(), time.monotonic(), logs / "machines"
    home.mkdir()
    try:
        if script.has_autopilot:
            autopilot.Run(script.seed, Cluster(str(home), str(logs), settings.program, tls=True), checks).play(script.faults)
        else:
            result.pauses = load.play(script, settings.program, home, logs, checks)
    except Exception as error:
        traceback.print_exc()
        checks.that("it runs to its end", False, error)
    result.checks, result.seconds = len(checks.rows), time.monotonic() - begun
    result.failed_checks = [f"{name}: {seen}".replace(str(home), "").splitlines()[0] for name, held, seen in checks.rows if not held]
    result.violation = "check" if result.failed_checks else ""
    return result


if __name__ == "__main__":
    played = play(Script(**json.loads(sys.argv[1])), Settings(**json.loads(sys.argv[2])), Path(sys.argv[3]))
    Path(sys.argv[3], "result.json").write_text(json.dumps(asdict(played)))
