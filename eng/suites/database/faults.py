"""List-append transactions at all members, while they are killed, paused and partitioned. `veche check` judges the history."""
import collections
import concurrent.futures
import functools
import itertools
import json
import random
import signal
import subprocess
import threading
import time
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

from harness import VECHE, say, wait_for

from .members import FAILED, NO_ANSWER, NOT_SENT, OK, PROGRAM, UNKNOWN, Members, Site, running

CLIENTS, LIVE_KEYS, APPENDS_PER_KEY, COMMITS_PER_ROUND = 9, 4, 40, 30
FAULTS = ["kill", "pause", "isolate", "one link", "kill all"]


class History:
    def __init__(self, members: Members) -> None:
        self.members = members
        self.events: list[dict[str, Any]] = []
        self.answers: list[tuple[int, int]] = []
        self.numbers = itertools.count()
        self.over = threading.Event()

    def client(self, member: int, draw: random.Random) -> None:
        while not self.over.wait(draw.uniform(0, 0.05)):
            numbers = [next(self.numbers) for _ in range(draw.randint(1, 4))]
            keys = [number // (2 * APPENDS_PER_KEY) + draw.randrange(LIVE_KEYS) for number in numbers]
            steps = [["append", key, number] if draw.random() < 0.5 else ["r", key, None] for key, number in zip(keys, numbers)]
            self.events.append({"process": numbers[0], "type": "invoke", "f": "txn", "value": steps})
            status, answer = self.members.ask(member, "/lists", steps=json.dumps(steps), usesEfCore=draw.random() < 0.5)
            outcome = {OK: "ok", FAILED: "fail", NOT_SENT: "fail"}.get(status, "info")
            self.events.append({"process": numbers[0], "type": outcome, "f": "txn", "value": answer if status == OK else steps})
            self.answers.append((member, status))
            self.over.wait(0 if status == OK else 0.3)

    def await_commits(self) -> None:
        start = len(self.answers)
        wait_for("commits at every member", lambda: all(self.answers[start:].count((member, OK)) >= COMMITS_PER_ROUND for member in self.members.ids))


def inject(members: Members, fault: str, draw: random.Random) -> None:
    victim = draw.choice([members.leader(), *members.ids])
    links = [(victim, other) for other in members.ids if other != victim]
    killed = {"kill": [victim], "kill all": members.ids}.get(fault, [])
    say(f"{fault}: member {victim}")
    for member in killed:
        members.kill(member)
    if fault == "pause":
        members.processes[victim].send_signal(signal.SIGSTOP)
    members.site.network.cut({"isolate": links, "one link": links[:1]}.get(fault, []))
    time.sleep(0 if fault == "kill all" else draw.uniform(1, 8))
    members.site.network.heal()
    for member in killed:
        members.start(member)
    members.processes[victim].send_signal(signal.SIGCONT)


def judge(events: list[dict[str, Any]], path: Path) -> subprocess.CompletedProcess[str]:
    path.write_text("".join(json.dumps(event) + "\n" for event in events))
    return subprocess.run([VECHE, "check", str(path), "--model", "list-append"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)


def check(site: Site, seed: int, rounds: int) -> None:
    draw = random.Random(seed)
    go_through(site, draw, [functools.partial(inject, fault=fault, draw=draw) for fault in itertools.islice(itertools.cycle(FAULTS), rounds)])


def check_upgrade(site: Site, seed: int, old: Path) -> None:
    def upgrade(members: Members, member: int) -> None:
        members.kill(member)
        members.program = PROGRAM
        members.start(member)
        # The old members must follow an erasure too.
        members.eventually(member, "/sql", sql="PRAGMA secure_delete = ON; CREATE TABLE IF NOT EXISTS Erased AS SELECT zeroblob(99999); DROP TABLE Erased")

    go_through(site, random.Random(seed), [functools.partial(upgrade, member=member) for member in (1, 2, 3)], old)


def go_through(site: Site, draw: random.Random, events: Sequence[Callable[[Members], None]], program: Path = PROGRAM) -> None:
    with running(site, settings={"SnapshotEntries": 100, "Replica:Sqlite:WaitTimeout": "00:00:04"}, program=program) as members:
        history = History(members)
        with concurrent.futures.ThreadPoolExecutor(CLIENTS) as pool:
            clients = [pool.submit(history.client, 1 + client % 3, random.Random(draw.random())) for client in range(CLIENTS)]
            try:
                for event in events:
                    history.await_commits()
                    event(members)
                history.await_commits()
            finally:
                history.over.set()
        for client in clients:
            client.result()
        members.check_equal()
    statuses = collections.Counter(status for _, status in history.answers)
    site.checks.that("every error is a documented one", set(statuses) <= {OK, FAILED, UNKNOWN, NOT_SENT, NO_ANSWER}, dict(statuses))
    verdict = judge(history.events, site.logs / "history.jsonl")
    site.checks.that("the history is strictly serializable", verdict.returncode == 0, verdict.stdout.strip())
    key = next(step[1] for event in history.events if event["type"] == "ok" for step in event["value"] if step[0] == "r" and step[2])
    stale = [{"process": -1, "type": kind, "f": "txn", "value": [["r", key, None]]} for kind in ("invoke", "ok")]
    site.checks.that("with one stale read it is not", judge(history.events + stale, site.home / "stale.jsonl").returncode == 1)
