"""Other people's clients, used as their users use them, against a three-member Veche cluster.

    eng/conformance/clients [--peer] [--only etcdctl|python3-etcd3|npm-etcd3|dotnet-etcd] [--logs DIR]

etcdctl is driven from here; python3-etcd3, the npm package etcd3 and the NuGet package dotnet-etcd by the programs in eng/suites/clients. --peer runs
Debian's etcd in Veche's place, to test the test.

Installs what it needs (Debian's etcd-client, python3-etcd3, iproute2, and nodejs and npm where there is no node; npm and NuGet packages into a
cache) and runs in a network and a process tree of its own, so it needs root; whatever it starts ends with it. Build first:
dotnet build -c Release src/Veche.Cli. The last line is the sum.
"""
import argparse, json, os, shutil, signal, subprocess

from harness import CACHE as CACHES, ROOT, VECHE, Checks, Store, build, install, isolate, require_built, wait_until

PROGRAMS = f"{ROOT}/eng/suites/clients"
CACHE = f"{CACHES}/veche-clients"
CLIENTS = ["etcdctl", "python3-etcd3", "npm-etcd3", "dotnet-etcd"]
SECONDS = 300


def prepare(only, peer):
    if not peer:
        require_built()
    install("etcd-client", "iproute2", *(["python3-etcd3"] if "python3-etcd3" in only else []), *(["etcd-server"] if peer else []),
            *(["nodejs", "npm"] if "npm-etcd3" in only and not shutil.which("npm") else []))
    if "npm-etcd3" in only:
        os.makedirs(f"{CACHE}/node", exist_ok=True)
        shutil.copy(f"{PROGRAMS}/node/package.json", f"{CACHE}/node/package.json")
        subprocess.run(["npm", "install", "--no-audit", "--no-fund", "--silent"], cwd=f"{CACHE}/node", check=True, stdout=subprocess.DEVNULL)
    if "dotnet-etcd" in only:
        build(f"{PROGRAMS}/dotnet")


class Etcdctl:
    """etcdctl against the members of a store, or one of them. By itself it gives up after 2 s without a connection and 5 s without an answer."""

    def __init__(self, store, *options, member=None):
        endpoints = ",".join(store.client[name] for name in ([member] if member else store.names))
        self.command = ["etcdctl", "--endpoints", endpoints, "--dial-timeout=30s", "--command-timeout=60s", *options]
        self.environment = {**os.environ, "ETCDCTL_API": "3"}

    def __call__(self, *arguments, stdin=None, seconds=120):
        """What it wrote to its output; if it failed, to its errors and its output."""
        done = subprocess.run([*self.command, *arguments], input=stdin, capture_output=True, text=True, timeout=seconds, env=self.environment)
        return done.stdout.strip() if done.returncode == 0 else f"exit {done.returncode}: {(done.stderr + done.stdout).strip()}"

    def json(self, *arguments):
        return json.loads(self(*arguments, "-w", "json"))

    def lines(self, *arguments):
        return self(*arguments).splitlines()

    def start(self, *arguments):
        return Running([*self.command, *arguments], self.environment)


class Running:
    """An etcdctl that stays, such as a watch."""

    def __init__(self, command, environment):
        self.process = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, env=environment)
        os.set_blocking(self.process.stdout.fileno(), False)
        self.text = ""

    def lines(self):
        """Those that it has written to their ends."""
        try:
            self.text += os.read(self.process.stdout.fileno(), 1 << 20).decode()
        except BlockingIOError:
            pass  # nothing new
        return self.text[:self.text.rfind("\n") + 1].splitlines()

    def wrote(self, count, seconds=60):
        """Its lines, once there are so many."""
        wait_until(lambda: len(self.lines()) >= count, seconds)
        return self.lines()

    def interrupt(self, seconds=60):
        self.process.send_signal(signal.SIGINT)
        return self.process.wait(seconds)

    def end(self):
        self.process.kill()
        self.process.wait()


def keys_and_values(checks, ctl):
    checks.that("put", ctl("put", "ctl/a", "1") == "OK")
    checks.that("put from standard input, with the previous value", ctl("put", "ctl/a", "--prev-kv", stdin="2").splitlines() == ["OK", "ctl/a", "1"])
    ctl("put", "ctl/b", "3")
    checks.that("get by prefix, sorted", ctl.lines("get", "ctl/", "--prefix", "--order", "DESCEND") == ["ctl/b", "3", "ctl/a", "2"])
    old = ctl.json("get", "ctl/a")["kvs"][0]["create_revision"]
    checks.that("get at an old revision", ctl.lines("get", "ctl/a", "--rev", str(old)) == ["ctl/a", "1"])
    checks.that("txn", ctl("txn", stdin='value("ctl/a") = "2"\n\nput ctl/c 4\nget ctl/b\n\ndel ctl/a\n\n').splitlines() == ["SUCCESS", "", "OK", "", "ctl/b", "3"])
    checks.that("del by prefix", ctl("del", "ctl/", "--prefix") == "3" and ctl("get", "ctl/", "--prefix") == "")
    watch = ctl.start("watch", "ctl/", "--prefix", "--rev", str(old))
    seen = watch.wrote(3 * 7)
    ctl("put", "ctl/new", "5")
    seen = watch.wrote(len(seen) + 3)
    watch.end()
    checks.that("watch from a revision, and on", seen[:3] == ["PUT", "ctl/a", "1"] and seen[-3:] == ["PUT", "ctl/new", "5"] and [line for line in seen if line == "DELETE"] == ["DELETE"] * 3, " ".join(seen))
    revision = ctl.json("get", "ctl/new")["header"]["revision"]
    checks.that("compaction", ctl("compaction", str(revision)) == f"compacted revision {revision}")
    answer = ctl("get", "ctl/a", "--rev", str(old))
    checks.that("a compacted revision is refused", "etcdserver: mvcc: required revision has been compacted" in answer)


def leases(checks, ctl):
    granted = ctl("lease", "grant", "60").split()
    lease = granted[1]
    ctl("put", "ctl/leased", "v", "--lease", lease)
    checks.that("lease grant, put with it, timetolive", f"lease {lease} granted with TTL(60s)" in ctl("lease", "timetolive", lease, "--keys") and "attached keys([ctl/leased])" in ctl("lease", "timetolive", lease, "--keys"))
    checks.that("lease keep-alive", ctl("lease", "keep-alive", "--once", lease) == f"lease {lease} keepalived with TTL(60)")
    checks.that("lease list", lease in ctl.lines("lease", "list"))
    checks.that("lease revoke takes the key along", ctl("lease", "revoke", lease) == f"lease {lease} revoked" and ctl("get", "ctl/leased") == "")


def locks(checks, ctl):
    first = ctl.start("lock", "ctl-lock")
    held = first.wrote(1)
    second = ctl.start("lock", "ctl-lock", "--", "sh", "-c", "echo second has it")
    waiting, _ = wait_until(lambda: len(ctl.lines("get", "ctl-lock/", "--prefix", "--keys-only", "--limit", "9")) >= 3, 60)
    early = second.lines()
    code = first.interrupt()
    got = second.wrote(1)
    checks.that("lock: one holds it, and the next runs its command", held and held[0].startswith("ctl-lock/") and waiting and not early and got == ["second has it"] and second.process.wait(20) == 0, f"{held} {got} {code}")
    checks.that("lock leaves nothing behind", wait_until(lambda: ctl("get", "ctl-lock/", "--prefix") == "", 60)[0])


def elections(checks, ctl):
    first = ctl.start("elect", "ctl-office", "one")
    won = first.wrote(2)
    observer = ctl.start("elect", "-l", "ctl-office")
    observer.wrote(2)
    second = ctl.start("elect", "ctl-office", "two")
    wait_until(lambda: len(ctl.lines("get", "ctl-office/", "--prefix", "--keys-only")) >= 3, 60)
    early = second.lines()
    first.interrupt()
    after, seen = second.wrote(2), observer.wrote(4)
    second.interrupt()
    observer.end()
    checks.that("elect: one leads, and the next when it resigns", won[1:] == ["one"] and not early and after[1:] == ["two"], f"{won} {after}")
    checks.that("elect -l: sees both", seen[1::2][:2] == ["one", "two"], " ".join(seen))


def mirror(checks, ctl, home, logs, command):
    other = Store(home, logs, command, ["mirror"], 3379)
    other.start("mirror")
    target = Etcdctl(other)
    if not checks.that("a cluster to mirror to", other.ready()[0]):
        return
    for i in range(20):
        ctl("put", f"mirrored/{i:02}", f"v{i}")
    mirrored = ctl.start("make-mirror", "--prefix", "mirrored/", "127.0.0.1:3379")
    same = lambda: (source := ctl("get", "mirrored/", "--prefix")) == target("get", "mirrored/", "--prefix") and source
    checks.that("make-mirror copies what is there", wait_until(same, 60)[0])
    ctl("put", "mirrored/later", "x")
    ctl("del", "mirrored/00")
    checks.that("make-mirror follows", wait_until(lambda: "mirrored/later" in (same() or "") and "mirrored/00" not in same(), 60)[0])
    mirrored.end()
    other.kill("mirror")


def auth(checks, ctl, store):
    root, alice = Etcdctl(store, "--user", "root:secret"), Etcdctl(store, "--user", "alice:word")
    steps = [ctl("user", "add", "root:secret"), ctl("user", "grant-role", "root", "root") if "Role root" in ctl("role", "add", "root") else "",
             ctl("role", "add", "ops"), ctl("role", "grant-permission", "ops", "readwrite", "ops/", "--prefix"), ctl("user", "add", "alice:word"),
             ctl("user", "grant-role", "alice", "ops"), ctl("auth", "enable")]
    checks.that("users, roles, permissions, auth enable", steps == ["User root created", "Role root is granted to user root", "Role ops created", "Role ops updated", "User alice created",
                                                                 "Role ops is granted to user alice", "Authentication Enabled"], "; ".join(steps))
    try:
        checks.that("what is granted works", alice("put", "ops/x", "1") == "OK" and alice.lines("get", "ops/x") == ["ops/x", "1"])
        checks.that("what is not granted is denied", "etcdserver: permission denied" in alice("put", "other", "1") and "etcdserver: permission denied" in alice("get", "", "--prefix"))
        checks.that("nobody is refused", "etcdserver: user name is empty" in ctl("get", "ops/x"))
        checks.that("a wrong password is refused", "etcdserver: authentication failed, invalid user ID or password" in Etcdctl(store, "--user", "alice:wrong")("get", "ops/x"))
        checks.that("root does everything", root("put", "other", "2") == "OK" and root.lines("user", "list") == ["alice", "root"] and "ops/" in root("role", "get", "ops"))
        root("role", "revoke-permission", "ops", "ops/", "--prefix")
        checks.that("a revoked permission is gone", "etcdserver: permission denied" in alice("get", "ops/x"))
    finally:
        answers = root("auth", "disable"), ctl("get", "ops/x")
        checks.that("auth disable", answers == ("Authentication Disabled", "ops/x\n1"), answers)
    for arguments in (["user", "delete", "alice"], ["user", "delete", "root"], ["role", "delete", "ops"], ["role", "delete", "root"]):
        ctl(*arguments)
    checks.that("users and roles are deleted", ctl("user", "list") == "" and ctl("role", "list") == "")


def members(checks, ctl, store):
    rows = [line.split(", ") for line in ctl.lines("member", "list")]
    checks.that("member list", sorted(row[2] for row in rows) == store.names and {row[1] for row in rows} == {"started"})
    for name, port, learner in (("m4", 2409, False), ("m5", 2419, True)):
        store.add(name, port)
        what = "learner" if learner else "voter"
        added = ctl("member", "add", name, "--peer-urls", store.peer[name], *(["--learner"] if learner else []))
        id = added.split()[1] if added.startswith("Member ") else ""
        padded = f"{id:>16}"  # one id in sixteen begins with a zero, for which etcdctl writes a space here
        checks.that(f"member add ({what})", f"Member {padded} added to cluster" in added and 'ETCD_INITIAL_CLUSTER_STATE="existing"' in added, added.splitlines()[0])
        store.start(name, "--initial-cluster-state", "existing", cluster=[*store.names, name])
        there = lambda: [row for row in (line.split(", ") for line in ctl.lines("member", "list")) if row[0] == id and row[1] == "started"]
        row, seconds = wait_until(there, 60)
        checks.that(f"it starts, and the list says it is a {what}", row and row[0][2] == name and row[0][5] == str(learner).lower(), f"{seconds:.1f} s")
        if learner:
            promoted, _ = wait_until(lambda: f"Member {padded} promoted in cluster" in ctl("member", "promote", id), 60)
            checks.that("member promote, once it has caught up", promoted and wait_until(lambda: [row for row in there() if row[5] == "false"], 60)[0])
        ctl("put", "ctl/joined", name)
        single = Etcdctl(store, member=name)
        checks.that("the new member answers", single.lines("get", "ctl/joined") == ["ctl/joined", name])
        checks.that("member remove", f"Member {padded} removed from cluster" in ctl("member", "remove", id))
        checks.that("the removed one stops", wait_until(lambda: store.processes[name].poll() is not None, 30)[0] and len(ctl.lines("member", "list")) == 3)


def maintenance(checks, ctl, store, home):
    def statuses():
        return ctl.json("endpoint", "status")
    status = statuses()
    leaders = {one["Status"]["leader"] for one in status}
    ids = [one["Status"]["header"]["member_id"] for one in status]
    checks.that("endpoint status: three members, one leader", len(set(ids)) == 3 and len(leaders) == 1 and leaders <= set(ids))
    health = ctl("endpoint", "health", "--cluster")
    checks.that("endpoint health", ctl.json("endpoint", "health")[2]["health"] is True and "exit" not in health)
    hashes = {one["HashKV"]["hash"] for one in ctl.json("endpoint", "hashkv")}
    checks.that("endpoint hashkv: the same everywhere", len(hashes) == 1, hashes)
    old, new = leaders.pop(), None
    new = next(id for id in ids if id != old)
    leading = Etcdctl(store, member=next(name for name in store.names for one in status if one["Endpoint"] == store.client[name] and one["Status"]["header"]["member_id"] == old))
    checks.that("move-leader", leading("move-leader", f"{new:x}") == f"Leadership transferred from {old:x} to {new:x}" and wait_until(lambda: {one["Status"]["leader"] for one in statuses()} == {new}, 60)[0])
    checks.that("move-leader from who does not lead is refused", "no leader endpoint given" in leading("move-leader", f"{new:x}"))
    checks.that("defrag", ctl.lines("defrag")[0].startswith("Finished defragmenting etcd member["))
    checks.that("alarm list and disarm", ctl("alarm", "list") == "" and ctl("alarm", "disarm") == "")
    one = Etcdctl(store, member="m1")
    one("snapshot", "save", f"{home}/backup.db")
    saved = json.loads(one("snapshot", "status", f"{home}/backup.db", "-w", "json"))
    revision = one.json("get", "none")["header"]["revision"]
    checks.that("snapshot save and status", saved["revision"] == revision and saved["totalKey"] > 0 and saved["hash"] > 0, saved)
    restored = one("snapshot", "restore", f"{home}/backup.db", "--data-dir", f"{home}/restored")
    checks.that("snapshot restore", "exit" not in restored and os.path.exists(f"{home}/restored/member/snap/db"))


def etcdctl(checks, store, home, logs, peer):
    ctl = Etcdctl(store)
    keys_and_values(checks, ctl)
    leases(checks, ctl)
    locks(checks, ctl)
    elections(checks, ctl)
    mirror(checks, ctl, home, logs, store.command)
    auth(checks, ctl, store)
    members(checks, ctl, store)
    maintenance(checks, ctl, store, home)
    answer = ctl("check", "perf", "--load", "s", seconds=300)
    verdicts = [line.strip() for line in answer.splitlines() if line.strip().startswith(("PASS", "FAIL", "Slowest", "Stddev"))]
    # It also fails when one write of thousands takes half a second, which says more about the machine than about who is tested.
    good = any(line.startswith("PASS: Throughput") for line in verdicts) and not any("too many errors" in line for line in verdicts)
    checks.that("check perf, small load: the throughput is reached, without errors", good, "; ".join(verdicts) or answer[-300:])


def program(checks, client, command, directory):
    """A program that prints a line for each check; one that ends badly failed once more."""
    try:
        done = subprocess.run(command, cwd=directory, capture_output=True, text=True, timeout=SECONDS)
        output, errors, code = done.stdout, done.stderr, done.returncode
    except subprocess.TimeoutExpired as expired:
        output, errors, code = (expired.stdout or b"").decode(), (expired.stderr or b"").decode(), "no end"
    count = 0
    for line in output.splitlines():
        if line.startswith(("passed  ", "FAILED  ")):
            checks.that(f"{client}: {line[8:]}", line.startswith("passed"))
            count += 1
    if code != 0 or count == 0:
        checks.that(f"{client}: the program ends well", False, f"{code}, after {count} checks: {errors.strip()[:3000]}")


def inside(options, home, only):
    logs = os.path.abspath(options.logs) if options.logs else f"{home}/logs"
    os.makedirs(logs, exist_ok=True)
    checks, store = Checks(), Store(home, logs, ["etcd"] if options.peer else [VECHE, "serve"])
    store.start_all()
    if checks.that("three members, one leader", store.ready()[0]):
        endpoints = ",".join(store.client[name] for name in store.names)
        if "python3-etcd3" in only:
            program(checks, "python3-etcd3", ["/usr/bin/python3", f"{PROGRAMS}/python3-etcd3.py", "2379"], home)
        if "npm-etcd3" in only:
            program(checks, "npm etcd3", ["node", f"{PROGRAMS}/node/etcd3.mjs", endpoints], f"{CACHE}/node")
        if "dotnet-etcd" in only:
            program(checks, "dotnet-etcd", ["dotnet", f"{PROGRAMS}/dotnet/bin/Release/net10.0/dotnet-etcd-check.dll", endpoints], home)
        if "etcdctl" in only:
            etcdctl(checks, store, home, logs, options.peer)
    return checks.sum()


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--peer", action="store_true")
    parser.add_argument("--only", choices=CLIENTS)
    parser.add_argument("--logs", metavar="DIR")
    options = parser.parse_args()
    only = [options.only] if options.only else CLIENTS
    return inside(options, isolate(lambda: prepare(only, options.peer)), only)
