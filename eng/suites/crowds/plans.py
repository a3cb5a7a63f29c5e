"""Which clients come: crowds with a name, and crowds that a seed draws."""
import random
from dataclasses import dataclass

PROMPT, STOPPED = 0, -1
CALLS = ["put", "get", "list", "sorted-list", "create-or-get", "grant", "resume", "watch-deletion", "watch-own", "watch-shared", "many-watches",
         "weak-put"]
SIZES = [10, 100, 3000, 20_000, 100_000, 500_000, 1_000_000, 1_400_000]
# Bytes of one round of a group's calls. More would only measure the processor.
MAX_ROUND_BYTES = 1_500_000_000


@dataclass(frozen=True)
class Group:
    """Each client has a connection with `depth` calls at a time, and reads it at `speed` bytes a second. Values have `size` bytes."""
    call: str
    clients: int
    size: int = 10
    speed: int = PROMPT
    depth: int = 1

    def __str__(self) -> str:
        reading = {PROMPT: "prompt", STOPPED: "stopped"}.get(self.speed, f"{self.speed:,} B/s")
        return f"{self.clients} x {self.depth} {self.call} of {self.size:,} B, {reading}"


@dataclass(frozen=True)
class Crowd:
    groups: list[Group]
    mib: int = 256
    only_at_leader: bool = False
    seconds: int = 8
    through_proxy: bool = False
    has_all_leases: bool = False


NAMED = {
    "deletion": Crowd([Group("watch-deletion", 300)], only_at_leader=True),
    "large-puts": Crowd([Group("put", 60, 1_400_000)], only_at_leader=True),
    "large-puts-everywhere": Crowd([Group("put", 600, 1_000_000)]),
    "paused-watchers": Crowd([Group("watch-own", 40, 200_000, STOPPED)], only_at_leader=True, seconds=20),
    "resumed-watches": Crowd([Group("resume", 500, 100)], only_at_leader=True),
    "create-or-get": Crowd([Group("create-or-get", 200, 500_000)], only_at_leader=True),
    "paused-transactions": Crowd([Group("create-or-get", 200, 1_400_000, STOPPED)], only_at_leader=True),
    "leases": Crowd([Group("put", 120, 1_400_000), Group("get", 60, 1_400_000, 300_000), Group("watch-own", 60, 200_000, STOPPED)], seconds=15,
                    has_all_leases=True),
    "kept-states": Crowd([Group("staggered-list", 40, 20_000, STOPPED), Group("put", 8, 400_000)], only_at_leader=True, seconds=20),
    "most-watchers": Crowd([Group("watch-own", 2000, 100)], only_at_leader=True),
    "most-writers": Crowd([Group("put", 2000, 500_000)], only_at_leader=True),
    "most-paused": Crowd([Group("watch-shared", 1900, 20_000, STOPPED), Group("put", 100, 1_000_000, STOPPED)], only_at_leader=True),
    "weak-puts": Crowd([Group("weak-put", 90, 1_000_000)]),
    "every-share": Crowd([Group("grant", 12, depth=100), Group("many-watches", 10, depth=20), Group("put", 40, 1_000_000), Group("get", 40, 1_400_000, 300_000),
                          Group("watch-own", 40, 200_000, STOPPED)], only_at_leader=True, seconds=30),
    "backups": Crowd([Group("backup", 60, speed=300_000), Group("list", 10, 1_000_000), Group("put", 20, 1_000_000)], only_at_leader=True),
    "slow-sorted-lists": Crowd([Group("sorted-list", 200, 100_000, 300_000), Group("sorted-list", 4, 100_000)], only_at_leader=True),
    "proxy": Crowd([Group("put", 200, 1_000_000), Group("list", 300, 100_000, STOPPED)], only_at_leader=True, through_proxy=True),
    "proxy-watches": Crowd([Group("watch-shared", 200, 1_000_000, STOPPED), Group("watch-own", 50, 100_000)], only_at_leader=True,
                           through_proxy=True, seconds=20),
    "proxy-calls": Crowd([Group("get", 100, 10_000, STOPPED, depth=200)], only_at_leader=True, through_proxy=True),
}


def draw(seed: int) -> Crowd:
    choices = random.Random(seed)
    clients = round(10 * 200 ** choices.random())
    calls = choices.sample(CALLS, choices.randint(1, 4))
    groups = [_group(choices, call, -(-clients // len(calls))) for call in calls]
    return Crowd(groups, choices.choice([256, 256, 1024]), only_at_leader=clients <= 700 and choices.random() < 0.5)


def _group(choices: random.Random, call: str, clients: int) -> Group:
    size = 10 if call in ("grant", "watch-deletion", "many-watches") else choices.choice(SIZES)
    call_bytes = 3_000_000 if call in ("list", "sorted-list", "resume", "watch-deletion") else size
    clients = min(clients, MAX_ROUND_BYTES // call_bytes)
    return Group(call, clients, size, choices.choice([PROMPT, PROMPT, 300_000, STOPPED]), choices.choice([1, 1, 4]) if clients <= 100 else 1)
