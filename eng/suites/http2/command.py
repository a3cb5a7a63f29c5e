"""Other people's HTTP/2 stacks against a member, and greedy clients against one with 512 MiB.

    eng/conformance/http2 [--binary PROGRAM] [--only PART,...] [--logs DIR] [--flag=FLAG]

Parts: debian-grpcio, conda-grpcio (gRPC's C core), grpc-js, grpc-java, nghttp, nginx, haproxy, and limits. All but grpc-java and the proxies also run over TLS.
--flag goes to the member, as in --flag=--veche-kestrel-only.

Needs root and micromamba. It installs the clients from Debian, conda-forge and npm, and then runs in namespaces of its own. The last line is the sum.
"""
import argparse
import os
import tempfile
from pathlib import Path

from harness import VECHE, Checks, isolate
from harness.cluster import prepare_machine
from harness.namespaces import private_directory
from . import clients, limits, tools
from .members import Members

PARTS = [*clients.GRPC_CLIENTS, "nghttp", *clients.PROXIES, "limits"]


def parts_of(text: str) -> list[str]:
    if unknown := set(text.split(",")) - set(PARTS):
        raise argparse.ArgumentTypeError(f"no part is called {', '.join(sorted(unknown))}; there are {', '.join(PARTS)}")
    return text.split(",")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--binary", type=os.path.abspath, default=VECHE)
    parser.add_argument("--only", type=parts_of, default=PARTS)
    parser.add_argument("--logs", type=os.path.abspath)
    parser.add_argument("--flag", action="append", default=[])
    asked = parser.parse_args()
    if not os.access(asked.binary, os.X_OK):
        parser.error(f"{asked.binary} is not there; build first: dotnet build -c Release src/Veche.Cli")

    def prepare() -> None:
        prepare_machine()
        tools.install(asked.only)

    isolate(prepare)
    logs = Path(asked.logs or tempfile.mkdtemp(prefix="veche-http2-"))
    logs.mkdir(parents=True, exist_ok=True)
    print(f"logs are in {logs}", flush=True)
    members, checks = Members(private_directory(), logs, asked.binary, asked.flag), Checks()
    clients.run(checks, members, asked.only)
    if "limits" in asked.only:
        limits.run(checks, members)
    return checks.sum()
