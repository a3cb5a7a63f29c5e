"""Compiles etcd's integration tests with the Go files of this folder in place of the embedded server."""
import re
from pathlib import Path

from harness.debian_go import Tree, replace
from ..go_tests.runner import Test, store_process, tests_in, without_embedding

ROOT = "go.etcd.io/etcd/tests"
# The other packages test etcd's embedding and its v2 API, or hold examples.
PACKAGES = ["integration", *(f"integration/{name}" for name in (
    "clientv3", "clientv3/concurrency", "clientv3/connectivity", "clientv3/experimental/recipes", "clientv3/lease", "clientv3/naming", "clientv3/snapshot",
    "proxy/grpcproxy", "snapshot"))]
REPLACED_METHODS = r"(?ms)^func (\(m \*member\) (Launch|Close|Pause|Resume|WaitOK)|\(c \*cluster\) waitVersion)\(.*?^}"
EDITS = {
    "cluster.go": {
        "*etcdserver.EtcdServer": "*memberProcess; asked memberConfig",
        "m.Name = mcfg.name": "m.Name = mcfg.name; m.asked = mcfg",
        "Peer(other.s.ID())": "Peer(other.s.peerRelay)",
        "Peer(m.s.ID())": "Peer(m.s.peerRelay)",
        "func (m *member) Terminate(t testutil.TB) {": "func (m *member) Terminate(t testutil.TB) { m.kill()",
        "\treturn m.PeerURLs": "\tm.ID(); return m.PeerURLs",
        # In a flag, the name of a socket file must end in a number.
        "port = m.Name": 'port = "1" + strings.TrimPrefix(m.Name, "m")',
        # Processes that share a few cores miss an election timeout of 100 ms.
        "= 10 * time.Millisecond\n\trequestTimeout": "= 50 * time.Millisecond\n\trequestTimeout",
    },
    "bridge.go": {"b.dialer.Dial()": "b.dialWhenListening()"},
    "clientv3/kv_test.go": {"tickDuration  = 10": "tickDuration  = 50"},
    "clientv3/watch_test.go": {"tickDuration := 10": "tickDuration := 50"},
    # Three tests set themselves up twice.
    "testing.go": {'t.Fatal("already in test context. BeforeTest was likely already called")': "return"},
    # The member that was cut off gets the snapshot, whichever leads.
    "v3_watch_restore_test.go": {"clus.Members[(lead+1)%3]": "clus.Members[0]"},
    # The texts of the same refusal in v2 and in v3.
    "cluster_test.go": {'"has no leader"': '"unhealthy cluster"'},
    "hashkv_test.go": {"clus.Members[0].s}": "clus.Members[0].s.embedded()}"},
}


def without_unused_imports(source: str) -> str:
    code = re.sub(r"(?m)^\s*//.*", "", source.partition("\n)\n")[2])
    for line, alias, path in re.findall(r'(?m)^(\t(?:(\w+) )?"(\S+)")$', source):
        name = alias or re.sub(r"/v\d$", "", path).rpartition("/")[2]
        if not re.search(rf"\b{name}\.", code):
            source = source.replace(line, "", 1)
    return source


def adapted(name: str, source: str) -> str:
    for old, new in EDITS.get(name, {}).items():
        source = replace(source, old, new)
    if "/" not in name:
        source = re.sub(r"\bclient\.New(Keys|Members)API\(", "newThroughV3(", source)
    if name == "cluster.go":
        source = without_unused_imports(re.sub(REPLACED_METHODS, "", source))
    return without_embedding(re.sub(r't\.Skip\("Debian-.*"\)', "", source))


def tests(tree: Tree) -> list[Test]:
    return [test for package in PACKAGES for test in tests_in(tree, ROOT, package)]


def compile_tests(tree: Tree, chosen: list[Test]) -> None:
    suite = tree.sources / ROOT / "integration"
    changed = {path: adapted(str(path.relative_to(suite)), path.read_text()) for path in suite.rglob("*.go")}
    added = {suite / f"process_{path.name}": path.read_text() for path in Path(__file__).parent.glob("*.go")}
    tree.compile_tests(sorted({f"{ROOT}/{test.package}" for test in chosen}), changed | added | store_process(tree))
