"""Compares what the clients of Veche and of etcd have seen."""
import re
from collections import Counter
from dataclasses import dataclass, field

from harness.network import address_of

from .days import ALL, Day
from .effects import Effects, lock_faults, unknowns, write_faults

# What a client sees when the process that has its call is stopped. A watch then resumes from its last event, which may be compacted.
STOPPED = re.compile(r"EOF|connection reset|broken pipe|transport is closing|closing transport|server stopped|has been compacted")
# What a member without a leader answers.
LEADERLESS = re.compile(r"no leader|request timed out|leader changed")
# A call that begins this long after a leader is back may still find its member without one.
NOTICE_SECONDS = 0.2
# An election may take this long, with a split vote at the longest election timeout.
MAX_ELECTION_SECONDS = 20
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
    # From the moment when m1 was cut off until it was healthy again.
    cuts: list[tuple[float, float]] = field(default_factory=list)
    # From the moment when the leader fell silent until another one led.
    elections: list[tuple[float, float]] = field(default_factory=list)
    effects: Effects = field(default_factory=Effects)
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


def _lacked_a_leader(day: Day, outcome: Outcome, failure: Failure) -> bool:
    """Whether the call failed for want of a leader, at m1 while that was cut off, or anywhere during an election. Their length is random."""
    def overlaps(times: list[tuple[float, float]]) -> bool:
        return any(failure.ended >= began and failure.began <= ended + NOTICE_SECONDS for began, ended in times)

    group = day.groups[failure.group]
    is_elsewhere = group.route == "m2" or any(f" at {address_of(machine)}:" in failure.error for machine in (2, 3))
    has_expired = round(failure.ended - failure.began, 1) >= group.deadline
    was_cut_off = not is_elsewhere and overlaps(outcome.cuts) and (has_expired or bool(LEADERLESS.search(failure.error)))
    return was_cut_off or (overlaps(outcome.elections) and has_expired and group.deadline <= MAX_ELECTION_SECONDS)


def unexplained(day: Day, outcome: Outcome) -> list[Failure]:
    """Chance decides which calls a stopped, stalled or cut-off member takes with it, so these count for neither system."""
    def is_explained(failure: Failure) -> bool:
        route = day.groups[failure.group].route
        was_down = any(failure.ended >= stopped and failure.began <= started + RECONNECT_SECONDS for stopped, started in outcome.downtimes)
        is_refusal = "too many" in failure.error or "no leader" in failure.error
        return was_down and route != "m2" and not is_refusal and (route != ALL or bool(STOPPED.search(failure.error)))

    return [failure for failure in outcome.failures
            if not (is_explained(failure) or _expired_at_stalled_member(day, outcome, failure) or _lacked_a_leader(day, outcome, failure))]


def differences(day: Day, veche: Outcome, etcd: Outcome) -> list[str]:
    """The kinds of call of each group that have failed on Veche alone."""
    at_etcd = {(failure.group, failure.kind) for failure in unexplained(day, etcd)}
    found = Counter(f"{failure.kind} in '{day.groups[failure.group].call}': {re.sub(r':[0-9]{5}', '', failure.error)}"
                    for failure in unexplained(day, veche) if (failure.group, failure.kind) not in at_etcd)
    return [f"{count} x {what}" for what, count in found.most_common()]


def wrong_effects(day: Day, veche: Outcome, etcd: Outcome) -> list[str]:
    """What Veche did that it must not, and what could not be checked."""
    has_locks = any(group.call == "retry-locks" for group in day.groups)
    return [*lock_faults(veche.effects, veche.downtimes), *write_faults(veche.effects, None if etcd.abort else etcd.effects),
            *unknowns(veche.effects, has_locks)]
