"""A cluster whose members have a machine each, and what can go wrong with it. Needs namespaces of the caller's own."""
import os
import socket
import struct
import subprocess
from collections.abc import Iterable, Sequence
from pathlib import Path

from harness import Store, Stuck, wait_for
from harness.network import Network, address_of
from harness.shell import Process, run

from .tools import tool

# The member that faults strike.
VICTIM = "m1"
# Large packets make the links, which run in user space, cheaper.
MTU = 9000
Links = Iterable[tuple[int, int]]


class World(Store):
    """Member mN runs on machine N. Clients reach every member through any fault of the links."""

    def __init__(self, home: str, logs: str, command: Sequence[str], voters: int) -> None:
        super().__init__(home, logs, command, [f"m{machine}" for machine in range(1, voters + 1)])
        self.network = Network()
        self.ids: dict[str, int] = {}
        # What has to run until the end for the measurement to count.
        self.helpers: list[Process] = []
        self._prefixes: dict[str, list[str]] = {}
        for machine, name in enumerate(self.names, 1):
            self.add(name, 2379, address_of(machine))
            self._prefixes[name] = self.network.enter(machine)
            run("ip", "link", "set", f"to{machine}", "mtu", str(MTU))
            run(*self._prefixes[name], "ip", "link", "set", "eth0", "mtu", str(MTU))

    def start(self, name: str, *flags: str, cluster: Sequence[str] = (), command: Sequence[str] = ()) -> None:
        super().start(name, *flags, cluster=cluster, command=[*self._prefixes[name], *(command or self.command)])

    def found(self) -> None:
        self.start_all()
        self.require_healthy()
        for name in self.names:
            self.ids[name] = int(wait_for(f"the status of {name}", lambda: self.post(name, "/v3/maintenance/status"))["header"]["member_id"])

    def victim_listens(self) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex((address_of(1), 2379)) == 0

    def make_leader(self, name: str) -> None:
        def leads() -> bool:
            if (leader := self.leader()) and leader != name:
                self.post(leader, "/v3/maintenance/transfer-leadership", {"targetID": str(self.ids[name])})
            return leader == name

        wait_for(f"{name} to lead", leads, seconds=30, pause_seconds=0.1)

    def start_client(self, output: str, *options: str) -> Process:
        with open(f"{self.logs}/{output}", "wb") as events:
            self.helpers.append(subprocess.Popen([tool("observer"), f"-endpoints={self.endpoints}", *options], stdin=subprocess.PIPE, stdout=events))
        return self.helpers[-1]

    def shape(self, links: Links, delay_ms: int = 0, megabits: int = 1000) -> None:
        """Routes both directions of these links through eng/benchmarks/links. Once, and for machines 1 to 3."""
        for devices in ("all", "default"):
            Path(f"/proc/sys/net/ipv4/conf/{devices}/rp_filter").write_text("0")
        router = subprocess.Popen(["nice", "-n", "-10", tool("links"), f"-delay={delay_ms}ms", f"-megabits={megabits}"], stdout=subprocess.PIPE)
        self.helpers.append(router)
        if not (router.stdout and router.stdout.readline()):
            raise Stuck("the links did not start")
        lines = [f"link set site{site} mtu {MTU} txqueuelen 5000 up\nroute add default dev site{site} table {site}\n" for site in (1, 2, 3)]
        lines += [f"rule add iif to{source} to {address_of(target)} table {source}\n" for a, b in links for source, target in ((a, b), (b, a))]
        run("ip", "-batch", "-", stdin="".join(lines))

    def control_syncs(self) -> None:
        """Before the victim starts."""
        self.delay_syncs(0)
        self._prefixes[VICTIM] += [tool("slow_syncs"), f"{self.home}/sync-seconds"]

    def delay_syncs(self, seconds: float) -> None:
        Path(self.home, "new").write_text(str(seconds))
        os.replace(f"{self.home}/new", f"{self.home}/sync-seconds")

    def control_wall_clock(self) -> None:
        """Before the victim starts."""
        Path(self.home, "clock").write_bytes(struct.pack("q", 0))
        # LD_PRELOAD cannot name a path with spaces.
        os.symlink(tool("wall_clock"), f"{self.home}/wall_clock.so")
        self._prefixes[VICTIM] += ["env", f"LD_PRELOAD={self.home}/wall_clock.so", f"WALL_CLOCK_OFFSET={self.home}/clock"]

    def offset_wall_clock(self, seconds: int) -> None:
        with open(f"{self.home}/clock", "r+b") as file:
            file.write(struct.pack("q", seconds))
