"""What operations are made of: calls and commands that are repeated until the cluster has done them."""
import subprocess
from collections.abc import Sequence
from itertools import count

from harness.api import ALL_KEYS, PASSWORD, CallFailed, Json
from harness.cluster import Member
from .observations import State, revision_of, state_of
from .supervisor import NotYet, Supervisor, note
from .verdicts import Violation
from .workload import Workload

COMMAND_SECONDS = 60


class Admin:
    """`program` is the release under test: it runs the commands, and is what an upgrade installs."""

    def __init__(self, supervisor: Supervisor, workload: Workload, program: str) -> None:
        self.supervisor, self.cluster, self.workload, self.program = supervisor, supervisor.cluster, workload, program
        self.has_users = False
        self._turns = count()

    def call(self, path: str, request: Json, avoid: Member | None = None) -> Json:
        """One attempt, at each running member in turn."""
        members = [member for member in self.cluster.members if member.process and member is not avoid]
        if not members:
            raise NotYet("no member runs")
        return self.cluster.call(members[next(self._turns) % len(members)], path, request)

    def insist(self, path: str, request: Json, done: str | None = None, avoid: Member | None = None) -> Json:
        """Repeats a call until it succeeds, or fails with `done`, which says that an earlier attempt has."""
        def attempt() -> Json:
            try:
                return self.call(path, request, avoid)
            except CallFailed as failure:
                if done and done in failure.reason:
                    return {"done": True}
                raise

        note(f"{path} {request}")
        return self.supervisor.wait(path, attempt)

    def listed(self, peer_url: str, linearizable: bool = True) -> Json | None:
        members: list[Json] = self.call("cluster/member/list", {"linearizable": linearizable})["members"]
        return next((member for member in members if peer_url in member.get("peerURLs", [])), None)

    def id_of(self, member: Member) -> str:
        return str(self.supervisor.wait(f"the id of {member.name}", lambda: self.listed(member.peer_url))["ID"])

    def read_all(self, member: Member, revision: int = 0) -> tuple[int, State]:
        answer = self.supervisor.wait(f"a read at {member.name}", lambda: self.cluster.call(member, "kv/range", {**ALL_KEYS, "revision": revision}))
        return revision_of(answer), state_of(answer)

    def client_flags(self, members: Sequence[Member]) -> list[str]:
        """The default timeout is too short for a handshake on a very busy machine."""
        certificates = self.cluster.certificates
        return [f"--endpoints={','.join(member.client_url for member in members)}", "--timeout=15s",
                *([f"--cacert={certificates.ca_file}"] if certificates else []), *([f"--user=root:{PASSWORD}"] if self.has_users else [])]

    def try_command(self, *arguments: str) -> str:
        """Runs `veche` once and returns its output. Raises NotYet when it fails."""
        try:
            done = subprocess.run([self.program, *arguments], stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=COMMAND_SECONDS)
        except subprocess.TimeoutExpired as expired:
            raise Violation("stuck", str(expired)) from None
        said = f"veche {' '.join(arguments)}: status {done.returncode}: {(done.stdout + done.stderr).strip()}"
        note(said)
        if done.returncode:
            raise NotYet(said)
        return done.stdout

    def command(self, *arguments: str) -> str:
        """For a command that needs no running member, and so has to succeed at once."""
        try:
            return self.try_command(*arguments)
        except NotYet as failure:
            raise Violation("command", str(failure)) from None
