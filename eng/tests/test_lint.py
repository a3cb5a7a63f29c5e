"""Each linter of eng/lint can fail: it runs in a scratch repository with one flawed file for each."""
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
WORKFLOW = "on: push\njobs:\n  one:\n    runs-on: ubuntu-24.04\n    steps:\n      - run: {}\n"


class LintTests(unittest.TestCase):
    def lint(self, files, **environment):
        root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(ROOT / "eng/lint.d", root / "eng/lint.d")
        shutil.copy(ROOT / "eng/lint", root / "eng")
        for name, text in {".gitignore": "/eng/lint\n/eng/lint.d\n", "eng/lint.d/exempt.txt": "eng/shared/old.py\n", **files}.items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(text)
        environment = {**{name: value for name, value in os.environ.items() if not name.startswith("GIT_")}, **environment}
        subprocess.run(["git", "init", "--quiet", root], env=environment, check=True)
        done = subprocess.run([sys.executable, root / "eng/lint"], env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.output = done.stdout
        return done.returncode, done.stdout.splitlines()[-1]

    def test_each_linter_reports_its_flaw(self):
        verdict = self.lint({
            "eng/test_unused.py": "import os\n",
            "eng/unannotated": "#!/usr/bin/python3\ndef double(number):\n    return 2 * number\n",
            "eng/unquoted": "#!/bin/sh\ncat $1\n",
            "src/Page/undefined.js": "document.title = process.title;\n",
            ".github/workflows/unknown.yml": WORKFLOW.format("echo ${{ github.unknown }}"),
        })
        self.assertEqual(verdict, (1, "0 passed, 5 failed, 0 skipped"), self.output)
        for finding in ("F401", "no-untyped-def", "SC2086", "'process' is not defined", 'property "unknown" is not defined'):
            self.assertIn(finding, self.output)

    def test_old_files_are_exempt_and_tests_need_no_annotations(self):
        verdict = self.lint({
            "eng/shared/old.py": "import os, sys\ndef say(text): print(text)\n",
            "eng/new.py": 'from shared.old import say\n\nsay("new")\n',
            "eng/test_new.py": "def test():\n    assert True\n",
        })
        self.assertEqual(verdict, (0, "2 passed, 0 failed, 3 skipped"), self.output)

    def test_a_missing_linter_is_a_failure(self):
        only_git = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (only_git / "git").symlink_to(shutil.which("git"))
        verdict = self.lint({"fine.sh": "#!/bin/sh\ntrue\n", "fine.js": "export {};\n"}, PATH=str(only_git))
        self.assertEqual(verdict, (1, "0 passed, 2 failed, 3 skipped"), self.output)
        self.assertIn("shellcheck: 1 file not checked: it is not on the PATH", self.output)
        self.assertIn("eslint: 1 file not checked: npm is not on the PATH", self.output)
