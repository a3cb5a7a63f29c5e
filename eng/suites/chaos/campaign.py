"""Plays lives and scripts side by side, says how each went, and shrinks those that fail."""
import json
import shutil
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor, as_completed
from dataclasses import asdict, replace
from pathlib import Path

from harness import ROOT
from harness.namespaces import ISOLATED
from .plan import Plan
from .result import Result, Script, Settings
from .shrink import shrink

# Each wait of a life has its own deadline. This one is for a harness that hangs.
DEADLINES_PER_LIFE = 15


def play(plan: Plan | Script, settings: Settings, logs: Path, keep_logs: bool) -> Result:
    """The logs of a life that fails are always kept."""
    shutil.rmtree(logs, ignore_errors=True)
    logs.mkdir(parents=True)
    module, seconds = ("life", 0.0) if isinstance(plan, Plan) else ("script", 60 * (plan.minutes + plan.faults))
    command = [*ISOLATED, sys.executable, "-B", "-m", f"{__package__}.{module}", str(plan), json.dumps(asdict(settings)), str(logs)]
    with open(logs / "life.log", "w") as log:
        try:
            subprocess.run(command, cwd=ROOT / "eng", stdout=log, stderr=log, timeout=seconds + DEADLINES_PER_LIFE * settings.deadline_seconds)
            result = Result(**json.loads((logs / "result.json").read_text()))
        except (subprocess.TimeoutExpired, FileNotFoundError) as error:
            result = Result(str(plan), "harness", f"the life gave no result ({type(error).__name__}); see life.log")
    shutil.rmtree(logs / "machines", ignore_errors=True)
    if not result.violation and not keep_logs:
        shutil.rmtree(logs)
    return result


class Campaign:
    def __init__(self, settings: Settings, logs: Path, keep_logs: bool, shrink_runs: int) -> None:
        self._settings, self._logs, self._keep_logs, self._shrink_runs = settings, logs, keep_logs, shrink_runs

    def run(self, plans: dict[str, Plan | Script], jobs: int) -> dict[str, Result]:
        """Plans and results by name, such as 'seed 7'."""
        results: dict[str, Result] = {}
        pool = ThreadPoolExecutor(jobs)
        try:
            running = {pool.submit(self._play, name, plan, len(plans) == 1): name for name, plan in plans.items()}
            for future in as_completed(running):
                name = running[future]
                results[name] = future.result()
                _say(self._describe(name, plans[name], results[name], f"[{len(results)}/{len(plans)}]"))
            failed = {name: plan for name, plan in plans.items() if isinstance(plan, Plan) and results[name].violation not in ("", "harness")}
            for line in pool.map(lambda name: self._shrink(name, failed[name], results[name]), failed if self._shrink_runs else []):
                _say(line)
        finally:
            pool.shutdown(wait=False, cancel_futures=True)
        return {name: results[name] for name in plans}

    def _directory(self, name: str) -> Path:
        return self._logs / name.replace(" ", "-")

    def _play(self, name: str, plan: Plan | Script, is_alone: bool) -> Result:
        if is_alone:
            _say(f"playing {name}: {plan}\nfollow it in {self._directory(name)}/life.log")
        return play(plan, self._settings, self._directory(name), self._keep_logs)

    def _describe(self, name: str, plan: Plan | Script, result: Result, progress: str) -> str:
        if isinstance(plan, Script):
            reasons = [*(result.failed_checks or [result.message]), f"logs: {self._directory(name)}"] if result.violation else []
            return "\n  ".join([f"{'FAILED' if reasons else 'passed'}  {name} {progress}: {result.checks} checks, {result.seconds:.0f} s", *reasons])
        if not result.violation:
            return (f"passed  {name} {progress}: {len(plan.steps)} steps, {result.acknowledged} acknowledged writes, "
                    f"longest outage {result.outage_seconds:.1f} s, {result.seconds:.0f} s, {result.cpu_seconds:.1f} s of CPU")
        where = f"in or after step {result.steps_begun}, {plan.steps[result.steps_begun - 1]}" if result.steps_begun else "before the first step"
        return f"FAILED  {name} {progress} {where}: {result.violation}: {result.message}\n  steps: eng/chaos --steps '{plan}'\n  logs: {self._directory(name)}"

    def _shrink(self, name: str, plan: Plan, result: Result) -> str:
        logs = self._directory(f"{name} shrunk")

        def fails(candidate: Plan) -> bool:
            attempt = self._directory(f"{name} attempt")
            is_same = play(candidate, self._settings, attempt, keep_logs=True).violation == result.violation
            _say(f"shrinking {name}: '{candidate}' {'fails' if is_same else 'does not fail'} with {result.violation}")
            if is_same:
                shutil.rmtree(logs, ignore_errors=True)
                attempt.rename(logs)
            shutil.rmtree(attempt, ignore_errors=True)
            return is_same

        smallest = shrink(replace(plan, steps=plan.steps[:result.steps_begun]), fails, self._shrink_runs)
        return f"shrunk  {name}: eng/chaos --steps '{smallest}'\n  logs: {logs if logs.exists() else self._directory(name)}"


def _say(text: str) -> None:
    sys.stdout.write(text + "\n")
    sys.stdout.flush()
