"""One run of a script on a real system, as ScriptRun and Experiment in src/tools/Veche.Lab do it to a model.

The script's time begins when the cluster is ready.
"""
import asyncio
import math
import os
import re
import time
from collections.abc import Awaitable, Callable, Sequence

from .client import Client
from .driver import SERVERS, Driver, Process, Request, RunFailed
from .history import History, Outcome
from .machines import Machines
from .script import FAULTS, REQUESTS, Script, Step
from .wire import FAILED

WHEN_SECONDS = 600
# Clients go on for so long after the final repair.
AFTERWARDS_SECONDS = 10
# The final read waits until all servers have agreed on a leader for a while, but no longer than the model's does.
AGREED_SECONDS, SETTLE_SECONDS = 4, 120
ANSWER_SECONDS = 120
# Clients that the machine stops for longer may miss a state that the comparison is about.
MAX_STALL_SECONDS = 3
# A cluster that acknowledges a smaller share of the writes before any fault is not the healthy one that the model begins with.
MIN_SERVED = 0.8


class Run:
    def __init__(self, driver: Driver, script: Script) -> None:
        self.driver, self.script, self.machines, self.history = driver, script, Machines(driver), History()
        self.clients = [Client(number, driver, self.history) for number in SERVERS]
        self.servers = [Process("server", machine) for machine in SERVERS]
        self._answers: list[asyncio.Task[str]] = []
        # Machines in the order in which they were seen to become leader.
        self._leaders: list[int] = []
        self._claims: set[int] = set()
        self._waits_for_new_leader = any(step.moment == "new leader" for step in script.steps)
        self._it: list[Process] = []
        self._fault: float | None = None
        self._old_leader = 0
        self._start = self._last_step = 0.0
        self.load = os.getloadavg()[0]

    @property
    def stall(self) -> float:
        return max(client.stall for client in self.clients)

    def timeline(self) -> list[dict[str, object]]:
        """Each write with its times in the script, for the logs."""
        def time_of(moment: float) -> float | None:
            return round(moment - self._start, 3) if moment < math.inf else None

        return [{"key": write.key, "call": time_of(write.call), "acknowledged": time_of(write.acknowledged), "missed": time_of(write.missed)}
                for write in self.history.writes]

    async def run(self) -> Outcome:
        await self._begin()
        is_over = asyncio.Event()
        workers = [asyncio.create_task(client.work(pace, is_over)) for client in self.clients if (pace := self.script.pace)]
        for step in self.script.steps:
            try:
                await self._wait(step)
                await self._do(step)
            except RunFailed as failure:
                raise RunFailed(f"line {step.line}, '{step.text}': {failure}") from None
        answers = await asyncio.gather(*self._answers)
        repair = self._last_step if self.script.steps[-1].verb in ("heal", "start", "resume") and not answers else time.monotonic()
        self.load = os.getloadavg()[0]
        await asyncio.to_thread(self.machines.repair)
        await asyncio.sleep(AFTERWARDS_SECONDS)
        is_over.set()
        await asyncio.gather(*workers)
        if self.stall > MAX_STALL_SECONDS:
            raise RunFailed(f"the machine was too busy: the clients stood still for {self.stall:.1f} s")
        if workers and not (self.history.reads and self.history.acknowledged):
            raise RunFailed("the clients had no write acknowledged, or no read answered")
        outcome = self.history.judge(await self._final_read(), self._fault, repair, self._old_leader)
        outcome.answers = list(answers)
        return outcome

    async def _begin(self) -> None:
        await asyncio.to_thread(self.machines.start, self.machines.all)
        await self.driver.form()
        await self.driver.until("all servers agree on a leader", self._is_agreed)
        # A power loss is to meet servers that were installed long ago.
        for disk in self.driver.disks.values():
            await asyncio.to_thread(disk.sync)
        self._start = self._last_step = time.monotonic()
        self._tell("the cluster is ready")

    def _tell(self, text: str) -> None:
        print(f"{time.strftime('%H:%M:%S')} {time.monotonic() - self._start:7.2f} s  {text}", flush=True)

    async def _roles(self) -> dict[int, bool | None]:
        running = [server.machine for server in self.servers if self.machines.is_running(server)]
        roles = dict(zip(running, await asyncio.gather(*map(self.driver.role, running))))
        claims = {machine for machine, role in roles.items() if role}
        self._leaders += sorted(claims - self._claims)
        self._claims = claims
        return roles

    async def _is_agreed(self) -> bool:
        roles = await self._roles()
        return len(self._claims) == 1 and None not in roles.values() and (bool(self._start) or len(roles) == len(SERVERS))

    async def _leader(self) -> int:
        """Of several that call themselves leader, the latest. Without any, the last that did."""
        await self._roles()
        return next((machine for machine in reversed(self._leaders) if machine in self._claims), self._leaders[-1])

    async def _wait(self, step: Step) -> None:
        if step.moment in ("at", "after"):
            await asyncio.sleep((self._start if step.moment == "at" else self._last_step) + step.amount - time.monotonic())
            return
        before = self._leaders[-1]

        async def has_happened() -> bool:
            if step.moment == "writes":
                return len(self.history.acknowledged) >= step.amount
            leader = await self._leader()
            return leader in self._claims and (step.moment == "leader" or leader != before)

        if not await _within(WHEN_SECONDS, has_happened):
            raise RunFailed(f"its moment did not come within {WHEN_SECONDS} s")

    async def _do(self, step: Step) -> None:
        is_first_fault = step.verb in FAULTS and self._fault is None
        # Asking the servers takes time, which a step that follows another at once does not have.
        needs_leader = is_first_fault or re.search("leader|follower", step.whom + step.others) or self._waits_for_new_leader
        leader = await self._leader() if needs_leader else self._leaders[-1]
        whom = self._targets(step.whom, leader, [])
        machines = sorted({process.machine for process in whom})
        if step.whom and not whom:
            raise RunFailed(f"'{step.whom}' names no process")
        moment = time.monotonic()
        if step.verb in REQUESTS:
            request = Request(step.verb, step.key, {**self.driver.settings, **step.settings}, step.value, step.expected)
            server = next((process.machine for process in whom if process in self.servers), None)
            if server is None:
                raise RunFailed("no database server")
            self._answers.append(asyncio.create_task(self.clients[server - 1].do(request, only=server)))
        else:
            others = sorted({process.machine for process in self._targets(step.others, leader, machines)})
            actions: dict[str, Callable[[], float | None]] = {
                "cut": lambda: self.machines.cut(machines, others, step.is_one_way), "heal": self.driver.network.heal,
                "kill": lambda: self.machines.kill(whom), "pause": lambda: self.machines.pause(whom), "resume": lambda: self.machines.resume(whom),
                "power-off": lambda: self.machines.power_off(machines), "lose-disk": lambda: self.machines.lose_disk(machines),
                "start": lambda: self.machines.start(machines)}
            held_from = await asyncio.to_thread(actions[step.verb])
            moment = held_from or moment
            self._it = whom or self._it
        if is_first_fault:
            self._fault, self._old_leader = moment, leader
            served, due = self.history.served_before(moment)
            if served < MIN_SERVED * due:
                raise RunFailed(f"the cluster was not healthy before the fault: {served} of {due} writes were acknowledged")
            for client in self.clients:
                client.expects_faults = True
        self._last_step = moment
        self._tell(f"{step.text}: {', '.join(map(str, whom)) or 'done'}")

    def _targets(self, text: str, leader: int, named: Sequence[int]) -> list[Process]:
        everything = list(self.driver.processes)
        followers = [server for server in self.servers if server.machine != leader]
        names = {"": [], "leader": [self.servers[leader - 1]], "follower": followers[:1], "followers": followers, "all": self.servers, "dc1": self.servers,
                 "everything": everything, "it": self._it, "others": [process for process in everything if process.machine not in named],
                 **{f"follower{number}": [follower] for number, follower in enumerate(followers, 1)},
                 **{str(server.machine): [server] for server in self.servers},
                 **{str(process) if process.machine in SERVERS else process.kind: [process] for process in everything}}
        found: list[Process] = []
        for part in text.split(","):
            kind, _, where = part.rpartition("@")
            there = names.get(where, [])
            beside = [process for process in everything if process.kind == kind.replace("member", "server") and process.machine in {p.machine for p in there}]
            found += self.servers if kind == "dc" else beside if kind else there
        return list(dict.fromkeys(found))

    async def _final_read(self) -> dict[str, str] | None:
        since, final = time.monotonic(), None

        def have_all_exited() -> bool:
            return not any(map(self.driver.pids, self.driver.processes))

        async def has_settled() -> bool:
            nonlocal since
            leaders = len(self._leaders)
            if not await self._is_agreed() or leaders != len(self._leaders):
                since = time.monotonic()
            return time.monotonic() - since >= AGREED_SECONDS or have_all_exited()

        async def is_answered() -> bool:
            nonlocal final
            leader = await self._leader()
            if len(self._claims) > 1:
                return False
            try:
                async with self.driver.observe(leader, seconds=30) as link:
                    final = await self.driver.read_all(link)
            except FAILED as failure:
                self._tell(f"the final read at server {leader}: {failure!r}")
            return final is not None or have_all_exited()

        self._tell("the servers have settled" if await _within(SETTLE_SECONDS, has_settled) else "not all servers follow one leader")
        if not await _within(ANSWER_SECONDS, is_answered) and len(self._claims) > 1:
            raise RunFailed("several servers lead after the final repair, so no final read can say what is lost")
        return final


async def _within(seconds: float, condition: Callable[[], Awaitable[bool]]) -> bool:
    deadline = time.monotonic() + seconds
    while not await condition():
        if time.monotonic() > deadline:
            return False
        await asyncio.sleep(0.25)
    return True
