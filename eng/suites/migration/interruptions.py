"""Cutovers that are interrupted under load. A frozen gateway keeps an attempt waiting, so that each fault falls inside one."""
import signal
import subprocess

from harness.api import Json
from suites.kubernetes.part import Part, until
from .arrival import veche_leader
from .traffic import Traffic
from .world import PATIENT, World

SHORT = "--timeout=4s"


def run(part: Part) -> None:
    world = World(part, "3.5")
    world.insert_gateways()
    traffic = Traffic(world)
    world.follow().require()
    first, _, frozen = world.gateways

    world.stop_gateway(frozen)
    reply = world.promote(SHORT)
    part.check("a dead gateway aborts the cutover, which names it and says that etcd is writable",
               (reply["outcome"], reply["writable"]) == ("aborted", "source") and f"g{frozen}" in reply["message"], reply["message"])
    world.start_gateway(frozen)
    expect_etcd(world, traffic, "after that")

    command = begin(world, frozen, SHORT)
    command.kill()
    end(world, frozen, command)
    expect_etcd(world, traffic, "after the command is killed")

    command = begin(world, frozen, "--timeout=15s")
    world.stop_gateway(first)
    world.start_gateway(first)
    side = until("the gateway to listen", lambda: world.gateway_side(first))
    part.check("a gateway that is killed during a cutover holds its clients when it is back", side == "held" or not world.status()["takeover"])
    end(world, frozen, command)
    expect_etcd(world, traffic, "after that")

    command, leader = begin(world, frozen, SHORT), veche_leader(world)
    leader.kill()
    world.veche.start(leader)
    end(world, frozen, command)
    expect_etcd(world, traffic, "after Veche's leader is killed")

    # Without a quorum etcd cannot commit the alarm now, but may later. The abort must disarm it then.
    command = begin(world, frozen, SHORT)
    etcd_leader = world.etcd.leader()
    away = [etcd_leader, next(machine for machine in world.etcd.ports if machine != etcd_leader)]
    for machine in away:
        world.etcd.stop(machine)
    world.gateways[frozen].send_signal(signal.SIGCONT)
    until("the abort", lambda: world.status()["takeover"] != "running")
    for machine in away:
        world.etcd.start(machine)
    end(world, frozen, command)
    expect_etcd(world, traffic, "after etcd has lost its leader and its quorum")

    abort_behind_the_alarm(world, traffic, frozen)

    command, leader, etcd_leader = begin(world, frozen, PATIENT), veche_leader(world), world.etcd.leader()
    command.kill()
    leader.kill()
    world.etcd.stop(etcd_leader)
    world.gateways[frozen].send_signal(signal.SIGCONT)
    world.await_gateways("veche")
    world.veche.start(leader)
    world.etcd.start(etcd_leader)
    world.etcd.await_healthy()
    reply = world.promote()
    part.check("with the command and both leaders killed, the next leader completes the cutover; the command, run again, says so",
               (reply["outcome"], reply["writable"]) == ("was-primary", "this"))
    part.check("Veche alone takes puts", all(map(world.takes_puts, world.veche_urls)) and not any(map(world.takes_puts, world.etcd.urls)))
    traffic.await_more()
    traffic.stop()
    lost = traffic.lost(world.veche_urls[0])
    part.check("no acknowledged write is lost", not lost, ", ".join(lost[:5]) or f"{len(traffic.put) + len(traffic.deleted)} writes")


def begin(world: World, frozen: int, timeout: str) -> subprocess.Popen[bytes]:
    """Returns when the other gateways hold their clients."""
    world.gateways[frozen].send_signal(signal.SIGSTOP)
    command = world.part.spawn("promote", world.command("standby", "promote", "--allow-direct-clients", timeout))
    world.await_gateways("held", [machine for machine in world.gateways if machine != frozen])
    return command


def end(world: World, frozen: int, command: subprocess.Popen[bytes]) -> None:
    until("the attempt to end", lambda: not world.status().get("takeover"))
    world.gateways[frozen].send_signal(signal.SIGCONT)
    command.wait()


def alarms(world: World) -> list[Json]:
    return list(world.call(world.etcd.urls[0], "maintenance/alarm", {"action": "GET"}).get("alarms", []))


def expect_etcd(world: World, traffic: Traffic, when: str) -> None:
    world.await_gateways("etcd")
    traffic.await_more()
    world.await_caught_up()
    world.part.check(f"{when}, etcd alone takes puts, and the standby follows it",
                     not alarms(world) and all(map(world.takes_puts, world.etcd.urls)) and not any(map(world.takes_puts, world.veche_urls)))


def abort_behind_the_alarm(world: World, traffic: Traffic, frozen: int) -> None:
    """A fence whose request was delayed until its attempt was over."""
    command = begin(world, frozen, SHORT)
    status = world.status()
    attempt = int(world.part.log_of(f"gateway{min(world.gateways)}").rsplit("cutover attempt ", 1)[1].split(";")[0])
    alarm = {"action": "ACTIVATE", "alarm": "NOSPACE", "memberID": f"7777{int(status['clusterId'], 16) % 10**8:08}{attempt:06}"}
    world.call(world.etcd.urls[0], "maintenance/alarm", alarm)
    end(world, frozen, command)
    until("the alarm to be disarmed", lambda: not alarms(world))
    expect_etcd(world, traffic, "after an abort with the alarm raised")
    world.call(world.etcd.urls[0], "maintenance/alarm", alarm)
    until("the late alarm to be disarmed", lambda: not alarms(world))
    expect_etcd(world, traffic, "after that alarm arrives once more, late")
