"""Judges what calls with short deadlines have done: who held each lock, which writes came late, and which keys were left. Times are Unix seconds."""
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from typing import Self

from harness.api import Json

# A member learns within this time that a caller has given up.
CANCEL_SECONDS = 0.5
# A member that is stopped sooner after a call has ended may not have removed its key yet.
CLEANUP_SECONDS = 2


@dataclass(frozen=True)
class Call:
    """`member` is the name of the member that it was sent to, directly or through a proxy; empty if it was never sent."""
    member: str
    began: float
    ended: float


@dataclass(frozen=True)
class Leaderless:
    """A time in which a member could not pass a write on to any leader."""
    member: str
    began: float
    ended: float


@dataclass(frozen=True)
class Write:
    """A put whose caller gave up, and then made a linearizable read. `revision` is 0 if the put never took effect."""
    call: Call
    read_revision: int
    revision: int


@dataclass(frozen=True)
class Sighting:
    """The oldest key of a lock at a revision. Empty if the lock had none."""
    revision: int
    key: str
    created: int


@dataclass(frozen=True)
class Hold:
    """What a holder read after its grant, and before it began to release."""
    way: str
    key: str
    ended: float
    first: Sighting
    last: Sighting


@dataclass(frozen=True)
class Expiry:
    """A call was told that its session had expired. No lease of a lock expires in a day."""
    way: str
    key: str
    ended: float


@dataclass(frozen=True)
class Quitter:
    """A waiter that gave up for good."""
    key: str
    calls: list[Call]
    has_left_key: bool


@dataclass
class Effects:
    writes: list[Write] = field(default_factory=list)
    holds: list[Hold] = field(default_factory=list)
    expiries: list[Expiry] = field(default_factory=list)
    quitters: list[Quitter] = field(default_factory=list)
    # Grants of the lock that another client holds all day.
    intruders: list[Call] = field(default_factory=list)
    # By key, the unacknowledged deletions of etcd's Go mutex and election.
    deletions: list[tuple[str, Call]] = field(default_factory=list)
    # What the clients could not find out.
    unchecked: list[str] = field(default_factory=list)
    leaderless: list[Leaderless] = field(default_factory=list)

    @classmethod
    def parse(cls, records: Iterable[Json], leaderless: Iterable[Leaderless], members: dict[str, str]) -> Self:
        """`members` has the member behind each address that clients call."""
        def call(fields: Json) -> Call:
            return Call(members[fields["member"]] if fields["member"] else "", fields["began"], fields["ended"])

        effects = cls(leaderless=list(leaderless))
        for record in records:
            match record["record"]:
                case "write":
                    effects.writes.append(Write(call(record["call"]), record["read_revision"], record["revision"]))
                case "hold":
                    effects.holds.append(Hold(record["way"], record["key"], record["ended"], Sighting(**record["first"]), Sighting(**record["last"])))
                case "expiry":
                    effects.expiries.append(Expiry(record["way"], record["key"], record["ended"]))
                case "quitter":
                    effects.quitters.append(Quitter(record["key"], list(map(call, record["calls"])), record["has_left_key"]))
                case "intruder":
                    effects.intruders.append(call(record))
                case "deletion":
                    effects.deletions.append((record["key"], call(record["call"])))
                case "unchecked":
                    effects.unchecked.append(record["what"])
                case other:
                    raise ValueError(f"a client wrote a record of the unknown kind {other}")
        return effects

    def is_stranded(self, call: Call) -> bool:
        """Whether the call began and ended while its member had no way to a leader. Then it was not in flight when its caller gave up."""
        return any(call.member == time.member and time.began <= call.began and call.ended + CANCEL_SECONDS <= time.ended for time in self.leaderless)

    def late_writes(self) -> list[Write]:
        return [write for write in self.writes if write.revision > write.read_revision]

    def revived_writes(self) -> list[Write]:
        """The writes that a member sent on after their callers had given up."""
        return [write for write in self.writes if write.revision and self.is_stranded(write.call)]

    def broken_holds(self) -> list[Hold]:
        return [hold for hold in self.holds if not (hold.first.key == hold.last.key == hold.key and hold.first.created == hold.last.created)]

    def may_be_own_deletion(self, event: Hold | Expiry) -> bool:
        """etcd's Go library releases with a plain deletion. One that is in flight when its caller gives up removes the next grant on any server."""
        return any(key == event.key and call.began < event.ended and not self.is_stranded(call) for key, call in self.deletions)

    def left_keys(self, downtimes: Sequence[tuple[float, float]]) -> list[str]:
        """A member that is stopped cannot clean up."""
        def lost_its_member(call: Call) -> bool:
            return call.member == "m1" and any(call.ended + CLEANUP_SECONDS >= stopped and call.began <= started for stopped, started in downtimes)

        return [quitter.key for quitter in self.quitters if quitter.has_left_key and not any(map(lost_its_member, quitter.calls))]

    def summary(self, downtimes: Sequence[tuple[float, float]]) -> str:
        return (f"{len(self.broken_holds()) + len(self.intruders)} of {len(self.holds)} holds broken, {len(self.expiries)} false expiries, "
                f"{len(self.left_keys(downtimes))} keys of {len(self.quitters)} waiters left, "
                f"{len(self.late_writes())} of {len(self.writes)} abandoned writes late, {len(self.revived_writes())} revived")


def _describe(hold: Hold) -> str:
    seen = hold.first if hold.first.key != hold.key else hold.last
    return f"{hold.way} granted {hold.key}, but at revision {seen.revision} the lock had {f'{seen.key} of revision {seen.created}' if seen.key else 'no key'}"


def lock_faults(veche: Effects, downtimes: Sequence[tuple[float, float]]) -> list[str]:
    """etcd's own faults excuse none of these."""
    broken = [hold for hold in veche.broken_holds() if not veche.may_be_own_deletion(hold)]
    expiries = [expiry for expiry in veche.expiries if not veche.may_be_own_deletion(expiry)]
    found = {"second holder": [*map(_describe, broken), *(f"{call.member} granted a lock that was held all day" for call in veche.intruders)],
             "false expiry": [f"{expiry.way} of {expiry.key}" for expiry in expiries], "key of a waiter that gave up": veche.left_keys(downtimes)}
    return [f"{len(cases)} x {what}: {cases[0]}" for what, cases in found.items() if cases]


def write_faults(veche: Effects, etcd: Effects | None) -> list[str]:
    """`etcd` is None if it did not live through the day."""
    revived = len(veche.revived_writes())
    if etcd is None or etcd.unchecked:
        return [f"unknown: {revived} x late write, and etcd's could not be counted"] if revived else []
    return [f"{revived} x late write, and {len(etcd.revived_writes())} on etcd"] if revived > len(etcd.revived_writes()) else []


def unknowns(veche: Effects, has_locks: bool) -> list[str]:
    missing = [f"no {what}" for what, seen in (("lock was held", veche.holds), ("waiter gave up", veche.quitters)) if has_locks and not seen]
    return [f"unknown: {what}" for what in [*veche.unchecked[:1], *missing]]
