"""The faults of a seed. Pure."""
import random
from collections.abc import Iterator
from typing import NamedTuple

# A new process has fresh memory, so one member of each cluster is never killed or restarted.
LONG_LIVED, OTHERS = 1, (2, 3)
MEMBERS = (LONG_LIVED, *OTHERS)
VICTIMS = {"kill": OTHERS, "kill of two": OTHERS, "restart": OTHERS, "pause": MEMBERS, "cut": MEMBERS, "transfer": (LONG_LIVED, *MEMBERS)}
KINDS = tuple(VICTIMS)


class Fault(NamedTuple):
    kind: str
    member: int
    # The member is made the leader first.
    at_leader: bool
    seconds: float
    quiet_seconds: float

    @property
    def victims(self) -> tuple[int, ...]:
        return OTHERS if self.kind == "kill of two" else (self.member,)


def faults_of(seed: int) -> Iterator[Fault]:
    """In rounds that have each kind once, so that all quarters of a run are alike."""
    draw = random.Random(seed)
    while True:
        for kind in draw.sample(KINDS, len(KINDS)):
            yield Fault(kind, draw.choice(VICTIMS[kind]), draw.random() < 0.5, draw.uniform(1, 10), draw.uniform(5, 25))
