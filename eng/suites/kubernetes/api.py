"""A Kubernetes API server on loopback, and a small client for it."""
import base64
import hashlib
import http.client
import json
import re
import socket
import ssl
import subprocess
import threading
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

from harness.api import Json
from .part import HANG_SECONDS, UNREACHABLE, Part, until
from .tools import BIN

TOKEN = "loopback-test-token"
PATCHES = {"merge": "application/merge-patch+json", "json": "application/json-patch+json", "apply": "application/apply-patch+yaml"}
Answer = tuple[int, Json]


def make_pki(part: Part) -> Path:
    """What an API server needs on disk: certificates, a key for service accounts, a user, and a key that encrypts secrets."""
    pki = Path(part.home, "pki")
    if pki.exists():
        return pki
    pki.mkdir()
    request = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "30"]
    part.run([*request, "-subj", "/CN=test-ca", "-keyout", "pki/ca.key", "-out", "pki/ca.crt"]).require()
    part.run([*request, "-subj", "/CN=kube-apiserver", "-keyout", "pki/api.key", "-out", "pki/api.crt", "-CA", "pki/ca.crt", "-CAkey", "pki/ca.key",
              "-addext", "subjectAltName=IP:127.0.0.1", "-addext", "basicConstraints=CA:FALSE"]).require()
    part.run(["openssl", "genrsa", "-out", "pki/accounts.key", "2048"]).require()
    (pki / "tokens.csv").write_text(f"{TOKEN},admin,admin,system:masters\n")
    key = base64.b64encode(hashlib.sha256(b"a key for this run").digest()).decode()
    (pki / "encryption.json").write_text(json.dumps({
        "apiVersion": "apiserver.config.k8s.io/v1", "kind": "EncryptionConfiguration",
        "resources": [{"resources": ["secrets"], "providers": [{"aescbc": {"keys": [{"name": "key1", "secret": key}]}}, {"identity": {}}]}]}))
    return pki


class ApiServer:
    def __init__(self, part: Part, name: str, stores: Sequence[str], *options: str, port: int = 6443) -> None:
        self._part, self._name, self._pki, self._port = part, name, make_pki(part), port
        self.stores, self.options = list(stores), list(options)
        self.client = Client(port, ssl.create_default_context(cafile=self._pki / "ca.crt"))
        self._process: subprocess.Popen[bytes] | None = None

    def start(self) -> None:
        """Returns when it is ready."""
        pki = self._pki
        self._process = process = self._part.spawn(self._name, [
            f"{BIN}/kube-apiserver", f"--etcd-servers={','.join(self.stores)}", "--bind-address=127.0.0.1", f"--secure-port={self._port}",
            # Never used, but it must not be a loopback address.
            "--advertise-address=10.88.0.1", "--service-cluster-ip-range=10.96.0.0/24",
            f"--tls-cert-file={pki}/api.crt", f"--tls-private-key-file={pki}/api.key", f"--token-auth-file={pki}/tokens.csv",
            f"--encryption-provider-config={pki}/encryption.json", "--authorization-mode=AlwaysAllow", "--profiling=false",
            "--service-account-issuer=https://kubernetes.default.svc", f"--service-account-key-file={pki}/accounts.key",
            f"--service-account-signing-key-file={pki}/accounts.key", "--disable-admission-plugins=ServiceAccount,TaintNodesByCondition", *self.options])
        until("the API server to be ready", lambda: process.poll() is not None or self.is_ready(), 0.5)
        if process.poll() is not None:
            raise RuntimeError(f"the API server exited: {self._part.log_of(self._name)[-2000:]}")

    def is_ready(self) -> bool:
        try:
            return self.client.text("/readyz")[0] == 200
        except UNREACHABLE:
            return False

    def ended_watches(self) -> list[str]:
        """It lists again after each."""
        return [line for line in self._part.log_of(self._name).splitlines() if "watch chan error" in line]

    def kill(self) -> None:
        if self._process:
            self._process.kill()
            self._process.wait()

    def kubeconfig(self, namespace: str = "default") -> Json:
        cluster = {"server": f"https://127.0.0.1:{self._port}", "certificate-authority-data": base64.b64encode((self._pki / "ca.crt").read_bytes()).decode()}
        return {"apiVersion": "v1", "kind": "Config", "current-context": "test", "clusters": [{"name": "test", "cluster": cluster}],
                "contexts": [{"name": "test", "context": {"cluster": "test", "user": "admin", "namespace": namespace}}],
                "users": [{"name": "admin", "user": {"token": TOKEN}}]}


class Client:
    """One connection for each thread that calls."""

    def __init__(self, port: int, tls: ssl.SSLContext) -> None:
        self._port, self._tls, self._local = port, tls, threading.local()

    def connect(self) -> http.client.HTTPSConnection:
        connection = http.client.HTTPSConnection("127.0.0.1", self._port, context=self._tls, timeout=HANG_SECONDS)
        connection.connect()
        return connection

    def send(self, method: str, path: str, body: object = None, kind: str = "application/json") -> tuple[int, bytes]:
        headers = {"Authorization": f"Bearer {TOKEN}", "Accept": "application/json, */*", "Content-Type": kind}
        text = body if body is None or isinstance(body, str) else json.dumps(body)
        while True:
            connection = getattr(self._local, "connection", None)
            is_fresh = connection is None
            if connection is None:
                connection = self._local.connection = self.connect()
            try:
                connection.request(method, path, text, headers)
                answer = connection.getresponse()
                return answer.status, answer.read()
            except UNREACHABLE:
                connection.close()
                self._local.connection = None
                # The server had closed an idle connection. Only a read may be sent again: a write could happen twice.
                if is_fresh or method != "GET":
                    raise

    def text(self, path: str) -> tuple[int, str]:
        status, answer = self.send("GET", path)
        return status, answer.decode(errors="replace")

    def ask(self, method: str, path: str, body: object = None, kind: str = "application/json") -> Answer:
        status, answer = self.send(method, path, body, kind)
        # A path that is not served yet is answered in plain text.
        return status, json.loads(answer) if answer.startswith(b"{") else {"message": answer.decode(errors="replace")}

    def get(self, path: str) -> Answer:
        return self.ask("GET", path)

    def post(self, path: str, body: Json) -> Answer:
        return self.ask("POST", path, body)

    def put(self, path: str, body: Json) -> Answer:
        return self.ask("PUT", path, body)

    def delete(self, path: str, body: Json | None = None) -> Answer:
        return self.ask("DELETE", path, body)

    def patch(self, path: str, body: object, kind: str = "merge") -> Answer:
        return self.ask("PATCH", path, body, PATCHES[kind])

    def create(self, path: str, body: Json) -> Json:
        """A creation that has to succeed."""
        status, answer = self.post(path, body)
        if status != 201:
            raise RuntimeError(f"POST {path}: {status} {answer.get('message')}")
        return answer

    def items(self, path: str) -> list[Json]:
        """Waits while the list is refused, as it is while a cache fills."""
        def attempt() -> Json | None:
            status, answer = self.get(path)
            return answer if status == 200 else None
        return list(until(f"a list of {path}", attempt)["items"])

    def watch(self, path: str) -> "Watch":
        return Watch(self.connect(), path)


class Watch(threading.Thread):
    """The events of one watch request."""

    def __init__(self, connection: http.client.HTTPSConnection, path: str) -> None:
        super().__init__(daemon=True)
        self.events: list[Json] = []
        self.error: str | None = None
        self._connection = connection
        connection.request("GET", path, headers={"Authorization": f"Bearer {TOKEN}"})
        self._answer = connection.getresponse()
        self.start()

    def run(self) -> None:
        try:
            if self._answer.status != 200:
                self.events.append({"type": "ERROR", "object": json.load(self._answer)})
            while line := self._answer.readline():
                self.events.append(json.loads(line))
        except (OSError, http.client.HTTPException, ValueError, AttributeError) as error:  # closed under the reader
            self.error = repr(error)

    def wait(self, count: int) -> None:
        """Until it has so many events, or has ended."""
        until(f"{count} events", lambda: len(self.events) >= count or not self.is_alive(), 0.02)

    def names(self) -> list[tuple[str, str]]:
        """Type and name of each event."""
        return [(event["type"], event["object"]["metadata"].get("name", "")) for event in self.events]

    def errors(self) -> list[tuple[str, int]]:
        return [(event["object"].get("reason"), event["object"].get("code")) for event in self.events if event["type"] == "ERROR"]

    def close(self) -> None:
        if self._connection.sock:
            with suppress(OSError):  # the server was faster
                self._connection.sock.shutdown(socket.SHUT_RDWR)
        self.join()


def config_map(name: str, data: dict[str, str] | None = None, **metadata: object) -> Json:
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name, **metadata}, "data": data or {"k": "v"}}


def version_of(thing: Json) -> int:
    return int(thing["metadata"]["resourceVersion"])


def verdict(answer: Answer) -> tuple[Any, ...]:
    """Status, reason and text of a refusal, without the numbers that differ from run to run."""
    status, body = answer
    return (status, body.get("reason"), re.sub(r"\d{2,}", "N", body.get("message", ""))) if body.get("kind") == "Status" else (status,)


def total(metrics: str, name: str, **labels: str) -> float:
    """The sum of a metric's series that have these labels."""
    series = re.findall(rf"^{name}(\{{.*\}})? (\S+)$", metrics, re.MULTILINE)
    return sum(float(value) for had, value in series if all(f'{label}="{wanted}"' in had for label, wanted in labels.items()))
