"""The page of results: one section for each part, from that part's last run."""
import os
import subprocess
from collections.abc import Sequence
from pathlib import Path

from harness.etcd35 import VERSION
from suites.kubernetes.part import Section
from suites.kubernetes.report import replace_section
from suites.kubernetes.tools import KUBERNETES

SUBJECTS = {
    "kubernetes": "An API server under load moves without a restart or a failed write.",
    "patroni": "PostgreSQL moves without a failover.",
    "etcd-3.4": "A cluster moves with its keys, history, leases, users and watches, and goes back. Leaders are killed during the copy.",
    "etcd-3.5": "As `etcd-3.4`.",
    "interruptions": "The command, gateways and members are killed during cutovers. Exactly one side must be writable afterwards.",
    "bulk": "A standby catches up with large backlogs. Times include its start. CPU is etcd's, for the standby / for etcdctl's watch.",
    "refusals": "Existing data, a wrong or compacted source, bad credentials and direct clients are refused, and change nothing.",
    "hashes-3.4": "Both clusters have the same `HashKV`, also after compactions.",
    "hashes-3.5": "As `hashes-3.4`.",
}


def update(page: Path, parts: Sequence[str], name: str, section: Section, binary: str) -> None:
    older = subprocess.check_output(["etcd", "--version"], text=True).split()[2]
    head = ("# Moving from etcd\n\n"
            "Made by `eng/conformance/migration --binary FILE --out docs/results/migration.md`, which follows [the runbook](../migrating.md). "
            f"It ran Debian's etcd {older} and {VERSION.split('-')[0]}, Debian's Patroni, and Kubernetes {KUBERNETES} from conda-forge. "
            "Both clusters have mutual TLS and three members; in `bulk`, `refusals` and `hashes`, one. "
            f"All processes share {os.cpu_count()} cores, so times are rough. Only checks that failed or recorded a result are listed.")
    replace_section(page, head, parts, name, SUBJECTS[name], section, binary)
