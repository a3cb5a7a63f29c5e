"""What is compared: a system, its settings and a fault make a cell. The settings are those of the rows of `veche lab`."""
from dataclasses import dataclass

# Run by run, the fault comes at another point of the longest period of any system here: Patroni's loop of 10 s.
MOMENTS = (10, 13.3, 16.7)
FAULTS = {
    "cut": "at {at}s cut leader from others\nafter {lasts}s heal",
    "dies": "at {at}s power-off leader\nafter {lasts}s start it",
    "dark": "at {at}s power-off everything\nafter 5s start everything\nafter {lasts}s heal",
    "crash": "at {at}s kill leader\nafter {lasts}s start it",
    "pause": "at {at}s pause leader\nafter {lasts}s resume it",
    "follower-cut": "at {at}s cut follower from others\nafter 15s heal",
    # The only replica that has the last writes is down when the Sentinels choose.
    "wrong-replica": "at {at}s cut 3 from others\nafter 2s power-off 1\nthen heal\nthen kill 2\nafter {lasts}s start all",
}
SYNCED = "WAIT=1 appendonly=true appendfsync=always"
# For each system: how many seconds a fault lasts, which is well beyond its failover; and the faults of each setting.
PLAN = {
    "raft": (15, {"": "cut dies dark crash pause", "consistency=s": "cut follower-cut", "unsafe-no-fsync=true": "cut dark"}),
    "veche": (20, {
        "": "cut dies dark pause", "veche-write-concern=leader": "cut", "veche-write-concern=leader+fsync": "cut", "veche-write-concern=majority-memory": "cut",
        "veche-write-concern=all": "cut", "veche-read-concern=lease": "cut", "veche-read-concern=session": "cut", "veche-read-concern=stale": "cut"}),
    "consul": (30, {"": "cut dies dark", "consistency=consistent": "cut", "consistency=stale": "cut", "raft_prevote_disabled=true": "cut dies"}),
    "zookeeper": (45, {"": "cut dies dark crash follower-cut", "sync=true": "cut", "zookeeper.forceSync=false": "cut dark"}),
    "mongodb": (40, {
        "w=1": "cut dies", "w=1 j=true": "cut", "": "cut dies dark crash", "arbiters=1 w=implicit": "cut", "readConcern=majority": "cut",
        "readConcern=majority readPreference=nearest causalConsistency=true": "cut", "readConcern=linearizable": "cut"}),
    "postgresql": (50, {"": "cut dies dark", "synchronous_commit=off": "cut", "synchronous_mode=true": "cut dies"}),
    "redis": (50, {"": "cut dies dark pause", "min-replicas-to-write=1": "cut", SYNCED: "cut dark wrong-replica"}),
    "redis-cluster": (35, {"": "cut dies dark crash", SYNCED: "cut"}),
}


@dataclass(frozen=True)
class Cell:
    system: str
    # Each as NAME=VALUE.
    settings: tuple[str, ...]
    fault: str
    # One for each run.
    scripts: tuple[str, ...]

    @property
    def row(self) -> str:
        return " ".join([self.system, *self.settings])

    @property
    def name(self) -> str:
        return f"{self.row}: {self.fault}"


def planned_cells(runs: int) -> list[Cell]:
    return [Cell(system, tuple(sorted(settings.split())), fault,
                 tuple(f"clients every 200ms\n{FAULTS[fault].format(at=MOMENTS[run % len(MOMENTS)], lasts=lasts)}" for run in range(runs)))
            for system, (lasts, rows) in PLAN.items() for settings, faults in rows.items() for fault in faults.split()]
