"""As much of BSON as MongoDB's commands need. Values of other types pass through unchanged."""
import struct
from dataclasses import dataclass
from typing import Any

Document = dict[str, Any]
DOUBLE, STRING, DOCUMENT, ARRAY, BINARY, BOOLEAN, NULL, INT32, TIMESTAMP, INT64 = 1, 2, 3, 4, 5, 8, 10, 16, 17, 18
SIZES = {DOUBLE: 8, 7: 12, BOOLEAN: 1, 9: 8, NULL: 0, INT32: 4, TIMESTAMP: 8, INT64: 8, 19: 16}


@dataclass(frozen=True)
class Raw:
    kind: int
    data: bytes

    def __int__(self) -> int:
        return int.from_bytes(self.data, "little")


def encode(document: Document) -> bytes:
    fields = ((name, _raw(value)) for name, value in document.items())
    body = b"".join(bytes([value.kind]) + name.encode() + b"\0" + value.data for name, value in fields)
    return struct.pack("<i", len(body) + 5) + body + b"\0"


def _raw(value: object) -> Raw:
    match value:
        case Raw():
            return value
        case bool():
            return Raw(BOOLEAN, bytes([value]))
        case int():
            return Raw(INT32, struct.pack("<i", value))
        case str():
            return Raw(STRING, struct.pack("<i", len(value.encode()) + 1) + value.encode() + b"\0")
        case dict():
            return Raw(DOCUMENT, encode(value))
        case list():
            return Raw(ARRAY, encode({str(index): item for index, item in enumerate(value)}))
    raise TypeError(f"no BSON for {value!r}")


def decode(data: bytes) -> Document:
    document, place = Document(), 4
    while kind := data[place]:
        start = data.index(0, place + 1) + 1
        size = SIZES[kind] if kind in SIZES else struct.unpack_from("<i", data, start)[0] + {STRING: 4, BINARY: 5, DOCUMENT: 0, ARRAY: 0}[kind]
        document[data[place + 1:start - 1].decode()] = _value(kind, data[start:start + size])
        place = start + size
    return document


def _value(kind: int, data: bytes) -> object:
    if kind in (DOCUMENT, ARRAY):
        return decode(data) if kind == DOCUMENT else list(decode(data).values())
    if kind in (DOUBLE, INT32, BOOLEAN):
        return struct.unpack({DOUBLE: "<d", INT32: "<i", BOOLEAN: "?"}[kind], data)[0]
    return data[4:-1].decode() if kind == STRING else Raw(kind, data)
