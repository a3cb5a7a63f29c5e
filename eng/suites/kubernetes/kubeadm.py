"""A store for a control plane, built by kubeadm: its certificates, its static pods with their flags unchanged, and its joins."""
import json
import os
import shutil
import signal
import ssl
from pathlib import Path

import yaml  # type: ignore[import-untyped]

from harness.api import Connection, Json
from harness.cluster import Cluster, Member
from harness.network import address_of
from . import faults, lists
from .api import ApiServer, config_map, total
from .containers import Container
from .members import DISK_MIB, await_healthy, lose_power
from .part import HANG_SECONDS, Ended, Part, until
from .tools import BIN, KUBERNETES
from .writers import Writers

API_VERSION = "kubeadm.k8s.io/v1beta4"
CLUSTER = {"apiVersion": API_VERSION, "kind": "ClusterConfiguration", "kubernetesVersion": f"v{KUBERNETES}", "encryptionAlgorithm": "ECDSA-P256",
           "controlPlaneEndpoint": "127.0.0.1:6443"}
PKI = "etc/kubernetes/pki"
MANIFEST = "etc/kubernetes/manifests/etcd.yaml"


class Nodes(Cluster):
    """Each member's node has a root directory for kubeadm, and the member runs as the static pod there says."""

    def __init__(self, part: Part) -> None:
        os.symlink(part.binary, f"{part.home}/etcd")
        super().__init__(part.home, part.logs, f"{part.home}/etcd", disk_mib=DISK_MIB)
        self.part = part
        self.pki = Path(part.home, "m1-root", PKI)

    def root(self, member: Member) -> Path:
        return Path(self.home, f"{member.name}-root")

    def write(self, member: Member, path: str, text: str) -> None:
        (self.root(member) / path).parent.mkdir(parents=True, exist_ok=True)
        (self.root(member) / path).write_text(text)

    def kubeadm(self, member: Member, *words: str) -> list[str]:
        return [f"{BIN}/kubeadm", "--rootfs", str(self.root(member)), *words]

    @staticmethod
    def node_fields(member: Member) -> Json:
        return {"apiVersion": API_VERSION, "nodeRegistration": {"name": member.name, "criSocket": "unix:///none.sock"}}

    def init_phase(self, member: Member, *words: str, etcd: Json | None = None) -> Ended:
        init = {**self.node_fields(member), "kind": "InitConfiguration", "localAPIEndpoint": {"advertiseAddress": address_of(member.machine)}}
        self.write(member, "init.yaml", yaml.dump_all([init, {**CLUSTER, "etcd": etcd or {}}]))
        return self.part.run(self.kubeadm(member, "init", "phase", *words, "--config=/init.yaml"))

    def add_node(self) -> Member:
        """With its own certificates, from the first node's CA."""
        member = self.create()
        member.scheme = "https"
        self.network.enter(member.machine)
        # kubeadm wants a default route in its root.
        self.write(member, "proc/net/route", "Iface\tDestination\tGateway\nto1\t00000000\t0101580A\n")
        if len(self.members) > 1:
            (self.root(member) / PKI / "etcd").mkdir(parents=True)
            for name in ("ca.crt", "ca.key"):
                shutil.copy(self.pki / "etcd" / name, self.root(member) / PKI / "etcd")
        self.init_phase(member, "certs", "all").require()
        return member

    def pod(self, member: Member) -> Json:
        return dict(yaml.safe_load((self.root(member) / MANIFEST).read_text()) or {})

    def container(self, member: Member) -> Container:
        spec = self.pod(member)["spec"]
        volumes = {volume["name"]: f"{self.root(member)}{volume['hostPath']['path']}" for volume in spec["volumes"]}
        return Container(spec["containers"][0], volumes | {"etcd-data": member.data_dir}, {})

    def start(self, member: Member) -> None:
        container = self.container(member)
        arguments = container.arguments(container.spec["command"][1:])
        member.process = self.part.spawn(member.name, [*self.network.enter(member.machine), self.program, *arguments, *member.flags])

    def connect(self, url: str, user: str | None) -> Connection:
        tls = ssl.create_default_context(cafile=self.pki / "etcd/ca.crt")
        tls.load_cert_chain(self.pki / "apiserver-etcd-client.crt", self.pki / "apiserver-etcd-client.key")
        return Connection(url, tls, None)

    def get(self, member: Member, port: int, path: str) -> Ended:
        """As the kubelet asks, on the node's loopback."""
        return self.part.run([*self.network.enter(member.machine), "curl", "--fail", "--silent", "--noproxy", "*", f"http://127.0.0.1:{port}{path}"])

    def roles(self, member: Member) -> list[str]:
        """Of all members, as this one lists them."""
        listed = until(f"the member list of {member.name}", lambda: self.call(member, "cluster/member/list", {}))["members"]
        return sorted("learner" if one.get("isLearner") else f"voter {one.get('name')}" for one in listed)


def publish_configuration(server: ApiServer) -> None:
    """What `kubeadm init` leaves in the cluster for a join."""
    info = {"apiVersion": "v1", "kind": "Config", "clusters": [{"name": "", "cluster": server.kubeconfig()["clusters"][0]["cluster"]}]}
    for namespace, name, key, document in (
            ("kube-system", "kubeadm-config", "ClusterConfiguration", CLUSTER),
            ("kube-system", "kubelet-config", "kubelet", {"apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration"}),
            ("kube-public", "cluster-info", "kubeconfig", info)):
        until(f"the namespace {namespace}", lambda: server.client.get(f"/api/v1/namespaces/{namespace}")[0] == 200)
        server.client.create(f"/api/v1/namespaces/{namespace}/configmaps", config_map(name, {key: yaml.dump(document)}))


def mirror(nodes: Nodes, server: ApiServer, member: Member) -> None:
    """kubeadm finds the members by the mirror pods that kubelets create."""
    pod = nodes.pod(member)
    pod["metadata"]["name"] += f"-{member.name}"
    del pod["spec"]["priority"], pod["spec"]["priorityClassName"]
    server.client.create("/api/v1/namespaces/kube-system/pods", pod)


def join(part: Part, nodes: Nodes, server: ApiServer) -> None:
    mirror(nodes, server, nodes.members[-1])
    member = nodes.add_node()
    nodes.write(member, "etc/kubernetes/admin.conf", json.dumps(server.kubeconfig()))
    nodes.write(member, "join.yaml", yaml.dump({
        **nodes.node_fields(member), "kind": "JoinConfiguration", "discovery": {"file": {"kubeConfigPath": "/etc/kubernetes/admin.conf"}},
        "controlPlane": {"localAPIEndpoint": {"advertiseAddress": address_of(member.machine)}}, "timeouts": {"etcdAPICall": f"{HANG_SECONDS}s"}}))
    kubeadm = part.spawn(f"join-{member.name}", nodes.kubeadm(member, "join", "phase", "etcd-join", "--config=/join.yaml", "-v=2"))
    until("kubeadm to write the static pod", lambda: kubeadm.poll() is not None or "status" in nodes.pod(member))
    if kubeadm.poll() is not None:
        raise RuntimeError(f"kubeadm exited: {part.log_of(f'join-{member.name}')[-2000:]}")
    part.check(f"kubeadm adds a learner: {member.name}", until("the learner", lambda: nodes.roles(nodes.members[0]).count("learner")) == 1)
    nodes.start(member)
    status = kubeadm.wait(HANG_SECONDS)
    part.check(f"kubeadm promotes it and exits with status 0: {member.name}", status == 0 and "learner" not in nodes.roles(member))


def check_probes(part: Part, nodes: Nodes) -> None:
    for kind in ("startupProbe", "livenessProbe", "readinessProbe"):
        answers = [until(kind, lambda: nodes.get(member, *nodes.container(member).probe(kind)).stdout) for member in nodes.members]
        part.check(f"kubeadm's probes pass on every member: {kind}", set(answers) == {"ok\n"})


def check_version_setting(part: Part, nodes: Nodes) -> None:
    member = nodes.members[0]
    external = {"endpoints": [member.client_url], "caFile": f"/{PKI}/etcd/ca.crt", "certFile": f"/{PKI}/apiserver-etcd-client.crt",
                "keyFile": f"/{PKI}/apiserver-etcd-client.key"}

    def preflight(*flags: str) -> str:
        """Its other checks are about the machine, and fail."""
        if flags:
            member.signal(signal.SIGTERM)
            until(f"{member.name} to shut down", lambda: not member.is_running)
            member.flags = list(flags)
            nodes.start(member)
            await_healthy(nodes)
        said = nodes.init_phase(member, "preflight", "--dry-run", "-v=1", etcd={"external": external}).said
        if "validating the external etcd version" not in said:
            raise RuntimeError(f"kubeadm did not check the version: {said[-2000:]}")
        return " ".join(line for line in said.splitlines() if "ERROR ExternalEtcd" in line)

    errors = preflight()
    part.check("kubeadm's preflight accepts the default version as an external etcd", not errors, errors)
    part.check("the preflight refuses a member with `--veche-etcd-version=3.4.0`", "Current version: 3.4.0" in preflight("--veche-etcd-version=3.4.0"))
    errors = preflight("--veche-etcd-version=3.7.1", "--feature-gates=InitialCorruptCheck=true,FastLeaseKeepAlive=true,PriorityRequest=true")
    part.check("the preflight accepts a member with `--veche-etcd-version=3.7.1` and etcd 3.7's feature gates", not errors, errors)
    printed = part.run([nodes.program, "--version"], {**os.environ, "VECHE_VECHE_ETCD_VERSION": "3.7.1"}).stdout
    part.check("`etcd --version` follows the setting", printed.startswith("etcd Version: 3.7.1\n"))


def check_metrics(part: Part, nodes: Nodes) -> None:
    """After the API server's restart, so that it is connected to every member."""
    metrics = [nodes.get(member, 2381, "/metrics").require() for member in nodes.members]
    timed = [total("\n".join(metrics), "etcd_server_request_duration_seconds_count", type=kind, success="true") for kind in ("Range", "Txn")]
    part.check("`etcd_server_request_duration_seconds` counts the API server's ranges and transactions", all(timed))
    connections = max(len(part.run([*nodes.network.enter(member.machine), "ss", "-Htn", "state", "established", "sport", "2379"]).require().splitlines())
                      for member in nodes.members)
    streams = sum(total(text, "etcd_debugging_mvcc_watch_stream_total") for text in metrics)
    part.report += [f"One API server without custom resources held {connections} connections to a member, and {streams:.0f} watch streams to all three.", ""]


def run(part: Part) -> None:
    part.report += [
        f"kubeadm {KUBERNETES} makes each node's certificates and static pod. Veche runs under the name `etcd` with those flags unchanged, each member in a "
        "network namespace and on an ext4 loop device of its own. Eight clients write through the API server throughout, "
        "each pausing 0.1 s between writes. A pause is the longest time without an acknowledged write.", ""]
    nodes = Nodes(part)
    first = nodes.add_node()
    nodes.init_phase(first, "etcd", "local").require()
    nodes.start(first)
    await_healthy(nodes)
    server = ApiServer(part, "apiserver", [first.client_url], f"--etcd-cafile={nodes.pki}/etcd/ca.crt", "--etcd-compaction-interval=30s",
                       f"--etcd-certfile={nodes.pki}/apiserver-etcd-client.crt", f"--etcd-keyfile={nodes.pki}/apiserver-etcd-client.key")
    server.start()
    publish_configuration(server)
    writers = Writers(server.client)
    writers.await_more()
    join(part, nodes, server)
    join(part, nodes, server)

    # The first member's flags still name a cluster of one, and the second's a cluster of two.
    lose_power(nodes)
    server.kill()
    for member in nodes.members:
        nodes.start(member)
    await_healthy(nodes)
    part.check("after a power failure of all nodes right after the joins, every member lists three voters",
               all(nodes.roles(member) == ["voter m1", "voter m2", "voter m3"] for member in nodes.members))
    faults.check_stored(part, "after the power failure", nodes, dict(writers.acknowledged))
    check_probes(part, nodes)

    server.stores = [member.client_url for member in nodes.members]
    server.start()
    writers.await_more()
    faults.inject(part, nodes, server, writers)
    writers.stop()
    faults.check_stored(part, "after all faults", nodes, writers.acknowledged)
    faults.check_clients(part, server, writers)
    lists.check(part, server.client)
    check_metrics(part, nodes)
    server.kill()
    check_version_setting(part, nodes)
    part.report_checks()
