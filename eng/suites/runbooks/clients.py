"""Clients that keep writing and watching through a procedure, and what they can prove afterwards."""
import itertools
import ssl
import threading
from collections.abc import Callable
from contextlib import closing

from harness import wait_for, wait_until
from harness.api import CallFailed, Connection, Json, decode, encode
from .site import Site

KEYS = {"key": encode("w/"), "range_end": encode("w0")}


def keys_in(answer: Json) -> set[str]:
    return {decode(kv["key"]) for kv in answer.get("kvs", [])}


class Clients:
    """One writes new keys. The other keeps a cache as Kubernetes does: it lists, watches, resumes its watch, and lists again only when told to."""

    def __init__(self, site: Site) -> None:
        self.site = site
        # The members that they call; all when empty.
        self.members: list[str] = []
        self.acknowledged: dict[str, int] = {}
        self._cache: set[str] = set()
        self._next_revision = 0
        self._numbers = itertools.count()
        self._writes, self._watches = threading.Event(), threading.Event()
        self._writer, self._watcher = self._start(self._write, self._writes), self._start(self._watch, self._watches)

    def await_writes(self, count: int = 20) -> None:
        goal = len(self.acknowledged) + count
        wait_for(f"{count} acknowledged writes", lambda: len(self.acknowledged) >= goal)

    def judge(self, agreed_after: int | None = None, recovered_at: int = 0) -> None:
        """The operator may have agreed to lose the writes after one revision. `recovered_at` counts the acknowledgements before the recovery."""
        self.await_writes()
        self._writes.set()
        self._writer.join()
        name = (self.members or self.site.names)[0]
        present = keys_in(self.site.call("kv/range", KEYS, name))
        given_up = {key for key, revision in list(self.acknowledged.items())[:recovered_at] if agreed_after is not None and revision > agreed_after}
        lost = set(self.acknowledged) - present - given_up
        self.site.part.check("every acknowledged write is present, but for those that the operator gave up", not lost,
                             f"{len(lost)} of {len(self.acknowledged)} lost, {len(given_up - present)} given up")
        wait_until(lambda: self._cache == keys_in(self.site.call("kv/range", KEYS, name)), 30)
        wrong = self._cache ^ keys_in(self.site.call("kv/range", KEYS, name))
        self.site.part.check("the watcher has missed no change", not wrong, sorted(wrong)[:5] or "")

    def stop(self) -> None:
        self._writes.set()
        self._watches.set()

    def _start(self, work: Callable[[Connection, Callable[[], bool]], None], stop: threading.Event) -> threading.Thread:
        def serve(site: Site, name: str) -> None:
            with closing(site.connect(site.url(name))) as connection:
                work(connection, lambda: not stop.is_set() and self.site is site and name in (self.members or site.names))

        def run() -> None:
            for turn in itertools.takewhile(lambda _: not stop.wait(0.05), itertools.count()):
                site = self.site
                names = [name for name in self.members or site.names if name in site.names]
                try:
                    serve(site, names[turn % len(names)])
                except (CallFailed, ssl.SSLError):
                    # The next member is tried, as any client does.
                    continue

        thread = threading.Thread(target=run, daemon=True)
        thread.start()
        return thread

    def _write(self, connection: Connection, goes_on: Callable[[], bool]) -> None:
        while goes_on() and not self._writes.wait(0.02):
            key = f"w/{next(self._numbers)}"
            self.acknowledged[key] = int(connection.call("kv/put", {"key": encode(key), "value": encode("x")}, 2)["header"]["revision"])

    def _watch(self, connection: Connection, goes_on: Callable[[], bool]) -> None:
        # Also logs in.
        listed = connection.call("kv/range", KEYS if self._next_revision == 0 else {"key": encode("any")}, 2)
        if self._next_revision == 0:
            self._cache, self._next_revision = keys_in(listed), int(listed["header"]["revision"]) + 1
        for answer in connection.stream("watch", {"create_request": {**KEYS, "start_revision": self._next_revision}}, 2):
            if "compact_revision" in answer:
                self._next_revision = 0
            for event in answer.get("events", []):
                key = decode(event["kv"]["key"])
                self._cache = self._cache - {key} if event.get("type") == "DELETE" else self._cache | {key}
                self._next_revision = int(event["kv"]["mod_revision"]) + 1
            if answer.get("canceled") or not goes_on():
                return
