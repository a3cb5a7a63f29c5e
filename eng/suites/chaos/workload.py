"""Runs the clients on one timeline after the other, and has each timeline judged."""
import json
import subprocess
from concurrent.futures import Future, ThreadPoolExecutor

from harness.cluster import Cluster
from . import verdicts
from .clients import REGISTERS, Client, GrpcKeyClient, KeyClient, LeaseClient, LockClient, WatchClient
from .observations import State, Timeline
from .result import Result
from .verdicts import Violation

CLIENTS: tuple[type[Client], ...] = (KeyClient, GrpcKeyClient, WatchClient, WatchClient, LeaseClient, LockClient, LockClient)


class Workload:
    """`checker` is the program whose `check` judges histories."""

    def __init__(self, cluster: Cluster, checker: str, result: Result) -> None:
        self._cluster, self._checker, self.result = cluster, checker, result
        self._timelines: list[Timeline] = []
        self._running: dict[Client, Future[None]] = {}
        self._pool = ThreadPoolExecutor(len(CLIENTS))

    @property
    def timeline(self) -> Timeline:
        return self._timelines[-1]

    def begin(self, revision: int, state: State) -> None:
        timeline = Timeline(revision, state)
        self._timelines.append(timeline)
        for key in state.keys() & REGISTERS:
            timeline.history += [{"process": key, "type": "invoke", "f": "write", "key": key, "value": state[key].value, "time": 0},
                                 {"process": key, "type": "ok", "time": 1}]
        clients = [kind(f"t{len(self._timelines)}c{number}", self._cluster, timeline) for number, kind in enumerate(CLIENTS)]
        self._running = {client: self._pool.submit(client.run) for client in clients}

    def raise_client_errors(self) -> None:
        for future in self._running.values():
            if future.done():
                future.result()

    def stop(self, keep_watches: bool = False) -> None:
        clients = [client for client in self._running if not (keep_watches and isinstance(client, WatchClient))]
        for client in clients:
            client.stopping.set()
        for client in clients:
            self._running.pop(client).result()

    def judge(self) -> None:
        """The present timeline, whose clients have stopped."""
        timeline, path = self.timeline, f"{self._cluster.logs}/history-{len(self._timelines)}.jsonl"
        with open(path, "w") as file:
            file.writelines(json.dumps(line) + "\n" for line in timeline.history)
        checked = subprocess.run([self._checker, "check", path, "--model", "cas-register"], capture_output=True, text=True)
        if checked.returncode:
            raise Violation("history", f"veche check exited with status {checked.returncode} for {path}: {(checked.stdout + checked.stderr).strip()}")
        verdicts.watches_are_complete(timeline)
        verdicts.leases_stay(timeline.lease_losses)
        self.result.locks += verdicts.locks_exclude(timeline)

    def count(self) -> None:
        writes = [write for timeline in self._timelines for write in timeline.writes]
        self.result.acknowledged, self.result.outage_seconds = len(writes), verdicts.longest_gap(write.time for write in writes)
        self.result.events = sum(len(events) for timeline in self._timelines for events in timeline.watches)
        self.result.renewals = sum(len(timeline.renewals) for timeline in self._timelines)
        self.result.expired = sum(len(timeline.lease_losses) for timeline in self._timelines)
