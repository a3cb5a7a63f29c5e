"""PostgreSQL under Patroni, which speaks JSON to an etcd 3.4 with users and finds the members by their list, moves without a change of its settings."""
import json
import os
import time
from pathlib import Path

from harness.api import PASSWORD, Json, decode, encode
from suites.kubernetes.part import Part, until
from suites.patroni.command import Node, Observer, Writer
from .world import CLIENT_PORT, PATIENT, World

# Patroni's default. A leader lock that is not renewed for so long is lost.
TTL = 30


def run(part: Part) -> None:
    world = World(part, "3.4", port=CLIENT_PORT)
    world.add_users()
    os.chmod(part.home, 0o755)
    os.chmod(world.pki / "client.key", 0o644)
    nodes = [Node(number, part.home, part.logs, [url.removeprefix("https://") for url in world.client_urls]) for number in (1, 2, 3)]
    for node in nodes:
        settings = json.loads(Path(node.configuration).read_text())
        settings["namespace"] = "/"
        settings["bootstrap"]["dcs"] |= {"ttl": TTL, "loop_wait": 3, "retry_timeout": 10}
        settings["etcd3"] |= {"protocol": "https", "cacert": world.ca, "cert": f"{world.pki}/client.crt", "key": f"{world.pki}/client.key",
                              "username": "root", "password": PASSWORD}
        Path(node.configuration).write_text(json.dumps(settings))
        node.start()

    def stored(url: str, name: str) -> Json:
        return dict(next(iter(world.call(url, "kv/range", {"key": encode(f"/veche/{name}")}).get("kvs", [])), {}))
    until("a synchronous replica", lambda: json.loads(decode(stored(world.etcd.urls[0], "sync").get("value", encode("{}")))).get("sync_standby"))
    lock = stored(world.etcd.urls[0], "leader")
    primary = next(node for node in nodes if node.name == decode(lock["value"]))

    def query(text: str) -> list[str]:
        return part.run(["psql", "-h", "127.0.0.1", "-p", str(primary.port), "-U", "postgres", "-Atc", text]).require().split()
    query("CREATE TABLE acknowledged (id bigint PRIMARY KEY, at timestamptz NOT NULL)")
    writer, observers = Writer(1, nodes), [Observer(node) for node in nodes]
    for thread in (writer, *observers):
        thread.start()
    until("writes", lambda: len(writer.acks) > 20)

    # An etcd 3.4 that shuts down answers with an error on which Patroni demotes its primary. The copy and the cutover run unpaused.
    part.run(["patronictl", "-c", primary.configuration, "pause", "--wait"]).require()
    world.insert_gateways()
    part.run(["patronictl", "-c", primary.configuration, "resume", "--wait"]).require()
    world.follow().require()
    reply = world.promote(PATIENT)
    if reply["outcome"] != "promoted":
        raise RuntimeError(reply["message"])
    promoted = time.monotonic()
    world.retire_etcd()
    until("the lock's TTL to pass", lambda: time.monotonic() > promoted + TTL + 5)
    writer.stopped.set()
    writer.join()

    part.check(f"{TTL + 5} s after the cutover the leader lock has its revision and its lease", stored(world.veche_urls[0], "leader") == lock)
    timelines = {node.name: {sample.timeline for sample in list(observer.samples)} for node, observer in zip(nodes, observers)}
    part.check("the primary stays the primary on timeline 1, and the replicas replicas",
               timelines == {node.name: {1 if node is primary else None} for node in nodes}, f"{sum(observer.answers for observer in observers)} samples")
    part.check("no insert fails or is lost", not writer.unknown and {str(ack.id) for ack in writer.acks} == set(query("SELECT id FROM acknowledged")),
               f"{len(writer.acks)} inserts")

    # A Patroni 3.0 that starts asks for the members before it logs in, which Veche refuses, as etcd 3.5.30 does.
    settings["etcd3"]["use_proxies"] = True
    Path(part.home, "ctl.json").write_text(json.dumps(settings))
    listing = part.run(["patronictl", "-c", "ctl.json", "list", "-f", "json"]).require()
    part.check("patronictl, with use_proxies, lists a leader and two replicas",
               sorted(row["Role"] for row in json.loads(listing)) == ["Leader", "Replica", "Sync Standby"])
