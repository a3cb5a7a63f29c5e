"""Three processes with a replicated SQLite database, TLS between them and an encrypted archive."""
import itertools
import json
import random
import sqlite3
import threading
from collections.abc import Callable
from contextlib import closing
from functools import partial
from pathlib import Path
from typing import Any

from harness import Checks, Stuck, wait_for
from harness.api import CallFailed
from harness.certificates import Certificates
from harness.disks import Disk
from harness.network import Network
from harness.shell import Process
from suites.database.members import PROGRAM, Members, Site
from .ledger import Contents, Ledger
from .plan import LONG_LIVED, MEMBERS, OTHERS
from .system import DISK_MIB, System

PAUSE_SECONDS, KEPT_ORDERS = 0.15, 500
# For the members that restart every few minutes, where recompiling hot methods would be most of the soak's CPU time. The number is hexadecimal.
CHEAP_JIT = ["env", "DOTNET_TieredPGO=0", "DOTNET_TC_CallCountThreshold=4000"]
READ_ALL = "SELECT json_group_object(Key, Value) FROM Soak"


class Database(System):
    name = "database"

    def __init__(self, home: Path, logs: Path, binary: str, network: Network) -> None:
        super().__init__(home, binary)
        certificates = Certificates(f"{home}/certificates")
        settings: dict[str, object] = {
            "SnapshotEntries": 1000, "Replica:Sqlite:WaitTimeout": "00:00:04", "Replica:Archive": self.archive, "Replica:ArchiveKeyFile": self.key_file,
            "Replica:AllowsUnauthenticatedPeers": False, "Replica:Tls:CaFile": certificates.ca_file,
            "Replica:Tls:CertificateFile": f"{home}/certificates/1.crt", "Replica:Tls:KeyFile": f"{home}/certificates/1.key"}
        self._members = Members(Site(Checks(), network, home, logs), "pages", settings, PROGRAM)
        self._members.limits = dict.fromkeys(OTHERS, CHEAP_JIT)
        self._members.home.mkdir()
        self._operations = itertools.cycle(["Order", "FiveQueries", "Order", None])
        self.disks = {member: Disk(f"{self._members.home}/{member}", DISK_MIB) for member in MEMBERS}

    def process(self, member: int) -> Process:
        return self._members.processes[member]

    def start(self, member: int) -> None:
        self._members.start(member)

    def prepare(self) -> None:
        counts = _rows({ledger.count_key: "0" for ledger in self.ledgers})
        self._members.eventually(LONG_LIVED, "/schema")
        self._members.eventually(LONG_LIVED, "/sql", sql=f"CREATE TABLE IF NOT EXISTS Soak (Key TEXT PRIMARY KEY, Value TEXT); REPLACE INTO Soak {counts}")

    def clients(self, seed: int, stopping: threading.Event) -> list[Callable[[], None]]:
        def run(turn: Callable[[int], None], draw: random.Random) -> None:
            pause = PAUSE_SECONDS
            while not stopping.wait(draw.uniform(0, 2 * pause)):
                try:
                    turn(draw.choice(MEMBERS))
                    pause = PAUSE_SECONDS
                except CallFailed:
                    pause = 2 * PAUSE_SECONDS

        turns: list[Callable[[int], None]] = [*(partial(self._write, ledger) for ledger in self.ledgers), self._shop]
        return [partial(run, turn, random.Random(f"{seed}-{number}")) for number, turn in enumerate(turns)]

    def leader_seen_by(self, member: int) -> int:
        self._call(member, "/sql", sql="SELECT count(*) FROM sqlite_schema")
        return int(self._call(member, "/replica/status")["leader"] or 0)

    def transfer(self, leader: int, to: int) -> None:
        self._call(leader, "/transfer", to=to)

    def read(self, member: int) -> Contents:
        def ask(sql: str) -> str:
            return wait_for(f"a read at member {member}", lambda: str(self._call(member, "/sql", sql=sql)))

        return _read(ask)

    def restore(self) -> Contents:
        self.on_archive("restore", f"--from={self.archive}", f"--sqlite={self.home}/restored.db")
        with closing(sqlite3.connect(f"{self.home}/restored.db")) as file:
            return _read(lambda sql: str(file.execute(sql).fetchone()[0]))

    def _write(self, ledger: Ledger, member: int) -> None:
        def put_if(key: str, expected: str, puts: Contents) -> str | None:
            count = f"SELECT Value FROM Soak WHERE Key = '{key}'"
            found: str | None = self._call(member, "/sql", sql=f"REPLACE INTO Soak SELECT * FROM ({_rows(puts)}) WHERE ({count}) = '{expected}'; {count}")
            return found

        ledger.write(put_if)

    def _shop(self, member: int) -> None:
        """Orders and queries through EF Core, and a deletion that bounds the orders."""
        if operation := next(self._operations):
            self._call(member, "/run", operation=operation)
        else:
            self._call(member, "/sql", sql=f"DELETE FROM Orders WHERE Id <= (SELECT max(Id) FROM Orders) - {KEPT_ORDERS}")

    def _call(self, member: int, path: str, **query: object) -> Any:
        try:
            return self._members.call(member, path, **query)
        except Stuck as failure:
            raise CallFailed(self.name, str(failure), may_have_happened=True) from None


def _rows(contents: Contents) -> str:
    return "VALUES " + ", ".join(f"('{key}', '{value}')" for key, value in contents.items())


def _read(ask: Callable[[str], str]) -> Contents:
    if (integrity := ask("PRAGMA integrity_check")) != "ok":
        raise Stuck(f"the database is damaged: {integrity}")
    contents: Contents = json.loads(ask(READ_ALL))
    return contents
