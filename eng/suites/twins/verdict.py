"""Compares what the clients of Veche and of etcd have seen."""
import re
from collections import Counter
from dataclasses import dataclass, field

from harness.network import address_of

from .days import ALL, NGINX, Day

# What a client sees when the process that has its call is stopped. A watch then resumes from its last event, which may be compacted.
STOPPED = re.compile(r"EOF|connection reset|broken pipe|transport is closing|closing transport|server stopped|has been compacted")
# Clients notice a stopped process, and reconnect to a started one, within this time.
RECONNECT_SECONDS = 2
# A call that began this long before a stall may still wait for a sync.
IN_FLIGHT_SECONDS = 0.2


@dataclass(frozen=True)
class Failure:
    """A call that failed, or a watch, lease or lock that ended. Times are Unix seconds."""
    group: int
    kind: str
    began: float
    ended: float
    error: str


@dataclass
class Outcome:
    served: int = 0
    failures: list[Failure] = field(default_factory=list)
    # From the moment when m1 was stopped until it listened again.
    downtimes: list[tuple[float, float]] = field(default_factory=list)
    # While a sync of m1 may have been held.
    stalls: list[tuple[float, float]] = field(default_factory=list)
    # Why the day did not come to its end, such as a member that has exited.
    abort: str = ""
    peak_mib: int = 0
    # What Veche's accounts still had after the clients had left.
    leak: str = ""


def _expired_at_stalled_member(day: Day, outcome: Outcome, failure: Failure) -> bool:
    """Whether round robin sent the call to m1, and a stall there outlasted its deadline. Groups that call m1 alone are compared in a stall too."""
    group = day.groups[failure.group]
    has_expired = round(failure.ended - failure.began, 1) >= group.deadline
    was_stalled = any(began - IN_FLIGHT_SECONDS <= failure.began and failure.ended <= ended for began, ended in outcome.stalls)
    return group.route == ALL and f" at {address_of(1)}:" in failure.error and has_expired and was_stalled


def unexplained(day: Day, outcome: Outcome) -> list[Failure]:
    """Chance decides which calls a stopped or stalled member takes with it, so these count for neither system."""
    def is_explained(failure: Failure) -> bool:
        route = day.groups[failure.group].route
        was_down = any(failure.ended >= stopped and failure.began <= started + RECONNECT_SECONDS for stopped, started in outcome.downtimes)
        is_refusal = "too many" in failure.error or "no leader" in failure.error
        return was_down and route != "m2" and not is_refusal and (route in ("m1", NGINX) or bool(STOPPED.search(failure.error)))

    return [failure for failure in outcome.failures if not is_explained(failure) and not _expired_at_stalled_member(day, outcome, failure)]


def differences(day: Day, veche: Outcome, etcd: Outcome) -> list[str]:
    """The kinds of call of each group that have failed on Veche alone."""
    at_etcd = {(failure.group, failure.kind) for failure in unexplained(day, etcd)}
    found = Counter(f"{failure.kind} in '{day.groups[failure.group].call}': {re.sub(r':[0-9]{5}', '', failure.error)}"
                    for failure in unexplained(day, veche) if (failure.group, failure.kind) not in at_etcd)
    return [f"{count} x {what}" for what, count in found.most_common()]
