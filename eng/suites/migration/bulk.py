"""A million small events, as a backlog and as one deletion: what they cost etcd with a standby, and with a plain watch."""
import os
import subprocess
import time
from collections.abc import Callable
from contextlib import closing
from pathlib import Path

from harness import etcd35
from harness.api import encode
from suites.kubernetes.part import Part
from .world import CALL_SECONDS, World

KEYS_PER_TRANSACTION = 1000
# A standby also asks for a hash after its outage.
MAX_CPU_RATIO = 10


def run(part: Part) -> None:
    world = World(part, "3.5", members=1, etcd_flags=[f"--max-txn-ops={KEYS_PER_TRANSACTION}"])
    world.follow().require()
    with closing(world.connect(world.etcd.urls[0])) as etcd:
        def put(keys: int, value: str = "", each: int = KEYS_PER_TRANSACTION) -> None:
            for first in range(0, keys, each):
                puts = [{"request_put": {"key": encode(f"k/{key:07}"), "value": value}} for key in range(first, first + each)]
                etcd.call("kv/txn", {"success": puts}, CALL_SECONDS)

        def delete() -> None:
            etcd.call("kv/deleterange", {"key": encode("k/"), "range_end": encode("k0")}, CALL_SECONDS)

        for keys in (100_000, 1_000_000):
            measure(world, f"a backlog of {keys:,} puts", keys, lambda: put(keys))
            measure(world, f"a deletion of {keys:,} keys", keys, delete)
        measure(world, "a backlog of 300 MB, which needs fragments,", 300, lambda: put(300, encode("v" * 1_000_000), each=1))
    part.check("the copy is equal", world.status("--verify")["comparison"]["equal"])


def measure(world: World, what: str, events: int, write: Callable[[], None]) -> None:
    member, source = world.veche.members[0], world.etcd.urls[0]
    # A watch begins at the standby's own revision, which is not to count.
    after = int(world.call(source, "kv/put", {"key": encode("mark")})["header"]["revision"])
    world.await_caught_up()
    member.kill()
    write()

    before = cpu_seconds(world)
    command = [f"{etcd35.programs()[0]}/etcdctl", f"--endpoints={source}", *world.tls_flags(), "watch", "--prefix", "k/", f"--rev={after + 1}"]
    with subprocess.Popen(command, stdout=subprocess.PIPE) as watch:
        assert watch.stdout
        for _ in range(3 * events):
            next(watch.stdout)
        watch.kill()
    plain, since = cpu_seconds(world) - before, time.monotonic()
    world.veche.start(member)
    world.await_caught_up()
    standby = cpu_seconds(world) - before - plain
    world.part.check(f"{what} arrives", standby <= MAX_CPU_RATIO * max(plain, 0.5),
                     f"{time.monotonic() - since:.0f} s; CPU {standby:.1f} / {plain:.1f} s")


def cpu_seconds(world: World) -> float:
    fields = Path(f"/proc/{next(iter(world.etcd.processes.values())).pid}/stat").read_text().rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")
