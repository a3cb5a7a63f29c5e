"""The suite of etcd 3.4, which Debian 12 has: its packages are installed."""
import os, shutil, subprocess

from harness import CACHE, install, say
from .suite import Suite

GOPATH = "/usr/share/gocode"
SOURCES = f"{GOPATH}/src/go.etcd.io/etcd"


def prepare():
    install("golang-go", "golang-etcd-server-dev", "etcd-client", "curl")
    version = subprocess.run(["dpkg-query", "-W", "-f", "${Version}", "golang-etcd-server-dev"], capture_output=True, text=True, check=True).stdout
    return Suite(name="3.4", package=f"Debian's golang-etcd-server-dev {version}", program=build(version),
                 tests="V3", chosen="every test whose name contains V3, unchanged",
                 files={"integration/fixtures": f"{SOURCES}/integration/fixtures"}, fixtures="integration/fixtures",
                 tools={"etcdctl": shutil.which("etcdctl")}, peer=peer, peer_name="Debian's etcd")


def peer():
    install("etcd-server")
    return shutil.which("etcd")


def build(version):
    """The suite as one program, kept until Debian's package changes."""
    home = CACHE / "veche-etcd-e2e"
    os.makedirs(home, exist_ok=True)
    program = f"{home}/e2e-{version}.test"
    if not os.path.exists(program):
        say("building etcd's end-to-end suite (a minute or two)")
        environment = {**os.environ, "GO111MODULE": "off", "GOPATH": GOPATH, "GOFLAGS": "", "GOCACHE": f"{home}/go"}
        subprocess.run(["go", "test", "-c", "-o", program + ".new", "go.etcd.io/etcd/tests/e2e"], cwd=GOPATH + "/src", env=environment, check=True)
        os.rename(program + ".new", program)
    return program
