"""Processes of the benchmark's shop, each on a machine of its own."""
import contextlib
import http.client
import json
import os
import shutil
import subprocess
import urllib.parse
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

from harness import ROOT, Checks, Stuck, wait_for
from harness.cgroups import memory_limit
from harness.network import Network, address_of

PROJECT = ROOT / "bench/Veche.Embedding.EntityFrameworkCore.Bench"
PROGRAM = PROJECT / f"bin/Release/net10.0/{PROJECT.name}.dll"
NOT_SENT, NO_ANSWER, OK, FAILED, UNKNOWN, FULL = -1, 0, 200, 503, 504, 507
PATIENCE_SECONDS = 900


class Site(NamedTuple):
    checks: Checks
    network: Network
    home: Path
    logs: Path


class Members:
    def __init__(self, site: Site, store: str, settings: dict[str, object], program: Path) -> None:
        self.site, self.store, self.settings = site, store, settings
        self.ids = [1] if store == "plain" else [1, 2, 3]
        self.port = 5000 + ["pages", "handlers", "plain"].index(store)
        self.home = site.home / store
        self.processes: dict[int, subprocess.Popen[bytes]] = {}
        self.program = program
        self.limits: dict[int, list[str]] = {}

    def start(self, member: int) -> None:
        settings = {"urls": f"http://{address_of(member)}:{self.port}", "Store": self.store, "Logging:LogLevel:Microsoft": "Error", "Replica:Id": member,
                    "Logging:Console:FormatterName": "simple", "Logging:Console:FormatterOptions:TimestampFormat": "mm:ss.fff ",
                    "Replica:ClusterId": 46, "Replica:DataDirectory": self.home / str(member), "Replica:AllowsUnauthenticatedPeers": True, **self.settings,
                    **{f"Replica:Members:{each}": f"{address_of(each)}:{self.port + 2000}" for each in self.ids}}
        with open(self.site.logs / f"{self.store}{member}.log", "a") as log:
            self.processes[member] = subprocess.Popen(
                [*self.limits.get(member, []), *self.site.network.enter(member), "dotnet", str(self.program), *(f"--{k}={v}" for k, v in settings.items())],
                cwd=self.program.parent, stdout=log, stderr=log)

    def kill(self, member: int) -> None:
        process = self.processes.pop(member)
        if process.poll() is not None:
            self.site.checks.that(f"member {member} ran until it was killed", False, f"status {process.returncode}")
        process.kill()
        process.wait()

    def ask(self, member: int, path: str, **query: object) -> tuple[int, Any]:
        with contextlib.closing(http.client.HTTPConnection(address_of(member), self.port, timeout=PATIENCE_SECONDS)) as connection:
            try:
                method = "DELETE" if path.startswith("/replica/stuck/") else "GET" if path.startswith("/replica") else "POST"
                connection.request(method, f"{path}?{urllib.parse.urlencode(query)}")
                response = connection.getresponse()
                return response.status, json.loads(response.read() or "null")
            except (OSError, http.client.HTTPException) as error:
                return NOT_SENT if isinstance(error, ConnectionRefusedError) else NO_ANSWER, None

    def call(self, member: int, path: str, **query: object) -> Any:
        status, answer = self.ask(member, path, **query)
        if status not in (OK, http.client.NO_CONTENT):
            raise Stuck(f"member {member} answered {path} {query} with {status}: {answer}")
        return answer

    def eventually(self, member: int, path: str, **query: object) -> Any:
        """For a member that may be starting or catching up."""
        return wait_for(path, lambda: [self.call(member, path, **query)], 300, retried=(Stuck,))[0]

    def status(self, member: int) -> Any:
        return self.eventually(member, "/replica/status")

    def leader(self) -> int:
        return wait_for("a leader", lambda: int(self.status(min(self.processes))["leader"] or 0)) if len(self.ids) > 1 else 1

    def cpu_seconds(self) -> float:
        fields = (Path(f"/proc/{process.pid}/stat").read_text().split()[13:15] for process in self.processes.values())
        return sum(int(ticks) for pair in fields for ticks in pair) / os.sysconf("SC_CLK_TCK")

    def peak_mib(self) -> int:
        return max(int(Path(f"/proc/{process.pid}/status").read_text().split("VmHWM:")[1].split()[0]) >> 10 for process in self.processes.values())

    def check_equal(self) -> None:
        self.eventually(1, "/sql", sql="BEGIN IMMEDIATE; COMMIT")
        self.site.checks.that("all members export the same bytes", len({self.eventually(member, "/digest") for member in self.ids}) == 1)
        self.site.checks.that("the database is intact", self.eventually(1, "/sql", sql="PRAGMA integrity_check") == "ok")


@contextlib.contextmanager
def running(site: Site, store: str = "pages", settings: dict[str, object] | None = None, memory_mib: int = 0,
            program: Path = PROGRAM) -> Iterator[Members]:
    members = Members(site, store, settings or {}, program)
    members.home.mkdir(exist_ok=True)
    with contextlib.ExitStack() as limits:
        try:
            for member in members.ids:
                members.limits[member] = limits.enter_context(memory_limit(memory_mib << 20)) if memory_mib else []
                members.start(member)
            if store != "handlers":
                members.eventually(1, "/schema")
            for member in members.ids:
                members.eventually(member, "/run", operation="EfOrder")
            yield members
        finally:
            for member in list(members.processes):
                members.kill(member)
            shutil.rmtree(members.home, ignore_errors=True)
