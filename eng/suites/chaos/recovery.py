"""Operations after a disaster. Each ends a timeline, and says exactly which of its writes the next one has to begin with."""
import json
import random
import time
from collections.abc import Sequence
from contextlib import closing

from harness.api import ALL_KEYS, NEEDS_LOGIN, CallFailed, encode
from harness.cluster import CALL_SECONDS, Member
from . import verdicts
from .admin import Admin
from .health import await_clients, await_write
from .observations import revision_of
from .plan import MAX_RESTORED_MEMBERS
from .supervisor import NotYet
from .verdicts import Violation

FORCE, KEEP_REVISION = "--force-new-cluster", "--veche-no-bump-revision"


def archive_flags(home: str, token: str) -> list[str]:
    return [f"--veche-archive={home}/archive-{token}", "--veche-archive-interval=500ms"]


def force(admin: Admin, rng: random.Random) -> None:
    """All members but one are lost. It keeps everything it had; what only the others had is given up."""
    supervisor, cluster = admin.supervisor, admin.cluster
    survivor = rng.choice(cluster.members)
    others = [member for member in cluster.members if member is not survivor]
    floor = _revision_at(admin, survivor)
    if len(others) >= 2 and rng.random() < 0.5:
        cluster.network.cut((survivor.machine, other.machine) for other in others)
        await_write(admin, others[0])
    supervisor.destroy(others)
    cluster.network.heal()
    # With users, a member without a quorum lets no client log in.
    if not admin.has_users:
        floor = _revision_at(admin, survivor)
    supervisor.stop(survivor)
    admin.workload.stop()
    # A member forces once for each time that the flag is set anew.
    if FORCE in survivor.flags:
        survivor.flags.remove(FORCE)
        supervisor.start(survivor)
        supervisor.wait(f"{survivor.name} to listen", lambda: _answers(admin, survivor))
        supervisor.stop(survivor)
    # The judge reads the survivor's history, which the default would compact.
    if survivor.program == admin.program and KEEP_REVISION not in survivor.flags:
        survivor.flags.append(KEEP_REVISION)
    survivor.flags.append(FORCE)
    supervisor.start(survivor)
    supervisor.point(0)
    # A leader that was cut off has entries beyond that, which no client saw, at revisions that the lost members gave to other writes.
    _begin_timeline(admin, floor, floor, is_forced=True)
    supervisor.point(1)
    # Some operators forget to take the flag out again.
    if rng.random() < 0.6:
        supervisor.stop(survivor)
        survivor.flags.remove(FORCE)
        supervisor.start(survivor)


def restore_snapshot(admin: Admin, rng: random.Random) -> None:
    """All members are lost. The new cluster has exactly the snapshot's revision, which is no older than its member was when it was asked."""
    supervisor, member = admin.supervisor, rng.choice(admin.cluster.members)
    path, asked_at = f"{admin.cluster.home}/snapshot-{admin.cluster.token}", _revision_at(admin, member)
    supervisor.point(0)

    def saved() -> str:
        # A member that was restarted meanwhile has to catch up first.
        admin.cluster.call(member, "kv/range", {"key": encode("any")})
        return admin.try_command("snapshot", "save", path, *admin.client_flags([member]))

    supervisor.wait("a snapshot", saved)
    revision = int(json.loads(admin.command("snapshot", "status", path, "-w", "json"))["revision"])
    if revision < asked_at:
        raise Violation("recovery", f"{member.name} had revision {asked_at}, and then gave a snapshot of revision {revision}")
    _restore(admin, [path, "--bump-revision=1000000", "--mark-compacted"], revision, revision)


def restore_archive(admin: Admin, rng: random.Random) -> None:
    """All members are lost. The new cluster has exactly the revision asked for, or at least all that `backup verify` saw in the archive."""
    supervisor, archive = admin.supervisor, f"{admin.cluster.home}/archive-{admin.cluster.token}"
    supervisor.point(0)
    revision = await_write(admin, rng.choice(admin.cluster.members))

    def archived() -> tuple[int, int]:
        latest = json.loads(admin.try_command("backup", "verify", archive, f"--accept-gaps-before={int(time.time()) + 1}", "-o", "json"))["stretches"][-1]
        if latest["toRevision"] < revision:
            raise NotYet(f"the archive ends at revision {latest['toRevision']}")
        return latest["fromRevision"], latest["toRevision"]

    oldest, newest = supervisor.wait(f"revision {revision} in the archive", archived)
    # A full disk may have left a gap, after which the archive begins a new timeline.
    revision = max(revision, oldest)
    if rng.random() < 0.5:
        _restore(admin, [f"--from={archive}", f"--to-revision={revision}"], revision, revision)
    else:
        _restore(admin, [f"--from={archive}"], newest, None)


def _restore(admin: Admin, source: Sequence[str], floor: int, ceiling: int | None) -> None:
    supervisor, cluster = admin.supervisor, admin.cluster
    size = min(len(cluster.members), MAX_RESTORED_MEMBERS)
    await_clients(admin)
    supervisor.destroy(cluster.members)
    admin.workload.stop()
    watched = admin.workload.timeline.watched()
    before, cluster.token = archive_flags(cluster.home, cluster.token), f"after-{floor}"
    cluster.flags = [dict(zip(before, archive_flags(cluster.home, cluster.token))).get(flag, flag) for flag in cluster.flags]
    for member in cluster.create_founders(size):
        admin.command("restore", *source, *cluster.identity_flags(member))
    supervisor.point(1)
    for member in cluster.members:
        supervisor.start(member)
    supervisor.point(2)
    _begin_timeline(admin, floor, ceiling)
    _old_watch_is_told(admin, watched + 1)


def _answers(admin: Admin, member: Member) -> bool:
    """Needs no quorum."""
    try:
        admin.cluster.call(member, "kv/range", {"key": encode("any"), "serializable": True}, user=None)
    except CallFailed as failure:
        if failure.reason not in NEEDS_LOGIN:
            raise
    return True


def _revision_at(admin: Admin, member: Member) -> int:
    request = {"key": encode("any"), "serializable": True}
    return revision_of(admin.supervisor.wait(f"the revision of {member.name}", lambda: admin.cluster.call(member, "kv/range", request)))


def _begin_timeline(admin: Admin, floor: int, ceiling: int | None, is_forced: bool = False) -> None:
    workload, member = admin.workload, admin.cluster.members[0]
    revision, state = admin.read_all(member)
    recovered = admin.read_all(member, floor)[1] if is_forced and revision > floor else state
    workload.judge()
    workload.result.given_up += verdicts.recovery_keeps_a_prefix(workload.timeline, recovered, floor, ceiling)
    workload.begin(revision, state)


def _old_watch_is_told(admin: Admin, start: int) -> None:
    """A watch of the old cluster that goes on at the restored one must not silently miss changes."""
    def is_told() -> bool:
        with closing(admin.cluster.connect(admin.cluster.members[0].client_url, "root")) as connection:
            connection.call("kv/range", {"key": encode("any")}, CALL_SECONDS)
            for answer in connection.stream("watch", {"create_request": {**ALL_KEYS, "start_revision": start}}, CALL_SECONDS):
                if answer.get("events"):
                    raise Violation("watch", f"a watch of the old cluster goes on at revision {start} of the restored one, and is not told")
                if "compact_revision" in answer:
                    return True
        return False

    admin.supervisor.wait("the end of a watch of the old cluster", is_told)
