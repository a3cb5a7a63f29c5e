"""What a real system has to provide: its processes, how they start, and its client protocol."""
import asyncio
import subprocess
import time
from abc import ABC, abstractmethod
from collections.abc import AsyncIterator, Awaitable, Callable, Mapping, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from typing import Any, ClassVar

from harness.disks import Disk
from harness.network import Network
from .script import Step
from .wire import FAILED, OBSERVER, Link, connect

SERVERS = (1, 2, 3)
DISK_MIB = 1024
START_SECONDS = 300
PROBE_SECONDS = 10
Settings = Mapping[str, str]


class RunFailed(Exception):
    """The run says nothing about the system: the cluster did not start, or a step did not happen."""


@dataclass(frozen=True)
class Process:
    """Named as in the model. Clients talk to those of the kind "server"."""
    kind: str
    machine: int

    def __str__(self) -> str:
        return f"{self.kind}{self.machine}"


@dataclass
class Request:
    # "write", "change" or "read".
    verb: str
    key: str
    settings: Settings
    value: str = ""
    expected: str | None = None
    # What the client remembers between requests, where a system has sessions.
    session: dict[str, Any] = field(default_factory=dict)


class Driver(ABC):
    port: ClassVar[int]
    # The model's settings that the driver passes on: those of the servers, and those that a request may change.
    server_settings: ClassVar[tuple[str, ...]] = ()
    request_settings: ClassVar[tuple[str, ...]] = ()
    debian: ClassVar[tuple[str, ...]] = ()
    conda: ClassVar[str] = ""
    processes: ClassVar[tuple[Process, ...]] = tuple(Process("server", machine) for machine in SERVERS)

    def __init__(self, home: str, logs: str, network: Network, settings: Settings, program: str) -> None:
        """`program` is Veche, or the folder with the programs from conda-forge."""
        self.home, self.logs, self.network, self.settings, self.program = home, logs, network, settings, program
        self.disks = self.create_disks()
        self.launched: dict[Process, subprocess.Popen[bytes]] = {}

    @classmethod
    def why_not(cls, step: Step, settings: Settings) -> str | None:
        """Why the step cannot be done to this system."""
        return None

    def create_disks(self) -> dict[int, Disk]:
        return {machine: Disk(f"{self.home}/disk{machine}", DISK_MIB, inodes=8192) for machine in sorted({process.machine for process in self.processes})}

    @abstractmethod
    def launch(self, process: Process) -> None:
        """Starts a process that is not running, also on an empty disk."""

    def spawn(self, process: Process, command: Sequence[str]) -> None:
        with open(f"{self.logs}/{process}.log", "ab") as log:
            self.launched[process] = subprocess.Popen([*self.network.enter(process.machine), *command], stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def pids(self, process: Process) -> list[int]:
        """Empty when it is not running."""
        return [launched.pid] if (launched := self.launched.get(process)) and launched.poll() is None else []

    async def form(self) -> None:
        """Makes a cluster of the processes after their first start, and returns when it could fail over."""

    async def greet(self, link: Link) -> None:
        """The handshake of a new connection."""

    @abstractmethod
    async def leads(self, link: Link) -> bool:
        """Whether the server calls itself the leader. It fails while the server neither leads nor follows."""

    @abstractmethod
    async def ask(self, link: Link, request: Request) -> str | None:
        """The value that was read. Raises Refused or Unknown."""

    @abstractmethod
    async def read_all(self, link: Link) -> dict[str, str]:
        """The surest read that the system has."""

    @asynccontextmanager
    async def observe(self, machine: int, port: int = 0, seconds: float = PROBE_SECONDS) -> AsyncIterator[Link]:
        async with asyncio.timeout(seconds):
            link = await connect(OBSERVER, machine, port or self.port)
            try:
                await self.greet(link)
                yield link
            finally:
                link.close()

    async def role(self, machine: int) -> bool | None:
        """True for a leader, False for a follower, None for neither."""
        try:
            async with self.observe(machine) as link:
                return await self.leads(link)
        except FAILED:
            return None

    async def until(self, what: str, condition: Callable[[], Awaitable[object]]) -> None:
        """Waits for a state of the starting cluster."""
        deadline, last = time.monotonic() + START_SECONDS, ""
        while time.monotonic() < deadline:
            if exited := [str(process) for process, launched in self.launched.items() if launched.poll() is not None]:
                raise RunFailed(f"the cluster did not start: {', '.join(exited)} exited")
            try:
                if await condition():
                    return
            except FAILED as failure:
                last = f" ({failure!r})"
            await asyncio.sleep(0.5)
        raise RunFailed(f"the cluster did not start: waited {START_SECONDS} s until {what}{last}")
