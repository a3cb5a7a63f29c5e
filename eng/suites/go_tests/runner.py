"""Runs each test in namespaces of its own, and reads its result."""
import os
import re
import subprocess
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from harness.debian_go import Tree
from harness.namespaces import INIT, ISOLATED
from ..etcd_e2e.suite import Result

TEST_SECONDS = 150
STORE_PROCESS = "go.etcd.io/etcd/tests/v3/storeprocess"
NO_STORE = "the test started no store process"
# Members' data is in memory, so that a slow disk starts no election. Some tests make sockets beside their sources, so those are a copy.
IN_MEMORY = ("sh", "-c", 'mount -t tmpfs tmpfs "$TMPDIR" && cp -r "$1" "$TMPDIR/src" && cd "$TMPDIR/src/$2" && shift 2 && exec "$@"', "sh")


@dataclass(frozen=True)
class Test:
    name: str
    """The package's last name and the function's, as in lease.TestLeaseGrant."""
    program: Path
    sources: Path
    """The folder with all files that the test reads."""
    package: str
    """Where it runs, below that folder."""


def store_process(tree: Tree) -> dict[Path, str]:
    folder = tree.sources / "go.etcd.io/etcd/tests/storeprocess"
    folder.mkdir(exist_ok=True)
    return {folder / "storeprocess.go": Path(__file__).with_name("storeprocess.go").read_text()}


def without_embedding(source: str) -> str:
    """A Go file that starts a process where it started an embedded etcd."""
    if "embed.StartEtcd" not in source:
        return source
    source += "var _ embed.Config // Keeps the import in use.\n"
    return re.sub(r"\bembed\.(StartEtcd|Etcd)\b", r"storeprocess.\1", source).replace("import (", f'import ("{STORE_PROCESS}"', 1)


def tests_in(tree: Tree, root: str, package: str, pattern: str = "") -> list[Test]:
    """The test functions of a package whose text matches the pattern."""
    source = "".join(path.read_text() for path in sorted((tree.sources / root / package).glob("*_test.go")))
    functions = [re.match(r"(Test\w+)\(\w+ \*testing\.T\)", text) for text in source.split("\nfunc ") if re.search(pattern, text)]
    return [Test(f"{Path(package).name}.{found[1]}", tree.program(f"{root}/{package}"), tree.sources / root, package) for found in functions if found]


def result_of(name: str, status: int, output: str, log: str, seconds: float) -> Result:
    """Reads the output of -test.v=test2json, in which Go puts each error between the characters SI and SO."""
    function = name.partition(".")[2]
    if status == 0 and f"--- SKIP: {function} " in output:
        return Result(name, "skipped", "".join(re.findall(r"_test\.go:\d+: (.*)", output)[-1:]), seconds)
    errors = [" ".join(error.split()) for error in re.findall(r"(?s)(?<!\x1b)\x0f\s*\S+:\d+: (.*?)(?<!\x1b)\x0e", output)]
    if status == 0 and f"--- PASS: {function} " in output:
        if "starting a store process:" in log:
            return Result(name, "passed", "", seconds)
        errors = [NO_STORE]
    errors += re.findall(r"(?m)^panic: .*", log)
    return Result(name, "failed", errors[0] if errors else f"exit status {status}", seconds, tuple(errors), output.count(f"--- PASS: {function}/"))


def run(test: Test, store: str, logs: Path | None) -> Result:
    started = time.monotonic()
    with tempfile.TemporaryDirectory() as home:
        # Under this name, Veche serves without the word "serve".
        os.symlink(store, f"{home}/etcd")
        os.mkdir(f"{home}/tmp")
        environment = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
        environment |= {"STORE_PROGRAM": f"{home}/etcd", "TMPDIR": f"{home}/tmp", "ETCD_TEST_NO_LEAK_DETECTION": "1"}
        if test.name == "integration.TestForceNewCluster":
            # It watches from a revision before its forced start, which Veche keeps only on request.
            environment["VECHE_VECHE_NO_BUMP_REVISION"] = "true"
        command = [*ISOLATED, *INIT, *IN_MEMORY, str(test.sources), test.package, str(test.program),
                   "-test.v=test2json", f"-test.timeout={TEST_SECONDS}s", f"-test.run=^{test.name.partition('.')[2]}$"]
        done = subprocess.run(command, env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True, errors="replace")
    if logs:
        logs.mkdir(parents=True, exist_ok=True)
        (logs / f"{test.name}.log").write_text(done.stdout + done.stderr)
    result = result_of(test.name, done.returncode, done.stdout, done.stderr, time.monotonic() - started)
    print(f"        {test.name}: {result.outcome} ({result.seconds:.1f} s) {result.said[:300]}", flush=True)
    return result


def run_all(tests: list[Test], store: str, jobs: int, logs: Path | None) -> list[Result]:
    print(f"        {len(tests)} tests on {store}", flush=True)
    with ThreadPoolExecutor(jobs) as pool:
        return list(pool.map(lambda test: run(test, store, logs), tests))
