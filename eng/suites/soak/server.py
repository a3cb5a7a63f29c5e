"""Three members of the server, with mutual TLS, users, auto-compaction and an encrypted archive."""
import ssl
import threading
from collections.abc import Callable
from contextlib import closing
from pathlib import Path

from harness import Store, Stuck, wait_for
from harness.api import ALL_KEYS, PASSWORD, CallFailed, Connection, Json, encode
from harness.certificates import Certificates
from harness.cluster import Cluster
from harness.members import identity_flags
from harness.network import Network
from harness.shell import Process
from suites.chaos.clients import USER, Client
from suites.chaos.observations import Timeline, state_of
from .ledger import Contents
from .plan import LONG_LIVED, MEMBERS
from .server_clients import GrpcWriter, JsonWriter, Tenant, Watcher
from .system import DISK_MIB, System

# With the default sizes, the caches and the log would still be filling after the first quarter, which looks like a leak. From 16 MiB on there is also a
# cache of values. This load takes half an hour to fill it, and again after each snapshot that the member receives.
FLAGS = ("--auto-compaction-retention=1m", "--veche-cache-bytes=8388608", "--snapshot-count=2000", "--snapshot-catchup-entries=100", "--bcrypt-cost=4")
CALL_SECONDS = 15


class Server(System):
    name = "server"

    def __init__(self, home: Path, logs: Path, binary: str, network: Network) -> None:
        super().__init__(home, binary)
        # The JSON gateway takes no certificate with a common name.
        self._certificates = certificates = Certificates(f"{home}/certificates", subject="/O=soak")
        for context in (certificates.context, certificates.grpc_context):
            context.load_cert_chain(f"{home}/certificates/1.crt", f"{home}/certificates/1.key")
        flags = [*FLAGS, "--client-cert-auth", f"--trusted-ca-file={certificates.ca_file}", f"--veche-archive={self.archive}",
                 f"--veche-archive-key-file={self.key_file}"]
        self._cluster = Cluster(str(home), str(logs), binary, flags, disk_mib=DISK_MIB, network=network)
        self._cluster.certificates = certificates
        self._members = dict(zip(MEMBERS, self._cluster.create_founders(len(MEMBERS))))
        self._ids: dict[int, str] = {}
        self.disks = {number: member.disks[0] for number, member in self._members.items()}
        self.timeline = Timeline(0, {})
        self.watchers: list[Watcher] = []

    def process(self, member: int) -> Process:
        process = self._members[member].process
        assert process
        return process

    def start(self, member: int) -> None:
        self._cluster.start(self._members[member])

    def prepare(self) -> None:
        for ledger in self.ledgers:
            self._insist("kv/put", {"key": encode(ledger.count_key), "value": encode("0")})
        for name in ("root", USER):
            self._insist("auth/role/add", {"name": name})
            self._insist("auth/user/add", {"name": name, "password": PASSWORD})
            self._insist("auth/user/grant", {"user": name, "role": name})
        self._insist("auth/role/grant", {"name": USER, "perm": {"permType": "READWRITE", **ALL_KEYS}})
        self._insist("auth/enable", {})
        self._require_refusal("a user", self._certificates.context, None)
        self._require_refusal("a certificate", ssl.create_default_context(cafile=self._certificates.ca_file), USER)

    def clients(self, seed: int, stopping: threading.Event) -> list[Callable[[], None]]:
        cluster, timeline = self._cluster, self.timeline
        self.watchers = [Watcher(f"{seed}-watcher-{ledger.writer}", cluster, timeline, ledger) for ledger in self.ledgers]
        clients: list[Client] = [
            *((GrpcWriter if ledger.writer else JsonWriter)(f"{seed}-writer-{ledger.writer}", cluster, timeline, ledger) for ledger in self.ledgers),
            *self.watchers, *(Tenant(f"{seed}-tenant-{number}", cluster, timeline) for number in range(3))]
        for client in clients:
            client.stopping = stopping
        return [client.run for client in clients]

    def leader_seen_by(self, member: int) -> int:
        self._call(member, "kv/range", {"key": encode("any")})
        status = self._call(member, "maintenance/status", {})
        self._ids[member] = status["header"]["member_id"]
        return next((number for number, its_id in self._ids.items() if its_id == status.get("leader")), 0)

    def transfer(self, leader: int, to: int) -> None:
        self._call(leader, "maintenance/transfer-leadership", {"targetID": self._ids[to]})

    def read(self, member: int) -> Contents:
        return _read(self._cluster.connect(self._members[member].client_url, USER))

    def restore(self) -> Contents:
        store = Store(str(self.home), self._cluster.logs, (self.binary, "serve"), ["restored"])
        self.on_archive("restore", f"--from={self.archive}", *identity_flags("restored", f"{self.home}/restored", store.peer))
        store.start_all()
        try:
            return _read(Connection(store.client["restored"], None, USER))
        finally:
            store.stop_all()

    def _call(self, member: int, path: str, request: Json) -> Json:
        return self._cluster.call(self._members[member], path, request, CALL_SECONDS)

    def _insist(self, path: str, request: Json) -> None:
        def attempt() -> bool:
            try:
                return bool(self._call(LONG_LIVED, path, request))
            except CallFailed as failure:
                if "already exists" not in failure.reason:
                    raise
                return True

        wait_for(path, attempt)

    def _require_refusal(self, lacks: str, tls: ssl.SSLContext, user: str | None) -> None:
        with closing(Connection(self._members[LONG_LIVED].client_url, tls, user)) as connection:
            try:
                connection.call("kv/range", ALL_KEYS, CALL_SECONDS)
            except CallFailed as failure:
                print(f"a client without {lacks} is refused: {failure.reason}", flush=True)
                return
        raise Stuck(f"the server answers a client without {lacks}")


def _read(connection: Connection) -> Contents:
    with closing(connection):
        answer = wait_for(f"a read at {connection.url}", lambda: connection.call("kv/range", ALL_KEYS, CALL_SECONDS))
    return {key: version.value for key, version in state_of(answer).items()}
