"""Clients that write through the gateways, and remember what was acknowledged."""
import itertools
import threading
import time

from harness.api import CallFailed, decode, encode
from suites.kubernetes.part import until
from .world import CALL_SECONDS, NO_TOKEN, World

PREFIX = {"key": encode("app/w"), "range_end": encode("app/x")}
PAUSE_SECONDS = 0.04


class Traffic:
    """One writer for each client URL. It puts new keys, and deletes every fifth again."""

    def __init__(self, world: World) -> None:
        self._world, self._stop = world, threading.Event()
        # Keys with the revisions of their puts, and of their deletions.
        self.put: dict[str, int] = {}
        self.deleted: dict[str, int] = {}
        self.failures: list[str] = []
        self._unknown: set[str] = set()
        self._times: list[list[float]] = [[] for _ in world.client_urls]
        self._threads = [threading.Thread(target=self._write, args=pair, daemon=True) for pair in enumerate(world.client_urls)]
        for thread in self._threads:
            thread.start()

    def await_more(self) -> None:
        """Until each writer has had more writes acknowledged than can have been in flight."""
        for times, wanted in [(times, len(times) + 5) for times in self._times]:
            until("more acknowledged writes", lambda: len(times) >= wanted, 0.05)

    def longest_pause(self, since: float) -> float:
        """Of any one writer."""
        return max(later - earlier for times in self._times for earlier, later in itertools.pairwise([since, *(at for at in list(times) if at > since)]))

    def stop(self) -> None:
        self._stop.set()
        for thread in self._threads:
            thread.join()

    def lost(self, url: str) -> list[str]:
        """The acknowledged puts and deletions that a cluster lacks, or has at another revision."""
        present = {decode(kv["key"]): int(kv["mod_revision"]) for kv in self._world.call(url, "kv/range", PREFIX).get("kvs", [])}
        return [key for key, revision in self.put.items() if key not in self._unknown and present.get(key) != (None if key in self.deleted else revision)]

    def _write(self, writer: int, url: str) -> None:
        connection = self._world.connect(url, "app" if self._world.has_users else "root")
        for number in itertools.count():
            if self._stop.wait(PAUSE_SECONDS):
                return
            key = f"app/w{writer}-{number}"
            try:
                self.put[key] = int(connection.call("kv/put", {"key": encode(key), "value": encode(key)}, CALL_SECONDS)["header"]["revision"])
                self._times[writer].append(time.monotonic())
                if number % 5 == 0:
                    self.deleted[key] = int(connection.call("kv/deleterange", {"key": encode(key)}, CALL_SECONDS)["header"]["revision"])
            except CallFailed as failure:
                self.failures.append(failure.reason)
                self._unknown.add(key)
                if self._world.has_users and not connection.token:
                    connection.token = NO_TOKEN
