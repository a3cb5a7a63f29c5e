import unittest

from suites.chaos.plan import FAULTS, FEATURES, OPERATIONS, TARGETS, Fault, Plan, Step, draw, obstacle, parse

PLANS = [draw(seed) for seed in range(1, 201)]
STEPS = [step for plan in PLANS for step in plan.steps]


class DrawTests(unittest.TestCase):
    def test_a_seed_keeps_its_plan(self):
        # The landing check and the results page name seeds.
        self.assertEqual("3 full:all/20 move/98 kill:majority/21 defragment+slow:all/49 force+kill:all@1/77", str(draw(5)))

    def test_every_plan_can_be_played_and_has_five_to_eight_steps(self):
        self.assertEqual({None}, set(map(obstacle, PLANS)))
        self.assertEqual({5, 6, 7, 8}, {len(plan.steps) for plan in PLANS})

    def test_a_fault_strikes_at_every_point_of_every_operation(self):
        wanted = {(name, point) for name, points in OPERATIONS.items() for point in range(points)}
        self.assertEqual(wanted, {(step.operation, step.fault.point) for step in STEPS if step.operation and step.fault})

    def test_every_fault_meets_every_target_and_every_feature_is_used(self):
        self.assertEqual({(kind, target) for kind in FAULTS for target in TARGETS}, {(step.fault.kind, step.fault.target) for step in STEPS if step.fault})
        self.assertEqual(set(FEATURES), {feature for plan in PLANS for feature in plan.features})

    def test_a_life_on_the_old_release_is_upgraded(self):
        for plan in PLANS:
            self.assertEqual("old" in plan.features, any(step.operation == "upgrade" for step in plan.steps), str(plan))


class ParseTests(unittest.TestCase):
    def test_a_printed_plan_reads_back(self):
        self.assertEqual(PLANS, [parse(str(plan)) for plan in PLANS])

    def test_the_three_forms_of_a_step(self):
        steps = (Step("grow"), Step(None, Fault("hang-power", "all"), 7), Step("restore-snapshot", Fault("kill", "leader", 2)))
        self.assertEqual(Plan(1, frozenset({"tls"}), steps), parse(" 1,tls  grow hang-power:all/7\nrestore-snapshot+kill:leader@2"))

    def test_a_bad_plan_is_refused_with_the_reason(self):
        for text, reason in {
            "": "number of members", "grow": "number of members", "0": "1 to 5", "3,ssl": "'ssl' is no feature", "3 gro": "'gro' is no operation",
            "3 kill": "'kill' is no operation", "3 kil:all": "'kil' is no fault", "3 kill:both": "'both' is no target", "3 grow+": "no step",
            "3 /5": "no step", "3 kill:all@1": "last point", "3 grow+kill:all@3": "last point", "1 shrink": "cluster of 1", "5 grow": "cluster of 5",
            "3 force force": "cluster of 1", "3 rotate": "feature tls", "3 restore-archive": "feature archive", "3 users users": "once",
            "3 upgrade": "feature old", "3,old grow": "before the upgrade", "3,old upgrade+eio:all": "before the upgrade",
        }.items():
            with self.subTest(text), self.assertRaisesRegex(ValueError, reason):
                parse(text)
