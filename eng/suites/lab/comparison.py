"""Judges whether the runs of a model and those of the real system say the same."""
import statistics
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace

from .history import Outcome

EQUAL, EXPLAINED, OPEN, UNKNOWN, DIFFERS = "equal", "differs, cause named", "too rare to compare", "unknown", "differs"
OVERLOADED = "slower under overload"
# The worst of its aspects is the verdict of a cell.
SEVERITY = (EQUAL, OPEN, OVERLOADED, EXPLAINED, UNKNOWN, DIFFERS)
# Two medians are equal within this share of the real one, or within the clients' pace, below which nothing is measured.
TOLERANCE = 0.25
# Above this load average a real server waits for a processor so long that a longer time neither confirms nor refutes the model.
MAX_LOAD = 10
# A side that wrote for less than that only had answers on their way, as in `veche lab`.
AT_ONCE_SECONDS = 0.5
# A client may spend so long on servers that do not answer.
TO_THE_END_SECONDS = 4


@dataclass(frozen=True)
class Aspect:
    name: str
    model: str
    real: str
    verdict: str
    is_time: bool = False
    is_real_slower: bool = False


@dataclass(frozen=True)
class Comparison:
    verdict: str
    aspects: Sequence[Aspect] = ()
    # Why the verdict is unknown.
    reason: str = ""

    @property
    def has_equal_answers(self) -> bool:
        """Everything but the times is equal."""
        return bool(self.aspects) and all(aspect.verdict == EQUAL for aspect in self.aspects if not aspect.is_time)

    def __getitem__(self, name: str) -> Aspect | None:
        return next((aspect for aspect in self.aspects if aspect.name == name), None)


def compare(model: Sequence[Outcome], real: Sequence[Outcome | str], pace: float | None, causes: Mapping[str, str], load: float = 0) -> Comparison:
    """A real run that says nothing is given as its reason. `causes` has the aspects that are known to differ; `load` is that of the median run."""
    if reasons := [run for run in real if isinstance(run, str)]:
        return Comparison(UNKNOWN, reason=reasons[0])
    runs = [run for run in real if isinstance(run, Outcome)]
    if not runs or not model:
        return Comparison(UNKNOWN, reason="no run")
    aspects = [_same("answers in the end", model, runs, lambda run: "yes" if run.answered else "no")]
    # Without a final read nothing is known about losses.
    answered = [run for run in model if run.answered], [run for run in runs if run.answered]
    if all(answered):
        aspects += [_finding("lost", *answered, lambda run: run.lost), _finding("stale", *answered, lambda run: run.stale)]
    if pace and any(run.repair is not None for run in (*model, *runs)):
        aspects += _side("old leader's side", model, runs, pace, lambda run: run.old_side)
        aspects += _side("other side", model, runs, pace, lambda run: run.other_side)
        aspects.append(_same("fails over", model, runs, lambda run: "no" if run.failover is None else "yes"))
        aspects += _times("failover", *([run.failover for run in side if run.failover is not None] for side in (model, runs)), pace=pace)
    for index in range(len(model[0].answers)):
        aspects.append(_same(f"request {index + 1}", model, runs, lambda run: run.answers[index]))
    aspects = [aspect if aspect.verdict != DIFFERS else replace(aspect, verdict=EXPLAINED) if aspect.name in causes
               else replace(aspect, verdict=OVERLOADED) if aspect.is_real_slower and load > MAX_LOAD else aspect for aspect in aspects]
    return Comparison(max((aspect.verdict for aspect in aspects), key=SEVERITY.index), aspects)


def _finding(name: str, model: Sequence[Outcome], real: Sequence[Outcome], count: Callable[[Outcome], int]) -> Aspect:
    """Can it happen? A few real runs without it do not refute a model that shows it only now and then."""
    def text(runs: Sequence[Outcome]) -> str:
        counts = [count(run) for run in runs if count(run)]
        share = "yes" if len(counts) == len(runs) else f"in {len(counts)} of {len(runs)}"
        return f"{share} ({statistics.median_high(counts)})" if counts else "no"

    in_model, in_reality = any(map(count, model)), any(map(count, real))
    return Aspect(name, text(model), text(real), EQUAL if in_model == in_reality else OPEN if in_model and not all(map(count, model)) else DIFFERS)


def _same(name: str, model: Sequence[Outcome], real: Sequence[Outcome], value: Callable[[Outcome], str]) -> Aspect:
    modelled, seen = set(map(value, model)), set(map(value, real))
    return Aspect(name, " or ".join(sorted(modelled)), " or ".join(sorted(seen)), EQUAL if seen == modelled else OPEN if seen < modelled else DIFFERS)


def _side(name: str, model: Sequence[Outcome], real: Sequence[Outcome], pace: float, seconds: Callable[[Outcome], float]) -> list[Aspect]:
    def span(run: Outcome) -> str:
        return "no" if seconds(run) < AT_ONCE_SECONDS else "to the end" if seconds(run) > (run.repair or 0) - TO_THE_END_SECONDS else "for a while"

    return [_same(f"{name} writes", model, real, span),
            *_times(f"{name} writes for", *([seconds(run) for run in runs if span(run) == "for a while"] for runs in (model, real)), pace=pace)]


def _times(name: str, *sides: list[float], pace: float) -> list[Aspect]:
    if not all(sides):
        return []
    model, real = map(statistics.median, sides)
    texts = [f"{statistics.median(times):.1f} s ({min(times):.1f} to {max(times):.1f})" for times in sides]
    # The median of a few draws of a random timeout can lie anywhere in its range.
    is_in_range = all(min(sides[0]) - pace <= time <= max(sides[0]) + pace for time in sides[1])
    verdict = EQUAL if abs(model - real) <= max(TOLERANCE * real, pace) else OPEN if is_in_range else DIFFERS
    return [Aspect(name, texts[0], texts[1], verdict, True, real > model)]
