"""An API server that is written to while members of its store are killed and stopped, and while it is started again itself."""
import collections, http.client, threading, time

from api import ApiServer, config_map, percentile, verdict, version_of

SPACE = "/api/v1/namespaces/load"
MAPS = f"{SPACE}/configmaps"


class Writers:
    """Eight clients that create objects, and one that follows them as Kubernetes' own do."""

    def __init__(self, client):
        self.client, self.stopped = client, threading.Event()
        self.acknowledged, self.times, self.latencies, self.refused = {}, [], [], collections.Counter()
        self.seen, self.versions, self.listed = collections.Counter(), [], set()
        self.threads = [threading.Thread(target=self.write, args=(number,), daemon=True) for number in range(8)]
        self.follower = threading.Thread(target=self.follow, daemon=True)

    def start(self):
        self.client.post("/api/v1/namespaces", {"metadata": {"name": "load"}})
        for thread in [*self.threads, self.follower]:
            thread.start()

    def write(self, writer):
        number = 0
        while not self.stopped.is_set():
            number += 1
            name, started = f"l{writer}-{number}", time.monotonic()
            try:
                answer = self.client.post(MAPS, config_map(name))
            except (OSError, ValueError, http.client.HTTPException) as error:
                self.refused[type(error).__name__] += 1
                self.stopped.wait(0.05)
                continue
            if answer[0] == 201:
                self.acknowledged[name] = version_of(answer[1])
                self.times.append(time.monotonic())
                self.latencies.append(time.monotonic() - started)
            else:
                self.refused[str(verdict(answer)[0])] += 1
                self.stopped.wait(0.05)

    def follow(self):
        """Lists, then watches from the last version that it has seen, again and again; lists anew when that is too old, as Kubernetes' own clients do."""
        version = None
        while not (self.stopped.is_set() and not self.missed()):
            try:
                if version is None:
                    listed = self.client.get(MAPS)[1]
                    version = version_of(listed)
                    self.listed.update(item["metadata"]["name"] for item in listed["items"])
                watch = self.client.watch(f"{MAPS}?watch=true&resourceVersion={version}&timeoutSeconds=20", 30)
            except (OSError, ValueError, KeyError, http.client.HTTPException):
                self.stopped.wait(0.1)
                continue
            taken = 0
            while not watch.ended.is_set() or taken < len(watch.events):
                if taken == len(watch.events):
                    watch.ended.wait(0.01)
                    continue
                event, taken = watch.events[taken][1], taken + 1
                if event["type"] == "ERROR":
                    version = None if event["object"].get("code") == 410 else version
                    break
                version = version_of(event["object"])
                if event["type"] == "ADDED":
                    self.seen[event["object"]["metadata"]["name"]] += 1
                    self.versions.append(version)

    def missed(self):
        return [name for name in self.acknowledged if name not in self.seen and name not in self.listed]

    def stop(self):
        self.stopped.set()
        for thread in self.threads:
            thread.join(90)
        self.follower.join(60)

    def pause(self, since, until):
        """The longest time without an acknowledgement that touches this span."""
        times = sorted(self.times)
        return max((later - earlier for earlier, later in zip(times, times[1:]) if earlier < until and later > since), default=float("inf"))


def run(home, store, checks, port=6453):
    """Three members: the leader is killed twice, each member is stopped in turn, the API server is started again. Gives what was measured."""
    server = ApiServer(home, list(store.client.values()), port, "--etcd-compaction-interval=10s")
    server.start()
    writers, pauses = Writers(server.client), {}
    writers.start()
    try:
        for what, stop in [("the leader killed", store.kill), ("the next leader killed", store.kill), *[(f"{name} shut down cleanly", terminate(store)) for name in store.names]]:
            time.sleep(2)
            name = what.split()[0] if what.endswith("order") else store.ready()[0]
            began = time.monotonic()
            stop(name)
            stopped = time.monotonic()
            time.sleep(4)
            store.start(name)
            checks.that(f"{what}: it comes back", store.ready()[0])
            pauses[what] = writers.pause(began, time.monotonic())
        server.stop()
        server.start()
        time.sleep(2)
    finally:
        writers.stop()
        listed, token = {}, ""
        while True:
            page = server.client.get(f"{MAPS}?limit=500{token}")[1]
            listed.update((item["metadata"]["name"], version_of(item)) for item in page["items"])
            if not page["metadata"].get("continue"):
                break
            token = "&continue=" + page["metadata"]["continue"]
        server.stop()
    lost = [name for name, version in writers.acknowledged.items() if listed.get(name) != version]
    checks.that("no acknowledged write is lost", writers.acknowledged and not lost, f"{len(writers.acknowledged)} acknowledged, {len(lost)} lost")
    checks.that("writes are still acknowledged after the last fault", max(writers.times, default=0) > stopped)
    checks.that("a client that lists and watches misses none", not writers.missed(), f"{len(writers.missed())} missed")
    checks.that("and tells of each once and in order", max(writers.seen.values()) == 1 and writers.versions == sorted(writers.versions))
    return {"writes acknowledged": len(writers.acknowledged), "p99 of a write, ms": round(1000 * percentile(writers.latencies, 0.99)),
            **{f"{what}: longest pause, s": round(pause, 1) for what, pause in pauses.items()}}


def terminate(store):
    def stop(name):
        store.processes[name].terminate()
        store.processes[name].wait()
    return stop
