"""Restores and a lost majority with the Helm chart alone, by the runbook's commands, and the slips that an operator can make."""
import json
import os
import re
import shlex
import shutil
from pathlib import Path

from .part import Ended, Part, until
from .playground import CHART, MEMBERS, Playground, documented

RELEASE = "tls.clientCertAuth=true,archive.existingClaim=archive,archive.encryptionKeySecret=archive-key,archive.interval=1s"
STOP, SURVIVOR, SNAPSHOT, ARCHIVE, FINISH = range(5)


def runbook(block: int) -> list[str]:
    return documented("Recover in Kubernetes", block, "runbooks.md")


def recover(cluster: Playground, block: int, changes: dict[str, str] | None = None) -> Ended:
    """The runbook's command, with other words in place of its examples. It is repeated, as the runbook says, while a running pod has no name in DNS yet."""
    [line] = runbook(block)
    for old, new in (changes or {}).items():
        assert old in line, f"{old} is not in {line}"
        line = line.replace(old, new)
    found = re.fullmatch(r"kubectl exec (-i )?(\S+) -- veche (.*?)(?: < (\S+))?", line)
    assert found
    pod, arguments, file = found[2], shlex.split(found[3]), found[4] if found[1] else os.devnull

    def attempt() -> Ended | None:
        ended = cluster.kubelet.exec(pod, arguments, file)
        silent = set(re.findall(r"(veche-\d)\.", ended.said)) if "do not answer" in ended.said else set()
        return None if silent - cluster.kubelet.held else ended
    return until("the running pods to answer", attempt, 1)


def stop(cluster: Playground, generation: int) -> bool:
    """True if the pods that run then pass their liveness probe."""
    old = {pod["metadata"]["uid"] for pod in cluster.pods().values()}
    cluster.follow([line.replace("generation=1", f"generation={generation}") for line in runbook(STOP)])
    until("new pods", lambda: sorted(name for name, pod in cluster.pods().items() if pod["metadata"]["uid"] not in old) == MEMBERS)
    return generation == 0 or all(cluster.is_alive_and_not_ready(name) for name in MEMBERS if name not in cluster.kubelet.held)


def finish(cluster: Playground) -> None:
    cluster.follow([line.replace(" --timeout 10m", "") for line in runbook(FINISH)])
    cluster.await_ready(MEMBERS)


def lose(cluster: Playground, names: list[str], loses_data: bool = False) -> None:
    cluster.kubelet.held.update(names)
    for name in names:
        cluster.kubelet.crash(name, loses_data)


def put(cluster: Playground, pod: str, key: str) -> int:
    """Returns its revision."""
    cluster.veche(pod, "get greeting").require()
    return int(json.loads(cluster.veche(pod, f"put k/{key} v -o json").require())["revision"])


def has_exactly(cluster: Playground, *keys: str) -> bool:
    return all(cluster.veche(name, "get k/ --prefix --keys-only").require().split() == sorted(f"k/{key}" for key in keys) for name in MEMBERS)


def volume(cluster: Playground, pod: str, name: str) -> Path:
    container = cluster.kubelet.pod(pod).container
    assert container
    return Path(container.volumes[name])


def check_called_off(part: Part, cluster: Playground) -> None:
    part.refuses("`veche recover` is refused: at a running member", recover(cluster, SNAPSHOT), "no process of this user waits")
    cluster.follow([runbook(STOP)[0], "kubectl delete pod veche-0"])
    cluster.is_alive_and_not_ready("veche-0")
    part.refuses("`veche recover` is refused: while other members run", recover(cluster, SNAPSHOT), "does not wait for generation 1")
    put(cluster, "veche-1", "second")
    part.check("pods that wait for a recovery pass their startup and liveness probes, and are not ready", stop(cluster, 1))
    part.refuses("`veche recover` is refused: at a survivor that lags", recover(cluster, SURVIVOR), "may have writes that this process lacks")
    part.refuses("`veche recover` is refused: without `-i`", recover(cluster, SNAPSHOT, {"-i ": ""}), "the snapshot is empty")
    Path(part.home, "cut.db").write_bytes(Path(part.home, "saved.db").read_bytes()[:-4096])
    part.refuses("`veche recover` is refused: with a snapshot that is cut short", recover(cluster, SNAPSHOT, {"saved.db": "cut.db"}), "nothing was recovered")
    stop(cluster, 0)
    finish(cluster)
    part.check("after all that, the earlier generation calls the recovery off, and nothing is lost", has_exactly(cluster, "first", "second"))


def check_archive(part: Part, cluster: Playground) -> int:
    put(cluster, "veche-0", "archived")
    verify = ["restore", "--from=/var/lib/veche-archive", "--key-file=/etc/veche/archive/key", "--data-dir=/tmp/trial"]
    mistake = put(cluster, "veche-0", "mistake")
    until("the archive to have the mistake", lambda: cluster.kubelet.exec("veche-0", [*verify, f"--to-revision={mistake}"]).ok, 1)
    stop(cluster, 1)
    recover(cluster, ARCHIVE, {"1234": str(mistake - 1)}).require()
    finish(cluster)
    part.check("the runbook restores a revision from the encrypted archive", has_exactly(cluster, "first", "second", "archived"))
    return put(cluster, "veche-0", "third")


def check_snapshot(part: Part, cluster: Playground, seen: int) -> None:
    stop(cluster, 2)
    recover(cluster, SNAPSHOT).require()
    finish(cluster)
    part.check("the runbook restores an older snapshot, above every revision that clients have seen",
               has_exactly(cluster, "first") and put(cluster, "veche-0", "later") > seen)
    part.refuses("`veche recover` is refused: when it is repeated", recover(cluster, SNAPSHOT), "raise the generation above 2")
    cluster.shell(f"helm upgrade veche {CHART} --set {RELEASE},settings.auto-compaction-retention=1h && kubectl rollout status statefulset/veche").require()
    finish(cluster)
    kept = cluster.shell("kubectl get configmap veche-members -o jsonpath={.data.generation}").said == "2"
    part.check("later writes survive: an upgrade that leaves `generation` out and restarts the pods", kept and has_exactly(cluster, "first", "later"))
    lose(cluster, MEMBERS[1:])
    cluster.kubelet.crash("veche-0", loses_data=True)
    cluster.is_alive_and_not_ready("veche-0")
    part.refuses("`veche recover` is refused: at a pod without data", recover(cluster, SURVIVOR), "this process has no data")
    cluster.kubelet.held.clear()
    finish(cluster)
    part.check("later writes survive: the loss of the restoring pod's volume while the others are down", has_exactly(cluster, "first", "later"))


def check_lost_majority(part: Part, cluster: Playground) -> None:
    lose(cluster, MEMBERS[:1])
    put(cluster, "veche-1", "unseen")
    earlier = set(volume(cluster, "veche-1", "data").glob("member/removed-*"))
    lose(cluster, MEMBERS[1:])
    cluster.kubelet.held.remove("veche-0")
    stop(cluster, 3)
    part.refuses("`veche recover` is refused: until the silent pods are named as lost", recover(cluster, SURVIVOR), "--without")
    said = recover(cluster, SURVIVOR, {"--survivor": "--survivor --without veche-1,veche-2"}).require()
    cluster.await_ready(MEMBERS[:1])
    put(cluster, "veche-0", "alone")
    lose(cluster, MEMBERS[:1])
    cluster.kubelet.held -= set(MEMBERS[1:])
    part.check("a lost majority that returns does not serve: while the survivor is down", all(cluster.is_alive_and_not_ready(name) for name in MEMBERS[1:]))
    lose(cluster, MEMBERS[1:])
    cluster.shell("helm rollback veche").require()
    cluster.kubelet.held.remove("veche-0")
    until("veche-0 to serve", lambda: cluster.kubelet.probe("veche-0", "readinessProbe")[0] == 200)
    cluster.kubelet.held.clear()
    part.check("a lost majority that returns does not serve: after `helm rollback` to the earlier generation",
               all(cluster.is_alive_and_not_ready(name) for name in MEMBERS[1:]))
    cluster.upgrade("generation=3").require()
    cluster.shell("kubectl delete pod veche-1 veche-2").require()
    finish(cluster)
    part.check("the majority that returns joins the survivor", has_exactly(cluster, "first", "later", "alone"))

    [copy] = set(volume(cluster, "veche-1", "data").glob("member/removed-*")) - earlier
    for line in documented("After a recovery", 0, "runbooks.md"):
        command = line.partition(" -- veche ")[2].replace("1234", said.split()[2]).replace("removed-ID", copy.name)
        cluster.kubelet.exec("veche-1", shlex.split(command)).require()
    part.check("the runbook writes back what only the lost pods had", has_exactly(cluster, "first", "later", "alone", "unseen"))
    stop(cluster, 4)
    recover(cluster, SURVIVOR, {"veche-0": "veche-1", "--survivor": f"--copy {copy.name}"}).require()
    finish(cluster)
    part.check("`--copy` goes back to the data from before a recovery", has_exactly(cluster, "first", "later", "unseen"))


def check_lost_volumes(part: Part, cluster: Playground) -> None:
    put(cluster, "veche-0", "last")
    lose(cluster, MEMBERS[1:], loses_data=True)
    cluster.kubelet.crash("veche-0", loses_data=False)
    cluster.kubelet.held.clear()
    stop(cluster, 5)
    recover(cluster, SURVIVOR).require()
    finish(cluster)
    part.check("with two volumes lost, a survivor that was killed keeps its last write", has_exactly(cluster, "first", "later", "unseen", "last"))
    cluster.shell("helm uninstall veche && kubectl delete pvc,configmap -l app.kubernetes.io/instance=veche").require()
    cluster.shell(f"helm install veche {CHART} --set generation=1").require()
    waits = all(cluster.is_alive_and_not_ready(name) for name in MEMBERS)
    recover(cluster, SNAPSHOT).require()
    finish(cluster)
    part.check("a new release with `generation=1` bootstraps no empty cluster, and takes a snapshot", waits and has_exactly(cluster, "first"))


def run(part: Part) -> None:
    part.report += ["In the same setup as the manifest. The commands are read from [the runbook](../runbooks.md#recover-in-kubernetes).", ""]
    cluster = Playground(part)
    cluster.create_archive()
    cluster.shell(f"helm install veche {CHART} --set {RELEASE}").require()
    cluster.check_formed()
    put(cluster, "veche-0", "first")
    cluster.veche("veche-0", "snapshot save /tmp/saved.db").require()
    shutil.copy(volume(cluster, "veche-0", "tmp") / "saved.db", part.home)
    check_called_off(part, cluster)
    check_snapshot(part, cluster, check_archive(part, cluster))
    check_lost_majority(part, cluster)
    check_lost_volumes(part, cluster)
    part.report_checks()
