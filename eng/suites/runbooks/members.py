"""Procedures for members that are down, lost or moved."""
import shutil

from harness import wait_for
from .operator import Operator, found_in
from .site import install, issue


def member_down(operator: Operator) -> None:
    site = operator.site
    operator.section = "When something is wrong"
    site.kill("m3")
    operator.sees("status names the member", "2 of 3 healthy", wait_for("status", lambda: operator.attempt("veche status").said))
    operator.sees("doctor names it too", "m3", operator.attempt("veche doctor").said)
    operator.clients.await_writes()

    operator.section = "No majority"
    site.kill("m2")
    operator.do("veche get KEY --serializable", KEY="w/0")
    operator.part.refuses("a backup is refused", site.run("veche snapshot save stale.db"), "Nothing was saved")
    operator.sees("a stale one warns", "may lack", operator.do("veche snapshot save FILE --allow-stale", FILE="stale.db"))
    site.start("m2")
    site.start("m3")
    site.require_healthy()
    operator.clients.judge()


def disk_lost(operator: Operator) -> None:
    site = operator.site
    operator.section = "A disk is lost"
    site.kill("m3")
    site.move_away("m3")
    operator.insist("veche member remove NAME", NAME="m3")
    operator.add_member("m3")
    site.require_healthy()
    operator.clients.judge()


def lose_majority(operator: Operator) -> None:
    """m1 survives, and lacks the last writes."""
    operator.site.stop("m1")
    operator.clients.await_writes(40)
    operator.site.kill("m2", "m3")
    shutil.copytree(f"{operator.part.home}/m1", f"{operator.part.home}/m1.copy")
    operator.clients.members = ["m1"]
    operator.site.start("m1", {"force-new-cluster": True})
    operator.clients.await_writes()


def majority_lost(operator: Operator) -> None:
    site = operator.site
    lose_majority(operator)

    # The lost machines return during step 3, and take writes.
    site.stop("m1")
    operator.clients.members = []
    site.start("m2")
    site.start("m3")
    operator.clients.await_writes()
    site.start("m1")
    for name in ("m2", "m3"):
        site.processes[name].wait(120)
        operator.sees(f"{name} stops and keeps its data", "Do not delete", operator.part.log_of(name))

    operator.section = "Two histories"
    operator.attempt("veche status")
    operator.sees("doctor names the runbook", "two-histories", operator.attempt("veche doctor").said)
    for name in ("m2", "m3"):
        site.move_away(name)
        operator.add_member(name, "m1")
    site.require_healthy()
    for name in ("m2", "m3"):
        operator.write_back(name)
    operator.clients.judge()


def autopilot(operator: Operator) -> None:
    """The forced side is given up."""
    site = operator.site
    operator.section = "Autopilot waits"
    operator.do("veche autopilot status")
    lose_majority(operator)
    site.start("m2")
    site.start("m3")
    operator.section = "Two histories"
    operator.insist("veche autopilot leave --data-dir DIR", DIR="m1")
    site.kill()
    site.run("rm m2-log/superseded m3-log/superseded").require()
    operator.clients.members = []
    site.start_all()
    site.require_healthy()
    operator.section = "A copy is kept"
    copy = found_in(r"(removed-[0-9a-f]+)", operator.do("veche rollback list --data-dir DIR", DIR="m1"))
    site.run(operator.pages.block("A copy is kept").replace("m1/removed-ID", f"m1/{copy} --wal-dir m1-log/{copy}")).require()
    operator.clients.judge()


def new_address(operator: Operator) -> None:
    site = operator.site
    operator.section = "Change a member's address"
    operator.do("veche member update m3 --peer-urls https://10.0.0.13:2380")
    site.stop("m3")
    site.addresses["m3"] = "10.0.0.13"
    site.start("m3")
    site.require_healthy()

    operator.section = "Members have new addresses"
    site.stop("m3")
    site.addresses["m3"] = "10.0.0.3"
    site.start("m3")
    advice = wait_for("the advice", lambda: found_in(r"`(veche member update [^`]+)`", operator.attempt("veche status").said), retried=(LookupError,))
    site.run(advice).require()
    site.require_healthy()
    operator.clients.judge()


def new_ca(operator: Operator) -> None:
    site, home = operator.site, operator.part.home
    issue(home, "second")
    install(home, "ca.crt", "first-ca.crt", "second-ca.crt")
    site.require_healthy()
    install(home, "member.key", "second.key")
    install(home, "member.crt", "second.crt")
    site.require_healthy()
    install(home, "ca.crt", "second-ca.crt")
    site.stop("m1")
    site.start("m1")
    site.require_healthy()
    operator.section = "A certificate expires"
    operator.sees("doctor connects without a check", "healthy|ok", operator.attempt("veche doctor --insecure-skip-tls-verify").said)
    operator.clients.judge()


def root_password(operator: Operator) -> None:
    site, section = operator.site, "The root password is lost"
    operator.section = section
    operator.do("veche user passwd root", "--new-user-password forgotten")
    site.stop("m1")
    start = operator.pages.block(section, 0).replace("/etc/veche/veche.yaml", f"{operator.part.home}/m1.yaml").replace("auth &", "auth 2> log &")
    site.run("\n".join([start, "until grep -q 'ready to serve client requests' log; do kill -0 $!; sleep 0.2; done", "unset ETCDCTL_USER",
                        f"{operator.pages.block(section, 1).strip()} --new-user-password secret", "kill $!; wait"])).require()
    site.start("m1")
    site.require_healthy()
    operator.clients.judge()
