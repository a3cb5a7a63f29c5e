"""What people do with Kubernetes, step by step, on one store. What must be the same on every store is an answer; what may differ is a figure."""
import base64, collections, hashlib, json, os, re, signal, subprocess, threading, time

from api import ApiServer, config_map, percentile, verdict, version_of

SPACES = "/api/v1/namespaces"
MAPS = f"{SPACES}/app/configmaps"
WIDGETS = "/apis/test.io/v1/namespaces/app/widgets"


def state(path):
    """One letter for what a thread does; T when it is stopped."""
    with open(path) as file:
        return file.read().rsplit(")", 1)[1].split()[0]


class Answers:
    def __init__(self, home, store):
        self.home, self.store, self.answers, self.figures = home, store, {}, {}
        self.urls = list(store.client.values())
        self.server = ApiServer(home, self.urls, 6443, "--etcd-compaction-interval=20s", "--event-ttl=15s", "--etcd-healthcheck-timeout=1s",
                                "--etcd-count-metric-poll-period=5s", "--etcd-db-metric-poll-interval=5s")
        self.client = self.server.client

    def all(self):
        self.figures["API server ready after, s"] = round(self.server.start(), 1)
        try:
            for step in (self.health, self.writes, self.deletions, self.contention, self.custom_resources, self.pages, self.watches, self.without_cache,
                         self.compaction, self.events_that_expire, self.stalled_store, self.restarts, self.metrics):
                started = time.monotonic()
                step()
                print(f"          {step.__name__.replace('_', ' ')}: {time.monotonic() - started:.1f} s", flush=True)
        finally:
            self.server.stop()

    def uncached(self, port):
        """Another API server at the same store, which asks it each time."""
        return ApiServer(self.home, self.urls, port, "--watch-cache=false", "--etcd-compaction-interval=0", "--endpoint-reconciler-type=none")

    def etcdctl(self, *arguments):
        return subprocess.run(["etcdctl", "--endpoints", self.urls[0], *arguments], capture_output=True, env={"ETCDCTL_API": "3", "PATH": "/usr/bin:/bin"})

    def health(self):
        for path in ("/readyz", "/livez", "/healthz", "/readyz/etcd", "/livez/etcd", "/healthz/etcd", "/readyz?verbose"):
            self.answers[f"health {path}"] = self.client.text(path)
        listed = self.client.get("/api/v1/componentstatuses")[1].get("items", [])
        self.answers["component statuses"] = {item["metadata"]["name"]: (item["conditions"][0]["status"], item["conditions"][0].get("message"))
                                              for item in listed if item["metadata"]["name"].startswith("etcd")}

    def writes(self):
        answers, client = self.answers, self.client
        answers["create a namespace"] = client.post(SPACES, {"metadata": {"name": "app"}})[0]
        answers["create"], first = client.post(MAPS, config_map("a", {"x": "1"}))
        answers["create again"] = verdict(client.post(MAPS, config_map("a")))
        answers["create with a resourceVersion"] = verdict(client.post(MAPS, config_map("b", resourceVersion="5")))
        answers["get what is not there"] = verdict(client.get(f"{MAPS}/none"))
        first["data"]["x"] = "2"
        status, second = client.put(f"{MAPS}/a", first)
        answers["update"] = (status, version_of(second) > version_of(first))
        answers["stale update"] = verdict(client.put(f"{MAPS}/a", first))
        status, same = client.put(f"{MAPS}/a", second)
        answers["update without a change keeps the version"] = (status, version_of(same) == version_of(second))
        answers["merge patch"] = client.patch(f"{MAPS}/a", {"data": {"y": "3"}})[1]["data"]
        answers["JSON patch"] = client.patch(f"{MAPS}/a", [{"op": "remove", "path": "/data/y"}], "json")[1]["data"]
        answers["JSON patch whose test fails"] = verdict(client.patch(f"{MAPS}/a", [{"op": "test", "path": "/data/x", "value": "no"}], "json"))
        answers["patch with a stale version"] = verdict(client.patch(f"{MAPS}/a", {"metadata": {"resourceVersion": str(version_of(first))}, "data": {"z": "1"}}))
        applied = json.dumps(config_map("applied", {"k": "1"}))
        answers["apply"] = [client.patch(f"{MAPS}/applied?fieldManager=me", applied, "apply")[0] for _ in range(2)]
        answers["apply of another's field"] = verdict(client.patch(f"{MAPS}/applied?fieldManager=you", applied.replace('"1"', '"2"'), "apply"))[:2]
        exact = client.get(f"{MAPS}?limit=10&resourceVersionMatch=Exact&resourceVersion={version_of(first)}")
        answers["list as it was"] = (exact[0], {item["metadata"]["name"]: item["data"] for item in exact[1]["items"] if item["metadata"]["name"] != "kube-root-ca.crt"})
        answers["get of a future version"] = verdict(client.get(f"{MAPS}/a?resourceVersion=999999999"))
        for match in ("NotOlderThan", "Exact"):
            answers[f"list of a future version, {match}"] = verdict(client.get(f"{MAPS}?limit=5&resourceVersionMatch={match}&resourceVersion=999999999"))
        answers["dry run"] = (client.post(f"{MAPS}?dryRun=All", config_map("dry"))[0], client.get(f"{MAPS}/dry")[0])
        large = "x" * 1_000_000
        answers["a megabyte"] = (client.post(MAPS, config_map("large", {"b": large}))[0], client.get(f"{MAPS}/large")[1]["data"]["b"] == large)
        answers["more than a megabyte"] = verdict(client.post(MAPS, config_map("larger", {"b": "x" * 1_100_000})))[:2]
        answers["generated name"] = client.post(MAPS, {"metadata": {"generateName": "generated-"}})[0]
        text = b"secret-value"
        answers["secret"] = client.post(f"{SPACES}/app/secrets", {"metadata": {"name": "s"}, "type": "Opaque", "data": {"p": base64.b64encode(text).decode()}})[0]
        stored = self.etcdctl("get", "/registry/secrets/app/s", "--print-value-only").stdout
        answers["secret in the store"] = (stored[:22].decode(errors="replace"), text in stored)

    def deletions(self):
        answers, client = self.answers, self.client
        answers["delete with another uid"] = verdict(client.delete(f"{MAPS}/a", {"preconditions": {"uid": "another"}}))[:2]
        answers["delete with another version"] = verdict(client.delete(f"{MAPS}/a", {"preconditions": {"resourceVersion": "1"}}))[:2]
        answers["delete, and again"] = (client.delete(f"{MAPS}/a")[0], verdict(client.delete(f"{MAPS}/a")))
        client.post(MAPS, config_map("kept", finalizers=["test.io/keep"]))
        answers["delete with a finalizer"] = client.delete(f"{MAPS}/kept")[0]
        status, kept = client.get(f"{MAPS}/kept")
        answers["it stays, marked"] = (status, "deletionTimestamp" in kept["metadata"])
        answers["no new finalizer then"] = verdict(client.patch(f"{MAPS}/kept", {"metadata": {"finalizers": ["test.io/keep", "test.io/b"]}}))[:2]
        answers["finalizer taken away"] = (client.patch(f"{MAPS}/kept", {"metadata": {"finalizers": None}})[0], client.get(f"{MAPS}/kept")[0])
        for number in range(50):
            client.post(MAPS, config_map(f"lot-{number}", labels={"lot": str(number % 2)}))
        gone = client.delete(f"{MAPS}?labelSelector=lot=1")[1].get("items", [])
        answers["delete a collection"] = (len(gone), len(client.get(f"{MAPS}?labelSelector=lot")[1]["items"]))

    def contention(self):
        client, outcomes = self.client, collections.Counter()
        client.post(MAPS, config_map("counter", {"n": "0"}))

        def count():
            for _ in range(40):
                read = client.get(f"{MAPS}/counter")[1]
                read["data"]["n"] = str(int(read["data"]["n"]) + 1)
                outcomes[verdict(client.put(f"{MAPS}/counter", read))] += 1

        threads = [threading.Thread(target=count) for _ in range(8)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        self.answers["each update that won counts once"] = int(client.get(f"{MAPS}/counter")[1]["data"]["n"]) == outcomes[(200,)]
        self.answers["what the others are told"] = sorted(outcome for outcome in outcomes if outcome != (200,))
        self.figures["contended updates that won, of 320"] = outcomes[(200,)]

    def custom_resources(self):
        answers, client = self.answers, self.client
        schema = {"type": "object", "properties": {"spec": {"type": "object", "properties": {"size": {"type": "integer", "minimum": 0}}},
                                                   "status": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}}
        answers["define a custom resource"] = client.post("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", {
            "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": "widgets.test.io"},
            "spec": {"group": "test.io", "scope": "Namespaced", "names": {"plural": "widgets", "singular": "widget", "kind": "Widget"},
                     "versions": [{"name": "v1", "served": True, "storage": True, "subresources": {"status": {}}, "schema": {"openAPIV3Schema": schema}}]}})[0]
        deadline = time.monotonic() + 30
        while (status := client.send("GET", WIDGETS)[0]) != 200 and time.monotonic() < deadline:
            time.sleep(0.1)
        answers["it is served"] = status
        watch = client.watch(f"{WIDGETS}?watch=true&resourceVersion={version_of(client.get(WIDGETS)[1])}")
        latencies, versions = [], []
        for number in range(1000):
            started = time.monotonic()
            status, made = client.post(WIDGETS, self.widget(f"w{number:04}", number))
            latencies.append(1000 * (time.monotonic() - started))
            versions.append(version_of(made) if status == 201 else verdict((status, made)))
        self.figures["create a custom resource, p50 and p99, ms"] = f"{percentile(latencies, 0.5):.1f}, {percentile(latencies, 0.99):.1f}"
        answers["1,000 created, versions grow"] = (len(versions), versions == sorted(set(versions)))
        watch.wait(1000)
        told = [(event["type"], event["object"]["metadata"]["name"], version_of(event["object"])) for _, event in watch.events]
        answers["the watch tells of each once and in order"] = told == [("ADDED", f"w{number:04}", version) for number, version in enumerate(versions)]
        watch.close()
        answers["an invalid one"] = verdict(client.post(WIDGETS, self.widget("bad", -1)))[:2]
        answers["status is written by itself"] = [client.patch(f"{WIDGETS}/w0001/status", {"status": {"ok": 1}})[1].get("status"),
                                                  client.patch(f"{WIDGETS}/w0001", {"status": {"ok": 2}})[1].get("status")]

    @staticmethod
    def widget(name, size):
        return {"apiVersion": "test.io/v1", "kind": "Widget", "metadata": {"name": name}, "spec": {"size": size}}

    def pages(self):
        """Pages stay at one revision while others write."""
        names, versions, remaining, token = [], set(), [], ""
        while True:
            status, page = self.client.get(f"{WIDGETS}?limit=97{token}")
            if status != 200:
                names.append(verdict((status, page)))
                break
            names += [item["metadata"]["name"] for item in page["items"]]
            versions.add(page["metadata"]["resourceVersion"])
            remaining.append(page["metadata"].get("remainingItemCount"))
            if len(remaining) == 3:
                self.client.delete(f"{WIDGETS}/w0999")
                self.client.post(WIDGETS, self.widget("w0500a", 1))
            if not page["metadata"].get("continue"):
                break
            token = "&continue=" + page["metadata"]["continue"]
        self.answers["pages"] = (names == [f"w{number:04}" for number in range(1000)], len(versions), remaining)

    def watches(self):
        answers, client = self.answers, self.client
        start = version_of(client.get(MAPS)[1])
        for number in range(5):
            client.post(MAPS, config_map(f"w{number}", labels={"w": "1"}))
        client.patch(f"{MAPS}/w0", {"data": {"n": "1"}})
        client.patch(f"{MAPS}/w1", {"metadata": {"labels": {"w": None}}})
        client.delete(f"{MAPS}/w2")
        for name, query, count in (("from a version", f"&resourceVersion={start}", 8), ("from now", "", 3)):
            watch = client.watch(f"{MAPS}?watch=true&labelSelector=w%3D1{query}")
            watch.wait(count, 10)
            time.sleep(0.3)  # what is too much would come now
            answers[f"watch {name}"] = watch.names() if query else sorted(watch.names())
            watch.close()
        marked = client.watch(f"{MAPS}?watch=true&resourceVersion={start}&allowWatchBookmarks=true&timeoutSeconds=5")
        marked.join(20)
        answers["a bookmark before the end"] = ([event["type"] for _, event in marked.events][-1:], marked.error)
        future = client.watch(f"{MAPS}?watch=true&resourceVersion=999999999&timeoutSeconds=4")
        future.join(20)
        answers["watch from the future"] = future.errors()
        watch = client.watch(f"{MAPS}?watch=true&resourceVersion={version_of(client.get(MAPS)[1])}")
        written = []
        for number in range(100):
            written.append(time.monotonic())
            client.patch(f"{MAPS}/w0", {"data": {"n": f"x{number}"}})
        answers["100 changes, 100 events"] = watch.wait(100) and len(watch.events)
        self.figures["from a write to its event, p50, ms"] = round(percentile([1000 * (event[0] - at) for event, at in zip(watch.events, written)], 0.5), 1)
        watch.close()

    def without_cache(self):
        answers, client, server = self.answers, self.client, self.uncached(6444)
        server.start()
        try:
            other = server.client
            start = version_of(other.get(MAPS)[1])
            watch = other.watch(f"{MAPS}?watch=true&resourceVersion={start}")
            for number in range(30):
                client.post(MAPS, config_map(f"u{number}"))
            client.delete(f"{MAPS}/u3")
            watch.wait(31)
            answers["uncached watch"] = watch.names()
            watch.close()
            watch = other.watch(f"{MAPS}?watch=true&resourceVersion=0")
            watch.wait(10)
            time.sleep(0.5)  # what is too much would come now
            answers["uncached watch from 0"] = sorted(name for name in watch.names() if not name[1].startswith("generated-"))
            watch.close()
            future = other.watch(f"{MAPS}?watch=true&resourceVersion=999999999&timeoutSeconds=4")
            future.join(20)
            answers["uncached watch from the future"] = future.errors()
            answers["a secret through the other server"] = other.get(f"{SPACES}/app/secrets/s")[1].get("data")
            answers["the same list"] = [sorted(item["metadata"]["uid"] for item in asked.get(WIDGETS)[1]["items"]) for asked in (client, other)]
            answers["the same list"] = answers["the same list"][0] == answers["the same list"][1]
        finally:
            server.stop()

    def compaction(self):
        """The API server compacts the store every few seconds here; who holds an old page or version must be told."""
        answers, client = self.answers, self.client
        first = client.get(f"{WIDGETS}?limit=100")[1]
        old = version_of(first)

        def compacted():
            return int(self.etcdctl("get", "compact_rev_key", "--print-value-only").stdout.strip() or 0) > old

        deadline = time.monotonic() + 90
        while not compacted() and time.monotonic() < deadline:
            client.patch(f"{MAPS}/w0", {"data": {"t": str(time.monotonic())}})
            time.sleep(0.5)
        answers["the API server compacted"] = compacted()
        while (said := self.etcdctl("get", "x", "--rev", str(old)).stderr.decode()) == "" and time.monotonic() < deadline:
            time.sleep(0.1)
        answers["what the store says of a compacted revision"] = said.strip()[-70:]
        status, page = client.get(f"{WIDGETS}?limit=100&continue={first['metadata']['continue']}")
        answers["the next page after a compaction"] = (verdict((status, page)), bool(page["metadata"].get("continue")))
        status, page = client.get(f"{WIDGETS}?limit=100&continue={page['metadata'].get('continue', '')}")
        answers["it goes on with the new token"] = (status, page["items"][0]["metadata"]["name"] if status == 200 else page.get("message"))
        answers["list of a compacted version"] = verdict(client.get(f"{WIDGETS}?limit=10&resourceVersionMatch=Exact&resourceVersion={old}"))
        watch = client.watch(f"{SPACES}/app/secrets?watch=true&resourceVersion=1&timeoutSeconds=4")
        watch.join(20)
        answers["watch from a compacted version"] = watch.errors()
        server = self.uncached(6445)
        server.start()
        try:
            watch = server.client.watch(f"{MAPS}?watch=true&resourceVersion={old}&timeoutSeconds=5")
            watch.join(20)
            answers["uncached watch from a compacted version"] = (watch.errors(), watch.error)
        finally:
            server.stop()

    def events_that_expire(self):
        """Kubernetes' events are on leases."""
        client, path = self.client, f"{SPACES}/app/events"
        watch = client.watch(f"{path}?watch=true")
        started = time.monotonic()
        self.answers["events"] = [client.post(path, {"metadata": {"name": f"e{number}", "namespace": "app"}, "reason": "R", "message": "m", "type": "Normal",
                                                     "involvedObject": {"kind": "ConfigMap", "namespace": "app", "name": "w0"}})[0] for number in range(20)]
        self.answers["they are there"] = len(client.get(path)[1]["items"])
        while client.get(path)[1]["items"] and time.monotonic() < started + 90:
            time.sleep(0.2)
        self.figures["events with 15 s to live gone after, s"] = round(time.monotonic() - started, 1)
        watch.wait(40, 10)
        self.answers["added and deleted, as the watch tells"] = sorted(collections.Counter(kind for kind, _ in watch.names()).items())
        watch.close()

    def stalled_store(self):
        """The store stands still: the API server must say so, and recover."""
        for process in self.store.processes.values():
            process.send_signal(signal.SIGSTOP)
            # The signal is sent, and a thread may still be answering.
            while any(state(f"/proc/{process.pid}/task/{thread}/stat") != "T" for thread in os.listdir(f"/proc/{process.pid}/task")):
                time.sleep(0.001)
        self.answers["store stands still: /livez/etcd"] = (said := self.client.text("/livez/etcd"))[0], said[1][:120]
        for process in self.store.processes.values():
            process.send_signal(signal.SIGCONT)
        started = time.monotonic()
        while not self.server.is_ready() and time.monotonic() < started + 60:
            time.sleep(0.1)
        self.figures["ready again after the store was paused, s"] = round(time.monotonic() - started, 1)
        self.answers["and goes on: ready"] = self.server.is_ready()

    def digest(self):
        """A hash over all that clients see."""
        listed = [item for path in (SPACES, "/api/v1/configmaps", "/api/v1/secrets", WIDGETS) for item in self.client.get(path)[1]["items"]]
        text = json.dumps(sorted(listed, key=lambda item: item["metadata"]["uid"]), sort_keys=True)
        return len(listed), hashlib.sha256(text.encode()).hexdigest()

    def restarts(self):
        before = self.digest()
        self.server.stop()
        self.figures["API server ready again after, s"] = round(self.server.start(), 1)
        self.answers["the same after the API server was started again"] = self.digest() == before
        for name in self.store.names:
            self.store.processes[name].terminate()
            self.store.processes[name].wait()
            self.store.start(name)
        self.store.ready()
        deadline = time.monotonic() + 60
        while not self.server.is_ready() and time.monotonic() < deadline:
            time.sleep(0.1)
        self.answers["the same after the store was started again"] = self.digest() == before
        self.answers["and it takes writes"] = self.client.post(MAPS, config_map("after"))[0]

    def metrics(self):
        """What the API server learns of the store by asking it now and then."""
        wanted = ("secrets", "widgets.test.io", "customresourcedefinitions.apiextensions.k8s.io")
        deadline = time.monotonic() + 30
        while True:
            text = self.client.text("/metrics")[1]
            counts = dict(re.findall(r'^etcd_object_counts\{resource="([^"]+)"\} (\S+)', text, re.MULTILINE))
            sizes = [float(size) for size in re.findall(r'^etcd_db_total_size_in_bytes\{endpoint="[^"]*"\} (\S+)', text, re.MULTILINE)]
            if (all(name in counts for name in wanted) and sizes) or time.monotonic() > deadline:
                break
            time.sleep(0.5)
        self.answers["counts of objects"] = {name: counts.get(name) for name in wanted}
        self.answers["sizes of the store are known"] = [size > 100_000 for size in sizes]
