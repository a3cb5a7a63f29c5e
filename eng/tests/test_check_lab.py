"""eng/check-lab on pages and a program that are made up here."""
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
BEST = "| data | consistency | setting |\n|---|---|---|\n| critical | strong | `a` |\n"
EVERY = "| setting | critical data |\n|---|---|\n| `a` | strong |\n"
OTHER = "| `b` | broken |\n"
COMPARISON = "| system | setting | lost: partition | checked |\n|---|---|---|---|\n| A | default | no | modelled only |\n"
ADVICE = f"# Advice\n\n{BEST}\nText.\n\n{EVERY}{OTHER}" * 2


class CheckLab(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.root / "eng").mkdir()
        (self.root / "docs/results").mkdir(parents=True)
        shutil.copy(ROOT / "eng/check-lab", self.root / "eng")
        self.advice = self.root / "docs/results/laboratory-advice.md"
        self.comparison = self.root / "docs/results/laboratory.md"
        self.advice.write_text(ADVICE)
        self.comparison.write_text(f"{COMPARISON}\n{COMPARISON.split('| A')[0]}".replace("modelled only", "checked"))

    def check(self, printed, *options, status=0):
        program = self.root / "veche"
        program.write_text(f"#!/bin/sh\ncat <<'END'\n{printed}END\nexit {status}\n")
        program.chmod(0o755)
        return subprocess.run([self.root / "eng/check-lab", "--binary", program, *options], capture_output=True, text=True)

    def test_equal_pages_pass_whatever_their_marks(self):
        ended = self.check(f"{BEST}\n{EVERY}{OTHER}\n{COMPARISON}")
        self.assertEqual((0, "6 passed, 0 failed, 0 skipped"), (ended.returncode, ended.stdout.splitlines()[-1]))

    def test_a_changed_cell_and_a_row_that_is_gone_fail(self):
        ended = self.check(f"{BEST}\n{EVERY}\n{COMPARISON.replace('| no |', '| yes |')}")
        self.assertEqual((1, "2 passed, 4 failed, 0 skipped"), (ended.returncode, ended.stdout.splitlines()[-1]))
        self.assertIn(f"-{OTHER}", ended.stdout)
        self.assertEqual(ADVICE, self.advice.read_text())

    def test_write_keeps_the_text_the_marks_and_the_rows_of_other_systems(self):
        self.check(f"{EVERY.replace('strong', 'causal')}\n{COMPARISON.replace('| no |', '| yes |')}", "--only", "a", "--write")
        self.assertEqual(ADVICE.replace("| `a` | strong |", "| `a` | causal |"), self.advice.read_text())
        self.assertEqual(1, self.comparison.read_text().count("| A | default | yes | checked |"))

    def test_a_program_that_fails_or_prints_no_table_fails_the_check(self):
        self.assertIn("exited with status 2", self.check(f"{BEST}\n{EVERY}{OTHER}\n{COMPARISON}", status=2).stderr)
        self.assertIn("lacks table", self.check("nothing\n").stderr)


if __name__ == "__main__":
    unittest.main()
