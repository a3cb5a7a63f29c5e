"""The chart's hooks: their pods, a release without them, and rollbacks."""
import json

from .part import Part, until
from .playground import CHART, CORE, MEMBERS, NODES, Playground


def require_resources(cluster: Playground) -> None:
    """From then on the API server refuses a pod without requests."""
    cluster.shell("kubectl create quota all --hard=requests.cpu=100,requests.memory=100Gi").require()
    until("the quota to count", lambda: cluster.client.get(f"{CORE}/resourcequotas/all")[1]["status"].get("used"))


def check_metadata(part: Part, cluster: Playground) -> None:
    values = ("podLabels.team=a,podLabels.inject=yes,hooks.podLabels.inject=no,podAnnotations.team=a,podAnnotations.inject=yes,"
              r"hooks.podAnnotations.inject=no,hooks.resources.requests.cpu=10m,podLabels.app\.kubernetes\.io/component=member")
    text = cluster.shell(f"helm template shop {CHART} --set '{values}' | kubectl apply --dry-run=client -o json -f -").require()
    pods = [item for item in json.loads(text)["items"] if item["kind"] == "Pod"]
    part.check("hook pods have the members' labels and annotations, take the overrides in `hooks`, and never match the members' selector",
               len(pods) == 3 and all(
                   pod["metadata"][kind].items() >= {"team": "a", "inject": "no"}.items()
                   and pod["metadata"]["labels"]["app.kubernetes.io/component"] != "member"
                   and pod["spec"]["containers"][0]["resources"] == {"requests": {"cpu": "10m"}} for pod in pods for kind in ("labels", "annotations")))


def check_without_hooks(part: Part, cluster: Playground) -> None:
    """Leaves a release of one member, whose first revision has one too."""
    def grow() -> None:
        notes = cluster.upgrade("replicas=2 --no-hooks").require()
        cluster.follow([line for line in notes.splitlines() if "delete configmap" in line])
        cluster.veche("veche-0", "autopilot wait --size=2").require()
        cluster.await_ready(MEMBERS[:2])

    notes = cluster.shell(f"helm install veche {CHART} --no-hooks --set replicas=1").require()
    cluster.await_ready(MEMBERS[:1])
    cluster.veche("veche-0", "put greeting hello").require()
    for case in ("at first", "after a hook has set the size"):
        grow()
        part.check(f"with `--no-hooks`, a release installs and grows: {case}", cluster.has_greeting("veche-1") and "create configmap veche-formed" in notes)
        cluster.upgrade("replicas=1").require()
        until("its pod to be gone", lambda: sorted(cluster.pods()) == MEMBERS[:1])


def is_held_back(part: Part, cluster: Playground, rollback: str, name: str, reason: str) -> bool:
    def generation() -> str:
        return cluster.shell(f"kubectl get statefulset {name} -o jsonpath={{.metadata.generation}}").require()

    before = generation()
    ended = cluster.shell(f"helm rollback {rollback} --timeout=10s")
    until("the hook to say why it waits", lambda: ended.ok or reason in "".join(part.log_of(f"{name}-rollback").splitlines()[-1:]))
    return not ended.ok and generation() == before


def check_smaller_rollback(part: Part, cluster: Playground) -> None:
    free = [f"node{number}" for number in range(NODES) if f"node{number}" != cluster.pods()["veche-0"]["spec"]["nodeName"]]
    cluster.shell(f"kubectl cordon {' '.join(free[1:])}").require()
    cluster.upgrade("replicas=3").require()
    second = until("a second voter", lambda: next((name for name in cluster.voters() if name in MEMBERS[1:]), None), 1)
    cluster.veche("veche-0", "autopilot pause").require()
    part.check("a rollback from three replicas, of which one has no node, waits while the second voter is a member",
               is_held_back(part, cluster, "veche 1", "veche", "is still a member"))
    starts = cluster.runs([second])
    cluster.veche("veche-0", "autopilot resume").require()
    part.check("once removed, that member passes its liveness probe", cluster.is_alive_and_not_ready(second) and cluster.runs([second]) == starts)
    cluster.shell("helm rollback veche 1").require()
    until("two pods to be gone", lambda: sorted(cluster.pods()) == MEMBERS[:1])
    part.check("the rollback leaves one voter that accepts writes", cluster.voters() == MEMBERS[:1] and cluster.veche("veche-0", "put a b").ok)
    cluster.shell(f"kubectl uncordon {' '.join(free[1:])}").require()


def check_restarting_rollbacks(part: Part, cluster: Playground) -> None:
    cluster.upgrade("replicas=3").require()
    cluster.await_ready(MEMBERS)
    good = json.loads(cluster.shell("helm history veche --max=1 -o json").require())[0]["revision"]
    cluster.upgrade("settings.log-level=nonsense").require()
    until("veche-2 to fail", lambda: "nonsense" in part.log_of("veche-2"))
    part.succeeds("a rollback of an upgrade that broke a pod is not held back", cluster.shell(f"helm rollback veche {good}"))
    cluster.await_ready(MEMBERS)
    cluster.upgrade("settings.auto-compaction-retention=1h").require()
    cluster.shell("kubectl rollout status statefulset/veche").require()
    cluster.await_ready(MEMBERS)
    cluster.kubelet.held.add("veche-1")
    cluster.kubelet.crash("veche-1", loses_data=False)
    cluster.veche("veche-2", "get greeting").require()
    part.check("a rollback waits if it would restart a pod while another is down", is_held_back(part, cluster, f"veche {good}", "veche", "costs the majority"))
    cluster.kubelet.held.clear()
    cluster.shell(f"helm rollback veche {good - 1} && kubectl rollout status statefulset/veche").require()
    until("two pods to be gone", lambda: sorted(cluster.pods()) == MEMBERS[:1])
    cluster.await_ready(MEMBERS[:1])
    part.check("a rollback of both the size and the pods keeps the data", cluster.voters() == MEMBERS[:1] and cluster.has_greeting("veche-0"))


def run(part: Part) -> None:
    part.report += ["In the same setup as the manifest, under a resource quota.", ""]
    cluster = Playground(part)
    require_resources(cluster)
    for check in (check_metadata, check_without_hooks, check_smaller_rollback, check_restarting_rollbacks):
        check(part, cluster)
    part.report_checks()
