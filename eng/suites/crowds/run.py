"""Runs a crowd against three members, each in a memory cgroup, and judges what happened."""
import json
import subprocess
import urllib.request
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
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
CONNECTION_BYTES = 40 << 10
USED = "veche_memory_bytes{"


def program() -> Path:
    return debian_go.tree().home / "programs" / "crowd"


def compile_program() -> None:
    debian_go.tree().compile_program(Path(__file__).with_name("crowd"), program())


def margin_bytes(crowd: Crowd) -> int:
    """What the live heap may have beyond the budget's count: caches, pools, and the connections."""
    connections = sum(group.clients for group in crowd.groups) // (1 if crowd.only_at_leader else 3)
    return crowd.mib * MIB // 4 + connections * CONNECTION_BYTES


def run(checks: Checks, name: str, crowd: Crowd, binary: str, etcd: str | None, home: str, logs: str) -> None:
    print(f"{name}: {crowd.mib} MiB, at {'the leader' if crowd.only_at_leader else 'all members'}: {'; '.join(map(str, crowd.groups))}", flush=True)
    with memory_limit(crowd.mib * MIB) as proxy_limit, _cluster(name, crowd, [binary, "serve"], home, logs) as (store, commands, asked):
        if crowd.through_proxy:
            asked = [_start_proxy(store, [*proxy_limit, binary], asked[0])]
        if (refused := _load(checks, name, crowd, store, asked)) is None:
            return
        leader = store.ready()[0]
        restarted = store.names if crowd.has_all_leases else [member for member in store.names if member != leader][:1]
        for member in restarted:
            store.kill(member)
            store.start(member, command=commands[member])
        checks.that(f"{name}: members restart in the same memory", wait_until(lambda: all(map(store.healthy, restarted)), PATIENCE_SECONDS)[0])
    if etcd and refused and not crowd.through_proxy and not crowd.has_all_leases:
        with _cluster(f"{name}-etcd", crowd, [etcd], home, logs) as (store, _, asked):
            failure = _failure(crowd, store, asked)
        checks.that(f"{name}: {refused} calls were refused, and etcd does not serve this crowd either", failure, failure)


@contextmanager
def _cluster(name: str, crowd: Crowd, command: list[str], home: str, logs: str) -> Iterator[tuple[Store, dict[str, list[str]], list[str]]]:
    """Yields the members, their commands, and those that the crowd asks."""
    store = Store(home, logs, names=[f"{name}-m{number}" for number in (1, 2, 3)], own_sessions=False)
    with ExitStack() as stack:
        commands = {member: [*stack.enter_context(memory_limit(crowd.mib * MIB)), *command, *FLAGS] for member in store.names}
        stack.callback(store.stop_all, 0)
        for member in store.names:
            store.start(member, command=commands[member])
        store.require_healthy()
        yield store, commands, [store.ready()[0] or store.names[0]] if crowd.only_at_leader else store.names


def _start_clients(store: Store, asked: list[str], groups: list[Group], seconds: int) -> subprocess.Popen[bytes]:
    plan = {"endpoints": [store.client[member].removeprefix("http://") for member in asked], "seconds": seconds, "groups": list(map(asdict, groups))}
    return subprocess.Popen([program(), json.dumps(plan)], stdin=subprocess.PIPE, stdout=subprocess.PIPE)


def _exited(store: Store) -> dict[str, int]:
    return {member: process.returncode for member, process in store.processes.items() if process.poll() is not None}


def _failure(crowd: Crowd, store: Store, asked: list[str]) -> str:
    """How the members fail a crowd's prompt clients; empty when they serve every call."""
    with _start_clients(store, asked, crowd.groups, crowd.seconds) as clients:
        wait_until(lambda: clients.poll() is not None or _exited(store), PATIENCE_SECONDS)
        clients.kill()
        output = clients.communicate()[0]
    if _exited(store) or clients.returncode:
        return f"exited: {_exited(store)}" if _exited(store) else "the clients did not finish"
    unserved = sum(seen["Failed"] + seen["Refused"] for seen in json.loads(output) if seen["Speed"] == PROMPT)
    return f"{unserved} calls were not served" if unserved else ""


def _start_proxy(store: Store, command: list[str], member: str) -> str:
    """The store stops it with the members, and it may exit no more than they."""
    name, address = "proxy", "127.0.0.1:23790"
    store.client[name] = f"http://{address}"
    store.processes[name] = shell.spawn([*command, "grpc-proxy", "start", f"--endpoints={store.client[member]}", f"--listen-addr={address}"],
                                        f"{store.logs}/{name}.log", False)
    wait_until(lambda: store.healthy(name), PATIENCE_SECONDS)
    return name


def _load(checks: Checks, name: str, crowd: Crowd, store: Store, asked: list[str]) -> int | None:
    """Returns how many calls of prompt clients were refused; None when a member has exited."""
    refused = 0
    groups = [Group("modest", len(asked), 100), *crowd.groups]
    counted, live = dict.fromkeys(store.names, 0.0), dict.fromkeys(store.names, 0.0)

    if crowd.has_all_leases:
        granted = json.loads(_start_clients(store, asked, [Group("fill-leases", 6, depth=100)], 0).communicate()[0])[0]
        checks.that(f"{name}: leases are granted up to the limit", granted["Served"] > crowd.mib * 850 and not granted["Failed"], granted["Served"])

    # In the crowd's process, the modest client would wait for the crowd's threads.
    with _start_clients(store, asked, groups[:1], crowd.seconds) as modest, _start_clients(store, asked, crowd.groups, crowd.seconds) as clients:
        while not wait_until(lambda: clients.poll() is not None or _exited(store), 0.5)[0]:
            for member in store.names:
                metrics = _metrics(store.client[member])
                counted[member] = max(counted[member], _counted(metrics))
                live[member] = max(live[member], metrics.get("veche_heap_live_bytes", 0))
        if _exited(store):
            modest.kill()
            clients.kill()
        outputs = [process.communicate()[0] for process in (modest, clients)]
    if not checks.that(f"{name}: no member exits", not _exited(store), _exited(store)):
        return None
    if checks.that(f"{name}: the clients finish", modest.returncode == clients.returncode == 0):
        for group, seen in zip(groups, (one for output in outputs for one in json.loads(output))):
            detail = f"{seen['Served']} served, the slowest in {seen['Slowest']:.1f} s; {seen['Refused']} refused; {seen['Failed']} failed {seen['Error']}"
            is_put_off = group.call == "modest" and (seen["Refused"] or seen["Slowest"] > MAX_MODEST_SECONDS)
            if group.speed == PROMPT:
                refused += seen["Refused"]
                checks.that(f"{name}: {group}", seen["Served"] and not seen["Failed"] and not is_put_off, detail)
    worst = max(store.names, key=lambda member: live[member] - counted[member])
    checks.that(f"{name}: the live heap stays within {margin_bytes(crowd) // MIB} MiB of the count", counted[worst] > 0
                and live[worst] <= counted[worst] + margin_bytes(crowd), f"peaks of {live[worst] / MIB:.0f} and {counted[worst] / MIB:.0f} MiB")
    if crowd.through_proxy:
        store.stop("proxy")
    checks.that(f"{name}: what the clients held is freed",
                wait_until(lambda: not any(held_by_clients(store.client[member]) for member in store.names), 30)[0])
    return refused


def _counted(metrics: dict[str, float]) -> float:
    return sum(value for series, value in metrics.items() if series.startswith(USED))


def held_by_clients(url: str) -> str:
    """The accounts of a member that have not returned to zero. The connection that asks is counted too."""
    metrics = _metrics(url)
    held = {use: metrics.get(f'{USED}use="{use}"}}', 0) for use in ("connections", "requests", "responses", "buffers", "writes", "events", "watches")}
    held["scratch"] = metrics.get("veche_scratch_bytes", 0)
    return "no answer" if not metrics else str(held) if sum(held.values()) > CONNECTION_BYTES else ""


def _metrics(url: str) -> dict[str, float]:
    """Empty when the member does not answer."""
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"{url}/metrics", timeout=10) as response:
            lines = [line.rsplit(" ", 1) for line in response.read().decode().splitlines() if line.startswith("veche_")]
    except BROKEN:
        return {}
    return {series: float(value) for series, value in lines}
