"""The model's side of a cell: `veche lab run` with the same settings and script."""
import functools
import json
import subprocess
import tempfile
from collections.abc import Mapping, Sequence
from typing import Any

from .history import Outcome

# Enough to meet an outcome that the model has in one run of twenty, such as an overlap of two leaders.
SEEDS = "1..20"
SKIPPED_STEP = 3


class ModelRefuses(Exception):
    """The laboratory does not accept the system, a setting or the script, or a step does not run in the model."""


def _lab(program: str, *arguments: str) -> Any:
    done = subprocess.run([program, "lab", *arguments, "--json"], capture_output=True, text=True)
    if done.returncode not in (0, SKIPPED_STEP):
        raise ModelRefuses(done.stderr.strip())
    return json.loads(done.stdout)


@functools.cache
def _systems(program: str) -> Any:
    return _lab(program, "systems")


def defaults(program: str) -> dict[str, dict[str, str]]:
    """For each system, all its settings."""
    return {system["name"]: {setting["name"]: setting["default"] for setting in system["settings"]} for system in _systems(program)}


def row_names(program: str) -> set[str]:
    """For each row of `veche lab`, the system and the settings as a cell's `row` has them."""
    return {" ".join([system["name"], *(f"{name}={value}" for name, value in row["changed"].items())])
            for system in _systems(program) for row in system["rows"]}


def run_model(program: str, system: str, settings: Sequence[str], name: str, script: str) -> tuple[dict[str, str], list[Outcome]]:
    """The settings that differ from the defaults, in the laboratory's spelling, and an outcome for each seed."""
    with tempfile.NamedTemporaryFile("w", encoding="utf-8") as file:
        file.write(script)
        file.flush()
        try:
            runs = _lab(program, "run", system, *(f"--set={setting}" for setting in settings), "--script", file.name, "--seeds", SEEDS)
        except ModelRefuses as refusal:
            raise ModelRefuses(str(refusal).replace(file.name, name)) from None
    for warning in (warning for run in runs for warning in run["warnings"] if warning["isSkipped"]):
        raise ModelRefuses(f"{name}, line {warning['line']} does not run in the model: {warning['reason']}")
    return runs[0]["changed"], [outcome_of(run) for run in runs]


def outcome_of(run: Mapping[str, Any]) -> Outcome:
    return Outcome(
        acknowledged=run["acknowledged"], answered=run["answersInTheEnd"], lost=len(run["lost"]), stale=len(run["stale"]), dirty=len(run["undone"]),
        failover=None if run["failoverMs"] is None else run["failoverMs"] / 1000,
        old_side=run["oldLeadersSideWroteMs"] / 1000, other_side=run["othersWroteMs"] / 1000,
        repair=None if run["faultNs"] is None else (run["repair"]["timeNs"] - run["faultNs"]) / 1e9,
        answers=[_answer(answer["question"], answer["answer"]) for answer in sorted(run["answers"], key=lambda answer: answer["number"])])


def _answer(question: str, answer: str) -> str:
    """Whether a failed request is refused or left without an answer depends on the client library, so both count alike."""
    return "not acknowledged" if answer.startswith(("refused (", "unknown (")) else f"read {answer}" if question.startswith("read") else answer
