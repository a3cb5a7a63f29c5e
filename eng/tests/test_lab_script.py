"""Scripts and settings as real runs read them, and what they refuse."""
import unittest

from suites.lab.cells import planned_cells
from suites.lab.script import Unsupported, read_script
from suites.lab.systems import check_possible


def step(line):
    return read_script("mine", line).steps[0]


class ScriptTests(unittest.TestCase):
    def test_moments(self):
        for text, expected in {"At 10 s": ("at", 10), "after 200ms": ("after", 0.2), "at 1.5m": ("at", 90), "then": ("after", 0), "": ("after", 0),
                               "when 100 writes": ("writes", 100), "when leader": ("leader", 0), "when NEW leader": ("new leader", 0)}.items():
            with self.subTest(text):
                read = step(f"{text} kill leader # a comment")
                self.assertEqual((*expected, "kill", "leader"), (read.moment, read.amount, read.verb, read.whom))

    def test_targets(self):
        for text, expected in {"1, 2": "1,2", "server 1, member 2": "1,2", "sentinel 2 ,follower2": "sentinel2,follower2"}.items():
            read = step(f"cut {text} to patroni@leader")
            self.assertEqual((expected, "patroni@leader", True), (read.whom, read.others, read.is_one_way))

    def test_requests_keep_the_case_of_keys_values_and_settings(self):
        read = step("change X from nothing to Y through 2 with WAIT=1, w=all")
        self.assertEqual(("X", None, "Y", "2", {"WAIT": "1", "w": "all"}), (read.key, read.expected, read.value, read.whom, read.settings))
        self.assertEqual("leader", step("read x").whom)

    def test_pace(self):
        self.assertEqual([None, 0.1, 0.2], [read_script("", f"{line}\r\nheal").pace for line in ("\ufeffclients none", "clients every 100ms", "")])

    def test_what_cannot_be_done_is_refused_with_its_line(self):
        for line in ("slow-link 1 2 by 5ms", "slow-disk 1 by 5ms", "shift-clock 1 by -5s", "clients every 5ms", "after 1h heal"):
            with self.subTest(line), self.assertRaisesRegex(Unsupported, "^mine, line 2: "):
                read_script("mine", f"heal\n{line}")

    def test_a_setting_that_the_real_system_would_go_without_is_refused(self):
        for system, changed, line in (("raft", {"check-quorum": "false"}, "heal"), ("mongodb", {"w": "0"}, "heal"),
                                      ("redis", {}, "write x 1 with appendonly=yes"), ("postgresql", {}, "pause patroni@leader")):
            with self.subTest(system), self.assertRaisesRegex(Unsupported, f"the real {system}"):
                check_possible(system, changed, {"watchdog.mode": "automatic"}, "mine", read_script("mine", line))

    def test_every_planned_cell_is_possible_and_has_a_name_of_its_own(self):
        cells = planned_cells(3)
        for cell in cells:
            check_possible(cell.system, dict(pair.split("=") for pair in cell.settings), {}, cell.name, read_script(cell.name, cell.scripts[0]))
        self.assertEqual(len(cells), len({cell.name for cell in cells}))
