"""What is measured as clusters are deployed: under which conditions, and what one request is. client/workloads.go has the requests."""
from dataclasses import dataclass


@dataclass(frozen=True)
class Links:
    """Between three sites."""
    round_trip_ms: float
    megabits: int
    loss_percent: int = 0


@dataclass(frozen=True)
class Row:
    name: str
    request: str
    workload: str
    callers: int = 1
    rate: int = 0
    links: Links | None = None
    """None for members on one network without delay, where the client calls all of them."""
    at_leader: bool = False
    """With links: the client is at the leader's site, and not at a follower's."""


CATCH_UP = "catch-up"
CATCH_UP_MEGABYTES = 100
DISTANT, LOSSY = Links(60, 100), Links(60, 100, loss_percent=1)
PUT, GET = "a put of 256 B", "a linearizable read of one key"

# In this order on one cluster for each kind of links: what leaves much behind comes last.
ROWS = [
    Row("idle", "a second without a request", "idle", rate=1),
    Row("put-1", f"{PUT}, one at a time", "put"),
    Row("put-300/s", PUT, "put", 128, 300),
    Row("get-300/s", GET, "get", 128, 300),
    Row("lock", "one of 50 clients takes and releases a lock", "lock", 50),
    Row("connect", "a new client connects to all members, and reads once", "connect", 8),
    Row("probe", "one read over JSON on a new connection", "probe", 4),
    Row("probe-resumed", "the same with a resumed TLS session, as from nginx", "probe-resumed", 4),
    Row("watch", "a watch is created and cancelled, 16 at a time", "watch", 16),
    Row("put-256", f"{PUT}, 256 at a time", "put", 256),
    Row("get-256", f"{GET}, 256 at a time", "get", 256),
    Row("kube-300/s", "an update of one of 50,000 objects of 3,000 B, under three watches with previous values", "kube", 64, 300),
    Row("count", "the number of those objects", "count"),
    Row("first-page", "the first 500 of them", "first-page"),
    Row("namespace", "the 500 of one namespace", "namespace"),
    Row("all-pages", "all of them, in pages of 500", "all-pages"),
    Row("batch-get", "a transaction that reads 100 of them, 4 at a time", "batch-get", 4),
    Row("past-list", "a list of 100 keys, written in random order, at a revision after which each got 200 versions", "past-list"),
    Row("recent-list", "two puts, and a list of 500 keys with 200 versions each at the revision before the newest", "recent-list"),
    Row("rewatch", "200 watches of quiet prefixes resume from before 10,000 other writes", "rewatch"),
    Row("queue", "the first key of a prefix from which 50,000 were deleted and compacted", "queue"),
    Row("batch-put", "a transaction that puts 100 new small keys, 4 at a time", "batch-put", 4),
    Row("put-500k", "a put of 500 KB, 4 at a time", "put-500k", 4),
    Row("far-get-1", f"{GET} at a follower, one at a time", "get", links=DISTANT),
    Row("far-get-300/s", f"{GET} at a follower", "get", 128, 300, DISTANT),
    Row("far-get-300/s-leader", f"{GET} at the leader", "get", 128, 300, DISTANT, at_leader=True),
    Row("far-put-1", f"{PUT} at a follower, one at a time", "put", links=DISTANT),
    Row("far-put-300/s", f"{PUT} at a follower", "put", 128, 300, DISTANT),
    Row("far-register", "a lease is granted, gets a key, and is renewed and revoked, at a follower, 32 at a time", "register", 32, links=DISTANT),
    Row("far-watches", "a client opens 500 watches at a follower", "watches", links=DISTANT),
    Row("far-catch-up", f"a follower starts that has missed {CATCH_UP_MEGABYTES} MB, and serves a linearizable read", CATCH_UP, links=DISTANT),
    Row("lossy-put-300/s", f"{PUT} at a follower, while the links lose 1% of all packets", "put", 128, 300, LOSSY),
]
