"""Differences between a model and its real system that are understood and stay. Each has the cells and the aspects that it explains, and no others."""
import re

# Cells as a regular expression, aspects, cause.
CAUSES = [
    (r"^(zookeeper|postgresql)[^:]*: dark$", ("failover",),
     "A model starts at once. A real server has to start its process and recover its data."),
    (r"^consul(?!.*raft_prevote_disabled).*: (cut|dies)$", ("failover",),
     "Consul 1.7 has no pre-vote, so its first election ends with split votes. The model has today's default; the cells with "
     "`raft_prevote_disabled=true` compare like with like."),
    (r"^postgresql[^:]*: cut$", ("stale",),
     "Patroni 3.0.2 decides in time to demote a primary that is cut off, and gives its demoting thread 1 ms to take a lock. If the next loop takes it "
     "first, as on a busy machine, PostgreSQL is stopped 10 s later, and may serve stale reads beside the new primary."),
    (r"^zookeeper: crash$", ("failover",),
     "The model's election takes its wait of 200 ms and a few messages. The real servers also spend time on shutting down as followers, "
     "connecting anew and synchronising."),
    (r"^mongodb arbiters=1 .*: cut$", ("failover",),
     "The model's members send their heartbeats in step. Real ones do not, so the arbiter may give up on the primary before the secondary does. "
     "The secondary then wins its first election without waiting for another heartbeat, about 10 s sooner."),
    (r"^mongodb (j=true )?w=1: dies$", ("lost",),
     "In this cell the model's replicas do not lag. A real one does, so the primary may lose power with a write that only it has."),
    (r"^redis [^:]*: wrong-replica$", ("fails over",),
     "The two Sentinels that are left sometimes split their votes, and then wait six minutes. The old master returns first, with all its writes."),
]


def causes_of(cell: str) -> dict[str, str]:
    return {aspect: cause for cells, aspects, cause in CAUSES if re.search(cells, cell) for aspect in aspects}
