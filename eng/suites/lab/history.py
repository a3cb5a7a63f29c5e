"""What clients were told in a real run, judged by the rules of the laboratory's own judge (Ledger, Findings and Service in src/tools/Veche.Lab)."""
import math
from collections.abc import Mapping
from dataclasses import dataclass, field


@dataclass
class Outcome:
    """One run, real or modelled. Times are seconds from the first fault."""
    acknowledged: int
    # False when no server answers the final read. What is lost is not known then.
    answered: bool
    lost: int
    stale: int
    dirty: int
    # To the first write that was begun after the fault, acknowledged and not lost.
    failover: float | None
    # To the last acknowledgement before the final repair: for the client beside the old leader, and for the other clients.
    old_side: float
    other_side: float
    # To the final repair; None without a fault.
    repair: float | None
    # For each request of the script, in order: "done", "not acknowledged", or "read " with the value.
    answers: list[str] = field(default_factory=list)


@dataclass
class Write:
    key: str
    value: str
    client: int
    call: float
    is_scripted: bool = False
    acknowledged: float = math.inf
    seen: float = math.inf
    # When the first read that missed it was answered.
    missed: float = math.inf

    @property
    def known(self) -> float:
        """From then on every read has to show it, or a later write."""
        return min(self.acknowledged, self.seen)


class History:
    def __init__(self) -> None:
        self.writes: list[Write] = []
        self.reads = 0
        self._by_key: dict[str, list[Write]] = {}

    @property
    def acknowledged(self) -> list[Write]:
        return [write for write in self.writes if write.acknowledged < math.inf]

    def begin(self, write: Write) -> Write:
        self.writes.append(write)
        self._by_key.setdefault(write.key, []).append(write)
        return write

    def read(self, key: str, value: str | None, call: float, end: float) -> None:
        self.reads += 1
        writes = self._by_key.get(key, [])
        due = [write for write in writes if write.known < call]
        if len(seen := [write for write in writes if write.value == value]) == 1:
            seen[0].seen = min(seen[0].seen, end)
        if due and not self._covers(value, due[-1]):
            due[-1].missed = min(due[-1].missed, end)

    def served_before(self, moment: float) -> tuple[int, int]:
        """Of the background clients' writes that had a second until then: how many were acknowledged by then, and how many there were."""
        due = [write for write in self.writes if not write.is_scripted and write.call < moment - 1]
        return sum(write.acknowledged < moment for write in due), len(due)

    def judge(self, final: Mapping[str, str] | None, fault: float | None, repair: float, old_leader: int) -> Outcome:
        """`final` is the answer to the final read, and `old_leader` the machine that led at the first fault."""
        def is_gone(write: Write) -> bool:
            return final is not None and not self._covers(final.get(write.key), write)

        since = math.inf if fault is None else fault
        during = [write for write in self.writes if not write.is_scripted and write.call >= since and write.acknowledged <= repair]
        return Outcome(
            acknowledged=len(self.acknowledged),
            answered=final is not None,
            lost=sum(map(is_gone, self.acknowledged)),
            stale=len({write.key for write in self.writes if write.missed < math.inf and not is_gone(write)}),
            dirty=sum(is_gone(write) for write in self.writes if write.seen < math.inf),
            failover=min((round(write.acknowledged - since, 2) for write in during if not is_gone(write)), default=None),
            old_side=max((round(write.acknowledged - since, 2) for write in during if write.client == old_leader), default=0),
            other_side=max((round(write.acknowledged - since, 2) for write in during if write.client != old_leader), default=0),
            repair=None if fault is None else round(repair - fault, 2))

    def _covers(self, value: str | None, write: Write) -> bool:
        """The value is that of the write, or of one that may have overwritten it: one that was not known before the write began."""
        return value == write.value or any(other.value == value and other.known >= write.call for other in self._by_key[write.key])
