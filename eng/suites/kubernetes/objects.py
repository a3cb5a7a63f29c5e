"""Real objects for eng/bench-vs-etcd: pods, deployments and nodes as a Kubernetes API server has stored them, with their status and managed fields."""
import base64
import hashlib
import os
import random
import struct
import uuid

from harness.api import Json, encode
from .api import ApiServer, Client
from .part import HANG_SECONDS, Part
from .stores import running
from .tools import CACHE, KUBERNETES

FILE = CACHE / f"objects-{KUBERNETES}-1"
PODS, PODS_PER_DEPLOYMENT, PODS_PER_NODE = 1000, 10, 20
TIME = "2026-01-01T00:00:00Z"


def make(binary: str, home: str) -> None:
    """Writes FILE: each value behind its length, in random order. Needs ports 2379, 2380 and 6443."""
    part = Part(binary, home, home, is_short=False)
    with running(part, "Veche", 1) as store:
        server = ApiServer(part, "apiserver", list(store.client.values()))
        try:
            server.start()
            _create(server.client)
            ranges = [{"key": encode(f"/registry/{kind}/"), "range_end": encode(f"/registry/{kind}0")} for kind in ("pods", "deployments", "minions")]
            answers = [store.post("m1", "/v3/kv/range", keys, seconds=HANG_SECONDS) or {} for keys in ranges]
            values = [base64.b64decode(kv["value"]) for answer in answers for kv in answer["kvs"]]
        finally:
            server.kill()
    random.Random(1).shuffle(values)
    FILE.with_suffix(".new").write_bytes(b"".join(struct.pack("<i", len(value)) + value for value in values))
    os.replace(FILE.with_suffix(".new"), FILE)


def _digest(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()


def _create(client: Client) -> None:
    def with_status(path: str, body: Json, status: Json) -> None:
        name = client.create(path, body)["metadata"]["name"]
        code, answer = client.patch(f"{path}/{name}/status?fieldManager=kubelet", {"status": status})
        if code != 200:
            raise RuntimeError(f"the status of {name} was refused: {answer}")

    for number in range(PODS // PODS_PER_NODE):
        images = [{"names": [f"registry.example/app-{image}@sha256:{_digest(str(image))}"], "sizeBytes": image << 20} for image in range(number, number + 40)]
        with_status("/api/v1/nodes", {"metadata": {"name": f"node-{number}", "labels": {"topology.kubernetes.io/zone": f"zone-{number % 3}"}}},
                    {"images": images, "capacity": {"cpu": "16", "memory": "64Gi", "pods": "110"},
                     "conditions": _conditions("Ready", "MemoryPressure", "DiskPressure", "PIDPressure")})
    for number in range(PODS):
        app = f"app-{number // PODS_PER_DEPLOYMENT}"
        template = _template(app, containers=1 + number // PODS_PER_DEPLOYMENT % 3)
        if number % PODS_PER_DEPLOYMENT == 0:
            with_status("/apis/apps/v1/namespaces/default/deployments",
                        {"metadata": {"name": app}, "spec": {"selector": {"matchLabels": {"app": app}}, "template": template}},
                        {"conditions": _conditions("Available", "Progressing")})
        owner = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": app, "uid": str(uuid.uuid5(uuid.NAMESPACE_DNS, app)), "controller": True}
        states = [{"name": one["name"], "image": one["image"], "imageID": f"{one['image']}@sha256:{_digest(one['image'])}", "ready": True, "restartCount": 0,
                   "containerID": f"containerd://{_digest(one['name'] + str(number))}", "state": {"running": {"startedAt": TIME}}}
                  for one in template["spec"]["containers"]]
        with_status("/api/v1/namespaces/default/pods",
                    {"metadata": {**template["metadata"], "generateName": f"{app}-", "ownerReferences": [owner]},
                     "spec": {**template["spec"], "nodeName": f"node-{number % (PODS // PODS_PER_NODE)}"}},
                    {"phase": "Running", "podIP": f"10.244.{number // 250}.{1 + number % 250}", "startTime": TIME, "containerStatuses": states,
                     "conditions": _conditions("Initialized", "Ready", "ContainersReady", "PodScheduled")})


def _conditions(*kinds: str) -> list[Json]:
    return [{"type": kind, "status": "True", "lastTransitionTime": TIME} for kind in kinds]


def _template(app: str, containers: int) -> Json:
    probe = {"httpGet": {"path": "/healthz", "port": "http"}}
    return {"metadata": {"labels": {"app": app, "pod-template-hash": _digest(app)[:10]}, "annotations": {"checksum/config": _digest(app)}},
            "spec": {"volumes": [{"name": "config", "configMap": {"name": app}}], "containers": [
                {"name": f"c{number}", "image": f"registry.example/{app}-{number}:1.0", "ports": [{"name": "http", "containerPort": 8080 + number}],
                 "env": [{"name": f"SETTING_{setting}", "value": _digest(f"{app}{number}{setting}")[:12]} for setting in range(6)],
                 "resources": {"requests": {"cpu": "100m", "memory": "128Mi"}, "limits": {"memory": "512Mi"}}, "livenessProbe": probe, "readinessProbe": probe,
                 "volumeMounts": [{"name": "config", "mountPath": "/etc/app"}]} for number in range(containers)]}}
