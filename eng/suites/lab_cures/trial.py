"""A running cluster with a weak setting, and the steps of an operator who asks for a cure."""
import json
import subprocess
from contextlib import AbstractAsyncContextManager
from dataclasses import dataclass

from suites.lab.driver import SERVERS, Driver, Process, Request, RunFailed
from suites.lab.wire import Link

CALL_SECONDS = 60


@dataclass(frozen=True)
class Edit:
    where: str
    text: str


def require(holds: object, otherwise: str) -> None:
    if not holds:
        raise RunFailed(otherwise)


def append(file: str, line: str) -> None:
    with open(file, "a") as text:
        text.write(f"\n{line}\n")


class Trial:
    def __init__(self, driver: Driver, veche: str) -> None:
        self.driver, self._veche = driver, veche
        # What the clients send; a cure may change it.
        self.client = dict(driver.settings)
        self._written: set[str] = set()

    async def start(self) -> None:
        for process in self.driver.processes:
            self.driver.launch(process)
        await self.driver.form()
        await self.write("before")

    def cure(self, *arguments: str) -> list[Edit]:
        done = subprocess.run([self._veche, "lab", "check", "--json", *arguments], capture_output=True, text=True)
        require(done.stdout, f"no answer: {done.stderr}")
        edits = [Edit(edit["where"], edit["text"]) for edit in (json.loads(done.stdout).get("cure") or {}).get("edits", [])]
        require(edits, "no cure was suggested")
        for edit in edits:
            print(f"  in {edit.where}: {edit.text}", flush=True)
        return edits

    async def leader(self) -> int:
        found: list[int] = []

        async def has_one() -> bool:
            found[:] = [machine for machine in SERVERS if await self.driver.role(machine)]
            return len(found) == 1

        await self.driver.until("one server leads", has_one)
        return found[0]

    def at(self, machine: int) -> AbstractAsyncContextManager[Link]:
        return self.driver.observe(machine, seconds=CALL_SECONDS)

    async def write(self, key: str) -> None:
        async def is_written() -> bool:
            async with self.at(await self.leader()) as link:
                await self.driver.ask(link, Request("write", key, self.client, "yes"))
            return True

        await self.driver.until(f"'{key}' is written", is_written)
        self._written.add(key)

    async def require_all_writes(self) -> None:
        async with self.at(await self.leader()) as link:
            lost = self._written - set(await self.driver.read_all(link))
        require(not lost, f"the cure lost the write {', '.join(sorted(lost))}")

    def stop(self, process: Process) -> list[str]:
        """Returns its command, without the part that enters its machine."""
        launched = self.driver.launched.pop(process)
        launched.terminate()
        launched.wait()
        assert isinstance(launched.args, list)
        return launched.args[len(self.driver.network.enter(process.machine)):]

    def restart_servers(self, *flags: str) -> None:
        """All at once, with their files as they are now, and further flags."""
        for process, command in [(process, self.stop(process)) for process in self.driver.processes if process.kind == "server"]:
            self.driver.spawn(process, [*command, *flags])
