"""Runs PostgreSQL under Debian's Patroni, three nodes, with a three-member Veche cluster as its store, and takes machines away under write load.

    eng/conformance/patroni [--peer] [--out docs/results/patroni.md] [--logs DIR]

Kills (as SIGKILL) the primary with its Patroni, then Veche's leader, then both at once, and in the end asks for a switchover, while clients
write under synchronous_mode and all three nodes are asked, twenty times a second, who of them is primary. Checks that a replica takes over
within the bounds that Patroni's settings give, that no acknowledged write is lost, that there is one primary at a time, and that whoever was
killed comes back. --peer runs Debian's etcd in Veche's place, to test the test.

Installs what it needs (Debian's patroni, postgresql, iproute2; with --peer also etcd-server) and runs in a network and a process tree of its
own, so it needs root; whatever it starts ends with it. Build first: dotnet build -c Release src/Veche.Cli. The last line is the sum.
"""
import argparse, base64, collections, datetime, glob, itertools, json, os, platform, signal, subprocess, threading, time

from harness import VECHE, Checks, Store, install, isolate, require_built, say, wait_until

# Patroni's settings, in seconds; the bounds below follow from them. Patroni wants loop_wait + 2 * retry_timeout <= ttl.
TTL, LOOP_WAIT, RETRY_TIMEOUT = 15, 3, 5
# The lock runs out a ttl after its last renewal; then each replica looks up, asks the others (up to retry_timeout) and promotes.
FAILOVER_SECONDS = TTL + LOOP_WAIT + RETRY_TIMEOUT
# Strict synchronous mode acknowledges nothing until a replica follows the new primary: another round of Patroni's and PostgreSQL's
# wal_retrieve_retry_interval (5 s).
WRITABLE_SECONDS = LOOP_WAIT + 5
# A new leader of the store may give every lease its whole ttl anew, and has to be elected first: a second or two for each round, and votes may be split.
ELECTION_SECONDS = 10
# PostgreSQL writes on without the store. Anything that would really stop it, stops it for longer.
PAUSE_SECONDS = 10
WRITERS = 4


class Node:
    """One PostgreSQL server and the Patroni that looks after it."""

    def __init__(self, number, home, logs, store_hosts):
        self.name, self.port, self.rest = f"pg{number}", 5431 + number, 8007 + number
        self.data, self.log, self.process = f"{home}/pg{number}/data", f"{logs}/pg{number}.log", None
        self.configuration = f"{home}/pg{number}.yml"
        os.makedirs(f"{home}/pg{number}", mode=0o700)
        binaries = sorted(glob.glob("/usr/lib/postgresql/*/bin"))[-1]
        settings = {
            "scope": "veche",
            "name": self.name,
            "restapi": {"listen": f"127.0.0.1:{self.rest}", "connect_address": f"127.0.0.1:{self.rest}"},
            "etcd3": {"hosts": store_hosts},
            "bootstrap": {
                "dcs": {
                    "ttl": TTL, "loop_wait": LOOP_WAIT, "retry_timeout": RETRY_TIMEOUT,
                    # Strict: without a standby in step nothing is acknowledged, not even right after a promotion.
                    "synchronous_mode": True, "synchronous_mode_strict": True,
                    "postgresql": {"use_pg_rewind": True, "use_slots": True},
                },
                "initdb": [{"encoding": "UTF8"}, {"locale": "C"}, "data-checksums"],
            },
            "postgresql": {
                "listen": f"127.0.0.1:{self.port}", "connect_address": f"127.0.0.1:{self.port}",
                "data_dir": self.data, "bin_dir": binaries, "pgpass": f"{home}/pg{number}/pgpass",
                "authentication": {"superuser": {"username": "postgres"}, "replication": {"username": "replicator"}},
                "pg_hba": ["local all all trust", "host all all 127.0.0.1/32 trust", "host replication all 127.0.0.1/32 trust"],
                "parameters": {"unix_socket_directories": f"{home}/pg{number}", "shared_buffers": "32MB", "max_connections": 50, "wal_keep_size": "128MB"},
            },
        }
        with open(self.configuration, "w") as file:
            json.dump(settings, file, indent=1)  # JSON is YAML
        subprocess.run(["chown", "-R", "postgres:", f"{home}/pg{number}"], check=True)

    def start(self):
        with open(self.log, "a") as log:
            # Patroni hangs in a working directory that its user cannot enter, such as a checkout below /root.
            self.process = subprocess.Popen(["runuser", "-u", "postgres", "--", "patroni", self.configuration], cwd="/", stdout=log, stderr=log,
                                            start_new_session=True)

    def kill(self):
        """SIGKILL to Patroni first, so that it cannot act on the death of its server, and to every process of the server."""
        servers = []
        for entry in glob.glob("/proc/[0-9]*"):
            try:
                with open(f"{entry}/cmdline", "rb") as file:
                    command = file.read().replace(b"\0", b" ").decode(errors="replace")
                if os.path.realpath(f"{entry}/cwd") == self.data or self.configuration in command:
                    servers.append((self.configuration not in command, int(os.path.basename(entry))))
            except OSError:
                continue  # it ended while we looked
        for _, process in sorted(servers):
            try:
                os.kill(process, signal.SIGKILL)
            except ProcessLookupError:
                continue
        self.process.wait()


Sample = collections.namedtuple("Sample", "start end connection timeline")  # timeline: None unless primary


class Observer(threading.Thread):
    """Asks one node, again and again over one connection, whether it is primary and on which timeline it writes."""

    QUESTION = "SELECT CASE WHEN pg_is_in_recovery() THEN NULL ELSE substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8) END"

    def __init__(self, node):
        super().__init__(daemon=True)
        self.node, self.samples, self.answers, self.stopped = node, [], 0, threading.Event()

    def run(self):
        import psycopg2
        number, connection = 0, None
        while not self.stopped.is_set():
            started = time.monotonic()
            try:
                if connection is None:
                    number += 1
                    connection = psycopg2.connect(host="127.0.0.1", port=self.node.port, user="postgres", dbname="postgres", connect_timeout=2)
                    connection.autocommit = True
                    started = time.monotonic()
                with connection.cursor() as cursor:
                    cursor.execute(self.QUESTION)
                    timeline = cursor.fetchone()[0]
                self.answers += 1
            except psycopg2.Error:
                if connection is not None:
                    connection.close()
                connection, timeline = None, None
            self.samples.append(Sample(started, time.monotonic(), number, timeline and int(timeline, 16)))
            self.stopped.wait(0.05)

    @property
    def timeline(self):
        return self.samples[-1].timeline if self.samples else None


Ack = collections.namedtuple("Ack", "start end id port timeline")


class Writer(threading.Thread):
    """A user's client: libpq finds the primary among the three, each insert is a transaction, and what was acknowledged is written down."""

    def __init__(self, number, nodes):
        super().__init__(daemon=True)
        self.ids = itertools.count(number * 10_000_000)
        self.ports, self.acks, self.unknown, self.stopped = ",".join(str(node.port) for node in nodes), [], 0, threading.Event()

    def run(self):
        import psycopg2
        connection = None
        while not self.stopped.is_set():
            try:
                if connection is None:
                    connection = psycopg2.connect(host="127.0.0.1,127.0.0.1,127.0.0.1", port=self.ports, user="postgres", dbname="postgres",
                                                  target_session_attrs="read-write", connect_timeout=2)
                    connection.autocommit = True
                    with connection.cursor() as cursor:
                        cursor.execute("SELECT inet_server_port(), substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8)")
                        port, timeline = cursor.fetchone()
                id, started = next(self.ids), time.monotonic()
                with connection.cursor() as cursor:
                    cursor.execute("INSERT INTO acknowledged (id, at) VALUES (%s, clock_timestamp())", (id,))
                # A commit that gave up waiting for its standby says so in a notice; it is no acknowledgement under synchronous_mode.
                if any("synchronous replication" in notice for notice in connection.notices):
                    raise psycopg2.OperationalError("committed without the standby")
                self.acks.append(Ack(started, time.monotonic(), id, port, int(timeline, 16)))
                self.stopped.wait(0.01)
            except psycopg2.Error:
                self.unknown += 1
                if connection is not None:
                    connection.close()
                connection = None
                self.stopped.wait(0.1)


def reigns(samples):
    """Spans in which a node was primary for certain: between answers over one connection, since a primary only steps down by stopping."""
    spans = []
    for sample in samples:
        if sample.timeline is None:
            continue
        if spans and spans[-1][2:] == [sample.connection, sample.timeline]:
            spans[-1][1] = sample.start
        else:
            spans.append([sample.end, sample.end, sample.connection, sample.timeline])
    return [(start, end, timeline) for start, end, _, timeline in spans]


def two_primaries(observed):
    """Every pair of reigns of different nodes that overlap."""
    return [(a, b) for (a, one), (b, other) in itertools.combinations(observed.items(), 2)
            for from1, to1, _ in one for from2, to2, _ in other if from1 <= to2 and from2 <= to1]


def late_acknowledgements(acks):
    """Writes begun after a newer timeline had acknowledged one, and acknowledged by an older timeline."""
    first = {}
    for ack in acks:
        first[ack.timeline] = min(first.get(ack.timeline, ack.end), ack.end)
    return [ack for ack in acks if any(timeline > ack.timeline and end < ack.start for timeline, end in first.items())]


class Run:
    def __init__(self, options, home, logs):
        self.checks, self.store = Checks(), Store(home, logs, ["etcd"] if options.peer else [VECHE, "serve"])
        self.nodes = [Node(number, home, logs, [url.removeprefix("http://") for url in self.store.client.values()]) for number in (1, 2, 3)]
        self.observers = {node: Observer(node) for node in self.nodes}
        self.writers = [Writer(number, self.nodes) for number in range(1, WRITERS + 1)]
        self.takeovers, self.remarks, self.timelines = [], [], 1

    def query(self, node, text):
        import psycopg2
        try:
            connection = psycopg2.connect(host="127.0.0.1", port=node.port, user="postgres", dbname="postgres", connect_timeout=2)
        except psycopg2.Error:
            return []
        try:
            connection.autocommit = True
            with connection.cursor() as cursor:
                cursor.execute(text)
                return cursor.fetchall() if cursor.description else []
        except psycopg2.Error:
            return []
        finally:
            connection.close()

    def primary(self):
        found = [node for node in self.nodes if self.observers[node].timeline is not None]
        return found[0] if len(found) == 1 else None

    def acks(self):
        return [ack for writer in self.writers for ack in list(writer.acks)]

    def settled(self):
        """The primary, when both others follow it, one of them synchronously, and Patroni's record in the store says the same."""
        primary = self.primary()
        states = dict(self.query(primary, "SELECT application_name, sync_state FROM pg_stat_replication WHERE state = 'streaming'")) if primary else {}
        record = self.synchronous() if len(states) == 2 else None
        return primary if record and record["leader"] == primary.name and states.get(record["sync_standby"]) == "sync" else None

    def synchronous(self):
        for name in self.store.names:
            answer = self.store.post(name, "/v3/kv/range", {"key": base64.b64encode(b"/service/veche/sync").decode()})
            if answer and answer.get("kvs"):
                return json.loads(base64.b64decode(answer["kvs"][0]["value"]))
        return None

    def begin(self):
        checks = self.checks
        self.store.start_all()
        leader, seconds = self.store.ready()
        if not checks.that("the store has a leader and three healthy members", leader, f"{seconds:.1f} s"):
            return False
        for node in self.nodes:
            node.start()
            self.observers[node].start()
        primary, seconds = wait_until(self.settled, 120)
        return checks.that("Patroni makes a cluster of one primary, a synchronous and another replica", primary, f"{seconds:.1f} s")

    def load(self):
        primary = self.primary()
        self.query(primary, "CREATE TABLE acknowledged (id bigint PRIMARY KEY, at timestamptz NOT NULL)")
        for writer in self.writers:
            writer.start()
        written, seconds = wait_until(lambda: len(self.acks()) > 100 and len(self.acks()), 60)
        self.checks.that("clients write under synchronous_mode", written, f"{written} writes acknowledged in {seconds:.1f} s")

    def take_over(self, what, bound, act, members=()):
        """The primary goes (and with it members of the store): who follows, how soon, and that the killed ones come back."""
        checks, old = self.checks, wait_until(self.settled, 60)[0]
        if not checks.that(f"{what}: all is well before", old):
            return
        heir, timeline = self.synchronous()["sync_standby"], self.observers[old].timeline
        killed = time.monotonic()
        for member in members:
            self.store.kill(member)
        act(old)
        new, _ = wait_until(lambda: (found := self.primary()) and found is not old and found, bound + 60)
        seconds = time.monotonic() - killed
        if not checks.that(f"{what}: a replica is promoted within {bound} s", new and seconds <= bound, f"{seconds:.1f} s"):
            if not new:
                return
        checks.that(f"{what}: it is the synchronous one, and begins the next timeline", new.name == heir and self.observers[new].timeline == timeline + 1,
                    f"{old.name} on timeline {timeline}, then {new.name} on {self.observers[new].timeline}")
        self.timelines += 1
        acknowledged, _ = wait_until(lambda: [ack.end for ack in self.acks() if ack.port == new.port and ack.timeline == timeline + 1], 30)
        writable = min(acknowledged) - killed if acknowledged else float("inf")
        checks.that(f"{what}: a write is acknowledged again within {bound + WRITABLE_SECONDS} s", writable <= bound + WRITABLE_SECONDS, f"{writable:.1f} s")
        for member in members:
            self.store.start(member)
        if old.process.poll() is not None:
            old.start()
        again, rejoined = wait_until(self.settled, 90)
        checks.that(f"{what}: the old primary comes back as a replica", again is new, f"{rejoined:.1f} s")
        self.takeovers.append(f"| {what} | {seconds:.1f} ({bound}) | {writable:.1f} ({bound + WRITABLE_SECONDS}) | {rejoined:.1f} |")

    def lose_leader(self):
        """The store's leader goes: PostgreSQL must not notice."""
        checks, primary = self.checks, wait_until(self.settled, 60)[0]
        old, timeline, what = wait_until(self.store.leader, 60)[0], self.observers[primary].timeline if primary else None, "the store's leader killed"
        if not checks.that(f"{what}: all is well before", primary and old):
            return
        self.store.kill(old)
        killed = time.monotonic()
        new, seconds = wait_until(self.store.leader, 30)
        checks.that(f"{what}: the store has a new one within {ELECTION_SECONDS} s", new and new != old and seconds <= ELECTION_SECONDS, f"{seconds:.1f} s")
        # Had the primary's lock not been renewed, it would have run out by then and somebody would have been promoted.
        time.sleep(max(0, killed + FAILOVER_SECONDS - time.monotonic()))
        checks.that(f"{what}: the primary stays, on its timeline", wait_until(self.primary, 10)[0] is primary and self.observers[primary].timeline == timeline, f"{FAILOVER_SECONDS} s later")
        ends = sorted(ack.end for ack in self.acks() if ack.end >= killed - 1)
        pause = max((b - a for a, b in zip(ends, ends[1:])), default=float("inf"))
        checks.that(f"{what}: writes go on", ends and pause < PAUSE_SECONDS and ends[-1] > killed + FAILOVER_SECONDS - PAUSE_SECONDS, f"longest pause {pause:.2f} s")
        self.remarks.append(f"With only {what}, the store had a new one after {seconds:.1f} s (bound {ELECTION_SECONDS}),"
                            f" and writes paused for at most {pause:.1f} s (bound {PAUSE_SECONDS}).")
        self.store.start(old)
        healthy, seconds = wait_until(lambda: self.store.healthy(old), 30)
        checks.that(f"{what}: it comes back", healthy, f"{seconds:.1f} s")

    def listed(self):
        listing = subprocess.run(["patronictl", "-c", self.nodes[0].configuration, "list", "-f", "json"], capture_output=True, text=True)
        roles = sorted(member["Role"] for member in json.loads(listing.stdout or "[]"))
        self.checks.that("patronictl lists a leader, a synchronous standby and a replica", roles == ["Leader", "Replica", "Sync Standby"], ", ".join(roles) or listing.stderr.strip()[-200:])

    def switchover(self, old):
        record = self.synchronous()
        done = subprocess.run(["patronictl", "-c", old.configuration, "switchover", "--leader", old.name, "--candidate", record["sync_standby"], "--force"], capture_output=True, text=True)
        say((done.stdout + done.stderr).strip().splitlines()[-1] if done.returncode else "switched over")

    def end(self):
        checks = self.checks
        for writer in self.writers:
            writer.stopped.set()
        for writer in self.writers:
            writer.join(30)
        acks, primary = self.acks(), self.primary()
        unknown = sum(writer.unknown for writer in self.writers)
        def missing(node):
            present = {row[0] for row in self.query(node, "SELECT id FROM acknowledged")}
            return [ack for ack in acks if ack.id not in present]
        for node in [primary] + [node for node in self.nodes if node is not primary] if primary else self.nodes:
            # A replica may have a little to catch up with; the primary has not.
            caught_up, _ = wait_until(lambda: not missing(node), 1 if node is primary else 30)
            lost = [] if caught_up else missing(node)
            checks.that(f"{node.name} has every acknowledged write" + (" (the primary)" if node is primary else ""), acks and not lost,
                        f"{len(acks)} acknowledged, {len(lost)} lost" + (f", such as {lost[0]}" if lost else f", {unknown} attempts that failed"))
        for observer in self.observers.values():
            observer.stopped.set()
        for observer in self.observers.values():
            observer.join(30)
        observed = {node.name: reigns(observer.samples) for node, observer in self.observers.items()}
        both = two_primaries(observed)
        answers = sum(observer.answers for observer in self.observers.values())
        checks.that("never two primaries at once", not both and min(observer.answers for observer in self.observers.values()) > 500, f"{answers} answers" + (f", {both[0]}" if both else ""))
        owners = collections.defaultdict(set)
        for name, spans in observed.items():
            for _, _, timeline in spans:
                owners[timeline].add(name)
        for ack in acks:
            owners[ack.timeline].update(node.name for node in self.nodes if node.port == ack.port)
        checks.that("every timeline had one primary", all(len(names) == 1 for names in owners.values()) and len(owners) == self.timelines,
                    "; ".join(f"{timeline}: {', '.join(sorted(names))}" for timeline, names in sorted(owners.items())))
        late = late_acknowledgements(acks)
        checks.that("no old primary acknowledged a write after a new one had", acks and not late, str(late[0]) if late else "")
        self.remarks.append(f"In all, {len(acks)} writes were acknowledged.")

    def all(self):
        if not self.begin():
            return
        self.load()
        self.listed()
        self.take_over("the primary killed", FAILOVER_SECONDS, lambda old: old.kill())
        self.lose_leader()
        leader = wait_until(self.store.leader, 60)[0]
        self.take_over("the primary and the store's leader killed", FAILOVER_SECONDS + ELECTION_SECONDS, lambda old: old.kill(), [leader] if leader else [])
        self.take_over("switchover", FAILOVER_SECONDS, self.switchover)
        self.end()


def version(*command):
    return subprocess.run(command, capture_output=True, text=True).stdout.strip().splitlines()[0]


def report(path, run, seconds, subject, command):
    lines = [
        "# Patroni",
        "",
        f"Three PostgreSQL nodes under Patroni use {subject} as their `etcd3` store, on one machine."
        f" {WRITERS} clients write, 10 ms after each answer, while the primary, the store's leader, and both are killed with SIGKILL.",
        "",
        f"`{command}` on {datetime.date.today().isoformat()}, {os.cpu_count()} cores, {platform.system()} {platform.release()}, in {seconds:.0f} s."
        f" Debian's patroni {version('dpkg-query', '-W', '-f', '${Version}', 'patroni')}, PostgreSQL {run.query(run.primary(), 'SHOW server_version')[0][0] if run.primary() else '?'}."
        f" ttl {TTL} s, loop_wait {LOOP_WAIT} s, retry_timeout {RETRY_TIMEOUT} s, synchronous_mode and synchronous_mode_strict on.",
        "",
        f"The bound for a new primary is ttl + loop_wait + retry_timeout = {FAILOVER_SECONDS} s; {ELECTION_SECONDS} s more after an election in the store, which may extend leases."
        f" Writes also wait for a replica to follow it, which adds loop_wait and wal_retrieve_retry_interval.",
        "",
        "| seconds (bound) until | a replica is promoted | a write is acknowledged | the old primary streams, from its start |",
        "|---|---|---|---|",
        *run.takeovers,
        "",
        " ".join(run.remarks),
        "",
        f"{run.checks.passed} of {len(run.checks.rows)} checks passed."
        " They cover these bounds, every acknowledged write at every node, and at most one primary at a time.",
        *[f"- **failed**: {name}{': ' + detail if detail else ''}" for name, held, detail in run.checks.rows if not held],
        "",
    ]
    with open(path, "w") as file:
        file.write("\n".join(lines))


def inside(options, home):
    logs = os.path.abspath(options.logs) if options.logs else f"{home}/logs"
    os.makedirs(logs, exist_ok=True)
    started, run = time.monotonic(), Run(options, home, logs)
    run.all()
    if options.out:
        subject = "Debian's etcd" if options.peer else "a three-member Veche cluster"
        report(options.out, run, time.monotonic() - started, subject, "eng/conformance/patroni" + (" --peer" if options.peer else ""))
    return run.checks.sum()


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--peer", action="store_true")
    parser.add_argument("--out", metavar="FILE")
    parser.add_argument("--logs", metavar="DIR")
    options = parser.parse_args()
    packages = ["patroni", "postgresql", "python3-etcd", "python3-psycopg2", "iproute2"] + (["etcd-server"] if options.peer else [])
    if not options.peer:
        require_built()
    return inside(options, isolate(lambda: install(*packages)))
