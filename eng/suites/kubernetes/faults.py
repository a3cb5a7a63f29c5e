"""Members are killed, frozen, cut off and shut down while clients write through an API server."""
import signal
import time

from harness.api import decode, encode
from harness.cluster import Cluster, Member
from .api import ApiServer, version_of
from .members import await_healthy, leader_of
from .part import HANG_SECONDS, Part, until
from .writers import MAPS, NAMESPACE, Writers


def await_other_leader(cluster: Cluster, old: Member) -> None:
    def leads(member: Member) -> bool:
        status = cluster.call(member, "maintenance/status", {})
        return bool(status.get("leader") == status["header"]["member_id"])
    until("another leader", lambda: any(leads(member) for member in cluster.members if member is not old))


def inject(part: Part, cluster: Cluster, server: ApiServer, writers: Writers) -> None:
    def survived(fault: str, since: float) -> None:
        await_healthy(cluster)
        writers.await_more()
        part.check(f"writes go on: {fault}", all(member.is_running for member in cluster.members),
                   f"pause {writers.longest_pause(since):.1f} s")

    ended_before = server.ended_watches()
    for fault in (f"leader {number} of 10 killed" for number in range(1, 11)):
        leader, since = leader_of(cluster), time.monotonic()
        leader.kill()
        writers.await_more()
        cluster.start(leader)
        survived(fault, since)
    ended = server.ended_watches()[len(ended_before):]
    part.check("the API server loses no watch in ten kills of the leader", not ended, f"{len(ended)} ended {''.join(ended[:1])}")

    # Calls that went to such a leader wait for it, so the fault ends when it is deposed.
    leader, since = leader_of(cluster), time.monotonic()
    leader.signal(signal.SIGSTOP)
    await_other_leader(cluster, leader)
    leader.signal(signal.SIGCONT)
    survived("leader frozen until another is elected", since)

    leader, since = leader_of(cluster), time.monotonic()
    cluster.network.cut((leader.machine, other.machine) for other in cluster.members if other is not leader)
    await_other_leader(cluster, leader)
    cluster.network.heal()
    survived("leader cut off from its peers until another is elected", since)

    for member in cluster.members:
        since = time.monotonic()
        member.signal(signal.SIGTERM)
        part.check(f"a member exits with status 0 on SIGTERM: {member.name}", member.process and member.process.wait(HANG_SECONDS) == 0)
        writers.await_more()
        cluster.start(member)
        survived(f"{member.name} shut down", since)

    since = time.monotonic()
    server.kill()
    server.start()
    survived("API server restarted", since)


def check_stored(part: Part, when: str, cluster: Cluster, acknowledged: dict[str, int]) -> None:
    prefix = f"/registry/configmaps/{NAMESPACE}"
    request = {"key": encode(f"{prefix}/"), "range_end": encode(f"{prefix}0"), "keys_only": True}
    lost = set()
    for member in cluster.members:
        answer = until(f"the keys of {member.name}", lambda: cluster.call(member, "kv/range", request, HANG_SECONDS))
        stored = {decode(item["key"]).removeprefix(f"{prefix}/"): int(item["mod_revision"]) for item in answer.get("kvs", [])}
        lost |= acknowledged.items() - stored.items()
    part.check(f"every member has every acknowledged write at its revision: {when}", acknowledged and not lost, f"{len(lost)} of {len(acknowledged)} lost")


def check_clients(part: Part, server: ApiServer, writers: Writers) -> None:
    listed = {item["metadata"]["name"]: version_of(item) for item in server.client.items(MAPS)}
    part.check("the API server lists every acknowledged write", writers.acknowledged.items() <= listed.items())
    missed = writers.acknowledged.items() - (writers.listed | dict(writers.watched)).items()
    part.check("a client that lists and watches misses none", not missed, f"{len(missed)} missed; {len(writers.watched)} events, {writers.lists} lists")
    names, versions = [name for name, _ in writers.watched], [version for _, version in writers.watched]
    part.check("its watch reports each write once, in order", names and len(set(names)) == len(names) and versions == sorted(set(versions)))
