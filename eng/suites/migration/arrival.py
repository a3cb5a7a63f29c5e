"""The whole runbook on an etcd with users: the copy through the death of both leaders, the cutover under load, what has arrived, and the way back."""
import json
import signal
import subprocess
import time
from contextlib import closing

from harness import etcd35
from harness.api import ALL_KEYS, PASSWORD, CallFailed, Json, decode, encode
from harness.cluster import Member
from suites.kubernetes.part import Part, until
from .traffic import Traffic
from .world import CALL_SECONDS, MOVED_PORT, PATIENT, Etcd, World

# Enough that the copy takes many commands.
BULK_TRANSACTIONS, BULK_KEYS, BULK_BYTES = 60, 100, 4000
LEASE_SECONDS = 20


def run(part: Part, version: str) -> None:
    world = World(part, version)
    source = world.etcd.urls[0]
    compacted = fill(world)
    world.add_users()
    world.insert_gateways()
    traffic = Traffic(world)
    traffic.await_more()
    copy_through_deaths(world, traffic)

    # What only a new snapshot shows, and a revision that is larger than a command.
    world.call(source, "auth/user/add", {"name": "late", "password": "first"})
    world.call(source, "auth/user/changepw", {"name": "late", "password": PASSWORD})
    world.call(source, "auth/user/grant", {"user": "late", "role": "app"})
    for number in range(4):
        world.call(source, "kv/txn", {"success": [{"request_put": {"key": encode(f"long/{number}/{key}/{'k' * 8000}")}} for key in range(100)]})
    world.call(source, "kv/deleterange", {"key": encode("long/"), "range_end": encode("long0")})
    lease = world.call(source, "lease/grant", {"TTL": LEASE_SECONDS}, "app")["ID"]
    world.call(source, "kv/put", {"key": encode("app/alive"), "lease": lease}, "app")
    world.call(source, "lease/revoke", {"ID": 1001})
    etcdctl = [f"{etcd35.programs()[0]}/etcdctl", f"--endpoints={','.join(world.client_urls)}", "--dial-timeout=60s"]
    keeper = part.spawn("keep-alive", [*etcdctl, *world.tls_flags(), f"--user=app:{PASSWORD}", "lease", "keep-alive", f"{int(lease):x}"])
    with open(f"{part.home}/events", "wb") as events:
        watcher = subprocess.Popen([*etcdctl, *world.tls_flags("users/reader"), "watch", "--prefix", "app/w", f"--rev={compacted}", "-w", "json"],
                                   stdout=events)
    until("the watch and the keep-alives to begin", lambda: watched(part) and "keepalived" in part.log_of("keep-alive"))
    could_renew = part.run([*etcdctl, *world.tls_flags("users/reader"), "lease", "keep-alive", "--once", f"{1002:x}"]).ok
    verdict = world.status("--verify")
    part.check("'status --verify' finds equal hashes under load", verdict.get("comparison", {}).get("equal"), "" if "comparison" in verdict else verdict)
    dry = world.promote("--dry-run")
    part.check("--dry-run finds no obstacle, and changes nothing",
               dry["outcome"] == "dry-run" and not dry["warnings"] and world.takes_puts(source), "" if dry["outcome"] == "dry-run" else dry["message"])

    traffic.await_more()
    failures, since = len(traffic.failures), time.monotonic()
    reply = world.promote(PATIENT)
    if reply["outcome"] != "promoted":
        raise RuntimeError(reply["message"])
    traffic.await_more()
    part.check("no write fails during the cutover", len(traffic.failures) == failures,
               ", ".join(traffic.failures[failures:]) or f"the longest pause of a writer is {traffic.longest_pause(since):.2f} s")
    traffic.stop()
    target = world.veche_urls[0]
    part.check("Veche takes puts, and etcd refuses them", world.takes_puts(target) and not world.takes_puts(source))
    part.check("no acknowledged write is lost", not traffic.lost(target), f"{len(traffic.put) + len(traffic.deleted)} writes")
    part.check("etcd refuses deletions too", world.etcd_refuses_deletions())
    for alarm in world.call(source, "maintenance/alarm", {"action": "GET"})["alarms"]:
        if alarm["alarm"] == "CORRUPT":
            world.call(source, "maintenance/alarm", {**alarm, "action": "DEACTIVATE"})
    compare(world, compacted)

    last = int(world.call(world.client_urls[0], "kv/put", {"key": encode("app/w-last")}, "late")["header"]["revision"])
    part.check("a password that was changed after the copy works", last > world.revision(source))
    until("the watch to reach the last write", lambda: watcher.poll() is not None or watched(part)[-1][0] == last)
    expected = [(int(event["kv"]["mod_revision"]), decode(event["kv"]["key"])) for event in history(world, target, compacted, last)]
    part.check("etcdctl's watch, as a user known by certificate, has each event once and in order",
               watched(part) == [pair for pair in expected if pair[1].startswith("app/w")])
    renewals = part.log_of("keep-alive").count("keepalived")
    until("two more keep-alives", lambda: keeper.poll() is not None or part.log_of("keep-alive").count("keepalived") >= renewals + 2)
    part.check("etcdctl's keep-alives go on", keeper.poll() is None and world.call(target, "kv/range", {"key": encode("app/alive")}).get("kvs"))
    renewed = [part.run([*etcdctl, *world.tls_flags("users/reader"), "lease", "keep-alive", "--once", f"{1002:x}"]).ok, could_renew]
    part.check("a user who may not write a lease's keys renews it exactly if etcd allowed that", renewed == [version == "3.4"] * 2)
    part.check("permissions hold at Veche", "permission denied" in refusal(world, world.client_urls[0], "app"))

    world.retire_etcd()
    machine = next(iter(world.gateways))
    world.stop_gateway(machine)
    world.start_gateway(machine)
    part.check("a gateway that restarts after etcd is gone sends clients to Veche", world.takes_puts(world.client_urls[0]))
    go_back(world, version, traffic)


def fill(world: World) -> int:
    """Keys with a history, leases with and without keys, and a compaction, whose revision it returns."""
    with closing(world.connect(world.etcd.urls[0])) as connection:
        def call(path: str, request: Json) -> int:
            return int(connection.call(path, request, CALL_SECONDS)["header"]["revision"])
        for lease in (1001, 1002, 1003):
            call("lease/grant", {"ID": lease, "TTL": 3 * lease})
        for number in range(30):
            call("kv/put", {"key": encode(f"old/{number % 7}"), "value": encode(str(number)), "lease": (0, 1001, 1002)[number % 3]})
        for number in range(BULK_TRANSACTIONS):
            puts = [{"key": encode(f"bulk/{number}/{key}"), "value": encode("v" * BULK_BYTES)} for key in range(BULK_KEYS)]
            compacted = call("kv/txn", {"success": [{"request_put": put} for put in puts]})
        call("kv/compaction", {"revision": compacted, "physical": True})
        call("kv/deleterange", {"key": encode("old/3")})
        return compacted


def veche_leader(world: World) -> Member:
    return until("a leader of Veche", lambda: next((member for member in world.veche.members if member.is_running and world.leads(member.client_url)), None))


def copy_through_deaths(world: World, traffic: Traffic) -> None:
    leader, etcd_leader = veche_leader(world), world.etcd.leader()
    command = world.part.spawn("follow", world.command("standby", "follow", f"--source={','.join(world.etcd.urls)}", "--no-wait"))

    def is_copying() -> bool:
        try:
            world.call(leader.client_url, "kv/range", {"key": "AA==", "serializable": True})
            return False
        except CallFailed as failure:
            return "copy" in failure.reason
    until("the copy to begin", lambda: command.poll() or is_copying(), 0.01)
    leader.kill()
    world.etcd.stop(etcd_leader)
    other = next(member for member in world.veche.members if member is not leader)
    unfinished = "copy" in refusal(world, other.client_url, "root")
    world.veche.start(leader)
    world.etcd.start(etcd_leader)
    world.etcd.await_healthy()
    world.await_caught_up()
    world.part.check("the copy completes although both leaders are killed during it", unfinished, "" if unfinished else "it was complete before")

    for machine in list(world.etcd.ports):
        world.etcd.stop(machine)
        traffic.await_more()
        world.etcd.start(machine)
        world.etcd.await_healthy()
    world.await_caught_up()
    world.part.check("the standby follows while each member of etcd is killed in turn", until("it to follow", lambda: world.status()["following"]))


def refusal(world: World, url: str, user: str) -> str:
    """Why a read outside app/ is refused; empty when it is not."""
    try:
        world.call(url, "kv/range", {"key": encode("old/1"), "serializable": True}, user)
        return ""
    except CallFailed as failure:
        return failure.reason


def watched(part: Part) -> list[tuple[int, str]]:
    with open(f"{part.home}/events") as lines:
        events = [event for line in lines if line.endswith("\n") for event in json.loads(line)["Events"]]
    return [(event["kv"]["mod_revision"], decode(event["kv"]["key"])) for event in events]


def history(world: World, url: str, after: int, last: int) -> list[Json]:
    events: list[Json] = []
    with closing(world.connect(url)) as connection:
        connection.call("kv/range", {"key": "AA=="}, CALL_SECONDS)  # logs in
        for answer in connection.stream("watch", {"create_request": {**ALL_KEYS, "start_revision": after + 1}}, CALL_SECONDS):
            events += answer.get("events", [])
            if events and int(events[-1]["kv"]["mod_revision"]) >= last:
                break
    return [event for event in events if int(event["kv"]["mod_revision"]) <= last]


def without_header(answer: Json) -> Json:
    return {name: value for name, value in answer.items() if name != "header"}


def leases(world: World, url: str) -> dict[str, tuple[str, list[str]]]:
    answers = [world.call(url, "lease/timetolive", {"ID": lease["ID"], "keys": True}) for lease in world.call(url, "lease/leases", {})["leases"]]
    return {answer["ID"]: (answer["grantedTTL"], sorted(answer.get("keys", []))) for answer in answers}


def users(world: World, url: str) -> list[Json]:
    return [{"name": name, **without_header(world.call(url, f"auth/{kind}/get", {field: name}))}
            for kind, field in (("user", "name"), ("role", "role")) for name in world.call(url, f"auth/{kind}/list", {})[f"{kind}s"]]


def compare(world: World, compacted: int) -> None:
    """By what each cluster answers, up to etcd's last put. Its leases expire from now on."""
    part, both = world.part, (world.etcd.urls[0], world.veche_urls[0])
    fork = max(int(kv["mod_revision"]) for kv in world.call(both[0], "kv/range", {**ALL_KEYS, "keys_only": True})["kvs"])
    theirs, ours = (leases(world, url) for url in both)
    part.check("leases have their ids, TTLs and keys", theirs == ours and "1001" not in ours and "1003" in ours)
    keys = [world.call(url, "kv/range", {**ALL_KEYS, "revision": fork})["kvs"] for url in both]
    part.check("keys have their values, revisions, versions and leases", keys[0] == keys[1])
    events = [history(world, url, compacted, fork) for url in both]
    part.check("the history since the compaction is the same", events[0] == events[1])
    part.check("users and roles are the same", users(world, both[0]) == users(world, both[1]))


def go_back(world: World, version: str, traffic: Traffic) -> None:
    part, snapshot = world.part, f"{world.part.home}/back.db"
    world.standby("fence").require()
    part.check("the way back: a fenced Veche refuses puts", not world.takes_puts(world.veche_urls[0]))
    revision = world.revision(world.veche_urls[0])
    one_member = [word.split(",")[0] if word.startswith("--endpoints") else word for word in world.command("snapshot", "save", snapshot)]
    part.run(one_member).require()
    world.etcd = Etcd(world, "restored", version, list(world.etcd.ports), MOVED_PORT)
    for machine in world.etcd.ports:
        part.run([f"{etcd35.programs()[0]}/etcdutl", "snapshot", "restore", snapshot, *world.etcd.identity(machine)]).require()
        world.stop_gateway(machine, signal.SIGTERM)
        world.etcd.ports[machine] = 2379
    world.etcd.start_all()
    url = world.client_urls[0]
    part.check("the way back: the restored etcd has the revision, the writes, the leases and the users, and takes puts",
               world.revision(url) == revision and not traffic.lost(url) and "1003" in leases(world, url) and "permission denied" in refusal(world, url, "late")
               and world.takes_puts(url))
