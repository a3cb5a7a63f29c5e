"""Someone who follows a page at a site."""
import re

from harness import wait_for
from suites.kubernetes.part import Ended, Part
from .clients import Clients
from .pages import Pages
from .site import Site


def found_in(pattern: str, text: str) -> str:
    if match := re.search(pattern, text):
        return match[1]
    raise LookupError(f"'{pattern}' is not in: {text}")


class Operator:
    def __init__(self, part: Part, pages: Pages, site: Site) -> None:
        self.part, self.pages, self.site, self.section = part, pages, site, ""
        self.sites = [site]
        site.found()
        site.add_users()
        self.clients = Clients(site)
        self.clients.await_writes()

    def attempt(self, command: str, more: str = "", *at: str, **placeholders: str) -> Ended:
        """Runs a command of the present section, with values for its placeholders and with arguments that the text asks for."""
        words = self.pages.command(self.section, command).split()
        return self.site.run(" ".join([*(placeholders.get(word.strip("$"), word) for word in words), more]), *at)

    def do(self, command: str, more: str = "", *at: str, **placeholders: str) -> str:
        ended = self.attempt(command, more, *at, **placeholders)
        ended.require()
        return ended.said

    def insist(self, command: str, more: str = "", *at: str, **placeholders: str) -> str:
        """For a step that its page says to repeat."""
        return wait_for(f"`{command}`", lambda: self.do(command, more, *at, **placeholders), pause_seconds=1, retried=(RuntimeError,))

    def sees(self, what: str, pattern: str, text: str) -> None:
        held = re.search(pattern, text, re.DOTALL)
        self.part.check(what, held, "" if held else text[-800:])

    def add_member(self, name: str, *at: str) -> None:
        """Step 2 of "A disk is lost"."""
        section, self.section = self.section, "A disk is lost"
        flags = self.insist("veche member add NAME --peer-urls …", "", *at, **{"NAME": name, "…": self.site.peer(name)})
        self.section = section
        self.site.start(name, {"initial-cluster": found_in(r"(?i)initial.cluster[=: ]+\"?([^\s\"]+)", flags), "initial-cluster-state": "existing"})
        self.site.call("kv/range", {"key": "YQ=="}, name)

    def write_back(self, name: str, more: str = "") -> None:
        """Follows "A copy is kept" for the directories that `move_away` has left."""
        block = self.pages.block("A copy is kept").replace("lost.jsonl", f"{name}.jsonl")
        self.site.run(block.replace("m1/removed-ID", f"{name}.old --wal-dir {name}-log.old {more}")).require()
