"""Runs a crowd against three members, each in a memory cgroup, and judges what happened."""
import json
import subprocess
import urllib.request
from contextlib import ExitStack
from dataclasses import asdict
from pathlib import Path

from harness import Checks, Store, debian_go, shell, wait_until
from harness.api import BROKEN
from harness.cgroups import memory_limit

from .plans import PROMPT, Crowd, Group

MIB = 1 << 20
PATIENCE_SECONDS = 120
# For its put, event, read and keep-alive together, on processors that the crowd saturates.
MAX_MODEST_SECONDS = 15
# The crowd shares the processors with the members, and must not cause an election by that.
FLAGS = ["--election-timeout=5000", "--heartbeat-interval=100", "--quota-backend-bytes=8000000000"]
CONNECTION_BYTES = 100 << 10
USED = "veche_memory_bytes{"
LASTING = USED + 'use="leases"}'


def program() -> Path:
    return debian_go.tree().home / "programs" / "crowd"


def compile_program() -> None:
    debian_go.tree().compile_program(Path(__file__).with_name("crowd"), program())


def margin_bytes(crowd: Crowd) -> int:
    """What the live heap may have beyond the budget's count: caches, pools and the copies of writes, and the connections."""
    connections = sum(group.clients for group in crowd.groups) // (1 if crowd.only_at_leader else 3)
    return crowd.mib * MIB * 3 // 8 + connections * CONNECTION_BYTES


def run(checks: Checks, name: str, crowd: Crowd, binary: str, home: str, logs: str) -> None:
    print(f"{name}: {crowd.mib} MiB, at {'the leader' if crowd.only_at_leader else 'all members'}: {'; '.join(map(str, crowd.groups))}", flush=True)
    store = Store(home, logs, names=[f"{name}-m{number}" for number in (1, 2, 3)], own_sessions=False)
    with ExitStack() as stack:
        commands = {member: [*stack.enter_context(memory_limit(crowd.mib * MIB)), binary, "serve", *FLAGS] for member in store.names}
        proxy_limit = stack.enter_context(memory_limit(crowd.mib * MIB))
        stack.callback(store.stop_all, 0)
        for member, command in commands.items():
            store.start(member, command=command)
        store.require_healthy()
        leader = store.ready()[0] or store.names[0]
        asked = [leader] if crowd.only_at_leader else store.names
        if crowd.through_proxy:
            asked = [_start_proxy(store, [*proxy_limit, binary], leader)]
        if _load(checks, name, crowd, store, asked):
            follower = next(member for member in store.names if member != leader)
            store.kill(follower)
            store.start(follower, command=commands[follower])
            checks.that(f"{name}: a member restarts in the same memory", wait_until(lambda: store.healthy(follower), PATIENCE_SECONDS)[0])


def _start_proxy(store: Store, command: list[str], member: str) -> str:
    """The store stops it with the members, and it may exit no more than they."""
    name, address = "proxy", "127.0.0.1:23790"
    store.client[name] = f"http://{address}"
    store.processes[name] = shell.spawn([*command, "grpc-proxy", "start", f"--endpoints={store.client[member]}", f"--listen-addr={address}"],
                                        f"{store.logs}/{name}.log", False)
    wait_until(lambda: store.healthy(name), PATIENCE_SECONDS)
    return name


def _load(checks: Checks, name: str, crowd: Crowd, store: Store, asked: list[str]) -> bool:
    """Returns whether all members still run."""
    groups = [Group("modest", len(asked), 100), *crowd.groups]
    endpoints = [store.client[member].removeprefix("http://") for member in asked]
    counted, live = dict.fromkeys(store.names, 0.0), dict.fromkeys(store.names, 0.0)

    def exited() -> dict[str, int]:
        return {member: process.returncode for member, process in store.processes.items() if process.poll() is not None}

    def start(some: list[Group]) -> subprocess.Popen[bytes]:
        plan = {"endpoints": endpoints, "seconds": crowd.seconds, "groups": list(map(asdict, some))}
        return subprocess.Popen([program(), json.dumps(plan)], stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    # In the crowd's process, the modest client would wait for the crowd's threads.
    with start(groups[:1]) as modest, start(crowd.groups) as clients:
        while not wait_until(lambda: clients.poll() is not None or exited(), 0.5)[0]:
            for member in store.names:
                metrics = _metrics(store, member)
                counted[member] = max(counted[member], _counted(metrics))
                live[member] = max(live[member], metrics.get("veche_heap_live_bytes", 0))
        if exited():
            modest.kill()
            clients.kill()
        outputs = [process.communicate()[0] for process in (modest, clients)]
    if not checks.that(f"{name}: no member exits", not exited(), exited()):
        return False
    if checks.that(f"{name}: the clients finish", modest.returncode == clients.returncode == 0):
        for group, seen in zip(groups, (one for output in outputs for one in json.loads(output))):
            detail = f"{seen['Served']} served, the slowest in {seen['Slowest']:.1f} s; {seen['Refused']} refused; {seen['Failed']} failed {seen['Error']}"
            is_put_off = group.call == "modest" and (seen["Refused"] or seen["Slowest"] > MAX_MODEST_SECONDS)
            if group.speed == PROMPT:
                checks.that(f"{name}: {group}", seen["Served"] and not seen["Failed"] and not is_put_off, detail)
    worst = max(store.names, key=lambda member: live[member] - counted[member])
    checks.that(f"{name}: the live heap stays within {margin_bytes(crowd) // MIB} MiB of the count", counted[worst] > 0
                and live[worst] <= counted[worst] + margin_bytes(crowd), f"peaks of {live[worst] / MIB:.0f} and {counted[worst] / MIB:.0f} MiB")
    checks.that(f"{name}: all but leases is freed", wait_until(lambda: all(_is_idle(_metrics(store, member)) for member in store.names), 30)[0])
    return True


def _counted(metrics: dict[str, float]) -> float:
    return sum(value for series, value in metrics.items() if series.startswith(USED))


def _is_idle(metrics: dict[str, float]) -> bool:
    """The call that asks is counted too."""
    return LASTING in metrics and _counted(metrics) - metrics[LASTING] < 32 << 10


def _metrics(store: Store, member: str) -> dict[str, float]:
    """Empty when the member does not answer."""
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"{store.client[member]}/metrics", timeout=10) as response:
            lines = [line.rsplit(" ", 1) for line in response.read().decode().splitlines() if line.startswith("veche_")]
    except BROKEN:
        return {}
    return {series: float(value) for series, value in lines}
