import unittest

from suites.chaos import report
from suites.chaos.plan import FAULTS
from suites.chaos.result import Result


class ReportTests(unittest.TestCase):
    def test_failures_are_named_and_only_steps_that_began_count(self):
        lines = report.section({
            "seed 1": Result("3 grow+kill:all compact", steps_begun=2, acknowledged=1200),
            "seed 2": Result("3 power:all grow", "lost", "m1 lacks 4\nmore", steps_begun=1, acknowledged=30, lost=4),
        }, "Here.").splitlines()
        for line in ("| failed | 1 |", "| steps | 3 |", "| acknowledged writes | 1,230 |", "| lost | 4 |",
                     "- **seed 2 failed** at step 1 of `3 power:all grow`: m1 lacks 4"):
            self.assertIn(line, lines)

    def test_coverage_is_that_of_the_rarest_fault_that_began(self):
        plan = "3 " + " ".join(f"{name}:leader" for name in FAULTS)
        for begun, times in ((len(FAULTS), 1), (len(FAULTS) - 1, 0)):
            self.assertIn(f"at least {times} times alone and 0 times in an operation", report.section({"seed 1": Result(plan, steps_begun=begun)}, ""))

    def test_the_section_replaces_an_earlier_one_and_keeps_the_rest(self):
        self.assertEqual("# Chaos\nText.\n\n## Lives\nnew\n", report.merged("# Chaos\nText.\n\n## Lives\nold\n", "## Lives\nnew\n"))
        self.assertEqual("# Chaos\n\n## Lives\nnew\n", report.merged("", "## Lives\nnew\n"))
