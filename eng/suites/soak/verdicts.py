"""Judges a soak. Pure."""
import statistics
from collections.abc import Collection, Mapping, Sequence
from typing import NamedTuple

from suites.chaos.observations import LeaseLoss
from suites.chaos.verdicts import Violation, leases_stay
from .ledger import Contents, Ledger
from .plan import KINDS

MIN_WRITES, MIN_EVENTS, MIN_RENEWALS = 1000, 100, 20
# In each of the two quarters that are compared, besides MIN_WRITES. The samples span 20 minutes, which is how long the server's caches take to fill.
MIN_SAMPLES, MIN_FAULTS, MIN_LEADING_SHARE = 240, 6, 0.1


class Verdict(NamedTuple):
    claim: str
    # None is unknown.
    held: bool | None
    detail: str

    @property
    def word(self) -> str:
        return {True: "passed", False: "FAILED", None: "unknown"}[self.held]


class Sample(NamedTuple):
    """Of one cluster. Writes and faults count from the start; `leads` is about the long-lived member."""

    seconds: float
    writes: int
    faults: int
    leads: bool
    usage: Mapping[str, float]


class Margin(NamedTuple):
    """A mean may grow by the larger of the two."""

    amount: float
    share: float = 0


MARGINS = {"memory": Margin(4, 0.1), "disk": Margin(16, 0.1), "handles": Margin(5), "threads": Margin(3)}


def writes_are_kept(where: str, contents: Contents, ledgers: Sequence[Ledger], faults: Collection[str]) -> Verdict:
    """A loss fails, however short the run was."""
    claim = f"no acknowledged write is lost {where}"
    if problems := [problem for ledger in ledgers for problem in (*ledger.breaks, *ledger.problems_in(contents))]:
        return Verdict(claim, False, f"{len(problems)} problems: {'; '.join(problems[:3])}")
    writes = sum(ledger.acknowledged for ledger in ledgers)
    if writes < MIN_WRITES:
        return Verdict(claim, None, f"too few writes: {writes} of {MIN_WRITES}; none is lost")
    if missing := [kind for kind in KINDS if kind not in faults]:
        return Verdict(claim, None, f"too few faults: no {', no '.join(missing)}; none of {writes:,} writes is lost")
    return Verdict(claim, True, f"{writes:,} writes")


def stays_flat(quantity: str, samples: Sequence[Sample], seconds: float) -> Verdict:
    """The first word of `quantity` names its margin. `seconds` is the planned length, so a run that broke off lacks its last quarter."""
    claim, margin = f"flat {quantity}", MARGINS[quantity.split()[0]]
    quarters = [[sample for sample in samples if part <= 4 * sample.seconds / seconds < part + 1] for part in range(4)]
    if not all(quarters):
        return Verdict(claim, None, "too few samples: a quarter has none")
    means = [statistics.fmean(sample.usage[quantity] for sample in quarter) for quarter in quarters]
    limit = means[1] + max(margin.amount, margin.share * means[1])
    figures = f"means by quarter {', '.join(f'{mean:.1f}' for mean in means)}; limit {limit:.1f}; peak {max(one.usage[quantity] for one in samples):.0f}"
    for name, quarter in (("second", quarters[1]), ("last", quarters[3])):
        evidence = {"samples": (len(quarter), MIN_SAMPLES), "writes": (quarter[-1].writes - quarter[0].writes, MIN_WRITES),
                    "faults": (quarter[-1].faults - quarter[0].faults, MIN_FAULTS),
                    "samples as the leader": (sum(sample.leads for sample in quarter), round(MIN_LEADING_SHARE * len(quarter)))}
        for what, (count, needed) in evidence.items():
            if count < needed:
                return Verdict(claim, None, f"too few {what} in the {name} quarter: {count} of {needed}; {figures}")
    return Verdict(claim, means[3] <= limit, figures)


def watches_skip_nothing(events: int, skips: Sequence[str]) -> Verdict:
    claim = "no watch skips or repeats a write"
    if skips:
        return Verdict(claim, False, f"{len(skips)} times: {'; '.join(skips[:3])}")
    return Verdict(claim, True, f"{events:,} events") if events >= MIN_EVENTS else Verdict(claim, None, f"too few events: {events} of {MIN_EVENTS}")


def leases_last(renewals: int, losses: Sequence[LeaseLoss]) -> Verdict:
    claim = "no lease expires early"
    try:
        leases_stay(losses)
    except Violation as violation:
        return Verdict(claim, False, str(violation))
    if renewals < MIN_RENEWALS:
        return Verdict(claim, None, f"too few grants and keep-alives: {renewals} of {MIN_RENEWALS}")
    return Verdict(claim, True, f"{renewals:,} grants and keep-alives")
