"""Runs Kubernetes 1.34, Vault and Traefik on Veche, and Veche from its manifest and its Helm chart.

    eng/conformance/kubernetes [--short] [--only PART,...] [--binary FILE] [--out docs/results/kubernetes.md] [--logs DIR]

    kubeadm   kubeadm's flags and learner joins, a power failure, faults under load, consistent lists from the cache
    answers   the same use of an API server on Veche and on etcd 3.5, with one member and with three: the answers must be equal
    storage   Kubernetes' own tests of its storage layer, on both stores; compiled from the sources in Debian's newest release
    manifest  deploy/kubernetes under Kubernetes' controllers, with the commands of docs/containers.md
    chart     deploy/helm, likewise
    hooks     that chart's hook pods, --no-hooks and rollbacks
    recovery  restores and a lost majority with that chart, by the commands of docs/runbooks.md, and an operator's slips
    programs  Vault and Traefik while members fail
    costs     what the same work costs on both stores; it checks only that no request fails

--short leaves out costs, the answers of three members, and the storage tests on etcd. --binary runs another program than the one that `dotnet build`
makes, such as that of eng/publish-native. Members inherit the environment. --out rewrites the sections of the parts that ran.

Needs micromamba, which installs the programs from conda-forge into ~/.cache/veche-kubernetes, and root: each part runs in namespaces of its own, with loop
devices. The last line is the sum.
"""
import argparse
import importlib
import os
import signal
import sys
from pathlib import Path

from harness import VECHE, etcd35, install, print_sum
from . import report, storage
from .part import run_inside, run_isolated
from .tools import install_tools

# Each part is the module of its name in this package.
PARTS = list(report.HEADINGS)
# Names that were parts once.
ALIASES = {"tests": "storage", "manifests": "manifest", "faults": "kubeadm"}


def prepare(parts: list[str]) -> None:
    install("curl", "e2fsprogs", "etcd-client", "iproute2", "openssl", "python3-yaml")
    if "storage" in parts:
        storage.compile_tests()
    if parts != ["storage"]:
        install_tools()
    if {"answers", "storage", "costs"} & set(parts):
        etcd35.programs()


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--short", action="store_true")
    parser.add_argument("--only", default=",".join(PARTS), metavar="PART,...")
    parser.add_argument("--binary", default=VECHE, metavar="FILE")
    parser.add_argument("--out", type=Path, metavar="FILE")
    parser.add_argument("--logs", metavar="DIR")
    parser.add_argument("--inside", nargs=2, help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.inside:
        run_inside(options, lambda part: importlib.import_module(f".{options.inside[0]}", __package__).run(part), options.short)
        return 0

    wanted = [ALIASES.get(name, name) for name in options.only.split(",")]
    if unknown := [name for name in wanted if name not in PARTS]:
        parser.error(f"--only takes {', '.join(PARTS)}, not {', '.join(unknown)}")
    if options.out and options.short:
        parser.error("--out needs whole parts: leave out --short")
    if not os.access(options.binary, os.X_OK):
        parser.error(f"{options.binary} is no program; build it (dotnet build -c Release src/Veche.Cli), or give --binary")
    if os.getuid() != 0:
        parser.error("each part runs in namespaces of its own, which needs root")
    parts = [name for name in PARTS if name in wanted and not (options.short and name == "costs")]
    prepare(parts)
    # As for Ctrl-C: the part's processes and its directory go.
    signal.signal(signal.SIGTERM, lambda number, _: sys.exit(128 + number))
    sections = []
    for name in parts:
        sections.append(run_isolated(name))
        if options.out:
            report.update(options.out, name, sections[-1], options.binary)
    return print_sum(sum(section.passed for section in sections), sum(section.failed for section in sections))
