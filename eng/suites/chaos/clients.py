"""Clients of keys, watches, leases and locks. Each is a loop for a thread of its own, and writes what it sees into a timeline."""
import random
import threading
import time
from abc import ABC, abstractmethod

from harness.api import ALL_KEYS, CallFailed, Connection, Json, decode, encode
from harness.cluster import Cluster
from harness.grpc import GrpcConnection
from .observations import GUARDED, LEASED, LOCK, Event, LeaseLoss, Timeline, Write, event_of, revision_of, state_of
from .verdicts import Violation

USER = "app"
REGISTERS = ("register/a", "register/b")
CALL_SECONDS, LEASE_TTL_SECONDS = 2, 5


class Client(ABC):
    """Stays at one member until a call fails, and now and then moves anyway."""

    # The mean pause between two turns.
    PAUSE_SECONDS: float

    def __init__(self, name: str, cluster: Cluster, timeline: Timeline) -> None:
        self.name, self.timeline, self.stopping = name, timeline, threading.Event()
        self._cluster, self._rng = cluster, random.Random(name)
        self._connection: Connection | None = None

    def run(self) -> None:
        while not self.stopping.wait(self._rng.uniform(0, 2 * self.PAUSE_SECONDS)):
            try:
                self.turn()
                if self._rng.random() < 0.02:
                    self._disconnect()
            except CallFailed:
                self._disconnect()
        self._disconnect()

    @abstractmethod
    def turn(self) -> None:
        """A few calls."""

    def connection(self) -> Connection:
        if self._connection is None:
            members = [member for member in self._cluster.members if member.process]
            if not members:
                raise CallFailed("the cluster", "no member runs", may_have_happened=False)
            self._connection = self._cluster.connect(self._rng.choice(members).client_url, USER)
        return self._connection

    def call(self, path: str, request: Json) -> Json:
        return self.connection().call(path, request, CALL_SECONDS)

    def log_in(self) -> None:
        """Gets a token if the member asks for one, for calls that cannot do that themselves."""
        self.call("kv/range", {"key": encode(GUARDED), "serializable": True})

    def acknowledged(self, revision: int, key: str, value: str) -> None:
        self.timeline.writes.append(Write(revision, key, value, time.monotonic()))

    def _disconnect(self) -> None:
        if self._connection:
            self._connection.close()
        self._connection = None


class KeyClient(Client):
    """Reads, writes and compares-and-sets shared registers, and writes keys that are never written again."""

    PAUSE_SECONDS = 0.18
    LARGE_BYTES = 2048

    def __init__(self, name: str, cluster: Cluster, timeline: Timeline) -> None:
        super().__init__(name, cluster, timeline)
        self._count = 0
        self._seen: dict[str, str | None] = {}

    def turn(self) -> None:
        self._count += 1
        key, value = self._rng.choice(REGISTERS), f"{self.name}-{self._count}"
        choice, old = self._rng.random(), self._seen.get(key)
        try:
            if choice < 0.3:
                # A third of these are large enough to be stored once, and to be sent in a snapshot as references.
                self._write(f"once/{value}", value.ljust(self.LARGE_BYTES if choice < 0.1 else 0, "."))
            elif choice < 0.45:
                self._write(key, value)
            elif choice < 0.6 and old:
                self._compare_and_set(key, old, value)
            else:
                self._read(key)
        except CallFailed as failure:
            self._record("info" if failure.may_have_happened else "fail")
            raise

    def put(self, key: str, value: str) -> int:
        return revision_of(self.call("kv/put", {"key": encode(key), "value": encode(value)}))

    def get(self, key: str) -> str | None:
        found = state_of(self.call("kv/range", {"key": encode(key)})).get(key)
        return found.value if found else None

    def _read(self, key: str) -> None:
        self._record("invoke", f="read", key=key)
        self._seen[key] = self.get(key)
        self._record("ok", f="read", value=self._seen[key])

    def _write(self, key: str, value: str) -> None:
        self._record("invoke", f="write", key=key, value=value)
        self.acknowledged(self.put(key, value), key, value)
        self._record("ok")

    def _compare_and_set(self, key: str, old: str, value: str) -> None:
        self._record("invoke", f="cas", key=key, value=[old, value])
        answer = self.call("kv/txn", {"compare": [{"key": encode(key), "target": "VALUE", "result": "EQUAL", "value": encode(old)}],
                                      "success": [{"requestPut": {"key": encode(key), "value": encode(value)}}]})
        if answer.get("succeeded"):
            self.acknowledged(revision_of(answer), key, value)
        self._seen[key] = value if answer.get("succeeded") else None
        self._record("ok" if answer.get("succeeded") else "fail")

    def _record(self, type: str, **fields: object) -> None:
        self.timeline.history.append({"process": self.name, "type": type, "time": time.monotonic_ns(), **fields})


class GrpcKeyClient(KeyClient):
    """The same, with reads and writes over gRPC. Its connection sends short values only."""

    LARGE_BYTES = 0
    _grpc: GrpcConnection | None = None

    def put(self, key: str, value: str) -> int:
        return self._channel().put(key, value)

    def get(self, key: str) -> str | None:
        return self._channel().get(key)

    def _channel(self) -> GrpcConnection:
        if self._grpc is None:
            self.log_in()
            certificates, connection = self._cluster.certificates, self.connection()
            self._grpc = GrpcConnection(connection.url, certificates.grpc_context if certificates else None, connection.token, CALL_SECONDS)
        return self._grpc

    def _disconnect(self) -> None:
        super()._disconnect()
        if self._grpc:
            self._grpc.close()
        self._grpc = None


class WatchClient(Client):
    """Watches all keys, and goes on at another member from the revision after the last one it got."""

    PAUSE_SECONDS = 0.18

    def __init__(self, name: str, cluster: Cluster, timeline: Timeline) -> None:
        super().__init__(name, cluster, timeline)
        self._events: list[Event] = []
        timeline.watches.append(self._events)

    def turn(self) -> None:
        start = (self._events[-1].revision if self._events else self.timeline.revision) + 1
        self.log_in()
        for answer in self.connection().stream("watch", {"create_request": {**ALL_KEYS, "start_revision": start}}, CALL_SECONDS):
            if "compact_revision" in answer:
                raise Violation("watch", f"a watch from revision {start} was told of a compaction at {answer['compact_revision']}, which was never asked for")
            self._events.extend([event_of(event) for event in answer.get("events", [])])
            if answer.get("canceled") or self.stopping.is_set():
                return


class LeaseClient(Client):
    """Keeps a lease with a key alive, and takes a new one when it has expired."""

    PAUSE_SECONDS = 0.7

    def __init__(self, name: str, cluster: Cluster, timeline: Timeline) -> None:
        super().__init__(name, cluster, timeline)
        self.lease, self.renewed, self._has_key = 0, 0.0, False

    def turn(self) -> None:
        self.keep_alive()
        key = f"{LEASED}{self.lease:x}"
        if not self._has_key:
            self.call("kv/put", {"key": encode(key), "lease": self.lease})
            self._has_key = True
        elif self._rng.random() < 0.3 and not self.call("kv/range", {"key": encode(key)}).get("kvs"):
            self._lost()

    def keep_alive(self) -> None:
        sent = time.monotonic()
        if self.lease and int(self.call("lease/keepalive", {"ID": self.lease}).get("TTL", 0)) <= 0:
            self._lost()
        if not self.lease:
            self.lease, self._has_key = int(self.call("lease/grant", {"TTL": LEASE_TTL_SECONDS})["ID"]), False
        self.renewed = sent
        self.timeline.renewals.append(sent)

    def _lost(self) -> None:
        self.timeline.lease_losses.append(LeaseLoss(self.lease, LEASE_TTL_SECONDS, self.renewed, time.monotonic()))
        self.lease = 0


class LockClient(LeaseClient):
    """Takes the lock, holds it for a moment, writes as its holder, and gives it back."""

    PAUSE_SECONDS = 0.8

    def __init__(self, name: str, cluster: Cluster, timeline: Timeline) -> None:
        super().__init__(name, cluster, timeline)
        self._spoilt = 0

    def turn(self) -> None:
        if spoilt := self._spoilt:
            self._spoilt = 0
            self.call("lease/revoke", {"ID": spoilt})
        if not self.lease or time.monotonic() - self.renewed > 1:
            self.keep_alive()
        try:
            key = self.call("lock/lock", {"name": encode(LOCK), "lease": self.lease})["key"]
            self.stopping.wait(self._rng.uniform(0, 0.6))
            answer = self.call("kv/txn", {"compare": [{"key": key, "target": "CREATE", "result": "GREATER", "create_revision": 0}],
                                          "success": [{"requestPut": {"key": encode(GUARDED), "value": key}}]})
            if answer.get("succeeded"):
                self.acknowledged(revision_of(answer), GUARDED, decode(key))
            self.call("lock/unlock", {"key": key})
        except CallFailed:
            # The call may still take effect, and would then meet this lease's next place in the queue.
            self._spoilt, self.lease = self.lease, 0
            raise
