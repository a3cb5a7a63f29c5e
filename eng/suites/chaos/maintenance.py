"""Operations that keep both members and data: upgrade, new certificates, users, compaction, defragmentation."""
import random
import ssl
from contextlib import closing
from functools import partial

from harness.api import ALL_KEYS, PASSWORD, Connection
from harness.cluster import CALL_SECONDS, Member
from .admin import Admin
from .clients import USER
from .health import await_write


def upgrade(admin: Admin, rng: random.Random) -> None:
    """One member after the other, the leader last."""
    supervisor, cluster = admin.supervisor, admin.cluster
    cluster.program = admin.program
    for number, member in enumerate(sorted(cluster.members, key=lambda member: member is supervisor.leader)):
        supervisor.stop(member)
        member.program = admin.program
        supervisor.start(member)
        supervisor.point(number)
        await_write(admin, member)


def rotate(admin: Admin, rng: random.Random) -> None:
    """A new CA without a restart: all trust both, all show the new certificate, all drop the old CA."""
    supervisor, cluster, certificates = admin.supervisor, admin.cluster, admin.cluster.certificates
    assert certificates
    certificates.issue()
    new, only_new = certificates.generation, ssl.create_default_context(cafile=certificates.ca_file)

    def shows_new(member: Member) -> bool:
        with closing(Connection(member.client_url, only_new, "root")) as connection:
            return bool(connection.call("maintenance/status", {}, CALL_SECONDS))

    for member in cluster.members:
        certificates.trust(member.name, new - 1, new)
    supervisor.point(0)
    for member in cluster.members:
        certificates.present_newest(member.name)
        supervisor.wait(f"{member.name} to show its new certificate", partial(shows_new, member))
        supervisor.point(1)
    for member in cluster.members:
        certificates.trust(member.name, new)
    supervisor.point(2)


def users(admin: Admin, rng: random.Random) -> None:
    admin.supervisor.point(0)
    for name in ("root", USER):
        admin.insist("auth/role/add", {"name": name}, done="already exists")
        admin.insist("auth/user/add", {"name": name, "password": PASSWORD}, done="already exists")
        admin.insist("auth/user/grant", {"user": name, "role": name})
    admin.insist("auth/role/grant", {"name": USER, "perm": {"permType": "READWRITE", **ALL_KEYS}})
    admin.supervisor.point(1)
    admin.insist("auth/enable", {})
    admin.has_users = True


def compact(admin: Admin, rng: random.Random) -> None:
    """Up to what the watches have got, so that none has a reason to miss anything."""
    revision = admin.workload.timeline.watched()
    admin.supervisor.point(0)
    admin.insist("kv/compaction", {"revision": revision, "physical": rng.random() < 0.7}, done="has been compacted")


def defragment(admin: Admin, rng: random.Random) -> None:
    admin.supervisor.point(0)
    for member in admin.cluster.members:
        admin.supervisor.wait(f"{member.name} to defragment", partial(admin.cluster.call, member, "maintenance/defragment", {}, seconds=10))
