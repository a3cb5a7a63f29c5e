"""An etcd cluster, a Veche cluster, and the gateways between them and the clients. Each member has a machine of its own; all use one CA."""
import json
import signal
import subprocess
from collections.abc import Sequence
from contextlib import closing
from pathlib import Path

from harness import etcd35
from harness.api import PASSWORD, CallFailed, Connection, Json, encode
from harness.cluster import Cluster
from harness.members import identity_flags
from harness.network import address_of
from suites.kubernetes.members import DISK_MIB, await_healthy
from suites.kubernetes.part import Ended, Part, until

CLIENT_PORT, MOVED_PORT = 2379, 2479
CALL_SECONDS = 60
# The exit status of a command that has reached no member.
UNREACHABLE = 4
# Makes etcd ask for a login. Without any token it takes its own certificate for the user of a call in JSON, and denies permission.
NO_TOKEN = "none.0"
# No check but that of the pause itself depends on how fast a cutover is.
PATIENT = "--timeout=60s"


class Etcd:
    """The members advertise the client port. Those that have made way for a gateway listen on another one."""

    def __init__(self, world: "World", name: str, version: str, machines: Sequence[int], port: int, flags: Sequence[str] = ()) -> None:
        self._world, self._name, self._flags = world, name, flags
        self.program = "etcd" if version == "3.4" else f"{etcd35.programs()[0]}/etcd"
        self.ports = dict.fromkeys(machines, port)
        self.processes: dict[int, subprocess.Popen[bytes]] = {}

    def url(self, machine: int) -> str:
        return f"https://{address_of(machine)}:{self.ports[machine]}"

    @property
    def urls(self) -> list[str]:
        return [self.url(machine) for machine in self.ports]

    def identity(self, machine: int) -> list[str]:
        """What `etcd` and `etcdutl snapshot restore` both take."""
        peers = {f"e{other}": f"https://{address_of(other)}:2380" for other in self.ports}
        return [*identity_flags(f"e{machine}", f"{self._world.part.home}/{self._name}{machine}", peers), f"--initial-cluster-token={self._name}"]

    def start(self, machine: int) -> None:
        world, address = self._world, address_of(machine)
        tls = [f"--{side}{flag}" for side in ("", "peer-") for flag in (
            f"cert-file={world.pki}/1.crt", f"key-file={world.pki}/1.key", f"trusted-ca-file={world.ca}", "client-cert-auth")]
        self.processes[machine] = world.part.spawn(f"{self._name}{machine}", [
            *world.veche.network.enter(machine), self.program, *self.identity(machine), f"--listen-peer-urls=https://{address}:2380",
            f"--listen-client-urls={self.url(machine)}", f"--advertise-client-urls=https://{address}:{CLIENT_PORT}", "--bcrypt-cost=4",
            "--election-timeout=3000", *tls, *self._flags])

    def start_all(self) -> None:
        for machine in self.ports:
            self.start(machine)
        self.await_healthy()

    def await_healthy(self) -> None:
        for url in self.urls:
            until(f"etcd at {url} to answer a read", lambda: self._world.call(url, "kv/range", {"key": "AA=="}))

    def stop(self, machine: int, how: signal.Signals = signal.SIGKILL) -> None:
        self.processes[machine].send_signal(how)
        self.processes.pop(machine).wait()

    def leader(self) -> int:
        return until("a leader of etcd", lambda: next((machine for machine in self.processes if self._world.leads(self.url(machine))), None))


class World:
    """`port` is where etcd listens at first. With `has_users`, authentication is on and the user root is used."""

    def __init__(self, part: Part, version: str, *, port: int = MOVED_PORT, members: int = 3, etcd_flags: Sequence[str] = ()) -> None:
        self.part, self.pki, self.has_users = part, Path(part.home, "certificates"), False
        self.ca = f"{self.pki}/1-ca.crt"
        self.veche = Cluster(part.home, part.logs, part.binary, [
            "--client-cert-auth", f"--trusted-ca-file={self.ca}", "--election-timeout=3000", f"--veche-source-cacert={self.ca}",
            f"--veche-source-cert={self.pki}/client.crt", f"--veche-source-key={self.pki}/client.key", "--veche-source-user=root",
            f"--veche-source-password-file={self.pki}/password"], tls=True, disk_mib=DISK_MIB)
        (self.pki / "password").write_text(f"{PASSWORD}\n")
        (self.pki / "users").mkdir()
        self._issue("client", "/O=clients")
        self._issue("users/reader", "/CN=reader")
        assert self.veche.certificates
        self.veche.certificates.context.load_cert_chain(f"{self.pki}/client.crt", f"{self.pki}/client.key")
        self.etcd = Etcd(self, "etcd", version, range(4, 4 + members), port, etcd_flags)
        self.gateways: dict[int, subprocess.Popen[bytes]] = {}
        for member in self.veche.create_founders(members):
            self.veche.start(member)
        self.etcd.start_all()
        await_healthy(self.veche)

    def _issue(self, name: str, subject: str) -> None:
        self.part.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "30", "-subj", subject,
                       "-keyout", f"{self.pki}/{name}.key", "-out", f"{self.pki}/{name}.crt", "-CA", self.ca, "-CAkey", f"{self.pki}/1-ca.key",
                       "-addext", "basicConstraints=CA:FALSE", "-addext", "extendedKeyUsage=clientAuth"]).require()

    @property
    def veche_urls(self) -> list[str]:
        return [member.client_url for member in self.veche.members]

    @property
    def client_urls(self) -> list[str]:
        """What clients are configured with: at first etcd's members, then the gateways."""
        return [f"https://{address_of(machine)}:{CLIENT_PORT}" for machine in self.etcd.ports]

    def connect(self, url: str, user: str = "root") -> Connection:
        connection = self.veche.connect(url, user)
        if self.has_users and url not in self.veche_urls:
            connection.token = NO_TOKEN
        return connection

    def call(self, url: str, path: str, request: Json, user: str = "root") -> Json:
        with closing(self.connect(url, user)) as connection:
            return connection.call(path, request, CALL_SECONDS)

    def revision(self, url: str) -> int:
        return int(self.call(url, "kv/range", {"key": "AA==", "serializable": url in self.veche_urls})["header"]["revision"])

    def leads(self, url: str) -> bool:
        status = self.call(url, "maintenance/status", {})
        return bool(status.get("leader") == status["header"]["member_id"])

    def takes_puts(self, url: str) -> bool:
        """By trying one. Any answer but a put or a fence's refusal is waited out."""
        def attempt() -> str:
            try:
                self.call(url, "kv/put", {"key": encode("probe")})
                return "put"
            except CallFailed as failure:
                if any(words in failure.reason for words in ("database space exceeded", "corrupt cluster", "standby", "fenced")):
                    return "refused"
                raise
        return until(f"{url} to take or refuse a put", attempt) == "put"

    def etcd_refuses_deletions(self) -> bool:
        try:
            self.call(self.etcd.urls[0], "kv/deleterange", {"key": encode("probe")})
            return False
        except CallFailed as failure:
            return "corrupt cluster" in failure.reason

    def add_users(self) -> None:
        """root; app, who writes below app/; and reader, who has no password and reads there."""
        def auth(path: str, **request: object) -> None:
            self.call(self.etcd.urls[0], f"auth/{path}", request)
        for name, access in (("root", None), ("app", "READWRITE"), ("reader", "READ")):
            auth("user/add", name=name, password="" if name == "reader" else PASSWORD, options={"no_password": name == "reader"})
            auth("role/add", name=name)
            auth("user/grant", user=name, role=name)
            if access:
                auth("role/grant", name=name, perm={"permType": access, "key": encode("app/"), "range_end": encode("app0")})
        auth("enable")
        self.has_users = True

    def tls_flags(self, certificate: str = "client") -> list[str]:
        return [f"--cacert={self.ca}", f"--cert={self.pki}/{certificate}.crt", f"--key={self.pki}/{certificate}.key"]

    def command(self, *words: str) -> list[str]:
        """`veche ...` at the Veche cluster."""
        return [self.part.binary, *words, f"--endpoints={','.join(self.veche_urls)}", *self.tls_flags(), f"--command-timeout={CALL_SECONDS}s",
                *([f"--user=root:{PASSWORD}"] * self.has_users)]

    def standby(self, *words: str) -> Ended:
        """Waits while no member can be reached."""
        return until("a member", lambda: None if (ended := self.part.run(self.command("standby", *words))).status == UNREACHABLE else ended)

    def status(self, *flags: str) -> Json:
        return until("the standby's status", lambda: dict(json.loads(self.standby("status", "-w", "json", *flags).stdout or "{}")))

    def follow(self, *flags: str) -> Ended:
        return self.standby("follow", f"--source={','.join(self.etcd.urls)}", *flags)

    def promote(self, *flags: str) -> Json:
        ended = self.standby("promote", "-w", "json", *flags)
        return dict(json.loads(ended.stdout)) if ended.stdout else {"outcome": "none", "writable": "unknown", "message": ended.said}

    def await_caught_up(self) -> None:
        revision = self.revision(self.etcd.urls[0])
        for url in self.veche_urls:
            until(f"{url} to reach revision {revision}", lambda: self.revision(url) >= revision, 0.05)

    def start_gateway(self, machine: int) -> None:
        """On the machine of an etcd member, at the address that its clients know."""
        members = sorted((f"https://{address_of(other)}:{MOVED_PORT}" for other in self.etcd.ports), key=lambda url: address_of(machine) not in url)
        self.gateways[machine] = self.part.spawn(f"gateway{machine}", [
            *self.veche.network.enter(machine), self.part.binary, "gateway", "start", f"--listen-addr={address_of(machine)}:{CLIENT_PORT}",
            f"--endpoints={','.join(members)}", f"--standby={','.join(self.veche_urls)}", f"--name=g{machine}", f"--cert-file={self.pki}/1.crt",
            f"--key-file={self.pki}/1.key", f"--client-ca-file={self.ca}", *self.tls_flags(), f"--user-certs={self.pki}/users", "--user=root",
            f"--password-file={self.pki}/password"])

    def stop_gateway(self, machine: int, how: signal.Signals = signal.SIGKILL) -> None:
        self.gateways[machine].send_signal(how)
        self.gateways.pop(machine).wait()

    def gateway_side(self, machine: int) -> str:
        """etcd, veche or held."""
        with closing(self.connect(f"https://{address_of(machine)}:{CLIENT_PORT}")) as connection:
            return str(connection.call("gateway", {}, CALL_SECONDS)["sendsTo"])

    def await_gateways(self, side: str, machines: Sequence[int] = ()) -> None:
        for machine in machines or self.gateways:
            until(f"gateway {machine} to say '{side}'", lambda: self.gateway_side(machine) == side, 0.05)

    def insert_gateways(self) -> None:
        """One member after the other moves to another port, unless it is there, and a gateway takes its address."""
        for machine, port in self.etcd.ports.items():
            if port != MOVED_PORT:
                self.etcd.stop(machine, signal.SIGTERM)
                self.etcd.ports[machine] = MOVED_PORT
                self.etcd.start(machine)
                self.etcd.await_healthy()
            self.start_gateway(machine)
            if port != MOVED_PORT:
                self.await_gateways("etcd")
        self.await_gateways("etcd")

    def retire_etcd(self) -> None:
        for machine in list(self.etcd.processes):
            self.etcd.stop(machine)
