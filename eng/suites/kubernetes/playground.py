"""A Kubernetes cluster to deploy Veche to: an API server on a member of its own, the real controllers and scheduler, and a stand-in for the kubelets."""
import base64
import json
import os
import re
import shlex
from pathlib import Path

from harness import ROOT
from harness.api import Json
from harness.cluster import Cluster
from .api import ApiServer
from .kubelet import Kubelet
from .members import DISK_MIB
from .part import Ended, Part, until
from .tools import BIN

NAMESPACE = "stores"
CORE = f"/api/v1/namespaces/{NAMESPACE}"
CHART = "deploy/helm/veche"
NODES = 5
CONTROLLERS = "statefulset,endpointslice,persistentvolume-binder,pvc-protection,disruption,garbagecollector,resourcequota"
MEMBERS = ["veche-0", "veche-1", "veche-2"]
METHOD = ("Kubernetes' controller manager and scheduler create and place the pods, under the `restricted` pod security standard. A script stands in for the "
          "kubelets, the volume provisioner and DNS: it runs each pod's arguments, environment, volumes and probes with a real member in a network namespace.")
# The docs say to repeat these until they are accepted.
REPEATED = ("member add", "member promote")


def documented(heading: str, block: int = 0, page: str = "containers.md") -> list[str]:
    """The commands of a shell block of a page in docs/."""
    section = re.split(r"^#+ (.*)\n", Path(ROOT, "docs", page).read_text(), flags=re.MULTILINE)
    text = re.findall(r"```sh\n(.*?)```", section[section.index(heading) + 1], re.DOTALL)[block]
    return [line.removesuffix(" &&") for line in text.replace("\\\n", "").splitlines()]


class Playground:
    def __init__(self, part: Part, ipv6_only: bool = False) -> None:
        self._part = part
        store = Cluster(part.home, part.logs, part.binary, disk_mib=DISK_MIB)
        [member] = store.create_founders(1)
        store.start(member)
        server = ApiServer(part, "apiserver", [member.client_url])
        server.start()
        self.client = server.client
        kubeconfig = Path(part.home, "kubeconfig")
        kubeconfig.write_text(json.dumps(server.kubeconfig(NAMESPACE)))
        kubeconfig.chmod(0o600)
        os.symlink(f"{ROOT}/deploy", f"{part.home}/deploy")
        self._environment = {**os.environ, "KUBECONFIG": str(kubeconfig), "HOME": part.home, "PATH": f"{BIN}:{os.environ['PATH']}"}
        shared = [f"--kubeconfig={kubeconfig}", "--secure-port=0", "--leader-elect=false"]
        part.spawn("controllers", [f"{BIN}/kube-controller-manager", *shared, f"--controllers={CONTROLLERS}", f"--flex-volume-plugin-dir={part.home}/flex"])
        part.spawn("scheduler", [f"{BIN}/kube-scheduler", *shared])
        security = {f"pod-security.kubernetes.io/{mode}": "restricted" for mode in ("enforce", "warn")}
        self.client.create("/api/v1/namespaces", {"metadata": {"name": NAMESPACE, "labels": security}})
        capacity = {"cpu": "8", "memory": "16Gi", "pods": "10"}
        for node in (f"node{number}" for number in range(NODES)):
            self.client.create("/api/v1/nodes", {"metadata": {"name": node, "labels": {"kubernetes.io/hostname": node}}, "status": {"allocatable": capacity}})
        self.kubelet = Kubelet(part, self.client, store.network, NAMESPACE, ipv6_only)

    def shell(self, line: str, stdin: str = "") -> Ended:
        return self._part.run(["bash", "-o", "pipefail", "-c", line], self._environment, stdin)

    def veche(self, pod: str, command: str) -> Ended:
        def attempt() -> Ended | None:
            ended = self.kubelet.exec(pod, [*shlex.split(command), "--timeout=2m"])
            return ended if ended.ok or not command.startswith(REPEATED) else None
        return until(f"`veche {command}` to be accepted", attempt, 1)

    def follow(self, commands: list[str]) -> None:
        """Each has to succeed."""
        for line in commands:
            inside = re.fullmatch(r"kubectl exec (\S+) -- veche (.*)", line)
            (self.veche(inside[1], inside[2]) if inside else self.shell(line)).require()

    def accepts(self, documents: str) -> Ended:
        return self.shell("kubectl apply --server-side --dry-run=server --validate=strict --warnings-as-errors -f -", documents)

    def pods(self) -> dict[str, Json]:
        return {pod["metadata"]["name"]: pod for pod in self.client.items(f"{CORE}/pods")}

    def await_ready(self, names: list[str]) -> None:
        """Until exactly these pods are ready."""
        def is_ready(pod: Json) -> bool:
            conditions = {condition["type"]: condition["status"] for condition in pod["status"].get("conditions", [])}
            return conditions.get("Ready") == "True" and "deletionTimestamp" not in pod["metadata"]
        until(f"{' '.join(names) or 'no pod'} to be ready", lambda: sorted(name for name, pod in self.pods().items() if is_ready(pod)) == names, 0.5)

    def is_alive_and_not_ready(self, name: str) -> bool:
        """Waits for a pod that runs no member."""
        until(f"{name} to say that it waits", lambda: "this process waits" in self.kubelet.probe(name, "readinessProbe")[1])
        probes = ("startupProbe", ""), ("livenessProbe", ""), ("readinessProbe", ""), ("readinessProbe", "/primary")
        return until(f"{name} to answer", lambda: [self.kubelet.probe(name, *probe)[0] for probe in probes]) == [200, 200, 503, 503]

    def upgrade(self, values: str) -> Ended:
        return self.shell(f"helm upgrade veche {CHART} --reuse-values --set {values}")

    def create_archive(self) -> None:
        """The claim `archive` and the Secret `archive-key`."""
        claim = {"accessModes": ["ReadWriteMany"], "resources": {"requests": {"storage": "1Gi"}}}
        self.client.create(f"{CORE}/persistentvolumeclaims", {"metadata": {"name": "archive"}, "spec": claim})
        self.client.create(f"{CORE}/secrets", {"metadata": {"name": "archive-key"}, "stringData": {"key": base64.b64encode(os.urandom(32)).decode()}})

    def runs(self, names: list[str]) -> list[tuple[str, int]]:
        """Changes when one of these pods is replaced or its container restarts."""
        return [(self.pods()[name]["metadata"]["uid"], self.kubelet.pod(name).starts) for name in names]

    def voters(self) -> list[str]:
        members = json.loads(self.veche("veche-0", "member list -o json").require())["members"]
        return sorted("learner" if member.get("isLearner") else member["name"] for member in members)

    def has_greeting(self, pod: str) -> bool:
        return self.veche(pod, "get greeting --print-value-only").said == "hello"

    def check_formed(self) -> None:
        self.await_ready(MEMBERS)
        self.veche("veche-0", "put greeting hello").require()
        nodes = {self.pods()[name]["spec"]["nodeName"] for name in MEMBERS}
        self._part.check("three pods on three nodes form one cluster", self.voters() == MEMBERS and len(nodes) == 3 and self.has_greeting("veche-2"))
