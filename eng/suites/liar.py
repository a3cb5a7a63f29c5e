"""A gRPC proxy in front of a member that falsifies one kind of answer, for eng/check-drill. It needs Debian's python3-grpcio."""
import importlib
import itertools
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from typing import Any

Fields = dict[int, list[Any]]
Send = Callable[[str, bytes], bytes]
"""Calls a method of the member, such as KV/Range."""

RUN = b"/veche-drill/2"
"""How the keys of a drill begin; those of its lock do not."""

FAILED, UNKNOWN = 1, 2


def decode(data: bytes) -> Fields:
    """etcd's messages have only varints and length-delimited fields."""
    rest = iter(data)

    def varint(first: int) -> int:
        return first if first < 0x80 else first & 0x7F | varint(next(rest)) << 7

    fields: Fields = {}
    for first in rest:
        tag, number = varint(first), varint(next(rest))
        fields.setdefault(tag >> 3, []).append(bytes(itertools.islice(rest, number)) if tag & 7 == 2 else number)
    return fields


def encode(fields: Fields) -> bytes:
    def varint(number: int) -> bytes:
        return bytes([number]) if number < 0x80 else bytes([number & 0x7F | 0x80]) + varint(number >> 7)

    return b"".join(varint(field << 3 | 2) + varint(len(value)) + value if isinstance(value, bytes) else varint(field << 3) + varint(value % 2**64)
                    for field, values in fields.items() for value in values)


def get(data: bytes, *path: int) -> Any:
    """The first value at a path of field numbers, or 0."""
    value = decode(data).get(path[0], [0])[0]
    return get(value, *path[1:]) if value and path[1:] else value


def edit(data: bytes, path: tuple[int, ...], change: Callable[[list[Any]], list[Any]]) -> bytes:
    """Replaces the values of the last field. On the way there it takes the last message of each field, and changes nothing if there is none."""
    fields = decode(data)
    values = fields.get(path[0], [])
    changed = change(values) if len(path) == 1 else values and [*values[:-1], edit(values[-1], path[1:], change)]
    return data if changed == values else encode(fields | {path[0]: changed})


class Refused(Exception):
    """The proxy answers with the status Unavailable and this text."""


@dataclass(frozen=True)
class Lie:
    """`answer` gets a request and a way to the member. `events` gets each message of a stream, and returns those to send."""

    method: str
    answer: Callable[[bytes, Send], bytes | None] | None = None
    events: Callable[[bytes], list[bytes]] | None = None
    status: int = FAILED
    once: bool = True
    everywhere: bool = False


def reply(method: str, path: tuple[int, ...], change: Callable[[list[Any]], list[Any]], when: Callable[[bytes], object] = bool, **how: Any) -> Lie:
    """The member does what was asked, and a field of its reply is changed."""
    def answer(request: bytes, send: Send) -> bytes | None:
        if not when(request):
            return None
        true = send(method, request)
        return false if (false := edit(true, path, change)) != true else Truth(true)

    return Lie(method, answer, **how)


class Truth(bytes):
    """A reply that turned out to be the true one."""


def request(method: str, path: tuple[int, ...], change: Callable[[list[Any]], list[Any]], when: Callable[[bytes], object] = bool, **how: Any) -> Lie:
    """The member is asked something else."""
    return Lie(method, lambda asked, send: send(method, edit(asked, path, change)) if when(asked) else None, **how)


def swallowed(method: str, **how: Any) -> Lie:
    """Nothing is done, and the reply is an empty one with the current revision."""
    return Lie(method, lambda _, send: header(send), **how)


def refused(method: str, text: str = "refused by the proxy", when: Callable[[bytes], object] = bool) -> Lie:
    def answer(asked: bytes, _: Send) -> None:
        if when(asked):
            raise Refused(text)

    return Lie(method, answer, status=UNKNOWN, once=False)


def stream(method: str, path: tuple[int, ...], change: Callable[[list[Any]], list[Any]], **how: Any) -> Lie:
    return Lie(method, events=lambda message: [edit(message, path, change)], **how)


def header(send: Send) -> bytes:
    return encode({1: [get(send("KV/Range", encode({1: [RUN]})), 1)]})


def add(number: int) -> Callable[[list[Any]], list[Any]]:
    return lambda values: [sum(values) + number]


def to(*values: Any) -> Callable[[list[Any]], list[Any]]:
    return lambda _: list(values)


def of_run(asked: bytes) -> bool:
    return RUN in asked


def is_get(asked: bytes) -> bool:
    return of_run(asked) and not get(asked, 2)


def is_copy(asked: bytes) -> bool:
    return bool(get(asked, 3) == 5000)


def put_twice(asked: bytes, send: Send) -> bytes | None:
    return send("KV/Put", asked) and send("KV/Put", asked) if b"/once/" in asked else None


def put_another(asked: bytes, send: Send) -> bytes | None:
    return send("KV/Put", edit(asked, (1,), lambda key: [key[0] + b"x"])) and send("KV/Put", asked) if b"/once/" in asked else None


def put_and_refuse(asked: bytes, send: Send) -> None:
    if b"/once/" in asked and send("KV/Put", asked):
        raise Refused("etcdserver: no leader")


def put_and_delete(asked: bytes, send: Send) -> bytes | None:
    if b"/once/" not in asked:
        return None
    answer = send("KV/Put", asked)
    send("KV/DeleteRange", encode({1: [get(asked, 1)]}))
    return answer


def read_the_past(asked: bytes, send: Send) -> bytes | None:
    return send("KV/Range", edit(asked, (4,), to(get(header(send), 1, 3) - 20))) if is_get(asked) and b"/once/" in asked else None


def lock_at_once(asked: bytes, send: Send) -> bytes:
    key = get(asked, 1) + b"/%x" % get(asked, 2)
    return encode({1: [get(send("KV/Put", encode({1: [key], 3: [get(asked, 2)]})), 1)], 2: [key]})


def revoke_early(asked: bytes, send: Send) -> bytes | None:
    if b"/expiring/" not in asked:
        return None
    answer = send("KV/Put", asked)
    send("Lease/LeaseRevoke", encode({1: [get(asked, 3)]}))
    return answer


def change_value(message: bytes) -> list[bytes]:
    """Changes the value of the last event if it is a put. The API does not define a value for a deletion, so a drill does not read one."""
    return [edit(message, (11,), lambda events: [*events[:-1], edit(events[-1], (2, 5), to(b"other"))] if events and not get(events[-1], 1) else events)]


def late(message: bytes) -> list[bytes]:
    """Holds up the stream now and then."""
    if get(message, 11, 2, 3) % 40 == 0:
        time.sleep(3)
    return [message]


def refuse_stream(_: bytes) -> list[bytes]:
    raise Refused("refused by the proxy")


RANGE, PUT, DELETE, TXN, WATCH, HASH = "KV/Range", "KV/Put", "KV/DeleteRange", "KV/Txn", "Watch/Watch", "Maintenance/HashKV"
LIES = {
    "get-value": reply(RANGE, (2, 5), to(b"other"), is_get),
    "get-key": reply(RANGE, (2, 1), to(b"other"), is_get),
    "get-nothing": reply(RANGE, (2,), to(), is_get),
    "get-twice": reply(RANGE, (2,), lambda kvs: kvs * 2, is_get),
    "get-create-revision": reply(RANGE, (2, 2), add(-1), is_get),
    "get-mod-revision": reply(RANGE, (2, 3), add(1), is_get),
    "get-version": reply(RANGE, (2, 4), add(1), is_get),
    "get-lease": reply(RANGE, (2, 6), add(1), is_get),
    "get-count": reply(RANGE, (4,), add(1), is_get),
    "get-old-header": reply(RANGE, (1, 3), add(-5), is_get),
    "get-future-header": reply(RANGE, (1, 3), add(1000), is_get),
    "get-no-header": reply(RANGE, (1,), to(), is_get),
    "get-other-member": reply(RANGE, (1, 2), add(1), is_get, status=UNKNOWN),
    "get-stale": Lie(RANGE, read_the_past, once=False),
    "list-order": reply(RANGE, (2,), lambda kvs: kvs[::-1], lambda asked: of_run(asked) and not is_copy(asked), once=False, everywhere=True),
    "list-more": reply(RANGE, (3,), add(1), lambda asked: of_run(asked) and get(asked, 4)),
    "list-ignores-revision": request(RANGE, (4,), to(), lambda asked: of_run(asked) and get(asked, 4)),
    "copy-forgets": reply(RANGE, (2,), lambda kvs: kvs[::2], is_copy),
    "copy-invents": reply(RANGE, (2,), lambda kvs: [*kvs, edit(kvs[-1], (1,), lambda key: [key[0] + b"z"])], is_copy),
    "copy-never-ends": reply(RANGE, (3,), to(1), is_copy, once=False),
    "put-lost": swallowed(PUT),
    "put-value": request(PUT, (2,), to(b"other"), of_run),
    "put-cut": request(PUT, (2,), lambda values: [value[:255] for value in values], of_run, once=False, everywhere=True),
    "put-revision": reply(PUT, (1, 3), add(1), of_run),
    "put-no-revision": reply(PUT, (1, 3), to(), of_run),
    "put-previous": reply(PUT, (2, 5), to(b"other"), of_run),
    "put-without-lease": request(PUT, (3,), to(), lambda asked: get(asked, 3)),
    "put-twice": Lie(PUT, put_twice),
    "put-phantom": Lie(PUT, put_another),
    "put-stored-and-refused": Lie(PUT, put_and_refuse),
    "put-deleted": Lie(PUT, put_and_delete, status=UNKNOWN),
    "put-refused": refused(PUT),
    "put-half-refused": refused(PUT, when=lambda asked: b"/once/" in asked and asked[-1] % 2),
    "delete-nothing": swallowed(DELETE, once=False, everywhere=True),
    "delete-count": reply(DELETE, (2,), add(1), of_run),
    "delete-previous": reply(DELETE, (3,), to(), of_run),
    "delete-refused": refused(DELETE),
    "txn-flipped": reply(TXN, (2,), lambda done: [1 - sum(done)], of_run),
    "txn-never-compares": request(TXN, (1,), to(), of_run, once=False),
    "txn-always-fails": request(TXN, (1, 7), to(b"other"), of_run),
    "txn-compares-only-values": request(TXN, (1,), lambda compares: [one for one in compares if get(one, 2) == 3], of_run, once=False, everywhere=True),
    "txn-mod-never-equal": request(TXN, (1, 6), lambda revisions: [-1 for _ in revisions], of_run, once=False, everywhere=True),
    "txn-half": request(TXN, (2,), lambda ops: [ops[0], edit(ops[1], (2, 2), to(b"")), ops[2]], of_run),
    "txn-read": reply(TXN, (3, 1, 2, 5), to(b"other"), of_run),
    "watch-drops": Lie(WATCH, events=lambda message: [] if get(message, 11) else [message]),
    "watch-drops-deletions": Lie(WATCH, events=lambda message: [] if get(message, 11, 1) else [message], once=False, everywhere=True),
    "watch-repeats": stream(WATCH, (11,), lambda events: events * 2),
    "watch-value": Lie(WATCH, events=change_value),
    "watch-version": stream(WATCH, (11, 2, 4), add(1), once=False, everywhere=True),
    "watch-type": stream(WATCH, (11, 1), lambda kind: [1 - sum(kind)]),
    "watch-previous": stream(WATCH, (11, 3), to()),
    "watch-no-key": stream(WATCH, (11, 2), to()),
    "watch-progress": Lie(WATCH, events=lambda message: [edit(message, (11,), to()), message] if get(message, 11) else [message]),
    "watch-silent": Lie(WATCH, events=lambda message: [] if get(message, 11) else [message], once=False, status=UNKNOWN),
    "watch-late": Lie(WATCH, events=late, once=False, status=UNKNOWN),
    "watch-refused": Lie(WATCH, events=refuse_stream, once=False, status=UNKNOWN),
    "grant-less": reply("Lease/LeaseGrant", (3,), add(-1), lambda asked: get(asked, 1) == 10),
    "grant-more": reply("Lease/LeaseGrant", (3,), add(60), lambda asked: get(asked, 1) == 10),
    "grant-shorter-in-fact": request("Lease/LeaseGrant", (1,), to(3), lambda asked: get(asked, 1) == 10),
    "renew-time": stream("Lease/LeaseKeepAlive", (3,), add(5), once=False),
    "renew-ended": stream("Lease/LeaseKeepAlive", (3,), to(), once=False),
    "ttl-less": reply("Lease/LeaseTimeToLive", (3,), to(1)),
    "ttl-more": reply("Lease/LeaseTimeToLive", (3,), add(5)),
    "ttl-no-keys": reply("Lease/LeaseTimeToLive", (5,), to(), once=False),
    "revoke-nothing": swallowed("Lease/LeaseRevoke", once=False),
    "lease-ends-early": Lie(PUT, revoke_early, everywhere=True, once=False),
    "lock-at-once": Lie("Lock/Lock", lock_at_once, once=False, everywhere=True),
    "lock-key": reply("Lock/Lock", (2,), to(b"other")),
    "lock-refused": refused("Lock/Lock"),
    "unlock-nothing": swallowed("Lock/Unlock"),
    "hash": reply(HASH, (2,), add(1), once=False),
    "hash-constant": reply(HASH, (2,), to(7), once=False, everywhere=True, status=UNKNOWN),
    "hash-incomparable": reply(HASH, (3,), to(2), once=False, status=UNKNOWN),
    "hash-refused": refused(HASH),
}


class Liar:
    """Forwards every call to one member. `told` counts the answers that `lie` has changed."""

    def __init__(self, port: int, member_port: int) -> None:
        self.lie: Lie | None = None
        self.told = 0
        self._lock = threading.Lock()
        self._grpc = importlib.import_module("grpc")
        self._member = self._grpc.insecure_channel(f"127.0.0.1:{member_port}", [("grpc.enable_http_proxy", 0), ("grpc.max_reconnect_backoff_ms", 200)])
        self._server = self._grpc.server(ThreadPoolExecutor(64), [self])
        self._server.add_insecure_port(f"127.0.0.1:{port}")
        self._server.start()

    def stop(self) -> None:
        self._server.stop(0)
        self._member.close()

    def service(self, details: Any) -> Any:
        return self._grpc.stream_stream_rpc_method_handler(lambda requests, context: self._serve(details.method, requests, context))

    def _serve(self, method: str, requests: Iterator[bytes], context: Any) -> Iterator[bytes]:
        lie = self.lie if self.lie and method.endswith(self.lie.method) else None
        try:
            if lie and lie.answer:
                asked = next(requests)
                if (answer := self._answer(lie, method, asked)) is not None:
                    yield bytes(answer)
                    return
                requests = iter([asked])
            call = self._member.stream_stream(method)(requests, metadata=[pair for pair in context.invocation_metadata() if pair[0] != "user-agent"])
            if not context.add_callback(call.cancel):
                call.cancel()
            for message in call:
                yield from self._events(lie, message)
            context.set_trailing_metadata(call.trailing_metadata())
        except self._grpc.RpcError as error:
            if hasattr(error, "code"):
                context.abort(error.code(), error.details())
        except Refused as refusal:
            context.abort(self._grpc.StatusCode.UNAVAILABLE, str(refusal))

    def _answer(self, lie: Lie, method: str, asked: bytes) -> bytes | None:
        def send(name: str, message: bytes) -> bytes:
            return bytes(self._member.unary_unary(method if name == lie.method else f"/etcdserverpb.{name}")(message, timeout=30))

        with self._lock:
            if not lie.answer or (lie.once and self.told):
                return None
            self.told += 1
            answer = lie.answer(asked, send)
            self.told -= answer is None or isinstance(answer, Truth)
            return answer

    def _events(self, lie: Lie | None, message: bytes) -> list[bytes]:
        if not lie or not lie.events or (lie.once and self.told):
            return [message]
        self.told += 1
        messages = lie.events(message)
        self.told -= messages == [message] and lie.events is not late
        return messages
