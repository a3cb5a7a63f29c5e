"""What clients saw of one timeline: from a cluster's first start, a force or a restore, to the next of these or the end."""
from dataclasses import dataclass, field
from typing import NamedTuple

from harness.api import Json, decode

LOCK, LEASED, GUARDED = "lock", "leased/", "guarded"


class Version(NamedTuple):
    value: str
    revision: int
    lease: int = 0


State = dict[str, Version]


class Event(NamedTuple):
    """A put, or with the value None a deletion."""

    revision: int
    key: str
    value: str | None
    lease: int = 0


class Write(NamedTuple):
    """A put that was acknowledged, and when."""

    revision: int
    key: str
    value: str
    time: float = 0


class LeaseLoss(NamedTuple):
    """A lease found gone: when its last successful grant or keep-alive was sent, and when the answer came that it is gone."""

    lease: int
    ttl: int
    renewed: float
    noticed: float


@dataclass
class Timeline:
    """Client threads only append to the lists."""

    revision: int
    state: State
    writes: list[Write] = field(default_factory=list)
    watches: list[list[Event]] = field(default_factory=list)
    lease_losses: list[LeaseLoss] = field(default_factory=list)
    renewals: list[float] = field(default_factory=list)
    # Lines for `veche check`.
    history: list[Json] = field(default_factory=list)

    def watched(self) -> int:
        """The revision that every watch has reached."""
        return min(events[-1].revision if events else self.revision for events in self.watches)


def is_transient(key: str) -> bool:
    """Clients delete no other keys, and no other keys expire."""
    return key.startswith((f"{LOCK}/", LEASED))


def state_of(answer: Json) -> State:
    return {decode(kv["key"]): Version(decode(kv.get("value", "")), int(kv["mod_revision"]), int(kv.get("lease", 0))) for kv in answer.get("kvs", [])}


def event_of(event: Json) -> Event:
    kv = event["kv"]
    value = None if event.get("type") == "DELETE" else decode(kv.get("value", ""))
    return Event(int(kv["mod_revision"]), decode(kv["key"]), value, int(kv.get("lease", 0)))


def revision_of(answer: Json) -> int:
    return int(answer["header"]["revision"])
