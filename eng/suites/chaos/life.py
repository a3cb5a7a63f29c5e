"""Plays one plan. campaign.py runs this module in namespaces of its own, with the plan, the settings and a directory for logs and the result."""
import json
import os
import random
import subprocess
import sys
import time
import traceback
from collections.abc import Callable
from dataclasses import asdict
from pathlib import Path

from harness.api import encode
from harness.cluster import Cluster
from harness.namespaces import private_directory
from . import health, maintenance, membership, recovery, resources
from .admin import Admin
from .plan import Plan, Step, parse
from .result import Result, Settings
from .supervisor import Supervisor, note
from .syscalls import WITHOUT_SYNCS
from .verdicts import Violation
from .workload import Workload

OPERATIONS: dict[str, Callable[[Admin, random.Random], None]] = {
    "grow": membership.grow, "shrink": membership.shrink, "replace": membership.replace, "move": membership.move,
    "force": recovery.force, "restore-snapshot": recovery.restore_snapshot, "restore-archive": recovery.restore_archive,
    "upgrade": maintenance.upgrade, "rotate": maintenance.rotate, "users": maintenance.users, "compact": maintenance.compact,
    "defragment": maintenance.defragment,
}
FLAGS = ("--heartbeat-interval=100", "--election-timeout=600", "--state-hash-interval=3s", "--bcrypt-cost=4")
# So that a member that was away for a second gets a snapshot.
FREQUENT_SNAPSHOTS = ("--snapshot-count=40", "--snapshot-catchup-entries=5")


def cluster_for(plan: Plan, settings: Settings, logs: str) -> Cluster:
    program = settings.old_program if "old" in plan.features else settings.program
    assert program
    # Small disks have small log segments, which are quicker to prepare. But below 256 MiB of free space a log does not wait for the archive.
    cluster = Cluster(private_directory(), logs, program, FLAGS, tls="tls" in plan.features, wal_dir="wal-dir" in plan.features,
                      disk_mib=384 if "archive" in plan.features else 224, wrapper=WITHOUT_SYNCS if settings.break_syncs else ())
    if "snapshots" in plan.features:
        cluster.flags += FREQUENT_SNAPSHOTS
    if "archive" in plan.features:
        cluster.flags += recovery.archive_flags(cluster.home, cluster.token)
    return cluster


def play(plan: Plan, settings: Settings, admin: Admin) -> None:
    supervisor, cluster = admin.supervisor, admin.cluster
    for member in cluster.create_founders(plan.members):
        supervisor.start(member)
    # A key whose lease outlasts the life, through every force and restore.
    admin.insist("lease/grant", {"ID": 1, "TTL": 86400}, done="already exists")
    admin.insist("kv/put", {"key": encode("pinned"), "lease": 1})
    start = [admin.read_all(member) for member in cluster.members][-1]
    level = resources.level_of(supervisor)
    if settings.break_syncs:
        _make_founding_durable(admin)
    admin.workload.begin(*start)
    health.serves(admin)
    for step in plan.steps:
        admin.workload.result.steps_begun += 1
        note(f"== {step}")
        _play_step(step, admin)
        health.serves(admin)
    note("== the end")
    health.ends_in_agreement(admin)
    health.nothing_was_damaged(admin)
    resources.return_to(resources.limit_of(level, plan.members, len(cluster.members)), supervisor)
    for member in cluster.members:
        supervisor.stop(member)


def _make_founding_durable(admin: Admin) -> None:
    """Without syncs, a power loss would otherwise leave no cluster to ask for its writes."""
    for member in admin.cluster.members:
        for disk in member.disks:
            disk.sync()


def _play_step(step: Step, admin: Admin) -> None:
    supervisor = admin.supervisor
    supervisor.begin_step(step.fault, random.Random(f"fault {step.variant}"))
    if step.operation:
        OPERATIONS[step.operation](admin, random.Random(step.variant))
    else:
        supervisor.strike_now()
        assert supervisor.strike
        spared = [member for member in admin.cluster.members if member not in supervisor.strike.victims]
        # A majority has to serve while the fault lasts.
        if 2 * len(spared) > len(admin.cluster.members):
            health.await_write(admin, spared[0])
    supervisor.finish_fault()


def _keep_data(cluster: Cluster) -> None:
    """The members' directories and the archive, beside the logs. Members still run, so tar may report files that changed."""
    subprocess.run(["tar", "-cSzf", f"{cluster.logs}/data.tar.gz", "--exclude=*.img", "--exclude=ballast", "-C", cluster.home, "."])


def main(text: str, settings: Settings, logs: str) -> None:
    plan, result, begun = parse(text), Result(text), time.monotonic()
    cluster = cluster_for(plan, settings, logs)
    workload = Workload(cluster, settings.program, result)
    try:
        play(plan, settings, Admin(Supervisor(cluster, settings.deadline_seconds), workload, settings.program))
    except Violation as violation:
        result.violation, result.message, result.lost = violation.kind, str(violation), violation.lost
    except Exception as error:
        traceback.print_exc()
        result.violation, result.message = "harness", repr(error)
    workload.count()
    result.seconds, result.cpu_seconds = time.monotonic() - begun, sum(os.times()[:4])
    note(f"{result.violation}: {result.message}" if result.violation else f"passed; {os.times()}")
    if result.violation:
        _keep_data(cluster)
    Path(logs, "result.json").write_text(json.dumps(asdict(result)))
    # Without waiting for client threads. This is process 1 of its namespace, so the members end with it.
    os._exit(0)


if __name__ == "__main__":
    main(sys.argv[1], Settings(**json.loads(sys.argv[2])), sys.argv[3])
