"""gRPC's C core against a member: grpcio.py ADDRESS [CA_FILE | --proxy]. Messages are encoded by hand, so it needs nothing but grpcio."""
import importlib
import os
import queue
import sys
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

grpc = importlib.import_module("grpc")
SECONDS = 120
PREFIX = os.urandom(4).hex().encode()


def field(number: int, value: bytes) -> bytes:
    length, rest = b"", len(value)
    while rest >= 0x80:
        length, rest = length + bytes([rest & 0x7F | 0x80]), rest >> 7
    return bytes([number << 3 | 2]) + length + bytes([rest]) + value


def status_of(call: Callable[[], object]) -> str:
    try:
        call()
        return "OK"
    except grpc.RpcError as error:
        return f"{error.code().name} {error.details()}"


class Client:
    """One connection, with a watch that has to survive everything."""

    def __init__(self, address: str, ca_file: str | None) -> None:
        options = [("grpc.max_receive_message_length", -1), ("grpc.enable_retries", 0), ("grpc.enable_http_proxy", 0)]
        self.channel = (grpc.secure_channel(address, grpc.ssl_channel_credentials(Path(ca_file).read_bytes()), options) if ca_file
                        else grpc.insecure_channel(address, options))
        self.put = self.channel.unary_unary("/etcdserverpb.KV/Put")
        self.range = self.channel.unary_unary("/etcdserverpb.KV/Range")
        self._requests: queue.Queue[bytes | None] = queue.Queue()
        self._requests.put(field(1, field(1, PREFIX + b"watched")))
        self._events = self.channel.stream_stream("/etcdserverpb.Watch/Watch")(iter(self._requests.get, None), timeout=5 * SECONDS)
        next(self._events)

    def write(self, key: bytes, value: bytes, **options: Any) -> None:
        self.put(field(1, PREFIX + key) + field(2, value), timeout=SECONDS, **options)

    def read(self, key: bytes, end: bytes = b"") -> bytes:
        response: bytes = self.range(field(1, PREFIX + key) + (field(2, PREFIX + end) if end else b""), timeout=SECONDS)
        return response

    def watch_goes_on(self) -> bool:
        value = os.urandom(16)
        self.write(b"watched", value)
        return value in next(self._events)

    def close(self) -> None:
        self._requests.put(None)
        self.channel.close()


def sizes(client: Client) -> bool:
    for size in (1, 16_384, 70_000, 600_000, 1_500_000):
        value = os.urandom(size)
        client.write(b"size", value)
        if value not in client.read(b"size"):
            return False
    return True


def too_large(client: Client) -> bool:
    return status_of(lambda: client.write(b"size", bytes(1_700_000))) == "INVALID_ARGUMENT etcdserver: request is too large"


def far_too_large(client: Client) -> bool:
    return status_of(lambda: client.write(b"size", bytes(5_000_000))).startswith("RESOURCE_EXHAUSTED")


def concurrent_puts(client: Client) -> bool:
    calls = [client.put.future(field(1, PREFIX + b"many/%03d" % i) + field(2, bytes(40_000)), timeout=SECONDS) for i in range(300)]
    # An overloaded member may refuse a write.
    refused = [i for i, call in enumerate(calls) if call.code() != grpc.StatusCode.OK]
    for i in refused:
        client.write(b"many/%03d" % i, bytes(40_000))
    return all(calls[i].details() == "etcdserver: too many requests" for i in refused) and client.read(b"many/", b"many0").count(PREFIX + b"many/") == 300


def early_cancellations(client: Client) -> bool:
    def cancel(thread: int) -> None:
        for i in range(300):
            call = client.range.future(field(1, b"none"), timeout=0.0002 * (i % 5 + 1) if thread % 2 else SECONDS)
            if thread % 2 == 0:
                call.cancel()

    with ThreadPoolExecutor(6) as threads:
        return len(list(threads.map(cancel, range(6)))) == 6


def compression(client: Client) -> bool:
    client.write(b"gzip", b"z" * 100_000, compression=grpc.Compression.Gzip)
    return b"z" * 100_000 in client.read(b"gzip")


def large_metadata(client: Client) -> bool:
    outcomes = [status_of(lambda: client.write(b"meta", b"", metadata=[("large", "a" * size)])) for size in (30_000, 33_000, 200_000)]
    return outcomes[0] == "OK" and all(outcome.startswith("RESOURCE_EXHAUSTED") for outcome in outcomes[1:])


def main() -> None:
    is_proxied = "--proxy" in sys.argv
    client = Client(sys.argv[1], sys.argv[2] if len(sys.argv) > 2 and not is_proxied else None)
    # A proxy has limits of its own on headers, and reports a refusal before the end of a request as a cancellation.
    for check in (sizes, too_large, concurrent_puts, early_cancellations, compression, *(() if is_proxied else (far_too_large, large_metadata))):
        print("passed" if check(client) and client.watch_goes_on() else "FAILED", check.__name__.replace("_", " "), f"({grpc.__version__})", flush=True)
    client.close()
    print("done")


main()
