"""What happens in a day: days with a name, and days that a seed draws."""
import random
from dataclasses import dataclass

from suites.crowds import plans

from .proxies import CADDY, HAPROXY, MAX_CADDY_DEPTH, NGINX

ALL = "all"
# The one backend of each proxy is m1, the member that faults strike.
ROUTES = [ALL, ALL, "m1", "m1", "m2", NGINX, CADDY, CADDY, HAPROXY]
# Round robin sends a retry to another member.
RETRY_ROUTES = [ALL, ALL, ALL, ALL, "m1", "m2", NGINX, CADDY, HAPROXY]
EVENTS = ["cut", "cut", "cut", "lose-leader", "lose-leader", "kill", "kill", "restart", "hand-over", "compact", "stall-3", "stall-4", "stall-5", "slow-disk"]
FLAGS = [
    ("--election-timeout=2500", "--heartbeat-interval=250"), ("--election-timeout=5000", "--heartbeat-interval=500"),
    ("--max-request-bytes=10485760",), ("--max-request-bytes=33554432",), ("--snapshot-count=100",), ("--max-txn-ops=1024",),
    ("--quota-backend-bytes=8589934592",), ("--max-concurrent-streams=4000",), ("--experimental-watch-progress-notify-interval=5s",),
    ("--auto-compaction-mode=revision", "--auto-compaction-retention=1000"), ("--grpc-keepalive-interval=10s",)]
# Bytes that a group moves at once. More would only measure the processor.
MAX_BURST_BYTES = 64_000_000


@dataclass(frozen=True)
class Group(plans.Group):
    """Clients of etcd's Go library, or of the JSON gateway. `route` is all endpoints, a proxy, or the name of one member."""
    route: str = ALL
    json: bool = False
    leader: bool = False
    deadline: int = 30
    # The deadline of each attempt in the groups that retry, in seconds.
    haste: float = 0

    def __str__(self) -> str:
        way = f"{'JSON' if self.json else 'gRPC'} at {self.route}{', leader required' * self.leader}"
        return f"{super().__str__()}, {way}, deadline {self.haste or self.deadline} s"


@dataclass(frozen=True)
class Day:
    groups: tuple[Group, ...]
    events: tuple[str, ...] = ()
    victim_leads: bool = False
    # Of each member's container; 0 for no limit.
    mib: int = 256
    # "", "server" or "mutual".
    tls: str = ""
    users: bool = False
    flags: tuple[str, ...] = ()

    def __str__(self) -> str:
        parts = [f"{self.mib} MiB" if self.mib else "no limit", self.tls and f"{self.tls} TLS", "users" * self.users, " ".join(self.flags),
                 f"m1 {'leads' if self.victim_leads else 'follows'}", ", ".join(self.events), *map(str, self.groups)]
        return "; ".join(filter(None, parts))


NAMED = {
    "killed-leader": Day((Group("watch", 60, leader=True), Group("calls", 5, leader=True)), ("kill",), victim_leads=True, mib=0),
    "stalled-disk": Day((Group("quiet-watch", 12), Group("quiet-watch", 3, route="m1"), Group("calls", 9, route="m1")), ("compact", "stall-5")),
    "behind-nginx": Day((Group("calls", 3, route=NGINX, deadline=2),), ("slow-disk",)),
    "retried-locks": Day((Group("retry-locks", 12, haste=0.5),), ("cut", "lose-leader")),
    "abandoned-writes": Day((Group("retry-writes", 4, route="m1", haste=0.5), Group("retry-writes", 4, route="m2", haste=0.3)), ("cut", "lose-leader")),
    "behind-caddy": Day((Group("burst", 1, 1_000_000, depth=16, route=CADDY, deadline=10),)),
    "behind-haproxy": Day((Group("burst", 1, 1_000_000, depth=16, route=HAPROXY, deadline=10), Group("retry-locks", 12, route=HAPROXY, haste=0.5))),
    "idle-clients": Day((Group("session", 1300, route="m1"), Group("calls", 1, 300_000, route="m1"))),
    "waiting-locks": Day((Group("lock", 1, depth=800, route="m1"), Group("session", 1, depth=800, route="m2"))),
    "burst": Day((Group("burst", 1, 1_000_000, depth=16, route="m1"), Group("burst", 1, 100, depth=3000, route="m2"))),
    "tls-watchers": Day((Group("watch", 1400, 100_000, route="m1"),), tls="mutual"),
    "tls-writers": Day((Group("burst", 1500, 100_000, route="m1"),), tls="mutual"),
    "slow-tls-writers": Day((Group("burst", 1500, 40_000, 20_000, route="m1"),), tls="mutual"),
    "too-many-clients": Day((Group("watch", 1500, 100_000, route="m1"), Group("burst", 1500, 40_000, route="m1", deadline=10)), tls="mutual"),
    "json-watchers": Day((Group("quiet-watch", 2100, route="m1", json=True), Group("calls", 1, route="m1", json=True)),
                         flags=("--max-concurrent-streams=2000",)),
    "slow-readers": Day((Group("list", 30, 1_000_000, 100_000, route="m1"), Group("list", 1, 300_000, route="m1", deadline=2))),
    "slow-writers": Day((Group("burst", 20, 1_000_000, 100_000, route="m1"), Group("calls", 1, 300_000, route="m1", deadline=2))),
}


def find(name: str) -> Day:
    return NAMED.get(name) or draw(int(name))


def draw(seed: int) -> Day:
    choices = random.Random(seed)
    tls, users = choices.choice(["", "", "server", "mutual"]), choices.random() < 0.25
    calls = ["calls", *choices.sample(["burst", "list", "watch", "quiet-watch", "session", "lock"], choices.randint(2, 3))]
    crowded = choices.choice(calls[1:])
    # With users, the gateway takes no client certificate that has a name.
    groups = tuple(_group(choices, call, call == crowded, allows_json=not (users and tls == "mutual")) for call in calls)
    groups += tuple(Group(call, clients, route=choices.choice(RETRY_ROUTES), leader=choices.random() < 0.2, haste=choices.choice([0.3, 0.5, 1]))
                    for call, clients in (("retry-writes", 4), ("retry-locks", 12)))
    flags = dict(flag.split("=") for setting in choices.sample(FLAGS, choices.randint(0, 2)) for flag in setting)
    events = tuple(choices.sample(EVENTS, choices.choice([0, 1, 1, 1, 1, 2, 2, 3])))
    victim_leads, mib = choices.random() < 0.6, choices.choice([256, 256, 1024, 0])
    if "burst" not in calls and choices.random() < 0.5:
        groups += (_bulk_import(choices),)
    return Day(groups, events, victim_leads, mib, tls, users, tuple(map("=".join, flags.items())))


def _bulk_import(choices: random.Random) -> Group:
    """One client sends 10 to 20 MB at once through a proxy. The other groups seldom draw large values and a proxy together."""
    size = choices.choice([100_000, 500_000, 1_000_000])
    return Group("burst", 1, size, depth=choices.randint(10, 20) * 1_000_000 // size, route=choices.choice([NGINX, CADDY, CADDY, HAPROXY]))


def _group(choices: random.Random, call: str, is_crowded: bool, allows_json: bool) -> Group:
    route = choices.choice(ROUTES)
    json = allows_json and call not in ("lock", "session") and route != ALL and choices.random() < 0.3
    size = choices.choice({"calls": plans.SIZES[:6], "watch": plans.SIZES[:5], "burst": plans.SIZES, "list": plans.SIZES[3:]}.get(call, [10]))
    count = min(choices.randint(300, 1500) if is_crowded else choices.randint(1, 40), MAX_BURST_BYTES // size)
    is_one_connection = call == "lock" or (not json and choices.random() < 0.4)
    is_slow = call in ("list", "burst", "watch") and not is_one_connection and choices.random() < 0.3
    clients, depth = (1, min(count, MAX_CADDY_DEPTH) if route == CADDY else count) if is_one_connection else (count, 1)
    return Group(call, clients, size, 300_000 if is_slow else plans.PROMPT, depth, route, json, leader=choices.random() < 0.5,
                 deadline=choices.choice([2, 10]) if call == "calls" else 30)
