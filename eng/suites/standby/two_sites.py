"""The life of two sites of three members each."""
import base64
import glob
import json
import os
import re
import signal
import subprocess

from harness import wait_for
from harness.api import CallFailed, encode
from harness.sites import Ended, Site
from .load import Load
from .world import World, call, enable_users, put, read, wait_until_following

BULK_MIB = 24


def run(world: World) -> None:
    a, b = world.site("a", 3), world.site("b", 3)
    for member in b.members:
        b.start(member)
    a.start_all()
    b.start_all()
    enable_users(a)
    for number in range(BULK_MIB):
        call(a, "kv/put", {"key": encode(f"bulk/{number}"), "value": base64.b64encode(os.urandom(1 << 20)).decode()})
    lease = call(a, "lease/grant", {"TTL": 3600})["ID"]
    call(a, "kv/put", {"key": encode("app/leased"), "value": encode("held"), "lease": lease})
    # Until it follows, b is a primary of its own.
    load = Load([a])
    try:
        load.start()
        copy_while_leaders_die(world, a, b)
        load.stop()
        load.sites = [b, a]
        load.start()
        use_standby(world, a, b)
        switch_over_and_back(world, a, b, load, lease)
        fail_over(world, a, b, load)
    finally:
        load.stop()


def copy_while_leaders_die(world: World, a: Site, b: Site) -> None:
    b.has_users = True
    leaders = [a.leader(), b.leader()]
    with subprocess.Popen(b.command_line("standby", "follow", f"--source={a.endpoints}"), stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as follow:
        try:
            wait_for("a part of the copy to be loaded", lambda: (b.metric(leaders[1], "etcd_disk_wal_write_bytes_total") or 0) > 1 << 20)
            for leader in leaders:
                leader.kill()
            world.check("both leaders are killed during the copy", b.has_role("copying"))
            survivor = next(member for member in b.members if member.is_running)
            probes = [b.get(survivor, path)[0] for path in ("/livez", "/readyz", "/health")]
            world.check("a member that copies is alive, and neither ready nor healthy", probes == [200, 503, 503] or not b.has_role("copying"), probes)
            a.start_all()
            b.start_all()
            output, error = follow.communicate(timeout=600)
        finally:
            follow.kill()
    world.expect("follow shows progress, and returns when the standby has caught up", Ended(follow.returncode, output, error), 0, "copying: ", "behind")
    world.check_equal("after the copy", b)


def use_standby(world: World, a: Site, b: Site) -> None:
    revision = put(a, "app/hello", "world")
    wait_for("the write at every member", lambda: all((b.metric(member, "etcd_debugging_mvcc_current_revision") or 0) >= revision for member in b.members))
    for member in b.members:
        for concern in ("stale", "bounded:ms=30000"):
            ended = b.veche("get", "app/hello", f"--consistency={concern}", endpoints=member.client_url)
            age = re.search(r"^age-ms: (\d+)$", ended.error, re.M)
            world.check(f"{member.name} of the standby serves a {concern} read with its age", "world" in ended.output and age and int(age[1]) < 30_000, ended)
    request = {"key": encode("app/leased"), "serializable": True}
    world.check("users and roles have arrived", b.call(b.members[0], "kv/range", request, user="app").get("kvs"))
    try:
        refusal = str(b.call(b.members[0], "kv/range", {"key": encode("bulk/0"), "serializable": True, "keys_only": True}, user="app"))
    except CallFailed as failure:
        refusal = failure.reason
    world.check("and their permissions hold", "permission denied" in refusal, refusal)
    world.expect("veche put at the standby says why it is refused", b.veche("put", "k", "v"), 1, "standby")
    world.expect("veche put with both sites moves on", b.veche("put", "k", "v", endpoints=f"{b.endpoints},{a.endpoints}"), 0, "OK")
    for arguments, expected in ((["put", "k", "v"], "OK"), (["get", "app/hello"], "world")):
        tries = [world.etcdctl([b, a], *arguments) for _ in range(6)]
        failed = [str(ended) for ended in tries if ended.status or expected not in ended.output]
        world.check(f"etcdctl {arguments[0]} with both sites moves on to the primary", not failed, failed)
    world.expect("veche status calls the standby healthy, with its lag", b.veche("status"), 0, "3 of 3 healthy", "standby at revision", "behind")
    world.expect("the primary's status names its standby", a.veche("status"), 0, "primary, followed by", b.members[0].client_url)
    world.expect("veche endpoint health passes at the standby", b.veche("endpoint", "health"), 0, "standby")
    world.check("the doctor finds the standby fine", verdict_of_doctor(b) == "fine", verdict_of_doctor(b))
    probes = [b.get(b.members[0], path)[0] for path in ("/livez", "/readyz", "/health", "/readyz/primary")]
    world.check("the standby is alive, ready and healthy, and no primary", probes == [200, 200, 200, 503], probes)


def verdict_of_doctor(site: Site) -> str | None:
    findings = json.loads(site.veche("doctor", "-o", "json").output or "[]")
    return next((finding["verdict"] for finding in findings if finding["subject"] == "standby"), None)


def switch_over_and_back(world: World, a: Site, b: Site, load: Load, lease: str) -> None:
    world.expect("promote --dry-run says what would happen", b.veche("standby", "promote", "--dry-run"), 0, "equal at revision", "nothing was changed")
    aborted = b.veche("standby", "promote", "--timeout=1ms")
    world.expect("a promotion that runs out of time is aborted, and says so", aborted, 1, "aborted", "This cluster is not writable", "run again")
    load.wait_for_writes_at(a)
    wait_until_following(b)

    promoted = b.veche("standby", "promote", "--timeout=30s", "-w", "json")
    world.check("switchover: the standby is promoted", promoted.status == 0 and promoted.json["writable"] == "this", promoted)
    print(f"        writes were paused for {promoted.json.get('pauseMs')} ms", flush=True)
    load.wait_for_writes_at(b)
    world.check("no acknowledged write is lost", not (missing := load.missing_at(b)), missing[:3])
    world.check("the lease has its key", call(b, "lease/timetolive", {"ID": lease, "keys": True}).get("keys") == [encode("app/leased")])
    world.expect("promote can be run again", b.veche("standby", "promote"), 0, "is the primary", "Nothing was changed")
    world.check_equal("the old primary is the standby", a)

    interrupted = interrupt_promotion(a, b)
    world.expect("an interrupted promotion says that the outcome is unknown", interrupted, 3, "unknown", "can be run again")
    wait_for("the attempt to end", lambda: (ended := a.veche("standby", "status", "-w", "json")).output and "takeover" not in ended.json)
    if not a.has_role("primary"):
        wait_until_following(a)
    world.expect("and back: running it again completes it", a.veche("standby", "promote", "--timeout=30s"), 0, "is the primary")
    load.wait_for_writes_at(a)
    world.check("no acknowledged write is lost", not (missing := load.missing_at(a)), missing[:3])
    world.check("one site wrote at a time", load.primaries() == ["a", "b", "a"], load.primaries())
    world.check_equal("after both switchovers", b)


def interrupt_promotion(standby: Site, primary: Site) -> Ended:
    """Ctrl-C while the standby compares itself with a primary that hangs."""
    command = ["env", "--default-signal=INT", *standby.command_line("standby", "promote", "--timeout=30s")]
    standby.cut_from(primary)
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as promote:
        assert promote.stderr
        first = promote.stderr.readline()
        promote.send_signal(signal.SIGINT)
        output, error = promote.communicate(timeout=60)
    standby.network.heal()
    return Ended(promote.returncode, output, first + error)


def fail_over(world: World, a: Site, b: Site, load: Load) -> None:
    world.expect("promote --force warns of a source that is writable", b.veche("standby", "promote", "--force"), 1, "WARNING", "--yes", "nothing was changed")
    shared = put(a, "app/watched", "before")
    wait_for("the write at the standby", lambda: read(b, "app/watched") == "before")
    watch_log = f"{world.logs}/watch.log"
    with open(watch_log, "w") as log:
        command = a.command_line("watch", "app/watched", f"--rev={shared}", endpoints=f"{a.endpoints},{b.endpoints}")
        watcher = subprocess.Popen(command, stdout=log, stderr=log)
    try:
        a.cut_from(b)
        put(a, "app/watched", "only at a")
        load.wait_for_writes_at(a)
        load.stop()
        wait_for("the watcher to see the last write", lambda: "only at a" in text_of(watch_log))
        # The standby is back only after the promotion, so the watcher cannot tell by the standby's lower revision.
        watcher.send_signal(signal.SIGSTOP)
        a.kill_all()
        lose_site(world, b)
        watcher.send_signal(signal.SIGCONT)
        wait_for("the watcher to end", lambda: watcher.poll() is not None)
        world.expect("a watcher notices the failover", Ended(watcher.returncode, text_of(watch_log), ""), 1, "Read the keys again")
    finally:
        watcher.kill()
    world.expect("etcdctl's watch is told to list again", world.etcdctl([b], "watch", "app/watched", f"--rev={shared + 1}"), 5, "compacted")
    lost = load.missing_at(b)
    kept = max(write.revision for write in load.writes if write not in lost)
    world.check("what is lost is the old primary's last writes", lost and all(write.revision > kept for write in lost) and read(b, "app/watched") == "before")
    load.start()
    load.wait_for_writes_at(b)
    old_primary_returns(world, a, b, load, [write.key for write in lost])


def lose_site(world: World, b: Site) -> None:
    wait_for("the standby to notice", lambda: all(b.metric(member, "veche_standby_following") == 0 for member in b.members))
    ended = b.veche("status")
    world.check("a standby without its source is not healthy", ended.status == 1 and "not following" in ended.output and "healthy" not in ended.output, ended)
    world.check("nor by the doctor, or /health", (verdict_of_doctor(b), b.get(b.members[0], "/health")[0]) == ("wrong", 503))
    world.expect("it still serves stale reads", b.veche("get", "app/watched", "--consistency=stale"), 0, "before")
    ended = b.veche("get", "app/watched", "--consistency=bounded:ms=1")
    world.check("and refuses bounded ones", ended.status != 0 and "before" not in ended.output, ended)
    world.expect("a planned promotion is refused", b.veche("standby", "promote"), 1, "This cluster is not writable")
    forced = b.veche("standby", "promote", "--force", "--yes")
    world.expect("failover: promote --force says what may be lost", forced, 0, "At the last contact", "is the primary")


def old_primary_returns(world: World, a: Site, b: Site, load: Load, lost: list[str]) -> None:
    known = len(load.writes)
    world.network.heal()
    a.start_all()
    world.check_equal("the old primary returns, and becomes the standby", a)
    load.wait_for_writes_at(b)
    world.check("it acknowledged no write meanwhile", all(write.site is b for write in load.writes[known:]))
    for member in a.members:
        files = [file for file in glob.glob(f"{member.data_dir}/rollback*/*") if os.path.isfile(file)]
        shown = "".join(subprocess.run([a.program, "rollback", "show", file], capture_output=True, text=True).stdout for file in files)
        absent = [key for key in [*lost, "app/watched"] if not re.search(rf"{key}\b", shown)]
        world.check(f"{member.name} keeps the {len(lost) + 1} lost writes in rollback files", not absent, f"{files} lack {absent[:3]}")
    world.expect("the doctor names the files", a.veche("doctor", "-o", "plain"), 0, "rollback files")
    world.expect("it can take over again", a.veche("standby", "promote", "--timeout=30s"), 0, "is the primary")
    load.wait_for_writes_at(a)
    world.check("and lacks no other write", (missing := [write.key for write in load.missing_at(a)]) == lost, missing[:3])


def text_of(path: str) -> str:
    with open(path) as file:
        return file.read()
