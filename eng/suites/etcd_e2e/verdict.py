"""Whether a test did what is expected of it: pass, or end in the one way that is recorded for it."""
import dataclasses
import re

from .suite import Result


@dataclasses.dataclass(frozen=True)
class Known:
    """Tests that do not pass, and how they end."""

    tests: str
    """Their names, separated by spaces."""
    reason: str
    errors: list[str]
    """Regular expressions. The test's first error matches the first of them, and each later error matches one of them."""
    outcome: str = "failed"
    error_count: int | None = None
    """For a test in which a new failure would have the text of a known one."""
    passed_subtests: int = 0
    may_pass: bool = False
    """For a test whose outcome is a matter of chance. The reason says of which."""


def known_for(name: str, known: list[Known]) -> Known | None:
    return next((entry for entry in known if name in entry.tests.split()), None)


def deviation(result: Result, known: list[Known]) -> str | None:
    """How the result differs from what is expected; None when it does not."""
    expected = known_for(result.name, known)
    if expected is None or (expected.may_pass and result.outcome == "passed"):
        return None if result.outcome == "passed" else f"{result.outcome}: {result.said}"
    if result.outcome != expected.outcome:
        return f"{result.outcome}, but reasons.py lists it as {expected.outcome}: {result.said or 'remove it there'}"
    if not re.search(expected.errors[0], result.said):
        return f"{result.outcome} in another way than reasons.py expects: {result.said}"
    for error in result.errors:
        if not any(re.search(pattern, error) for pattern in expected.errors):
            return f"has an error that reasons.py does not expect: {error}"
    if expected.error_count not in (None, len(result.errors)):
        return f"has {len(result.errors)} errors, but reasons.py expects {expected.error_count}"
    if result.passed_subtests != expected.passed_subtests:
        return f"passed {result.passed_subtests} subtests, but reasons.py expects {expected.passed_subtests}"
    return None


def deviations(results: list[Result], known: list[Known], suite_tests: list[str]) -> dict[str, str]:
    """All that fails a run, by test. An entry for a test that the suite does not have fails it too."""
    found = {result.name: text for result in results if (text := deviation(result, known))}
    listed = [name for entry in known for name in entry.tests.split()]
    return found | {name: "is listed in reasons.py, but the suite has no such test" for name in listed if name not in suite_tests}
