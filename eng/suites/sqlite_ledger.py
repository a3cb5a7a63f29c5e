"""Three processes with a state in SQLite, under load. After every event, each member must hold exactly the transfers that were acknowledged."""
import collections
import concurrent.futures
import contextlib
import http.client
import itertools
import json
import random
import shutil
import subprocess
import threading
import time
import uuid
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any, NamedTuple

from harness import Checks, Stuck, wait_for
from harness.cgroups import memory_limit

CLIENTS, THINK_SECONDS, TRANSFERS_PER_PHASE, ACCOUNTS_PER_COMMAND = 4, 0.02, 200, 10_000
OPENING_BALANCE, PATIENCE_SECONDS = 1000, 900


class Event(NamedTuple):
    name: str
    seconds: float
    # The longest time in which no transfer was acknowledged, and the longest that one took with its retries.
    pause_seconds: float
    slowest_seconds: float


def ask(member: int, method: str, path: str) -> tuple[int, Any]:
    """Status 0 when there is no response."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", 5030 + member, timeout=PATIENCE_SECONDS)) as connection:
        try:
            connection.request(method, path)
            response = connection.getresponse()
            return response.status, json.loads(response.read() or "null")
        except (OSError, http.client.HTTPException):
            return 0, None


def address_of(member: int) -> str:
    return f"127.0.0.1:{7030 + member}"


class Bank:
    def __init__(self, checks: Checks, program: str, home: Path, logs: Path, accounts: int, memory_mib: int | None) -> None:
        self.checks, self.program, self.home, self.logs = checks, program, home, logs
        self.accounts, self.memory_mib = accounts, memory_mib
        self.members = [1, 2, 3]
        self.processes: dict[int, subprocess.Popen[bytes]] = {}
        self.limits = contextlib.ExitStack()
        self.prefixes: dict[int, list[str]] = {}
        self.postings: list[list[int]] = []
        self.events: list[Event] = []
        self.peak_mib = 0

    def start(self, member: int, release: int = 1) -> None:
        if member not in self.prefixes:
            (self.logs / f"ledger{member}.log").write_text("")
            self.prefixes[member] = self.limits.enter_context(memory_limit(self.memory_mib << 20)) if self.memory_mib else []
        settings = {"Id": member, "ClusterId": 45, "DataDirectory": self.home / f"ledger{member}", "Join": member > 3, "HoldsActivation": True,
                    **{f"Members:{each}": address_of(each) for each in ([member] if member > 3 else [1, 2, 3])}}
        with open(self.logs / f"ledger{member}.log", "a") as log:
            self.processes[member] = subprocess.Popen(
                [*self.prefixes[member], "dotnet", self.program, f"--urls=http://127.0.0.1:{5030 + member}", f"--Release={release}",
                 "--Logging:LogLevel:Microsoft=None", *(f"--Replica:{name}={value}" for name, value in settings.items())],
                cwd=Path(self.program).parent, stdout=log, stderr=log)

    def stop(self, member: int, cleanly: bool = False) -> None:
        process = self.processes.pop(member)
        if process.poll() is None:
            self.peak_mib = max(self.peak_mib, int(Path(f"/proc/{process.pid}/status").read_text().split("VmHWM:")[1].split()[0]) >> 10)
        (process.terminate if cleanly else process.kill)()
        process.wait()

    def send(self, members: list[int], method: str, path: str) -> Any:
        """Tries these members in turn, until one has an answer."""
        deadline, turns = time.monotonic() + PATIENCE_SECONDS, itertools.cycle(members)
        while (answer := ask(next(turns), method, path))[0] in (0, 503, 504) and time.monotonic() < deadline:
            if ended := [member for member, process in list(self.processes.items()) if process.poll() is not None and self.processes.get(member) is process]:
                raise Stuck(f"the processes of {ended} have ended by themselves")
            time.sleep(0.02)
        if answer[0] not in (200, 204):
            raise Stuck(f"{method} {path} was answered with {answer}")
        return answer[1]

    def status(self, member: int) -> Any:
        return self.send([member], "GET", "/replica/status")

    def await_catch_up(self, member: int) -> None:
        committed = max(self.status(each)["committed"] for each in self.members)
        wait_for(f"member {member}", lambda: self.status(member)["applied"] >= committed, PATIENCE_SECONDS)

    def await_transfers(self) -> None:
        goal = len(self.postings) + TRANSFERS_PER_PHASE
        wait_for(f"transfer {goal}", lambda: len(self.postings) >= goal, PATIENCE_SECONDS)

    def transfer(self) -> tuple[float, float]:
        """When it ended, and how long it took."""
        began, amount = time.monotonic(), random.randint(1, 9)
        source, target = random.sample(range(1, self.accounts + 1), 2)
        posting = self.send(random.sample(self.members, 3), "POST", f"/transfers?from={source}&to={target}&amount={amount}&key={uuid.uuid4()}")
        self.postings.append([posting, source, target, amount])
        return time.monotonic(), time.monotonic() - began

    @contextlib.contextmanager
    def load(self, name: str) -> Iterator[None]:
        """Clients transfer before, during and after the event. Then the ledger is checked."""
        done = threading.Event()

        def client() -> list[tuple[float, float]]:
            return [self.transfer() for _ in iter(lambda: done.wait(THINK_SECONDS), True)]

        with concurrent.futures.ThreadPoolExecutor(CLIENTS) as pool:
            clients = [pool.submit(client) for _ in range(CLIENTS)]
            try:
                self.await_transfers()
                began = time.monotonic()
                yield
                seconds = time.monotonic() - began
                self.await_transfers()
            finally:
                done.set()
        transfers = sorted(transfer for each in clients for transfer in each.result() if transfer[0] >= began)
        pause = max(later - earlier for earlier, later in itertools.pairwise([began, *(ended for ended, _ in transfers)]))
        self.events.append(Event(name, seconds, pause, max(took for _, took in transfers)))
        self.check_ledger(name)

    def check_ledger(self, event: str) -> None:
        moved: collections.Counter[int] = collections.Counter()
        for _, source, target, amount in self.postings:
            moved.update({source: -amount, target: amount})
        expected = {"accounts": self.accounts, "postings": sorted(self.postings),
                    "changed": [[account, OPENING_BALANCE + amount] for account, amount in sorted(moved.items()) if amount]}
        wrong = [member for member in self.members if self.send([member], "GET", "/audit") != expected]
        self.checks.that(f"{event}: all members have exactly the {len(self.postings)} acknowledged transfers, and their balances", not wrong, wrong or "")


def fill(bank: Bank) -> None:
    for member in bank.members:
        bank.start(member)
    for member in bank.members:
        bank.status(member)
    for first in range(1, bank.accounts + 1, ACCOUNTS_PER_COMMAND):
        bank.send(bank.members, "POST", f"/accounts?first={first}&last={min(first + ACCOUNTS_PER_COMMAND - 1, bank.accounts)}")
    for member in bank.members:
        bank.send([member], "PUT", "/replica/snapshot")
    with bank.load("no event"):
        bank.await_transfers()


def overdraw(bank: Bank) -> None:
    with bank.load("30 commands that throw"):
        statuses = {ask(member, "POST", f"/transfers?from=1&to=2&amount=1000000&key={uuid.uuid4()}")[0] for member in 10 * bank.members}
    bank.checks.that("each of them fails its caller", statuses == {422}, statuses)


def scan(bank: Bank) -> None:
    with bank.load("a read of every row, at each member in turn"):
        audits = [bank.send([member], "GET", "/audit") for member in bank.members]
    bank.checks.that("each of those reads sees whole transfers", all(sum(balance - OPENING_BALANCE for _, balance in each["changed"]) == 0 for each in audits))


def kill_leader(bank: Bank) -> None:
    with bank.load("`kill -9` of the leader, and its return"):
        leader = int(wait_for("a leader", lambda: str(bank.status(1)["leader"] or "")))
        bank.stop(leader)
        bank.await_transfers()
        bank.start(leader)
        bank.await_catch_up(leader)


def lose_volume(bank: Bank) -> None:
    for member in bank.members:
        bank.send([member], "PUT", "/replica/snapshot")
    with bank.load("a follower's volume is lost, and a new member takes the database"):
        lost = 2 if bank.status(1)["leader"] == "3" else 3
        bank.stop(lost)
        shutil.rmtree(bank.home / f"ledger{lost}")
        bank.start(4)
        bank.status(4)
        bank.send([1], "PUT", f"/replica/members/4?address={address_of(4)}&replaces={lost}")
        bank.members = [4 if member == lost else member for member in bank.members]
    bank.checks.that("the new member has installed a snapshot", "applied snapshot" in (bank.logs / "ledger4.log").read_text())


def migrate(bank: Bank) -> None:
    with bank.load("a rolling deployment, with its activation held"):
        for member in bank.members:
            bank.stop(member, cleanly=True)
            bank.start(member, release=2)
            bank.await_catch_up(member)
    held = [bank.status(member)["activeVersion"] for member in bank.members]
    with bank.load("a migration that rewrites every row"):
        bank.send([1], "PUT", "/replica/activation")
    active = [bank.status(member)["activeVersion"] for member in bank.members]
    bank.checks.that("version 2 is active at all members, and only since the call", held == [1] * 3 and active == [2] * 3, f"{held}, {active}")


def check(bank: Bank) -> None:
    steps: list[Callable[[Bank], None]] = [fill, overdraw, scan, kill_leader, lose_volume, migrate]
    with bank.limits:
        try:
            for step in steps:
                step(bank)
            alarms = [log.name for log in bank.logs.glob("ledger*.log") if any(f"Veche.Replica[{event}]" in log.read_text() for event in (766, 768))]
            bank.checks.that("no member has found a state that differs", not alarms, " ".join(alarms))
        except Stuck as error:
            bank.checks.that("the ledger goes through every event", False, error)
        finally:
            for member in list(bank.processes):
                bank.stop(member)
