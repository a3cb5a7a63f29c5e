"""What `veche standby` must refuse, with a clear message and without a change."""
import glob

from harness import wait_for
from harness.sites import Site
from .world import World, call, enable_users, put, read, wait_until_following


def run(world: World) -> None:
    source, standby, other = world.site("source", 1), world.site("standby", 1, source_user="app"), world.site("other", 1)
    for site in (source, standby, other):
        site.start_all()
    enable_users(source)
    put(source, "k", "source")
    put(other, "k", "other")

    def refused(name: str, site: Site, arguments: list[str], status: int, *words: str) -> None:
        before = role_of(site)
        world.expect(name, site.veche("standby", *arguments), status, *words)
        world.check("  and nothing has changed", role_of(site) == before, before)

    follow = ["follow", f"--source={source.endpoints}"]
    refused("a source user without the role root", standby, follow, 1, "root")
    standby.kill_all()
    standby.flags[-1] = "--veche-source-user=root"
    standby.start_all()
    refused("a cluster with data of its own", other, follow, 1, "of its own")
    refused("another cluster id than expected", standby, [*follow, "--source-cluster-id=abc"], 1, "abc")
    refused("the cluster itself as its source", standby, ["follow", f"--source={standby.endpoints}"], 1, "own id")
    refused("a port at which no member listens", standby, ["follow", f"--source={source.endpoints.replace('2379', '2399')}"], 1, "2399")
    refused("an archive that does not exist", standby, ["follow", f"--archive={world.home}/none"], 1, "none")
    refused("a dry run", standby, [*follow, "--dry-run"], 0, "nothing was changed")
    standby.has_users = True
    standby.must("standby", *follow)
    other.must("standby", "fence")
    world.expect("a fenced primary refuses writes", other.veche("put", "k", "v"), 1, "fenced")
    other.must("standby", "fence", "--lift")
    refused("the wrong source for a standby", standby, ["follow", f"--source={other.endpoints}"], 1, "not the source")
    both = standby.veche("standby", "promote", endpoints=f"{standby.endpoints},{source.endpoints}")
    world.expect("endpoints of both sites", both, 2, "different clusters")
    standby.has_users = False
    world.expect("a user without the role root", standby.veche("standby", "promote", "--user=app:secret"), 5, "root")
    standby.has_users = True
    compact_past(world, source, standby)


def compact_past(world: World, source: Site, standby: Site) -> None:
    revision = put(source, "lost", "1")
    call(source, "kv/compaction", {"revision": revision, "physical": True})
    wait_for("the standby to take the compaction", lambda: standby.metric(standby.members[0], "etcd_debugging_mvcc_compact_revision") == revision)
    standby.kill_all()
    source.must("del", "lost")
    for value in ("1", "2", "latest"):
        revision = put(source, "k", value)
    call(source, "kv/compaction", {"revision": revision, "physical": True})
    standby.start_all()
    wait_for("the standby to find its source compacted", lambda: "compacted" in standby.veche("standby", "status").output)
    world.expect("a source that has compacted past the standby", standby.veche("standby", "status"), 1, "--copy-again")
    world.expect("  which is not promoted", standby.veche("standby", "promote"), 1, "This cluster is not writable", "The source is writable")
    world.check("  and keeps its data", read(standby, "k") == "source")
    standby.must("standby", "follow", "--copy-again")
    wait_until_following(standby)
    world.check("follow --copy-again replaces it", read(standby, "k") == "latest")
    world.check_equal("after the new copy", standby)
    [file] = glob.glob(f"{standby.members[0].data_dir}/rollback*/*.jsonl")
    world.expect("a compacted standby's rollback file", source.veche("rollback", "reapply", file), 1, "compacted", "put k: skipped", "put lost: written")
    world.check("  restores only the key that the source lacks", (read(source, "lost"), read(source, "k")) == ("1", "latest"))


def role_of(site: Site) -> list[object]:
    status = site.veche("standby", "status", "-w", "json").json
    return [status["role"], status["revision"], status.get("source")]
