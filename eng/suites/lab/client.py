"""A client that behaves as the model's (LabClient in src/tools/Veche.Lab), so that a difference in the results is one of the servers.

It asks the server beside it first, goes on to the next when one refuses or is silent, and never repeats a write whose outcome is unknown.
"""
import asyncio
import itertools
import random
import time
from typing import Any

from .driver import SERVERS, Driver, Request
from .history import History, Write
from .machines import client_machine
from .wire import BROKEN, Link, Refused, Unknown, connect

SILENCE_SECONDS, PATIENCE_SECONDS = 1, 5
FIRST_RETRY_SECONDS, MAX_RETRY_SECONDS = 0.02, 0.5
# A read asks for one of so many latest writes.
RECENT_WRITES = 20


class Client:
    def __init__(self, number: int, driver: Driver, history: History) -> None:
        self.number, self._driver, self._history = number, driver, history
        # The longest time by which this client missed its pace, because the machine was busy.
        self.stall = 0.0
        # Until the first fault only a busy machine makes a server silent, which must not move the client away from it.
        self.expects_faults = False
        self._session: dict[str, Any] = {}
        # Reads and writes have servers and connections of their own; the key is whether it is a read.
        self._server = {False: number, True: number}
        self._idle: dict[tuple[bool, int], list[Link]] = {}

    async def work(self, pace: float, is_over: asyncio.Event) -> None:
        """Writes keys of its own, each once, and reads those of all clients."""
        due = time.monotonic()
        async with asyncio.TaskGroup() as requests:
            for count in itertools.count(1):
                if is_over.is_set():
                    return
                key = f"c{self.number}-{count}"
                recent = [write.key for write in self._history.writes[-RECENT_WRITES:] if not write.is_scripted]
                requests.create_task(self.do(Request("write", key, self._driver.settings, key)))
                requests.create_task(self.do(Request("read", random.choice([*recent, key]), self._driver.settings)))
                due = max(due + pace, time.monotonic())
                await asyncio.sleep(due - time.monotonic())
                self.stall = max(self.stall, time.monotonic() - due)

    async def do(self, request: Request, only: int = 0) -> str:
        """Enters the request in the history, and returns what the client was told. A script's request goes once, to the server `only`."""
        request.session, call = self._session, time.monotonic()
        write = None if request.verb == "read" else self._history.begin(Write(request.key, request.value, self.number, call, is_scripted=bool(only)))
        try:
            async with asyncio.timeout(PATIENCE_SECONDS):
                value = await (self._attempt(request, only) if only else self._search(request))
        except (Refused, Unknown, TimeoutError):
            return "not acknowledged"
        if write:
            write.acknowledged = time.monotonic()
            return "done"
        self._history.read(request.key, value, call, time.monotonic())
        return f"read {'not there' if value is None else value}"

    async def _search(self, request: Request) -> str | None:
        is_read, retry = request.verb == "read", FIRST_RETRY_SECONDS
        while True:
            server = self._server[is_read]
            silence = asyncio.get_running_loop().call_later(SILENCE_SECONDS, self._leave_silent, is_read, server)
            try:
                async with asyncio.timeout(SILENCE_SECONDS if is_read else None):
                    return await self._attempt(request, server)
            except TimeoutError:
                self._leave_silent(is_read, server)
                continue
            except (Refused, Unknown) as failure:
                if failure.is_final if isinstance(failure, Refused) else not is_read:
                    raise
            finally:
                silence.cancel()
            self._turn(is_read, server)
            await asyncio.sleep(retry)
            retry = min(2 * retry, MAX_RETRY_SECONDS)

    def _leave_silent(self, is_read: bool, server: int) -> None:
        if self.expects_faults:
            self._turn(is_read, server)

    def _turn(self, is_read: bool, server: int) -> None:
        if self._server[is_read] == server:
            self._server[is_read] = server % len(SERVERS) + 1

    async def _attempt(self, request: Request, server: int) -> str | None:
        idle = self._idle.setdefault((request.verb == "read", server), [])
        link = await self._link(idle, server)
        try:
            value = await self._driver.ask(link, request)
        except (Refused, Unknown):
            idle.append(link)
            raise
        except BROKEN as error:
            link.close()
            raise Unknown(repr(error)) from None
        except asyncio.CancelledError:
            link.close()
            raise
        idle.append(link)
        return value

    async def _link(self, idle: list[Link], server: int) -> Link:
        while idle:
            if (old := idle.pop()).is_open:
                return old
            old.close()
        link = None
        try:
            link = await connect(client_machine(self.number), server, self._driver.port)
            await self._driver.greet(link)
            return link
        except BaseException as error:
            if link:
                link.close()
            if isinstance(error, (Unknown, *BROKEN)):
                raise Refused(repr(error)) from None
            raise
