"""Each case applies what the answer prints, in the place that it names, and then asks the real system whether that took effect."""
import json
import re
import shutil
import subprocess
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from pathlib import Path

from harness.network import address_of
from harness.shell import run
from suites.lab import mongodb_driver as mongo, redis_driver as redis
from suites.lab.bson import Document
from suites.lab.driver import SERVERS, Process
from suites.lab.patroni_driver import query
from suites.lab.wire import Unknown
from .trial import Trial, append, require


@dataclass(frozen=True)
class Case:
    system: str
    weak: dict[str, str]
    cure: Callable[[Trial], Awaitable[None]]


async def etcd(trial: Trial) -> None:
    trial.restart_servers("--unsafe-no-fsync=true")
    await trial.write("weak")
    weak = await _syncs_of_writes(trial)
    Path("etcd.flags").write_text("etcd --unsafe-no-fsync=true")
    trial.restart_servers(*(edit.text for edit in trial.cure("etcd.flags", "--servers", "3")))
    await trial.write("cured")
    require(weak == 0 < await _syncs_of_writes(trial), "the cure did not switch the syncs on")


async def _syncs_of_writes(trial: Trial) -> int:
    pid = trial.driver.pids(Process("server", await trial.leader()))[0]
    with subprocess.Popen(["strace", "-f", "-e", "trace=fsync,fdatasync", "-p", str(pid)], stderr=subprocess.PIPE, text=True) as strace:
        assert strace.stderr
        require("attached" in strace.stderr.readline(), "strace did not attach")
        for number in range(10):
            await trial.write(f"{pid}-{number}")
        strace.terminate()
        return len(re.findall(r"sync\(", strace.stderr.read()))


async def zookeeper(trial: Trial) -> None:
    files = [f"{trial.driver.home}/server{machine}.cfg" for machine in SERVERS]
    append(files[0], "forceSync=no")
    edits = trial.cure(files[0], "--require", "critical")
    for file in files:
        for edit in edits:
            append(file, edit.text)
    trial.restart_servers()
    await trial.write("cured")
    await trial.require_all_writes()

    marker = re.search(r"empty file '(\w+)' beside each myid", " ".join(edit.where for edit in edits))
    for process, command in [(process, trial.stop(process)) for process in trial.driver.processes]:
        data = Path(trial.driver.disks[process.machine].path, "data")
        shutil.rmtree(data / "version-2")
        if marker:
            (data / marker[1]).touch()
        trial.driver.spawn(process, command)
    # A new ensemble has to start too.
    await trial.write("before")
    await trial.write("cured")


async def sentinel(trial: Trial) -> None:
    files = [f"{trial.driver.disks[machine].path}/server/redis.conf" for machine in SERVERS]
    shutil.copy(f"{trial.driver.disks[1].path}/sentinel/redis.conf", "sentinel.conf")
    for edit in trial.cure(files[0], "sentinel.conf", "--servers", "3", "--require", "critical"):
        if edit.where.startswith("the client"):
            async with trial.at(await trial.leader()) as link:
                await redis.command(link, "SET", "waited", "yes")
                require(await redis.command(link, *edit.text.split()) >= int(edit.text.split()[1]), "too few replicas answered")
            continue
        for machine, file in zip(SERVERS, files):
            if first := re.search(r"run '(CONFIG SET [^']+)'", edit.where):
                async with trial.at(machine) as link:
                    await redis.command(link, *first[1].split())
                await trial.driver.until("the file is written", lambda: _has_written_its_log(trial, machine))
            append(file, edit.text)
    trial.restart_servers()
    async with trial.at(await trial.leader()) as link:
        require(await _has_written_its_log(trial, await trial.leader()), "there is no append-only file")
        require(await redis.command(link, "CONFIG", "GET", "appendfsync") == ["appendfsync", "always"], "writes are not synced")


async def _has_written_its_log(trial: Trial, machine: int) -> bool:
    async with trial.at(machine) as link:
        state = str(await redis.command(link, "INFO", "persistence")).split()
    return {"aof_enabled:1", "aof_rewrite_in_progress:0", "aof_rewrite_scheduled:0"} <= set(state)


async def patroni(trial: Trial) -> None:
    file = f"{trial.driver.home}/patroni1.yml"
    for edit in trial.cure(file, "--servers", "3"):
        require("patronictl edit-config" in edit.where, f"unexpected place: {edit.where}")
        run("patronictl", "-c", file, "edit-config", "--force", "--apply", "-", stdin=edit.text)
    await _await_standby(trial, "sync")


async def postgresql(trial: Trial) -> None:
    """Patroni only sets the servers up."""
    for machine in SERVERS:
        trial.driver.launched.pop(Process("patroni", machine)).kill()
    file = f"{trial.driver.disks[await trial.leader()].path}/data/postgresql.conf"
    append(file, "synchronous_commit = local")
    for edit in trial.cure(file, "--servers", "3"):
        require(edit.where.endswith("postgresql.conf"), f"unexpected place: {edit.where}")
        append(file, edit.text)
    async with trial.at(await trial.leader()) as link:
        await query(link, "SELECT pg_reload_conf()")
    await _await_standby(trial, "quorum")


async def _await_standby(trial: Trial, state: str) -> None:
    async def waits_for_it() -> bool:
        async with trial.at(await trial.leader()) as link:
            standbys = await query(link, "SELECT sync_state, current_setting('synchronous_commit') FROM pg_stat_replication")
            if [state, "on"] not in standbys:
                # The wait goes on, and reports its last error if it times out.
                raise Unknown(f"standbys: {standbys}, synchronous_standby_names: {await query(link, 'SHOW synchronous_standby_names')}")
            return True

    await trial.driver.until(f"commits wait for a standby in the state '{state}'", waits_for_it)


async def _administer(trial: Trial, command: Document) -> Document:
    async with trial.at(await trial.leader()) as link:
        return await mongo.command(link, command, "admin")


async def _saved_replica_set(trial: Trial) -> Document:
    whole = (await _administer(trial, {"replSetGetConfig": 1}))["config"]
    members = [{name: member[name] for name in ("_id", "host", "arbiterOnly")} for member in whole["members"]]
    saved = {**{name: whole[name] for name in ("_id", "version", "protocolVersion", "writeConcernMajorityJournalDefault")}, "members": members}
    Path("rs.json").write_text(json.dumps(saved, default=int))
    return saved


async def _reconfigure(trial: Trial, **changes: object) -> None:
    saved = await _saved_replica_set(trial)
    await _administer(trial, {"replSetReconfig": {**saved, "version": saved["version"] + 1, **changes}})


async def mongodb(trial: Trial) -> None:
    await _saved_replica_set(trial)
    for edit in trial.cure("rs.json", "mongodb://a,b,c/lab?w=1", "--require", "critical"):
        if edit.where == "rs.reconfig()":
            name, value = edit.text.split(": ")
            await _reconfigure(trial, **{name: json.loads(value)})
        else:
            name, value = edit.text.split("=")
            trial.client[name] = value
    require(trial.client["w"] == "majority" and (await _saved_replica_set(trial))["writeConcernMajorityJournalDefault"], "no majority's journal is awaited")


async def arbiter(trial: Trial) -> None:
    members = (await _saved_replica_set(trial))["members"]
    for edit in trial.cure("rs.json"):
        if shell := re.fullmatch(r"db\.adminCommand\((.*)\)", edit.text):
            await _administer(trial, json.loads(re.sub(r"(\w+):", r'"\1":', shell[1]).replace("'", '"')))
    await _reconfigure(trial, members=members[:-1])
    last = Process("server", SERVERS[-1])
    trial.stop(last)
    shutil.rmtree(f"{trial.driver.disks[last.machine].path}/data")
    trial.driver.launch(last)
    await _reconfigure(trial, members=[*members[:-1], {"_id": len(SERVERS) + 1, "host": f"{address_of(last.machine)}:{trial.driver.port}"}])
    trial.client["w"] = str(len(SERVERS))


CASES = {
    "etcd": Case("raft", {}, etcd),
    "zookeeper": Case("zookeeper", {"zookeeper.forceSync": "false"}, zookeeper),
    "sentinel": Case("redis", {}, sentinel),
    "patroni": Case("postgresql", {}, patroni),
    "postgresql": Case("postgresql", {}, postgresql),
    "mongodb": Case("mongodb", {"w": "1", "writeConcernMajorityJournalDefault": "false"}, mongodb),
    "arbiter": Case("mongodb", {"arbiters": "1"}, arbiter),
}
