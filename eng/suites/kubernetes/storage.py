"""Kubernetes' own tests of its storage layer, each on a store of its own. Debian has the sources of Kubernetes 1.20."""
import os
import re
import subprocess
from dataclasses import dataclass
from pathlib import Path

from harness.namespaces import OWN_NETWORK
from .build import PROGRAMS
from .part import Part
from .stores import commands

SUITES = ("etcd3", "cacher")
TESTS = 53


@dataclass(frozen=True)
class Excused:
    reason: str
    error: str
    """A regular expression for all that the test logs."""


@dataclass(frozen=True)
class Result:
    outcome: str
    messages: list[str]


EXCUSED = {"etcd3: TestProgressNotify": Excused(
    "It was written for etcd 3.4. Since 3.5.22, etcd sends no progress notification before the revision at which a watch starts, and neither does Veche.",
    r"watcher_test\.go:384: #0: time out after waiting 30s on ResultChan")}


def parse(suite: str, output: str) -> dict[str, Result]:
    """The top-level tests in the output of `go test -v`."""
    found = re.findall(r"^=== RUN +([^\s/]+)\n(.*?)^--- (PASS|FAIL|SKIP): \1 ", output, re.MULTILINE | re.DOTALL)
    return {f"{suite}: {name}": Result(outcome, re.findall(r"^ +(\w+\.go:\d+: .*)", text, re.MULTILINE)) for name, text, outcome in found}


def deviation(name: str, result: Result) -> str:
    """How the result differs from the expected one; empty if it does not."""
    said = "\n".join(result.messages)
    if name not in EXCUSED:
        return "" if result.outcome == "PASS" else f"{result.outcome}: {said}"
    if result.outcome != "FAIL":
        return f"{result.outcome}, but it is listed in EXCUSED: remove it there"
    return "" if re.fullmatch(EXCUSED[name].error, said) else f"fails in another way than EXCUSED expects: {said}"


def start(part: Part, name: str, suite: str, store_command: list[str]) -> subprocess.Popen[bytes]:
    """In a network namespace of its own, because all suites use the same ports."""
    # cluster.go splits the command at spaces, which the program's own path may have.
    program = f"{part.home}/{name}-program"
    os.symlink(store_command[0], program)
    environment = {**os.environ, "STORE_COMMAND": " ".join([program, *store_command[1:]]), "STORE_DIRECTORY": part.home}
    with open(f"{part.logs}/{name}.log", "w") as log:
        return subprocess.Popen([*OWN_NETWORK, f"{PROGRAMS}/{suite}.test", "-test.v", "-test.timeout=30m"], cwd=f"{PROGRAMS}/{suite}.folder",
                                stdout=log, stderr=log, env=environment)


def run(part: Part) -> None:
    part.report += [f"The packages `etcd3` and `tests` of `k8s.io/apiserver/pkg/storage`, from Debian's sources of Kubernetes "
                    f"{Path(PROGRAMS, 'version').read_text()}. Each test starts the store as a process instead of an embedded etcd.", "",
                    "| store | tests | passed | failed and excused | other |", "|---|---:|---:|---:|---:|"]
    stores = commands(part, with_etcd=not part.is_short)
    running = {(store, suite): start(part, f"{store}-{suite}", suite, command) for store, command in stores.items() for suite in SUITES}
    for store in stores:
        results: dict[str, Result] = {}
        for suite in SUITES:
            print(f"        waiting for {suite} on {store}", flush=True)
            running[store, suite].wait()
            results |= parse(suite, part.log_of(f"{store}-{suite}"))
        part.check(f"all {TESTS} tests run on {store}", len(results) == TESTS and EXCUSED.keys() <= results.keys(), len(results))
        for name, result in results.items():
            # etcd's results only show that an excuse holds for it too.
            if store == "Veche" or name in EXCUSED:
                wrong = deviation(name, result)
                part.check(f"{name} {'fails as expected' if name in EXCUSED else 'passes'} on {store}", not wrong, wrong)
        passed = sum(result.outcome == "PASS" for result in results.values())
        excused = sum(name in EXCUSED and not deviation(name, result) for name, result in results.items())
        part.report.append(f"| {store} | {len(results)} | {passed} | {excused} | {len(results) - passed - excused} |")
    for name, excuse in EXCUSED.items():
        part.report += ["", f"Excused: `{name}`. {excuse.reason} The run fails if this test passes, or fails with another message."]
