"""Autopilot on real processes with mutual TLS: six machines lose disks, power and links while the wanted size changes, and nobody runs a member command.

A seed chooses the order of the faults and their victims. Clients write throughout. In the end a majority of the disks is lost, and the runbook is followed.
"""
import itertools
import os
import random
import shutil
import signal
import subprocess
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from harness import Checks, wait_for
from harness.api import ALL_KEYS, CallFailed, decode, encode
from harness.cluster import Cluster, Member

MACHINES = 6
REPLACE_AFTER = "8s"


class Run:
    def __init__(self, seed: int, cluster: Cluster, checks: Checks) -> None:
        self._random, self._cluster, self._check = random.Random(seed), cluster, checks.that
        self._file = Path(cluster.home, "autopilot.yaml")
        self._members = [cluster.create(f"--veche-autopilot-file={self._file}") for _ in range(MACHINES)]
        self._size = 3
        self._acknowledged: set[str] = set()
        self._cluster_ids: set[str] = set()
        self._is_writing = True

    def play(self, steps: int) -> None:
        self._want(3)
        writer = threading.Thread(target=self._write, daemon=True)
        writer.start()
        self._first_start()
        self._settle("the first start, with a crash and a lost disk")
        faults: list[Callable[[], None]] = [self._lose_disk, self._lose_machine, self._resize, self._cut_power, self._cut_off, self._pause, self._resize,
                                            self._put_back]
        self._random.shuffle(faults)
        for fault in itertools.islice(itertools.cycle(faults), steps or len(faults)):
            fault()
            self._settle(fault.__doc__ or "")
        self._is_writing = False
        writer.join()
        self._check("there was one cluster", len(self._cluster_ids) == 1, self._cluster_ids)
        self._move_all()
        self._restore_one()
        self._fork(keeps_forced=False)
        self._fork(keeps_forced=True)
        self._lose_majority()

    def _want(self, size: int) -> None:
        self._size = size
        seeds = ",".join(member.peer_url for member in self._members)
        part = self._file.with_suffix(".part")
        part.write_text(f"veche-autopilot-size: {size}\nveche-autopilot-seeds: {seeds}\nveche-autopilot-replace-after: {REPLACE_AFTER}\n")
        part.replace(self._file)

    def _write(self) -> None:
        for number, member in enumerate(itertools.cycle(self._members)):
            if not self._is_writing:
                return
            with suppress(CallFailed):
                answer = self._cluster.call(member, "kv/put", {"key": encode(f"k{number}")}, seconds=1, user=None)
                self._acknowledged.add(f"k{number}")
                self._cluster_ids.add(answer["header"]["cluster_id"])
            time.sleep(0.02)

    def _veche(self, *arguments: str, at: list[Member] | None = None, timeout: str = "3m") -> subprocess.CompletedProcess[str]:
        assert self._cluster.certificates
        endpoints = ",".join(member.client_url for member in at or self._members if member.is_running)
        options = [f"--endpoints={endpoints}", f"--cacert={self._cluster.certificates.ca_file}", f"--timeout={timeout}"]
        return subprocess.run([self._cluster.program, *arguments, *options], capture_output=True, text=True)

    def _voters(self) -> dict[Member, str]:
        """With their ids, as the first member that has a majority lists them."""
        for member in (member for member in self._members if member.is_running):
            with suppress(CallFailed):
                listed = self._cluster.call(member, "cluster/member/list", {"linearizable": True}, seconds=2, user=None)["members"]
                ids = {one["peerURLs"][0]: one["ID"] for one in listed if not one.get("isLearner")}
                return {voter: ids[voter.peer_url] for voter in self._members if voter.peer_url in ids}
        return {}

    def _victim(self) -> tuple[Member, str]:
        return self._random.choice(list(wait_for("the voters", self._voters).items()))

    def _await_gone(self, old: str) -> None:
        wait_for(f"the id {old} to leave the cluster", lambda: (voters := self._voters()) and old not in voters.values())

    def _wipe(self, member: Member) -> None:
        member.kill()
        shutil.rmtree(member.data_dir, ignore_errors=True)
        # A power cut soon after would bring the data back.
        member.disks[0].sync()
        self._cluster.start(member)

    def _settle(self, after: str) -> None:
        def has_everything() -> bool:
            wanted, voters = set(self._acknowledged), self._voters()
            found = [self._cluster.call(voter, "kv/range", {**ALL_KEYS, "keys_only": True}, user=None).get("kvs", []) for voter in voters]
            lost.update(key for kvs in found for key in wanted - {decode(kv["key"]) for kv in kvs})
            return bool(wanted) and len(voters) == self._size

        started, lost = time.monotonic(), set[str]()
        waited = self._veche("autopilot", "wait", f"--size={self._size}")
        wait_for(f"{self._size} voters that answer", has_everything)
        self._check(f"{self._size} voters have every acknowledged write after {after}", waited.returncode == 0 and not lost,
                    f"{len(self._acknowledged)} writes, {len(lost)} lost, {time.monotonic() - started:.0f} s" if waited.returncode == 0 else waited.stderr)

    def _first_start(self) -> None:
        for member in self._random.sample(self._members, MACHINES):
            self._cluster.start(member)
        time.sleep(self._random.uniform(0, 3))
        crashed, wiped = self._random.sample(self._members, 2)
        crashed.kill()
        self._wipe(wiped)
        self._cluster.start(crashed)

    def _lose_disk(self) -> None:
        """a voter returns empty"""
        victim, old = self._victim()
        self._wipe(victim)
        self._await_gone(old)

    def _lose_machine(self) -> None:
        """a voter stays away until a spare has replaced it, and returns with its data"""
        victim, old = self._victim()
        victim.kill()
        self._await_gone(old)
        self._cluster.start(victim)

    def _resize(self) -> None:
        """a change of size during which a voter crashes"""
        victim, _ = self._victim()
        self._want(8 - self._size)
        time.sleep(self._random.uniform(0, 3))
        victim.kill()
        self._cluster.start(victim)

    def _cut_power(self) -> None:
        """all machines lose power during a replacement"""
        victim, old = self._victim()
        self._wipe(victim)
        time.sleep(self._random.uniform(0, 4))
        for member in self._members:
            member.disks[0].cut_power()
        for member in self._members:
            member.kill()
            member.disks[0].restore_power()
            self._cluster.start(member)
        self._await_gone(old)

    def _cut_off(self) -> None:
        """a voter is cut off until a spare has replaced it"""
        victim, old = self._victim()
        self._cluster.network.cut((victim.machine, other.machine) for other in self._members if other is not victim)
        self._await_gone(old)
        self._cluster.network.heal()

    def _pause(self) -> None:
        """a pause during which a voter returns empty"""
        victim, old = self._victim()
        self._check("`veche autopilot pause` succeeds", (paused := self._veche("autopilot", "pause")).returncode == 0, paused.stderr)
        logged = os.path.getsize(victim.log_file)
        self._wipe(victim)
        wait_for("the spare to log the pause", lambda: "autopilot is paused" in Path(victim.log_file).read_text()[logged:])
        self._check("the emptied voter is not removed, and `veche status` shows the pause",
                    old in wait_for("the voters", self._voters).values() and "autopilot is paused" in self._veche("status", "-o", "table").stdout)
        wait_for("autopilot to resume", lambda: self._veche("autopilot", "resume").returncode == 0)
        self._await_gone(old)

    def _put_back(self) -> None:
        """a voter returns with an older copy of its directory"""
        victim, _ = self._victim()
        copy = f"{self._cluster.home}/older"
        victim.kill()
        shutil.copytree(victim.data_dir, copy)
        self._cluster.start(victim)
        wait_for("the voter to take a write", lambda: self._cluster.call(victim, "kv/put", {"key": encode("newer")}, user=None))
        victim.kill()
        shutil.rmtree(victim.data_dir)
        shutil.move(copy, victim.data_dir)
        self._cluster.start(victim)
        wait_for("a voter there, or a spare in its place", lambda: victim not in (self._voters() or [victim])
                 or self._cluster.call(victim, "kv/range", {"key": encode("newer")}, seconds=2, user=None))

    def _move_all(self) -> None:
        for member in self._members:
            member.kill()
        machines = [member.machine for member in self._members]
        for member, machine in zip(self._members, machines[1:] + machines[:1]):
            member.machine = machine
            member.first_peers = {}
            self._cluster.start(member)
        self._settle("all processes return at each other's addresses")

    def _restore_one(self) -> None:
        victim, _ = self._victim()
        snapshot = f"{self._cluster.home}/night.db"
        self._veche("snapshot", "save", snapshot).check_returncode()
        self._put(victim, "after-the-snapshot")
        victim.kill()
        shutil.rmtree(victim.data_dir)
        subprocess.run([victim.program, "snapshot", "restore", snapshot, *self._cluster.identity_flags(victim)], check=True, capture_output=True)
        self._start_beside_other_history([victim], [victim])
        put = self._veche("put", "k", "v", at=[victim], timeout="3s")
        self._check("a restored member takes no write beside the live cluster", put.returncode != 0, put.stdout)
        self._leave(victim)
        self._settle("a restore at one member that was given up")

    def _fork(self, keeps_forced: bool) -> None:
        """A member that lacks a write is forced, and the others return. The runbook chooses a side, and recovers the other's write."""
        forced, *others = wait_for("the voters", self._voters)
        for member in set(self._members) - set(others):
            member.kill()
        self._put(others[0], f"only-theirs-{keeps_forced}")
        for member in others:
            wait_for("it to be applied", lambda: self._cluster.call(member, "kv/range", {"key": encode("k")}, user=None))
        for member in others:
            member.signal(signal.SIGTERM)
        wait_for("them to stop", lambda: not any(member.is_running for member in others))
        forced.flags.append("--force-new-cluster")
        self._cluster.start(forced)
        forced.flags.pop()
        self._put(forced, f"only-forced-{keeps_forced}")
        self._start_beside_other_history(others, [forced, *others])
        doctor = self._veche("doctor")
        self._check("`veche doctor` names the runbook for two histories", "#two-histories" in doctor.stdout + doctor.stderr, doctor.stderr[-300:])

        kept, given_up = ([forced], others) if keeps_forced else (others, [forced])
        copies = [self._leave(member) for member in given_up]
        for member in (member for member in self._members if member not in given_up):
            member.kill()
            for mark in Path(member.data_dir).rglob("superseded"):
                mark.unlink()
            self._cluster.start(member)
        self._put(kept[0], "after-the-fork")
        file = f"{self._cluster.home}/lost-{keeps_forced}.jsonl"
        for command in (["extract", str(copies[0]), file], ["reapply", file]):
            ended = self._veche("rollback", *command, at=kept)
            self._check(f"`veche rollback {command[0]}` succeeds", ended.returncode == 0, ended.stdout + ended.stderr)
        self._settle(f"a forced start that was {'kept' if keeps_forced else 'given up'}")
        self._check("the other side's copies are kept", all(copy.is_dir() for copy in copies))

    def _put(self, member: Member, key: str) -> None:
        wait_for(f"{member.name} to take a write", lambda: self._cluster.call(member, "kv/put", {"key": encode(key)}, user=None))
        self._acknowledged.add(key)

    def _start_beside_other_history(self, starting: list[Member], reporting: list[Member]) -> None:
        logged = {member: os.path.getsize(member.log_file) for member in reporting}
        for member in starting:
            self._cluster.start(member)
        wait_for("them to report two histories", lambda: all(b"two histories" in Path(one.log_file).read_bytes()[size:] for one, size in logged.items()))

    def _leave(self, member: Member) -> Path:
        def copies() -> set[Path]:
            return {path for path in Path(member.data_dir).glob("removed-*") if not path.suffix}

        before = copies()
        left = self._veche("autopilot", "leave", f"--data-dir={member.data_dir}")
        self._check("`veche autopilot leave` succeeds", left.returncode == 0, left.stderr)
        return wait_for("its copy", lambda: copies() - before).pop()

    def _lose_majority(self) -> None:
        survivor, *lost = wait_for("the voters", self._voters)
        for member in lost:
            member.kill()
        for member in lost:
            self._wipe(member)
        wait_for("the survivor to name the runbook", lambda: "the majority is lost" in Path(survivor.log_file).read_text())
        self._check("without a majority it waits, and `veche doctor` says why", not self._voters() and "the majority is lost" in self._veche("doctor").stdout)
        survivor.kill()
        survivor.flags.append("--force-new-cluster")
        self._cluster.start(survivor)
        self._settle("--force-new-cluster at the survivor")
