import unittest

from suites.chaos import verdicts
from suites.chaos.observations import Event, LeaseLoss, Timeline, Version, Write

EVENTS = [Event(2, "a", "1"), Event(3, "b", "2"), Event(4, "a", "3")]
WRITES = [Write(*event[:3]) for event in EVENTS]


def timeline(*watches, writes=WRITES):
    return Timeline(1, {}, list(writes), list(watches) or [EVENTS])


def state_at(revision):
    return verdicts.replay({}, (event for event in EVENTS if event.revision <= revision))


class VerdictTests(unittest.TestCase):
    def violation(self, kind, verdict, *arguments):
        with self.assertRaises(verdicts.Violation) as raised:
            verdict(*arguments)
        self.assertEqual(kind, raised.exception.kind)
        return raised.exception

    def test_a_missing_older_or_different_write_is_lost(self):
        verdicts.writes_are_kept(WRITES, state_at(4), "m1")
        for state, lost in (({}, 3), (state_at(3), 1), (state_at(4) | {"b": Version("other", 3)}, 1)):
            self.assertEqual(lost, self.violation("lost", verdicts.writes_are_kept, WRITES, state, "m1").lost)

    def test_a_watch_may_lag_but_not_skip_repeat_reorder_or_differ(self):
        verdicts.watches_are_complete(timeline(EVENTS, EVENTS[:1], []))
        a, b, c = EVENTS
        for events in ([b, c], [a, c], [a, a, b], [a, c, b], [Event(1, "old", "0"), a]):
            self.violation("watch", verdicts.watches_are_complete, timeline(events, writes=[]))
        self.violation("watch", verdicts.watches_are_complete, timeline(EVENTS, [a, Event(3, "b", "other")]))

    def test_a_watch_has_what_was_acknowledged_at_a_revision(self):
        self.violation("watch", verdicts.watches_are_complete, timeline(writes=[Write(3, "c", "9")]))

    def test_a_state_is_what_the_watch_got(self):
        verdicts.state_is_as_watched(timeline(), 3, state_at(3), "m1")
        self.violation("state", verdicts.state_is_as_watched, timeline(), 3, state_at(3) | {"c": Version("9", 3)}, "m1")

    def test_only_the_oldest_lock_key_holds_the_lock(self):
        queue = [Event(2, "lock/1", ""), Event(3, "lock/2", ""), Event(4, "guarded", "lock/1")]
        self.assertEqual(2, verdicts.locks_exclude(timeline([*queue, Event(5, "lock/1", None), Event(6, "guarded", "lock/2")])))
        self.violation("lock", verdicts.locks_exclude, timeline([*queue, Event(5, "guarded", "lock/2")]))

    def test_a_lease_lasts_its_ttl_after_a_keep_alive(self):
        verdicts.leases_stay([LeaseLoss(7, 5, 10.0, 15.0)])
        self.violation("lease", verdicts.leases_stay, [LeaseLoss(7, 5, 10.0, 14.9)])

    def test_a_recovery_gives_up_only_what_came_after_its_point(self):
        self.assertEqual(1, verdicts.recovery_keeps_a_prefix(timeline(), state_at(3), 3, 3))
        self.assertEqual(0, verdicts.recovery_keeps_a_prefix(timeline(EVENTS[:1]), state_at(4), 2, None))
        self.violation("lost", verdicts.recovery_keeps_a_prefix, timeline(), state_at(2), 3, None)
        self.violation("recovery", verdicts.recovery_keeps_a_prefix, timeline(), state_at(4), 3, 3)

    def test_a_recovery_has_no_hole_and_nothing_else(self):
        self.violation("lost", verdicts.recovery_keeps_a_prefix, timeline(), {"a": Version("3", 4)}, 2, None)
        self.violation("recovery", verdicts.recovery_keeps_a_prefix, timeline(), state_at(3) | {"c": Version("9", 2)}, 3, 3)

    def test_the_longest_gap(self):
        self.assertEqual((4, 0), (verdicts.longest_gap([7, 1, 3, 8]), verdicts.longest_gap([])))
