"""Stands in for the kubelets, the volume provisioner and the DNS of a cluster. Pods that the scheduler has placed run as processes, each on a machine."""
import base64
import http.client
import itertools
import os
import shutil
import subprocess
import tempfile
import threading
import time
import traceback
from collections.abc import Sequence
from contextlib import closing, suppress
from dataclasses import dataclass
from pathlib import Path

from harness import shell
from harness.api import Json
from harness.network import Network, address_of, ipv6_address_of
from .api import Client
from .containers import Container
from .part import UNREACHABLE, Ended, Part

SYNC_SECONDS = 0.5
RESTART_SECONDS = 2
HOSTS_BYTES = 4096


class Missing(Exception):
    """A pod waits for a ConfigMap, a Secret or a claim."""


@dataclass
class Pod:
    name: str
    machine: int
    container: Container | None = None
    process: subprocess.Popen[bytes] | None = None
    starts: int = 0
    start_at: float = 0
    status: Json | None = None


class Kubelet:
    """For the pods of one namespace. With ipv6_only, the pods and their names have no other addresses; the API server is still told those of IPv4."""

    def __init__(self, part: Part, client: Client, network: Network, namespace: str, ipv6_only: bool) -> None:
        self._ipv6_only = ipv6_only
        self._address_of = ipv6_address_of if ipv6_only else address_of
        self._part, self._client, self._network, self._namespace = part, client, network, namespace
        self._core = f"/api/v1/namespaces/{namespace}"
        self._pods: dict[str, Pod] = {}
        self._machines = itertools.count(2)
        self._lock = threading.Lock()
        # Names of pods that are not started again.
        self.held: set[str] = set()
        self._hosts = Path(part.home, "hosts")
        self._hosts.touch()
        Path(part.home, "nsswitch.conf").write_text("passwd: files\ngroup: files\nhosts: files\n")
        for name in ("hosts", "nsswitch.conf"):
            shell.run("mount", "--bind", f"{part.home}/{name}", f"/etc/{name}")
        threading.Thread(target=self._run, daemon=True).start()

    def pod(self, name: str) -> Pod:
        with self._lock:
            pod = next((pod for pod in self._pods.values() if pod.name == name and pod.container), None)
        if not pod:
            raise ConnectionError(f"{name} has not started")
        return pod

    def exec(self, name: str, arguments: Sequence[str], input_file: str = os.devnull) -> Ended:
        """kubectl exec -i NAME -- veche ARGUMENTS < INPUT_FILE"""
        pod = self.pod(name)
        assert pod.container
        return self._part.run(["sh", "-c", 'cat "$0" | "$@"', input_file, *self._command(pod, arguments)], pod.container.environment())

    def probe(self, name: str, kind: str, suffix: str = "") -> tuple[int, str]:
        """The answer to one of a pod's probes."""
        return self._probe(self.pod(name), kind, suffix)

    def crash(self, name: str, loses_data: bool) -> None:
        pod = self.pod(name)
        with self._lock:
            assert pod.process and pod.container
            pod.process.kill()
            pod.process.wait()
            if loses_data:
                shutil.rmtree(pod.container.volumes["data"])
                os.mkdir(pod.container.volumes["data"])

    def _run(self) -> None:
        try:
            while True:
                with self._lock, suppress(*UNREACHABLE):
                    self._provision()
                    self._publish_names()
                    pods = self._client.items(f"{self._core}/pods")
                    for uid in self._pods.keys() - {described["metadata"]["uid"] for described in pods}:
                        self._remove(uid)
                    for described in pods:
                        if described["spec"].get("nodeName"):
                            self._sync(described)
                time.sleep(SYNC_SECONDS)
        except Exception as error:
            traceback.print_exc()
            self._part.check("the stand-in for the kubelet keeps running", False, error)

    def _provision(self) -> None:
        for claim in self._client.items(f"{self._core}/persistentvolumeclaims"):
            metadata, spec = claim["metadata"], claim["spec"]
            directory = Path(self._part.home, f"pv-{metadata['uid']}")
            if not spec.get("volumeName"):
                directory.mkdir(exist_ok=True)
                self._client.post("/api/v1/persistentvolumes", {"metadata": {"name": directory.name}, "spec": {
                    "capacity": spec["resources"]["requests"], "accessModes": spec["accessModes"], "hostPath": {"path": str(directory)},
                    "claimRef": {key: metadata[key] for key in ("namespace", "name", "uid")}}})

    def _publish_names(self) -> None:
        """From the EndpointSlices, as CoreDNS does. The name of a Service leads straight to its ready pods."""
        lines = ["127.0.0.1 localhost"]
        for one in self._client.items(f"/apis/discovery.k8s.io/v1/namespaces/{self._namespace}/endpointslices"):
            service = one["metadata"]["labels"]["kubernetes.io/service-name"]
            for endpoint in one.get("endpoints") or []:
                name = f"{endpoint['hostname']}.{service}" if "hostname" in endpoint else service
                if endpoint["conditions"]["ready"]:
                    machine = int(endpoint["addresses"][0].split(".")[2])
                    lines.append(f"{self._address_of(machine)} {name} {name}.{self._namespace}.svc")
        # In place, because the file is mounted; and never shorter, so that no lookup finds it empty.
        with self._hosts.open("r+") as hosts:
            hosts.write("\n".join(sorted(lines)).ljust(HOSTS_BYTES, "\n"))

    def _sync(self, described: Json) -> None:
        name, uid = described["metadata"]["name"], described["metadata"]["uid"]
        pod = self._pods.get(uid) or self._pods.setdefault(uid, Pod(name, next(self._machines)))
        is_running = pod.process is not None and pod.process.poll() is None
        if described["metadata"].get("deletionTimestamp"):
            if pod.process and is_running:
                pod.process.terminate()
            else:
                self._client.delete(f"{self._core}/pods/{name}", {"gracePeriodSeconds": 0, "preconditions": {"uid": uid}})
                self._remove(uid)
            return
        restarts = described["spec"]["restartPolicy"] == "Always"
        if is_running:
            pod.start_at = time.monotonic() + RESTART_SECONDS
            with suppress(Missing):
                self._update_config_maps(pod, described)
        elif (restarts or not pod.process) and pod.status and name not in self.held and time.monotonic() >= pod.start_at:
            with suppress(Missing):
                self._start(pod, described)
        phase = "Pending" if not pod.process else "Running" if restarts or pod.process.poll() is None else "Failed" if pod.process.returncode else "Succeeded"
        address = address_of(pod.machine)
        status = {"phase": phase, "podIP": address, "podIPs": [{"ip": address}],
                  "conditions": [{"type": "Ready", "status": str(is_running and restarts and self._is_ready(pod))}]}
        if status != pod.status and self._client.patch(f"{self._core}/pods/{name}/status", {"metadata": {"uid": uid}, "status": status})[0] == 200:
            pod.status = status

    def _remove(self, uid: str) -> None:
        pod = self._pods.pop(uid)
        if pod.process:
            pod.process.kill()
            pod.process.wait()
        self._network.switch_off([pod.machine])

    def _start(self, pod: Pod, described: Json) -> None:
        [spec] = described["spec"]["containers"]
        variables = {entry["name"]: value for entry in spec["env"] if (value := self._value(pod, entry)) is not None}
        pod.container = Container(spec, {volume["name"]: self._directory(volume) for volume in described["spec"].get("volumes", [])}, variables)
        self._update_config_maps(pod, described)
        pod.process = self._part.spawn(pod.name, self._command(pod, spec["args"]), pod.container.environment())
        pod.starts, pod.start_at = pod.starts + 1, time.monotonic() + RESTART_SECONDS

    def _command(self, pod: Pod, arguments: Sequence[str]) -> list[str]:
        assert pod.container
        return [*self._network.enter(pod.machine, self._ipv6_only), self._part.binary, *pod.container.arguments(arguments)]

    def _update_config_maps(self, pod: Pod, described: Json) -> None:
        assert pod.container
        for volume in described["spec"].get("volumes", []):
            files: dict[str, str] = {}
            for source in volume["projected"]["sources"] if "projected" in volume else [volume]:
                if reference := source.get("configMap"):
                    files |= self._get("configmaps", reference["name"], reference.get("optional", False)).get("data", {})
            for name, content in files.items():
                new = Path(pod.container.volumes[volume["name"]], "..new")
                new.write_text(content)
                new.rename(new.with_name(name))

    def _get(self, kind: str, name: str, is_optional: bool = False) -> Json:
        status, found = self._client.get(f"{self._core}/{kind}/{name}")
        if status != 200 and not (status == 404 and is_optional):
            raise Missing()
        return found

    def _value(self, pod: Pod, entry: Json) -> str | None:
        match entry:
            case {"value": str(value)}:
                return value
            case {"valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}}:
                return pod.name
            case {"valueFrom": {"secretKeyRef": reference}}:
                return base64.b64decode(self._get("secrets", reference["name"])["data"][reference["key"]]).decode()
            case {"valueFrom": {"configMapKeyRef": reference}}:
                data: dict[str, str] | None = self._get("configmaps", reference["name"], reference.get("optional", False)).get("data")
                return data[reference["key"]] if data else None
        raise RuntimeError(f"this kind of variable is not implemented: {entry}")

    def _directory(self, volume: Json) -> str:
        if "persistentVolumeClaim" in volume:
            return f"{self._part.home}/pv-{self._get('persistentvolumeclaims', volume['persistentVolumeClaim']['claimName'])['metadata']['uid']}"
        directory = tempfile.mkdtemp(dir=self._part.home)
        if "secret" in volume:
            for name, content in self._get("secrets", volume["secret"]["secretName"])["data"].items():
                Path(directory, name).write_bytes(base64.b64decode(content))
        return directory

    def _probe(self, pod: Pod, kind: str, suffix: str = "") -> tuple[int, str]:
        assert pod.container
        port, path = pod.container.probe(kind)
        with closing(http.client.HTTPConnection(self._address_of(pod.machine), port, timeout=1)) as connection:
            connection.request("GET", path + suffix)
            answer = connection.getresponse()
            return answer.status, answer.read().decode()

    def _is_ready(self, pod: Pod) -> bool:
        """A probe that gets no answer changes nothing, like one of several failures that a kubelet allows."""
        assert pod.container and pod.status
        try:
            return all(self._probe(pod, kind)[0] == 200 for kind in ("livenessProbe", "readinessProbe"))
        except TimeoutError:
            return bool(pod.status["conditions"][0]["status"] == "True")
        except UNREACHABLE:
            return False
