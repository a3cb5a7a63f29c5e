"""The faults."""
import base64
import os
import signal
import time
from collections.abc import Callable
from dataclasses import dataclass

from harness import wait_for, wait_until
from harness.api import encode

from .world import VICTIM, World

Step = Callable[[World], object]
VICTIMS_LINKS = [(1, 2), (1, 3)]
SECONDS = 20
FOR_GOOD_SECONDS = 3600
MISSED_MEGABYTES = 60


@dataclass(frozen=True)
class Row:
    name: str
    title: str
    # The measurement begins with it, and ends when it has returned and `seconds` have passed since the beginning.
    fault: Step
    seconds: int = SECONDS
    sick: tuple[str, ...] = (VICTIM,)
    # The sick processes run, so they can send their clients elsewhere.
    must_recover: bool = True
    voters: int = 3
    leader: str = VICTIM
    before_start: Step | None = None
    before_fault: Step | None = None
    systems: tuple[str, ...] = ("veche", "etcd")


def kill(world: World) -> None:
    world.kill(VICTIM)
    del world.processes[VICTIM]


def restart_each(world: World) -> None:
    for name in world.names:
        world.stop(name)
        world.start(name)
        world.require_healthy()
        time.sleep(3)


def transfer_ten_times(world: World) -> None:
    for turn in range(1, 11):
        world.make_leader(world.names[turn % len(world.names)])
        time.sleep(1)


def flap(world: World) -> None:
    for _ in range(7):
        world.network.cut(VICTIMS_LINKS)
        time.sleep(1.5)
        world.network.heal()
        time.sleep(1.5)


def pause(world: World, seconds: int) -> None:
    world.processes[VICTIM].send_signal(signal.SIGSTOP)
    time.sleep(seconds)
    world.processes[VICTIM].send_signal(signal.SIGCONT)


def flood(world: World, writers: int) -> None:
    world.shape([*VICTIMS_LINKS, (2, 3)], megabits=50)
    world.start_client("writers.jsonl", f"-writers={writers}")


def jump(world: World) -> None:
    for seconds in (86400, -86400, 0):
        world.offset_wall_clock(seconds)
        time.sleep(6)


def restart(world: World) -> None:
    """A slow start must not shorten the time in which clients can reach the member."""
    world.start(VICTIM)
    wait_until(world.victim_listens, SECONDS)
    time.sleep(SECONDS)


def kill_and_cut_off(world: World) -> None:
    kill(world)
    world.network.cut(VICTIMS_LINKS)


def fall_behind(world: World) -> None:
    kill(world)
    for number in range(MISSED_MEGABYTES):
        put = {"key": encode(f"missed/{number}"), "value": base64.b64encode(os.urandom(1_000_000)).decode()}
        wait_for("a large put", lambda: world.post("m2", "/v3/kv/put", put, seconds=10))
    world.shape(VICTIMS_LINKS, megabits=20)


ROWS = [
    Row("killed", "leader killed", kill, must_recover=False),
    Row("rolling", "rolling SIGTERM", restart_each, sick=(), must_recover=False),
    Row("transfers", "ten transfers", transfer_ten_times, sick=()),
    Row("slow-links", "leader's round trip 600 ms", lambda world: world.shape(VICTIMS_LINKS, delay_ms=300)),
    Row("sync-2", "leader's fsync 2 s", lambda world: world.delay_syncs(2), before_start=World.control_syncs),
    Row("sync-3.5", "leader's fsync 3.5 s", lambda world: world.delay_syncs(3.5), before_start=World.control_syncs),
    Row("sync-hangs", "leader's fsync hangs", lambda world: world.delay_syncs(FOR_GOOD_SECONDS), before_start=World.control_syncs),
    Row("follower-sync-hangs", "follower's fsync hangs", lambda world: world.delay_syncs(FOR_GOOD_SECONDS), leader="m2", before_start=World.control_syncs),
    Row("partial", "leader reaches one follower", lambda world: world.network.cut([(1, 2)]), leader="m2"),
    Row("no-receive", "leader cannot receive", lambda world: world.network.drop([(2, 1), (3, 1)])),
    Row("no-send", "leader cannot send", lambda world: world.network.drop(VICTIMS_LINKS)),
    Row("flap", "leader's links flap every 1.5 s", flap),
    Row("paused-3", "leader paused 3 s", lambda world: pause(world, 3), must_recover=False),
    Row("paused-30", "leader paused 30 s", lambda world: pause(world, 30), seconds=40, must_recover=False),
    Row("catch-up", f"follower catches up {MISSED_MEGABYTES} MB at 20 Mbit/s", restart, leader="m2", before_fault=fall_behind),
    Row("restart-cut-off", "follower restarts and reaches no peer", restart, leader="m2", before_fault=kill_and_cut_off),
    Row("site-cut", "five voters, leader's site of two cut off", lambda world: world.network.cut((a, b) for a in (1, 2) for b in (3, 4, 5)),
        sick=(VICTIM, "m2"), voters=5),
    Row("writers-45", "45 writers of 100 KB, 50 Mbit/s", lambda world: flood(world, 45), sick=(), must_recover=False),
    Row("writers-200", "200 such writers", lambda world: flood(world, 200), sick=(), must_recover=False),
    Row("clock", "leader's wall clock jumps by days", jump, sick=(), before_start=World.control_wall_clock, systems=("veche",)),
]
BY_NAME = {row.name: row for row in ROWS}
