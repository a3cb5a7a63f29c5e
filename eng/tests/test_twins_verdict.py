"""The verdict of eng/check-twins."""
import unittest

from suites.twins.days import Day, Group
from suites.twins.verdict import Failure, Outcome, differences

DAY = Day((Group("calls", 1), Group("watch", 1, route="m1")))


def outcome(group, kind, error, at=10.5):
    return Outcome(1, [Failure(group, kind, at, at, error)], [(10, 11)])


class VerdictTests(unittest.TestCase):
    def test_only_the_same_kind_in_the_same_group_at_etcd_excuses_a_failure(self):
        veche = outcome(0, "write", "timed out")
        self.assertFalse(differences(DAY, veche, outcome(0, "write", "leader changed")))
        for etcd in (Outcome(), outcome(0, "read", "timed out"), outcome(1, "write", "timed out", at=20), outcome(0, "write", "EOF")):
            self.assertEqual(["1 x write in 'calls': timed out"], differences(DAY, veche, etcd))

    def test_a_stopped_process_explains_a_broken_connection_and_no_refusal(self):
        self.assertFalse(differences(DAY, outcome(0, "write", "EOF"), Outcome()))
        for veche in (outcome(0, "write", "EOF", at=14), outcome(1, "watch", "etcdserver: no leader"), outcome(1, "watch", "too many requests")):
            self.assertTrue(differences(DAY, veche, Outcome()))

    def test_a_stall_explains_only_a_deadline_that_expires_at_the_stalled_member_by_round_robin(self):
        def found(route="all", member="10.88.1.2", began=10.1, ended=12.1):
            veche = Outcome(1, [Failure(0, "read", began, ended, f"context deadline exceeded at {member}:2379")], stalls=[(10, 15)])
            return differences(Day((Group("calls", 1, route=route, deadline=2),)), veche, Outcome())

        self.assertFalse(found())
        self.assertFalse(found(began=9.9, ended=11.9))
        for other in ({"route": "m1"}, {"member": "10.88.2.2"}, {"ended": 11}, {"began": 9, "ended": 11}, {"began": 14, "ended": 16}):
            self.assertTrue(found(**other), other)

    def test_a_cut_explains_only_the_want_of_a_leader_at_the_member_that_is_cut_off(self):
        def found(route="all", error="etcdserver: no leader at 10.88.1.2:2379", began=11, ended=11):
            veche = Outcome(1, [Failure(0, "write", began, ended, error)], cuts=[(10, 15)])
            return differences(Day((Group("calls", 1, route=route, deadline=2),)), veche, Outcome())

        for same in ({}, {"route": "caddy", "error": "context deadline exceeded", "ended": 13}):
            self.assertFalse(found(**same), same)
        for other in ({"route": "m2"}, {"error": "etcdserver: no leader at 10.88.3.2:2379"}, {"error": "too many requests"}, {"began": 16, "ended": 18}):
            self.assertTrue(found(**other), other)

    def test_an_election_explains_only_a_deadline_that_it_may_outlast(self):
        def found(deadline=2, began=10.5, ended=12.5):
            veche = Outcome(1, [Failure(0, "write", began, ended, "failed")], elections=[(10, 12)])
            return differences(Day((Group("calls", 1, route="m2", deadline=deadline),)), veche, Outcome())

        self.assertFalse(found())
        for other in ({"ended": 11}, {"began": 13, "ended": 15}, {"deadline": 30, "ended": 40.5}):
            self.assertTrue(found(**other), other)
