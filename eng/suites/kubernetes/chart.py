"""The Helm chart: what it refuses, what the API server says to its variants, and the life of a release."""
import base64
import json

from harness import ROOT
from . import hooks
from .part import Ended, Part, until
from .playground import CHART, CORE, MEMBERS, NAMESPACE, Playground, documented
from .tools import VERSIONS

# The last release whose chart has no autopilot.
RELEASED = "66587d5b"
# The last release whose chart has autopilot's file in a hook alone.
RELEASED_WITH_AUTOPILOT = "611dc824"
FIVE = [*MEMBERS, "veche-3", "veche-4"]
BAD_VALUES = {
    "replica=3": "replica",
    "replicas=0": "replicas",
    "persistence.size=10GB": "size",
    "archive.s3.url=bucket/folder": "url",
    "archive.s3.region=r": "archive.s3.url is missing",
    "archive.s3.url=s3://b,archive.existingClaim=c": "not both",
    "archive.encryptionKeySecret=k": "nothing would be archived",
    "tls.existingSecret=s,tls.certManager.issuerRef.name=i": "not both",
    "tls.enabled=false,tls.clientCertAuth=true": "need tls.enabled",
    "monitoring.prometheusRule.enabled=true": "would never fire",
    "settings.force-new-cluster=true": "unsafe",
    "generation=-1": "generation",
    "generation=1,autopilot.enabled=false": "generation needs autopilot",
    "settings.initial-cluster-state=new": "the chart sets this flag",
    "settings.veche-autopilot-size=5": "the chart sets this flag",
}
VARIANTS = {
    "the defaults": "replicas=3",
    "no autopilot": "autopilot.enabled=false",
    "cert-manager, S3, monitoring and a network policy":
        "tls.certManager.issuerRef.name=ca,archive.s3.url=s3://b/f,archive.s3.region=r,archive.s3.endpoint=https://s3.test,archive.s3.existingSecret=s,"
        "monitoring.podMonitor.enabled=true,monitoring.prometheusRule.enabled=true,monitoring.grafanaDashboard.enabled=true,monitoring.labels.release=p,"
        "networkPolicy.enabled=true,networkPolicy.clientsFrom[0].podSelector.matchLabels.a=b,networkPolicy.metricsFrom[0].podSelector.matchLabels.a=c,"
        "serviceAccount.annotations.a=b,service.annotations.a=b",
    "five members, a given Secret, placement and extra volumes":
        f"replicas=5,fullnameOverride={'n' * 52},tls.existingSecret=s,tls.existingSecretCommonName=cn,persistence.storageClass=fast,podAntiAffinity=preferred,"
        "updateStrategy=OnDelete,nodeSelector.a=b,tolerations[0].operator=Exists,priorityClassName=p,imagePullSecrets[0].name=r,podLabels.a=b,"
        "podAnnotations.a=b,resources.limits.memory=1Gi,extraEnv[0].name=A,extraEnv[0].value=b,extraVolumes[0].name=v,extraVolumes[0].configMap.name=c,"
        "extraVolumeMounts[0].name=v,extraVolumeMounts[0].mountPath=/v",
}
RELEASE = ("tls.clientCertAuth=true,archive.existingClaim=archive,archive.encryptionKeySecret=archive-key,archive.interval=1s,"
           "settings.quota-backend-bytes=8589934592,networkPolicy.enabled=true")


def define_operator_kinds(cluster: Playground) -> None:
    """Without their schemas: the API server checks only the metadata of these."""
    for group, kind in (("cert-manager.io", "Certificate"), ("monitoring.coreos.com", "PodMonitor"), ("monitoring.coreos.com", "PrometheusRule")):
        plural, schema = f"{kind.lower()}s", {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
        cluster.client.create("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", {"metadata": {"name": f"{plural}.{group}"}, "spec": {
            "group": group, "scope": "Namespaced", "names": {"plural": plural, "kind": kind},
            "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}]}})
        cluster.client.items(f"/apis/{group}/v1/{plural}")


def check_templates(part: Part, cluster: Playground) -> None:
    def template(values: str) -> Ended:
        return cluster.shell(f"helm template shop {CHART} --set '{values}'")

    part.succeeds("`helm lint --strict` passes", cluster.shell(f"helm lint --strict {CHART}"))
    accepted = [values for values, message in BAD_VALUES.items() if (ended := template(values)).ok or message not in ended.said.partition("Error:")[2]]
    part.check(f"{len(BAD_VALUES)} mistakes in values are refused with their cause", not accepted, " ".join(accepted))
    define_operator_kinds(cluster)
    cluster.shell("kubectl create priorityclass p --value=1").require()
    for name, values in VARIANTS.items():
        part.succeeds(f"a strict server-side dry run has no warning with: {name}", cluster.accepts(template(values).require()))
    rules = template("monitoring.podMonitor.enabled=true,monitoring.prometheusRule.enabled=true").require()
    job = f"veche/{NAMESPACE}/shop-veche"
    part.check("the alerts select only the job that the PodMonitor sets", f"replacement: {job} " in rules and f'job="{job}"' in rules and "job=~" not in rules)


def check_clients(part: Part, cluster: Playground) -> None:
    part.succeeds("`helm test` passes", cluster.shell("helm test veche"))
    for name, content in cluster.client.get(f"{CORE}/secrets/veche-client-tls")[1]["data"].items():
        with open(f"{part.home}/client-{name}", "wb") as file:
            file.write(base64.b64decode(content))
    get = [part.binary, "get", "greeting", "--print-value-only", f"--endpoints=https://veche.{NAMESPACE}.svc:2379", "--cacert=client-ca.crt"]
    with_certificate = part.run([*get, "--cert=client-tls.crt", "--key=client-tls.key", "--timeout=2m"])
    part.check("a client reads through the Service with the generated certificate, and not without", with_certificate.said == "hello" and not part.run(get).ok)


def check_upgrade(part: Part, cluster: Playground) -> None:
    def certificate() -> object:
        return cluster.client.get(f"{CORE}/secrets/veche-tls")[1]["data"]

    before = certificate()
    cluster.upgrade("settings.auto-compaction-retention=24h").require()
    cluster.shell("kubectl rollout status statefulset/veche").require()
    cluster.await_ready(MEMBERS)
    changed = all("--auto-compaction-retention=24h" in cluster.pods()[name]["spec"]["containers"][0]["args"] for name in MEMBERS)
    part.check("an upgrade replaces every pod, and keeps the data and the certificates",
               changed and cluster.has_greeting("veche-1") and certificate() == before)
    part.refuses("turning TLS off is refused", cluster.upgrade("tls.enabled=false,tls.clientCertAuth=false"), "tls.enabled cannot change")


def member_id(cluster: Playground, name: str) -> str | None:
    """Of a voter."""
    members = json.loads(cluster.veche("veche-0", "member list -o json").require())["members"]
    return next((str(member["id"]) for member in members if member.get("name") == name and not member.get("isLearner")), None)


def check_lost_volume(part: Part, cluster: Playground) -> None:
    others = ["veche-0", "veche-2"]
    before, old = cluster.runs(others), member_id(cluster, "veche-1")
    cluster.kubelet.crash("veche-1", loses_data=True)
    until("veche-1 to vote under a new id", lambda: member_id(cluster, "veche-1") not in (None, old), 1)
    cluster.await_ready(MEMBERS)
    part.check("a member that lost its volume is replaced under a new id, without a command and without restarting the others",
               cluster.voters() == MEMBERS and cluster.has_greeting("veche-1") and cluster.runs(others) == before)


def grow(cluster: Playground) -> None:
    cluster.follow(documented("Scale", 0))
    cluster.veche("veche-0", "autopilot wait --size=5").require()
    cluster.await_ready(FIVE)


def check_scaling(part: Part, cluster: Playground) -> None:
    before = cluster.runs(MEMBERS)
    grow(cluster)
    part.check("`replicas=5` makes five voters", cluster.voters() == FIVE and cluster.has_greeting("veche-4"))
    cluster.veche("veche-0", "autopilot pause").require()
    part.refuses("while autopilot is paused, lowering `replicas` does not complete", cluster.upgrade("replicas=3 --timeout=10s"), "pre-upgrade")
    part.check("no member loses its pod while autopilot is paused", set(FIVE) <= set(cluster.pods()) and cluster.voters() == FIVE)
    until("the hook's pod to run", lambda: cluster.client.get(f"{CORE}/pods/veche-shrink")[1]["status"]["phase"] == "Running")
    deleted = cluster.client.delete(f"{CORE}/pods/veche-shrink", {"dryRun": ["All"]})[1]
    part.check("the hook's pod is deleted at once, so a retry cannot mistake it for its own", deleted["metadata"]["deletionGracePeriodSeconds"] == 0)
    cluster.veche("veche-0", "autopilot resume").require()
    cluster.follow(documented("Scale", 1))
    part.check("`replicas=3` removes two members before their pods, and restarts no other", cluster.voters() == MEMBERS and cluster.runs(MEMBERS) == before)
    until("their pods to be gone", lambda: sorted(cluster.pods()) == MEMBERS)
    grow(cluster)
    part.check("removed members join again on their old volumes", cluster.voters() == FIVE and cluster.has_greeting("veche-3"))
    cluster.follow(documented("Scale", 1))
    until("their pods to be gone", lambda: sorted(cluster.pods()) == MEMBERS)


def check_users(part: Part, cluster: Playground) -> None:
    for command in ("user add root:secret", "user grant-role root root", "auth enable"):
        cluster.veche("veche-0", command).require()
    cluster.shell("kubectl create secret generic root --from-literal=user=root:secret").require()
    cluster.upgrade("test.userSecret=root").require()
    part.succeeds("with users, `helm test` passes as the user of `test.userSecret`", cluster.shell("helm test veche"))
    part.succeeds("the hooks' `veche autopilot wait` needs no user", cluster.veche("veche-0", "autopilot wait --size=3"))
    cluster.veche("veche-0", "auth disable --user=root:secret").require()


def check_degraded(part: Part, cluster: Playground) -> None:
    def may_evict() -> bool:
        eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "veche-2"}}
        return cluster.client.post(f"{CORE}/pods/veche-2/eviction?dryRun=All", eviction)[0] == 201

    def healthy() -> int:
        return int(cluster.client.get(f"/apis/policy/v1/namespaces/{NAMESPACE}/poddisruptionbudgets/veche")[1]["status"]["currentHealthy"])

    until("the disruption budget to allow an eviction", may_evict)
    cluster.kubelet.held.add("veche-1")
    cluster.kubelet.crash("veche-1", loses_data=False)
    cluster.await_ready(["veche-0", "veche-2"])
    until("the disruption budget to miss a pod", lambda: healthy() < 3)
    part.check("the disruption budget allows an eviction, but not while another member is down", not may_evict())
    part.refuses("an upgrade that restarts pods is refused while a member is down", cluster.upgrade("settings.log-level=debug"), "costs the majority")
    part.refuses("lowering `replicas` is refused while a member is down", cluster.upgrade("replicas=2"), "veche-1 would stay a member")
    uid = cluster.pods()["veche-2"]["metadata"]["uid"]
    cluster.upgrade("settings.log-level=debug,allowUpgradeWithoutSpareMember=true").require()
    replaced = until("the rolling update", lambda: (pod := cluster.pods().get("veche-2")) and pod["metadata"]["uid"] != uid)
    part.check("without that guard, Kubernetes does replace `veche-2` while `veche-1` is down", replaced)


def check_reinstall(part: Part, cluster: Playground) -> None:
    certificate = cluster.client.get(f"{CORE}/secrets/veche-tls")[1]["data"]
    cluster.shell("helm uninstall veche").require()
    until("the pods to be gone", lambda: not cluster.pods())
    cluster.kubelet.held.clear()
    cluster.shell(f"helm install veche {CHART} --set {RELEASE}").require()
    cluster.await_ready(MEMBERS)
    part.check("after `helm uninstall`, a new release finds the data and the certificates",
               cluster.has_greeting("veche-1") and cluster.client.get(f"{CORE}/secrets/veche-tls")[1]["data"] == certificate)
    verified = cluster.kubelet.exec("veche-0", ["backup", "verify", "/var/lib/veche-archive", "--key-file=/etc/veche/archive/key"])
    part.succeeds("`veche backup verify` finds the encrypted archive intact", verified)


def check_all_lost(part: Part, cluster: Playground) -> None:
    cluster.kubelet.held.update(MEMBERS)
    for name in MEMBERS:
        cluster.kubelet.crash(name, loses_data=True)
    cluster.kubelet.held.clear()
    until("each member to say why it waits", lambda: all("the settings say that one exists" in part.log_of(name) for name in MEMBERS))
    cluster.await_ready([])
    part.check("when all volumes are lost, no empty cluster is bootstrapped, and the log names the runbook",
               "runbooks" in part.log_of("veche-0").splitlines()[-1])
    part.check("those spares pass their startup and liveness probes", all(cluster.is_alive_and_not_ready(name) for name in MEMBERS))
    cluster.shell("helm uninstall veche").require()


def check_released(part: Part, cluster: Playground) -> None:
    pods = [f"old-veche-{number}" for number in range(3)]
    cluster.shell(f"mkdir released && git -C {ROOT} archive {RELEASED} deploy | tar -x -C released").require()
    cluster.shell(f"helm install old released/{CHART} --set tls.enabled=false").require()
    cluster.await_ready(pods)
    cluster.veche(pods[0], "put greeting hello").require()
    cluster.shell(f"helm upgrade old {CHART} --reuse-values && kubectl rollout status statefulset/old-veche").require()
    part.succeeds("a chart installation that lacks autopilot and TLS upgrades to autopilot", cluster.veche(pods[0], "autopilot wait --size=3"))
    cluster.await_ready(pods)
    cluster.shell(f"helm upgrade old {CHART} --reuse-values --set replicas=1").require()
    until("two pods to be gone", lambda: sorted(cluster.pods()) == pods[:1])
    part.check("the upgraded installation shrinks to one member, with its data", cluster.has_greeting(pods[0]) and cluster.veche(pods[0], "put a b").ok)


def check_released_with_autopilot(part: Part, cluster: Playground) -> None:
    roll_out = "kubectl rollout status statefulset/last-veche"
    cluster.shell(f"mkdir last && git -C {ROOT} archive {RELEASED_WITH_AUTOPILOT} deploy | tar -x -C last").require()
    # That chart's hook pods have no resources.
    cluster.shell("kubectl delete quota all").require()
    cluster.shell(f"helm install last last/{CHART} --set replicas=1").require()
    cluster.veche("last-veche-0", "put greeting hello").require()
    for command in (f"upgrade last {CHART} --reuse-values", "rollback last 1", "rollback last 2"):
        cluster.shell(f"helm {command} && {roll_out}").require()
        cluster.await_ready(["last-veche-0", "old-veche-0"])
    part.check("an installation of the first chart with autopilot upgrades, rolls back, and forward again", cluster.has_greeting("last-veche-0"))
    cluster.shell("helm uninstall last").require()


def check_manual(part: Part, cluster: Playground) -> None:
    def scale(replicas: int) -> Ended:
        return cluster.shell(f"helm upgrade solo {CHART} --reuse-values --set replicas={replicas}")

    cluster.shell(f"helm install solo {CHART} --set replicas=1,autopilot.enabled=false").require()
    cluster.await_ready(["old-veche-0", "solo-veche-0"])
    part.check("a second release, without autopilot, is a cluster of its own",
               cluster.veche("solo-veche-0", "put a b").ok and not cluster.has_greeting("solo-veche-0"))
    part.refuses("without autopilot, the chart refuses to add two members at once", scale(3), "one at a time")
    part.refuses("without autopilot, the chart adds no member until the cluster is recorded as formed", scale(2), "would not join")
    cluster.shell("kubectl create configmap solo-veche-formed --from-literal=initial-cluster-state=existing").require()
    cluster.veche("solo-veche-0", f"member add solo-veche-1 --learner --peer-urls https://solo-veche-1.solo-veche-peers.{NAMESPACE}.svc:2380").require()
    scale(2).require()
    cluster.veche("solo-veche-0", "member promote solo-veche-1").require()
    part.check("its rollback does not delete the pod of a voter", hooks.is_held_back(part, cluster, "solo 1", "solo-veche", "is still a member"))


def run(part: Part) -> None:
    part.report += [f"Helm {VERSIONS['kubernetes-helm']}, in the same setup as the manifest. The pods have only IPv6 addresses. The release has client "
                    "certificates and an encrypted archive on a shared volume, and its namespace has a resource quota. "
                    "No network policy is enforced, and neither cert-manager nor the Prometheus "
                    "Operator runs.", ""]
    cluster = Playground(part, ipv6_only=True)
    cluster.create_archive()
    check_templates(part, cluster)
    hooks.require_resources(cluster)
    cluster.follow([f"{line} --set {RELEASE}" for line in documented("The Helm chart")])
    cluster.check_formed()
    for check in (check_clients, check_upgrade, check_lost_volume, check_scaling, check_users, check_degraded, check_reinstall, check_all_lost,
                  check_released, check_released_with_autopilot, check_manual):
        check(part, cluster)
    part.report_checks()
