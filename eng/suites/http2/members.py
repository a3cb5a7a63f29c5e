"""Single members, one at a time."""
import os
import time
import urllib.request
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from harness.api import CallFailed, encode
from harness.cluster import Cluster, Member
from harness.network import Network

START_SECONDS = 120


@dataclass(frozen=True)
class Running:
    cluster: Cluster
    member: Member

    @property
    def address(self) -> str:
        return self.member.client_url.split("//")[1]

    @property
    def ca_file(self) -> str | None:
        return self.cluster.certificates.ca_file if self.cluster.certificates else None

    def put(self, key: str, value: str) -> None:
        self.cluster.call(self.member, "kv/put", {"key": encode(key), "value": encode(value)}, seconds=60, user=None)

    def metrics(self) -> dict[str, float]:
        context = self.cluster.certificates.context if self.cluster.certificates else None
        with urllib.request.urlopen(f"{self.member.client_url}/metrics", timeout=60, context=context) as response:
            lines = [line.rsplit(" ", 1) for line in response.read().decode().splitlines() if line and not line.startswith("#")]
        return {name: float(value) for name, value in lines}


class Members:
    def __init__(self, home: str, logs: Path, program: str, flags: Sequence[str]) -> None:
        self.home, self.logs, self._program, self._flags = home, logs, program, flags
        self._network = Network()

    @contextmanager
    def run(self, name: str, *, tls: bool = False, wrapper: Sequence[str] = ()) -> Iterator[Running]:
        for directory in (f"{self.home}/{name}", self.logs / name):
            os.makedirs(directory, exist_ok=True)
        cluster = Cluster(f"{self.home}/{name}", str(self.logs / name), self._program, self._flags, tls=tls, disk_mib=1024, wrapper=wrapper,
                          network=self._network)
        running = Running(cluster, cluster.create())
        cluster.start(running.member)
        try:
            _wait_until_serving(running)
            yield running
        finally:
            cluster.destroy([running.member])


def _wait_until_serving(running: Running) -> None:
    deadline = time.monotonic() + START_SECONDS
    while True:
        try:
            return running.put("ready", "")
        except CallFailed as failure:
            if time.monotonic() > deadline or not running.member.is_running:
                raise SystemExit(f"the member does not serve ({failure}); see {running.member.log_file}") from None
            time.sleep(0.2)
