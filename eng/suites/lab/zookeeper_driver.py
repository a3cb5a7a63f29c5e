"""A ZooKeeper ensemble, through its binary protocol. Each connection is a session, and each key a node below the root."""
import asyncio
import os
import struct
from pathlib import Path
from urllib.parse import quote, unquote

from harness.network import address_of
from .driver import PROBE_SECONDS, SERVERS, Driver, Process, Request
from .wire import FAILED, OBSERVER, Link, Refused, Unknown, connect

CREATE, GET_DATA, SET_DATA, GET_CHILDREN, SYNC = 1, 4, 5, 8, 9
NO_NODE, BAD_VERSION, NODE_EXISTS = -101, -103, -110
SESSION_MS, ANY_VERSION, ALL_PERMISSIONS = 40_000, -1, 31
PREFIX = "key-"


def _text(text: str) -> bytes:
    return struct.pack(">i", len(text.encode())) + text.encode()


def _take(data: bytes) -> tuple[str, bytes]:
    end = 4 + struct.unpack_from(">i", data)[0]
    return data[4:end].decode(), data[end:]


def _send(link: Link, message: bytes) -> None:
    link.writer.write(struct.pack(">i", len(message)) + message)


async def _receive(link: Link) -> bytes:
    return await link.reader.readexactly(struct.unpack(">i", await link.reader.readexactly(4))[0])


def _request(operation: int, path: str, rest: bytes) -> bytes:
    return struct.pack(">ii", 1, operation) + _text(path) + rest


def _result(answer: bytes, expected_errors: tuple[int, ...] = ()) -> bytes | None:
    """None for an expected error."""
    error = struct.unpack_from(">iqi", answer)[2]
    if error and error not in expected_errors:
        raise Unknown(f"error {error}")
    return None if error else answer[16:]


async def _call(link: Link, operation: int, path: str, rest: bytes = b"", expected_errors: tuple[int, ...] = ()) -> bytes | None:
    _send(link, _request(operation, path, rest))
    return _result(await _receive(link), expected_errors)


async def _get(link: Link, path: str) -> tuple[str | None, int]:
    """The value and its version."""
    if (answer := await _call(link, GET_DATA, path, b"\0", (NO_NODE,))) is None:
        return None, ANY_VERSION
    value, stat = _take(answer)
    return value, struct.unpack_from(">qqqqi", stat)[4]


class ZooKeeper(Driver):
    port = 2181
    server_settings = ("tickTime", "initLimit", "syncLimit", "zookeeper.forceSync")
    request_settings = ("sync",)
    debian = ("zookeeper",)

    def launch(self, process: Process) -> None:
        data, configuration = f"{self.disks[process.machine].path}/data", f"{self.home}/{process}.cfg"
        if not os.path.exists(data):
            os.mkdir(data)
            Path(data, "myid").write_text(str(process.machine))
        Path(configuration).write_text("\n".join([
            *(f"{name}={self.settings[name]}" for name in ("tickTime", "initLimit", "syncLimit")), f"dataDir={data}", f"clientPort={self.port}",
            "admin.enableServer=false", "maxClientCnxns=0", *(f"server.{machine}={address_of(machine)}:2888:3888" for machine in SERVERS), ""]))
        self.spawn(process, [
            "java", "-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", "-Dzookeeper.jmx.log4j.disable=true",
            # No name server is reachable, and a lookup of a peer's name must not wait for one.
            "-Djdk.net.hosts.file=/dev/null", "-Dorg.slf4j.simpleLogger.showDateTime=true", "-Dorg.slf4j.simpleLogger.dateTimeFormat=HH:mm:ss.SSS",
            f"-Dzookeeper.forceSync={'yes' if self.settings['zookeeper.forceSync'] == 'true' else 'no'}",
            "-cp", "/usr/share/java/slf4j-simple.jar:/usr/share/java/zookeeper.jar", "org.apache.zookeeper.server.quorum.QuorumPeerMain", configuration])

    async def form(self) -> None:
        """A server creates its log file with its first transaction. One that was installed long ago has that file on disk."""
        async def all_have_logged() -> bool:
            for machine in SERVERS:
                async with self.observe(machine) as link:
                    await self.ask(link, Request("write", "ready", self.settings, "yes"))
            return all(any(Path(self.disks[machine].path).glob("data/version-2/log.*")) for machine in SERVERS)

        await self.until("all servers have logged a write", all_have_logged)

    async def greet(self, link: Link) -> None:
        _send(link, struct.pack(">iqiqi16s?", 0, 0, SESSION_MS, 0, 16, b"", False))
        await _receive(link)

    async def role(self, machine: int) -> bool | None:
        """Without a session, which a leader that is cut off cannot open."""
        try:
            async with asyncio.timeout(PROBE_SECONDS):
                link = await connect(OBSERVER, machine, self.port)
                try:
                    return await self.leads(link)
                finally:
                    link.close()
        except FAILED:
            return None

    async def leads(self, link: Link) -> bool:
        link.writer.write(b"srvr")
        if b"Mode: " not in (status := await link.reader.read()):
            raise Refused("not serving")
        return b"Mode: leader" in status

    async def ask(self, link: Link, request: Request) -> str | None:
        path = f"/{PREFIX}{quote(request.key, safe='')}"
        if request.verb == "read":
            if request.settings["sync"] == "true":
                await _call(link, SYNC, path)
            return (await _get(link, path))[0]
        version = ANY_VERSION
        if request.expected is None:
            open_to_all = struct.pack(">ii", 1, ALL_PERMISSIONS) + _text("world") + _text("anyone")
            if await _call(link, CREATE, path, _text(request.value) + open_to_all + struct.pack(">i", 0), (NODE_EXISTS,)) is not None:
                return None
            fits = request.verb == "write"
        else:
            await _call(link, SYNC, path)
            value, version = await _get(link, path)
            fits = value == request.expected
        if not fits or await _call(link, SET_DATA, path, _text(request.value) + struct.pack(">i", version), (BAD_VERSION,)) is None:
            raise Refused("another value is there", is_final=True)
        return None

    async def read_all(self, link: Link) -> dict[str, str]:
        await _call(link, SYNC, "/")
        rest, names = (await _call(link, GET_CHILDREN, "/", b"\0") or b"")[4:], []
        while rest:
            name, rest = _take(rest)
            names += [name] if name.startswith(PREFIX) else []
        # All requests at once: a thousand round trips take minutes on a busy machine. A session's answers come in order.
        for name in names:
            _send(link, _request(GET_DATA, f"/{name}", b"\0"))
        return {unquote(name.removeprefix(PREFIX)): _take(_result(await _receive(link)) or b"")[0] for name in names}
