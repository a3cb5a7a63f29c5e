"""An excused storage test must fail in the one way that is recorded for it."""
import unittest

from suites.kubernetes.storage import deviation, parse

EXPECTED = "watcher_test.go:384: #0: time out after waiting 30s on ResultChan"


def judge(test, outcome, *messages):
    lines = [f"=== RUN   {test}", f"=== RUN   {test}/inner", *(f"    {message}" for message in messages), f"--- {outcome}: {test} (0.10s)",
             f"    --- PASS: {test}/inner (0.00s)"]
    [(name, result)] = parse("etcd3", "\n".join(lines)).items()
    return deviation(name, result)


class StorageVerdictTests(unittest.TestCase):
    def test_the_recorded_failure_is_excused(self):
        self.assertEqual("", judge("TestProgressNotify", "FAIL", EXPECTED))

    def test_an_excused_test_that_passes_or_is_skipped_fails_the_run(self):
        for outcome in ("PASS", "SKIP"):
            self.assertIn("remove it there", judge("TestProgressNotify", outcome))

    def test_another_or_a_further_error_fails_the_run(self):
        for messages in ([], ["cluster.go:69: the store does not answer"], [EXPECTED, "watcher_test.go:360: wrong revision"]):
            self.assertIn("another way", judge("TestProgressNotify", "FAIL", *messages))

    def test_any_other_test_must_pass(self):
        self.assertEqual("", judge("TestWatch", "PASS"))
        self.assertIn("FAIL", judge("TestWatch", "FAIL", EXPECTED))
        self.assertIn("SKIP", judge("TestWatch", "SKIP"))

    def test_a_test_that_never_ends_has_no_result(self):
        self.assertEqual({}, parse("etcd3", "=== RUN   TestWatch\npanic: test timed out\n"))
