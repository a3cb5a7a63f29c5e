"""Bad input: each gets an error that says what is wrong, and changes nothing."""
import signal
import threading
from contextlib import closing

from harness.api import PASSWORD, encode
from harness.cluster import Member
from suites.kubernetes.members import await_healthy
from suites.kubernetes.part import Part, until
from .world import CALL_SECONDS, CLIENT_PORT, PATIENT, Etcd, World


def run(part: Part) -> None:
    world = World(part, "3.4", members=1)
    source, member = world.etcd.urls[0], world.veche.members[0]
    other = Etcd(world, "other", "3.5", [7], CLIENT_PORT)
    other.start_all()
    world.call(source, "kv/put", {"key": encode("app/a")})
    world.add_users()

    world.call(member.client_url, "kv/put", {"key": encode("own")})
    part.refuses("a cluster with data of its own does not follow", world.follow(), "data or standbys of its own")
    part.check("it keeps that data, and takes puts", world.call(member.client_url, "kv/range", {"key": encode("own")}).get("kvs")
               and world.takes_puts(member.client_url))
    world.veche.destroy([member])
    member = world.veche.create()
    for name, flags, message in (("a user without the role root", ["--veche-source-user=app"], "role root"),
                                 ("a user that etcd does not know", ["--veche-source-user=nobody"], "authentication failed"),
                                 ("a certificate of another CA", [f"--veche-source-cacert={world.pki}/client.crt"], "certificate")):
        restart(world, member, flags)
        part.refuses(f"{name} is refused", world.follow(), message)
    restart(world, member, [])
    world.insert_gateways()
    part.refuses("a gateway is no source", world.standby("follow", f"--source={world.client_urls[0]}"), "is a gateway")
    part.refuses("members of two clusters are no source", world.standby("follow", f"--source={source},{other.urls[0]}"), "different clusters")
    status = world.status()
    part.check("after all these the cluster is an empty primary", status["writable"] and status["revision"] == 1)

    world.follow("--no-wait").require()
    world.await_caught_up()
    part.refuses("a standby does not change to another etcd", world.standby("follow", f"--source={other.urls[0]}"), "is not the source")
    compact_past(world, member)
    bypass(world)


def restart(world: World, member: Member, flags: list[str]) -> None:
    member.kill()
    usual = member.flags
    member.flags = usual + flags
    world.veche.start(member)
    member.flags = usual
    await_healthy(world.veche)


def compact_past(world: World, member: Member) -> None:
    part, before = world.part, world.revision(member.client_url)
    member.kill()
    for _ in range(3):
        revision = world.call(world.client_urls[0], "kv/put", {"key": encode("app/a")})["header"]["revision"]
    part.check("a gateway serves from etcd while the standby is down", int(revision) == before + 3)
    world.call(world.etcd.urls[0], "kv/compaction", {"revision": revision, "physical": True})
    world.veche.start(member)
    status = until("the standby to notice", lambda: (found := world.status()) and "compacted" in (found.get("problem") or "") and found or None)
    part.check("a source that has compacted past the standby is named, and the data stays",
               status["revision"] == before and "--copy-again" in status["problem"])
    part.refuses("that standby is not promoted", world.standby("promote"), "compacted")
    world.follow("--copy-again").require()
    part.check("--copy-again catches up", world.status("--verify")["comparison"]["equal"])


def bypass(world: World) -> None:
    part, source, stop = world.part, world.etcd.urls[0], threading.Event()
    machine = next(iter(world.gateways))

    def read_directly() -> None:
        with closing(world.connect(source, "app")) as connection:
            while not stop.wait(0.2):
                connection.call("kv/range", {"key": encode("app/a")}, CALL_SECONDS)
    reader = threading.Thread(target=read_directly)
    reader.start()
    part.refuses("--dry-run finds a client that reads past the gateways", world.standby("promote", "--dry-run"), "did not come through a gateway")
    part.refuses("so does the cutover", world.standby("promote"), "did not come through a gateway")
    allowed = world.promote("--dry-run", "--allow-direct-clients")
    part.check("--allow-direct-clients makes it a warning", "did not come through a gateway" in " ".join(allowed.get("warnings", [])))
    stop.set()
    reader.join()

    world.stop_gateway(machine, signal.SIGTERM)
    part.refuses("a gateway that shuts down deregisters, and without one there is no cutover", world.standby("promote"), "no gateway is registered")
    world.start_gateway(machine)
    world.await_gateways("etcd")
    world.call(source, "maintenance/alarm", {"action": "ACTIVATE", "alarm": "NOSPACE", "memberID": 7777_00000001_000001})
    part.refuses("an etcd that another standby has fenced is not taken over", world.standby("promote"), "another standby")
    world.call(source, "maintenance/alarm", {"action": "DEACTIVATE", "alarm": "NOSPACE", "memberID": 7777_00000001_000001})
    part.check("after all these etcd is the writable side", world.takes_puts(source) and not world.takes_puts(world.veche_urls[0]))

    # The last moment for a change that only a snapshot shows.
    world.call(source, "auth/user/add", {"name": "late", "password": PASSWORD})
    reply = world.promote(PATIENT)
    part.check("then the cutover succeeds, with a user who was added just before it",
               reply["outcome"] == "promoted" and "late" in world.call(world.client_urls[0], "auth/user/list", {})["users"],
               "" if reply["outcome"] == "promoted" else reply["message"])
