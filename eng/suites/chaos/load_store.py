"""The members that load.py breaks. They keep the default timeouts and the machine's own disk, because their pauses are published."""
import os
from contextlib import closing

from harness import Store, wait_for
from harness.api import CallFailed, Connection, Json, decode, encode
from harness.network import Network, address_of
from harness.shell import run

# Veche keeps 128 MiB free; a segment of the log and the next one take as much.
TMPFS_MIB = 512


class LoadedStore(Store):
    """On the machines from `first_machine` on. The last has a disk that can be filled, and is the witness if there is one."""

    def __init__(self, home: str, logs: str, program: str, network: Network, first_machine: int, has_witness: bool) -> None:
        super().__init__(home, logs, (program, "serve"), ["d1", "d2", "w3"] if has_witness else ["m1", "m2", "m3"])
        self.program, self.last, self.has_witness, self.with_data = program, self.names[-1], has_witness, self.names[:2 if has_witness else 3]
        self._network, self._machine = network, {name: machine for machine, name in enumerate(self.names, first_machine)}
        for name, machine in self._machine.items():
            self.add(name, 2379, address_of(machine))
            os.makedirs(f"{home}/{name}")
        run("mount", "-t", "tmpfs", "-o", f"size={TMPFS_MIB}m", "tmpfs", f"{home}/{self.last}")

    def launch(self, *names: str) -> None:
        for name in names:
            witness = ["--veche-initial-witnesses", self.last, *(["--witness"] if name == self.last else [])] if self.has_witness else []
            self.start(name, "--snapshot-count", "20000", *witness, command=[*self._network.enter(self._machine[name]), *self.command])

    def others(self, name: str) -> list[str]:
        return [other for other in self.names if other != name]

    def iptables(self, name: str, *arguments: str) -> None:
        run(*self._network.enter(self._machine[name]), "iptables", "-w", *arguments)

    def drop(self, name: str, chain: str, other: str, *match: str) -> None:
        """Drops what a member sends to another one (OUTPUT) or gets from it (INPUT)."""
        self.iptables(name, "-A", chain, "-d" if chain == "OUTPUT" else "-s", address_of(self._machine[other]), *match, "-j", "DROP")

    def make_leader(self, name: str) -> None:
        def leads() -> bool:
            if (leader := self.leader()) and leader != name and (status := self.post(name, "/v3/maintenance/status")):
                self.post(leader, "/v3/maintenance/transfer-leadership", {"targetID": status["header"]["member_id"]})
            return self.leader() == name
        wait_for(f"{name} to lead", leads)

    def below(self, name: str, folder: str) -> dict[str, str]:
        """Keys and values below `folder`/, as one member has them."""
        found, start = dict[str, str](), f"{folder}/"
        while True:
            answer = self.post(name, "/v3/kv/range", {"key": encode(start), "range_end": encode(f"{folder}0"), "serializable": True, "limit": 5000}) or {}
            found |= {decode(kv["key"]): decode(kv.get("value", "")) for kv in answer.get("kvs", [])}
            if not answer.get("more"):
                return found
            start = decode(answer["kvs"][-1]["key"]) + "\0"

    def refusal(self, name: str, path: str, request: Json) -> str:
        """Why a member refuses a call; empty when it does not."""
        try:
            with closing(Connection(self.client[name], tls=None, user=None)) as connection:
                connection.call(path, request, seconds=5)
        except CallFailed as failure:
            return failure.reason
        return ""
