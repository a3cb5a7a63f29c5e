"""The cluster of a day, with its containers, certificates and proxies, and the events that strike it."""
import socket
import time
import urllib.request
from collections.abc import Sequence
from contextlib import closing

from harness import shell, wait_for
from harness.api import PASSWORD, Connection, Json
from harness.certificates import Certificates
from harness.members import is_healthy
from harness.network import address_of
from suites.gray.world import VICTIM, World

from . import proxies
from .days import Day
from .effects import CANCEL_SECONDS, Leaderless
from .verdict import RECONNECT_SECONDS

VICTIM_LINKS = [(1, 2), (1, 3)]
_DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def _listens(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


class Site(World):
    """`containers` has the prefix of each member's command."""

    def __init__(self, day: Day, home: str, logs: str, command: Sequence[str], containers: Sequence[Sequence[str]]) -> None:
        super().__init__(home, logs, [*command, "--bcrypt-cost=4", *day.flags], voters=3)
        self.day = day
        self.downtimes: list[tuple[float, float]] = []
        self.stalls: list[tuple[float, float]] = []
        self.cuts: list[tuple[float, float]] = []
        self.elections: list[tuple[float, float]] = []
        self.leaderless: list[Leaderless] = []
        self._certificates = Certificates(f"{home}/tls")
        self.identity = f"{home}/tls/1"
        # The gateway refuses a certificate with a name while there are users.
        shell.run("openssl", "req", "-x509", "-key", f"{self.identity}.key", "-subj", "/O=operators", "-out", f"{home}/operator.crt",
                  "-CA", f"{self.identity}-ca.crt", "-CAkey", f"{self.identity}-ca.key", "-addext", "basicConstraints=CA:FALSE")
        self._certificates.context.load_cert_chain(f"{home}/operator.crt", f"{self.identity}.key")
        self.monitor = {name: f"http://{address_of(machine)}:2381" for machine, name in enumerate(self.names, 1)}
        if day.tls:
            self.client = {name: url.replace("http:", "https:") for name, url in self.client.items()}
            self.command = [*self.command, f"--cert-file={self.identity}.crt", f"--key-file={self.identity}.key"]
        if day.tls == "mutual":
            self.command = [*self.command, "--client-cert-auth", f"--trusted-ca-file={self.identity}-ca.crt"]
        self.control_syncs()
        for name, container in zip(self.names, containers):
            self._prefixes[name] += container

    def start(self, name: str, *flags: str, cluster: Sequence[str] = (), command: Sequence[str] = ()) -> None:
        super().start(name, *flags, f"--listen-metrics-urls={self.monitor[name]}", cluster=cluster, command=command)

    def healthy(self, name: str, seconds: float = 2) -> bool:
        return is_healthy(self.monitor[name], seconds)

    def post(self, name: str, path: str, body: object = None, headers: object = None, seconds: float = 10) -> Json:
        with closing(Connection(self.client[name], self._certificates.context if self.day.tls else None, "root")) as connection:
            return connection.call(path.removeprefix("/v3/"), body if isinstance(body, dict) else {}, seconds)

    def open(self) -> None:
        self.found()
        self.make_leader(VICTIM if self.day.victim_leads else "m3")
        if self.day.users:
            self.post(VICTIM, "/v3/auth/role/add", {"name": "root"})
            # A call without a token has the certificate's name. etcd's gateway makes such calls, and so does a Go client while it logs in again.
            for user in ("root", "member"):
                self.post(VICTIM, "/v3/auth/user/add", {"name": user, "password": PASSWORD})
                self.post(VICTIM, "/v3/auth/user/grant", {"user": user, "role": "root"})
            self.post(VICTIM, "/v3/auth/enable")
        for proxy in sorted({group.route for group in self.day.groups} & proxies.PORTS.keys()):
            command = proxies.configure(proxy, self.home, f"{address_of(1)}:2379", self.identity, bool(self.day.tls))
            self.helpers.append(shell.spawn(command, f"{self.logs}/{proxy}.log"))
            wait_for(proxy, lambda: _listens(proxies.PORTS[proxy]) and _listens(proxies.PORTS[proxy] + 1), 30, 0.05)

    def strike(self, event: str) -> None:
        if event in ("kill", "restart"):
            stopped = time.time()
            if event == "kill":
                self.kill(VICTIM)
            else:
                self.stop(VICTIM)
            time.sleep(1)
            self._start_again(stopped)
        elif event == "cut":
            self._cut()
        elif event == "lose-leader":
            self._lose_leader()
        elif event == "hand-over":
            self.make_leader("m3" if wait_for("a leader", self.leader, 30) == VICTIM else VICTIM)
        elif event == "compact":
            wait_for("a compaction", self._compact, 30)
        else:
            # A stall holds the syncs that begin in its first second.
            delay, seconds = (0.15, 4) if event == "slow-disk" else (int(event.removeprefix("stall-")), 1)
            began = time.time()
            self.delay_syncs(delay)
            time.sleep(seconds)
            self.delay_syncs(0)
            time.sleep(delay)
            if event != "slow-disk":
                self.stalls.append((began, time.time()))

    def _says(self, name: str, gauge: str) -> bool:
        """Metrics need no login, which a member without a leader could not grant."""
        with _DIRECT.open(f"{self.monitor[name]}/metrics", timeout=10) as response:
            return f"\netcd_server_{gauge}\n".encode() in response.read()

    def _await_election(self, began: float) -> float:
        """Until m2 or m3 leads. Returns the last moment at which neither did for certain."""
        vacant = began

        def has_ended() -> bool:
            nonlocal vacant
            asked = time.time()
            if any(self._says(name, "is_leader 1") for name in ("m2", "m3")):
                return True
            vacant = asked
            return False

        wait_for("another leader", has_ended, 60, 0.1, (OSError,))
        if vacant > began:
            self.elections.append((began, time.time()))
        return vacant

    def _cut(self) -> None:
        """Clients still reach m1."""
        began = time.time()
        self.network.cut(VICTIM_LINKS)
        self._await_election(began)
        wait_for(f"{VICTIM} to miss its leader", lambda: self._says(VICTIM, "has_leader 0"), 60, 0.1, (OSError,))
        noticed = time.time()
        # Long enough that each client that retries begins a call and gives it up.
        time.sleep(2 * max(group.haste for group in self.day.groups) + 2 * CANCEL_SECONDS)
        self.leaderless.append(Leaderless(VICTIM, noticed, time.time()))
        self.network.heal()
        wait_for(f"{VICTIM} to be healthy", lambda: self.healthy(VICTIM, 1), 60, 0.1)
        self.cuts.append((began, time.time()))

    def _lose_leader(self) -> None:
        """The other members hear nothing more of m1, not even a reset. Its clients see their connections break, as they would behind a load balancer."""
        self.make_leader(VICTIM)
        stopped = time.time()
        self.network.cut(VICTIM_LINKS)
        self.kill(VICTIM)
        lost = time.time()
        vacant = self._await_election(stopped)
        self.leaderless += [Leaderless(name, lost, vacant) for name in ("m2", "m3")]
        self.network.heal()
        self._start_again(stopped)

    def _start_again(self, stopped: float) -> None:
        self.start(VICTIM)
        wait_for(f"{VICTIM} to listen", self.victim_listens, 30)
        self.downtimes.append((stopped, time.time()))
        wait_for(f"{VICTIM} to be healthy", lambda: self.healthy(VICTIM), 30)
        # The failures of the next event must not count as those of this one.
        time.sleep(RECONNECT_SECONDS)

    def _compact(self) -> Json:
        """Operators keep some history."""
        revision = self.post("m3", "/v3/kv/put", {"key": "AA=="})["header"]["revision"]
        time.sleep(2)
        return self.post("m3", "/v3/kv/compaction", {"revision": revision})
