"""The faults of eng/bench-failover. Each is one round, and leaves all members running."""
import os
import signal
import subprocess
import time
from collections.abc import Callable
from dataclasses import dataclass

from .deployed_cluster import DeployedCluster
from .deployed_rows import DISTANT, Links

# Longer than the longest election timeout.
DOWN_SECONDS = 2.5
STRESS_SECONDS = 5
BUSY_LOOPS_PER_CORE = 16


def kill(cluster: DeployedCluster, leader: str) -> None:
    cluster.kill(leader)
    time.sleep(DOWN_SECONDS)
    cluster.start(leader)


def freeze(cluster: DeployedCluster, leader: str) -> None:
    cluster.processes[leader].send_signal(signal.SIGSTOP)
    time.sleep(DOWN_SECONDS)
    cluster.processes[leader].send_signal(signal.SIGCONT)


def restart_each(cluster: DeployedCluster, _: str) -> None:
    for name in cluster.names:
        cluster.stop(name)
        cluster.start(name)
        cluster.require_healthy()
        # The client waits for about a second before it reconnects.
        time.sleep(1.5)


def starve(_: DeployedCluster, __: str) -> None:
    loops = [subprocess.Popen(["sh", "-c", "while :; do :; done"]) for _ in range(BUSY_LOOPS_PER_CORE * (os.cpu_count() or 1))]
    try:
        time.sleep(STRESS_SECONDS)
    finally:
        for loop in loops:
            loop.kill()
            loop.wait()


@dataclass(frozen=True)
class Fault:
    title: str
    inject: Callable[[DeployedCluster, str], None]
    links: Links | None = None
    calls_leader: bool = False


FAULTS = {
    "kill": Fault("leader killed", kill),
    "kill-sites": Fault(f"the same, sites {DISTANT.round_trip_ms} ms apart", kill, DISTANT),
    "freeze": Fault("leader frozen", freeze),
    "restart": Fault("rolling restart", restart_each, calls_leader=True),
    "loss": Fault("5% packet loss between all sites", lambda _, __: time.sleep(STRESS_SECONDS), Links(DISTANT.round_trip_ms, DISTANT.megabits, 5)),
    "starve": Fault(f"{BUSY_LOOPS_PER_CORE} busy loops on each core", starve),
}
