"""Consistent lists from the API server's cache. They need the store to answer a watch's progress request, and to report a version that does."""
from .api import Client, config_map, total, version_of
from .part import Part, until

BUSY = "/api/v1/namespaces/default/configmaps"
# Nothing writes these, so only a progress notification moves their cache forward.
QUIET = "podtemplates"
SERIES = 50


def check(part: Part, client: Client) -> None:
    client.create(BUSY, config_map("busy"))
    client.items(f"/api/v1/{QUIET}")
    # For each list, how far its resource version is ahead of the write before it.
    leads: list[int] = []

    def counts() -> tuple[float, float]:
        metrics = client.text("/metrics")[1]
        return (total(metrics, "apiserver_watch_cache_consistent_read_total", resource=QUIET, success="true", fallback="false"),
                total(metrics, "etcd_requests_total", resource=QUIET, operation="list"))

    def series() -> bool:
        """The API server reads from the store when its cache is 3 s late. That is rare, unless only periodic notifications move the cache."""
        cached, stored = counts()
        for _ in range(SERIES):
            status, written = client.patch(f"{BUSY}/busy", {"data": {"n": str(len(leads))}})
            if status != 200 or (listed := client.get(f"/api/v1/{QUIET}"))[0] != 200:
                return False
            leads.append(version_of(listed[1]) - version_of(written))
        return stored > 0 and counts() == (cached + SERIES, stored)

    until(f"{SERIES} consistent lists in a row from the cache", series)
    stale = sum(lead < 0 for lead in leads)
    part.check(f"{SERIES} consistent lists in a row come from the cache, by `apiserver_watch_cache_consistent_read_total` and "
               "`etcd_requests_total`, and no list is older than the write before it", not stale, f"{stale} of {len(leads)} stale")

    existing = sorted(("ADDED", item["metadata"]["name"]) for item in client.items(BUSY))
    stream = client.watch(f"{BUSY}?watch=true&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true")
    stream.wait(len(existing) + 1)
    stream.close()
    part.check("a streaming list has every object, then its bookmark", stream.names()[:len(existing) + 1] == [*existing, ("BOOKMARK", "")])
