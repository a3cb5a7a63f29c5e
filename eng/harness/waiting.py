"""Polling with a deadline."""
import time
from collections.abc import Callable
from typing import TypeVar

from .api import CallFailed

T = TypeVar("T")


class Stuck(Exception):
    """What was waited for did not happen, or a step that later ones need has failed."""


def wait_until(condition: Callable[[], T | None], seconds: float, pause_seconds: float = 0.1) -> tuple[T | None, float]:
    """The condition's first true result, or None after the deadline; and the seconds until that attempt began."""
    started = time.monotonic()
    while (passed := time.monotonic() - started) < seconds:
        if result := condition():
            return result, passed
        time.sleep(pause_seconds)
    return None, passed


def wait_for(what: str, attempt: Callable[[], T | None], seconds: float = 120, pause_seconds: float = 0.25,
             retried: tuple[type[Exception], ...] = (CallFailed,)) -> T:
    """The attempt's first true result. Raises Stuck after the deadline, with the last of the `retried` errors."""
    last = ""

    def condition() -> T | None:
        nonlocal last
        try:
            return attempt()
        except retried as error:
            last = f"; last error: {error}"
            return None

    if result := wait_until(condition, seconds, pause_seconds)[0]:
        return result
    raise Stuck(f"waited {seconds:g} s for {what}{last}")
