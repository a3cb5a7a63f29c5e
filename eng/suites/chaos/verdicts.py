"""Judges what clients saw. Each function raises Violation when its rule is broken. Pure."""
from collections.abc import Iterable, Sequence

from .observations import GUARDED, LOCK, Event, LeaseLoss, State, Timeline, Version, Write, is_transient


class Violation(Exception):
    """`kind` names the rule; a shrunk plan has to break the same one."""

    def __init__(self, kind: str, message: str, lost: int = 0) -> None:
        super().__init__(message)
        self.kind, self.lost = kind, lost


def replay(state: State, events: Iterable[Event]) -> State:
    state = dict(state)
    for event in events:
        if event.value is None:
            state.pop(event.key, None)
        else:
            state[event.key] = Version(event.value, event.revision, event.lease)
    return state


def writes_are_kept(writes: Sequence[Write], state: State, where: str) -> None:
    """Each write is in the state, or a later one of its key is."""
    def is_kept(write: Write) -> bool:
        found = state.get(write.key)
        return found is not None and (found.revision > write.revision or (found.revision, found.value) == (write.revision, write.value))

    if lost := [write for write in writes if not is_kept(write)]:
        message = f"{where} lacks {len(lost)} of {len(writes)} acknowledged writes, such as {lost[0].key} at revision {lost[0].revision}"
        raise Violation("lost", message, len(lost))


def watches_are_complete(timeline: Timeline) -> None:
    """The watches cover all keys, so each has every revision once and in order. They agree with each other and with the acknowledgements."""
    longest = max(timeline.watches, key=len)
    for events in timeline.watches:
        previous = Event(timeline.revision, "", None)
        keys: set[str] = set()
        for event in events:
            if event.revision == previous.revision + 1:
                keys = set()
            elif event.revision != previous.revision or event.key in keys or not keys:
                raise Violation("watch", f"a watch got {event.key} at revision {event.revision} after revision {previous.revision}")
            keys.add(event.key)
            previous = event
        for one, other in zip(events, longest):
            if one != other:
                raise Violation("watch", f"one watch got {one}, another {other}")
    seen, end = {event[:3] for event in longest}, longest[-1].revision if longest else 0
    for write in timeline.writes:
        if write.revision <= end and write[:3] not in seen:
            raise Violation("watch", f"{write.key} was acknowledged at revision {write.revision}, where the watches got something else")


def state_is_as_watched(timeline: Timeline, revision: int, state: State, where: str) -> None:
    _same(replay(timeline.state, (event for event in timeline.watches[0] if event.revision <= revision)), state, "state", f"{where} at revision {revision}")


def locks_exclude(timeline: Timeline) -> int:
    """A client that was given the lock writes its lock key's name, provided that key lives. No older lock key may live then. Returns how often."""
    queue = sorted((key for key in timeline.state if key.startswith(f"{LOCK}/")), key=lambda key: timeline.state[key].revision)
    count = 0
    for event in max(timeline.watches, key=len):
        if event.key == GUARDED:
            count += 1
            if queue[:1] != [event.value]:
                raise Violation("lock", f"{event.value} wrote as the lock's holder at revision {event.revision}, when the queue was {queue}")
        elif event.key.startswith(f"{LOCK}/"):
            if event.value is None:
                queue = [key for key in queue if key != event.key]
            elif event.key not in queue:
                queue.append(event.key)
    return count


def leases_stay(losses: Iterable[LeaseLoss]) -> None:
    """A lease lives for its whole TTL after a keep-alive was sent that succeeded."""
    for loss in losses:
        if loss.noticed - loss.renewed < loss.ttl:
            raise Violation("lease", f"lease {loss.lease:x} of {loss.ttl} s was gone {loss.noticed - loss.renewed:.2f} s after it was kept alive")


def recovery_keeps_a_prefix(timeline: Timeline, state: State, floor: int, ceiling: int | None) -> int:
    """After a force or restore the state is the old one at one revision, from `floor` to `ceiling`. Returns how many acknowledged writes came after it.

    Transient keys are left out, since their leases may have expired before the state was read.
    """
    state = {key: version for key, version in state.items() if not is_transient(key)}
    newest = max((version.revision for version in state.values()), default=0)
    if ceiling is not None and newest > ceiling:
        raise Violation("recovery", f"the state has a write of revision {newest}, and was to be that of revision {ceiling}")
    cut = max(floor, newest)
    writes_are_kept([write for write in timeline.writes if write.revision <= cut], state, f"the cluster recovered up to revision {cut}")
    events = max(timeline.watches, key=len)
    expected = replay(timeline.state, (event for event in events if event.revision <= cut))
    # The old cluster may have died before a watch got its last writes.
    unwatched = {key for key, version in state.items() if version.revision > (events[-1].revision if events else timeline.revision)}
    _same({key: version for key, version in expected.items() if not is_transient(key) and key not in unwatched},
          {key: version for key, version in state.items() if key not in unwatched}, "recovery", f"the cluster recovered up to revision {cut}")
    return sum(write.revision > cut for write in timeline.writes)


def longest_gap(times: Iterable[float]) -> float:
    ordered = sorted(times)
    return max((later - earlier for earlier, later in zip(ordered, ordered[1:])), default=0)


def _same(expected: State, found: State, kind: str, where: str) -> None:
    for key in sorted(expected.keys() | found.keys()):
        if expected.get(key) != found.get(key):
            raise Violation(kind, f"{where} has {key} as {found.get(key)}; by the watches it is {expected.get(key)}")
