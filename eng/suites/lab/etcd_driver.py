"""etcd and Veche, through the JSON gateway of etcd's API."""
import json
from collections.abc import Iterable

from harness.api import ALL_KEYS, REFUSALS, Json, decode, encode
from harness.cluster import Cluster
from harness.disks import Disk
from harness.members import identity_flags, listen_flags
from harness.network import address_of
from .driver import DISK_MIB, SERVERS, Driver, Process, Request
from .wire import Link, Refused, Unknown, http

TIMES = ("heartbeat-interval", "election-timeout")


def etcd_command(machine: int, members: Iterable[int], data: str) -> list[str]:
    name, peers = f"m{machine}", {f"m{member}": f"http://{address_of(member)}:2380" for member in members}
    return ["etcd", *identity_flags(name, data, peers), *listen_flags(f"http://{address_of(machine)}:2379", peers[name]), "--logger=zap"]


class Gateway(Driver):
    port = 2379

    def headers(self, request: Request) -> dict[str, str]:
        return {}

    async def call(self, link: Link, path: str, body: Json, request: Request | None = None) -> Json:
        status, headers, text = await http(link, "POST", f"/v3/{path}", json.dumps(body), self.headers(request) if request else {})
        if status != 200:
            raise Refused(text) if any(refusal in text for refusal in REFUSALS) else Unknown(text)
        answer: Json = json.loads(text)
        revision = int(answer.get("header", {}).get("revision", 0))
        if request and "veche-token" in headers and revision >= request.session.get("revision", 0):
            request.session.update(revision=revision, token=headers["veche-token"])
        return answer

    async def leads(self, link: Link) -> bool:
        status = await self.call(link, "maintenance/status", {})
        if not int(status.get("leader", 0)):
            raise Refused("no leader")
        return bool(status["leader"] == status["header"]["member_id"])

    async def ask(self, link: Link, request: Request) -> str | None:
        key = encode(request.key)
        put = {"key": key, "value": encode(request.value)}
        if request.verb == "read":
            found = await self.call(link, "kv/range", {"key": key, "serializable": request.settings.get("consistency") == "s"}, request)
            return next((decode(pair["value"]) for pair in found.get("kvs", [])), None)
        if request.verb == "write":
            await self.call(link, "kv/put", put, request)
            return None
        compare = {"target": "VERSION", "version": "0"} if request.expected is None else {"target": "VALUE", "value": encode(request.expected)}
        if not (await self.call(link, "kv/txn", {"compare": [{"key": key, **compare}], "success": [{"request_put": put}]}, request)).get("succeeded"):
            raise Refused("another value is there", is_final=True)
        return None

    async def read_all(self, link: Link) -> dict[str, str]:
        return {decode(pair["key"]): decode(pair["value"]) for pair in (await self.call(link, "kv/range", ALL_KEYS)).get("kvs", [])}


class Etcd(Gateway):
    server_settings = (*TIMES, "pre-vote", "unsafe-no-fsync")
    request_settings = ("consistency",)
    debian = ("etcd-server",)

    def launch(self, process: Process) -> None:
        flags = [f"--{name}={self.settings[name]}" for name in self.server_settings]
        self.spawn(process, [*etcd_command(process.machine, SERVERS, f"{self.disks[process.machine].path}/data"), *flags])


class Veche(Gateway):
    server_settings = TIMES
    request_settings = ("veche-write-concern", "veche-read-concern")

    def create_disks(self) -> dict[int, Disk]:
        # The model's bound for the drift of clocks, without which lease reads are refused.
        flags = [*(f"--{name}={self.settings[name]}" for name in TIMES), f"--veche-lease-clock-drift-ms={int(self.settings['election-timeout']) // 10}"]
        self.cluster = Cluster(self.home, self.logs, self.program, flags, disk_mib=DISK_MIB, network=self.network)
        return {member.machine: member.disks[0] for member in self.cluster.create_founders(len(SERVERS))}

    def launch(self, process: Process) -> None:
        member = self.cluster.members[process.machine - 1]
        self.cluster.start(member)
        assert member.process
        self.launched[process] = member.process

    def headers(self, request: Request) -> dict[str, str]:
        name = "veche-read-concern" if request.verb == "read" else "veche-write-concern"
        has_token = request.settings[name] == "session" and "token" in request.session
        return {name: request.settings[name], **({"veche-after": request.session["token"]} if has_token else {})}
