import unittest

from suites.chaos.plan import obstacle, parse
from suites.chaos.shrink import shrink

LONG = parse("1,tls,wal-dir,old upgrade rotate+freeze:all grow+slow:all@1 users grow compact+kill:all/4")


def grown_then_killed(plan):
    killed = [at for at, step in enumerate(plan.steps) if step.fault and step.fault.kind == "kill"]
    return bool(killed) and sum(step.operation == "grow" for step in plan.steps[:killed[-1]]) >= 2


class ShrinkTests(unittest.TestCase):
    def setUp(self):
        self.played = []

    def fails(self, plan):
        self.played.append(plan)
        return grown_then_killed(plan)

    def test_only_what_the_failure_needs_is_left(self):
        self.assertEqual("1 grow grow kill:all/4", str(shrink(LONG, self.fails, 100)))

    def test_no_plan_is_played_twice_or_cannot_be_played(self):
        shrink(LONG, self.fails, 100)
        self.assertEqual(len(self.played), len(set(self.played) - {LONG}))
        self.assertEqual({None}, set(map(obstacle, self.played)))

    def test_the_runs_are_bounded_and_the_result_still_fails(self):
        for runs in (0, 1, 5):
            self.played.clear()
            self.assertTrue(grown_then_killed(shrink(LONG, self.fails, runs)))
            self.assertEqual(runs, len(self.played))

    def test_a_failure_that_does_not_repeat_keeps_its_plan(self):
        self.assertEqual(LONG, shrink(LONG, lambda _: False, 100))

    def test_members_are_taken_away(self):
        self.assertEqual("2 force", str(shrink(parse("5 force"), lambda _: True, 100)))
