"""The server's clients. Each moves to a random member after a failed call, and now and then without one."""
import time

from harness.api import encode
from harness.cluster import Cluster
from suites.chaos.clients import CALL_SECONDS, Client, GrpcKeyClient, KeyClient, LeaseClient
from suites.chaos.observations import Timeline, event_of
from .ledger import Contents, Ledger


class JsonWriter(KeyClient):
    PAUSE_SECONDS = 0.06

    def __init__(self, name: str, cluster: Cluster, timeline: Timeline, ledger: Ledger) -> None:
        super().__init__(name, cluster, timeline)
        self._ledger = ledger

    def turn(self) -> None:
        self._ledger.write(lambda key, expected, puts: puts[key] if self.put_if(key, expected, puts) else self.get(key))
        if self._rng.random() < 0.3:
            self.get(self._ledger.count_key)

    def put_if(self, key: str, expected: str, puts: Contents) -> bool:
        answer = self.call("kv/txn", {"compare": [{"key": encode(key), "target": "VALUE", "result": "EQUAL", "value": encode(expected)}],
                                      "success": [{"requestPut": {"key": encode(name), "value": encode(value)}} for name, value in puts.items()]})
        return bool(answer.get("succeeded"))


class GrpcWriter(JsonWriter, GrpcKeyClient):
    def put_if(self, key: str, expected: str, puts: Contents) -> bool:
        return self._channel().put_if(key, expected, puts)


class Watcher(Client):
    """Watches one writer's count for some seconds, then connects again and resumes. The count must rise by one each time."""

    PAUSE_SECONDS = 0.5

    def __init__(self, name: str, cluster: Cluster, timeline: Timeline, ledger: Ledger) -> None:
        super().__init__(name, cluster, timeline)
        self._key, self._next_revision, self._count, self.events = ledger.count_key, 0, 0, 0
        self.skips: list[str] = []

    def turn(self) -> None:
        self._disconnect()
        self.log_in()
        end = time.monotonic() + self._rng.uniform(1, 20)
        for answer in self.connection().stream("watch", {"create_request": {"key": encode(self._key), "start_revision": self._next_revision}}, CALL_SECONDS):
            if "compact_revision" in answer:
                self._next_revision = 0
            for event in map(event_of, answer.get("events", [])):
                count = int(event.value or 0)
                if self._next_revision and count != self._count + 1:
                    self.skips.append(f"{self._key} went from {self._count} to {count} at revision {event.revision}")
                self._next_revision, self._count, self.events = event.revision + 1, count, self.events + 1
            if answer.get("canceled") or self.stopping.is_set() or time.monotonic() > end:
                return


class Tenant(LeaseClient):
    """Gives its lease up after a few keep-alives: it revokes the lease, or lets it expire."""

    def turn(self) -> None:
        super().turn()
        if self.lease and self._rng.random() < 0.3:
            lease, self.lease = self.lease, 0
            if self._rng.random() < 0.5:
                self.call("lease/revoke", {"ID": lease})
