"""One day on one system, in namespaces of its own, with which all its processes end."""
import json
import pickle
import subprocess
import sys
import tempfile
import time
from collections.abc import Sequence
from contextlib import ExitStack
from dataclasses import asdict
from pathlib import Path

from harness import ROOT, Stuck, figures, shell, wait_for, wait_until
from harness.cgroups import memory_limit
from harness.namespaces import INIT, ISOLATED
from suites.crowds.run import held_by_clients
from suites.gray.tools import tool
from suites.gray.world import VICTIM

from . import proxies
from .days import ALL, Group, find
from .effects import Effects
from .site import Site
from .verdict import Failure, Outcome

MIN_SECONDS = 5
# Clients arrive for up to 90 s, and the last one may wait 30 s for its connection and 30 s for its watch (day/main.go).
PATIENCE_SECONDS = {"ready": 180, "done": 120}
# How long Veche gets at the end to remove the keys of waiters that gave up. etcd's are only reported, so the day does not wait for them.
CLEANUP_SECONDS = 20


def run(name: str, command: Sequence[str], logs: Path) -> Outcome:
    logs.mkdir(parents=True, exist_ok=True)
    with ExitStack() as stack:
        mib = find(name).mib
        containers = [stack.enter_context(memory_limit(mib << 20)) if mib else [] for _ in range(3)]
        # On a disk: files in memory would count against the containers.
        home = stack.enter_context(tempfile.TemporaryDirectory(prefix="veche-twins-"))
        ended = subprocess.run([*ISOLATED, *INIT, sys.executable, "-B", "-m", __name__, json.dumps([name, home, str(logs), command, containers])],
                               capture_output=True, text=True, cwd=ROOT / "eng", check=False)
        (logs / "run.log").write_text(ended.stderr + ended.stdout)
        if ended.returncode:
            return Outcome(abort=f"the run failed: {ended.stderr.strip()[-500:]}")
        outcome: Outcome = pickle.loads(Path(home, "outcome").read_bytes())
        return outcome


def _start_group(site: Site, number: int, group: Group) -> subprocess.Popen[bytes]:
    """Each has a process, so that a modest client does not wait for a crowd's threads."""
    routes = site.client | {ALL: site.endpoints} | {proxy: f"http://{proxies.address(proxy, group.json)}" for proxy in proxies.PORTS}
    plan = asdict(group) | {"number": number, "endpoints": routes[group.route].split(","), "home": site.client["m3"], "identity": site.identity,
                            "users": site.day.users, "cleanupSeconds": CLEANUP_SECONDS if "serve" in site.command else 1}
    with open(f"{site.logs}/group-{number}.jsonl", "wb") as output:
        return subprocess.Popen([tool("day"), json.dumps(plan)], stdin=subprocess.PIPE, stdout=output, bufsize=0)


def _exits(site: Site) -> str:
    return ", ".join(f"{name} exited with status {process.returncode}" for name, process in site.processes.items() if process.poll() is not None)


def _live(site: Site) -> Outcome:
    def wait_for_clients(word: str) -> None:
        wait_for(f"the clients to be {word}", lambda: _exits(site) or any(client.poll() for client in clients)
                 or all(f"{word}\n" in output.read_text() for output in outputs), PATIENCE_SECONDS[word])
        if _exits(site) or any(client.returncode for client in clients):
            raise Stuck("a client could not prepare its keys")

    def advance_clients() -> None:
        for client in clients:
            assert client.stdin
            client.stdin.write(b"\n")

    clients = [_start_group(site, number, group) for number, group in enumerate(site.day.groups)]
    outputs = [Path(site.logs, f"group-{number}.jsonl") for number in range(len(clients))]
    wait_for_clients("ready")
    advance_clients()
    began = time.time()
    for event in site.day.events:
        time.sleep(1)
        if _exits(site):
            raise Stuck("a member has exited")
        print(f"{time.time():.2f} {time.strftime('%T')} {event}", file=sys.stderr)
        site.strike(event)
    time.sleep(max(3, began + MIN_SECONDS - time.time()))
    advance_clients()
    wait_for_clients("done")
    lines = [json.loads(line) for output in outputs for line in output.read_text().splitlines() if line not in ("ready", "done")]
    records = [line for line in lines if isinstance(line, dict)]
    failures = [Failure(line["group"], line["kind"], line["began"], line["ended"], line["error"]) for line in records if line["record"] == "failure"]
    members = {url.split("//")[1]: name for name, url in site.client.items()} | {proxies.address(proxy): VICTIM for proxy in proxies.PORTS}
    effects = Effects.parse((line for line in records if line["record"] != "failure"), site.leaderless, members)
    outcome = Outcome(sum(line for line in lines if isinstance(line, int)), failures, site.downtimes, site.stalls, site.cuts, site.elections, effects)
    outcome.peak_mib = round(max(figures.resident_mib(process, "VmHWM") for process in site.processes.values()))
    # A proxy keeps its connections to the member.
    shell.stop(site.helpers, 0.1)
    if "serve" in site.command and not wait_until(lambda: not any(map(held_by_clients, site.monitor.values())), 30)[0]:
        outcome.leak = str(list(map(held_by_clients, site.monitor.values())))
        subprocess.run(["ip", "-all", "netns", "exec", "ss", "--tcp", "--numeric", "sport", "2379"], stdout=sys.stderr, check=False)
    return outcome


def _inside(name: str, home: str, logs: str, command: list[str], containers: list[list[str]]) -> None:
    site = Site(find(name), home, logs, command, containers)
    site.open()
    try:
        outcome = _live(site)
    except Stuck as stuck:
        outcome = Outcome(abort=str(stuck))
    outcome.abort = _exits(site) or outcome.abort
    print(json.dumps(asdict(outcome)))
    Path(home, "outcome").write_bytes(pickle.dumps(outcome))


if __name__ == "__main__":
    _inside(*json.loads(sys.argv[1]))
