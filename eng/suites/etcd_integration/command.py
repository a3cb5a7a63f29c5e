"""Runs etcd 3.5's tests/integration with processes of Veche as members, and with processes of etcd as a control.

    eng/conformance/etcd-integration [--binary FILE] [--only REGEX] [--store Veche|etcd] [--jobs N] [--logs DIR] [--out FILE]

The tests, Go and etcd come from a newer Debian release, and are kept in a cache. Each test runs in namespaces of its own, which needs root.
Use the native program and a quiet machine: many tests allow a second or less. No test is retried. To tell load from a real difference, run a failed one
alone, with --only and --jobs 1.

A run passes when each test in eng/suites/etcd_integration/reasons.py ends as recorded there, and every other test passes. The last line is the sum.
"""
import argparse
import datetime
import os
import re
from pathlib import Path

from harness import NATIVE, debian_go, etcd35, install, print_sum
from . import build
from .reasons import BOTH, KNOWN, NOT_RUN, ONLY_ETCD, ONLY_VECHE
from ..etcd_e2e.suite import Result
from ..etcd_e2e.verdict import deviations
from ..go_tests import report
from ..go_tests.runner import run_all


def named(tests: list[str]) -> str:
    return ", ".join(tests) if len(tests) < 3 else f"{len(tests)} tests"


def page(version: str, results: dict[str, list[Result]]) -> str:
    lines = [
        "# etcd's integration tests", "",
        f"Made by `eng/conformance/etcd-integration --out docs/results/etcd-integration.md` on {datetime.date.today()}, from Debian's etcd {version}, "
        f"on {os.cpu_count()} cores with a load average of {os.getloadavg()[2]:.0f}.", "",
        "The tests were written for members inside the test program. Here each member is a process, with its data in memory and an election timeout of "
        "500 ms. The suite's helpers call v3 where they called v2. `TestForceNewCluster` runs with "
        "`--veche-no-bump-revision`, because it watches from before its forced start. "
        "The packages for etcd's embedding and its v2 API, and the examples, are left out.", "",
        *report.table(results, KNOWN),
        "No test is retried. `eng/suites/etcd_integration/reasons.py` names each test below, and a run fails when one ends in another way.", ""]
    for heading, known in (("Listed for Veche", ONLY_VECHE), ("Listed for both", BOTH), ("Listed for etcd", ONLY_ETCD)):
        if known:
            lines += [f"## {heading}", *report.causes(known), ""]
    lines += ["## Not run", *(f"- **{named(names.split())}**: {reason}" for names, reason in NOT_RUN.items()), ""]
    return "\n".join(lines)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--binary", default=NATIVE, metavar="FILE")
    parser.add_argument("--only", default="", type=re.compile, metavar="REGEX")
    parser.add_argument("--store", choices=list(KNOWN))
    parser.add_argument("--jobs", type=int, default=os.cpu_count(), metavar="N")
    parser.add_argument("--logs", type=Path, metavar="DIR")
    parser.add_argument("--out", type=Path, metavar="FILE")
    options = parser.parse_args()
    if options.store != "etcd" and not os.access(options.binary, os.X_OK):
        parser.error(f"{options.binary} is no program; run eng/publish-native, or give --binary")
    if options.jobs < 1:
        parser.error("--jobs must be at least 1")
    if os.getuid() != 0:
        parser.error("each test runs in namespaces of its own, which needs root")
    install("iproute2")
    tree = debian_go.tree()
    tests = build.tests(tree)
    left_out = " ".join(NOT_RUN).split()
    chosen = [test for test in tests if options.only.search(test.name) and test.name not in left_out]
    if not chosen:
        parser.error("no test has such a name; names look like lease.TestLeaseGrant")
    build.compile_tests(tree, chosen)
    programs = {"Veche": os.path.abspath(options.binary), "etcd": f"{etcd35.programs()[0]}/etcd"}
    results: dict[str, list[Result]] = {}
    passed = failed = listed = 0
    for store in [options.store] if options.store else programs:
        results[store] = run_all(chosen, programs[store], options.jobs, options.logs and options.logs / store)
        unexpected = deviations(results[store], KNOWN[store], [test.name for test in tests])
        for name, how in unexpected.items():
            print(f"FAILED  on {store}, {name} {how[:600]}")
        outcomes = [result.outcome for result in results[store] if result.name not in unexpected]
        passed += outcomes.count("passed")
        listed += len(outcomes) - outcomes.count("passed")
        failed += len(unexpected)
    if options.out:
        options.out.write_text(page(tree.etcd_version, results))
    return print_sum(passed, failed, listed)
