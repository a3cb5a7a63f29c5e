"""The real systems: which driver runs a model's counterpart, what it cannot do, and how it is installed."""
import os
import subprocess
from collections.abc import Mapping

from harness import CACHE, conda_environment, install
from .consul_driver import Consul
from .driver import Driver, Settings
from .etcd_driver import Etcd, Veche
from .mongodb_driver import MongoDb
from .patroni_driver import Patroni
from .redis_driver import RedisCluster, RedisSentinel
from .script import Script, Unsupported
from .zookeeper_driver import ZooKeeper

DRIVERS: dict[str, type[Driver]] = {"raft": Etcd, "veche": Veche, "consul": Consul, "zookeeper": ZooKeeper, "mongodb": MongoDb, "postgresql": Patroni,
                                    "redis": RedisSentinel, "redis-cluster": RedisCluster}
# Values that the model has and these runs do not.
IMPOSSIBLE = {
    "synchronous_mode=quorum": "it needs Patroni 4",
    "w=0": "this client waits for every answer",
    "veche-write-concern=zones:2": "these machines are in one zone",
}


def check_possible(system: str, changed: Mapping[str, str], settings: Settings, name: str, script: Script) -> None:
    """Raises Unsupported for what the real system would silently go without."""
    driver = DRIVERS[system]

    def check(given: Mapping[str, str], known: tuple[str, ...], where: str) -> None:
        for setting, value in given.items():
            if setting not in known:
                raise Unsupported(f"{where}'{setting}' cannot be set for the real {system}; there are {', '.join(known)}")
            if reason := IMPOSSIBLE.get(f"{setting}={value}"):
                raise Unsupported(f"{where}{setting}={value} cannot be set for the real {system}: {reason}")

    check(changed, driver.server_settings + driver.request_settings, "")
    for step in script.steps:
        check(step.settings, driver.request_settings, f"{name}, line {step.line}: ")
        if reason := driver.why_not(step, settings):
            raise Unsupported(f"{name}, line {step.line}: '{step.text}' cannot be done to the real {system}: {reason}")


def prepare(system: str, veche: str) -> tuple[str, str]:
    """Installs what is missing. Returns what the driver takes as its program, and the version."""
    driver = DRIVERS[system]
    install("iproute2", "e2fsprogs", *driver.debian)
    if driver.conda:
        return str(conda_environment(CACHE / "veche-lab" / driver.conda.replace("=", "-"), driver.conda)), driver.conda.replace("=", " ")
    if not driver.debian:
        version = subprocess.run([veche, "version"], capture_output=True, text=True, check=True).stdout.splitlines()[0]
        return veche, f"{'JIT' if os.path.exists(f'{veche}.dll') else 'native'} {version}"
    versions = subprocess.run(["dpkg-query", "-W", "-f", "${Package} ${source:Upstream-Version}\n", *driver.debian], capture_output=True, text=True, check=True)
    return "", ", ".join(line for line in versions.stdout.splitlines() if not line.startswith("python3-"))
