"""A store many times larger than memory, under the requests of a Kubernetes API server. Clients ask the first member, and the figures are its."""
import base64
import json
import os
import shutil
import signal
import subprocess
import time
from collections.abc import Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import ExitStack
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from harness import SCRATCH, Stuck, say
from harness.cgroups import memory_limit
from harness.figures import counter, resident_mib
from .scale_member import GIB, Member
from .soak_samples import Sample, plot, trends

VALUE_BYTES = 4096
FIRST_PORT = 27000
# The history's files grow to 1.25 times what they keep. Without this much garbage from the start, a short run would only see them on their way there.
AGED_SHARE = 0.25
DISK_PER_DATA = 1.4
FILL_STEPS = 10
STEADY_SECONDS = 10


@dataclass(frozen=True)
class Plan:
    gib: float
    members: int
    seconds: int
    limit_mib: int
    writes: int

    @property
    def keys(self) -> int:
        return int(self.gib * GIB) // VALUE_BYTES


@dataclass
class Findings:
    figures: dict[str, float] = field(default_factory=dict)
    samples: list[Sample] = field(default_factory=list)
    problems: list[str] = field(default_factory=list)


def report(program: Sequence[str], plan: Plan, plot_file: str | None) -> int:
    """Runs it, prints what was found, also of a run that failed, and returns the exit status."""
    found = Findings()
    try:
        _run(program, plan, found)
    except Stuck as failure:
        found.problems.append(str(failure))
    if len(found.samples) >= 3:
        print("| median (highest) of the samples | first third | second | last |\n|---|---|---|---|")
        for title, thirds in trends(found.samples).items():
            print(f"| {title} | " + " | ".join(f"{_number(median)} ({_number(highest)})" for median, highest in thirds) + " |")
        if plot_file:
            Path(plot_file).write_text(plot(found.samples))
    if found.figures:
        print("\n| what | |\n|---|---|\n" + "\n".join(f"| {name} | {_number(value)} |" for name, value in found.figures.items()))
    for problem in found.problems:
        say(f"failed: {problem}")
    return 1 if found.problems else 0


def _number(value: float) -> str:
    return f"{value:,.0f}" if value >= 100 or value == int(value) else f"{value:.2f}" if value < 10 else f"{value:.1f}"


def _run(program: Sequence[str], plan: Plan, found: Findings) -> None:
    ports = [FIRST_PORT + 10 * number for number in range(plan.members + (plan.members > 1))]
    needed, free = len(ports) * DISK_PER_DATA * plan.gib, shutil.disk_usage(SCRATCH).free / GIB
    if needed > free:
        raise Stuck(f"it needs {needed:.0f} GiB of disk, and {SCRATCH} has {free:.0f}. Give a smaller --soak-gib, or set VECHE_BENCH_DIR")
    with ExitStack() as cleanup:
        pool = cleanup.enter_context(ThreadPoolExecutor())
        members = []
        for number, port in enumerate(ports):
            wrapper = cleanup.enter_context(memory_limit(plan.limit_mib << 20))
            members.append(Member(program, port, wrapper, ports[:max(plan.members, number + 1)], joins=number >= plan.members))
            cleanup.callback(members[-1].remove)
        list(pool.map(Member.start, members[:plan.members]))
        _fill(members[0], plan, found)
        if plan.seconds:
            _load(members, plan, found, pool)
        else:
            _idle(members, plan, found)
        for name, how in (("a stop", signal.SIGTERM), ("kill -9", signal.SIGKILL)):
            members[0].stop(how)
            found.figures[f"start to ready after {name}, s"] = members[0].start()
        for member in [members[0], *members[plan.members:]]:
            _count_keys(member, plan)


def _fill(first: Member, plan: Plan, found: Findings) -> None:
    began = time.monotonic()
    for step in range(FILL_STEPS):
        say(f"filling {plan.keys:,} keys: {100 * step // FILL_STEPS} %")
        start, end = plan.keys * step // FILL_STEPS, plan.keys * (step + 1) // FILL_STEPS
        first.load("fill", first_key=start, keys=end - start, value_bytes=VALUE_BYTES, per_txn=20)
    found.figures["filled, MiB/s"] = plan.gib * 1024 / (time.monotonic() - began)
    say(f"updating {AGED_SHARE:.0%} of them")
    first.load("fill", keys=plan.keys, versions=int(AGED_SHARE * plan.keys), at_random=1, value_bytes=VALUE_BYTES, per_txn=20)


def _load(members: Sequence[Member], plan: Plan, found: Findings, pool: ThreadPoolExecutor) -> None:
    first, written, load_averages = members[0], _written_bytes(members[0]), []
    replacement: Future[dict[str, float]] | None = None
    end: Any = None
    client = first.client(
        "kubernetes", keys=plan.keys, seconds=plan.seconds, writes=plan.writes,
        compact_seconds=min(300, plan.seconds // 6), sample_seconds=max(1, plan.seconds // 180))
    with subprocess.Popen(client, stdout=subprocess.PIPE, text=True) as load, ExitStack() as cleanup:
        cleanup.callback(load.terminate)
        for line in map(json.loads, load.stdout or ()):
            if "seconds" not in line:
                end = line
                break
            found.samples.append({**line, "diskMiB": first.disk_mib(), "residentMiB": resident_mib(first.process)})
            load_averages.append(os.getloadavg()[0])
            say("    " + ", ".join(f"{name} {value:,.0f}" for name, value in found.samples[-1].items()))
            if plan.members > 1 and not replacement and line["seconds"] >= plan.seconds / 3:
                replacement = pool.submit(_replace_last, members[:-1], members[-1], max(300, plan.seconds))
    if not end:
        raise Stuck(f"the client has ended early, with status {load.returncode}")
    writes = sum(sample["writes"] for sample in found.samples)
    found.figures |= {
        "writes/s": writes / found.samples[-1]["seconds"], "bytes written for a write": (_written_bytes(first) - written) / max(1, writes),
        "compactions": end["compactions"], "the longest, s": end["longestCompactionSeconds"], "events watched": end["watched"],
        "failed requests": end["errors"], "highest load average": max(load_averages)}
    if end["errors"]:
        found.problems.append(f"{end['errors']} requests, the last with: {end['lastError']}")
    if replacement:
        found.figures |= replacement.result()


def _written_bytes(member: Member) -> int:
    return counter(member.process, "io", "write_bytes")


def _idle(members: Sequence[Member], plan: Plan, found: Findings) -> None:
    """Compacts all history and replaces a member, without load."""
    say("compacting")
    status = members[0].call("maintenance/status", {})
    if not status or not members[0].call("kv/compaction", {"revision": status["header"]["revision"], "physical": True}, seconds=600):
        raise Stuck("the compaction was refused or took over 600 s")
    # Files are rewritten after the response.
    size, steady = members[0].disk_mib(), 0
    while steady < STEADY_SECONDS:
        time.sleep(1)
        before, size = size, members[0].disk_mib()
        steady = steady + 1 if abs(size - before) < 1 else 0
    found.figures["on disk after a compaction, MiB"] = size
    found.figures["of which the log, MiB"] = members[0].disk_mib(f"{members[0].name}/member/log")
    if plan.members > 1:
        found.figures |= _replace_last(members[:-1], members[-1], 1800)


def _replace_last(members: Sequence[Member], new: Member, seconds: float) -> dict[str, float]:
    """Adds a learner, promotes it when it has the data, and removes the last member."""
    began, peak = time.monotonic(), 0.0

    def until(path: str, body: object) -> Any:
        nonlocal peak
        while not (answer := members[0].call(f"cluster/member/{path}", body)):
            peak = max(peak, new.disk_mib())
            if time.monotonic() - began > seconds:
                raise Stuck(f"member {path} did not succeed within {seconds:.0f} s")
            time.sleep(0.5)
        return answer
    added = until("add", {"peerURLs": [new.peer], "isLearner": True})
    say("a new member starts")
    began = time.monotonic()
    new.launch()
    until("promote", {"ID": added["member"]["ID"]})
    figures = {"a new member votes after, s": time.monotonic() - began, "its peak on disk until then, MiB": max(peak, new.disk_mib()),
               "the first member's disk then, MiB": members[0].disk_mib()}
    say("it votes")
    until("remove", {"ID": next(one["ID"] for one in added["members"] if one.get("name") == members[-1].name)})
    members[-1].remove()
    return figures


def _count_keys(member: Member, plan: Plan) -> None:
    key, end = (base64.b64encode(text).decode() for text in (b"key-", b"key."))
    answer = member.call("kv/range", {"key": key, "range_end": end, "count_only": True}, seconds=120)
    if not answer or int(answer.get("count", 0)) != plan.keys:
        raise Stuck(f"{member.name} has {answer.get('count', 0) if answer else 'an unknown number'} of {plan.keys} keys")
