"""TCP connections from a chosen machine, and HTTP on them."""
import asyncio
import ctypes
import os
import socket
from collections.abc import Mapping
from dataclasses import dataclass

from harness.network import address_of

CLONE_NEWNET = 0x40000000
LIBC = ctypes.CDLL(None, use_errno=True)
# The router, which reaches every machine through any partition.
OBSERVER = 0


class Refused(Exception):
    """The request did not happen and never will. Another server may take it, unless `is_final`."""

    def __init__(self, reason: str, is_final: bool = False) -> None:
        super().__init__(reason)
        self.is_final = is_final


class Unknown(Exception):
    """The request may have happened."""


BROKEN = (OSError, EOFError)
FAILED = (Refused, Unknown, *BROKEN)


@dataclass
class Link:
    reader: asyncio.StreamReader
    writer: asyncio.StreamWriter

    @property
    def is_open(self) -> bool:
        return not (self.reader.at_eof() or self.writer.is_closing())

    def close(self) -> None:
        self.writer.transport.abort()


async def connect(origin: int, machine: int, port: int) -> Link:
    endpoint = socket.socket() if origin == OBSERVER else _socket_on(origin)
    endpoint.setblocking(False)
    try:
        await asyncio.get_running_loop().sock_connect(endpoint, (address_of(machine), port))
        return Link(*await asyncio.open_connection(sock=endpoint))
    except BaseException:
        endpoint.close()
        raise


def _socket_on(machine: int) -> socket.socket:
    """A socket stays in the network namespace in which it was made."""
    with open("/proc/thread-self/ns/net") as home, open(f"/run/netns/n{machine}") as there:
        _enter(there.fileno())
        try:
            return socket.socket()
        finally:
            _enter(home.fileno())


def _enter(namespace: int) -> None:
    if LIBC.setns(namespace, CLONE_NEWNET):
        raise RuntimeError(f"setns: {os.strerror(ctypes.get_errno())}")


async def http(link: Link, method: str, path: str, body: str = "", headers: Mapping[str, str] | None = None) -> tuple[int, dict[str, str], str]:
    """Status, headers in lower case, and body."""
    content = body.encode()
    lines = [f"{method} {path} HTTP/1.1", "Host: lab", f"Content-Length: {len(content)}", *(f"{name}: {value}" for name, value in (headers or {}).items())]
    link.writer.write("\r\n".join([*lines, "", ""]).encode() + content)
    status, *fields = (await link.reader.readuntil(b"\r\n\r\n")).decode().strip().split("\r\n")
    answer = {name.lower(): value.strip() for name, _, value in (line.partition(":") for line in fields)}
    if answer.get("transfer-encoding") != "chunked":
        return int(status.split()[1]), answer, (await link.reader.readexactly(int(answer.get("content-length", 0)))).decode()
    content = b""
    while size := int(await link.reader.readuntil(b"\r\n"), 16):
        content += (await link.reader.readexactly(size + 2))[:-2]
    while await link.reader.readuntil(b"\r\n") != b"\r\n":
        continue  # trailers
    return int(status.split()[1]), answer, content.decode()
