"""deploy/kubernetes/veche.yaml, with the commands of docs/containers.md."""
import os
from pathlib import Path

from harness import ROOT
from .part import Part, until
from .playground import MEMBERS, METHOD, Playground, documented


def check_lost_volume(part: Part, cluster: Playground) -> None:
    others = ["veche-0", "veche-2"]
    before = cluster.runs(others)
    cluster.kubelet.crash("veche-1", loses_data=True)
    until("veche-1 to be refused", lambda: "the other members know veche-1" in part.log_of("veche-1"))
    cluster.await_ready(others)
    cluster.follow(documented("Replace a member that lost its volume"))
    cluster.await_ready(MEMBERS)
    part.check("a member that lost its volume is refused, and the documented commands replace it",
               cluster.voters() == MEMBERS and cluster.has_greeting("veche-1"))
    part.check("no other member restarts meanwhile", cluster.runs(others) == before)


def run(part: Part) -> None:
    part.report += [f"{METHOD} The commands are read from [containers.md](../containers.md).", ""]
    cluster = Playground(part)
    part.succeeds("a strict server-side dry run has no warning", cluster.accepts(Path(ROOT, "deploy/kubernetes/veche.yaml").read_text()))
    cluster.follow(documented("The manifest"))
    cluster.follow(documented("Record that the cluster has formed"))
    cluster.check_formed()
    check_lost_volume(part, cluster)

    cluster.kubelet.held.update(MEMBERS)
    for name in MEMBERS:
        cluster.kubelet.crash(name, loses_data=True)
    pods = [cluster.kubelet.pod(name) for name in MEMBERS]
    starts = [pod.starts for pod in pods]
    volumes = [pod.container.volumes["data"] for pod in pods if pod.container]
    cluster.kubelet.held.clear()

    def has_data() -> bool:
        return any(os.listdir(volume) for volume in volumes)
    until("each member to give up", lambda: has_data() or all(pod.starts >= before + 2 for pod, before in zip(pods, starts)))
    part.check("when all volumes are lost, the members exit and bootstrap no empty cluster", not has_data())
    part.report_checks()
