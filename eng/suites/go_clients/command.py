"""Gives etcd's Go clients a learner or a standby beside a voter. Every call must succeed, and every write must happen once.

    eng/conformance/go-clients [--binary FILE] [--etcdctl FILE]...

The clients are Debian's etcdctl 3.4 and 3.5, and the client 3.6 inside conda-forge's Vault. Neither source has a client 3.7: give its etcdctl with --etcdctl.
Needs root and micromamba. The last line is the sum.
"""
import argparse
import json
import os
import re
import subprocess
import tempfile
import urllib.request
from collections.abc import Callable
from functools import partial
from pathlib import Path

from harness import VECHE, Checks, Store, etcd35, install, isolate, require_built, wait_for
from harness.api import encode
from ..kubernetes.tools import BIN, install_tools

WRITES = 20
# Takes endpoints and a prefix, and writes WRITES keys below the prefix.
Client = Callable[[str, str], None]


def run(*command: str, stdin: str = "") -> str:
    return subprocess.run(command, input=stdin, capture_output=True, text=True, check=True, timeout=300).stdout


def watch_once(program: str, endpoints: str, key: str) -> None:
    command = ["timeout", "60", program, f"--endpoints={endpoints}", "--dial-timeout=60s", "watch", "--rev=1", key]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as watch:
        assert watch.stdout
        first = watch.stdout.readline()
        watch.terminate()
        errors = watch.communicate()[1]
    if first != "PUT\n":
        raise subprocess.CalledProcessError(watch.returncode, command, stderr=f"no event: {errors}")


def use_etcdctl(program: str, endpoints: str, prefix: str) -> None:
    etcdctl = partial(run, program, f"--endpoints={endpoints}", "--dial-timeout=60s", "--command-timeout=60s")
    for number in range(WRITES // 2):
        lease = etcdctl("lease", "grant", "3600").split()[1]
        etcdctl("put", f"{prefix}put{number}", "v", f"--lease={lease}")
        etcdctl("txn", stdin=f"\nput {prefix}txn{number} v\n\n\n")
        etcdctl("get", prefix, "--prefix")
        etcdctl("del", f"{prefix}absent")
        etcdctl("lease", "keep-alive", "--once", lease)
        watch_once(program, endpoints, f"{prefix}put{number}")


def use_vault(endpoints: str, prefix: str) -> None:
    """Vault copies entries from files to the store, and back. Without "sync" it keeps the endpoints that it was given."""
    with tempfile.TemporaryDirectory() as home:
        os.mkdir(f"{home}/files")
        for number in range(WRITES):
            Path(home, "files", f"_{number}").write_text(json.dumps({"Value": encode("v")}))
        files = f'"file" {{ path = "{home}/files" }}'
        store = f'"etcd" {{ address = "{endpoints}", path = "{prefix}", sync = "false", request_timeout = "60s" }}'
        for source, destination in ((files, store), (store, files)):
            Path(home, "copy.hcl").write_text(f"storage_source {source}\nstorage_destination {destination}\n")
            run(f"{BIN}/vault", "operator", "migrate", f"-config={home}/copy.hcl")


def refusals(url: str) -> int:
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"{url}/metrics") as response:
        pattern = r'grpc_server_handled_total\{grpc_code="(?:Unavailable|FailedPrecondition)",grpc_method="(?:Put|Txn|DeleteRange)".* (\d+)'
        return sum(map(int, re.findall(pattern, response.read().decode())))


def start_others(store: Store, binary: str) -> None:
    store.add("learner", 2389)
    store.add("standby", 2399)
    wait_for("the learner to be added", lambda: store.post("voter", "/v3/cluster/member/add", {"peerURLs": [store.peer["learner"]], "isLearner": True}))
    store.start("learner", "--initial-cluster-state=existing", cluster=["voter", "learner"])
    store.start("standby", cluster=["standby"])
    wait_for("the learner", lambda: (store.post("learner", "/v3/maintenance/status") or {}).get("isLearner"))
    wait_for("the standby", lambda: store.healthy("standby"))
    run(binary, "standby", "follow", "--command-timeout=60s", f"--source={store.client['voter']}", f"--endpoints={store.client['standby']}")


def check(checks: Checks, store: Store, name: str, client: Client, other: str) -> None:
    claim, prefix = f"{name} moves on from a {other}", f"/{len(checks.rows)}"
    before = refusals(store.client[other])
    try:
        client(f"{store.client[other]},{store.client['voter']}", f"{prefix}/")
    except subprocess.CalledProcessError as failure:
        checks.that(claim, False, f"{' '.join(failure.cmd[1:])}: {failure.stderr.strip()[-300:]}")
        return
    stored = store.post("voter", "/v3/kv/range", {"key": encode(f"{prefix}/"), "range_end": encode(f"{prefix}0")}, seconds=60) or {}
    once = sum(pair["version"] == "1" for pair in stored.get("kvs", []))
    refused = refusals(store.client[other]) - before
    checks.that(claim, once == WRITES and refused > 0, f"{once} of {WRITES} keys were written once, after {refused} refusals")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--binary", default=VECHE, metavar="FILE")
    parser.add_argument("--etcdctl", action="append", default=[], metavar="FILE")
    options = parser.parse_args()

    def prepare() -> None:
        require_built(options.binary)
        install("etcd-client")
        etcd35.programs()
        install_tools()
    home, checks = isolate(prepare), Checks()
    programs = ["/usr/bin/etcdctl", f"{etcd35.programs()[0]}/etcdctl", *options.etcdctl]
    clients: dict[str, Client] = {f"etcdctl {run(program, 'version').split()[2]}": partial(use_etcdctl, program) for program in programs}
    # A Go program lists its modules in its file.
    version = run("grep", "-aoPm1", r"go\.etcd\.io/etcd/client/v3\tv\K\S+", f"{BIN}/vault").strip()
    clients[f"the client {version} in Vault"] = use_vault
    with Store(home, home, (options.binary, "serve"), names=["voter"]) as store:
        start_others(store, options.binary)
        for name, client in clients.items():
            for other in ("learner", "standby"):
                check(checks, store, name, client, other)
    return checks.sum()
