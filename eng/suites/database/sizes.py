"""A database and transactions that are larger than a member's memory, and disks that fill up."""
import concurrent.futures
import subprocess
import time

from harness import wait_for

from .members import FAILED, FULL, OK, UNKNOWN, Site, running

MEMORY_MIB, TRANSACTIONS, ROWS_PER_MIB, DISK_MIB = 512, 5, 256, 96
COUNT = "SELECT count(*) FROM Blobs"


def insert(mib: int) -> str:
    """Each row fills a page."""
    return f"WITH n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < {mib * ROWS_PER_MIB}) INSERT INTO Blobs SELECT 0, randomblob(4000) FROM n"


def check_large(site: Site, mib: int) -> None:
    rows = mib * ROWS_PER_MIB
    with running(site, memory_mib=MEMORY_MIB) as members, concurrent.futures.ThreadPoolExecutor() as pool:
        members.call(1, "/sql", sql="CREATE TABLE Blobs (Mark, Content)")
        before = members.status(2)["applied"]
        pool.submit(members.ask, 3, "/sql", sql=insert(mib))
        wait_for("a quarter of the fragments", lambda: members.status(2)["applied"] > before + mib // 4, 600, 0.02)
        members.kill(3)
        members.call(2, "/run", operation="EfOrder")
        site.checks.that("a writer that is killed in its commit leaves nothing", members.call(2, "/sql", sql=COUNT) == 0)
        for number in range(TRANSACTIONS):
            began = time.monotonic()
            commit, seen = pool.submit(members.call, 1, "/sql", sql=insert(mib)), set()
            while not concurrent.futures.wait([commit], 0.5).done:
                seen.add(members.eventually(2, "/sql", sql="SELECT ifnull(max(rowid), 0) FROM Blobs"))
            commit.result()
            site.checks.that(f"a transaction of {mib} MiB is atomic", seen <= {number * rows, (number + 1) * rows}, f"{time.monotonic() - began:.0f} s")
        members.call(2, "/sql", sql=f"UPDATE Blobs SET Mark = 1 WHERE rowid <= {rows}")
        members.start(3)
        found = members.eventually(3, "/sql", sql="SELECT count(*) || ' ' || sum(Mark) FROM Blobs")
        site.checks.that("a member that has missed them all catches up", found == f"{TRANSACTIONS * rows} {rows}", found)
        members.check_equal()
        print(f"{TRANSACTIONS * mib} MiB of data in cgroups of {MEMORY_MIB} MiB; the largest resident size was {members.peak_mib()} MiB")


def check_full(site: Site) -> None:
    disks = [site.home / "pages" / str(member) for member in (1, 2, 3)]
    for disk in disks:
        disk.mkdir(parents=True)
        subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={DISK_MIB}m", "tmpfs", disk], check=True)
    with running(site, settings={"SnapshotEntries": 10}) as members:
        members.call(1, "/sql", sql="CREATE TABLE Blobs (Mark, Content)")
        answer = members.ask(1, "/sql", sql=insert(2 * DISK_MIB))
        site.checks.that("a transaction that is larger than the disk fails", answer[0] == FULL, answer)
        members.eventually(1, "/run", operation="EfOrder")
        acknowledged = 0
        while (answer := members.ask(1 + acknowledged % 3, "/sql", sql=insert(2)))[0] == OK:
            acknowledged += 1
        site.checks.that("full disks give an error", acknowledged > 10 and answer[0] in (FULL, FAILED, UNKNOWN), f"{answer} after {2 * acknowledged} MiB")
        members.kill(2)
        for disk in disks:
            subprocess.run(["mount", "-o", f"remount,size={4 * DISK_MIB}m", disk], check=True)
        members.start(2)
        members.check_equal()
        found = members.call(2, "/sql", sql=COUNT) / (2 * ROWS_PER_MIB)
        site.checks.that("nothing is lost", found in (acknowledged, acknowledged + (answer[0] == UNKNOWN)))
    subprocess.run(["umount", *disks], check=True)
