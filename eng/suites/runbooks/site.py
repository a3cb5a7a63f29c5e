"""Three members as production has them: mutual TLS, users, a log on its own and an encrypted archive."""
import base64
import json
import os
import shutil
import ssl
import subprocess
from contextlib import closing
from pathlib import Path

from harness import shell, wait_for
from harness.api import PASSWORD, Connection, Json
from suites.kubernetes.part import Ended, Part

ADDRESSES = [f"10.0.{site}.{machine}" for site in (0, 1) for machine in (1, 2, 3, 13)]


def issue(home: str, name: str) -> None:
    """Makes NAME-ca.crt, and NAME.crt for every machine and client. It has no common name, so callers log in with passwords."""
    request = ("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-noenc", "-days", "365")
    base = f"{home}/{name}"
    shell.run(*request, "-subj", f"/CN={name}", "-keyout", f"{base}-ca.key", "-out", f"{base}-ca.crt")
    shell.run(*request, "-subj", "/O=site", "-keyout", f"{base}.key", "-out", f"{base}.crt", "-CA", f"{base}-ca.crt", "-CAkey", f"{base}-ca.key",
              "-addext", "basicConstraints=CA:FALSE", "-addext", "subjectAltName=" + ",".join(f"IP:{address}" for address in ADDRESSES))


def install(home: str, target: str, *sources: str) -> None:
    Path(home, "part").write_text("".join(Path(home, source).read_text() for source in sources))
    Path(home, "part").replace(Path(home, target))


def prepare(home: str) -> None:
    """What all sites of a procedure share."""
    issue(home, "first")
    for target, source in (("ca.crt", "first-ca.crt"), ("member.crt", "first.crt"), ("member.key", "first.key")):
        install(home, target, source)
    Path(home, "archive.key").write_bytes(base64.b64encode(os.urandom(32)))
    Path(home, "password").write_text(PASSWORD)


class Site:
    """A member's data is in NAME, its log in NAME-log and its settings in NAME.yaml, all in the part's directory."""

    def __init__(self, part: Part, prefix: str = "m", number: int = 0, settings: Json | None = None) -> None:
        self.part, self.archive = part, f"{part.home}/{prefix}-archive"
        self.addresses = {f"{prefix}{machine}": f"10.0.{number}.{machine}" for machine in (1, 2, 3)}
        self.settings: Json = {"initial-cluster-token": prefix, "veche-archive": self.archive, **(settings or {})}
        self.processes: dict[str, subprocess.Popen[bytes]] = {}

    @property
    def names(self) -> list[str]:
        return list(self.addresses)

    @property
    def cluster(self) -> str:
        return ",".join(f"{name}={self.peer(name)}" for name in self.names)

    def url(self, name: str) -> str:
        return f"https://{self.addresses[name]}:2379"

    def peer(self, name: str) -> str:
        return f"https://{self.addresses[name]}:2380"

    def endpoints(self, *names: str) -> str:
        return ",".join(map(self.url, names or self.names))

    def found(self) -> None:
        self.start_all()
        self.require_healthy()

    def add_users(self) -> None:
        for command in (f"user add root --new-user-password {PASSWORD}", "user grant-role root root", "auth enable"):
            self.run(f"veche {command}").require()

    def start(self, name: str, settings: Json | None = None) -> None:
        home = self.part.home
        tls = {"cert-file": f"{home}/member.crt", "key-file": f"{home}/member.key", "trusted-ca-file": f"{home}/ca.crt", "client-cert-auth": True}
        Path(home, f"{name}.yaml").write_text(json.dumps({
            "name": name, "data-dir": f"{home}/{name}", "wal-dir": f"{home}/{name}-log", "initial-cluster": self.cluster, "bcrypt-cost": 4,
            "listen-client-urls": self.url(name), "advertise-client-urls": self.url(name),
            "listen-peer-urls": self.peer(name), "initial-advertise-peer-urls": self.peer(name),
            "client-transport-security": tls, "peer-transport-security": tls,
            "veche-archive-interval": "500ms", "veche-archive-key-file": f"{home}/archive.key",
            "veche-source-user": "root", "veche-source-password-file": f"{home}/password", **self.settings, **(settings or {})}, indent=1))
        self.processes[name] = self.part.spawn(name, [self.part.binary, "serve", "--config-file", f"{name}.yaml"])

    def start_all(self) -> None:
        for name in self.names:
            self.start(name)

    def kill(self, *names: str) -> None:
        for name in names or self.processes:
            self.processes[name].kill()
        for name in names or self.processes:
            self.processes[name].wait()

    def stop(self, name: str) -> None:
        shell.stop([self.processes[name]], 30)

    def move_away(self, name: str) -> None:
        """To NAME.old and NAME-log.old."""
        for directory in (name, f"{name}-log"):
            shutil.move(f"{self.part.home}/{directory}", f"{self.part.home}/{directory}.old")

    def connect(self, url: str) -> Connection:
        tls = ssl.create_default_context(cafile=f"{self.part.home}/ca.crt")
        tls.load_cert_chain(f"{self.part.home}/member.crt", f"{self.part.home}/member.key")
        return Connection(url, tls, "root")

    def call(self, path: str, request: Json, name: str = "") -> Json:
        with closing(self.connect(self.url(name or self.names[0]))) as connection:
            return wait_for(path, lambda: connection.call(path, request, 10))

    def run(self, script: str, *at: str, stdin: str = "") -> Ended:
        """In an operator's shell, with the members `at` or all as its endpoints."""
        home = self.part.home
        variables = {"PATH": f"{home}/bin:{os.environ['PATH']}", "VECHE_ENDPOINTS": self.endpoints(*at), "ETCDCTL_USER": f"root:{PASSWORD}",
                     "ETCDCTL_CACERT": f"{home}/ca.crt", "ETCDCTL_CERT": f"{home}/member.crt", "ETCDCTL_KEY": f"{home}/member.key"}
        ended = self.part.run(["bash", "-e", "-c", script], os.environ | variables, stdin)
        if "Unhandled exception" in ended.said or "   at Veche." in ended.said:
            self.part.check(f"`{script}` ends without an unhandled exception", False, ended.said[:600])
        return ended

    def require_healthy(self) -> None:
        wait_for("3 of 3 healthy", lambda: "3 of 3 healthy" in self.run("veche status").stdout, pause_seconds=0.5)
