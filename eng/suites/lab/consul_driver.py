"""Three Consul servers, through the HTTP API of their key-value store."""
import json
from urllib.parse import quote

from harness.api import decode
from harness.network import address_of
from .driver import SERVERS, Driver, Process, Request
from .wire import Link, Refused, Unknown, http


class Consul(Driver):
    port = 8500
    # This version has no pre-vote, whatever raft_prevote_disabled says; the model needs the setting to behave like it.
    server_settings = ("raft_multiplier", "raft_prevote_disabled")
    request_settings = ("consistency",)
    conda = "consul=1.7.3"

    def launch(self, process: Process) -> None:
        address = address_of(process.machine)
        self.spawn(process, [
            f"{self.program}/consul", "agent", "-server", f"-node={process}", f"-bootstrap-expect={len(SERVERS)}", f"-bind={address}", f"-client={address}",
            f"-data-dir={self.disks[process.machine].path}/data", "-retry-interval=1s", *(f"-retry-join={address_of(machine)}" for machine in SERVERS),
            "-hcl=disable_update_check = true", f"-hcl=performance {{ raft_multiplier = {self.settings['raft_multiplier']} }}"])

    async def form(self) -> None:
        async def all_vote() -> bool:
            async with self.observe(1) as link:
                servers = json.loads(await _call(link, "GET", "operator/raft/configuration") or "{}").get("Servers", [])
            return len([server for server in servers if server["Voter"]]) == len(SERVERS)

        await self.until("all servers vote", all_vote)

    async def leads(self, link: Link) -> bool:
        if not (leader := json.loads(await _call(link, "GET", "status/leader") or '""')):
            raise Refused("no leader")
        return bool(leader.split(":")[0] == link.writer.get_extra_info("peername")[0])

    async def ask(self, link: Link, request: Request) -> str | None:
        path = f"kv/{quote(request.key)}"
        if request.verb == "read":
            return await _call(link, "GET", f"{path}?raw" + {"default": ""}.get(request.settings["consistency"], f"&{request.settings['consistency']}"))
        if request.verb == "change":
            pair = json.loads(await _call(link, "GET", f"{path}?consistent") or "[null]")[0]
            if (pair and decode(pair["Value"])) != request.expected:
                raise Refused("another value is there", is_final=True)
            path += f"?cas={pair['ModifyIndex'] if pair else 0}"
        if not json.loads(await _call(link, "PUT", path, request.value) or "false"):
            raise Refused("another value is there", is_final=True)
        return None

    async def read_all(self, link: Link) -> dict[str, str]:
        return {pair["Key"]: decode(pair["Value"]) for pair in json.loads(await _call(link, "GET", "kv/?recurse&consistent") or "[]")}


async def _call(link: Link, method: str, path: str, body: str = "") -> str | None:
    """None for what is not there."""
    status, _, text = await http(link, method, f"/v1/{path}", body)
    if status not in (200, 404):
        raise Refused(text) if "No cluster leader" in text else Unknown(text)
    return text if status == 200 else None
