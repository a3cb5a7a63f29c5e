"""Cutovers that are interrupted under load. A straggler keeps an attempt waiting, so that each fault falls inside one."""
import subprocess
import time

from harness.api import Json
from suites.kubernetes.part import Part, until
from .arrival import veche_leader
from .straggler import Straggler
from .traffic import Traffic
from .world import PATIENT, World

SHORT = "--timeout=4s"


def run(part: Part) -> None:
    world = World(part, "3.5")
    world.insert_gateways()
    traffic = Traffic(world)
    world.follow().require()
    first, _, dead = world.gateways

    world.stop_gateway(dead)
    reply = world.promote(SHORT)
    is_named = ((reply["outcome"], reply["writable"]) == ("refused", "source") and f"g{dead}" in reply["message"]
                and "holding clients" not in part.log_of(f"gateway{first}"))
    part.check("a dead gateway is named before any client is held, and etcd is called writable", is_named, reply["outcome" if is_named else "message"])
    part.refuses("status names it too", world.standby("status"), f"g{dead} does not poll")
    world.start_gateway(dead)
    world.await_gateways("etcd")
    fill_disks(world, traffic)

    straggler = Straggler(world)
    reply = world.promote(SHORT)
    is_aborted = (reply["outcome"], reply["writable"]) == ("aborted", "source")
    part.check("a gateway that does not confirm aborts the cutover", is_aborted, reply["outcome" if is_aborted else "message"])
    expect_etcd(world, traffic, "after that")

    command = begin(world, SHORT)
    command.kill()
    end(world, command)
    expect_etcd(world, traffic, "after the command is killed")

    command = begin(world, "--timeout=15s")
    world.stop_gateway(first)
    world.start_gateway(first)
    side = until("the gateway to listen", lambda: world.gateway_side(first))
    part.check("a gateway that is killed during a cutover holds its clients when it is back", side == "held" or not world.status()["takeover"])
    end(world, command)
    expect_etcd(world, traffic, "after that")

    command, leader = begin(world, SHORT), veche_leader(world)
    leader.kill()
    world.veche.start(leader)
    end(world, command)
    expect_etcd(world, traffic, "after Veche's leader is killed")

    # Without a quorum etcd cannot commit the alarm now, but may later. The abort must disarm it then.
    command = begin(world, SHORT)
    etcd_leader = world.etcd.leader()
    away = [etcd_leader, next(machine for machine in world.etcd.ports if machine != etcd_leader)]
    for machine in away:
        world.etcd.stop(machine)
    straggler.leave()
    until("the abort", lambda: world.status()["takeover"] != "running")
    for machine in away:
        world.etcd.start(machine)
    end(world, command)
    expect_etcd(world, traffic, "after etcd has lost its leader and its quorum")

    straggler = Straggler(world)
    abort_behind_the_alarm(world, traffic)
    lose_the_standby(world, traffic)

    command, leader, etcd_leader = begin(world, PATIENT), veche_leader(world), world.etcd.leader()
    command.kill()
    leader.kill()
    world.etcd.stop(etcd_leader)
    straggler.leave()
    world.await_gateways("veche")
    world.veche.start(leader)
    world.etcd.start(etcd_leader)
    world.etcd.await_healthy()
    reply = world.promote()
    part.check("with the command and both leaders killed, the next leader completes the cutover; the command, run again, says so",
               (reply["outcome"], reply["writable"]) == ("was-primary", "this"))
    until("the gateways to close etcd", world.etcd_refuses_deletions)
    part.check("Veche alone takes puts", all(map(world.takes_puts, world.veche_urls)) and not any(map(world.takes_puts, world.etcd.urls)))
    traffic.await_more()
    traffic.stop()
    lost = traffic.lost(world.veche_urls[0])
    part.check("no acknowledged write is lost", not lost, ", ".join(lost[:5]) or f"{len(traffic.put) + len(traffic.deleted)} writes")


def begin(world: World, timeout: str) -> subprocess.Popen[bytes]:
    """Returns when the gateways hold their clients."""
    command = world.part.spawn("promote", world.command("standby", "promote", "--allow-direct-clients", timeout))
    world.await_gateways("held")
    return command


def end(world: World, command: subprocess.Popen[bytes]) -> None:
    until("the attempt to end", lambda: not world.status().get("takeover"))
    command.wait()


def alarms(world: World) -> list[Json]:
    return list(world.call(world.etcd.urls[0], "maintenance/alarm", {"action": "GET"}).get("alarms", []))


def expect_etcd(world: World, traffic: Traffic, when: str) -> None:
    world.await_gateways("etcd")
    traffic.await_more()
    world.await_caught_up()
    world.part.check(f"{when}, etcd alone takes puts, and the standby follows it",
                     not alarms(world) and all(map(world.takes_puts, world.etcd.urls)) and not any(map(world.takes_puts, world.veche_urls)))


def fill_disks(world: World, traffic: Traffic) -> None:
    leader = veche_leader(world)
    leader.disks[0].fill()
    until("another leader", lambda: veche_leader(world) is not leader)
    world.part.check("a standby goes on following when its leader's disk is full", until("it to follow", lambda: world.status()["following"]))
    world.part.refuses("--dry-run names that member", world.standby("promote", "--dry-run"), f"{leader.name} would refuse writes")
    leader.disks[0].free()
    until("the member to count as healthy again", lambda: world.standby("promote", "--dry-run").status == 0)
    expect_etcd(world, traffic, "with space again")


def lose_the_standby(world: World, traffic: Traffic) -> None:
    command, since = begin(world, SHORT), time.monotonic()
    for member in world.veche.members:
        member.kill()
    world.await_gateways("etcd")
    seconds = time.monotonic() - since
    world.part.check("when all of Veche is killed during the hold, the gateways release their clients", world.takes_puts(world.client_urls[0]),
                     f"after {seconds:.1f} s")
    for member in world.veche.members:
        world.veche.start(member)
    end(world, command)
    until("the veto to be removed", lambda: not world.call(world.etcd.urls[0], "lease/leases", {}).get("leases"))
    expect_etcd(world, traffic, "when Veche is back")


def abort_behind_the_alarm(world: World, traffic: Traffic) -> None:
    """A fence whose request was delayed until its attempt was over."""
    command = begin(world, SHORT)
    status = world.status()
    attempt = int(world.part.log_of(f"gateway{min(world.gateways)}").rsplit("cutover attempt ", 1)[1].split(";")[0])
    alarm = {"action": "ACTIVATE", "alarm": "NOSPACE", "memberID": f"7777{int(status['clusterId'], 16) % 10**8:08}{attempt:06}"}
    world.call(world.etcd.urls[0], "maintenance/alarm", alarm)
    end(world, command)
    until("the alarm to be disarmed", lambda: not alarms(world))
    expect_etcd(world, traffic, "after an abort with the alarm raised")
    world.call(world.etcd.urls[0], "maintenance/alarm", alarm)
    until("the late alarm to be disarmed", lambda: not alarms(world))
    expect_etcd(world, traffic, "after that alarm arrives once more, late")
