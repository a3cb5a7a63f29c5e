"""Redis with a Sentinel on each machine, and one shard of a Redis Cluster."""
import asyncio
import os
from pathlib import Path
from typing import Any, ClassVar

from harness.network import address_of
from .driver import SERVERS, Driver, Process, Request
from .wire import Link, Refused, Unknown

SENTINEL_PORT, OTHER_SHARD_PORT = 26379, 6380
SERVER_SETTINGS = ("min-replicas-to-write", "min-replicas-max-lag", "appendonly", "appendfsync")
REFUSALS = ("READONLY", "NOREPLICAS", "LOADING", "MOVED", "CLUSTERDOWN", "MASTERDOWN")
WAIT_MS = 1000
# The hash tag puts every key into one slot of the shard under test.
PREFIX = "{lab}"
CHANGE = "if (redis.call('GET', KEYS[1]) or '') ~= ARGV[1] then return 0 end redis.call('SET', KEYS[1], ARGV[2]) return 1"


async def command(link: Link, *words: object) -> Any:
    parts = [str(word).encode() for word in words]
    link.writer.write(b"*%d\r\n" % len(parts) + b"".join(b"$%d\r\n%s\r\n" % (len(part), part) for part in parts))
    return await _reply(link.reader)


async def _reply(reader: asyncio.StreamReader) -> Any:
    line = (await reader.readuntil(b"\r\n")).decode()
    kind, rest = line[0], line[1:-2]
    if kind == "-":
        raise Refused(rest) if rest.startswith(REFUSALS) else Unknown(rest)
    if kind == "$":
        return None if int(rest) < 0 else (await reader.readexactly(int(rest) + 2))[:-2].decode()
    if kind == "*":
        return [await _reply(reader) for _ in range(int(rest))]
    return int(rest) if kind == ":" else rest


class Redis(Driver):
    port = 6379
    request_settings = ("WAIT",)
    debian = ("redis-server",)

    def launch_with(self, process: Process, port: int, lines: list[str], *flags: str) -> None:
        """Redis rewrites its configuration file, which therefore is on the machine's disk."""
        folder = f"{self.disks[process.machine].path}/{process.kind}"
        if not os.path.exists(folder):
            os.mkdir(folder)
            Path(folder, "redis.conf").write_text("\n".join([f"port {port}", f"dir {folder}", "protected-mode no", *lines, ""]))
        self.spawn(process, ["redis-server", f"{folder}/redis.conf", *flags])

    def lines(self, *names: str) -> list[str]:
        return [f"{name} {dict(true='yes', false='no').get(self.settings[name], self.settings[name])}" for name in names]

    async def tell(self, machine: int, port: int, *words: object) -> Any:
        async with self.observe(machine, port) as link:
            return await command(link, *words)

    async def has_replicas(self) -> bool:
        return str(await self.tell(1, self.port, "INFO", "replication")).count("state=online") == len(SERVERS) - 1

    async def leads(self, link: Link) -> bool:
        return bool((await command(link, "ROLE"))[0] == "master")

    async def ask(self, link: Link, request: Request) -> str | None:
        key = PREFIX + request.key
        if request.verb == "read":
            value: str | None = await command(link, "GET", key)
            # Clients of Sentinel read at masters only. A connection does not outlive the demotion of its server, so the order does not matter.
            if not await self.leads(link):
                raise Refused("a replica")
            return value
        if request.verb == "write":
            await command(link, "SET", key, request.value)
        elif not await command(link, "EVAL", CHANGE, 1, key, request.expected or "", request.value):
            raise Refused("another value is there", is_final=True)
        if (replicas := int(request.settings["WAIT"])) and await command(link, "WAIT", replicas, WAIT_MS) < replicas:
            raise Unknown("too few replicas have it")
        return None

    async def read_all(self, link: Link) -> dict[str, str]:
        if not await self.leads(link):
            raise Refused("a replica")
        keys = await command(link, "KEYS", "*")
        return {key.removeprefix(PREFIX): value for key, value in zip(keys, await command(link, "MGET", *keys) if keys else [])}


class RedisSentinel(Redis):
    server_settings = (*SERVER_SETTINGS, "down-after-milliseconds", "failover-timeout", "quorum")
    processes = tuple(Process(kind, machine) for kind in ("server", "sentinel") for machine in SERVERS)

    def launch(self, process: Process) -> None:
        master = f"{address_of(1)} {self.port}"
        if process.kind == "server":
            self.launch_with(process, self.port, self.lines(*SERVER_SETTINGS) + ([f"replicaof {master}"] if process.machine != 1 else []))
        else:
            times = [f"sentinel {name} lab {self.settings[name]}" for name in ("down-after-milliseconds", "failover-timeout")]
            self.launch_with(process, SENTINEL_PORT, [f"sentinel monitor lab {master} {self.settings['quorum']}", *times], "--sentinel")

    async def form(self) -> None:
        async def know_all() -> bool:
            for machine in SERVERS:
                replicas, sentinels = [await self.tell(machine, SENTINEL_PORT, "SENTINEL", what, "lab") for what in ("REPLICAS", "SENTINELS")]
                if not len(replicas) == len(sentinels) == len(SERVERS) - 1:
                    return False
            return True

        await self.until("the replicas are online", self.has_replicas)
        await self.until("each Sentinel knows the replicas and the other Sentinels", know_all)


class RedisCluster(Redis):
    """As in the model, machines 2 and 3 also have the master of another shard, which votes."""
    server_settings: ClassVar[tuple[str, ...]] = (*SERVER_SETTINGS, "cluster-node-timeout", "cluster-replica-validity-factor")
    processes = (*Driver.processes, *(Process("master", machine) for machine in SERVERS[1:]))

    def port_of(self, process: Process) -> int:
        return self.port if process.kind == "server" else OTHER_SHARD_PORT

    def launch(self, process: Process) -> None:
        # The other shards have no replicas, and would otherwise take one of these.
        self.launch_with(process, self.port_of(process), ["cluster-enabled yes", "cluster-allow-replica-migration no", *self.lines(*self.server_settings)])

    async def form(self) -> None:
        async def all_say(holds: str, count: int, *words: str) -> bool:
            return all([str(await self.tell(process.machine, self.port_of(process), *words)).count(holds) == count for process in self.processes])

        await self.until("all nodes answer", lambda: all_say("PONG", 1, "PING"))
        for epoch, (machine, port, first, last) in enumerate([(1, self.port, 2, 16383), (2, OTHER_SHARD_PORT, 0, 0), (3, OTHER_SHARD_PORT, 1, 1)], 1):
            await self.tell(machine, port, "CLUSTER", "SET-CONFIG-EPOCH", epoch)
            await self.tell(machine, port, "CLUSTER", "ADDSLOTSRANGE", first, last)
        for process in self.processes[1:]:
            await self.tell(process.machine, self.port_of(process), "CLUSTER", "MEET", address_of(1), self.port)
        await self.until("all nodes know each other", lambda: all_say("master", len(self.processes), "CLUSTER", "NODES"))
        master = await self.tell(1, self.port, "CLUSTER", "MYID")
        for machine in SERVERS[1:]:
            await self.tell(machine, self.port, "CLUSTER", "REPLICATE", master)
        await self.until("all nodes know the replicas", lambda: all_say("slave", len(SERVERS) - 1, "CLUSTER", "NODES"))
        await self.until("the replicas are online", self.has_replicas)
        await self.until("all nodes serve", lambda: all_say("cluster_state:ok", 1, "CLUSTER", "INFO"))
