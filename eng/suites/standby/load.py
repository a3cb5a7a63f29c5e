"""Writers that go round the members of all sites, and remember which site acknowledged what."""
import itertools
import threading
import time
from collections.abc import Sequence
from contextlib import closing
from dataclasses import dataclass

from harness import wait_for
from harness.api import CallFailed, decode, encode
from harness.sites import Site
from .world import call

WRITERS = 2
PAUSE_SECONDS = 0.05


@dataclass(frozen=True)
class Acknowledged:
    key: str
    revision: int
    site: Site


class Load:
    """Every attempt has a key of its own, so a failed one needs no verdict."""

    def __init__(self, sites: Sequence[Site]) -> None:
        self.writes: list[Acknowledged] = []
        self.sites, self._numbers, self._stop = sites, itertools.count(), threading.Event()
        self._threads: list[threading.Thread] = []

    def start(self) -> None:
        self._stop.clear()
        self._threads = [threading.Thread(target=self._write, daemon=True) for _ in range(WRITERS)]
        for thread in self._threads:
            thread.start()

    def stop(self) -> None:
        self._stop.set()
        for thread in self._threads:
            thread.join()

    def wait_for_writes_at(self, site: Site) -> None:
        known = len(self.writes)
        wait_for(f"writes at site {site.name}", lambda: sum(write.site is site for write in self.writes[known:]) >= 20)

    def missing_at(self, primary: Site) -> list[Acknowledged]:
        """The acknowledged writes that a primary lacks, or has at another revision."""
        writes = list(self.writes)
        found = call(primary, "kv/range", {"key": encode("load/"), "range_end": encode("load0"), "keys_only": True}).get("kvs", [])
        revisions = {decode(kv["key"]): int(kv["mod_revision"]) for kv in found}
        return [write for write in writes if revisions.get(write.key) != write.revision]

    def primaries(self) -> list[str]:
        """The sites that acknowledged, in the order of the revisions. Two sites that write at once would alternate."""
        return [name for name, _ in itertools.groupby(write.site.name for write in sorted(self.writes, key=lambda write: write.revision))]

    def _write(self) -> None:
        for site, member in itertools.cycle([(site, member) for site in self.sites for member in site.members]):
            with closing(site.connect(member.client_url, "root")) as connection:
                try:
                    while not self._stop.wait(PAUSE_SECONDS):
                        key = f"load/{next(self._numbers)}"
                        answer = connection.call("kv/put", {"key": encode(key), "value": encode(key)}, seconds=5)
                        self.writes.append(Acknowledged(key, int(answer["header"]["revision"]), site))
                    return
                except CallFailed:
                    time.sleep(PAUSE_SECONDS)
