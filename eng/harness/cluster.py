"""Launches members as processes, each on a machine and disks of its own. The caller runs in namespaces of its own: see namespaces.py."""
import os
import shutil
import signal
import sys
from collections.abc import Sequence
from contextlib import closing
from dataclasses import dataclass, field

from .api import Connection, Json
from .certificates import Certificates
from .disks import Disk
from .installation import install
from .members import identity_flags
from .network import MAX_MACHINES, Network, address_of
from .shell import Process, spawn

CALL_SECONDS = 5
PACKAGES = {"ip": "iproute2", "strace": "strace", "mkfs.ext4": "e2fsprogs", "openssl": "openssl", "mount": "mount", "nsenter": "util-linux"}


def prepare_machine() -> None:
    """Installs the tools that clusters and their faults need."""
    if os.getuid() != 0:
        sys.exit(f"{os.path.basename(sys.argv[0])} makes namespaces and loop devices, for which it must be root")
    if not os.path.exists("/dev/loop-control"):
        sys.exit("this machine has no loop devices (/dev/loop-control), which power loss needs; try: modprobe loop")
    install(*(package for tool, package in PACKAGES.items() if not shutil.which(tool)))


@dataclass(eq=False)
class Member:
    name: str
    machine: int
    scheme: str
    program: str
    disks: list[Disk]
    log_file: str
    flags: list[str] = field(default_factory=list)
    # The other members as --initial-cluster names them.
    first_peers: dict[str, str] = field(default_factory=dict)
    process: Process | None = None

    @property
    def client_url(self) -> str:
        return f"{self.scheme}://{address_of(self.machine)}:2379"

    @property
    def peer_url(self) -> str:
        return self.peer_url_on(self.machine)

    def peer_url_on(self, machine: int) -> str:
        return f"{self.scheme}://{address_of(machine)}:2380"

    @property
    def data_dir(self) -> str:
        return f"{self.disks[0].path}/data"

    @property
    def is_new(self) -> bool:
        """It has not learnt who it is yet, for which it needs the other members."""
        return not any(os.path.exists(f"{self.data_dir}/{folder}/identity.json") for folder in ("member", "."))

    @property
    def is_running(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def signal(self, number: signal.Signals) -> None:
        if self.process:
            self.process.send_signal(number)

    def kill(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()
            self.process = None


class Cluster:
    """`flags` go to every member; `wrapper` is a command that each runs under. Clusters in one namespace share a `network`."""

    def __init__(self, home: str, logs: str, program: str, flags: Sequence[str] = (), *, tls: bool = False, wal_dir: bool = False,
                 disk_mib: int = 224, wrapper: Sequence[str] = (), network: Network | None = None) -> None:
        self.home, self.logs, self.program, self.flags, self.token = home, logs, program, list(flags), "first"
        self.network = network or Network()
        self.certificates = Certificates(f"{home}/certificates") if tls else None
        self.members: list[Member] = []
        self._wal_dir, self._disk_mib, self._wrapper, self._created = wal_dir, disk_mib, wrapper, 0

    def free_machine(self) -> int:
        """The lowest, so that new members get the addresses of former ones."""
        return min(set(range(1, MAX_MACHINES + 1)) - {member.machine for member in self.members})

    def create(self, *flags: str) -> Member:
        """A member with empty disks, not yet started, whose first peers are the present members."""
        self._created += 1
        name = f"m{self._created}"
        disks = [Disk(f"{self.home}/{name}{suffix}", self._disk_mib) for suffix in (("", "-wal") if self._wal_dir else ("",))]
        member = Member(name, self.free_machine(), "https" if self.certificates else "http", self.program, disks, f"{self.logs}/{name}.log", list(flags))
        member.first_peers = {other.name: other.peer_url for other in self.members}
        if self._wal_dir:
            member.flags.append(f"--wal-dir={disks[1].path}/wal")
        if self.certificates:
            self.certificates.trust(name, self.certificates.generation)
            self.certificates.present_newest(name)
            member.flags += self.certificates.flags(name)
        self.members = [*self.members, member]
        return member

    def create_founders(self, count: int) -> list[Member]:
        founders = [self.create() for _ in range(count)]
        for member in founders:
            member.first_peers = {other.name: other.peer_url for other in founders if other is not member}
        return founders

    def identity_flags(self, member: Member) -> list[str]:
        """What `veche serve` and `veche restore` both take."""
        peers = dict(sorted((member.first_peers | {member.name: member.peer_url}).items()))
        return [*identity_flags(member.name, member.data_dir, peers), f"--initial-cluster-token={self.token}"]

    def start(self, member: Member) -> None:
        command = [member.program, "serve", *self.identity_flags(member), f"--listen-client-urls={member.client_url}",
                   f"--listen-peer-urls={member.peer_url}", *self.flags, *member.flags]
        member.process = spawn([*self.network.enter(member.machine), *self._wrapper, *command], member.log_file)

    def destroy(self, members: Sequence[Member]) -> None:
        """Process, machine and disks are gone for good."""
        self.members = [member for member in self.members if member not in members]
        for member in members:
            member.signal(signal.SIGKILL)
        for member in members:
            member.kill()
            for disk in member.disks:
                disk.discard()
        self.network.switch_off(member.machine for member in members)

    def connect(self, url: str, user: str | None) -> Connection:
        return Connection(url, self.certificates.context if self.certificates else None, user)

    def call(self, member: Member, path: str, request: Json, seconds: float = CALL_SECONDS, user: str | None = "root") -> Json:
        with closing(self.connect(member.client_url, user)) as connection:
            return connection.call(path, request, seconds)
