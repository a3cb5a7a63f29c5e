"""Three members on this machine, etcd's or Veche's, and the load on them."""
import http.client
import json
import re
import resource
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from contextlib import closing

from harness import SCRATCH, Store
from harness.api import Json
from harness.programs import LOAD

MEMBERS = 3
# The same for both. A sync before every answer is the default of both.
SETTINGS = ["--initial-cluster-token", "bench", "--snapshot-count", "100000", "--quota-backend-bytes", str(8 << 30), "--log-level", "warn"]


class LoadFailed(SystemExit):
    """Ends the program with its message, unless it is caught."""


class Cluster(Store):
    """A context manager. The members' data goes with them."""

    def __init__(self, kind: str, command: Sequence[str]) -> None:
        home = tempfile.mkdtemp(prefix=f"veche-bench-{kind}-", dir=SCRATCH)
        super().__init__(home, home, command, [f"m{number}" for number in range(MEMBERS)], 24000 if kind == "etcd" else 25000, own_sessions=False)
        self.kind = kind
        # Thousands of connections are as many open files.
        _, max_files = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (max_files, max_files))

    def __exit__(self, *_: object) -> None:
        self.stop_all()
        shutil.rmtree(self.home, ignore_errors=True)

    @property
    def pids(self) -> str:
        return ",".join(str(process.pid) for process in self.processes.values())

    def stalls(self) -> list[str]:
        """The lines in which members have logged one."""
        return [f"{name}: {line}" for name in self.names for line in self.log_text(name).splitlines() if "stalled for" in line]

    def refusals(self) -> list[str]:
        """The counters of the limits that members have reached."""
        found = []
        for name in self.names:
            try:
                with closing(http.client.HTTPConnection(self.client[name].removeprefix("http://"), timeout=10)) as connection:
                    connection.request("GET", "/metrics")
                    counters = re.findall(r"^veche_(?:writes_shed|client_limit_reached)_total\S+ [1-9].*", connection.getresponse().read().decode(), re.M)
            except OSError as error:
                counters = [f"its counters are unknown: {error}"]
            found += [f"{name}: {counter}" for counter in counters]
        return found

    def perf(self, *arguments: str) -> subprocess.Popen[str]:
        """Starts perf on the members, and returns when it is attached. communicate() ends it, and gives what it said."""
        # perf gives up when a thread ends between being listed and being attached to, and members start threads for single jobs.
        for _ in range(5):
            perf = subprocess.Popen(["perf", *arguments, "-p", self.pids, "--", "sh", "-c", "echo attached; cat"],
                                    stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
            if perf.stdout and perf.stdout.readline():
                return perf
            said = perf.communicate()[1]
        sys.exit(f"perf cannot look into the members here; it needs root and the kernel's tracing: {said.strip()}")

    def load(self, options: Sequence[str], seconds: int, warmup_seconds: int, cores: str | None = None) -> Json:
        """What the client has found."""
        run = subprocess.run([*on(cores), "dotnet", LOAD, f"--endpoints={self.endpoints}", f"--pids={self.pids}", f"--seconds={seconds}",
                              f"--warmup-seconds={warmup_seconds}", *options], capture_output=True, text=True)
        if run.returncode:
            raise LoadFailed(f"the load on {self.kind} failed ({' '.join(options)}): {run.stderr.strip()[-2000:]}")
        found: Json = json.loads(run.stdout)
        return found


def on(cores: str | None) -> list[str]:
    return ["taskset", "-c", cores] if cores else []
