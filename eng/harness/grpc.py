"""Put, Range and Txn over gRPC, which members serve on another path than JSON. Just enough HTTP/2 and protobuf for small unary calls, one at a time."""
import socket
import ssl
from collections.abc import Mapping
from urllib.parse import urlsplit

from .api import CallFailed

PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
DATA, HEADERS, RST_STREAM, SETTINGS, PING, GOAWAY, WINDOW_UPDATE = 0, 1, 3, 4, 6, 7, 8
END_STREAM, ACK, END_HEADERS = 1, 1, 4


class GrpcConnection:
    """Headers of answers are not decoded: a call without an answer message has an unknown outcome, whatever its status says."""

    def __init__(self, url: str, tls: ssl.SSLContext | None, token: str, seconds: float) -> None:
        self._url, self._stream = url, -1
        place = urlsplit(url)
        self._headers = {":method": "POST", ":scheme": place.scheme, ":authority": place.netloc, ":path": "", "content-type": "application/grpc",
                         "te": "trailers", **({"token": token} if token else {})}
        try:
            plain = socket.create_connection((place.hostname, place.port or 0), seconds)
            self._socket = tls.wrap_socket(plain, server_hostname=place.hostname) if tls else plain
            self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self._socket.sendall(PREFACE + _frame(SETTINGS, 0, 0, b"") + _frame(WINDOW_UPDATE, 0, 0, (1 << 30).to_bytes(4, "big")))
        except OSError as error:
            raise CallFailed(url, repr(error), may_have_happened=False) from None
        self._reader = self._socket.makefile("rb")

    def close(self) -> None:
        self._reader.close()
        self._socket.close()

    def put(self, key: str, value: str) -> int:
        """Returns the revision."""
        header = _fields(self._call("Put", b"\x0a" + _text(key) + b"\x12" + _text(value)))[1]
        return _varint(_fields(header)[3], 0)[0]

    def put_if(self, key: str, expected: str, puts: Mapping[str, str]) -> bool:
        """One transaction, which puts if the key has the expected value. The request must fit a frame of 16 KiB."""
        compare = _field(1, b"\x10\x03" + _field(3, key.encode()) + _field(7, expected.encode()))
        success = b"".join(_field(2, _field(2, _field(1, name.encode()) + _field(2, value.encode()))) for name, value in puts.items())
        return _fields(self._call("Txn", compare + success)).get(2) == b"\x01"

    def get(self, key: str) -> str | None:
        found = _fields(self._call("Range", b"\x0a" + _text(key))).get(2)
        return _fields(found).get(5, b"").decode() if found else None

    def _call(self, method: str, request: bytes) -> bytes:
        self._stream += 2
        headers = b"".join(b"\0" + _text(name) + _text(value) for name, value in (self._headers | {":path": f"/etcdserverpb.KV/{method}"}).items())
        try:
            self._socket.sendall(_frame(HEADERS, END_HEADERS, self._stream, headers)
                                 + _frame(DATA, END_STREAM, self._stream, len(request).to_bytes(5, "big") + request))
            answer = self._receive()
        except OSError as error:
            raise CallFailed(self._url, repr(error), may_have_happened=True) from None
        if not answer:
            raise CallFailed(self._url, "a status without an answer", may_have_happened=True)
        return answer[5:]

    def _receive(self) -> bytes:
        answer = b""
        while True:
            head = self._read(9)
            kind, flags, payload = head[3], head[4], self._read(int.from_bytes(head[:3], "big"))
            if kind in (RST_STREAM, GOAWAY):
                raise ConnectionResetError("the stream or the connection was ended")
            if kind in (SETTINGS, PING) and not flags & ACK:
                self._socket.sendall(_frame(kind, ACK, 0, payload if kind == PING else b""))
            if kind == DATA:
                answer += payload
            if kind in (DATA, HEADERS) and flags & END_STREAM:
                return answer

    def _read(self, count: int) -> bytes:
        if len(data := self._reader.read(count)) < count:
            raise ConnectionResetError("the connection was closed")
        return data


def _frame(kind: int, flags: int, stream: int, payload: bytes) -> bytes:
    return len(payload).to_bytes(3, "big") + bytes([kind, flags]) + stream.to_bytes(4, "big") + payload


def _text(text: str) -> bytes:
    """Below 127 bytes, HPACK and protobuf write a string alike."""
    assert len(text) < 127 and text.isascii()
    return bytes([len(text)]) + text.encode()


def _field(number: int, content: bytes) -> bytes:
    """A length-delimited field of protobuf, below 16 KiB."""
    high, low = divmod(len(content), 0x80)
    assert high < 0x80
    return bytes([number << 3 | 2, *((low | 0x80, high) if high else (low,))]) + content


def _varint(data: bytes, at: int) -> tuple[int, int]:
    """The number, and where it ends."""
    end = next(index for index in range(at, len(data)) if data[index] < 0x80) + 1
    return sum((byte & 0x7F) << 7 * place for place, byte in enumerate(data[at:end])), end


def _fields(message: bytes) -> dict[int, bytes]:
    """By number; a varint stays encoded. etcd's answers have only varints and length-delimited fields."""
    fields, at = {}, 0
    while at < len(message):
        tag, start = _varint(message, at)
        number, at = _varint(message, start)
        if tag & 7 == 2:
            start, at = at, at + number
        fields[tag >> 3] = message[start:at]
    return fields
