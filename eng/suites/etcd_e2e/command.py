"""Runs the end-to-end suite of etcd itself, as Debian packages its sources, against Veche under the name 'etcd'.

    eng/conformance/etcd-e2e [--version 3.4|3.5] [--only REGEX] [--part K/N] [--jobs N] [--peer | --binary FILE] [--beside]
                             [--out FILE] [--logs DIR] [--expect N]

The suite of 3.4 comes from Debian 12, whose packages are installed (golang-go, golang-etcd-server-dev, etcd-client, curl; with --peer also
etcd-server). The one of 3.5 comes from a newer release on the same mirror and is unpacked into a cache beside the system, with its Go and etcd.
Either is built once. Each test runs in a network of its own, so that several can use the same ports at once; that needs root.

--peer runs etcd of the same version instead, to test the suite and the machine; --binary another veche than the one that needs dotnet, such as
what eng/publish-native makes. A test with an unexpected result is then run against etcd too; with --beside, every test is. --part 2/5 runs
the second fifth of the tests. A whole run is written to its section of docs/results/etcd-e2e.md.

Exits with status 0 when each test that eng/suites/etcd_e2e/reasons.py lists fails or is skipped as recorded there, and every other test passes. With --peer, the
listed tests may end in any way. --expect also requires that at least N tests passed.
"""
import argparse, concurrent.futures, contextlib, os, re, shutil, sys, tempfile, time

from harness import ROOT, VECHE, require_built, say
from . import report, suite34, suite35
from .reasons import KNOWN
from .suite import run
from .verdict import deviations, known_for

# These allow 150 to 200 ms, so they run alone. Beside a cluster that starts, or with syncs of 80 ms, etcd fails such tests too.
TIMED = re.compile(r"TestWatchDelay|TestCtlV3(Elect|Lock)$")
RESULTS = f"{ROOT}/docs/results/etcd-e2e.md"


def part(text):
    found = re.fullmatch(r"(\d+)/(\d+)", text)
    if not found or not 1 <= int(found[1]) <= int(found[2]):
        raise argparse.ArgumentTypeError(f"{text} is not K/N with K from 1 to N")
    return int(found[1]), int(found[2])


def options():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--version", choices=["3.4", "3.5"], default="3.4")
    parser.add_argument("--only", metavar="REGEX")
    parser.add_argument("--part", metavar="K/N", type=part)
    parser.add_argument("--jobs", type=int, default=max(1, (os.cpu_count() or 1)))
    subject = parser.add_mutually_exclusive_group()
    subject.add_argument("--peer", action="store_true")
    subject.add_argument("--binary", metavar="FILE")
    parser.add_argument("--beside", action="store_true")
    parser.add_argument("--out", metavar="FILE")
    parser.add_argument("--logs", metavar="DIR")
    parser.add_argument("--expect", metavar="N", type=int)
    return parser.parse_args()


@contextlib.contextmanager
def servers(suite, binary):
    """A folder for the run, and in it the one with the programs, where the tests find them under etcd's names."""
    home = tempfile.mkdtemp(prefix="etcd-e2e-")
    try:
        os.makedirs(f"{home}/bin")
        for name, program in {"etcd": binary, **suite.tools}.items():
            os.symlink(program, f"{home}/bin/{name}")
        yield home, f"{home}/bin"
    finally:
        shutil.rmtree(home, ignore_errors=True)


def run_all(suite, names, binary, jobs, logs):
    """The results in the order of the names."""
    say(f"{len(names)} tests, {jobs} at a time, against {binary}")
    if logs:
        os.makedirs(logs, exist_ok=True)
    results = {}
    timed = [name for name in names if TIMED.match(name)]
    for group, workers in ((timed, 1), ([name for name in names if name not in timed], jobs)):
        with servers(suite, binary) as (home, programs), concurrent.futures.ThreadPoolExecutor(workers) as pool:
            for done in concurrent.futures.as_completed([pool.submit(run, suite, name, home, programs, logs) for name in group]):
                result = done.result()
                results[result.name] = result
                print(f"{result.name}: {result.outcome} ({result.seconds:.1f} s){': ' + result.said[:200] if result.said else ''}", flush=True)
    return [results[name] for name in names]


def run_beside(suite, names, jobs, logs):
    """What etcd itself makes of the same tests."""
    return {result.name: result for result in run_all(suite, names, suite.peer(), jobs, logs and f"{logs}/etcd")} if names else {}


def main():
    chosen = options()
    suite = {"3.4": suite34, "3.5": suite35}[chosen.version].prepare()
    binary = suite.peer() if chosen.peer else os.path.abspath(chosen.binary or VECHE)
    require_built(binary)
    every_test, known = suite.list(), KNOWN[suite.name]
    names = [name for name in every_test if not chosen.only or re.search(chosen.only, name)]
    if chosen.part:
        names = names[chosen.part[0] - 1::chosen.part[1]]
    if not names:
        sys.exit("no test has such a name")
    started = time.monotonic()
    results = run_all(suite, names, binary, chosen.jobs, chosen.logs)
    seconds = time.monotonic() - started
    judged = [result for result in results if not (chosen.peer and known_for(result.name, known))]
    unexpected = deviations(judged, known, every_test)
    beside = {} if chosen.peer else run_beside(suite, [name for name in names if chosen.beside or name in unexpected], chosen.jobs, chosen.logs)
    for name, how in unexpected.items():
        print(f"FAILED  {name}{f' ({beside[name].outcome} on etcd)' if name in beside else ''} {how[:600]}")
    count = report.counts(results)
    too_few = count["passed"] < (chosen.expect or 0)
    if too_few:
        print(f"FAILED  {count['passed']} tests passed, but --expect asks for {chosen.expect}")
    print(f"{len(results)} run, {count['passed']} passed, {count['failed']} failed, {count['skipped']} skipped in {seconds:.0f} s; {len(unexpected)} unexpected")
    out = chosen.out or (None if chosen.only or chosen.part or chosen.peer else RESULTS)
    if out:
        asked = " --peer" if chosen.peer else " --beside" if chosen.beside else ""
        command = f"eng/conformance/etcd-e2e --version {chosen.version} --jobs {chosen.jobs}{asked}"
        report.write(out, suite, suite.peer_name if chosen.peer else "Veche under the name `etcd`", results, unexpected, beside, command, seconds)
    sys.exit(1 if unexpected or too_few else 0)
