"""The sections of the results page. Pure."""
from collections import Counter
from collections.abc import Sequence
from statistics import median

from .plan import FAULTS, FEATURES, OPERATIONS, parse
from .result import Result

HEADING = "## Lives"
# A fault that leaves a majority in touch may stop writes for an election: up to two election timeouts of 1 s each for the leader to step down,
# for the election and for a second round, and the clients' own deadline of 1 s.
MAJORITY_PAUSE_SECONDS = 7


def section(results: dict[str, Result], circumstances: str) -> str:
    lives = list(results.values())
    plans = [parse(life.plan) for life in lives]
    steps = [step for plan, life in zip(plans, lives) for step in plan.steps[:life.steps_begun]]
    operations = Counter((step.operation, step.fault is not None) for step in steps)
    faults = Counter((step.fault.kind, step.operation is not None) for step in steps if step.fault)
    failed = {name: life for name, life in results.items() if life.violation}
    totals = [
        ("lives", len(lives)), ("failed", len(failed)), ("steps", len(steps)),
        ("acknowledged writes", sum(life.acknowledged for life in lives)), ("lost", sum(life.lost for life in lives)),
        ("given up: acknowledged after the revision that a force or restore had to keep", sum(life.given_up for life in lives)),
        ("watch events", sum(life.events for life in lives)), ("writes under a lock", sum(life.locks for life in lives)),
        ("lease grants and keep-alives", sum(life.renewals for life in lives)),
        ("leases that expired because no keep-alive got through for their TTL", sum(life.expired for life in lives)),
    ]
    times = [
        ("longest outage: time between two acknowledged writes, the fault included", [life.outage_seconds for life in lives]),
        ("longest time from the end of a step until every member had taken a write", [life.recovery_seconds for life in lives]),
    ]
    return "\n".join([
        HEADING, f"[Lives of clusters](../chaos.md): {circumstances}", "",
        *_table(["", "count"], [(name, f"{count:,}") for name, count in totals]),
        *_table(["of one life", "median, s", "maximum, s"], [(name, f"{median(values):.1f}", f"{max(values):.1f}") for name, values in times]),
        f"Each operation ran at least {min(operations[name, False] for name in OPERATIONS)} times undisturbed "
        f"and {min(operations[name, True] for name in OPERATIONS)} times with a fault. "
        f"Each fault struck at least {min(faults[name, False] for name in FAULTS)} times alone "
        f"and {min(faults[name, True] for name in FAULTS)} times in an operation. "
        f"Each feature was in at least {min(sum(name in plan.features for plan in plans) for name in FEATURES)} lives.", "",
        *(f"- **{name} failed** at step {life.steps_begun} of `{life.plan}`: {life.message.splitlines()[0]}" for name, life in failed.items()),
    ]).rstrip() + "\n"


def merged(page: str, lives: str) -> str:
    """The page with this section as its last, in place of an earlier one."""
    return (page.partition(HEADING + "\n")[0].rstrip() or "# Chaos") + "\n\n" + lives


def under_load(page: str, results: dict[str, Result], circumstances: str) -> str:
    """The page with new sections before that of lives."""
    checks, failed = sum(run.checks for run in results.values()), [check for run in results.values() for check in run.failed_checks]
    head = ["fault", "lasted, s", "no write, s", "no read, s", "one client, s", "healthy after, s", "ok", "unknown", "refused or failed"]
    return "\n".join([
        "# Chaos", "",
        "Three processes in their own network namespaces are put through faults. In the last rows one is a witness, which no client calls. "
        "The clients are those of [`veche drill record --rate 2000`](../drills.md#the-load), with a deadline of 1 s.", "",
        f"`eng/chaos --short` or `--minutes`. {circumstances} Timeouts are the defaults.", "",
        "## Unavailability",
        "The pauses are the longest times without an acknowledged write, without a read, and without an answer for one client. "
        "They count until a second after all members were healthy. \"Healthy after\" counts from the fault's end.", "",
        *_table(head, [row for run in results.values() for row in run.pauses]),
        "## Checks",
        f"{checks - len(failed)} of {checks} checks passed. While a majority is connected, a write must be acknowledged during the fault, and no pause may "
        f"reach {MAJORITY_PAUSE_SECONDS} s (at most 3 s more on a busy machine). "
        "After each fault all members must be healthy, no acknowledged write may be lost, and the history must be linearizable.",
        *(f"- **failed**: {check}" for check in failed), "",
        "".join(page.partition(HEADING + "\n")[1:]),
    ])


def _table(head: Sequence[str], rows: Sequence[Sequence[object]]) -> list[str]:
    return [f"| {' | '.join(head)} |", "|---" * len(head) + "|", *(f"| {' | '.join(map(str, row))} |" for row in rows), ""]
