"""eng/check-lab on data files and a program that are made up here."""
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
# The program puts its sixth argument, the value of --servers or --detection, in place of $6.
CHEAPEST = "| data | consistency | setting |\n|---|---|---|\n| critical | strong | `a` |\n"
EVERY = "| setting | critical data | what breaks it |\n|---|---|---|\n| `a` | strong | stale: `run $6`<br>lost: `run` |\n"
OTHER = "| `b` | broken | lost: `run` |\n"
COMPARISON = "| system | setting | lost: partition | checked |\n|---|---|---|---|\n| A | default | no | with $6 |\n"
PRINTED = f"{CHEAPEST}\n{EVERY}{OTHER}\n{COMPARISON}"
FILES = {
    "laboratory-advice-cheapest.tsv": "servers\tdata\tconsistency\tsetting\n3\tcritical\tstrong\ta\n5\tcritical\tstrong\ta\n",
    "laboratory-advice.tsv": "servers\tsetting\tcritical data\twhat breaks it\n"
                             + "".join(f"{servers}\ta\tstrong\tstale: run {servers}; lost: run\n{servers}\tb\tbroken\tlost: run\n" for servers in (3, 5)),
    "laboratory.tsv": "detection\tsystem\tsetting\tlost: partition\tchecked\ndefault\tA\tdefault\tno\twith default\nsame\tA\tdefault\tno\twith same\n",
}


class CheckLab(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.results = self.root / "docs/results"
        (self.root / "eng").mkdir()
        self.results.mkdir(parents=True)
        shutil.copy(ROOT / "eng/check-lab", self.root / "eng")
        for name, text in FILES.items():
            (self.results / name).write_text(text)

    def files(self):
        return {file.name: file.read_text() for file in self.results.iterdir()}

    def check(self, printed, *options, status=0):
        program = self.root / "veche"
        program.write_text(f"#!/bin/sh\nsed \"s/[$]6/$6/\" <<'END'\n{printed}END\nexit {status}\n")
        program.chmod(0o755)
        return subprocess.run([self.root / "eng/check-lab", "--binary", program, *options], capture_output=True, text=True)

    def test_equal_files_pass(self):
        ended = self.check(PRINTED)
        self.assertEqual((0, "3 passed, 0 failed, 0 skipped"), (ended.returncode, ended.stdout.splitlines()[-1]))

    def test_a_changed_cell_and_a_row_that_is_gone_fail(self):
        ended = self.check(PRINTED.replace(OTHER, "").replace("| no |", "| yes |"))
        self.assertEqual((1, "1 passed, 2 failed, 0 skipped"), (ended.returncode, ended.stdout.splitlines()[-1]))
        self.assertIn("\n-5\tb\tbroken", ended.stdout)
        self.assertEqual(FILES, self.files())

    def test_write_keeps_the_rows_of_other_systems(self):
        self.check(f"{EVERY.replace('strong', 'causal')}\n{COMPARISON.replace('| no |', '| yes |')}", "--only", "a", "--write")
        self.assertEqual({**FILES, "laboratory-advice.tsv": FILES["laboratory-advice.tsv"].replace("strong", "causal"),
                          "laboratory.tsv": FILES["laboratory.tsv"].replace("\tno\t", "\tyes\t")}, self.files())

    def test_a_program_that_fails_or_prints_no_table_fails_the_check(self):
        self.assertIn("exited with status 2", self.check(PRINTED, status=2).stderr)
        self.assertIn("lacks a table", self.check("nothing\n").stderr)


if __name__ == "__main__":
    unittest.main()
