"""Procedures of two sites."""
from harness import wait_for
from .operator import Operator, found_in
from .site import Site


def add_standby(operator: Operator) -> Site:
    standby = Site(operator.part, "s", 1)
    operator.sites.append(standby)
    standby.found()
    standby.run(f"veche standby follow --source {operator.site.endpoints()}").require()
    return standby


def site_lost(operator: Operator) -> None:
    old, clients, standby = operator.site, operator.clients, add_standby(operator)
    standby.kill()
    clients.await_writes(40)
    old.kill()
    standby.start_all()
    operator.section, new = "A site is lost", standby.endpoints()
    operator.sees("the dry run says what is lost", "loses", operator.insist("veche standby promote --force --dry-run --endpoints $STANDBY", STANDBY=new))
    standby.run("veche standby promote --force --yes").require()
    clients.site = standby
    clients.await_writes()

    old.start_all()
    file = wait_for("the rollback file", lambda: found_in(r"(/\S+/rollback/\S+\.jsonl)", operator.attempt("veche standby status").said), retried=(LookupError,))
    operator.do("veche rollback show FILE", FILE=file)
    operator.do("veche rollback reapply FILE --endpoints $STANDBY", FILE=file, STANDBY=new)
    operator.insist("veche standby follow --source $STANDBY", STANDBY=new)
    operator.section = "A standby does not follow"
    operator.sees("the old site is an equal standby", "equal", operator.insist("veche standby status --verify"))
    clients.judge()


def standby_gone(operator: Operator) -> None:
    site, standby = operator.site, add_standby(operator)
    operator.section = "A standby is behind"
    operator.sees("the lag is shown", "standby", standby.run(f"timeout 3 {operator.pages.command(operator.section, 'veche standby status --watch')}").said)
    operator.part.refuses("a backup of the standby is refused", standby.run("veche snapshot save standby.db"), "--allow-stale")
    cluster = int(standby.call("maintenance/status", {})["header"]["cluster_id"])
    standby.kill()
    operator.section = "A standby does not follow"
    operator.do("veche standby forget --standby ID", ID=f"{cluster:x}")
    site.run("veche standby fence").require()
    operator.section = "A cluster is fenced"
    operator.sees("status says why it is fenced", "an operator has fenced the cluster", operator.attempt("veche standby status").said)
    operator.do("veche standby fence --lift")
    operator.clients.judge()
