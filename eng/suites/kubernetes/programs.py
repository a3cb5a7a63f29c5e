"""Vault with its storage and leader election, and Traefik with its routes, on three members that fail."""
import http.client
import itertools
import json
import os
import signal
import subprocess
import threading
from contextlib import closing, suppress
from pathlib import Path

from harness.api import Json, encode
from harness.cluster import Cluster
from .members import DISK_MIB, await_healthy, leader_of, lose_power
from .part import HANG_SECONDS, UNREACHABLE, Part, until
from .tools import BIN, VERSIONS

VAULT_PORTS = (8200, 8210)
TRAEFIK_PORT = 8000
# What Traefik's built-in service "noop" answers.
ROUTED = 418


def request(port: int, method: str, path: str, headers: dict[str, str], body: Json | None = None) -> tuple[int, bytes]:
    with closing(http.client.HTTPConnection("127.0.0.1", port, timeout=HANG_SECONDS)) as connection:
        connection.request(method, path, json.dumps(body) if body else None, headers)
        answer = connection.getresponse()
        return answer.status, answer.read()


class Vault:
    """Two servers, of which the one that holds a lock in the store is active; and a client that writes secrets."""

    def __init__(self, part: Part, cluster: Cluster, ca_file: str) -> None:
        self._token = ""
        self.written: list[int] = []
        self._stop = threading.Event()
        self._writer = threading.Thread(target=self._write, daemon=True)
        self.servers: dict[int, subprocess.Popen[bytes]] = {}
        storage = {"address": ",".join(member.client_url for member in cluster.members), "ha_enabled": "true", "tls_ca_file": ca_file,
                   "request_timeout": "60s"}
        for port in VAULT_PORTS:
            config = Path(part.home, f"vault-{port}.json")
            config.write_text(json.dumps({"disable_mlock": True, "api_addr": f"http://127.0.0.1:{port}", "cluster_addr": f"https://127.0.0.1:{port + 1}",
                                          "listener": {"tcp": {"address": f"127.0.0.1:{port}", "tls_disable": True}}, "storage": {"etcd": storage}}))
            self.servers[port] = part.spawn(f"vault-{port}", [f"{BIN}/vault", "server", f"-config={config}"], {**os.environ, "HOME": part.home})

    def call(self, port: int, method: str, path: str, body: Json | None = None) -> tuple[int, Json]:
        status, answer = request(port, method, f"/v1/{path}", {"X-Vault-Token": self._token}, body)
        return status, json.loads(answer) if answer.startswith(b"{") else {}

    def initialize(self) -> None:
        for port in VAULT_PORTS:
            until("Vault to listen", lambda: self.call(port, "GET", "sys/seal-status")[0] == 200)
        made = self.call(VAULT_PORTS[0], "PUT", "sys/init", {"secret_shares": 1, "secret_threshold": 1})[1]
        self._token = made["root_token"]
        for port in VAULT_PORTS:
            until("Vault to unseal", lambda: self.call(port, "PUT", "sys/unseal", {"key": made["keys"][0]})[1].get("sealed") is False)
        self.call(self.active(), "POST", "sys/mounts/kv", {"type": "kv-v2"})
        self._writer.start()

    def active(self) -> int:
        return until("an active Vault", lambda: next((port for port in list(self.servers) if self.call(port, "GET", "sys/health")[0] == 200), None))

    def await_more(self) -> None:
        wanted = len(self.written) + 5
        until("Vault to store more secrets", lambda: len(self.written) >= wanted)

    def lost(self) -> list[int]:
        self._stop.set()
        self._writer.join()

        def read(number: int) -> tuple[int, Json] | None:
            answer = self.call(self.active(), "GET", f"kv/data/s{number}")
            return answer if answer[0] in (200, 404) else None
        return [number for number in self.written if until("a secret", lambda: read(number))[1].get("data", {}).get("data") != {"n": number}]

    def _write(self) -> None:
        for number in itertools.count():
            if self._stop.wait(0.1):
                return
            with suppress(*UNREACHABLE):  # the outcome is unknown, so nothing is expected of it
                if self.call(self.active(), "POST", f"kv/data/s{number}", {"data": {"n": number}})[0] == 200:
                    self.written.append(number)


def move_route(cluster: Cluster, number: int) -> bool:
    """Adds the route for host NUMBER and removes the one before, in one transaction. True if Traefik, once it serves the new one, has dropped the old."""
    def status(host: int) -> int:
        return request(TRAEFIK_PORT, "GET", "/", {"Host": f"h{host}.test"})[0]

    new, old = f"traefik/http/routers/r{number}", f"traefik/http/routers/r{number - 1}"
    change = [{"request_put": {"key": encode(f"{new}/rule"), "value": encode(f"Host(`h{number}.test`)")}},
              {"request_put": {"key": encode(f"{new}/service"), "value": encode("noop@internal")}},
              {"request_delete_range": {"key": encode(f"{old}/"), "range_end": encode(f"{old}0")}}]
    member = next(member for member in cluster.members if member.is_running)
    until("the route to be stored", lambda: cluster.call(member, "kv/txn", {"success": change}))
    until("Traefik to serve the new route", lambda: status(number) == ROUTED)
    return status(number - 1) == 404


def run(part: Part) -> None:
    part.report += [f"Vault {VERSIONS['vault']} (two servers, etcd storage with `ha_enabled`) and Traefik {VERSIONS['traefik']} (etcd provider) use three "
                    "members over TLS. A client writes secrets throughout.", ""]
    cluster = Cluster(part.home, part.logs, part.binary, tls=True, disk_mib=DISK_MIB)
    assert cluster.certificates
    for member in cluster.create_founders(3):
        cluster.start(member)
    await_healthy(cluster)
    vault = Vault(part, cluster, cluster.certificates.ca_file)
    part.spawn("traefik", [
        f"{BIN}/traefik", "--global.checknewversion=false", "--global.sendanonymoususage=false", f"--entrypoints.web.address=127.0.0.1:{TRAEFIK_PORT}",
        "--log.level=INFO", "--providers.providersthrottleduration=100ms", f"--providers.etcd.tls.ca={cluster.certificates.ca_file}",
        "--providers.etcd.endpoints=" + ",".join(member.client_url.removeprefix("https://") for member in cluster.members)], {**os.environ, "HOME": part.home})
    vault.initialize()
    routes = itertools.count(1)

    def both_work(when: str) -> None:
        vault.await_more()
        part.check(f"Vault stores secrets, and Traefik follows a changed route: {when}", move_route(cluster, next(routes)))

    both_work("at the start")
    for when, number in (("while the killed leader is down", signal.SIGKILL), ("while the next leader is shut down", signal.SIGTERM)):
        leader = leader_of(cluster)
        leader.signal(number)
        until("the leader to exit", lambda: not leader.is_running)
        both_work(when)
        cluster.start(leader)
        await_healthy(cluster)
    lose_power(cluster)
    for member in cluster.members:
        cluster.start(member)
    both_work("after a power failure of all members")

    first = vault.active()
    stepped_down = vault.call(first, "PUT", "sys/step-down")[0] == 204
    second = until("the standby to take over", lambda: port if (port := vault.active()) != first else None)
    part.check("the standby Vault takes over when the active one steps down", stepped_down)
    vault.servers.pop(second).kill()
    vault.await_more()
    part.check("the other takes over when the active one is killed and its lease expires", vault.active() == first)
    lost = vault.lost()
    part.check("the active Vault reads every secret that was acknowledged", vault.written and not lost, f"{len(lost)} of {len(vault.written)} lost")
    part.report_checks()
