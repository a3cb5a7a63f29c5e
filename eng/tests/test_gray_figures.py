import math
import unittest
from dataclasses import replace

from suites.gray.figures import Event, Figures, measure, recovery_seconds, worse


def calls(fails=lambda turn: False, took=0.01):
    """Ten a second, for 20 seconds."""
    return [Event("steady", turn / 10, turn / 10 + took, error="refused" if fails(turn) else "") for turn in range(200)]


class FiguresTests(unittest.TestCase):
    def test_recovery_begins_after_the_outage(self):
        self.assertEqual(0, recovery_seconds(calls(), 20))
        self.assertEqual(1.5, recovery_seconds(calls(lambda turn: turn < 15), 20))

    def test_a_relapse_a_failing_member_and_late_answers_are_no_recovery(self):
        for found in (calls(lambda turn: turn > 190), calls(lambda turn: turn % 3 == 0), calls(took=1.2), []):
            self.assertEqual(math.inf, recovery_seconds(found, 20))

    def test_only_a_successful_write_ends_a_pause(self):
        events = [Event("probe", 1, 2, what="put"), Event("probe", 8, 9, what="put", error="no leader"), Event("steady", 9, 9, what="get")]
        self.assertEqual(18, measure(events, 20, []).pause_seconds)

    def test_a_lost_session_counts_for_the_member_that_answered_last(self):
        found = measure([Event("session", -1, 4, "m1"), Event("session", 3, 8, "m2")], 20, ["m1"])
        self.assertEqual((2, 1), (found.lost, found.lost_at_healthy))

    def test_worse_means_beyond_the_noise(self):
        etcd = Figures(1, 30, 2, 0, 0, 1)
        self.assertEqual([], worse(Figures(2.5, 30, 5, 3, 0, 3), etcd))
        for change in ({"pause_seconds": 2.6}, {"errors": 6}, {"lost": 4}, {"recovery_seconds": math.inf}):
            self.assertEqual(1, len(worse(replace(etcd, **change), etcd)))
