"""The verdict of eng/conformance/etcd-e2e, from the output of a Go test to the exit status."""
import contextlib
import io
import sys
import tempfile
import types
import unittest
from pathlib import Path
from unittest import mock

from suites.etcd_e2e import command as script
from suites.etcd_e2e.reasons import KNOWN
from suites.etcd_e2e.suite import result_of
from suites.etcd_e2e.verdict import Known, deviation

NO_V2, NO_FILE, CRASH = (f"    a_test.go:1: {text}\n" for text in ("failed: no v2", "error: no such file", "error: connection refused"))
SUBTEST = "    --- PASS: TestOld/v3 (0.01s)\n"
EXPECTED = {"TestPut": ("passed", ""), "TestOld": ("failed", NO_V2 + NO_FILE + SUBTEST), "TestGofail": ("skipped", "    a_test.go:1: needs gofail\n")}
LISTED = [
    Known("TestOld", "the v2 API.", ["no v2", "no such file"], error_count=2, passed_subtests=1),
    Known("TestGofail", "failpoints.", ["needs gofail"], outcome="skipped"),
]


class VerdictTests(unittest.TestCase):
    def status(self, *options, **changes):
        """Of a run in which the tests end as EXPECTED says, but for the changes; on etcd they end the same way."""
        tests = {name: ending for name, ending in {**EXPECTED, **changes}.items() if ending}
        suite = types.SimpleNamespace(name="3.5", package="package", chosen="all", peer_name="etcd", tools={}, list=lambda: list(tests), peer=lambda: __file__)
        page = Path(self.enterContext(tempfile.TemporaryDirectory())) / "page.md"
        subject = [] if "--peer" in options else ["--binary", __file__]
        with (mock.patch.object(script.suite35, "prepare", lambda: suite),
              mock.patch.multiple(script, run=lambda _, name, *rest: result_of(name, *tests[name], 0), KNOWN={"3.5": LISTED}),
              mock.patch.object(script.report, "KNOWN", {"3.5": LISTED}),
              mock.patch.object(sys, "argv", ["etcd-e2e", "--version", "3.5", "--out", str(page), *subject, *options]),
              contextlib.redirect_stdout(io.StringIO()) as output, contextlib.redirect_stderr(io.StringIO()), self.assertRaises(SystemExit) as ended):
            script.main()
        self.output, self.page = output.getvalue(), page.read_text()
        return ended.exception.code

    def test_known_failures_pass_and_the_page_counts_them(self):
        self.assertEqual(self.status(), 0)
        self.assertIn("### Unexpected results\n\nNone.\n\n### Known failures: 1\n\n**TestOld**: the v2 API.", self.page)

    def test_a_failure_by_chance_may_pass_but_not_fail_in_another_way(self):
        listed = [Known("TestOld", "chance.", ["no v2"], may_pass=True)]
        endings = [("passed", ""), ("failed", NO_V2), ("failed", CRASH)]
        self.assertEqual([False, False, True], [bool(deviation(result_of("TestOld", *ending, 0), listed)) for ending in endings])

    def test_every_other_ending_fails_the_run(self):
        for name, ending, message in [
            ("TestPut", ("failed", CRASH), "failed: error: connection refused"),
            ("TestPut", ("skipped", "    a_test.go:1: needs gofail\n"), "skipped: needs gofail"),
            ("TestOld", ("passed", ""), "passed, but reasons.py lists it as failed"),
            ("TestOld", ("failed", NO_FILE + NO_V2 + SUBTEST), "in another way"),
            ("TestOld", ("failed", NO_V2 + CRASH + SUBTEST), "does not expect: error: connection refused"),
            ("TestOld", ("failed", NO_V2 + SUBTEST + "panic: nil map\n"), "does not expect: panic: nil map"),
            ("TestOld", ("failed", NO_V2 + NO_FILE + NO_FILE + SUBTEST), "has 3 errors"),
            ("TestOld", ("failed", NO_V2 + NO_FILE), "passed 0 subtests"),
            ("TestOld", None, "the suite has no such test"),
            ("TestGofail", ("skipped", "    a_test.go:1: too slow\n"), "in another way"),
        ]:
            with self.subTest(name=name, ending=ending):
                self.assertEqual(self.status(**{name: ending}), 1)
                self.assertRegex(self.output, f"FAILED  {name} .*{message}")

    def test_expect_adds_a_condition_and_removes_none(self):
        self.assertEqual(self.status("--expect", "1"), 0)
        self.assertEqual(self.status("--expect", "2"), 1)
        self.assertEqual(self.status("--expect", "1", TestGet=("failed", CRASH)), 1)

    def test_etcd_itself_may_pass_what_veche_does_not(self):
        self.assertEqual(self.status("--peer", TestOld=("passed", "")), 0)
        self.assertEqual(self.status("--peer", TestPut=("failed", CRASH)), 1)

    def test_no_test_is_listed_twice(self):
        for known in KNOWN.values():
            names = [name for entry in known for name in entry.tests.split()]
            self.assertCountEqual(names, set(names))
