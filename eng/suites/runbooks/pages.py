"""The commands of docs/runbooks.md and docs/backup.md, so that a procedure can run only what its page says."""
import re
import textwrap

from harness import ROOT

# eng/conformance/kubernetes runs these sections from the page, and eng/check-archive the shell session of the backup page.
RUN_ELSEWHERE = ("Recover in Kubernetes", "After a recovery")
# The pages name these in passing, as no step of a procedure.
NAMED_ONLY = {"veche watch", "veche make-mirror", "veche serve"}


class Pages:
    def __init__(self) -> None:
        self._sections: dict[str, str] = {}
        self._used: set[str] = set()
        for name in ("runbooks.md", "backup.md"):
            with open(f"{ROOT}/docs/{name}") as page:
                parts = re.split(r"^#{1,3} ([A-Z].*)$", page.read(), flags=re.MULTILINE)
            self._sections |= dict(zip(parts[1::2], parts[2::2]))

    def command(self, section: str, text: str) -> str:
        """Fails unless the section has exactly this command."""
        if text not in self._commands(section):
            raise LookupError(f"the section '{section}' does not have the command `{text}`")
        self._used.add(text)
        return text

    def block(self, section: str, number: int = 0) -> str:
        return self._blocks(section)[number]

    def unused(self) -> set[str]:
        """Commands in the text that no procedure has run, in full or with more arguments."""
        named = {command for section in self._sections if section not in RUN_ELSEWHERE for command in self._commands(section)}
        return {command for command in named - NAMED_ONLY if not any(f"{used} ".startswith(f"{command} ") for used in self._used)}

    def _commands(self, section: str) -> list[str]:
        return re.findall(r"`(veche [^`]+)`", self._sections[section])

    def _blocks(self, section: str) -> list[str]:
        return [textwrap.dedent(block) for block in re.findall(r"```\w*\n(.*?)^ *```", self._sections[section], flags=re.DOTALL | re.MULTILINE)]
