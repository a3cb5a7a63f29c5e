"""Clients that create objects through an API server, and one that follows them as Kubernetes' informers do."""
import itertools
import threading
import time
from collections import Counter

from .api import Client, config_map, version_of
from .part import UNREACHABLE, until

NAMESPACE = "load"
MAPS = f"/api/v1/namespaces/{NAMESPACE}/configmaps"
WRITERS = 8
PAUSE_SECONDS = 0.1


class Writers:
    def __init__(self, client: Client) -> None:
        self._client = client
        # Names with their resource versions.
        self.acknowledged: dict[str, int] = {}
        self.watched: list[tuple[str, int]] = []
        self.listed: dict[str, int] = {}
        self.lists = 0
        self._times: list[float] = []
        self._stop_writing, self._stop_following = threading.Event(), threading.Event()
        self._writers = [threading.Thread(target=self._write, args=(number,), daemon=True) for number in range(WRITERS)]
        client.create("/api/v1/namespaces", {"metadata": {"name": NAMESPACE}})
        for thread in [*self._writers, threading.Thread(target=self._follow, daemon=True)]:
            thread.start()

    def await_more(self) -> None:
        """Waits until each writer has had more writes acknowledged, so that none that began earlier can still fail."""
        before = set(self.acknowledged)

        def all_went_on() -> bool:
            counts = Counter(name.split("-")[0] for name in set(self.acknowledged) - before)
            return len(counts) == WRITERS and min(counts.values()) >= 5
        until("more acknowledged writes of each writer", all_went_on)

    def longest_pause(self, since: float) -> float:
        moments = [since, *sorted(moment for moment in self._times if moment > since)]
        return max(later - earlier for earlier, later in itertools.pairwise(moments))

    def stop(self) -> None:
        """The follower has then seen all that it is going to see."""
        self._stop_writing.set()
        for thread in self._writers:
            thread.join()
        self._client.create(MAPS, config_map("last"))
        until("the follower to see the last write", lambda: "last" in self.listed or "last" in dict(self.watched))
        self._stop_following.set()

    def _write(self, writer: int) -> None:
        for number in itertools.count():
            if self._stop_writing.wait(PAUSE_SECONDS):
                return
            try:
                status, made = self._client.post(MAPS, config_map(f"w{writer}-{number}"))
            except UNREACHABLE:
                continue  # the outcome is unknown, so nothing is expected of it
            if status == 201:
                self.acknowledged[made["metadata"]["name"]] = version_of(made)
                self._times.append(time.monotonic())

    def _follow(self) -> None:
        """Lists, then watches from the last version that it has seen. Lists again only when that version is too old."""
        version = None
        while not self._stop_following.wait(PAUSE_SECONDS):
            try:
                version = self._watch(version) if version else self._list()
            except UNREACHABLE:
                continue  # the API server is down

    def _list(self) -> int | None:
        status, listed = self._client.get(MAPS)
        if status != 200:
            return None
        self.lists += 1
        self.listed.update((item["metadata"]["name"], version_of(item)) for item in listed["items"])
        return version_of(listed)

    def _watch(self, version: int) -> int | None:
        watch = self._client.watch(f"{MAPS}?watch=true&resourceVersion={version}&timeoutSeconds=2")
        watch.join()
        for event in watch.events:
            if event["type"] == "ERROR":
                return None if event["object"].get("code") == 410 else version
            version = version_of(event["object"])
            self.watched.append((event["object"]["metadata"]["name"], version))
        return version
