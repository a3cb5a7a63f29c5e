"""What the soak needs of each of its two clusters."""
import base64
import os
import subprocess
import threading
from abc import ABC, abstractmethod
from collections.abc import Callable
from pathlib import Path

from harness import Stuck, wait_for
from harness.disks import Disk
from harness.figures import counter, resident_mib
from harness.shell import Process
from .ledger import WRITERS, Contents, Ledger
from .plan import LONG_LIVED, MEMBERS
from .verdicts import Sample

DISK_MIB, COMMAND_SECONDS = 224, 1800


class System(ABC):
    """Member N runs on machine N. `binary` is the command that reads the archive. A call to a member raises CallFailed when it fails."""

    name: str
    disks: dict[int, Disk]

    def __init__(self, home: Path, binary: str) -> None:
        self.home, self.binary, self.archive, self.key_file = home, binary, f"{home}/archive", f"{home}/archive.key"
        home.mkdir()
        Path(self.key_file).write_bytes(base64.b64encode(os.urandom(32)))
        self.ledgers = [Ledger(writer) for writer in range(WRITERS)]
        self.samples: list[Sample] = []
        self.last_leader = 0

    @abstractmethod
    def process(self, member: int) -> Process:
        """The last that was started."""

    @abstractmethod
    def start(self, member: int) -> None:
        """Does not wait."""

    @abstractmethod
    def prepare(self) -> None:
        """Makes a new cluster ready for its clients."""

    @abstractmethod
    def clients(self, seed: int, stopping: threading.Event) -> list[Callable[[], None]]:
        """Loops for a thread each."""

    @abstractmethod
    def leader_seen_by(self, member: int) -> int:
        """Once the member has served a linearizable read; 0 for none."""

    @abstractmethod
    def transfer(self, leader: int, to: int) -> None:
        """One attempt."""

    @abstractmethod
    def read(self, member: int) -> Contents:
        """Linearizably, from that member's own copy."""

    @abstractmethod
    def restore(self) -> Contents:
        """The latest state in the archive."""

    @property
    def writes(self) -> int:
        return sum(ledger.acknowledged for ledger in self.ledgers)

    def require_running(self) -> None:
        for member in MEMBERS:
            if (status := self.process(member).poll()) is not None:
                raise Stuck(f"member {member} of the {self.name} exited by itself, with status {status}")

    def settle(self) -> int:
        """Waits until every member serves, and all name the same leader. Returns that leader."""
        def agreed() -> int:
            self.require_running()
            leaders = {self.leader_seen_by(member) for member in MEMBERS}
            return leaders.pop() if len(leaders) == 1 else 0

        self.last_leader = wait_for(f"all members of the {self.name} to serve", agreed, 300)
        return self.last_leader

    def elect(self, member: int) -> None:
        def leads() -> bool:
            if (leader := self.settle()) != member:
                self.transfer(leader, member)
            return leader == member

        wait_for(f"member {member} of the {self.name} to lead", leads)

    def sample(self, seconds: float, faults: int) -> Sample:
        process = self.process(LONG_LIVED)
        # Mapped files are left out, since the kernel drops their pages when other programs need memory. Compiled code is in RssShmem.
        usage = {f"memory of member {LONG_LIVED}, MiB": sum(resident_mib(process, kind) for kind in ("RssAnon", "RssShmem", "VmSwap")),
                 f"handles of member {LONG_LIVED}": len(os.listdir(f"/proc/{process.pid}/fd")),
                 f"threads of member {LONG_LIVED}": counter(process, "status", "Threads"),
                 **{f"disk of member {member}, MiB": disk.used_bytes() / (1 << 20) for member, disk in self.disks.items()}}
        self.samples.append(Sample(seconds, self.writes, faults, self.last_leader == LONG_LIVED, usage))
        return self.samples[-1]

    def on_archive(self, *arguments: str) -> str:
        """Runs a command that reads the archive and has to succeed. Returns what it said."""
        done = subprocess.run([self.binary, *arguments, f"--key-file={self.key_file}"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              env=os.environ | {"TMPDIR": str(self.home)}, timeout=COMMAND_SECONDS)
        if done.returncode:
            raise Stuck(f"veche {arguments[0]} exited with status {done.returncode}: {done.stdout.strip()}")
        return done.stdout.strip()
