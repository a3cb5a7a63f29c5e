"""Operations that change who the members are, or where."""
import random
import subprocess

from harness.api import CallFailed
from harness.cluster import Member
from .admin import Admin
from .supervisor import NotYet, note

JOINS = "--initial-cluster-state=existing"


def grow(admin: Admin, rng: random.Random) -> None:
    """As a voter, or as a learner that is then promoted, as kubeadm does."""
    supervisor, as_learner = admin.supervisor, rng.random() < 0.5
    member = admin.cluster.create(JOINS)
    request = {"peerURLs": [member.peer_url], "isLearner": as_learner}
    supervisor.point(0)
    note(f"adding {member.name}: {request}")
    # An attempt without an answer may have succeeded.
    supervisor.wait(f"{member.name} to be added", lambda: admin.listed(member.peer_url) or admin.call("cluster/member/add", request))
    supervisor.start(member)
    supervisor.point(1)
    if as_learner:
        member_id = admin.id_of(member)

        def promoted() -> bool:
            if (admin.listed(member.peer_url) or {}).get("isLearner"):
                admin.call("cluster/member/promote", {"ID": member_id}, avoid=member)
            return True

        supervisor.wait(f"the promotion of {member.name}", promoted)
    else:
        supervisor.wait(f"{member.name} to answer", lambda: admin.cluster.call(member, "maintenance/status", {}))
    supervisor.point(2)


def shrink(admin: Admin, rng: random.Random) -> None:
    supervisor, member = admin.supervisor, rng.choice(admin.cluster.members)
    member_id = admin.id_of(member)
    supervisor.expect_removal(member)
    supervisor.point(0)
    admin.insist("cluster/member/remove", {"ID": member_id}, done="member not found", avoid=member)
    supervisor.point(1)
    supervisor.await_removal(member)


def replace(admin: Admin, rng: random.Random) -> None:
    """With `veche member replace`: a member that runs, or one whose machine is lost."""
    supervisor, cluster = admin.supervisor, admin.cluster
    old = rng.choice(cluster.members)
    is_lost = len(cluster.members) >= 3 and rng.random() < 0.5
    new = cluster.create(JOINS)
    if is_lost:
        supervisor.destroy([old])
        del new.first_peers[old.name]
    else:
        supervisor.expect_removal(old)
    command = _Replacement(admin, old, new)
    supervisor.point(0)
    supervisor.wait(f"{new.name} to be added", lambda: command.is_done() or admin.listed(new.peer_url))
    # The command removes the old member first when that does not answer, which a fault can bring about.
    if not is_lost and supervisor.wait("the members", lambda: [admin.listed(old.peer_url)]) == [None]:
        del new.first_peers[old.name]
    supervisor.start(new)
    supervisor.point(1)
    supervisor.wait(f"{new.name} to vote", lambda: command.is_done() or not (admin.listed(new.peer_url) or {}).get("isLearner"))
    supervisor.point(2)
    supervisor.wait(f"{old.name} to be replaced", command.is_done)
    if not is_lost:
        supervisor.await_removal(old)


class _Replacement:
    """The command, given again whenever it gives up, as it advises."""

    def __init__(self, admin: Admin, old: Member, new: Member) -> None:
        self._command = [admin.program, "member", "replace", old.name, f"--name={new.name}", f"--peer-urls={new.peer_url}",
                         *admin.client_flags(admin.cluster.members)]
        self._process = self._start()

    def _start(self) -> subprocess.Popen[str]:
        return subprocess.Popen(self._command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)

    def is_done(self) -> bool:
        if not self._process.poll():
            return self._process.returncode == 0
        said = self._process.communicate()[0].strip()
        note(f"veche member replace: {said}")
        if "--removed" in said and "--removed" not in self._command:
            self._command.append("--removed")
        self._process = self._start()
        raise NotYet(said)


def move(admin: Admin, rng: random.Random) -> None:
    """The member's new address is announced; then its disks go to the machine that has it."""
    supervisor, cluster = admin.supervisor, admin.cluster
    member, machine = rng.choice(cluster.members), cluster.free_machine()
    member_id, peer_url = admin.id_of(member), member.peer_url_on(machine)

    def announced() -> bool:
        try:
            return bool(admin.call("cluster/member/update", {"ID": member_id, "peerURLs": [peer_url]}))
        except CallFailed:
            # The update itself can cost the quorum, until the member is at its new address.
            if admin.listed(peer_url, linearizable=False):
                return True
            raise

    supervisor.point(0)
    note(f"moving {member.name} to {peer_url}")
    supervisor.wait(f"the new address of {member.name}", announced)
    supervisor.point(1)
    supervisor.stop(member)
    cluster.network.switch_off([member.machine])
    member.machine = machine
    supervisor.start(member)
    supervisor.point(2)
