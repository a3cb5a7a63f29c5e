"""How the output of a Go test becomes a result."""
import unittest

from harness.debian_go import replace
from suites.go_tests.runner import NO_STORE, result_of

STARTED = "starting a store process: [etcd]\n"
PASSED = "\x16--- PASS: TestPut (0.10s)\n"


class GoResultTests(unittest.TestCase):
    def test_a_pass_needs_a_store_the_tests_own_line_and_a_clean_exit(self):
        self.assertEqual("passed", result_of("kv.TestPut", 0, PASSED, STARTED, 1).outcome)
        self.assertEqual((NO_STORE,), result_of("kv.TestPut", 0, PASSED, "", 1).errors)
        self.assertEqual("failed", result_of("kv.TestPut", 2, PASSED, STARTED, 1).outcome)
        self.assertEqual("failed", result_of("kv.TestPut", 0, "--- PASS: TestPut/inner (0.10s)\n", STARTED, 1).outcome)

    def test_errors_and_panics_count_and_log_lines_do_not(self):
        output = "    a_test.go:1: an error was expected\n\x0f    a_test.go:2: got 1,\n        want 2\x0e\n"
        self.assertEqual(("got 1, want 2", "panic: test timed out"), result_of("kv.TestPut", 2, output, STARTED + "panic: test timed out\n", 1).errors)

    def test_a_skipped_test_has_not_passed(self):
        result = result_of("kv.TestPut", 0, "    a_test.go:1: later\n    logger.go:2: stopped\n\x16--- SKIP: TestPut (0.00s)\n", STARTED, 1)
        self.assertEqual(("skipped", "later"), (result.outcome, result.said))

    def test_an_edit_that_misses_stops_the_build(self):
        with self.assertRaises(SystemExit):
            replace("package a", "embed.StartEtcd", "")
