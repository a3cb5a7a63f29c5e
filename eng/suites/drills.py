"""The parts of eng/check-drill."""
import asyncio
import json
import os
import pty
import random
import re
import shlex
import signal
import subprocess
import threading
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path

from harness import ROOT, Checks, wait_for
from harness.api import Json
from harness.certificates import Certificates
from harness.members import ask, identity_flags, listen_flags
from harness.network import Network, address_of
from suites.liar import LIES, Liar

PASSED, FAILED, UNKNOWN, REFUSED = range(4)
SIGNALS = signal.SIGINT, signal.SIGHUP, signal.SIGTERM, signal.SIGQUIT, signal.SIGTSTP
PEERS = {f"m{number}": f"http://127.0.0.1:240{number}" for number in (1, 2, 3)}


@dataclass(frozen=True)
class Bench:
    """What a part works with."""

    checks: Checks
    system: str
    serve: list[str]
    veche: str
    home: Path
    logs: Path
    network: Network
    lies: list[str]

    def expect(self, name: str, result: Json, status: int, holds: object = True) -> None:
        seen = {key: result[key] for key in ("lostWrites", "staleReads", "answers", "unknowns") if result.get(key)}
        seen |= {"anomalies": [anomaly["kind"] for anomaly in result["anomalies"]], "pauses": [fault["pauseSeconds"] for fault in result["faults"]]}
        is_right = result["status"] == status and holds
        self.checks.that(f"{self.system}: {name}", is_right, {key: value for key, value in seen.items() if value} if is_right else result)


class Site:
    """A cluster with an operator's commands. `member_flags` gives the command line of the member with a number, from 1, after the program."""

    def __init__(self, bench: Bench, name: str, count: int, member_flags: Callable[[int, Path], list[str]], flags: list[str],
                 on_machines: bool = False) -> None:
        self.bench, self.home, self.count, self.flags = bench, bench.home / name, count, [*flags, "--timeout=20s"]
        self.home.mkdir(parents=True, exist_ok=True)
        bench.logs.mkdir(parents=True, exist_ok=True)
        self.script("ssh", f'host=${{1#*@}}; shift; exec {self.home}/"$host" sh -c "$*"')
        for number in range(1, count + 1):
            enter = bench.network.enter(number) if on_machines else []
            self.script(address_of(number), f'exec {shlex.join(enter)} "$@"')
            self.script_member(number, [*enter, *bench.serve, *member_flags(number, self.home)])
            subprocess.run([self.home / f"m{number}"], check=True)
        wait_for("healthy members", self.is_healthy, 180)
        wait_for("the first write", lambda: self.ask("put", "/veche-drill/mine", "kept"), 120)
        pid, slow = f"$(cat {self.home}/$MEMBER_NAME.pid)", self.home / "slow"
        self.commands = {
            "kill": f"kill -9 {pid}", "start": f"{self.home}/$MEMBER_NAME", "freeze": f"kill -STOP {pid}", "resume": f"kill -CONT {pid}",
            "slow": f"touch {slow}; while [ -e {slow} ]; do kill -STOP {pid}; sleep .5; kill -CONT {pid}; sleep .05; done >/dev/null 2>&1 &",
            "restore": f"rm {slow}", **dict(re.findall(r"--(cut|heal) '(ssh [^']*)'", Path(ROOT, "docs/drills.md").read_text()))}

    def __enter__(self) -> "Site":
        return self

    def __exit__(self, *_: object) -> None:
        for number in range(1, self.count + 1):
            self.kill(number)

    def kill(self, number: int) -> None:
        pid = int((self.home / f"m{number}.pid").read_text())
        subprocess.run(["sh", "-c", f"kill -9 {pid}"], capture_output=True)
        # Its ports are free only when the last thread has ended.
        wait_for("its end", lambda: subprocess.run(["ps", "-Lo", "state=", str(pid)], capture_output=True, text=True).stdout.split() in ([], ["Z"]))

    def start(self, number: int) -> None:
        subprocess.run([self.home / f"m{number}"], check=True)
        wait_for("its return", self.is_healthy, 120)

    def ask(self, *words: str) -> str:
        return subprocess.run([self.bench.veche, *words, *self.flags], capture_output=True, text=True).stdout

    def is_healthy(self) -> bool:
        return f"{self.count} of {self.count} healthy" in self.ask("status")

    def expect(self, name: str, result: Json, status: int, holds: object = True) -> None:
        self.bench.expect(name, result, status, holds)
        # A link that has just healed can count as slow for some seconds.
        wait_for("all members to be healthy", self.is_healthy, 30)
        keys = self.ask("get", "--prefix", "/").split()
        is_as_before = keys == ["/veche-drill/mine", "kept"]
        self.bench.checks.that(f"{self.bench.system}: the cluster and its keys are as before", is_as_before, "" if is_as_before else f"{keys[:10]}")

    def start_drill(self, words: str, terminal: int = subprocess.PIPE, **commands: str) -> subprocess.Popen[str]:
        faults = [f"--{name}={command}" for name, command in (self.commands | commands).items() if not re.match(r"(record|move-leader)( -|$)", words)]
        return subprocess.Popen(
            [self.bench.veche, "drill", *words.split(), *faults, *self.flags, "--output=json"], cwd=self.bench.logs, start_new_session=True, text=True,
            env=os.environ | {"PATH": f"{self.home}:{os.environ['PATH']}"}, stdout=subprocess.PIPE, stderr=terminal)

    def drill(self, words: str, **commands: str) -> Json:
        return result_of(self.start_drill(words if "--duration" in words else f"{words} --duration=5s", subprocess.PIPE, **commands))

    def script_member(self, number: int, command: list[str]) -> None:
        log = shlex.quote(f"{self.bench.logs}/{self.home.name}-m{number}.log")
        self.script(f"m{number}", f"setsid {shlex.join(command)} >>{log} 2>&1 & echo $! >{self.home}/m{number}.pid")

    def script(self, name: str, text: str) -> None:
        (self.home / name).write_text(f"#!/bin/sh\n{text}\n")
        (self.home / name).chmod(0o755)


def result_of(drill: subprocess.Popen[str]) -> Json:
    output, errors = drill.communicate()
    return {"status": drill.returncode, "faults": [], "failovers": [], "anomalies": [], "unknowns": [(errors or "")[-900:]], **json.loads(output or "{}")}


def says(result: Json, text: str) -> bool:
    return text in json.dumps([result["unknowns"], result["anomalies"], result.get("leftovers"), result.get("notTested")])


def await_line(drill: subprocess.Popen[str], text: str) -> None:
    assert drill.stderr and any(text in line for line in drill.stderr), f"the drill has ended without saying '{text}'"


def machines(bench: Bench, count: int = 3) -> Site:
    """Each member on a machine of its own, with TLS and users. Its `ssh HOST COMMAND` runs the command on that machine. Two members share a zone."""
    bench.home.mkdir(parents=True)
    certificates = Certificates(f"{bench.home}/certificates")
    peers = {f"m{machine}": f"https://{address_of(machine)}:2380" for machine in range(1, count + 1)}

    def flags(machine: int, home: Path) -> list[str]:
        name = f"m{machine}"
        certificates.trust(name, certificates.generation)
        certificates.present_newest(name)
        return [*identity_flags(name, f"{home}/{name}.data", peers), *certificates.flags(name), "--bcrypt-cost=4",
                *listen_flags(f"https://{address_of(machine)}:2379", peers[name]), *[f"--veche-zone=z{machine // 2}"] * (bench.system == "veche")]

    site = Site(bench, "site", count, flags, [f"--endpoints=https://{address_of(1)}:2379", f"--cacert={certificates.ca_file}"], on_machines=True)
    for command in ("user add root:secret", "role add root", "user grant-role root root", "auth enable"):
        site.ask(*command.split())
    site.flags.append("--user=root:secret")
    bench.checks.that(f"{bench.system}: authentication is on", "true" in site.ask("auth", "status"))
    return site


def loopback(bench: Bench, name: str, *more: str, advertised: str = "http://127.0.0.1:230{}") -> Site:
    """Three members that listen at the ports 2301 to 2303."""
    return Site(bench, name, 3, lambda number, home: [
        *identity_flags(f"m{number}", f"{home}/m{number}.data", PEERS), f"--listen-peer-urls={PEERS[f'm{number}']}",
        f"--listen-client-urls=http://127.0.0.1:230{number}", f"--advertise-client-urls={advertised.format(number)}", *more],
        [f"--endpoints={advertised.split(',')[0].format(1)}"])


def plans(bench: Bench) -> None:
    with machines(bench) as site:
        result = site.drill("move-leader failover partition slow-node rolling-restart full-outage freeze --allow-outage")
        site.expect("all plans pass with the defaults", result, PASSED, len(result["faults"]) == 9 and len(result["failovers"]) >= 7 and result["membersAgree"])
        bench.checks.that(f"{bench.system}: the result is a record",
                          all(result.get(field) for field in ("startedAt", "clusterId", "endpoints", "drillVersion")))
        result = result_of(site.start_drill("lease"))
        held = [fault["lockHeld"] for fault in result["faults"]]
        site.expect("a lease and a lock outlast a failover", result, PASSED, held == [True] and result["expiredLeases"])
        result = site.drill("partition --read-concern=stale")
        site.expect("stale reads are found", result, FAILED, result.get("staleReads", 0) > 10 and result["lostWrites"] == result["wrongAnswers"] == 0)
        result = site.drill("partition --write-concern=leader")
        if bench.system == "etcd":
            site.expect("a write concern is refused", result, REFUSED)
        else:
            site.expect("the write concern leader loses writes", result, FAILED, result.get("lostWrites") and result["membersAgree"])
        site.expect("an outage is refused", site.drill("failover full-outage"), REFUSED)
        site.expect("three members cannot be split", site.drill("split"), REFUSED)
        for command in ("user add driller:secret", "role add drills", "role grant-permission drills readwrite /own/ /own0", "user grant-role driller drills"):
            site.ask(*command.split())
        site.flags[-1] = "--user=driller:secret"
        result = site.drill("failover --prefix=/own")
        site.flags[-1] = "--user=root:secret"
        site.expect("a user without root is told what was not tested", result, PASSED, says(result, "HashKV needs") and says(result, "another --prefix"))


def safety(bench: Bench) -> None:
    # A shell starts a background job with some signals ignored, and the drill would inherit that.
    for number in SIGNALS:
        signal.signal(number, signal.SIG_DFL)
    with machines(bench) as site:
        check_commands(site)
        check_interruptions(site)
        check_other_drills(site)


def check_commands(site: Site) -> None:
    for plan, cause, undo in ("failover", "kill", "start"), ("partition", "cut", "heal"), ("slow-node", "slow", "restore"):
        result = site.drill(plan, **{cause: "true", undo: "true"})
        site.expect(f"{plan} with commands that do nothing is unknown", result, UNKNOWN, says(result, "not observed"))
    site.expect("a command that fails halfway is undone", site.drill("freeze", freeze=site.commands["freeze"] + "; exit 7"), UNKNOWN)
    everyone = f"$(cat {site.home}/*.pid)"
    result = site.drill("freeze --duration=1h --max-pause=1h", freeze=f"kill -STOP {everyone}", resume=f"kill -CONT {everyone}")
    site.expect("a fault is undone as soon as the quorum is gone", result, UNKNOWN, says(result, "not planned") and result["faults"][0]["seconds"] < 5)
    at_all = {name: f"for n in 1 2 3; do MEMBER_HOST=10.88.$n.2 OTHER_HOSTS=10.88.1.2,10.88.2.2,10.88.3.2; {site.commands[name]}\ndone"
              for name in ("cut", "heal")}
    result = site.drill("partition --duration=1h --max-pause=3s", **at_all)
    site.expect("an outage while all members answer fails, and ends the fault", result, FAILED, says(result, "--max-pause"))


def check_interruptions(site: Site) -> None:
    for number in SIGNALS:
        drill = site.start_drill("partition --duration=1h")
        wait_for("the cut", lambda: not site.is_healthy(), 90)
        os.killpg(drill.pid, number)
        site.expect(f"{number.name} undoes the fault", result_of(drill), UNKNOWN)
    screen, terminal = pty.openpty()
    drill = site.start_drill("failover --duration=1h --out=closed", terminal, start=f"set -e; echo starting; {site.commands['start']}")
    os.close(terminal)
    wait_for("the kill", lambda: not site.is_healthy(), 90)
    os.close(screen)
    os.killpg(drill.pid, signal.SIGHUP)
    result = result_of(drill)
    kept = [log.read_text() for log in site.bench.logs.glob("closed/*.log")]
    site.expect("an undo that prints works without a terminal", result, UNKNOWN, kept == ["starting\n"])
    site.script("remote", f"touch {site.home}/asked; sleep 3; {site.commands['kill']}; touch {site.home}/landed")
    drill = site.start_drill("failover", kill=f"(setsid {site.home}/remote &); until [ -e {site.home}/landed ]; do sleep .1; done")
    wait_for("the command", (site.home / "asked").exists, 90)
    os.killpg(drill.pid, signal.SIGINT)
    site.expect("Ctrl-C lets a remote command finish before its undo", result_of(drill), UNKNOWN, (site.home / "landed").exists())
    drill = site.start_drill("record --duration=1h")
    await_line(drill, "cause your faults")
    site.kill(3)
    drill.send_signal(signal.SIGINT)
    result, later = result_of(drill), site.drill("move-leader --duration=1s")
    site.start(3)
    site.bench.expect("a member that is left dead is named", result, UNKNOWN, says(result, "not healthy again: m3"))
    site.expect("a member that is dead throughout prevents passed", later, UNKNOWN, says(later, "m3 was unhealthy") and not later["anomalies"])


def check_other_drills(site: Site) -> None:
    results = sorted(map(result_of, [site.start_drill(f"{plan} --duration=5s") for plan in ("failover", "rolling-restart --prefix=/other")]),
                     key=lambda result: int(result["status"]))
    site.expect("of two drills one runs", results[1], REFUSED, results[0]["status"] == PASSED and says(results[1], "another drill is running"))
    drill = site.start_drill("record --duration=5s")
    await_line(drill, "cause your faults")
    site.ask("del", "--prefix", "/veche-drill/2")
    result = result_of(drill)
    site.expect("keys that another client deletes are not lost", result, UNKNOWN, says(result, "not by the drill") and result["lostWrites"] == 0)
    # The first endpoint's member stays dead, so the next drill needs a second one.
    site.ask("move-leader", "m1")
    site.flags[0] += f",https://{address_of(2)}:2379"
    drill = site.start_drill("failover --duration=1h")
    wait_for("the kill", lambda: not site.is_healthy(), 90)
    drill.kill()
    drill.communicate()
    # Until the others have elected a leader, a drill is refused for that.
    wait_for("the end of its lock", lambda: not re.search("another drill|needs a healthy quorum", str(site.drill("failover")["unknowns"])), 90)
    result = site.drill("failover")
    dead = re.findall(r"MEMBER_NAME=m(\d)", str(result["unknowns"]))
    site.start(int(dead[0]))
    for command in re.findall(r"`veche (del [^`]*)`", str(result["unknowns"])):
        site.ask(*shlex.split(command))
    site.expect("the next drill names what a killed one left, and how to remove it", result, REFUSED, says(result, f"may be in place: kill m{dead[0]}"))


def five(bench: Bench) -> None:
    with machines(bench, 5) as site:
        result = site.drill("split zone-loss " + ("--zone=z1" if bench.system == "veche" else "--zone=m2,m3"))
        actions = [fault["action"] for fault in result["faults"]]
        site.expect("three against two, and the loss of a zone", result, PASSED, re.fullmatch(r"cut off m\d, m\d; kill m2, m3", "; ".join(actions)))
        site.expect("a zone with a majority is refused", site.drill("zone-loss --zone=m1,m2,m3"), REFUSED)


def lies(bench: Bench) -> None:
    liars = [Liar(2500 + number, 2300 + number) for number in (1, 2, 3)]
    with loopback(bench, "lies", advertised="http://127.0.0.1:250{}") as site:
        words = "move-leader --duration=1s --rate=100 --request-timeout=2s --recovery-timeout=8s"
        site.expect("an honest proxy passes", site.drill(words), PASSED)
        for name in bench.lies:
            for liar in liars if LIES[name].everywhere else liars[2:]:
                liar.lie, liar.told = LIES[name], 0
            result = site.drill(words)
            told = sum(liar.told for liar in liars if liar.lie)
            for liar in liars:
                liar.lie = None
            bench.expect(f"lie {name}, told {told} times", result, LIES[name].status, told)
            site.ask("del", "--prefix", "/veche-drill/")
    for liar in liars:
        liar.stop()


def healthy(bench: Bench) -> None:
    for kind in ("learner", "witness") if bench.system == "veche" else ("learner",):
        with loopback(bench, kind) as site:
            peers = PEERS | {"m4": "http://127.0.0.1:2404"}
            wait_for("the new member", lambda: site.ask("member", "add", "m4", f"--{kind}", f"--peer-urls={peers['m4']}"), 60)
            flags = [*identity_flags("m4", f"{site.home}/m4.data", peers), *listen_flags("http://127.0.0.1:2304", peers["m4"])]
            site.script_member(4, [*bench.serve, *flags, "--initial-cluster-state=existing", *["--witness"] * (kind == "witness")])
            site.count = 4
            site.start(4)
            result = site.drill("failover")
            added = [(member["kind"], member["keys"] is None) for member in result.get("members", [])[3:]]
            site.expect(f"a cluster with a {kind} passes", result, PASSED, added == [(kind, kind == "witness")])
    with loopback(bench, "compacted") as site:
        drill = site.start_drill("move-leader --duration=5s")
        while drill.poll() is None:
            site.ask("compact", (ask("http://127.0.0.1:2301/v3/maintenance/status", {}, seconds=20) or {})["header"]["revision"])
        result = result_of(drill)
        bench.checks.that(f"{bench.system}: compactions cause no anomaly", result.get("answers") and not result["anomalies"],
                          result["anomalies"] or result["unknowns"])


def setups(bench: Bench) -> None:
    with loopback(bench, "plain", advertised="http://127.0.0.1:2301,http://127.0.0.1:230{}") as site:
        balance(2600, [2301, 2302, 2303])
        site.flags[0] = "--endpoints=127.0.0.1:2600"
        for _ in range(2):
            result = site.drill("move-leader failover")
            site.expect("members are found behind a load balancer and a shared URL", result, PASSED, len(result.get("members", [])) in (3, 4))
    with loopback(bench, "quota", f"--quota-backend-bytes={2 << 20}") as site:
        result = site.drill("record --duration=1h --dry-run")
        site.expect("a drill that would fill the quota is refused", result, REFUSED, says(result, "of its quota"))
        drill = site.start_drill("record --duration=90s")
        await_line(drill, "cause your faults")
        size = "dbSizeInUse" if bench.system == "veche" else "dbSize"
        while drill.poll() is None and int((ask("http://127.0.0.1:2301/v3/maintenance/status", {}, seconds=20) or {})[size]) < 1_750_000:
            site.ask("put", "ballast", "x" * 60_000)
        result = result_of(drill)
        site.expect("a drill stops before the quota", result, UNKNOWN, says(result, "stopped writing") and "OK" in site.ask("put", "still", "works"))
    with loopback(bench, "patient", "--election-timeout=12000", "--heartbeat-interval=500") as site:
        result = result_of(site.start_drill("freeze"))
        site.expect("a long election timeout passes", result, PASSED, result.get("electionTimeoutSeconds") == 12)
    (check_dev if bench.system == "veche" else check_members_that_differ)(bench)


def check_members_that_differ(bench: Bench) -> None:
    """m3 is restored from a snapshot of equal revision that has another value."""
    for name, value in ("twin", "000"), ("real", "100"):
        with loopback(bench, name) as site:
            site.ask("put", "balance", value)
            subprocess.run([Path(bench.serve[0]).with_name("etcdctl"), site.flags[0], "snapshot", "save", bench.home / f"{name}.db"],
                           check=True, capture_output=True)
    for name, source in ("m1", "real"), ("m2", "real"), ("m3", "twin"):
        restore = ["snapshot", "restore", f"{bench.home}/{source}.db", *identity_flags(name, f"{bench.home}/differ/{name}.data", PEERS)]
        subprocess.run([Path(bench.serve[0]).with_name("etcdutl"), *restore], check=True, capture_output=True)
    with loopback(bench, "differ") as site:
        result = site.drill("move-leader --duration=1s")
        site.expect("members that differ in another client's key fail", result, FAILED, says(result, "HashKV of revision"))


def check_dev(bench: Bench) -> None:
    with open(bench.logs / "dev.log", "w") as log:
        dev = subprocess.Popen([bench.veche, "dev", f"--data-dir={bench.home}/dev"], stdout=log, stderr=log)
    wait_for("veche dev", lambda: "3 of 3 healthy" in subprocess.run([bench.veche, "status"], capture_output=True, text=True).stdout, 120)
    drill = subprocess.Popen([bench.veche, "drill", "failover", "--output=json"], cwd=bench.logs, text=True, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
    bench.expect("failover needs no commands against veche dev", result_of(drill), PASSED)
    dev.terminate()
    dev.wait()


def balance(port: int, members: Sequence[int]) -> None:
    """Gives each connection to a random member, until the script ends."""
    async def copy(source: asyncio.StreamReader, sink: asyncio.StreamWriter) -> None:
        try:
            while data := await source.read(65536):
                sink.write(data)
        finally:
            sink.close()

    async def forward(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        try:
            member = await asyncio.open_connection("127.0.0.1", random.choice(members))
            await asyncio.gather(copy(reader, member[1]), copy(member[0], writer), return_exceptions=True)
        except OSError:
            writer.close()

    async def serve() -> None:
        await (await asyncio.start_server(forward, "127.0.0.1", port, reuse_port=True)).serve_forever()

    threading.Thread(target=lambda: asyncio.run(serve()), daemon=True).start()
