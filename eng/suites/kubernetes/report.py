"""The page of results: one section for each part, from that part's last run."""
import datetime
import os
import platform
import re
import subprocess
from collections.abc import Iterable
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
    "hooks": "Hooks and rollbacks of the Helm chart",
    "recovery": "Recovery with the Helm chart",
    "programs": "Vault and Traefik",
    "costs": "What it costs",
}
SUBJECTS = {
    "kubeadm": "Members join, lose power, are killed, frozen, cut off and shut down. Probes, watches, lists and kubeadm's version check are tested too.",
    "manifest": "A cluster forms, replaces a member that lost its volume, and does not bootstrap again when all volumes are lost.",
    "chart": "Installation, upgrades, scaling, lost volumes, evictions, and refused unsafe changes.",
    "hooks": "Hook pods, `--no-hooks`, and rollbacks that must wait to keep the majority.",
    "recovery": "Recovery from a survivor, a snapshot, an archive and a kept copy, operator errors, and lost pods that return.",
    "programs": "Both must work through leader failures and after a total power loss, and the standby Vault must take over.",
}


def describe(binary: str) -> str:
    version = subprocess.check_output([binary, "version"], text=True).split()[1]
    return f"the {'JIT' if Path(f'{os.path.realpath(binary)}.dll').exists() else 'native'} build {version.partition('+')[0]}"


def replace_section(page: Path, head: str, headings: Iterable[str], heading: str, subject: str, section: Section, binary: str) -> None:
    """Keeps the other sections. Each states its date and build only if they differ from those of the section above."""
    texts, run = {}, ""
    old = re.split(r"(?m)^## (.*)\n(On \S+, with the \w+ build \S+ )?", page.read_text() if page.exists() else "")
    for title, stated, text in zip(old[1::3], old[2::3], old[3::3]):
        run = stated or run
        texts[title] = run, text
    result = f"{subject} {section.passed} checks passed, {section.failed} failed; load average {os.getloadavg()[0]:.0f}."
    texts[heading] = f"On {datetime.date.today()}, with {describe(binary)}. ", "\n".join([result, "", *section.lines])
    blocks, above = [f"{head} A section without a date and build has those above it."], ""
    for title in headings:
        if title in texts:
            run, text = texts[title]
            blocks.append(f"## {title}\n{'' if run == above else run}{text.strip()}")
            above = run
    page.write_text("\n\n".join(blocks) + "\n")


def update(page: Path, name: str, section: Section, binary: str) -> None:
    head = ("# Kubernetes, Vault and Traefik on Veche\n\n"
            "Made by `eng/conformance/kubernetes --binary FILE --out docs/results/kubernetes.md` "
            f"with Kubernetes {KUBERNETES} from conda-forge and Debian's etcd {VERSION}, on {os.cpu_count()} cores of {processor()} "
            f"and {platform.freedesktop_os_release()['PRETTY_NAME']}. All processes share those cores, so times are rough, and no check depends on them. "
            "Only checks that failed or recorded a result are listed.")
    replace_section(page, head, HEADINGS.values(), HEADINGS[name], f"{SUBJECTS.get(name, '')} `--only {name}`:".lstrip(), section, binary)
