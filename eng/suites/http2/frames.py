"""HTTP/2 frames and protobuf messages by hand, for clients that do not behave."""
import socket

DATA, HEADERS, RST_STREAM, SETTINGS, PING, WINDOW_UPDATE, CONTINUATION = 0, 1, 3, 4, 6, 8, 9
END_STREAM, END_HEADERS = 1, 4
MAX_PAYLOAD = 16384


def frame(kind: int, flags: int, stream: int, payload: bytes = b"") -> bytes:
    return len(payload).to_bytes(3, "big") + bytes([kind, flags]) + stream.to_bytes(4, "big") + payload


def preface(stream_window: int) -> bytes:
    return (b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(SETTINGS, 0, 0, b"\0\4" + stream_window.to_bytes(4, "big"))
            + frame(WINDOW_UPDATE, 0, 0, (1 << 30).to_bytes(4, "big")))


def headers(stream: int, method: str, path: str, content_type: str = "", flags: int = END_HEADERS) -> bytes:
    fields = {":method": method, ":scheme": "http", ":path": path, **({"content-type": content_type} if content_type else {})}
    block = b"".join(bytes([0, len(name)]) + name.encode() + bytes([len(value)]) + value.encode() for name, value in fields.items())
    return frame(HEADERS, flags, stream, block)


def data(stream: int, body: bytes, is_last: bool) -> bytes:
    return b"".join(frame(DATA, END_STREAM if is_last and start + MAX_PAYLOAD >= len(body) else 0, stream, body[start:start + MAX_PAYLOAD])
                    for start in range(0, len(body), MAX_PAYLOAD))


def call(stream: int, method: str, message: bytes, content_type: str = "application/grpc", is_last: bool = True) -> bytes:
    return headers(stream, "POST", f"/etcdserverpb.{method}", content_type) + data(stream, len(message).to_bytes(5, "big") + message, is_last)


def reset(stream: int) -> bytes:
    return frame(RST_STREAM, 0, stream, (8).to_bytes(4, "big"))


def field(number: int, value: bytes) -> bytes:
    length, rest = b"", len(value)
    while rest >= 0x80:
        length, rest = length + bytes([rest & 0x7F | 0x80]), rest >> 7
    return bytes([number << 3 | 2]) + length + bytes([rest]) + value


def connect(address: str) -> socket.socket:
    host, port = address.rsplit(":", 1)
    connection = socket.create_connection((host, int(port)), timeout=60)
    connection.setblocking(False)
    return connection
