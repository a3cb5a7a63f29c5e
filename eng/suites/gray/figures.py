"""What the clients' events amount to, and the verdict on that."""
import math
from collections.abc import Collection, Sequence
from dataclasses import dataclass
from itertools import pairwise

# The default of both systems.
ELECTION_SECONDS = 1
MAX_RECOVERY_SECONDS = 5 * ELECTION_SECONDS
RECOVERED_SHARE = 0.9
WINDOW_SECONDS = 2
LAST_SECONDS = 5
# By how much Veche may be behind etcd in one run. An election begins at random within one timeout, and each sequential client has one call in flight.
NOISE = {"pause_seconds": 1.5, "errors": 3, "lost": 3, "recovery_seconds": 2}


@dataclass(frozen=True)
class Event:
    """A line of the observer, with its times in seconds since the fault began."""
    source: str
    began: float
    ended: float
    member: str = ""
    what: str = ""
    error: str = ""


@dataclass(frozen=True)
class Figures:
    pause_seconds: float
    calls_per_second: float
    errors: int
    lost: int
    lost_at_healthy: int
    # Infinite when the client did not recover.
    recovery_seconds: float

    def cells(self) -> list[str]:
        recovery = "never" if math.isinf(self.recovery_seconds) else f"{self.recovery_seconds:.1f}"
        return [f"{self.pause_seconds:.1f}", f"{self.calls_per_second:.0f}", str(self.errors), str(self.lost), str(self.lost_at_healthy), recovery]


HEADINGS = ["pause, s", "calls/s", "errors", "lost", "lost at healthy members", "back at 90%, s"]


def measure(events: Sequence[Event], seconds: float, sick: Collection[str]) -> Figures:
    during = [event for event in events if event.ended >= 0 and event.began < seconds]
    written = sorted(event.ended for event in during if event.what == "put" and not event.error and event.ended < seconds)
    sequential, steady, lost = ([event for event in during if event.source == source] for source in ("sequential", "steady", "session"))
    errors = sum(bool(call.error) for call in sequential)
    return Figures(max(later - earlier for earlier, later in pairwise([0, *written, seconds])), (len(sequential) - errors) / seconds, errors,
                   len(lost), sum(session.member not in sick for session in lost), recovery_seconds(steady, seconds))


def recovery_seconds(calls: Sequence[Event], seconds: float) -> float:
    """The first moment from which enough calls succeed within an election timeout: of those in the next window, and of all that follow."""
    def is_served(call: Event) -> bool:
        return not call.error and call.ended - call.began <= ELECTION_SECONDS

    def are_served(start: float, end: float) -> bool:
        served = [is_served(call) for call in calls if start <= call.began < end]
        return bool(served) and sum(served) >= RECOVERED_SHARE * len(served)

    # A good beginning must not make up for a fault that shows late.
    if not are_served(seconds - LAST_SECONDS, seconds):
        return math.inf
    starts = sorted(call.began for call in calls if is_served(call) and 0 <= call.began <= seconds - WINDOW_SECONDS)
    return next((start for start in starts if are_served(start, start + WINDOW_SECONDS) and are_served(start, seconds)), math.inf)


def worse(veche: Figures, etcd: Figures) -> list[str]:
    return [f"{name} {getattr(veche, name):.3g} against {getattr(etcd, name):.3g}" for name, noise in NOISE.items()
            if getattr(veche, name) > getattr(etcd, name) + noise]
