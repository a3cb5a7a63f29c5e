"""What has to hold of a running cluster after every step, and at the end of a life."""
import re
import time
from functools import partial
from pathlib import Path

from harness.api import NEEDS_LOGIN, CallFailed, encode
from harness.cluster import Member
from . import verdicts
from .admin import Admin
from .observations import Write, is_transient, revision_of, state_of
from .supervisor import NotYet
from .verdicts import Violation

DAMAGE = re.compile(r"damaged|quarantine|different data", re.IGNORECASE)
CLIENT_WRITES_PER_STEP = 4


def await_write(admin: Admin, member: Member) -> int:
    """Returns the revision of a write that this member has acknowledged."""
    def written() -> int:
        key = f"probe/{time.monotonic_ns()}"
        revision = revision_of(admin.cluster.call(member, "kv/put", {"key": encode(key), "value": encode(member.name)}, seconds=3))
        admin.workload.timeline.writes.append(Write(revision, key, member.name, time.monotonic()))
        return revision

    return admin.supervisor.wait(f"a write at {member.name}", written)


def await_clients(admin: Admin) -> None:
    """Until the clients have written some more, and the watches have got that."""
    timeline = admin.workload.timeline
    wanted = len(timeline.writes) + CLIENT_WRITES_PER_STEP

    def watched() -> bool:
        admin.workload.raise_client_errors()
        return len(timeline.writes) >= wanted and timeline.watched() >= timeline.writes[wanted - 1].revision

    admin.supervisor.wait("the clients to write and the watches to follow", watched)


def serves(admin: Admin) -> None:
    """Every member takes writes, has all acknowledged ones, knows all members as voters, and asks for a user if there are users."""
    supervisor, result, begun = admin.supervisor, admin.workload.result, time.monotonic()
    writes = list(admin.workload.timeline.writes)
    for member in admin.cluster.members:
        await_write(admin, member)
    result.recovery_seconds = max(result.recovery_seconds, time.monotonic() - begun)
    for member in admin.cluster.members:
        verdicts.writes_are_kept(writes, admin.read_all(member)[1], member.name)
        supervisor.wait(f"{member.name} to list the members", partial(_knows_members, admin, member))
        if admin.has_users:
            supervisor.wait(f"{member.name} to ask for a user", partial(_refuses_anonymous, admin, member))
    await_clients(admin)


def _knows_members(admin: Admin, member: Member) -> bool:
    listed = admin.cluster.call(member, "cluster/member/list", {"linearizable": True})["members"]
    found = sorted((one.get("name", ""), one.get("peerURLs"), one.get("clientURLs"), one.get("isLearner", False)) for one in listed)
    if found != sorted((one.name, [one.peer_url], [one.client_url], False) for one in admin.cluster.members):
        raise NotYet(str(found))
    status = admin.cluster.call(member, "maintenance/status", {})
    # A new voter is listed as one while it still catches up.
    quorums = admin.cluster.call(member, "veche/members/describe", {})["quorums"]
    if status.get("errors") or quorums["voters"] != len(found):
        raise NotYet(f"{status}, {quorums}")
    if status.get("leader") == status["header"]["member_id"]:
        admin.supervisor.leader = member
    return True


def _refuses_anonymous(admin: Admin, member: Member) -> bool:
    try:
        admin.cluster.call(member, "kv/range", {"key": encode("any")}, user=None)
    except CallFailed as failure:
        if failure.reason in NEEDS_LOGIN:
            return True
        raise
    raise Violation("users", f"{member.name} serves a client without a user")


def ends_in_agreement(admin: Admin) -> None:
    """The clients stop and their leases expire. Then every member has the state that the watches got, and the same hash."""
    supervisor, cluster, workload = admin.supervisor, admin.cluster, admin.workload
    workload.stop(keep_watches=True)

    def have_expired() -> bool:
        leased = state_of(admin.call("kv/range", {"key": encode("l"), "range_end": encode("m")}))
        return not any(map(is_transient, leased))

    supervisor.wait("abandoned leases to expire", have_expired)
    revision = await_write(admin, cluster.members[0])
    supervisor.wait(f"the watches to reach revision {revision}", lambda: workload.timeline.watched() >= revision)
    workload.stop()
    workload.judge()
    hashes = {}
    for member in cluster.members:
        state = admin.read_all(member, revision)[1]
        verdicts.writes_are_kept(workload.timeline.writes, state, member.name)
        verdicts.state_is_as_watched(workload.timeline, revision, state, member.name)
        answer = supervisor.wait(f"the hash of {member.name}", partial(cluster.call, member, "maintenance/hashkv", {"revision": revision}))
        hashes[member.name] = (answer.get("hash"), answer.get("compact_revision"))
    if len(set(hashes.values())) > 1:
        raise Violation("state", f"the hashes at revision {revision} differ: {hashes}")


def nothing_was_damaged(admin: Admin) -> None:
    """A repair from the other members would hide a loss. Only a member whose system calls failed may have needed one."""
    for path in sorted(Path(admin.cluster.logs).glob("m*.log")):
        for line in path.read_text(errors="replace").splitlines():
            if DAMAGE.search(line) and not any(name == path.stem or f"member {name} " in line for name in admin.supervisor.had_errors):
                raise Violation("damage", f"{path.stem}: {line}")
