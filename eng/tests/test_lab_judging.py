"""The judge of a real run, and the comparison of its verdicts with a model's."""
import unittest
from dataclasses import replace

from suites.lab.cells import Cell
from suites.lab.comparison import DIFFERS, EQUAL, EXPLAINED, OPEN, OVERLOADED, UNKNOWN, compare
from suites.lab.history import History, Outcome, Write
from suites.lab.model import outcome_of
from suites.lab.pages import marks

CUT = Outcome(acknowledged=100, answered=True, lost=0, stale=0, dirty=0, failover=10, old_side=0, other_side=59.9, repair=60)


def history(*writes):
    """Each write is key, client, call and acknowledgement. Its value is its key, unless the key is given as KEY=VALUE."""
    made = History()
    for text, client, call, acknowledged in writes:
        key, _, value = text.partition("=")
        made.begin(Write(key, value or key, client, call)).acknowledged = acknowledged or float("inf")
    return made


def verdict(model, real, causes=None, load=0):
    return compare(model, real, 0.2, causes or {}, load).verdict


class JudgeTests(unittest.TestCase):
    def test_only_an_acknowledged_write_can_be_lost(self):
        outcome = history(("kept", 1, 1, 2), ("gone", 1, 3, 4), ("unanswered", 1, 5, None)).judge({"kept": "kept"}, None, 9, 1)
        self.assertEqual((2, 1), (outcome.acknowledged, outcome.lost))

    def test_a_write_is_not_lost_when_a_later_one_replaced_it_but_is_when_an_earlier_one_is_back(self):
        made = history(("x=1", 1, 1, 2), ("x=2", 1, 3, 4))
        self.assertEqual([0, 1], [made.judge({"x": value}, None, 9, 1).lost for value in "21"])

    def test_a_read_is_stale_only_when_it_began_after_the_acknowledgement(self):
        for call, stale in ((1.5, 0), (2.5, 1)):
            made = history(("a", 1, 1, 2))
            made.read("a", None, call, 3)
            self.assertEqual(stale, made.judge({"a": "a"}, None, 9, 1).stale)

    def test_a_read_is_stale_when_an_earlier_read_saw_more(self):
        made = history(("a", 1, 1, None))
        made.read("a", "a", 2, 3)
        made.read("a", None, 4, 5)
        self.assertEqual(1, made.judge({"a": "a"}, None, 9, 1).stale)

    def test_missing_a_write_that_is_lost_is_not_stale_and_seeing_it_is_dirty(self):
        made = history(("a", 1, 1, 2))
        made.read("a", "a", 3, 4)
        made.read("a", None, 5, 6)
        outcome = made.judge({}, None, 9, 1)
        self.assertEqual((1, 0, 1), (outcome.lost, outcome.stale, outcome.dirty))

    def test_failover_counts_neither_lost_writes_nor_those_begun_before_the_fault_or_answered_after_the_repair(self):
        made = history(("before", 2, 9, 10.5), ("lost", 1, 11, 12), ("first", 2, 14, 15), ("last", 3, 18, 19), ("late", 1, 19, 21))
        outcome = made.judge({key: key for key in ("before", "first", "last", "late")}, 10, 20, 1)
        self.assertEqual((5, 2, 9, 10), (outcome.failover, outcome.old_side, outcome.other_side, outcome.repair))

    def test_health_before_a_fault_leaves_out_writes_that_were_just_begun(self):
        made = history(("quick", 1, 1, 2), ("late", 1, 2, 11), ("unanswered", 1, 3, None), ("new", 1, 9.5, None))
        self.assertEqual((1, 3), made.served_before(10))

    def test_the_answers_of_a_model_are_put_in_the_order_of_the_script(self):
        run = {"acknowledged": 1, "answersInTheEnd": True, "lost": [], "stale": [], "undone": [], "failoverMs": None, "faultNs": None,
               "oldLeadersSideWroteMs": 0, "othersWroteMs": 0,
               "answers": [{"number": 2, "question": "read x", "answer": "not there"},
                           {"number": 1, "question": "write x = 1", "answer": "unknown (no answer)"}]}
        self.assertEqual(["not acknowledged", "read not there"], outcome_of(run).answers)


class ComparisonTests(unittest.TestCase):
    def test_the_same_answers_are_equal_whatever_their_counts(self):
        self.assertEqual(EQUAL, verdict([replace(CUT, lost=500)], [replace(CUT, lost=3)]))

    def test_each_answer_can_differ(self):
        for change in ({"lost": 1}, {"stale": 1}, {"answered": False}, {"failover": None}, {"old_side": 9}, {"old_side": 59}, {"other_side": 0}):
            with self.subTest(change):
                self.assertEqual(DIFFERS, verdict([CUT], [CUT, CUT, replace(CUT, **change)]))
                self.assertEqual(DIFFERS, verdict([replace(CUT, **change)], [CUT]))

    def test_a_run_that_says_nothing_makes_the_cell_unknown(self):
        comparison = compare([CUT], [CUT, "the cluster did not start", CUT], 0.2, {})
        self.assertEqual((UNKNOWN, "the cluster did not start"), (comparison.verdict, comparison.reason))
        self.assertEqual(UNKNOWN, verdict([CUT], []))

    def test_nothing_is_said_about_losses_without_a_final_read(self):
        silent = replace(CUT, answered=False)
        self.assertIsNone(compare([silent], [silent], 0.2, {})["lost"])

    def test_what_only_some_runs_of_the_model_show_is_neither_equal_nor_refuted(self):
        self.assertEqual(OPEN, verdict([CUT, replace(CUT, lost=1)], [CUT]))
        self.assertEqual(OPEN, verdict([CUT, replace(CUT, other_side=0)], [CUT]))

    def test_times_are_equal_within_a_quarter_of_the_real_median_or_the_pace(self):
        for model, real, expected in ((12.4, 10, EQUAL), (12.6, 10, DIFFERS), (7.6, 10, EQUAL), (7.4, 10, DIFFERS), (0.01, 0.2, EQUAL), (0.01, 0.3, DIFFERS)):
            with self.subTest(model=model, real=real):
                self.assertEqual(expected, verdict([replace(CUT, failover=model)], [replace(CUT, failover=real)]))

    def test_a_few_times_within_the_range_of_the_model_neither_confirm_nor_refute_it(self):
        model = [replace(CUT, failover=time) for time in (10, 15, 20)]
        self.assertEqual(OPEN, verdict(model, [replace(CUT, failover=time) for time in (10, 11, 17)]))
        self.assertEqual(DIFFERS, verdict(model, [replace(CUT, failover=time) for time in (9, 11, 17)]))

    def test_overload_excuses_a_longer_real_time_and_nothing_else(self):
        for change, expected in (({"failover": 20}, OVERLOADED), ({"failover": 5}, DIFFERS), ({"lost": 1}, DIFFERS)):
            self.assertEqual(expected, verdict([CUT], [replace(CUT, **change)], load=50))

    def test_how_long_the_old_leader_writes_is_compared(self):
        self.assertEqual(DIFFERS, verdict([replace(CUT, old_side=5)], [replace(CUT, old_side=10)]))

    def test_a_cause_explains_its_own_aspect_only_and_never_makes_it_equal(self):
        self.assertEqual(EXPLAINED, verdict([CUT], [replace(CUT, failover=20)], {"failover": "a cause"}))
        self.assertEqual(DIFFERS, verdict([CUT], [replace(CUT, failover=20, lost=1)], {"failover": "a cause"}))

    def test_the_answers_to_the_requests_of_a_script_are_compared(self):
        self.assertEqual(DIFFERS, verdict([replace(CUT, answers=["done", "read 1"])], [replace(CUT, answers=["done", "read 2"])]))

    def test_a_row_is_marked_only_for_faults_with_a_verdict(self):
        real = {("a", "cut"): CUT, ("a", "dies"): replace(CUT, failover=20), ("a", "dark"): replace(CUT, lost=1), ("b", "cut"): "no start", ("b", "pause"): CUT}
        self.assertEqual({"a": "checked: leader dies without lag (but for a time), total power loss (not equal), partition"},
                         marks({Cell(system, (), fault, ()): compare([CUT], [run], 0.2, {}) for (system, fault), run in real.items()}))
