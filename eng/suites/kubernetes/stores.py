"""Veche and etcd 3.5 on loopback, for the parts that compare them."""
import os
from collections.abc import Iterator
from contextlib import contextmanager

from harness import Store
from harness.etcd35 import programs
from .part import Part, until


def commands(part: Part, with_etcd: bool = True) -> dict[str, list[str]]:
    return ({"etcd": [f"{programs()[0]}/etcd"]} if with_etcd else {}) | {"Veche": [part.binary, "serve"]}


@contextmanager
def running(part: Part, kind: str, members: int, port: int = 2379) -> Iterator[Store]:
    home, logs = f"{part.home}/{kind}{members}", f"{part.logs}/{kind}{members}"
    os.makedirs(home)
    os.makedirs(logs, exist_ok=True)
    store = Store(home, logs, commands(part)[kind], names=[f"m{number}" for number in range(1, members + 1)], port=port)
    store.start_all()
    until(f"{kind} to be healthy", lambda: store.ready()[0])
    yield store
    store.kill(*store.names)
