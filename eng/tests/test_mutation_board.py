"""The verdicts of eng/mutation-board, with a made-up compiler and a program that finds a violation whenever its one source file has a bug."""
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
DOTNET = """#!/bin/sh
mkdir -p src/Veche.Cli/bin/Release/net10.0 && cp veche src/Veche.Cli/bin/Release/net10.0/
"""
VECHE = """#!/bin/sh
grep -q bug "$(dirname "$0")/../../../../engine/Veche.Raft/rules" || exit 0
[ "$1" = sim ] && echo "VIOLATED: a rule, by 1 seeds: 7" || echo "VIOLATED in scenario election: a rule: broken"
exit 1
"""
PATCH = """A rule is changed

--- a/src/engine/Veche.Raft/rules
+++ b/src/engine/Veche.Raft/rules
@@ -1 +1 @@
-first rule
+{}
"""


class BoardTests(unittest.TestCase):
    def board(self, second_rule, mutation, *options, recorded=""):
        root = self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        files = {"bin/dotnet": DOTNET, "veche": VECHE, "src/engine/Veche.Raft/rules": f"first rule\n{second_rule}\n",
                 "tests/Mutations/changed.patch": PATCH.format(mutation), "tests/Mutations/results.tsv": recorded}
        for name, text in files.items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(text)
            (root / name).chmod(0o755)
        (root / "eng").mkdir()
        shutil.copy(ROOT / "eng/mutation-board", root / "eng")
        subprocess.run(["git", "init", "--quiet", root], check=True)
        environment = {**os.environ, "PATH": f"{root}/bin:{os.environ['PATH']}"}
        done = subprocess.run([root / "eng/mutation-board", *options], env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        return done.returncode, next(line.split()[0] for line in done.stdout.splitlines() if " changed " in line)

    def test_a_violation_that_the_mutation_causes_is_a_catch(self):
        self.assertEqual((0, "caught"), self.board("second rule", "a bug"))
        self.assertEqual((0, "caught"), self.board("second rule", "a bug", "--explorer"))

    def test_a_recorded_seed_stays_while_it_catches_the_mutation(self):
        row = "changed\tcaught\ta rule\telections, seed 77, 78 worlds\t12.3"
        self.board("second rule", "a bug", "--out", "page.md", recorded=f"{row}\ndeleted\tmissed\tnot caught\t\t1.0\n")
        self.assertEqual([row], (self.root / "tests/Mutations/results.tsv").read_text().splitlines()[1:])
        self.assertIn("| all | 1 | 1 | 0 | 0 |", (self.root / "page.md").read_text())

    def test_the_page_names_a_miss(self):
        self.board("second rule", "harmless", "--out", "page.md")
        self.assertIn("| all | 1 | 0 | 1 | 0 |\n\n**changed**: not caught.", (self.root / "page.md").read_text())

    def test_a_mutation_without_a_violation_is_missed(self):
        self.assertEqual((1, "MISSED"), self.board("second rule", "harmless"))

    def test_a_violation_that_the_unchanged_code_has_too_is_no_catch(self):
        self.assertEqual((1, "BROKEN"), self.board("an old bug", "harmless"))
        self.assertEqual((1, "BROKEN"), self.board("an old bug", "harmless", "--explorer"))
