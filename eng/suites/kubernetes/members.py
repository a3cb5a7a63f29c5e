"""Questions to the members of a cluster."""
from harness.cluster import Cluster, Member
from .part import until

DISK_MIB = 1024


def await_healthy(cluster: Cluster) -> None:
    """Until every member has answered a linearizable read."""
    for member in cluster.members:
        until(f"{member.name} to answer a read", lambda: cluster.call(member, "kv/range", {"key": "AA=="}))


def leader_of(cluster: Cluster) -> Member:
    def attempt() -> Member | None:
        statuses = {member: cluster.call(member, "maintenance/status", {}) for member in cluster.members}
        return next((member for member, status in statuses.items() if status.get("leader") == status["header"]["member_id"]), None)
    return until("a leader", attempt)


def lose_power(cluster: Cluster) -> None:
    """All members at once: what they have not synced is lost. They stay down."""
    for member in cluster.members:
        member.disks[0].cut_power()
    for member in cluster.members:
        member.kill()
        member.disks[0].restore_power()
