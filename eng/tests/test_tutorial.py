"""The reader of the tutorials, on pages that are made up here."""
import contextlib
import io
import os
import tempfile
import unittest
from pathlib import Path

from harness import Checks
from suites.tutorial import Reader, Shell


class ReaderTests(unittest.TestCase):
    def verdicts(self, page):
        home, checks = Path(self.enterContext(tempfile.TemporaryDirectory())), Checks()
        shell = Shell(home, os.environ)
        self.addCleanup(os.close, shell.screen)
        with shell.bash, contextlib.redirect_stdout(io.StringIO()):
            Reader(checks, shell, home / "log").follow(page)
        return [held for _, held, _ in checks.rows]

    def test_output_must_be_what_the_page_shows(self):
        page = "```console\n$ n=5\n$ echo $n\n5\n$ echo 6\n5\n$ echo more\n$ false\n$ seq 4\n1\n…\n4\n$ seq 4\n…\n3\n```\n"
        self.assertEqual([True, True, False, False, False, True, False], self.verdicts(page))

    def test_only_what_is_declared_may_vary(self):
        block = "```console\n$ echo pid 7, total 3\npid 8, total 3\n$ echo pid 7, total 4\npid 8, total 3\n```\n"
        self.assertEqual([False, False, True, False], self.verdicts(f"{block}<!-- varies: pid \\d+ -->\n{block}"))

    def test_an_edit_and_a_piece_of_code_must_fit_the_files(self):
        edit = "```diff\n--- A.cs\n 1\n-2\n+two\n```\n"
        page = f"```console\n$ mkdir a; cd a; seq 3 > A.cs\n```\n{edit}{edit}```csharp\ntwo\n3\n```\n```csharp\n2\n```\n"
        self.assertEqual([True, True, False, True, False], self.verdicts(page))
