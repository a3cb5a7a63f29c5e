"""Procedures that bring data back."""
import time
from datetime import datetime, timezone

from harness import wait_for, wait_until
from harness.api import encode
from .operator import Operator, found_in


def restore_all(operator: Operator, source: str) -> int:
    """Returns the revision that the operator is told."""
    site = operator.site
    site.settings["initial-cluster-token"] += "-restored"
    operator.section = "Backup and restore"
    for name in site.names:
        site.move_away(name)
        said = operator.do("veche restore FILE", f"--name {name} --data-dir {name} --wal-dir {name}-log --initial-cluster {site.cluster} "
                           f"--initial-advertise-peer-urls {site.peer(name)} --initial-cluster-token {site.settings['initial-cluster-token']}", FILE=source)
    site.found()
    return int(found_in(r"restored revision (\d+)", said))


def snapshot(operator: Operator) -> None:
    site, clients = operator.site, operator.clients
    operator.section = "Backup and restore"
    site.kill("m1")
    before = max(clients.acknowledged.values())
    operator.do("veche snapshot save FILE", FILE="saved.db")
    operator.do("veche snapshot status FILE", FILE="saved.db")
    site.run("head -c -32 saved.db > cut.db").require()
    operator.part.refuses("a snapshot without its hash is refused", operator.attempt("veche snapshot status FILE", FILE="cut.db"), "--skip-hash-check")
    clients.await_writes(40)
    site.kill()
    revision = restore_all(operator, "saved.db")
    operator.part.check("the snapshot has what was acknowledged before it", revision >= before)
    for name in ("m2", "m3"):
        operator.write_back(name, f"--fork-revision {revision}")
    clients.judge()


def point_in_time(operator: Operator) -> None:
    site, clients = operator.site, operator.clients
    operator.section = "Restore any point in time"
    before = max(clients.acknowledged.values())
    clients.await_writes()
    when = datetime.fromtimestamp(time.time(), timezone.utc).isoformat()
    clients.await_writes()
    mistake = int(site.call("kv/deleterange", {"key": encode("w/"), "range_end": encode("w0")})["header"]["revision"])
    wait_for("the archive", lambda: site.run(f"veche history w/0 --from {site.archive} --key-file archive.key --only-deleted | grep {mistake}").ok)
    site.kill()
    count = len(clients.acknowledged)
    operator.do("veche backup verify ARCHIVE", "--key-file archive.key", ARCHIVE=site.archive)
    revision = restore_all(operator, f"--from {site.archive} --key-file archive.key --to-time {when}")
    operator.part.check("the restored point is the chosen one", before < revision < mistake, revision)
    clients.judge(agreed_after=revision, recovered_at=count)


def archive_owner(operator: Operator) -> None:
    """An emptied cluster is told to take its archive over."""
    site = operator.site
    operator.section = "One owner"
    wait_for("the archive", lambda: site.run(f"veche backup verify {site.archive} --key-file archive.key").ok)
    site.kill()
    operator.clients.stop()
    for name in site.names:
        site.move_away(name)
    site.found()
    writer = wait_for("the advice", lambda: found_in(r"set-owner \S+ ([0-9a-f]+)", "".join(map(operator.part.log_of, site.names))), retried=(LookupError,))
    operator.do("veche backup set-owner ARCHIVE WRITER", ARCHIVE=site.archive, WRITER=writer)
    site.run("veche put after 1").require()
    is_archived, _ = wait_until(lambda: site.run(f"veche history after --from {site.archive} --key-file archive.key | grep after").ok, 120, 1)
    operator.part.check("the emptied cluster archives once it is the owner", is_archived)


def salvage(operator: Operator) -> None:
    site = operator.site
    operator.section = "All members are damaged"
    site.kill()
    site.run("for store in m?/member/store/*/CURRENT; do [ ${store%%/*} = m2 ] || echo damaged > $store; done").require()
    operator.attempt("veche snapshot salvage saved.db m1 m2 m3", "--wal-dir m1-log --wal-dir m2-log --wal-dir m3-log")
    restore_all(operator, "saved.db")
    operator.clients.judge()


def deleted(operator: Operator) -> None:
    site = operator.site
    operator.section = "Deleted by mistake"

    def is_back(how: str) -> None:
        operator.part.check(f"the keys are back {how}", site.run("veche get app/ --prefix --count-only -o plain").stdout.split()[-1:] == ["2"])

    site.run("veche put app/a 1; veche put app/b 2").require()
    operator.do("veche snapshot save now.db")
    site.run("veche del app/ --prefix").require()
    revision = found_in(r"(?m)^\W*(\d+)\b", operator.do("veche history app/ --prefix --only-deleted"))
    operator.do("veche undo --revision REVISION", "--yes", REVISION=revision)
    is_back("after one revision")
    before = site.call("kv/range", {"key": encode("app/a")})["header"]["revision"]
    site.run("veche del app/a; veche del app/b").require()
    operator.do("veche undo app/ --prefix --only-deleted --to-revision N", "--yes", N=before)
    is_back("after several")
    site.run("veche del app/ --prefix; veche compact current").require()
    operator.do("veche undo app/ --prefix --only-deleted --snapshot FILE", "--yes", FILE="now.db")
    is_back("from a snapshot")
    operator.clients.judge()


def quota(operator: Operator) -> None:
    site = operator.site
    site.run("head -c 750000 /dev/urandom | base64 -w0 > large").require()
    wait_for("the quota", lambda: "database space exceeded" in site.run("veche put large/$RANDOM < large").said)
    site.run(operator.pages.block("The quota is used up").replace("PREFIX", "large/")).require()
    operator.clients.judge()


def held_lock(operator: Operator) -> None:
    site = operator.site
    lease = int(site.call("lease/grant", {"TTL": 600})["ID"])
    site.call("lock/lock", {"name": encode("job"), "lease": lease})
    operator.section = "A client causes load"
    operator.sees("top names the writer", "root", operator.do("veche top"))
    operator.section = "A lock is not released"
    operator.sees("holders names the lease", f"{lease:x}", operator.do("veche holders NAME", NAME="job"))
    operator.do("veche lease revoke ID", ID=f"{lease:x}")
    operator.part.succeeds("the lock is free", site.run("veche lock job -- true"))
    operator.clients.judge()
