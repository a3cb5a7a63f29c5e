"""Members are replaced or upgraded in a cluster of two releases, under load: servers, and the inventory sample.

Member 1 has the old release and member 2 the new one. One of them leads and the other is asked, while the third member is replaced again and again.
"""
import shutil
from collections.abc import Mapping
from typing import NamedTuple

from harness import Checks, Store, Stuck, shell, wait_for

from . import inventory_cluster
from .inventory_cluster import Shop, ask
from .recording import Recording


class Round(NamedTuple):
    leader: int
    leaving: int
    is_lost: bool

    @property
    def asked(self) -> int:
        return 3 - self.leader

    def __str__(self) -> str:
        return (f"a replacement led by the {RELEASE_OF[self.leader]} release, of a {'lost' if self.is_lost else 'running'} member "
                f"of the {RELEASE_OF[self.leaving]} by one of the {RELEASE_OF[self.leaving + 1]}")


RELEASE_OF = {1: "old", 2: "new", 3: "old", 4: "new", 5: "old", 6: "new", 7: "old"}
ROUNDS = [Round(1, 3, True), Round(2, 4, True), Round(2, 5, False), Round(1, 6, False)]


def check_servers(checks: Checks, store: Store, programs: Mapping[str, str]) -> None:
    try:
        for member in (1, 2, 3):
            store.start(f"m{member}", command=[programs[RELEASE_OF[member]], "serve"])
        store.require_healthy()
        recording = Recording([store.client["m1"], store.client["m2"]], "mixed/", f"{store.home}/drill-mixed")
        for each in ROUNDS:
            replace_server(checks, store, programs, each)
        recording.stop()
        recording.judge(checks, "replacements", store.logs)
    except (Stuck, RuntimeError) as error:
        checks.that("the servers go through every replacement", False, error)
    finally:
        store.stop_all()


def replace_server(checks: Checks, store: Store, programs: Mapping[str, str], each: Round) -> None:
    leader, old, new = f"m{each.leader}", f"m{each.leaving}", f"m{each.leaving + 1}"
    program, options = programs[RELEASE_OF[each.asked]], [f"--endpoints={store.client[f'm{each.asked}']}", "--command-timeout=60s"]
    if wait_for("a leader", store.leader) != leader:
        shell.run(program, "move-leader", leader, *options)
    if each.is_lost:
        store.kill(old)
        store.names.remove(old)
    store.add(new, 2379 + 10 * each.leaving)
    command = shell.spawn([program, "member", "replace", old, f"--name={new}", f"--peer-urls={store.peer[new]}", *options], f"{store.logs}/replace-{old}.log")
    wait_for(f"the addition of {new}", lambda: "to be started" in store.log_text(f"replace-{old}"))
    store.names.append(new)
    store.start(new, "--initial-cluster-state=existing", command=[programs[RELEASE_OF[each.leaving + 1]], "serve"])
    wait_for(f"the end of the command, and of {old}", lambda: command.poll() is not None and store.processes[old].poll() is not None)
    store.names = ["m1", "m2", new]
    listed = wait_for("the members", lambda: store.post(new, "/v3/cluster/member/list", {"linearizable": True}))["members"]
    voters = sorted(member["name"] for member in listed if not member.get("isLearner"))
    checks.that(f"servers: {each}", command.returncode == 0 and voters == store.names and store.leader() == leader, f"{store.leader()} leads {voters}")
    revision = wait_for("a revision", lambda: store.post(new, "/v3/kv/range", {"key": "AA=="}))["header"]["revision"]
    hashes = {wait_for(f"the hash of {name}", lambda: store.post(name, "/v3/maintenance/hashkv", {"revision": revision}))["hash"] for name in store.names}
    checks.that("and all members have the same history", len(hashes) == 1, f"{hashes} at revision {revision}")


class MixedShop(Shop):
    def __init__(self, checks: Checks, home: str, logs: str, folders: Mapping[str, str]) -> None:
        super().__init__(checks, home, lambda name, *command: shell.spawn(command, f"{logs}/{name}.log"))
        self.folders = folders
        self.releases = dict(RELEASE_OF)

    def command(self) -> list[str]:
        return ["dotnet", f"{self.program}/Veche.Samples.Inventory.dll", "--contentRoot", self.program]

    def run(self, member: int, *options: str) -> None:
        self.program = self.folders[self.releases[member]]
        super().run(member, *options)

    def elects(self, wanted: int) -> bool:
        """The sample has no call that moves leadership, so any other leader is killed and started again."""
        self.wait_until_healthy(*self.members)
        if (leader := self.send(wanted, "/leader")) not in (0, wanted):
            self.kill(leader)
            self.run(leader)
        return bool(leader == wanted)


def check_embedded(checks: Checks, home: str, logs: str, folders: Mapping[str, str]) -> None:
    shop = MixedShop(checks, home, logs, folders)

    def replace_all(*_: object) -> None:
        for each in ROUNDS:
            replace_embedded(checks, shop, each)

    inventory_cluster.go_through(shop, replace_all)


def check_embedded_upgrade(checks: Checks, home: str, logs: str, folders: Mapping[str, str]) -> None:
    shop = MixedShop(checks, home, logs, folders)
    shop.releases = dict.fromkeys(shop.members, "old")

    def upgrade_all(*_: object) -> None:
        for member in shop.members:
            with shop.load(f"the upgrade of embedded member {member}"):
                shop.kill(member)
                shop.releases[member] = "new"
                shop.run(member)
                shop.wait_until_healthy(*shop.members)

    inventory_cluster.go_through(shop, upgrade_all)


def replace_embedded(checks: Checks, shop: MixedShop, each: Round) -> None:
    old, new = each.leaving, each.leaving + 1
    wait_for(f"the election of member {each.leader}", lambda: shop.elects(each.leader), seconds=300)
    with shop.load(str(each)):
        if each.is_lost:
            shop.kill(old)
            shutil.rmtree(shop.directory(old))
            shop.run(old)
        shop.run(new)
        shop.send(each.asked, f"/members/{new}?address=127.0.0.1:{7010 + new}&replaces={old}", method="PUT")
        shop.members = [1, 2, new]
        wait_for(f"member {old} to serve nothing", lambda: ask(old, "/health")[0] == ask(old, "/stock")[0] == 503)
        checks.that(f"embedded: {each}", shop.send(new, "/leader") == each.leader)
        shop.kill(old)
