"""Reads the laboratory's script format (docs/laboratory-reference.md). `veche lab run` has accepted the script, so this checks only what real runs add."""
import re
from dataclasses import dataclass, field

MAX_SECONDS = 1800
MIN_PACE_SECONDS = 0.02
UNIT_SECONDS = {"us": 1e-6, "ms": 1e-3, **dict.fromkeys(("s", "sec", "second", "seconds"), 1.0),
                **dict.fromkeys(("m", "min", "minute", "minutes"), 60.0), **dict.fromkeys(("h", "hour", "hours"), 3600.0)}
FAULTS = ("cut", "kill", "power-off", "lose-disk", "pause")
REQUESTS = ("write", "read", "change")
IMPOSSIBLE = {
    "slow-link": "a delay needs the kernel's netem, which these runs do not use; 'cut' and a later 'heal' hold messages back too",
    "slow-disk": "the loop devices of these runs cannot delay a sync; 'pause' and a later 'resume' stall a server too",
    "shift-clock": "all machines share the kernel's wall clock",
}


class Unsupported(Exception):
    """A step or a setting cannot be applied to real processes. The message says which, and why."""


@dataclass
class Step:
    line: int
    text: str
    # "at" and "after" with seconds, "writes" with a count, "leader" or "new leader".
    moment: str = "after"
    amount: float = 0
    verb: str = ""
    whom: str = ""
    # The other end of a cut.
    others: str = ""
    is_one_way: bool = False
    key: str = ""
    value: str = ""
    expected: str | None = None
    settings: dict[str, str] = field(default_factory=dict)


@dataclass
class Script:
    steps: list[Step] = field(default_factory=list)
    # Seconds between two writes of a background client; None without such clients.
    pace: float | None = 0.2
    # Without a pace of the script's own, the model's clients hurry around each step.
    has_pace: bool = False


class Words:
    def __init__(self, text: str) -> None:
        self.rest = text.split()

    def peek(self) -> str:
        return self.rest[0].lower() if self.rest else ""

    def text(self) -> str:
        return self.rest.pop(0)

    def keyword(self) -> str:
        return self.text().lower()

    def skip(self, keyword: str) -> bool:
        return self.peek() == keyword and bool(self.text())

    def seconds(self) -> float:
        word = self.keyword()
        word += "" if word[-1].isalpha() else self.keyword()
        number = word.rstrip("abcdefghijklmnopqrstuvwxyz")
        return float(number) * UNIT_SECONDS[word[len(number):]]

    def whom(self) -> str:
        text = self.keyword()
        while self.rest and (text.endswith(",") or self.peek().startswith(",") or self.peek()[0].isdigit()):
            text += self.keyword()
        return re.sub(r"\b(?:server|member)(\d)", r"\1", text)


def read_script(name: str, text: str) -> Script:
    script, seconds = Script(), 0.0
    for number, line in enumerate(text.removeprefix("\ufeff").splitlines(), 1):
        words = Words(line.split("#")[0])
        if words.skip("clients"):
            script.pace, script.has_pace = None if words.keyword() == "none" else words.seconds(), True
            if script.pace is not None and script.pace < MIN_PACE_SECONDS:
                raise Unsupported(f"{name}, line {number}: real clients keep a pace of {MIN_PACE_SECONDS * 1000:.0f}ms at best; write a longer time")
        elif words.rest:
            step = Step(number, " ".join(words.rest))
            _read_moment(words, step)
            step.verb = words.keyword()
            if step.verb in IMPOSSIBLE:
                raise Unsupported(f"{name}, line {number}: '{step.verb}' cannot be done to real processes: {IMPOSSIBLE[step.verb]}")
            _read_arguments(words, step)
            seconds = {"at": max(seconds, step.amount), "after": seconds + step.amount}.get(step.moment, seconds)
            if seconds > MAX_SECONDS:
                raise Unsupported(f"{name}, line {number}: a real run takes real time, so its script may last {MAX_SECONDS} s")
            script.steps.append(step)
    return script


def _read_moment(words: Words, step: Step) -> None:
    if words.peek() in ("at", "after"):
        step.moment, step.amount = words.keyword(), words.seconds()
    elif words.skip("when"):
        if words.peek().isdigit():
            step.amount = int(words.text())
        step.moment = "new " + words.keyword() if words.skip("new") else words.keyword()
    else:
        words.skip("then")


def _read_arguments(words: Words, step: Step) -> None:
    if step.verb in REQUESTS:
        step.key = words.text()
        if step.verb == "change":
            _, expected, _ = words.text(), words.text(), words.text()
            step.expected = None if expected == "nothing" else expected
        step.value = "" if step.verb == "read" else words.text()
        step.whom = words.whom() if words.skip("through") else "leader"
        if words.skip("with"):
            step.settings = dict(pair.rstrip(",").split("=", 1) for pair in words.rest)
    elif step.verb != "heal":
        step.whom = words.whom()
        if step.verb == "cut":
            step.is_one_way, step.others = words.keyword() == "to", words.whom()
