"""What every part has: the program, its directories, its checks and its section of the report. Each part runs in namespaces of its own."""
import argparse
import http.client
import json
import os
import subprocess
import tempfile
import traceback
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import TypeVar

from harness import Checks, wait_for
from harness.api import CallFailed
from harness.namespaces import ISOLATED, THIS_SCRIPT
from harness.shell import run

T = TypeVar("T")
# Only ends a run that hangs. No check depends on how fast something happens.
HANG_SECONDS = 300
UNREACHABLE = (OSError, http.client.HTTPException, CallFailed)


def until(what: str, attempt: Callable[[], T | None], pause_seconds: float = 0.25) -> T:
    """Polls until the attempt returns something true."""
    return wait_for(what, attempt, HANG_SECONDS, pause_seconds, UNREACHABLE)


@dataclass(frozen=True)
class Ended:
    """A command that has run."""

    status: int
    stdout: str
    stderr: str

    @property
    def ok(self) -> bool:
        return self.status == 0

    @property
    def said(self) -> str:
        return (self.stdout + self.stderr).strip()

    def require(self) -> str:
        """The standard output of a command that had to succeed."""
        if not self.ok:
            raise RuntimeError(f"exit status {self.status}: {self.said}")
        return self.stdout


@dataclass
class Part:
    binary: str
    home: str
    logs: str
    is_short: bool
    checks: Checks = field(default_factory=Checks)
    report: list[str] = field(default_factory=list)

    def check(self, name: str, held: object, seen: object = "") -> None:
        self.checks.that(name, held, seen)

    def succeeds(self, name: str, ended: Ended) -> None:
        self.check(name, ended.ok, "" if ended.ok else ended.said)

    def refuses(self, name: str, ended: Ended, message: str) -> None:
        held = not ended.ok and message in ended.said
        self.check(name, held, "" if held else f"exit status {ended.status}: {ended.said[-600:]}")

    def report_checks(self) -> None:
        """Checks named "CLAIM: CASE" that passed share a line. Those that passed and recorded no result are left out."""
        claims: dict[str, list[str]] = {}
        for name, held, seen in self.checks.rows:
            if seen or not held:
                claim, _, case = name.partition(": ") if held else (f"**FAILED:** {name}", "", "")
                claims.setdefault(f"{claim}: " if case else claim, []).append(case + (f" ({' '.join(seen.split())})" if seen else ""))
        self.report += [f"- {claim}{'; '.join(filter(None, cases))}" for claim, cases in claims.items()]

    def spawn(self, name: str, command: Sequence[str], environment: Mapping[str, str] | None = None) -> subprocess.Popen[bytes]:
        """Starts a process that logs to NAME.log. It ends with the part at the latest."""
        with open(f"{self.logs}/{name}.log", "ab") as log:
            return subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=environment, cwd=self.home)

    def log_of(self, name: str) -> str:
        with open(f"{self.logs}/{name}.log", errors="replace") as log:
            return log.read()

    def run(self, command: Sequence[str], environment: Mapping[str, str] | None = None, stdin: str = "") -> Ended:
        done = subprocess.run(command, input=stdin, capture_output=True, text=True, env=environment, cwd=self.home, timeout=HANG_SECONDS)
        with open(f"{self.logs}/commands.log", "a") as log:
            log.write(f"$ {' '.join(command)}\n{done.stdout[-2000:]}{done.stderr[-4000:]}[exit status {done.returncode}]\n")
        return Ended(done.returncode, done.stdout, done.stderr)


@dataclass(frozen=True)
class Section:
    """The result of a part."""

    passed: int
    failed: int
    lines: list[str]


def run_isolated(name: str) -> Section:
    """Runs this script again with `--inside NAME HOME`, for which it calls run_inside()."""
    print(f"== {name}", flush=True)
    with tempfile.TemporaryDirectory(prefix="veche-part-") as home:
        if status := subprocess.call([*ISOLATED, *THIS_SCRIPT, "--inside", name, home]):
            print(f"FAILED  the part {name} exited with status {status}", flush=True)
            return Section(0, 1, [])
        section = Section(*json.loads(Path(home, "result.json").read_text()))
        if section.failed and Path(home, "logs").is_dir():
            print(f"its logs are in {Path(home, 'logs').rename(tempfile.mkdtemp(prefix='veche-logs-'))}", flush=True)
        return section


def run_inside(options: argparse.Namespace, body: Callable[[Part], None], is_short: bool = False, reports_checks: bool = False) -> None:
    name, home = options.inside
    logs = os.path.abspath(f"{options.logs}/{name}") if options.logs else f"{home}/logs"
    os.makedirs(logs, exist_ok=True)
    run("ip", "link", "set", "lo", "up")
    part = Part(os.path.abspath(options.binary), home, logs, is_short)
    try:
        body(part)
    except Exception as error:
        traceback.print_exc()
        part.check(f"the part {name} runs to its end", False, error)
    if reports_checks:
        part.report_checks()
    Path(home, "result.json").write_text(json.dumps([part.checks.passed, part.checks.failed, part.report]))
