"""Processes of the inventory sample under load. After every event, each member must hold exactly the reservations that were acknowledged."""
import concurrent.futures
import contextlib
import http.client
import itertools
import json
import os
import shutil
import subprocess
import threading
import time
import urllib.error
import urllib.request
import uuid
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import harness
from harness import Checks, Stuck

CLIENTS, APPLES, RESERVATIONS_PER_PHASE = 8, 1_000_000, 200
PATIENCE_SECONDS = 120
Start = Callable[..., subprocess.Popen[bytes]]


def new_key() -> str:
    """A version 7 UUID or another string, at random."""
    timed = uuid.UUID(int=time.time_ns() // 1_000_000 << 80 | 7 << 76 | 2 << 62 | int.from_bytes(os.urandom(7)))
    return str(timed) if timed.int % 2 else f"order {timed}"


def ask(member: int, path: str, key: str | None = None, method: str | None = None) -> tuple[int, bytes]:
    """Status and body of a GET, or of a POST with a key. Status 0 when there is no response."""
    request = urllib.request.Request(f"http://127.0.0.1:{5010 + member}{path}", b"" if key else None, {"Idempotency-Key": key} if key else {}, method=method)
    try:
        with urllib.request.urlopen(request, timeout=20) as response:
            return response.status, response.read()
    except urllib.error.HTTPError as error:
        return error.code, b""
    except (OSError, http.client.HTTPException):
        return 0, b""


def wait_for(what: str, condition: Callable[[], object]) -> None:
    harness.wait_for(what, condition, PATIENCE_SECONDS, pause_seconds=0.02)


class Shop:
    """The processes, and customers who reserve one apple at a time and send a request that got no result to the next member under the same key."""

    def __init__(self, checks: Checks, work: str, start: Start) -> None:
        self.checks, self.work, self.start = checks, work, start
        self.members, self.cluster, self.program = [1, 2, 3], 43, "inventory"
        self.processes: dict[int, subprocess.Popen[bytes]] = {}
        self.starts = itertools.count(1)
        self.acknowledged: dict[str, Any] = {}
        self.retried: set[str] = set()

    def directory(self, member: int) -> str:
        return f"{self.work}/inventory-data/{self.cluster}/{member}"

    def command(self) -> list[str]:
        folder = f"{self.work}/{self.program}/bin/Release/net10.0"
        return ["dotnet", f"{folder}/{self.program}.dll", "--contentRoot", folder]

    def run(self, member: int, *options: str) -> None:
        joins = ["--Replica:Join", "true", f"--Replica:Members:{member}", f"127.0.0.1:{7010 + member}"] if member > 3 else []
        self.processes[member] = self.start(
            f"inventory-start{next(self.starts)}-member{member}", *self.command(),
            "--urls", f"http://127.0.0.1:{5010 + member}", "--Replica:Id", str(member), "--Replica:ClusterId", str(self.cluster),
            "--Replica:DataDirectory", self.directory(member), *joins, *options)

    def kill(self, *members: int) -> None:
        for member in members:
            self.processes[member].kill()
            self.processes.pop(member).wait()

    def wait_until_healthy(self, *members: int) -> None:
        wait_for(f"the health of {members}", lambda: all(ask(member, "/health")[0] == 200 for member in members))

    def send(self, member: int, path: str, key: str | None = None, method: str | None = None) -> Any:
        deadline = time.monotonic() + PATIENCE_SECONDS
        while (answer := ask(member, path, key, method))[0] in (0, 503) and time.monotonic() < deadline:
            if key:
                self.retried.add(key)
                member = next((other for other in self.members if other > member), self.members[0])
            time.sleep(0.02)
        if answer[0] not in (200, 204):
            raise RuntimeError(f"member {member} answered {path} with status {answer[0]}")
        return json.loads(answer[1] or "null")

    def reserve(self, member: int, key: str) -> Any:
        return self.send(member, "/holds/apple?count=1&seconds=3600", key)

    def wait_for_more(self) -> None:
        goal = len(self.acknowledged) + RESERVATIONS_PER_PHASE
        wait_for(f"reservation {goal}", lambda: len(self.acknowledged) >= goal)

    @contextlib.contextmanager
    def load(self, event: str) -> Iterator[None]:
        """Customers shop before, during and after the event. Then the ledger is checked."""
        done = threading.Event()

        def customer(number: int) -> None:
            while not done.is_set():
                key = new_key()
                self.acknowledged[key] = self.reserve(self.members[number % len(self.members)], key)

        with concurrent.futures.ThreadPoolExecutor(CLIENTS) as pool:
            customers = [pool.submit(customer, number) for number in range(CLIENTS)]
            try:
                self.wait_for_more()
                yield
                self.wait_for_more()
            finally:
                done.set()
        for each in customers:
            each.result()
        self.check_ledger(event)

    def holds(self) -> list[Any]:
        return sorted(self.acknowledged.values(), key=lambda hold: hold["id"])

    def check_ledger(self, event: str) -> None:
        self.wait_until_healthy(*self.members)
        stocks, holds = [self.send(member, "/stock") for member in self.members], self.holds()
        self.checks.that(f"after {event}, acknowledged equals applied at members {self.members}",
                         all(stock["holds"] == holds and stock["available"]["apple"] == APPLES - len(holds) for stock in stocks),
                         f"{len(holds)} acknowledged, {[len(stock['holds']) for stock in stocks]} applied")
        sample = list(self.acknowledged.items())[::len(holds) // 50]
        again = [key for key, hold in sample if any(self.reserve(member, key) != hold for member in self.members)]
        self.checks.that("and a request that is sent again gets its first result at every member", not again, " ".join(again[:3]))


def check(checks: Checks, work: str, start: Start) -> None:
    go_through(Shop(checks, work, start), kill_leader, deploy_version_2, lose_volume, restore, lose_majority)


def go_through(shop: Shop, *events: Callable[[Checks, Shop], None]) -> None:
    checks = shop.checks
    try:
        for member in shop.members:
            shop.run(member)
        shop.send(1, f"/stock/apple?count={APPLES}", new_key())
        for event in events:
            event(checks, shop)
    except (Stuck, TimeoutError, RuntimeError, subprocess.TimeoutExpired) as error:
        checks.that("the inventory processes go through every event", False, error)
    finally:
        shop.kill(*list(shop.processes))


def kill_leader(checks: Checks, shop: Shop) -> None:
    shop.send(2, "/stock/pear?count=1", new_key())
    with shop.load("a kill -9 of the leader"):
        leader = shop.send(1, "/leader")
        shop.retried.clear()
        shop.kill(leader)
        shop.send(leader, "/holds/pear?count=1&seconds=1", new_key())
        checks.that("requests were cut off by a kill -9 of the leader, and retried elsewhere", len(shop.retried) > 1, f"{len(shop.retried)} of them")
        shop.wait_for_more()
        shop.run(leader)
        wait_for("the release of an expired hold by the new leader's job", lambda: shop.send(1, "/stock")["available"]["pear"] == 1)


def deploy_version_2(checks: Checks, shop: Shop) -> None:
    bonus, key, first = "/stock/plum?count=100&bonus=50", new_key(), len(shop.acknowledged)
    shop.program = "inventory2"
    with shop.load("a deployment of version 2"):
        for member in shop.members:
            if member != 1:
                checks.that(f"a new property is refused while member {member} has version 1", ask(1, bonus, key)[0] == 503)
            last_of_version_1 = len(shop.acknowledged)
            shop.kill(member)
            shop.run(member)
            shop.wait_until_healthy(member)
            shop.wait_for_more()
        shop.send(1, bonus, key)
    checks.that("and is applied once all have version 2", all(shop.send(member, "/stock")["available"]["plum"] == 150 for member in shop.members))
    steps = [later["id"] - earlier["id"] for earlier, later in itertools.pairwise(shop.holds()[first:])]
    old, new = steps.count(1), steps.count(10)
    checks.that("the new rule took effect at one position, after the last member had it",
                steps == [1] * old + [10] * new and new and first + old + 1 >= last_of_version_1, f"{old} by the old rule, {new} by the new")
    shop.kill(*shop.members)
    for member in shop.members:
        shop.run(member)
    shop.check_ledger("a replay of both versions' commands")


def lose_volume(checks: Checks, shop: Shop) -> None:
    with shop.load("a lost volume"):
        shop.kill(3)
        shutil.rmtree(shop.directory(3))
        shop.run(3)
        wait_for("the emptied member's health check", lambda: ask(3, "/health")[0])
        shop.wait_for_more()
        checks.that("a member that returns with an empty volume is unhealthy and serves nothing", ask(3, "/health")[0] == ask(3, "/stock")[0] == 503)
        shop.run(4)
        shop.send(1, "/members/4?address=127.0.0.1:7014&replaces=3", method="PUT")
        shop.members = [1, 2, 4]
        shop.kill(3)


def restore(checks: Checks, shop: Shop) -> None:
    backup = Path(shop.work, "inventory.backup")
    with shop.load("a backup"):
        before = set(shop.acknowledged.copy())
        status, content = ask(4, "/backup")
        backup.write_bytes(content)
    shop.kill(*shop.members)
    shop.members, shop.cluster = [1, 2, 3], 44
    statuses = []
    for member in shop.members:
        shop.run(member, "--Restore", str(backup))
        statuses.append(shop.processes[member].wait(PATIENCE_SECONDS))
        shop.run(member)
    checks.that("a backup that was taken under load is restored at three members", status == 200 and statuses == [0, 0, 0], statuses)

    # The backup ends somewhere among the reservations that were under way or came later.
    last = shop.send(1, "/stock")["lastId"]
    shop.acknowledged = {key: hold for key, hold in shop.acknowledged.items() if key in before or hold["id"] <= last}
    shop.check_ledger("the restore")


def lose_majority(checks: Checks, shop: Shop) -> None:
    shop.kill(*shop.members)
    shop.members = [1]
    shop.run(1, "--ForceNewCluster", "true")
    with shop.load("the loss of a majority"):
        shop.run(5)
        shop.send(1, "/members/5?address=127.0.0.1:7015", method="PUT")
        shop.members = [1, 5]
