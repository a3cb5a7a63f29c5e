"""The logic of .ci/run, with stages and commands that are made up here; and what the groups of the real stages promise."""
import os
import re
import select
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
STAGES = """
stage lint any "" "first"
stage_lint() { check lint "${LINT:-true}"; }
stage build any "" "second"
stage_build() { check build "${BUILD:-true}"; }
stage native-build any "build" "third"
stage_native_build() { check native "${NATIVE:-true}"; }
stage etcd-3.5 any "native-build" "fourth"
stage_etcd_3_5() { check_sum etcd echo "5 passed, 0 failed, 2 skipped"; }
stage formal any "" "fifth"
stage_formal() { check formal true; }
stage chaos root "" "sixth"
stage_chaos() { check chaos true; }
group gate lint etcd-3.5 formal
"""


class Checkout(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(ROOT / ".ci", self.root / ".ci")

    def program(self, path, text):
        file = self.root / path
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(f"#!/usr/bin/env bash\n{text}\n")
        file.chmod(0o755)

    def run_ci(self, *arguments, **environment):
        environment = {**os.environ, "PATH": f"{self.root}/bin:{os.environ['PATH']}", **environment}
        done = subprocess.run(["bash", self.root / ".ci/run", *arguments], env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.output = done.stdout
        self.table = dict(re.findall(r"^(\S+) +(passed|FAILED|not run) +\d+:\d\d ", done.stdout, re.MULTILINE))
        return done.returncode, done.stdout.splitlines()[-1]


class RunnerTests(Checkout):
    def setUp(self):
        super().setUp()
        (self.root / ".ci/stages.sh").write_text(STAGES)

    def verdict(self, function, output, status):
        self.program("runner", f"cat <<'END'\n{output}\nEND\nexit {status}")
        (self.root / ".ci/stages.sh").write_text(f'stage one any "" "one"\nstage_one() {{ {function} name ./runner; }}\n')
        return self.run_ci("one")

    def test_no_arguments_run_the_gate(self):
        self.assertEqual(self.run_ci(), (0, "9 passed, 0 failed, 2 skipped"))
        self.assertEqual(list(self.table), ["lint", "build", "native-build", "etcd-3.5", "formal"])

    def test_a_stage_gets_what_it_needs_once_and_first(self):
        self.assertEqual(self.run_ci("etcd-3.5", "build", "etcd-3.5"), (0, "7 passed, 0 failed, 2 skipped"))
        self.assertEqual(list(self.table), ["build", "native-build", "etcd-3.5"])

    def test_a_failed_build_ends_the_run(self):
        self.assertEqual(self.run_ci(BUILD="false"), (1, "1 passed, 1 failed, 3 skipped"))
        self.assertEqual(list(self.table.values()), ["passed", "FAILED", "not run", "not run", "not run"])

    def test_another_failure_leaves_out_only_what_needs_it(self):
        self.assertEqual(self.run_ci(LINT="false", NATIVE="false"), (1, "2 passed, 2 failed, 1 skipped"))
        self.assertEqual(list(self.table.values()), ["FAILED", "passed", "FAILED", "not run", "passed"])
        self.assertIn("-- lint: lint\n-- native-build: native\n", self.output.split("in short")[1])

    def test_a_test_process_that_hangs_or_crashes_is_quoted_at_the_end(self):
        for status, error in ((124, "failed A.B hangs: it has not ended after 300 s\n    waits at B.cs:7"), (134, "Stack overflow.\n    at A.B()")):
            with self.subTest(status):
                self.verdict("check_dotnet", f"Exit code: {status}\n  Error output: {error}\n" + "Other.dll passed\n" * 30 + "  succeeded: 8", status)
                self.assertIn(error, self.output.split("in short")[1])

    def test_an_unknown_stage_runs_nothing(self):
        for name in ("biuld", "", "--lsit", "*", "@"):
            with self.subTest(name):
                self.assertEqual(self.run_ci("lint", name), (2, f".ci/run: there is no stage or group '{name}'; .ci/run --list shows them"))
                self.assertNotIn("== lint", self.output)

    def test_a_stage_that_needs_root_is_refused_before_any_runs(self):
        self.program("bin/id", "echo 1000")
        self.assertEqual(self.run_ci("lint", "chaos")[0], 2)
        self.assertRegex(self.output, r"\A.ci/run: these stages need root: chaos\.")
        self.assertEqual(self.run_ci("lint")[0], 0)

    def test_a_stage_that_checks_nothing_fails(self):
        (self.root / ".ci/stages.sh").write_text('stage empty any "" "one"\nstage_empty() { true; }\nstage undefined any "" "two"\n')
        self.assertEqual(self.run_ci("empty", "undefined"), (1, "0 passed, 2 failed, 0 skipped"))

    def test_runners_are_counted_and_not_believed_blindly(self):
        dotnet = "Test run summary\n  total: 9\n  failed: {}\n  succeeded: {}\n  skipped: 1\n  duration: 1s"
        for function, output, status, counts in [
            ("check_sum", "3 passed, 0 failed, 1 skipped", 0, (3, 0, 1)),
            ("check_sum", "3 passed, 2 failed, 0 skipped", 0, (3, 2, 0)),
            ("check_sum", "3 passed, 0 failed, 0 skipped", 1, (3, 1, 0)),
            ("check_sum", "0 passed, 0 failed, 4 skipped", 0, (0, 1, 4)),
            ("check_sum", "3 passed, 0 failed, 0 skipped\nTraceback", 0, (0, 1, 0)),
            ("check_dotnet", dotnet.format(0, 8), 0, (8, 0, 1)),
            ("check_dotnet", dotnet.format(2, 6), 2, (6, 2, 1)),
            ("check_dotnet", dotnet.format(0, 8), 7, (8, 1, 1)),
            ("check_dotnet", "Build succeeded.", 0, (0, 1, 0)),
            ("check_unittest", "Ran 4 tests in 0.1s\n\nOK", 0, (4, 0, 0)),
            ("check_unittest", "FAIL: a\nERROR: b\nRan 4 tests in 0.1s\n\nFAILED (failures=1, errors=1, skipped=1)", 1, (1, 2, 1)),
            ("check_unittest", "Ran 0 tests in 0.0s\n\nOK", 0, (0, 1, 0)),
            ("check_unittest", "ImportError", 1, (0, 1, 0)),
        ]:
            with self.subTest(function=function, output=output, status=status):
                self.assertEqual(self.verdict(function, output, status), (int(counts[1] > 0), "{} passed, {} failed, {} skipped".format(*counts)))


class StageTests(Checkout):
    def setUp(self):
        super().setUp()
        self.run_ci("--list")
        stages, groups = self.output.split("\n\n")
        self.users = dict(line.split()[:2] for line in stages.splitlines()[1:])
        self.groups = {name: members.split() for name, members in (line.split(": ") for line in groups.splitlines())}

    def simulate(self, text):
        self.program("bin/dotnet", "true")
        self.program("src/Veche.Cli/bin/Release/net10.0/veche", text)
        return self.run_ci("seeds")

    def test_the_native_build_in_the_background_gives_its_own_verdict(self):
        self.program("bin/dotnet", "true")
        for status, verdict in ((0, "passed"), (1, "FAILED")):
            self.program("eng/publish-native", f"echo from the compiler; exit {status}")
            self.assertEqual(self.run_ci("native-build")[0], status)
            self.assertEqual(self.table["native-build"], verdict)
            self.assertIn("from the compiler", self.output)

    def test_a_run_that_ends_early_stops_the_native_build(self):
        for name in ("started", "running"):
            os.mkfifo(self.root / name)
        running = os.open(self.root / "running", os.O_RDONLY | os.O_NONBLOCK)
        self.addCleanup(os.close, running)
        self.program("eng/publish-native", "(echo >started; exec tail -f /dev/null) 3>running & wait")
        self.program("bin/dotnet", '[ "$1" = build ] || { cat started; kill $PPID; }')
        self.run_ci("core-tests", "native-build")
        self.assertNotIn("== native-build", self.output)
        # The pipe becomes readable when its only writer has exited.
        self.assertEqual(select.select([running], [], [], 60)[0], [running])

    def test_all_leaves_out_only_what_another_stage_contains(self):
        self.assertEqual(set(self.users) - set(self.groups["all"]), {"core-tests"})

    def test_quick_needs_no_root(self):
        self.assertEqual({self.users[name] for name in self.groups["quick"]}, {"any"})

    def test_the_gate_has_the_test_command_and_no_fresh_seeds(self):
        self.assertIn("tests", self.groups["gate"])
        self.assertEqual([name for name in self.groups["gate"] if "fresh" in name], [])

    def test_every_stage_has_its_function(self):
        functions = set(re.findall(r"^stage_(\w+)\(\)", (ROOT / ".ci/stages.sh").read_text(), re.MULTILINE))
        self.assertEqual(functions, {re.sub("[-.]", "_", name) for name in self.users})

    def test_seeds_pass_only_with_one_equal_hash_each_and_no_violation(self):
        hashes = 'seq -f "seed %g event hash {}" "${{3%..*}}" "${{3#*..}}"'
        self.assertEqual(self.simulate(hashes.format("1f"))[0], 0)
        self.assertEqual(self.simulate(hashes.format("$$"))[0], 1)
        self.assertEqual(self.simulate(hashes.format("1f") + "; exit 1")[0], 1)
        self.assertEqual(self.simulate("echo no violation")[0], 1)
