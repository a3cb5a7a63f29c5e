"""Greedy clients against a member in a memory cgroup of 512 MiB. It must stay up, serve another client, and free what they held when they leave."""
import selectors
import socket
import time
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from dataclasses import dataclass

from harness import Checks, wait_until
from harness.api import CallFailed, encode
from harness.cgroups import memory_limit
from harness.figures import resident_mib
from harness.grpc import GrpcConnection

from . import frames
from .frames import END_HEADERS, END_STREAM, call, field
from .members import Members, Running

LIMIT_MIB = 512
HELD = "veche_client_memory_bytes"
# A flood ends when it is sent, when the member has taken nothing of it for QUIET_SECONDS, or after FLOOD_SECONDS.
QUIET_SECONDS, FLOOD_SECONDS = 2, 10
PATIENCE_SECONDS = 60
FALLBACK = "application/grpc+proto"
SERIALIZABLE, COUNT_ONLY, FROM_REVISION_1 = b"\x38\x01", b"\x48\x01", b"\x18\x01"
LARGE_KEYS = field(1, b"large/") + field(2, b"large0")
MANY_KEYS = field(1, b"many/") + field(2, b"many0")
# Within the default window of a stream.
UNFINISHED_PUT = (500_000).to_bytes(5, "big") + bytes(60_000)


@dataclass(frozen=True)
class Flood:
    """Each of `connections` sends `piece` for `streams` streams. It gives each stream `window` bytes, and reads its socket or not."""
    name: str
    connections: int
    streams: int
    piece: Callable[[int], bytes]
    window: int = 0
    reads: bool = True


def unread(key: bytes, content_type: str = "application/grpc") -> Callable[[int], bytes]:
    return lambda stream: call(stream, "KV/Range", key, content_type)


def unfinished(path: str, content_type: str, body: bytes) -> Callable[[int], bytes]:
    return lambda stream: frames.headers(stream, "POST", path, content_type) + frames.data(stream, body, is_last=False)


FLOODS = [
    Flood("unread responses of 200 KiB", 1, 5000, unread(field(1, b"200k"))),
    Flood("the same on many connections", 100, 200, unread(field(1, b"200k"))),
    Flood("the same through Kestrel", 20, 500, unread(field(1, b"200k"), FALLBACK)),
    Flood("the same with a window, and the socket unread", 20, 2000, unread(field(1, b"200k")), window=1 << 20, reads=False),
    Flood("unread large ranges", 20, 200, unread(LARGE_KEYS)),
    Flood("unread watches", 20, 200, lambda stream: call(stream, "Watch/Watch", field(1, LARGE_KEYS + FROM_REVISION_1), is_last=False)),
    Flood("unread pages", 10, 20_000, lambda stream: frames.headers(stream, "GET", "/version", flags=END_HEADERS | END_STREAM)),
    Flood("streams without a request", 10, 50_000, lambda stream: frames.headers(stream, "POST", "/etcdserverpb.KV/Put", "application/grpc")),
    Flood("unfinished requests", 20, 300, unfinished("/etcdserverpb.KV/Put", "application/grpc", UNFINISHED_PUT)),
    Flood("the same through Kestrel", 20, 300, unfinished("/etcdserverpb.KV/Put", FALLBACK, UNFINISHED_PUT)),
    Flood("the same as JSON", 20, 300, unfinished("/v3/kv/put", "application/json", b'{"key":"' + b"A" * 60_000)),
    Flood("unfinished headers", 100, 500, lambda stream: frames.frame(frames.HEADERS if stream == 1 else frames.CONTINUATION, 0, 1, bytes(frames.MAX_PAYLOAD))),
    Flood("cancelled counts of many keys", 2, 50_000, lambda stream: call(stream, "KV/Range", MANY_KEYS + SERIALIZABLE + COUNT_ONLY) + frames.reset(stream)),
    Flood("counts of many keys", 2, 5000, lambda stream: call(stream, "KV/Range", MANY_KEYS + COUNT_ONLY), window=65_535),
    Flood("PING and SETTINGS", 4, 100_000, lambda _: frames.frame(frames.PING, 0, 0, bytes(8)) + frames.frame(frames.SETTINGS, 0, 0)),
]


def run(checks: Checks, members: Members) -> None:
    with memory_limit(LIMIT_MIB << 20) as wrapper, members.run("limits", wrapper=wrapper) as running:
        fill(running)
        idle = running.metrics()[HELD]
        for flood in FLOODS:
            with flooding(running, flood):
                served, detail = is_served(running)
            is_freed = served and wait_until(lambda: running.metrics()[HELD] <= idle, PATIENCE_SECONDS)[0]
            checks.that(f"limits: {flood.name}", served and is_freed, detail if is_freed or not served else "the memory is still charged")
            if not running.member.is_running:
                return


def fill(running: Running) -> None:
    running.put("200k", "v" * (200 << 10))
    for i in range(10):
        running.put(f"large/{i}", "v" * 1_000_000)
    for start in range(0, 20_000, 125):
        puts = [{"request_put": {"key": encode(f"many/{i}")}} for i in range(start, start + 125)]
        running.cluster.call(running.member, "kv/txn", {"success": puts}, PATIENCE_SECONDS, user=None)


@contextmanager
def flooding(running: Running, flood: Flood) -> Iterator[None]:
    """The connections stay open while the caller runs."""
    payload = memoryview(frames.preface(flood.window) + b"".join(flood.piece(2 * i + 1) for i in range(flood.streams)))
    unsent = {frames.connect(running.address): payload for _ in range(flood.connections)}
    try:
        _send(unsent, flood.reads)
        yield
    finally:
        for connection in unsent:
            connection.close()


def _send(unsent: dict[socket.socket, memoryview], reads: bool) -> None:
    deadline = time.monotonic() + FLOOD_SECONDS
    reading = selectors.EVENT_READ if reads else 0
    with selectors.DefaultSelector() as selector:
        for connection in unsent:
            selector.register(connection, selectors.EVENT_WRITE | reading, connection)
        while time.monotonic() < deadline and (ready := selector.select(QUIET_SECONDS)):
            for key, events in ready:
                connection = key.data
                try:
                    if events & selectors.EVENT_WRITE:
                        unsent[connection] = unsent[connection][connection.send(unsent[connection]):]
                    is_open = not events & selectors.EVENT_READ or bool(connection.recv(1 << 20))
                except ConnectionError:
                    is_open = False
                wanted = reading | (selectors.EVENT_WRITE if unsent[connection] else 0)
                if is_open and wanted:
                    selector.modify(connection, wanted, connection)
                else:
                    selector.unregister(connection)


def is_served(running: Running) -> tuple[bool, str]:
    """Whether a new client can write, read, and read a large value; and what that took."""
    began = time.monotonic()
    try:
        with closing(GrpcConnection(running.member.client_url, None, "", PATIENCE_SECONDS)) as other:
            other.put("other", "value")
            value = other.get("other")
        large = running.cluster.call(running.member, "kv/range", {"key": encode("large/0")}, PATIENCE_SECONDS, user=None)
    except CallFailed as failure:
        return False, f"{failure}{'' if running.member.is_running else '; the member has died'}"
    seconds, held = time.monotonic() - began, running.metrics()[HELD] / (1 << 20)
    return value == "value" and len(large["kvs"]) == 1, f"served in {seconds:.2f} s; clients hold {held:.0f} MiB; peak so far {peak_mib(running)} MiB"


def peak_mib(running: Running) -> int:
    assert running.member.process
    return int(resident_mib(running.member.process, "VmHWM"))
