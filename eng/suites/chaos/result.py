"""What a life is given, and what comes of it. Both pass between processes as JSON."""
import json
from dataclasses import asdict, dataclass, field


@dataclass(frozen=True)
class Settings:
    program: str
    old_program: str | None
    deadline_seconds: float
    break_syncs: bool


@dataclass(frozen=True)
class Script:
    """In place of a plan: a fixed list of faults, whose order and victims the seed chooses."""
    has_autopilot: bool
    seed: int
    # With autopilot: how many faults; 0 for each once.
    faults: int = 0
    # Under load: how long more faults follow, and a regular expression for their names.
    minutes: float = 0
    only: str = ""

    def __str__(self) -> str:
        return json.dumps(asdict(self))


@dataclass
class Result:
    plan: str
    # The rule that was broken, and how; empty when the life passed.
    violation: str = ""
    message: str = ""
    steps_begun: int = 0
    acknowledged: int = 0
    lost: int = 0
    # Acknowledged after the revision that a force or restore had to keep.
    given_up: int = 0
    events: int = 0
    locks: int = 0
    renewals: int = 0
    expired: int = 0
    outage_seconds: float = 0
    # From the end of a step and its fault until every member had taken a write.
    recovery_seconds: float = 0
    seconds: float = 0
    cpu_seconds: float = 0
    # Of a script: its checks, and the rows of report.under_load.
    checks: int = 0
    failed_checks: list[str] = field(default_factory=list)
    pauses: list[list[str]] = field(default_factory=list)
