"""Launches members of Veche or etcd on loopback. For members with machines and disks of their own, see cluster.py."""
import json
import sys
import time
import urllib.request
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from typing import Self

from . import figures, shell
from .api import BROKEN, Json
from .programs import VECHE
from .waiting import wait_until

_DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def identity_flags(name: str, data_dir: str, peer_urls: Mapping[str, str]) -> list[str]:
    """What a member and a restore both take. `peer_urls` has the initial cluster by name, this member included."""
    return [f"--name={name}", f"--data-dir={data_dir}", f"--initial-advertise-peer-urls={peer_urls[name]}",
            "--initial-cluster=" + ",".join(f"{member}={url}" for member, url in peer_urls.items())]


def listen_flags(client_url: str, peer_url: str) -> list[str]:
    return [f"--listen-client-urls={client_url}", f"--advertise-client-urls={client_url}", f"--listen-peer-urls={peer_url}"]


def ask(url: str, body: object = None, headers: Mapping[str, str] | None = None, seconds: float = 2) -> Json | None:
    """Sends a GET, or with a body a POST. None when it is refused or not answered."""
    request = urllib.request.Request(url, None if body is None else json.dumps(body).encode(), {"Content-Type": "application/json", **(headers or {})})
    try:
        with _DIRECT.open(request, timeout=seconds) as response:
            answer: Json = json.load(response)
            return answer
    except BROKEN:
        return None


def is_healthy(client_url: str, seconds: float = 2) -> bool:
    return (ask(f"{client_url}/health", seconds=seconds) or {}).get("health") == "true"


class Store:
    """The first member listens on `port` and the next one; each further member 10 ports higher. Its data is in home/NAME, its log in logs/NAME.log.

    `command` starts a member: a wrapper, the program and common flags. With `own_sessions`, a scheduler that groups by session gives each its own share.
    As a context manager, it starts all members, waits until they are healthy, and stops them at the end.
    """

    def __init__(self, home: str, logs: str, command: Sequence[str] = (VECHE, "serve"), names: Iterable[str] = ("m1", "m2", "m3"), port: int = 2379,
                 own_sessions: bool = True) -> None:
        self.home, self.logs, self.command, self.names, self._own_sessions = home, logs, command, list(names), own_sessions
        self.client: dict[str, str] = {}
        self.peer: dict[str, str] = {}
        self.processes: dict[str, shell.Process] = {}
        for number, name in enumerate(self.names):
            self.add(name, port + 10 * number)

    def __enter__(self) -> Self:
        try:
            self.start_all()
            self.require_healthy()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.stop_all()

    @property
    def endpoints(self) -> str:
        return ",".join(self.client[name] for name in self.names)

    def add(self, name: str, port: int, host: str = "127.0.0.1") -> None:
        """Gives a member its addresses, such as one that is to join."""
        self.client[name], self.peer[name] = f"http://{host}:{port}", f"http://{host}:{port + 1}"

    def start(self, name: str, *flags: str, cluster: Sequence[str] = (), command: Sequence[str] = ()) -> None:
        """`cluster` names the initial members, and `command` replaces the usual one."""
        identity = identity_flags(name, f"{self.home}/{name}", {member: self.peer[member] for member in cluster or self.names})
        self.processes[name] = shell.spawn([*(command or self.command), *identity, *listen_flags(self.client[name], self.peer[name]), *flags],
                                           f"{self.logs}/{name}.log", self._own_sessions)

    def start_all(self) -> None:
        for name in self.names:
            self.start(name)

    def stop(self, name: str, seconds: float = 30) -> int:
        """Returns the exit status, which is -9 when SIGTERM did not end the member in time."""
        return shell.stop([self.processes[name]], seconds)[0]

    def stop_all(self, seconds: float = 30) -> list[int]:
        return shell.stop(self.processes.values(), seconds)

    def kill(self, *names: str) -> None:
        """All at the same moment."""
        for name in names:
            self.processes[name].kill()
        for name in names:
            self.processes[name].wait()

    def log_text(self, name: str) -> str:
        return Path(self.logs, f"{name}.log").read_text(errors="replace")

    def resident_mib(self, kind: str = "VmRSS") -> float:
        """Of all members together."""
        return sum(figures.resident_mib(process, kind) for process in self.processes.values())

    def post(self, name: str, path: str, body: object = None, headers: Mapping[str, str] | None = None, seconds: float = 2) -> Json | None:
        return ask(self.client[name] + path, body or {}, headers, seconds)

    def healthy(self, name: str, seconds: float = 2) -> bool:
        return is_healthy(self.client[name], seconds)

    def require_healthy(self, seconds: float = 120) -> None:
        """Ends the script, with the end of a member's log, when that member exits or is not healthy in time."""
        deadline = time.monotonic() + seconds
        for name, process in self.processes.items():
            if not wait_until(lambda: process.poll() is not None or self.healthy(name), deadline - time.monotonic())[0] or process.poll() is not None:
                sys.exit(f"{name} did not become healthy at {self.client[name]}; its log ends with: {self.log_text(name)[-1000:]}")

    def ready(self, seconds: float = 60) -> tuple[str | None, float]:
        """The leader, once all are healthy, and after how long."""
        return wait_until(lambda: self.leader() if all(map(self.healthy, self.names)) else None, seconds)

    def leader(self) -> str | None:
        """The member that every member that answers calls the leader, and that answers itself."""
        views = self._views(self.names)
        leaders = {leader for _, leader in views.values()}
        return next((name for name, (own, leader) in views.items() if own == leader), None) if len(leaders) == 1 else None

    def another_leads(self, name: str) -> bool:
        """Whether another member calls itself the leader. Right after a leader has exited, only a leadership transfer brings that about."""
        return any(own == leader for own, leader in self._views(other for other in self.names if other != name).values())

    def _views(self, names: Iterable[str]) -> dict[str, tuple[str, str | None]]:
        """For each member that answers, its ID and that of its leader."""
        statuses = {name: self.post(name, "/v3/maintenance/status") for name in names}
        return {name: (status["header"]["member_id"], status.get("leader")) for name, status in statuses.items() if status}
