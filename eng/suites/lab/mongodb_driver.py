"""A MongoDB replica set, through its wire protocol. A driver of MongoDB's would add retries and a discovery of its own to what is measured."""
import os
import struct

from harness.network import address_of
from .bson import Document, decode, encode
from .driver import SERVERS, Driver, Process, Request
from .wire import Link, Refused, Unknown

OP_MSG, DUPLICATE_KEY = 2013, 11000
# NotWritablePrimary, NotPrimaryNoSecondaryOk, NotPrimaryOrSecondary.
REFUSALS = (10107, 13435, 13436)
SET_SETTINGS = ("settings.electionTimeoutMillis", "settings.heartbeatIntervalMillis", "settings.heartbeatTimeoutSecs", "settings.chainingAllowed")


async def command(link: Link, body: Document, database: str = "lab") -> Document:
    message = encode({**body, "$db": database})
    link.writer.write(struct.pack("<iiiiIB", 21 + len(message), 1, 0, OP_MSG, 0, 0) + message)
    size = struct.unpack("<i", await link.reader.readexactly(4))[0]
    answer = decode((await link.reader.readexactly(size - 4))[17:])
    if not answer["ok"]:
        raise Refused(answer["errmsg"]) if answer.get("code") in REFUSALS else Unknown(answer["errmsg"])
    return answer


def _typed(text: str) -> object:
    return int(text) if text.isdigit() else {"true": True, "false": False}.get(text, text)


class MongoDb(Driver):
    port = 27017
    server_settings = (*SET_SETTINGS, "writeConcernMajorityJournalDefault", "storage.journal.commitIntervalMs", "oplogNetworkTimeoutBufferSeconds",
                       "arbiters", *(f"members[{machine - 1}].priority" for machine in SERVERS))
    request_settings = ("w", "j", "readConcern", "readPreference", "causalConsistency")
    conda = "mongodb=8.3.7"

    def launch(self, process: Process) -> None:
        data = f"{self.disks[process.machine].path}/data"
        os.makedirs(data, exist_ok=True)
        self.spawn(process, [
            f"{self.program}/mongod", "--replSet=lab", f"--dbpath={data}", f"--bind_ip={address_of(process.machine)}", "--nounixsocket",
            "--oplogSize=64", "--wiredTigerCacheSizeGB=0.25", f"--journalCommitInterval={self.settings['storage.journal.commitIntervalMs']}", "--quiet",
            "--setParameter=diagnosticDataCollectionEnabled=false",
            f"--setParameter=oplogNetworkTimeoutBufferSeconds={self.settings['oplogNetworkTimeoutBufferSeconds']}"])

    async def form(self) -> None:
        holders = len(SERVERS) - int(self.settings["arbiters"])
        members = [{"_id": machine, "host": f"{address_of(machine)}:{self.port}",
                    **({"priority": int(self.settings[f"members[{machine - 1}].priority"])} if machine <= holders else {"arbiterOnly": True})}
                   for machine in SERVERS]
        configuration = {"_id": "lab", "members": members, "writeConcernMajorityJournalDefault": _typed(self.settings["writeConcernMajorityJournalDefault"]),
                         "settings": {name.removeprefix("settings."): _typed(self.settings[name]) for name in SET_SETTINGS}}

        async def all_answer() -> bool:
            for machine in SERVERS:
                async with self.observe(machine) as link:
                    await command(link, {"ping": 1})
            return True

        async def all_replicate() -> bool:
            for machine in SERVERS:
                if await self.role(machine):
                    async with self.observe(machine) as link:
                        await self.ask(link, Request("write", "ready", {**self.settings, "w": str(holders)}, "yes"))
                    return True
            return False

        await self.until("all members answer", all_answer)
        async with self.observe(next(machine for machine, member in zip(SERVERS, members) if member.get("priority")), seconds=120) as link:
            await command(link, {"replSetInitiate": configuration}, "admin")
        await self.until("a write reaches all members", all_replicate)

    async def leads(self, link: Link) -> bool:
        hello = await command(link, {"hello": 1}, "admin")
        if "primary" not in hello or not (hello["isWritablePrimary"] or hello["secondary"] or hello.get("arbiterOnly")):
            raise Refused("neither primary nor secondary")
        return bool(hello["isWritablePrimary"])

    async def ask(self, link: Link, request: Request) -> str | None:
        session = request.session if request.settings["causalConsistency"] == "true" else {}
        body = await self._read(link, request, session) if request.verb == "read" else self._write(request)
        answer = await command(link, {**body, **({"$clusterTime": session["$clusterTime"]} if session else {})})
        if not session or int(answer["operationTime"]) > int(session["operationTime"]):
            session.update({name: answer[name] for name in ("operationTime", "$clusterTime")})
        if request.verb == "read":
            return next((str(found["value"]) for found in answer["cursor"]["firstBatch"]), None)
        if failures := [error for error in (*answer.get("writeErrors", []), answer.get("writeConcernError")) if error and error["code"] != DUPLICATE_KEY]:
            raise Unknown(failures[0]["errmsg"])
        if not answer["n"]:
            raise Refused("another value is there", is_final=True)
        return None

    async def _read(self, link: Link, request: Request, session: Document) -> Document:
        level = request.settings["readConcern"]
        preference = "primary" if level == "linearizable" else request.settings["readPreference"]
        # It is the client that chooses a member by the read preference; the server only checks 'primary'.
        if preference in ("secondary", "secondaryPreferred", "primaryPreferred"):
            hello = await command(link, {"hello": 1}, "admin")
            if hello["isWritablePrimary"] if preference.startswith("secondary") else hello["secondary"] and "primary" in hello:
                raise Refused("not the preferred member")
        after = {"afterClusterTime": session["operationTime"]} if session and level != "linearizable" else {}
        return {"find": "keys", "filter": {"_id": request.key}, "readConcern": {"level": level, **after}, "$readPreference": {"mode": preference}}

    @staticmethod
    def _write(request: Request) -> Document:
        concern = {**({} if request.settings["w"] == "implicit" else {"w": _typed(request.settings["w"])}),
                   **({"j": True} if request.settings["j"] == "true" else {})}
        document = {"_id": request.key, "value": request.value}
        query = {"_id": request.key, **({} if request.expected is None else {"value": request.expected})}
        body: Document = {"update": "keys", "updates": [{"q": query, "u": document, "upsert": request.verb == "write"}]}
        if request.verb == "change" and request.expected is None:
            body = {"insert": "keys", "documents": [document]}
        return {**body, **({"writeConcern": concern} if concern else {})}

    async def read_all(self, link: Link) -> dict[str, str]:
        cursor = (await command(link, {"find": "keys", "batchSize": 1_000_000, "readConcern": {"level": "linearizable"}}))["cursor"]
        if int(cursor["id"]):
            raise Unknown("the keys do not fit one batch")
        return {found["_id"]: found["value"] for found in cursor["firstBatch"]}
