"""PostgreSQL under Patroni, with one etcd on a machine of its own as the DCS. Clients use PostgreSQL's simple query protocol."""
import glob
import json
import shutil
import struct
from pathlib import Path

from harness.network import address_of
from .driver import SERVERS, Driver, Process, Request, Settings
from .etcd_driver import etcd_command
from .machines import pids_on
from .script import Step
from .wire import Link, Refused, Unknown

DCS = Process("dcs", len(SERVERS) + 1)
PROTOCOL_3, READ_ONLY_TRANSACTION = 196608, "25006"
DCS_SETTINGS = ("ttl", "loop_wait", "retry_timeout", "synchronous_mode", "synchronous_mode_strict", "failsafe_mode")
Rows = list[list[str | None]]


async def _answer(link: Link) -> Rows:
    rows, error = Rows(), ""
    while True:
        kind, size = struct.unpack(">ci", await link.reader.readexactly(5))
        body = await link.reader.readexactly(size - 4)
        if kind == b"D":
            rows.append(_row(body[2:]))
        elif kind == b"E":
            error = body.decode().replace("\0", " ")
        elif kind == b"Z":
            if error:
                raise Refused(error) if f" C{READ_ONLY_TRANSACTION} " in error else Unknown(error)
            return rows


def _row(data: bytes) -> list[str | None]:
    values: list[str | None] = []
    while data:
        size = struct.unpack_from(">i", data)[0]
        values.append(None if size < 0 else data[4:4 + size].decode())
        data = data[4 + max(size, 0):]
    return values


async def query(link: Link, text: str) -> Rows:
    link.writer.write(b"Q" + struct.pack(">i", len(text.encode()) + 5) + text.encode() + b"\0")
    return await _answer(link)


def _quoted(text: str) -> str:
    return "'" + text.replace("'", "''") + "'"


class Patroni(Driver):
    port = 5432
    server_settings = (*DCS_SETTINGS, "wal_writer_delay", "watchdog.mode")
    request_settings = ("synchronous_commit", "target_session_attrs")
    debian = ("patroni", "postgresql-15", "etcd-server", "python3-etcd")
    processes = (DCS, *(Process(kind, machine) for kind in ("server", "patroni") for machine in SERVERS))

    @classmethod
    def why_not(cls, step: Step, settings: Settings) -> str | None:
        stops_patroni = step.verb in ("kill", "pause") and any(name in step.whom for name in ("patroni", "everything", "others"))
        if "watchdog" in step.whom + step.others or (stops_patroni and settings["watchdog.mode"] != "off"):
            return "these machines have no watchdog device; name no watchdog, and stop Patroni only with --set watchdog.mode=off"
        return None

    def pids(self, process: Process) -> list[int]:
        return pids_on(process.machine, "postgres") if process.kind == "server" else super().pids(process)

    def launch(self, process: Process) -> None:
        """Patroni starts its server."""
        disk, address = self.disks[process.machine].path, address_of(process.machine)
        if process == DCS:
            self.spawn(process, etcd_command(DCS.machine, [DCS.machine], f"{disk}/data"))
        elif process.kind == "patroni":
            shutil.chown(disk, "postgres", "postgres")
            # A commit that waits for a standby keeps its connection, also when the client has given up.
            parameters = {"max_connections": 400, "shared_buffers": "16MB", "wal_writer_delay": self.settings["wal_writer_delay"],
                          "unix_socket_directories": ""}
            # JSON is YAML.
            Path(self.home, f"{process}.yml").write_text(json.dumps({
                "scope": "lab", "name": f"server{process.machine}", "etcd3": {"hosts": f"{address_of(DCS.machine)}:2379"}, "watchdog": {"mode": "off"},
                "restapi": {"listen": f"{address}:8008", "connect_address": f"{address}:8008"},
                "bootstrap": {"initdb": [{"encoding": "UTF8"}, {"locale": "C"}, "data-checksums"],
                              "dcs": {**{name: json.loads(self.settings[name]) for name in DCS_SETTINGS},
                                      "postgresql": {"use_pg_rewind": True, "parameters": parameters}}},
                "postgresql": {"listen": f"{address}:{self.port}", "connect_address": f"{address}:{self.port}", "data_dir": f"{disk}/data",
                               "bin_dir": sorted(glob.glob("/usr/lib/postgresql/*/bin"))[-1], "pgpass": f"{disk}/pgpass",
                               "basebackup": {"checkpoint": "fast"}, "pg_hba": ["host all all all trust", "host replication all all trust"],
                               "authentication": {"superuser": {"username": "postgres"}, "replication": {"username": "replicator"}}}}))
            # Patroni hangs in a working directory that its user cannot enter.
            as_postgres = ["env", "--chdir=/", "setpriv", "--reuid=postgres", "--regid=postgres", "--init-groups", "--reset-env"]
            self.spawn(process, [*as_postgres, "patroni", f"{self.home}/{process}.yml"])

    async def form(self) -> None:
        async def all_stream() -> bool:
            for machine in SERVERS:
                if await self.role(machine):
                    async with self.observe(machine) as link:
                        # pg_basebackup streams too, while it copies a standby that does not run yet.
                        states = await query(link, "SELECT sync_state FROM pg_stat_replication WHERE state = 'streaming' AND application_name LIKE 'server_'")
                        if len(states) == len(SERVERS) - 1 and (["sync"] in states) == (self.settings["synchronous_mode"] == "true"):
                            await query(link, "CREATE TABLE IF NOT EXISTS keys (key text PRIMARY KEY, value text)")
                            return True
            return False

        await self.until("both standbys stream", all_stream)

    async def greet(self, link: Link) -> None:
        parameters = b"user\0postgres\0\0"
        link.writer.write(struct.pack(">ii", 8 + len(parameters), PROTOCOL_3) + parameters)
        await _answer(link)

    async def leads(self, link: Link) -> bool:
        return await query(link, "SELECT pg_is_in_recovery()") == [["f"]]

    async def ask(self, link: Link, request: Request) -> str | None:
        key, value = _quoted(request.key), _quoted(request.value)
        if request.verb == "read":
            [[is_standby, found]] = await query(link, f"SELECT pg_is_in_recovery(), (SELECT value FROM keys WHERE key = {key})")
            if is_standby not in {"read-write": ("f",), "any": ("f", "t")}.get(request.settings["target_session_attrs"], ("t",)):
                raise Refused("not the kind of server that target_session_attrs asks for")
            return found
        insert = f"INSERT INTO keys VALUES ({key}, {value}) ON CONFLICT (key) DO"
        statement = (f"{insert} UPDATE SET value = {value}" if request.verb == "write" else f"{insert} NOTHING" if request.expected is None
                     else f"UPDATE keys SET value = {value} WHERE key = {key} AND value = {_quoted(request.expected)}")
        if not await query(link, f"SET synchronous_commit = {_quoted(request.settings['synchronous_commit'])}; {statement} RETURNING 1"):
            raise Refused("another value is there", is_final=True)
        return None

    async def read_all(self, link: Link) -> dict[str, str]:
        if not await self.leads(link):
            raise Refused("a standby")
        return {str(key): str(value) for key, value in await query(link, "SELECT key, value FROM keys")}
