"""Three members with mutual TLS, on one network or at three sites, and etcd's Go client beside them. Needs namespaces of the caller's own."""
import json
import os
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

from harness import Store, debian_go, shell
from harness.api import Json
from harness.certificates import Certificates
from harness.network import address_of

from .deployed_rows import CATCH_UP_MEGABYTES, Links, Row

SITES = {"m1": 1, "m2": 2, "m3": 3}
# As between data centres.
MTU = 9000


def program(name: str) -> Path:
    return debian_go.tree().home / "programs" / name


def compile_programs() -> None:
    for name in ("client", "links"):
        debian_go.tree().compile_program(Path(__file__).with_name(name), program(name))


def unpack_image(image: str, home: str) -> list[str]:
    """Returns the command that runs veche with the image's own libraries, and with `home` at its usual place."""
    layout, root = Path(tempfile.mkdtemp(dir=home)), Path(tempfile.mkdtemp(dir=home))
    shell.run("tar", "-C", str(layout), "-xf", image)
    for layer in json.loads((layout / "manifest.json").read_text())[0]["Layers"]:
        shell.run("tar", "-C", str(root), "-xf", str(layout / layer))
    for shared in ("/dev", "/proc", "/sys", home):
        (inside := Path(f"{root}{shared}")).mkdir(parents=True, exist_ok=True)
        shell.run("mount", "--bind" if shared == home else "--rbind", shared, str(inside))
    return ["chroot", str(root), "/usr/bin/veche", "serve"]


@contextmanager
def network(links: Links | None) -> Iterator[dict[str, list[str]]]:
    """Yields for each member the prefix of a command that runs at its site."""
    if links is None:
        for site in SITES.values():
            shell.run("ip", "address", "replace", address_of(site), "dev", "lo")
        yield dict.fromkeys(SITES, [])
        return
    os.makedirs("/run/netns", exist_ok=True)
    shell.run("mount", "-t", "tmpfs", "tmpfs", "/run/netns")
    command = ["nice", "-n", "-10", str(program("links")), f"-delay={links.round_trip_ms / 2}ms", f"-megabits={links.megabits}", f"-loss={links.loss_percent}"]
    with subprocess.Popen(command, stdout=subprocess.PIPE) as router:
        try:
            if not (router.stdout and router.stdout.readline()):
                sys.exit("the links between the sites did not start")
            for site in SITES.values():
                shell.run("ip", "-batch", "-", stdin=f"netns add s{site}\nlink set site{site} netns s{site}\n")
                shell.run("ip", "-n", f"s{site}", "-batch", "-", stdin=f"link set lo up\naddress add {address_of(site)}/16 dev site{site}\n"
                          f"link set site{site} mtu {MTU} txqueuelen 5000 up\n")
            yield {name: ["nsenter", f"--net=/run/netns/s{site}"] for name, site in SITES.items()}
        finally:
            router.kill()


class DeployedCluster(Store):
    """A context manager. The members' data goes with them."""

    def __init__(self, parent: str, command: Sequence[str], sites: dict[str, list[str]]) -> None:
        home = tempfile.mkdtemp(dir=parent)
        super().__init__(home, home, command, SITES, own_sessions=False)
        # With users, etcd's JSON gateway refuses a certificate that has a common name.
        self._sites, self._certificates = sites, Certificates(f"{home}/tls", key=("rsa:2048",), subject="/O=member")
        self._tls = f"{home}/tls/all"
        self._certificates.trust("all", 1)
        self._certificates.present_newest("all")
        for name, site in SITES.items():
            self.client[name], self.peer[name] = f"https://{address_of(site)}:2379", f"https://{address_of(site)}:2380"

    def __exit__(self, *_: object) -> None:
        self.kill(*self.processes)
        shutil.rmtree(self.home)

    @property
    def pids(self) -> str:
        return ",".join(str(process.pid) for process in self.processes.values() if process.poll() is None)

    def start(self, name: str, *flags: str, cluster: Sequence[str] = (), command: Sequence[str] = ()) -> None:
        mutual = [*self._certificates.flags("all"), f"--trusted-ca-file={self._tls}-ca.crt", "--client-cert-auth"]
        super().start(name, *mutual, f"--quota-backend-bytes={8 << 30}", *flags, cluster=cluster, command=[*self._sites[name], *(command or self.command)])

    def require_healthy(self, seconds: float = 120) -> None:
        self.leader_and_term()

    def leader_and_term(self) -> tuple[str, int]:
        statuses = {name: self.call(name, self.client[name], "status") for name in self.names}
        return max(self.names, key=lambda name: statuses[name]["Leads"]), max(status["Term"] for status in statuses.values())

    def load(self, row: Row, leader: str, seconds: int, shrink: int) -> Json:
        site = leader if row.at_leader else self._follower_of(leader)
        return self.call(site, self.client[site] if row.links else self.endpoints, row.workload, f"-callers={row.callers}", f"-rate={row.rate}",
                         f"-duration={seconds}s", f"-shrink={shrink}")

    def catch_up(self, leader: str, shrink: int) -> Json:
        """One request, from the follower's start on. The rate is in megabytes a second."""
        follower, megabytes = self._follower_of(leader), max(1, CATCH_UP_MEGABYTES // shrink)
        self.kill(follower)
        found = self.call(leader, self.client[leader], "put-1m", f"-requests={megabytes}", "-duration=1h")
        began = time.monotonic()
        self.start(follower)
        self.call(follower, self.client[follower], "status")
        seconds = time.monotonic() - began
        return found | {"CpuUs": 0, "PerSecond": megabytes / seconds, "P50Ms": seconds * 1000, "P99Ms": seconds * 1000}

    def outage(self, members: Sequence[str], fault: Callable[[], None]) -> Json:
        """What a client of these members sees while `fault` runs. It is at the site of the first."""
        command = self._command(members[0], ",".join(self.client[name] for name in members), "outage")
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as client:
            if not (client.stdout and client.stdout.readline()):
                sys.exit("the client did not start")
            fault()
            found: Json = json.loads(client.communicate()[0])
        return found

    def _command(self, site: str, endpoints: str, workload: str) -> list[str]:
        return [*self._sites[site], str(program("client")), f"-endpoints={endpoints}", f"-certificates={self._tls}", f"-pids={self.pids}",
                f"-workload={workload}"]

    def _follower_of(self, leader: str) -> str:
        return next(name for name in self.names if name != leader)

    def call(self, site: str, endpoints: str, workload: str, *options: str) -> Json:
        done = subprocess.run([*self._command(site, endpoints, workload), *options], capture_output=True, text=True)
        if done.returncode:
            sys.exit(f"the workload {workload} failed: {done.stderr.strip()[-1000:]}\nthe log of {site} ends with: {self.log_text(site)[-1000:]}")
        found: Json = json.loads(done.stdout)
        return found
