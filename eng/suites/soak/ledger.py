"""Writes to a bounded set of keys, of which none can hide the loss of an earlier one. Pure."""
import hashlib
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field

WRITERS, SLOTS, MAX_VALUE_BYTES = 3, 256, 4000
Contents = Mapping[str, str]
# Atomically: if the key has the value, puts the contents. Returns the key's value afterwards, and raises when the outcome is unknown.
PutIf = Callable[[str, str, Contents], str | None]


@dataclass
class Ledger:
    """One writer's account. Write N takes effect only if the writer's count is N - 1. It sets the count to N, and overwrites one slot."""

    writer: int
    acknowledged: int = 0
    # The last write that was sent. Invariant: acknowledged <= sent <= acknowledged + 1.
    sent: int = 0
    unanswered: int = 0
    breaks: list[str] = field(default_factory=list)

    @property
    def count_key(self) -> str:
        return f"soak/{self.writer}/count"

    def write(self, put_if: PutIf) -> None:
        """After an unknown outcome, the next call retries the same write. The condition makes that harmless."""
        number = self.sent = self.acknowledged + 1
        self.unanswered += 1
        found = int(put_if(self.count_key, str(number - 1), {self.count_key: str(number), **self._slot(number)}) or 0)
        self.unanswered -= 1
        if found != number:
            self.breaks.append(f"{self.count_key} was {found} after write {number}")
        self.acknowledged = self.sent = found

    def contents_at(self, count: int) -> Contents:
        slots = (self._slot(number) for number in range(max(1, count - SLOTS + 1), count + 1))
        return {self.count_key: str(count)} | {key: value for slot in slots for key, value in slot.items()}

    def problems_in(self, contents: Contents) -> list[str]:
        count = int(contents.get(self.count_key, 0))
        if not self.acknowledged <= count <= self.sent:
            return [f"{self.count_key} is {count}, with {self.acknowledged} writes acknowledged and {self.sent} sent"]
        expected = self.contents_at(count)
        keys = expected.keys() | {key for key in contents if key.startswith(f"soak/{self.writer}/")}
        return [f"{key} is not as write {count} left it" for key in sorted(keys) if contents.get(key) != expected.get(key)]

    def _slot(self, number: int) -> Contents:
        noise = hashlib.shake_128(f"{self.writer}/{number}".encode()).hexdigest(MAX_VALUE_BYTES // 2)
        return {f"soak/{self.writer}/{number % SLOTS}": noise[:16 + int(noise[:4], 16) % (MAX_VALUE_BYTES - 15)]}
