"""Descriptors, memory and disk of members at rest, against their level when the cluster was new."""
import os
import re
from pathlib import Path
from typing import NamedTuple

from harness.cluster import Member
from .supervisor import NotYet, Supervisor, note
from .verdicts import Violation

MIB = 1 << 20


class Usage(NamedTuple):
    sockets: int
    socket_waits: int
    other_descriptors: int
    memory_mib: int
    disk_mib: int
    stores: int


def usage_of(member: Member) -> Usage:
    if not member.process:
        raise NotYet(f"{member.name} does not run")
    process = Path("/proc", str(member.process.pid))
    try:
        targets = [os.readlink(path) for path in (process / "fd").iterdir()]
        anonymous = re.findall(r"RssAnon:\s+(\d+) kB", (process / "status").read_text())
    except FileNotFoundError as error:
        raise NotYet(f"{member.name} is closing descriptors: {error}") from None
    sockets = sum(target.startswith("socket:") for target in targets)
    # The runtime keeps each assembly open that it has loaded so far, and the store each of its tables. Deleted ones end in "(deleted)" and count.
    # The threads that read a peer's connection have an epoll and an eventfd.
    waits = targets.count("anon_inode:[eventfd]")
    others = sum(not target.endswith((".dll", ".sst")) for target in targets) - sockets - 2 * waits
    return Usage(sockets, waits, others, sum(map(int, anonymous)) >> 10, sum(disk.used_bytes() for disk in member.disks) // MIB,
                 sum(len(list(Path(member.data_dir, folder).glob("store/store-*"))) for folder in ("member", ".")))


def level_of(supervisor: Supervisor) -> Usage:
    """The most that any member uses."""
    usages = supervisor.wait("the members' usage", lambda: [usage_of(member) for member in supervisor.cluster.members])
    return Usage._make(max(column) for column in zip(*usages))


def limit_of(level: Usage, founders: int, members: int) -> Usage:
    """The margins are for what a member keeps by design: connections to peers, files that are opened late, caches, and the log's spare segment."""
    # One wait is for the clients, and a peer has up to two connections. The level cannot tell, since the old release has no such waits.
    waits = 1 + 2 * (members - 1)
    return Usage(level.sockets + 2 * (members - founders) + 3, waits, level.other_descriptors + 4, level.memory_mib + 32, level.disk_mib + 24, 1)


def return_to(limit: Usage, supervisor: Supervisor) -> None:
    def are_within() -> list[Usage]:
        usages = [usage_of(member) for member in supervisor.cluster.members]
        for member, usage in zip(supervisor.cluster.members, usages):
            if any(used > most for used, most in zip(usage, limit)):
                raise NotYet(f"{member.name} has {usage}, and may have {limit}")
        return usages

    try:
        note(f"at rest: {supervisor.wait('members at rest to release what they used', are_within)}; limit: {limit}")
    except Violation as violation:
        raise Violation("leak" if violation.kind == "stuck" else violation.kind, str(violation)) from None
