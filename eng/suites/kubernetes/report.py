"""The page of results: one section for each part, from that part's last run."""
import datetime
import os
import platform
import re
import subprocess
from pathlib import Path

from harness.etcd35 import VERSION
from harness.figures import processor
from .part import Section
from .tools import KUBERNETES

HEADINGS = {
    "kubeadm": "A control plane built by kubeadm",
    "answers": "The same answers as on etcd",
    "storage": "Kubernetes' own storage tests",
    "manifest": "The manifest",
    "chart": "The Helm chart",
    "programs": "Vault and Traefik",
    "costs": "What it costs",
}


def describe(binary: str) -> str:
    version = subprocess.check_output([binary, "version"], text=True).split()[1]
    return f"the {'JIT' if Path(f'{os.path.realpath(binary)}.dll').exists() else 'native'} build {re.sub('(?<=[0-9a-f]{7})[0-9a-f]+$', '', version)}"


def update(page: Path, name: str, section: Section, binary: str) -> None:
    old = re.split(r"^## (.*)\n", page.read_text() if page.exists() else "", flags=re.MULTILINE)
    texts = dict(zip(old[1::2], old[2::2]))
    texts[HEADINGS[name]] = "\n".join([
        f"`--only {name}` on {datetime.date.today()}, with {describe(binary)}, at a load average of {os.getloadavg()[0]:.0f}: "
        f"{section.passed} checks passed, {section.failed} failed.", "", *section.lines])
    head = ("# Kubernetes, Vault and Traefik on Veche\n\n"
            "Made by `eng/conformance/kubernetes --binary FILE --out docs/results/kubernetes.md` "
            f"with Kubernetes {KUBERNETES} from conda-forge and Debian's etcd {VERSION}, on {os.cpu_count()} cores of {processor()} "
            f"and {platform.freedesktop_os_release()['PRETTY_NAME']}. All processes share those cores, so times are rough. No check depends on one. "
            "A listed check passed unless it is marked.")
    page.write_text("\n\n".join([head, *(f"## {heading}\n{texts[heading].strip()}" for heading in HEADINGS.values() if heading in texts)]) + "\n")
