"""The cluster of a day, with its containers, certificates and nginx, and the events that strike it."""
import os
import time
from collections.abc import Sequence
from contextlib import closing
from pathlib import Path

from harness import shell, wait_for
from harness.api import PASSWORD, Connection, Json
from harness.certificates import Certificates
from harness.members import is_healthy
from harness.network import address_of
from suites.gray.world import VICTIM, World
from suites.http2.tools import UNPACKED

from .days import Day
from .verdict import RECONNECT_SECONDS

NGINX_PROGRAM = UNPACKED / "usr/sbin/nginx"
NGINX_GRPC, NGINX_JSON = "http://127.0.0.1:8080", "http://127.0.0.1:8081"
NGINX = """daemon off; user root; pid {home}/nginx.pid; error_log stderr crit;
events {{ worker_connections 16000; }}
http {{
    access_log off; client_max_body_size 0; keepalive_requests 1000000; http2_max_concurrent_streams 4000; client_body_timeout 1h;
    client_body_temp_path {home}; proxy_temp_path {home}; fastcgi_temp_path {home}; uwsgi_temp_path {home}; scgi_temp_path {home};
    grpc_ssl_certificate {identity}.crt; grpc_ssl_certificate_key {identity}.key; grpc_read_timeout 1h;
    proxy_ssl_certificate {identity}.crt; proxy_ssl_certificate_key {identity}.key; proxy_read_timeout 1h; proxy_http_version 1.1; proxy_buffering off;
    server {{ listen 127.0.0.1:8080 http2 backlog=4096; location / {{ grpc_pass grpc{secure}://{member}; }} }}
    server {{ listen 127.0.0.1:8081 backlog=4096; location / {{ proxy_pass http{secure}://{member}; }} }}
}}
"""


class Site(World):
    """`containers` has the prefix of each member's command."""

    def __init__(self, day: Day, home: str, logs: str, command: Sequence[str], containers: Sequence[Sequence[str]]) -> None:
        super().__init__(home, logs, [*command, "--bcrypt-cost=4", *day.flags], voters=3)
        self.day = day
        self.downtimes: list[tuple[float, float]] = []
        self.stalls: list[tuple[float, float]] = []
        self._certificates = Certificates(f"{home}/tls")
        self.identity = f"{home}/tls/1"
        # The gateway refuses a certificate with a name while there are users.
        shell.run("openssl", "req", "-x509", "-key", f"{self.identity}.key", "-subj", "/O=operators", "-out", f"{home}/operator.crt",
                  "-CA", f"{self.identity}-ca.crt", "-CAkey", f"{self.identity}-ca.key", "-addext", "basicConstraints=CA:FALSE")
        self._certificates.context.load_cert_chain(f"{home}/operator.crt", f"{self.identity}.key")
        self.monitor = {name: f"http://{address_of(machine)}:2381" for machine, name in enumerate(self.names, 1)}
        if day.tls:
            self.client = {name: url.replace("http:", "https:") for name, url in self.client.items()}
            self.command = [*self.command, f"--cert-file={self.identity}.crt", f"--key-file={self.identity}.key"]
        if day.tls == "mutual":
            self.command = [*self.command, "--client-cert-auth", f"--trusted-ca-file={self.identity}-ca.crt"]
        self.control_syncs()
        for name, container in zip(self.names, containers):
            self._prefixes[name] += container

    def start(self, name: str, *flags: str, cluster: Sequence[str] = (), command: Sequence[str] = ()) -> None:
        super().start(name, *flags, f"--listen-metrics-urls={self.monitor[name]}", cluster=cluster, command=command)

    def healthy(self, name: str, seconds: float = 2) -> bool:
        return is_healthy(self.monitor[name], seconds)

    def post(self, name: str, path: str, body: object = None, headers: object = None, seconds: float = 10) -> Json:
        with closing(Connection(self.client[name], self._certificates.context if self.day.tls else None, "root")) as connection:
            return connection.call(path.removeprefix("/v3/"), body if isinstance(body, dict) else {}, seconds)

    def open(self) -> None:
        self.found()
        self.make_leader(VICTIM if self.day.victim_leads else "m3")
        if self.day.users:
            self.post(VICTIM, "/v3/auth/role/add", {"name": "root"})
            # A call without a token has the certificate's name. etcd's gateway makes such calls, and so does a Go client while it logs in again.
            for user in ("root", "member"):
                self.post(VICTIM, "/v3/auth/user/add", {"name": user, "password": PASSWORD})
                self.post(VICTIM, "/v3/auth/user/grant", {"user": user, "role": "root"})
            self.post(VICTIM, "/v3/auth/enable")
        settings = Path(self.home, "nginx.conf")
        settings.write_text(NGINX.format(home=self.home, identity=self.identity, secure="s" * bool(self.day.tls), member=f"{address_of(1)}:2379"))
        self.helpers.append(shell.spawn([os.fspath(NGINX_PROGRAM), "-e", "stderr", "-c", os.fspath(settings)], f"{self.logs}/nginx.log"))
        wait_for("nginx", Path(self.home, "nginx.pid").exists)

    def strike(self, event: str) -> None:
        if event in ("kill", "restart"):
            self._restart(is_killed=event == "kill")
        elif event == "hand-over":
            self.make_leader("m3" if wait_for("a leader", self.leader, 30) == VICTIM else VICTIM)
        elif event == "compact":
            wait_for("a compaction", self._compact, 30)
        else:
            # A stall holds the syncs that begin in its first second.
            delay, seconds = (0.15, 4) if event == "slow-disk" else (int(event.removeprefix("stall-")), 1)
            began = time.time()
            self.delay_syncs(delay)
            time.sleep(seconds)
            self.delay_syncs(0)
            time.sleep(delay)
            if event != "slow-disk":
                self.stalls.append((began, time.time()))

    def _restart(self, is_killed: bool) -> None:
        stopped = time.time()
        if is_killed:
            self.kill(VICTIM)
        else:
            self.stop(VICTIM)
        time.sleep(1)
        self.start(VICTIM)
        wait_for(f"{VICTIM} to listen", self.victim_listens, 30)
        self.downtimes.append((stopped, time.time()))
        wait_for(f"{VICTIM} to be healthy", lambda: self.healthy(VICTIM), 30)
        # The failures of the next event must not count as those of this one.
        time.sleep(RECONNECT_SECONDS)

    def _compact(self) -> Json:
        """Operators keep some history."""
        revision = self.post("m3", "/v3/kv/put", {"key": "AA=="})["header"]["revision"]
        time.sleep(2)
        return self.post("m3", "/v3/kv/compaction", {"revision": revision})
