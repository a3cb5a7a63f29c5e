"""A Kubernetes API server that is configured with three etcd members ends up on Veche, and is not touched on the way."""
import time

from harness.api import encode
from suites.kubernetes.api import ApiServer, total, version_of
from suites.kubernetes.part import Part, until
from suites.kubernetes.writers import MAPS, NAMESPACE, Writers
from .world import CLIENT_PORT, PATIENT, World

MAX_PAUSE_SECONDS = 2
STORED = f"/registry/configmaps/{NAMESPACE}"
# Kubernetes' 5 minutes, shortened so that etcd compacts while the standby follows. Progress notifications come as often as kubeadm asks.
COMPACTION, PROGRESS = "--etcd-compaction-interval=20s", "--experimental-watch-progress-notify-interval=5s"


def run(part: Part) -> None:
    world = World(part, "3.5", port=CLIENT_PORT, etcd_flags=[PROGRESS])
    server = ApiServer(part, "apiserver", world.client_urls, COMPACTION, f"--etcd-cafile={world.ca}", f"--etcd-certfile={world.pki}/1.crt",
                       f"--etcd-keyfile={world.pki}/1.key")
    server.start()
    writers = Writers(server.client)
    writers.await_more()
    before = server.client.text("/metrics")[1]

    world.insert_gateways()
    writers.await_more()
    world.follow().require()

    def compact_revision() -> int:
        return int(world.call(world.veche_urls[0], "maintenance/hashkv", {})["compact_revision"])
    until("the standby to follow a compaction", lambda: compact_revision() > 0, 1)
    part.succeeds("--dry-run finds no obstacle", world.standby("promote", "--dry-run"))

    # etcd can drop a write when its leader restarts, and reports that only seconds later.
    writers.await_more()
    failures, since = errors(server), time.monotonic()
    reply = world.promote(PATIENT)
    if reply["outcome"] != "promoted":
        raise RuntimeError(reply["message"])
    writers.await_more()
    pause = writers.longest_pause(since)
    part.check(f"writes pause for less than {MAX_PAUSE_SECONDS} s", pause < MAX_PAUSE_SECONDS, f"{pause:.2f} s between two acknowledged writes")
    part.check("no write fails during the cutover", errors(server) == failures)
    world.retire_etcd()
    compacted = compact_revision()
    until("the API server to compact Veche", lambda: compact_revision() > compacted, 1)
    writers.await_more()
    writers.stop()

    after = server.client.text("/metrics")[1]
    part.check("the API server was not restarted, and is ready", server.is_ready() and
               total(before, "process_start_time_seconds") == total(after, "process_start_time_seconds") > 0)
    lists = [total(metrics, "apiserver_watch_cache_initializations_total") for metrics in (before, after)]
    part.check("none of its watch caches lists again", lists[0] == lists[1] > 0, f"{lists[0]:.0f} lists before, {lists[1] - lists[0]:.0f} since")
    stored = {item["metadata"]["name"]: version_of(item) for item in server.client.items(MAPS)}
    keys = world.call(world.veche_urls[0], "kv/range", {"key": encode(f"{STORED}/"), "range_end": encode(f"{STORED}0")})
    part.check("each acknowledged write is at Veche with its resource version",
               writers.acknowledged.items() <= stored.items() and sorted(stored.values()) == sorted(int(kv["mod_revision"]) for kv in keys["kvs"]),
               f"{len(writers.acknowledged)} writes")
    versions = [version for _, version in writers.watched]
    part.check("an informer lists once, and sees each write once and in order",
               writers.lists == 1 and versions == sorted(set(versions)) and writers.listed | dict(writers.watched) == stored)


def errors(server: ApiServer) -> float:
    metrics = server.client.text("/metrics")[1]
    return total(metrics, "apiserver_request_total", verb="POST", resource="configmaps") - total(
        metrics, "apiserver_request_total", verb="POST", resource="configmaps", code="201")
