"""How eng/check-twins judges locks and late writes."""
import unittest
from dataclasses import replace

from suites.twins import days
from suites.twins.effects import Call, Effects, Expiry, Hold, Leaderless, Quitter, Sighting, Write
from suites.twins.verdict import Outcome, wrong_effects

DAY = days.Day((days.Group("retry-locks", 2, haste=1),))
HOLD = Hold("Lock", "l/a", 30, Sighting(7, "l/a", 5), Sighting(9, "l/a", 5))
STRANDED, IN_FLIGHT = Call("m1", 11, 12), Call("m1", 9.5, 10.5)


def outcome(**effects):
    calm = Effects(holds=[HOLD], quitters=[Quitter("t/a", [STRANDED], False)], leaderless=[Leaderless("m1", 10, 14)])
    return Outcome(1, downtimes=[(20, 22)], effects=replace(calm, **effects))


def found(etcd=None, **effects):
    return "; ".join(wrong_effects(DAY, outcome(**effects), etcd or outcome()))


class LockTests(unittest.TestCase):
    def test_a_holder_whose_key_stays_the_oldest_passes(self):
        self.assertEqual("", found())

    def test_another_oldest_key_is_a_second_holder_whatever_etcd_does(self):
        for broken in (replace(HOLD, first=Sighting(7, "l/b", 4)), replace(HOLD, last=Sighting(9, "l/b", 6)), replace(HOLD, last=Sighting(9, "", 0)),
                       replace(HOLD, last=Sighting(9, "l/a", 8)), replace(HOLD, key="l/b")):
            self.assertIn("1 x second holder", found(outcome(holds=[broken]), holds=[HOLD, broken]), broken)
        self.assertIn("1 x second holder", found(intruders=[IN_FLIGHT]))

    def test_only_an_earlier_deletion_of_the_same_key_that_was_in_flight_excuses_a_lost_key(self):
        for lost in ({"holds": [replace(HOLD, last=Sighting(9, "", 0))]}, {"expiries": [Expiry("concurrency.Mutex", "l/a", 30)]}):
            self.assertEqual("", found(deletions=[("l/a", IN_FLIGHT)], **lost))
            for other in ([], [("l/a", STRANDED)], [("l/b", IN_FLIGHT)], [("l/a", Call("m1", 31, 32))]):
                self.assertIn("1 x ", found(deletions=other, **lost), other)

    def test_a_waiter_may_leave_its_key_only_when_its_member_was_stopped(self):
        self.assertEqual("", found(quitters=[Quitter("t/a", [STRANDED, Call("m1", 18, 19)], True)]))
        for call in (STRANDED, Call("m2", 19, 21), Call("m1", 23, 24)):
            self.assertEqual("1 x key of a waiter that gave up: t/a", found(quitters=[Quitter("t/a", [call], True)]), call)

    def test_what_could_not_be_checked_is_unknown(self):
        for missing in ({"holds": []}, {"quitters": []}, {"unchecked": ["a read"]}):
            self.assertIn("unknown", found(**missing), missing)


class WriteTests(unittest.TestCase):
    def test_a_write_is_late_when_its_revision_is_after_the_read_that_followed_its_deadline(self):
        writes = [Write(IN_FLIGHT, 5, revision) for revision in (0, 4, 5, 6)]
        self.assertEqual(writes[3:], Effects(writes=writes).late_writes())

    def test_veche_may_revive_no_more_writes_than_etcd(self):
        revived = Write(STRANDED, 5, 6)
        self.assertEqual("1 x late write, and 0 on etcd", found(writes=[revived]))
        self.assertEqual("", found(outcome(writes=[revived]), writes=[revived]))
        self.assertEqual("2 x late write, and 1 on etcd", found(outcome(writes=[revived, Write(IN_FLIGHT, 5, 6)]), writes=[revived, revived]))

    def test_a_write_that_may_have_been_in_flight_or_had_no_effect_is_not_compared(self):
        for write in (Write(IN_FLIGHT, 5, 6), Write(Call("m1", 13, 13.8), 5, 6), Write(Call("m2", 11, 12), 5, 6), Write(STRANDED, 5, 0)):
            self.assertEqual("", found(writes=[write]), write)

    def test_without_the_count_of_etcd_only_none_passes(self):
        for etcd in (Outcome(abort="m1 exited with status -9"), outcome(unchecked=["a read"])):
            self.assertEqual("", found(etcd))
            self.assertIn("unknown", found(etcd, writes=[Write(STRANDED, 5, 6)]))


class DayTests(unittest.TestCase):
    def test_every_drawn_day_has_clients_that_retry(self):
        for seed in range(100):
            self.assertEqual(["retry-writes", "retry-locks"], [group.call for group in days.draw(seed).groups if group.haste])
