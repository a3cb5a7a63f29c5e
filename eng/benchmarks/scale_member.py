"""A member of etcd or Veche for eng/bench-scale, and its client."""
import json
import os
import shutil
import signal
import subprocess
import tempfile
import time
from collections.abc import Sequence
from typing import Any

from harness import SCRATCH, Store, Stuck, figures, wait_until
from harness.programs import SCALE
from harness.shell import Process

GIB = 1 << 30
QUOTA = 256 * GIB


class Member:
    """One member of a cluster of one, unless it is given the ports of all, and its data, which outlives its process. `wrapper` is what it runs under."""

    def __init__(self, program: Sequence[str], port: int, wrapper: Sequence[str] = (), cluster: Sequence[int] = (), joins: bool = False) -> None:
        self.kind, self.name = os.path.basename(program[0]), f"m{port}"
        home = tempfile.mkdtemp(prefix=f"veche-scale-{self.kind}-", dir=SCRATCH)
        flags = [f"--quota-backend-bytes={QUOTA}", f"--initial-cluster-state={'existing' if joins else 'new'}", *["--log-level=error"] * (self.kind == "etcd")]
        ports = cluster or [port]
        self._store = Store(home, home, [*wrapper, *program, *flags], [f"m{one}" for one in ports], ports[0], own_sessions=False)
        self.url, self.peer = self._store.client[self.name], self._store.peer[self.name]

    @property
    def process(self) -> Process:
        """Raises Stuck when it has exited."""
        if (status := self._store.processes[self.name].poll()) is not None:
            raise Stuck(f"{self.kind} exited with status {status}: {self._store.log_text(self.name)[-500:]}")
        return self._store.processes[self.name]

    def launch(self) -> None:
        self._store.start(self.name)

    def start(self) -> float:
        """Starts it; returns the seconds until it had answered a linearizable read."""
        began = time.monotonic()
        self.launch()
        if not wait_until(lambda: self.process and self._store.healthy(self.name, seconds=10), 120, pause_seconds=0.005)[0]:
            raise Stuck(f"{self.kind} did not become healthy: {self._store.log_text(self.name)[-500:]}")
        return time.monotonic() - began

    def stop(self, how: signal.Signals = signal.SIGTERM) -> None:
        if how == signal.SIGKILL:
            self._store.kill(*self._store.processes)
        self._store.stop_all(60)

    def disk_mib(self, part: str = "") -> float:
        return figures.disk_mib(f"{self._store.home}/{part}", apparent=True)

    def call(self, path: str, body: object, seconds: float = 10) -> Any:
        """None when it is refused or not answered."""
        return self._store.post(self.name, f"/v3/{path}", body, seconds=seconds)

    def client(self, workload: str, **options: object) -> list[str]:
        flags = [f"--{name.replace('_', '-')}={value}" for name, value in options.items()]
        return ["dotnet", SCALE, workload, f"--endpoint={self.url}", f"--pid={self.process.pid}", *flags]

    def load(self, workload: str, **options: object) -> Any:
        process = self.process
        run = subprocess.run(self.client(workload, **options), capture_output=True, text=True, check=False)
        if run.returncode:
            reason = run.stderr.strip().splitlines()[0] if run.stderr.strip() else f"exit {run.returncode}"
            raise Stuck(f"{workload}: " + (reason if process.poll() is None else f"the server exited with status {process.returncode}"))
        return json.loads(run.stdout)

    def remove(self) -> None:
        self.stop(signal.SIGKILL)
        shutil.rmtree(self._store.home, ignore_errors=True)
