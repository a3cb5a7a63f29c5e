"""A standby without a link to its primary."""
import glob
import subprocess

from harness import wait_for
from .load import Load
from .world import World, enable_users, put, read


def run(world: World) -> None:
    archive = f"{world.home}/archive"
    primary, standby = world.site("writer", 1, f"--veche-archive={archive}", "--veche-archive-interval=200ms"), world.site("reader", 3)
    primary.start_all()
    standby.start_all()
    primary.cut_from(standby)
    enable_users(primary)
    put(primary, "app/k", "first")
    wait_for("an archive", lambda: primary.metric(primary.members[0], "veche_archive_index"))
    load = Load([primary])
    load.start()
    try:
        standby.has_users = True
        world.expect("a standby follows an archive", standby.veche("standby", "follow", f"--archive={archive}"), 0, "the archive of cluster")
        standby.leader().kill()
        load.wait_for_writes_at(primary)
        standby.start_all()
    finally:
        load.stop()
    put(primary, "app/k", "archived")
    wait_for("the last write at the standby", lambda: read(standby, "app/k") == "archived")
    world.check_equal("the standby and the archive", standby)
    hashes = [site.must("endpoint", "hashkv", "-o", "plain").output.splitlines()[0].split()[-1] for site in (primary, standby)]
    world.check("it has the primary's HashKV, also after its leader was killed", hashes[0] == hashes[1], hashes)
    world.expect("it serves stale reads with their age", standby.veche("get", "app/k", "--consistency=stale"), 0, "archived", "age-ms")
    world.expect("a planned promotion is refused, because an archive cannot be fenced", standby.veche("standby", "promote"), 1, "not writable")
    world.expect("promote --force takes over", standby.veche("standby", "promote", "--force", "--yes"), 0, "is the primary")
    world.check("with every archived write", load.writes and not (missing := load.missing_at(standby)), missing[:3] if load.writes else "no writes")

    put(primary, "app/k", "only at the old primary")
    world.network.heal()
    world.expect("the old primary is told to follow", primary.veche("standby", "follow", f"--source={standby.endpoints}"), 0, "standby")
    world.check_equal("the old primary", primary)
    files = glob.glob(f"{primary.members[0].data_dir}/rollback*/*")
    shown = "".join(subprocess.run([world.program, "rollback", "show", file], capture_output=True, text=True).stdout for file in files)
    world.check("it keeps its last write in a rollback file", "only at the old primary" in shown, files)
