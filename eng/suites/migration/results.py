"""The page of results: one section for each part, from that part's last run."""
import datetime
import os
import re
import subprocess
from collections.abc import Sequence
from pathlib import Path

from harness.etcd35 import VERSION
from suites.kubernetes.part import Section
from suites.kubernetes.report import describe
from suites.kubernetes.tools import KUBERNETES

# By the name of the part, without etcd's version.
SUBJECTS = {
    "kubernetes": "An API server under load moves without a restart or a failed write.",
    "patroni": "PostgreSQL moves without a failover.",
    "etcd": "A cluster with users moves and goes back. Leaders are killed during the copy.",
    "interruptions": "The command, gateways and members are killed during cutovers. Exactly one side must be writable afterwards.",
    "bulk": "A standby catches up with large backlogs.",
    "refusals": "Existing data, a wrong or compacted source, bad credentials and direct clients are refused, and change nothing.",
    "hashes": "Both clusters have the same `HashKV`.",
}


def update(page: Path, parts: Sequence[str], name: str, section: Section, binary: str) -> None:
    old = re.split(r"^## (.*)\n", page.read_text() if page.exists() else "", flags=re.MULTILINE)
    texts = dict(zip(old[1::2], old[2::2]))
    texts[name] = "\n".join([
        f"{SUBJECTS[name.split('-')[0]]} On {datetime.date.today()}, with {describe(binary)}, at a load average of {os.getloadavg()[0]:.0f}: "
        f"{section.passed} checks passed, {section.failed} failed.", "", *section.lines])
    older = subprocess.check_output(["etcd", "--version"], text=True).split()[2]
    head = ("# Moving from etcd\n\n"
            "Made by `eng/conformance/migration --binary FILE --out docs/results/migration.md`, which follows [the runbook](../migrating.md). Each section is "
            f"a part of that script. It ran Debian's etcd {older} and {VERSION.split('-')[0]}, Debian's Patroni, and Kubernetes {KUBERNETES} from conda-forge. "
            "Both clusters have mutual TLS and three members; in `bulk`, `refusals` and `hashes`, one. "
            f"All processes share {os.cpu_count()} cores, so times are rough. Only checks that failed or recorded a result are listed.")
    page.write_text("\n\n".join([head, *(f"## {part}\n{texts[part].strip()}" for part in parts if part in texts)]) + "\n")
