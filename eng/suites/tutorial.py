"""Follows a tutorial as its reader would, and compares what happens with what the page shows.

    ```console        each line that begins with "$ " is a command, and the lines below it are its output. An ellipsis stands for any text
    ```diff           an edit of the file that the first line names. Lines of "@@" separate its hunks
    ```csharp         lines that must be in a source file of the current directory
    <!-- varies: REGEX -->        from here on, text that matches may differ from the page, as ids and times do
    <!-- keeps running -->        the next block's command runs beside the later ones, and must print the lines shown, in any order

Other blocks are not run. The width of white space and of a table's rules is not compared.
"""
import os
import pty
import re
import select
import subprocess
import termios
import time
from collections.abc import Iterable, Mapping
from pathlib import Path

from harness import Checks, Stuck, wait_until

COMMAND_SECONDS = 600
PART = re.compile(r"^```(?P<kind>\w*)\n(?P<text>.*?)^```$|^<!-- (?P<note>[^\n]*) -->$", re.MULTILINE | re.DOTALL)
COMMAND = re.compile(r"^\$ ((?:.*\\\n)*.*)\n", re.MULTILINE)
ESCAPE = re.compile(r"\x1b(\[[0-9;?]*[A-Za-z]|\][^\x07\x1b]*(\x07|\x1b\\)|[=>])|\r")
DONE = re.compile(rb"\x1e(\d+) ([^\x1e]*)\x1e")


class Shell:
    """One bash for a whole page. It writes to a terminal, because some commands print another form to a pipe."""

    def __init__(self, directory: Path, environment: Mapping[str, str]) -> None:
        self.directory = directory
        self.screen, terminal = pty.openpty()
        termios.tcsetwinsize(terminal, (50, 160))
        self.bash = subprocess.Popen(["bash"], stdin=subprocess.PIPE, stdout=terminal, stderr=terminal, cwd=directory, env=environment, bufsize=0)
        os.close(terminal)

    def run(self, command: str) -> tuple[int, str]:
        assert self.bash.stdin
        self.bash.stdin.write(f"{{ {command}\n}} </dev/null; printf '\\036%d %s\\036' $? \"$PWD\"\n".encode())
        output, deadline = b"", time.monotonic() + COMMAND_SECONDS
        while not (done := DONE.search(output)):
            if not select.select([self.screen], [], [], max(0, deadline - time.monotonic()))[0]:
                raise Stuck(f"'{command}' has not ended after {COMMAND_SECONDS} s. It printed:\n{output.decode(errors='replace')}")
            output += os.read(self.screen, 65536)
        self.directory = Path(os.fsdecode(done[2]))
        return int(done[1]), ESCAPE.sub("", output[:done.start()].decode(errors="replace"))


def comparable(text: str, varying: Iterable[str]) -> str:
    for pattern in varying:
        text = re.sub(pattern, "<varies>", text, flags=re.MULTILINE)
    lines = (re.sub(r"([-─])\1+", r"\1", " ".join(line.split())) for line in text.splitlines())
    return "\n".join(filter(None, lines))


def shows(shown: str, printed: str, varying: Iterable[str]) -> bool:
    pieces = re.split(r"\s*…\s*", comparable(shown, varying))
    return bool(re.fullmatch(".*".join(map(re.escape, pieces)), comparable(printed, varying), re.DOTALL))


def edited(text: str, hunks: str) -> str | None:
    """None unless each hunk fits in exactly one place."""
    for hunk in hunks.split("@@\n"):
        old, new = ("".join(line[1:] + "\n" for line in hunk.splitlines() if not line.startswith(other)) for other in "+-")
        if text.count(old) != 1:
            return None
        text = text.replace(old, new)
    return text


class Reader:
    def __init__(self, checks: Checks, shell: Shell, background_log: Path) -> None:
        self.checks, self.shell, self.background_log = checks, shell, background_log
        self.varying: list[str] = []

    def follow(self, page: str) -> None:
        keeps_running = False
        for part in PART.finditer(page):
            if (part["note"] or "").startswith("varies: "):
                self.varying.append(part["note"].removeprefix("varies: "))
            elif part["note"] == "keeps running":
                keeps_running = True
            elif part["kind"] == "console":
                pieces = COMMAND.split(part["text"])
                for command, shown in zip(pieces[1::2], pieces[2::2]):
                    (self.start if keeps_running else self.run)(command, shown)
                keeps_running = False
            elif part["kind"] == "diff":
                self.edit(*part["text"].split("\n", 1))
            elif part["kind"] == "csharp":
                self.find(part["text"])

    def run(self, command: str, shown: str) -> None:
        status, printed = self.shell.run(command)
        held = shows(shown, printed, self.varying) and (status == 0 or bool(shown))
        self.checks.that(f"$ {command}", held, "" if held else f"exited with status {status}, and printed:\n{printed}")

    def start(self, command: str, shown: str) -> None:
        def printed() -> str:
            return self.background_log.read_text()

        self.background_log.write_text("")
        self.shell.run(f"{command} >>'{self.background_log}' 2>&1 &")
        held = wait_until(lambda: all(shows(f"…{line}…", printed(), self.varying) for line in shown.splitlines()), COMMAND_SECONDS)[0]
        self.checks.that(f"$ {command}", held, "" if held else f"printed:\n{printed()}")

    def edit(self, head: str, hunks: str) -> None:
        file = self.shell.directory / head.removeprefix("--- ")
        text = edited(file.read_text(), hunks)
        if self.checks.that(f"the edit fits {file.name}", text) and text:
            file.write_text(text)

    def find(self, code: str) -> None:
        found = any(comparable(code, []) in comparable(file.read_text(), []) for file in self.shell.directory.rglob("*.cs"))
        self.checks.that(f"the project has the code that begins with '{code.splitlines()[0]}'", found)
