"""What people do with Kubernetes, step by step, on etcd and on Veche. Every answer must be the same on both."""
import base64, collections, hashlib, json, os, signal, subprocess, threading
from concurrent.futures import ThreadPoolExecutor

from .api import ApiServer, config_map, make_pki, total, verdict, version_of
from .part import until
from .stores import running

SPACES = "/api/v1/namespaces"
MAPS = f"{SPACES}/app/configmaps"
EVENTS = f"{SPACES}/app/events"
WIDGETS = "/apis/test.io/v1/namespaces/app/widgets"


def state(path):
    """One letter for what a thread does; T when it is stopped."""
    with open(path) as file:
        return file.read().rsplit(")", 1)[1].split()[0]


class Answers:
    """Nothing is compacted and no event expires before the API server is restarted, so that no answer depends on how long a step takes."""

    def __init__(self, part, name, store, port):
        self.name, self.store, self.answers, self.first_page = name, store, {}, None
        self.urls = list(store.client.values())
        self.server = ApiServer(part, f"{name}-apiserver", self.urls, "--etcd-compaction-interval=0", port=port)
        # Another API server at the same store, which asks it each time.
        self.uncached = ApiServer(part, f"{name}-uncached", self.urls, "--watch-cache=false", "--etcd-compaction-interval=0", "--endpoint-reconciler-type=none", port=port + 1)
        self.client = self.server.client

    def all(self):
        self.server.start()
        for step in (self.health, self.writes, self.deletions, self.contention, self.custom_resources, self.pages, self.watches, self.without_cache,
                     self.events_that_stay, self.restart, self.events_that_expire, self.compaction, self.stalled_store, self.restarted_store, self.metrics):
            print(f"        {self.name}: {step.__name__.replace('_', ' ')}\n", end="", flush=True)
            step()
        self.server.kill()
        return self.answers

    def marked(self, watch, marker, **metadata):
        """What a watch reports before a write that is made now."""
        self.client.create(MAPS, config_map(marker, **metadata))
        until("the watch to reach its marker", lambda: ("ADDED", marker) in watch.names() or not watch.is_alive(), 0.02)
        watch.close()
        self.client.delete(f"{MAPS}/{marker}")
        return [name for name in watch.names() if name[1] != marker]

    def etcdctl(self, *arguments):
        return subprocess.run(["etcdctl", "--endpoints", self.urls[0], "--dial-timeout=5m", "--command-timeout=5m", *arguments], capture_output=True, env={"ETCDCTL_API": "3", "PATH": "/usr/bin:/bin"})

    def health(self):
        for path in ("/readyz", "/livez", "/healthz", "/readyz/etcd", "/livez/etcd", "/healthz/etcd", "/readyz?verbose"):
            self.answers[f"health {path}"] = until(f"{path} to pass", lambda: (answer := self.client.text(path))[0] == 200 and answer)

        def statuses():
            listed = {item["metadata"]["name"]: item["conditions"][0] for item in self.client.items("/api/v1/componentstatuses") if item["metadata"]["name"].startswith("etcd")}
            return all(condition["status"] == "True" for condition in listed.values()) and listed
        self.answers["component statuses"] = until("healthy component statuses", statuses)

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

    def custom_resources(self):
        answers, client = self.answers, self.client
        schema = {"type": "object", "properties": {"spec": {"type": "object", "properties": {"size": {"type": "integer", "minimum": 0}}},
                                                   "status": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}}
        answers["define a custom resource"] = client.post("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", {
            "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": "widgets.test.io"},
            "spec": {"group": "test.io", "scope": "Namespaced", "names": {"plural": "widgets", "singular": "widget", "kind": "Widget"},
                     "versions": [{"name": "v1", "served": True, "storage": True, "subresources": {"status": {}}, "schema": {"openAPIV3Schema": schema}}]}})[0]
        answers["it is served"] = client.items(WIDGETS)
        watch = client.watch(f"{WIDGETS}?watch=true&resourceVersion={version_of(client.get(WIDGETS)[1])}")
        versions = [version_of(client.create(WIDGETS, self.widget(f"w{number:04}", number))) for number in range(1000)]
        answers["1,000 created, versions grow"] = (len(versions), versions == sorted(set(versions)))
        watch.wait(1000)
        told = [(event["type"], event["object"]["metadata"]["name"], version_of(event["object"])) for event in watch.events]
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
        watch = client.watch(f"{MAPS}?watch=true&labelSelector=w%3D1&resourceVersion={start}")
        answers["watch from a version"] = self.marked(watch, "marker1", labels={"w": "1"})
        watch = client.watch(f"{MAPS}?watch=true&labelSelector=w%3D1")
        watch.wait(3)
        answers["watch from now"] = sorted(self.marked(watch, "marker2", labels={"w": "1"}))

        def ends_with_a_bookmark():
            """The API server sends it 2 s before the end, which it can miss on a busy machine."""
            watch = client.watch(f"{MAPS}?watch=true&resourceVersion={start}&allowWatchBookmarks=true&timeoutSeconds=4")
            watch.join()
            return not watch.error and [event["type"] for event in watch.events][-1:] == ["BOOKMARK"]
        answers["a bookmark before the end"] = until("a bookmark", ends_with_a_bookmark)
        future = client.watch(f"{MAPS}?watch=true&resourceVersion=999999999&timeoutSeconds=2")
        future.join()
        answers["watch from the future"] = future.errors()
        watch = client.watch(f"{MAPS}?watch=true&resourceVersion={version_of(client.get(MAPS)[1])}")
        for number in range(100):
            client.patch(f"{MAPS}/w0", {"data": {"n": f"x{number}"}})
        answers["100 changes, 100 events"] = len(self.marked(watch, "marker3"))

    def without_cache(self):
        answers, client, other = self.answers, self.client, self.uncached.client
        self.uncached.start()
        watch = other.watch(f"{MAPS}?watch=true&resourceVersion={version_of(other.get(MAPS)[1])}")
        for number in range(30):
            client.post(MAPS, config_map(f"u{number}"))
        client.delete(f"{MAPS}/u3")
        answers["uncached watch"] = self.marked(watch, "marker4")
        watch = other.watch(f"{MAPS}?watch=true&resourceVersion=0")
        watch.wait(1)
        answers["uncached watch from 0"] = sorted(name for name in self.marked(watch, "marker5") if not name[1].startswith("generated-"))
        future = other.watch(f"{MAPS}?watch=true&resourceVersion=999999999&timeoutSeconds=2")
        future.join()
        answers["uncached watch from the future"] = future.errors()
        answers["a secret through the other server"] = other.get(f"{SPACES}/app/secrets/s")[1].get("data")
        cached, uncached = [sorted(item["metadata"]["uid"] for item in asked.items(WIDGETS)) for asked in (client, other)]
        answers["the same list"] = cached == uncached

    def create_events(self, prefix):
        """Kubernetes' events are on leases."""
        return [self.client.post(EVENTS, {"metadata": {"name": f"{prefix}{number}", "namespace": "app"}, "reason": "R", "message": "m", "type": "Normal",
                                          "involvedObject": {"kind": "ConfigMap", "namespace": "app", "name": "w0"}})[0] for number in range(20)]

    def events_that_stay(self):
        self.answers["events"] = self.create_events("stays")
        self.answers["they are there"] = len(self.client.items(EVENTS))

    def restart(self):
        before = self.digest()
        self.first_page = self.client.get(f"{WIDGETS}?limit=100")[1]
        self.server.kill()
        self.server.options = ["--etcd-compaction-interval=2s", "--event-ttl=3s", "--etcd-count-metric-poll-period=5s"]
        self.server.start()
        self.answers["the same after the API server was started again"] = self.digest() == before

    def events_that_expire(self):
        # Events have no cache, so a watch that starts at a revision would race with the compaction.
        watch = self.client.watch(f"{EVENTS}?watch=true")
        watch.wait(20)
        self.create_events("expires")
        until("the events to expire", lambda: len(self.client.items(EVENTS)) == 20)
        watch.wait(60)
        watch.close()
        self.answers["added and deleted, as the watch tells"] = sorted(collections.Counter((kind, name.rstrip("0123456789")) for kind, name in watch.names()).items())

    def compaction(self):
        """A client that holds a page or a version from before a compaction must be told."""
        answers, client, old = self.answers, self.client, version_of(self.first_page)
        answers["the API server compacted"] = until("a compaction", lambda: int(self.etcdctl("get", "compact_rev_key", "--print-value-only").stdout.strip() or 0) > old + 1)
        answers["what the store says of a compacted revision"] = until(
            "the store to refuse the revision", lambda: "compacted" in (said := self.etcdctl("get", "x", "--rev", str(old + 1)).stderr.decode()) and said.strip()[-70:])
        status, page = client.get(f"{WIDGETS}?limit=100&continue={self.first_page['metadata']['continue']}")
        answers["the next page after a compaction"] = (verdict((status, page)), bool(page["metadata"].get("continue")))
        status, page = client.get(f"{WIDGETS}?limit=100&continue={page['metadata'].get('continue', '')}")
        answers["it goes on with the new token"] = (status, page["items"][0]["metadata"]["name"] if status == 200 else page.get("message"))
        answers["list of a compacted version"] = verdict(client.get(f"{WIDGETS}?limit=10&resourceVersionMatch=Exact&resourceVersion={old}"))
        for name, watch in (("watch", client.watch(f"{SPACES}/app/secrets?watch=true&resourceVersion=1")),
                            ("uncached watch", self.uncached.client.watch(f"{MAPS}?watch=true&resourceVersion={old}"))):
            watch.join()
            answers[f"{name} from a compacted version"] = (watch.errors(), watch.error)
        self.uncached.kill()

    def stalled_store(self):
        """The store stands still: the API server must say so, and recover."""
        for process in self.store.processes.values():
            process.send_signal(signal.SIGSTOP)
            # The signal is sent, and a thread may still be answering.
            until("the store to stop", lambda: all(state(f"/proc/{process.pid}/task/{thread}/stat") == "T" for thread in os.listdir(f"/proc/{process.pid}/task")), 0.01)
        # The text says which of the API server's deadlines passed first.
        self.answers["store stands still: /livez/etcd"] = until("/livez/etcd to fail", lambda: (status := self.client.text("/livez/etcd")[0]) != 200 and status)
        for process in self.store.processes.values():
            process.send_signal(signal.SIGCONT)
        self.answers["and goes on: ready"] = until("the API server to be ready", self.server.is_ready)

    def digest(self):
        """A hash over all that clients see."""
        listed = [item for path in (SPACES, "/api/v1/configmaps", "/api/v1/secrets", WIDGETS) for item in self.client.items(path)]
        text = json.dumps(sorted(listed, key=lambda item: item["metadata"]["uid"]), sort_keys=True)
        return len(listed), hashlib.sha256(text.encode()).hexdigest()

    def restarted_store(self):
        before = self.digest()
        for name in self.store.names:
            self.store.processes[name].terminate()
            self.store.processes[name].wait()
            self.store.start(name)
        until("the store and the API server to be ready", lambda: self.store.ready()[0] and self.server.is_ready())
        self.answers["the same after the store was started again"] = self.digest() == before
        self.answers["and it takes writes"] = self.client.post(MAPS, config_map("after"))[0]

    def metrics(self):
        """What the API server learns of the store by asking it now and then."""
        def found():
            text = self.client.text("/metrics")[1]
            counts = {name: total(text, "apiserver_storage_objects", resource=name) for name in ("secrets", "widgets.test.io", "customresourcedefinitions.apiextensions.k8s.io")}
            size = total(text, "apiserver_storage_size_bytes")
            return min(*counts.values(), size) > 0 and (counts, size > 100_000)
        self.answers["counts of objects"], self.answers["the size of the store is known"] = until("the counts and the size", found)


def collect(part, kind, members, port_offset):
    with running(part, kind, members, 2379 + port_offset) as store:
        answers = Answers(part, f"{kind}{members}", store, 6443 + port_offset).all()
    with open(f"{part.logs}/{kind}{members}.json", "w") as file:
        json.dump(answers, file, indent=1)
    return answers


def run(part):
    make_pki(part)
    part.report += ["Writes, conflicts, deletions, custom resources, pages, watches with and without the cache, expiring events, compaction, a frozen store, and "
                    "restarts of store and API server. Revisions are left out of the comparison.", "", "| members | answers | the same |", "|---:|---:|---:|"]
    sizes = (1,) if part.is_short else (1, 3)
    # Side by side: much of a run is waiting.
    with ThreadPoolExecutor() as pool:
        runs = {(kind, members): pool.submit(collect, part, kind, members, 100 * members + offset) for members in sizes for kind, offset in (("etcd", 0), ("Veche", 50))}
    for members in sizes:
        etcd, veche = runs["etcd", members].result(), runs["Veche", members].result()
        for name in etcd:
            same = etcd[name] == veche[name]
            part.check(f"{members} member{'s' * (members > 1)}: {name}", same, "" if same else f"etcd {str(etcd[name])[:300]}, Veche {str(veche[name])[:300]}")
        part.report.append(f"| {members} | {len(etcd)} | {sum(etcd[name] == veche[name] for name in etcd)} |")
