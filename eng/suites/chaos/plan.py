"""What happens in a life: drawn from a seed, written as words, read back. Pure."""
import random
import re
from dataclasses import dataclass

# Each operation, and at how many points in it a fault can strike.
OPERATIONS = {
    "grow": 3, "shrink": 2, "replace": 3, "move": 3, "force": 2, "restore-snapshot": 3, "restore-archive": 3,
    "upgrade": 3, "rotate": 3, "users": 2, "compact": 1, "defragment": 1,
}
# Each fault, and how often it is drawn.
FAULTS = {"kill": 4, "power": 4, "hang-power": 2, "eio": 2, "enospc": 1, "slow": 1, "full": 2, "partition": 2, "freeze": 2}
TARGETS = {"all": 4, "leader": 3, "follower": 1, "majority": 1, "some": 2}
FEATURES = ("tls", "wal-dir", "archive", "snapshots", "old")
MAX_MEMBERS, MAX_RESTORED_MEMBERS = 5, 3
# While members of the old release run, a life stays clear of that release's known faults.
OLD_OPERATIONS, OLD_FAULTS = ("upgrade", "rotate", "users", "compact", "defragment"), ("kill", "power", "hang-power", "partition", "freeze")

STEP = re.compile(r"(?:(?P<operation>[a-z-]+)(?:\+(?=[a-z])|(?=/|$)))?(?:(?P<fault>[a-z-]+):(?P<target>[a-z]+)(?:@(?P<point>\d+))?)?(?:/(?P<variant>\d+))?")


@dataclass(frozen=True)
class Fault:
    kind: str
    target: str
    point: int = 0


@dataclass(frozen=True)
class Step:
    """An operation, a fault, or a fault in the middle of an operation. The variant seeds the step's own choices: which member, for how long."""

    operation: str | None
    fault: Fault | None = None
    variant: int = 0

    def __str__(self) -> str:
        fault = self.fault and f"{self.fault.kind}:{self.fault.target}" + (f"@{self.fault.point}" if self.fault.point else "")
        return "+".join(part for part in (self.operation, fault) if part) + (f"/{self.variant}" if self.variant else "")


@dataclass(frozen=True)
class Plan:
    members: int
    features: frozenset[str]
    steps: tuple[Step, ...]

    def __str__(self) -> str:
        return " ".join([",".join([str(self.members), *(name for name in FEATURES if name in self.features)]), *map(str, self.steps)])


def parse(text: str) -> Plan:
    """The reverse of str(plan). Raises ValueError, with the reason, for a plan that cannot be read or played."""
    setup, *words = text.split() or [""]
    members, *features = setup.split(",")
    if not members.isdecimal():
        raise ValueError(f"a plan begins with the number of members, as in '1,tls grow kill:all'; not with '{setup}'")
    for feature in features:
        _require(feature, "feature", FEATURES)
    plan = Plan(int(members), frozenset(features), tuple(map(_parse_step, words)))
    if reason := obstacle(plan):
        raise ValueError(reason)
    return plan


def _parse_step(word: str) -> Step:
    match = STEP.fullmatch(word)
    if not match or not (match["operation"] or match["fault"]):
        raise ValueError(f"'{word}' is no step: write OPERATION, FAULT:TARGET or OPERATION+FAULT:TARGET@POINT, each with an optional /VARIANT")
    operation, fault = match["operation"], None
    if operation:
        _require(operation, "operation", tuple(OPERATIONS))
    if match["fault"]:
        fault = Fault(match["fault"], match["target"], int(match["point"] or 0))
        _require(fault.kind, "fault", tuple(FAULTS))
        _require(fault.target, "target", tuple(TARGETS))
        if fault.point >= (points := OPERATIONS.get(operation, 1)):
            raise ValueError(f"the last point of '{word}' is @{points - 1}")
    return Step(operation, fault, int(match["variant"] or 0))


def _require(word: str, what: str, known: tuple[str, ...]) -> None:
    if word not in known:
        raise ValueError(f"'{word}' is no {what}; there are {', '.join(known)}")


def size_after(operation: str | None, size: int) -> int:
    restored = min(size, MAX_RESTORED_MEMBERS)
    return {"grow": size + 1, "shrink": size - 1, "force": 1, "restore-snapshot": restored, "restore-archive": restored}.get(operation or "", size)


def obstacle(plan: Plan) -> str | None:
    """Why a plan cannot be played, if it cannot."""
    size, is_old, has_users = plan.members, "old" in plan.features, False
    if not 1 <= size <= MAX_MEMBERS:
        return f"a cluster has 1 to {MAX_MEMBERS} members"
    for step in plan.steps:
        operation = step.operation
        if is_old and (operation not in (None, *OLD_OPERATIONS) or (step.fault and step.fault.kind not in OLD_FAULTS)):
            return f"'{step}' comes before the upgrade is over"
        if (needed := {"rotate": "tls", "restore-archive": "archive"}.get(operation or "")) and needed not in plan.features:
            return f"'{step}' needs the feature {needed}"
        if operation == "upgrade" and not is_old:
            return f"'{step}' needs the feature old, and happens once"
        if operation == "users" and has_users:
            return f"'{step}' happens once"
        if (operation == "force" and size == 1) or not 1 <= size_after(operation, size) <= MAX_MEMBERS:
            return f"'{step}' does not fit a cluster of {size}"
        size, is_old, has_users = size_after(operation, size), is_old and operation != "upgrade", has_users or operation == "users"
    return None


def draw(seed: int) -> Plan:
    """Five to eight steps. The same seed gives the same plan on every machine."""
    rng = random.Random(seed)
    odds = {"tls": 0.35, "wal-dir": 0.35, "archive": 0.4, "snapshots": 0.5, "old": 0.25}
    plan = Plan(rng.choice([1, 1, 3, 3, 3, 3, 3, 5]), frozenset(name for name in FEATURES if rng.random() < odds[name]), ())
    length, size = rng.randint(5, 8), plan.members
    while len(plan.steps) < length:
        step = _draw_step(rng, size)
        longer = Plan(plan.members, plan.features, (*plan.steps, step))
        upgrade_is_late = "old" in plan.features and len(longer.steps) == 2 and all(one.operation != "upgrade" for one in longer.steps)
        if not obstacle(longer) and not upgrade_is_late:
            plan, size = longer, size_after(step.operation, size)
    return plan


def _draw_step(rng: random.Random, size: int) -> Step:
    # Clusters tend to three members, as real ones do.
    weights = {name: 2 for name in OPERATIONS} | {"grow": 14 if size < 3 else 2, "shrink": 6 if size > 3 else 2, "rotate": 3, "restore-archive": 3}
    operation = _pick(rng, weights) if rng.random() < 0.7 else None
    fault = None
    if operation is None or rng.random() < 0.65:
        fault = Fault(_pick(rng, FAULTS), _pick(rng, TARGETS), rng.randrange(OPERATIONS.get(operation or "", 1)))
    return Step(operation, fault, rng.randrange(100))


def _pick(rng: random.Random, weights: dict[str, int]) -> str:
    return rng.choices(list(weights), list(weights.values()))[0]
