"""The package that the scripts share, and the rules that keep it the only one."""
import contextlib
import io
import re
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from harness import ROOT, Checks, Store, Stuck, figures, shell, wait_for
from harness.api import CallFailed


def scripts_with(pattern):
    listed = shell.run("git", "-C", str(ROOT / "eng"), "ls-files", "-z", "--cached", "--others", "--exclude-standard").split("\0")
    files = [name for name in listed if (ROOT / "eng" / name).is_file() and name != "tests/test_harness.py"]
    return [name for name in files if re.search(pattern, (ROOT / "eng" / name).read_text(errors="replace"))]


class PageTests(unittest.TestCase):
    def test_a_run_replaces_only_its_own_section(self):
        page = Path(self.enterContext(tempfile.TemporaryDirectory())) / "page.md"
        page.write_text("# Page\n\n## A\n\nold\n\n### Below\n\nold\n\n## A again\n\nkept\n")
        figures.write_section(page, "A", "new")
        figures.write_section(page, "B", "added\n")
        self.assertEqual("# Page\n\n## A\n\nnew\n\n## A again\n\nkept\n\n## B\n\nadded\n", page.read_text())


class LayoutTests(unittest.TestCase):
    def test_no_script_changes_the_import_path(self):
        self.assertEqual([], scripts_with(r"sys\.path\b|from sys import .*\bpath\b|PYTHONPATH|addsitedir"))

    def test_only_the_harness_writes_the_flags_of_a_cluster(self):
        self.assertCountEqual(["harness/members.py"], scripts_with(r'"--initial-cluster["=]'))

    def test_each_suite_starts_from_any_directory_through_a_path_with_spaces(self):
        home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (home / "a checkout").symlink_to(ROOT)
        for name in ("clients", "etcd-e2e", "http2", "kubernetes", "lab", "migration", "patroni"):
            with self.subTest(name):
                usage = subprocess.check_output([home / "a checkout/eng/conformance" / name, "--help"], cwd=home, text=True)
                self.assertIn(f"usage: {name} ", usage)


class ChecksTests(unittest.TestCase):
    def test_a_run_passes_only_with_a_passed_check_and_no_failed_one(self):
        for verdicts, status, line in (([1, "x"], 0, "2 passed, 0 failed"), ([1, None], 1, "1 passed, 1 failed"), ([], 1, "0 passed, 0 failed")):
            with self.subTest(verdicts), contextlib.redirect_stdout(io.StringIO()) as output:
                checks = Checks()
                for held in verdicts:
                    checks.that("it holds", held)
                self.assertEqual((status, f"{line}, 0 skipped"), (checks.sum(), output.getvalue().splitlines()[-1]))


class WaitingTests(unittest.TestCase):
    def setUp(self):
        clock = self.enterContext(mock.patch("harness.waiting.time"))
        clock.monotonic.side_effect = lambda: sum(call.args[0] for call in clock.sleep.call_args_list)

    def test_a_failed_call_is_retried_and_another_error_is_not(self):
        self.assertEqual("m1", wait_for("a leader", mock.Mock(side_effect=[None, CallFailed("url", "no leader", False), "m1"])))
        self.assertRaises(KeyError, wait_for, "a leader", mock.Mock(side_effect=[KeyError(), "m1"]))

    def test_the_deadline_names_the_condition_and_the_last_error(self):
        with self.assertRaisesRegex(Stuck, "waited 5 s for a leader; last error: url: no leader"):
            wait_for("a leader", mock.Mock(side_effect=CallFailed("url", "no leader", False)), seconds=5)


class ProcessTests(unittest.TestCase):
    def test_a_member_that_exits_ends_the_script_with_its_log(self):
        home = self.enterContext(tempfile.TemporaryDirectory(prefix="a home"))
        store = Store(home, home, ["sh", "-c", 'printf "<%s>" "$@"', "sh"], names=["m1"])
        with mock.patch.object(store, "healthy", return_value=False), self.assertRaises(SystemExit) as ended, store:
            self.fail("the store has started")
        self.assertIn(f"<--data-dir={home}/m1>", ended.exception.code)

    def test_a_process_that_ignores_sigterm_is_killed(self):
        program = "import signal; signal.signal(signal.SIGTERM, signal.SIG_IGN); held = b'x' * (64 << 20); print(flush=True); input()"
        with subprocess.Popen([sys.executable, "-c", program], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
            process.stdout.readline()
            self.assertTrue(64 < figures.resident_mib(process) < 128)
            self.assertEqual([-signal.SIGKILL], shell.stop([process], seconds=0))

    def test_a_leader_must_answer_and_be_named_by_all_that_answer(self):
        store = Store("home", "logs")
        for named, leader in (({"m1": "m2", "m2": "m2"}, "m2"), ({"m1": "m3", "m2": "m3"}, None), ({"m1": "m1", "m2": "m2"}, None), ({}, None)):
            statuses = {name: {"header": {"member_id": name}, "leader": its_leader} for name, its_leader in named.items()}
            with self.subTest(named), mock.patch.object(store, "post", lambda name, _: statuses.get(name)):
                self.assertEqual(leader, store.leader())
