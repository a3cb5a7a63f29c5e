"""Builds Kubernetes' tests of its storage layer from Debian's packages, once, and keeps them in a cache."""
import glob, os, re, shutil, subprocess

from harness import install, say
from harness.newer_debian import own_release
from .tools import CACHE

HERE = os.path.dirname(os.path.abspath(__file__))
PROGRAMS = f"{CACHE}/programs"
TREE = f"{CACHE}/go/src/k8s.io/kubernetes"
STORAGE = "staging/src/k8s.io/apiserver/pkg/storage"
# What the programs were made of: another list, and they are made again.
RECIPE = "kubernetes 1.20, reflect2 1.0.2, storage tests on a process, 1"
# Kubernetes 1.20 brings reflect2 1.0.1, which crashes on maps when Go 1.18 or later compiled it.
REFLECT2 = "golang-github-modern-go-reflect2-dev"


def go(*arguments, output=None):
    environment = {**os.environ, "GOPATH": f"{CACHE}/go", "GO111MODULE": "off", "GOFLAGS": "", "GOCACHE": f"{CACHE}/objects", "CGO_ENABLED": "0"}
    subprocess.run(["go", *arguments], cwd=TREE, env=environment, check=True)


def download():
    """Debian's source package, through apt directories of our own: the machine's lists stay as they are."""
    release = own_release(f"{CACHE}/apt")
    release.apt("the source of Kubernetes", "apt-get", "-qq", "source", "--download-only", "kubernetes", cwd=CACHE)
    release.apt(REFLECT2, "apt-get", "-qq", "download", REFLECT2, cwd=CACHE)


def unpack():
    part = f"{CACHE}/tree.part"
    shutil.rmtree(part, ignore_errors=True)
    os.makedirs(part)
    subprocess.run(["tar", "-xzf", glob.glob(f"{CACHE}/kubernetes_*.orig.tar.gz")[0], "--strip-components=1", "-C", part], check=True)
    subprocess.run(["dpkg", "-x", glob.glob(f"{CACHE}/{REFLECT2}_*.deb")[0], f"{CACHE}/reflect2"], check=True)
    shutil.rmtree(f"{part}/vendor/github.com/modern-go/reflect2")
    shutil.copytree(f"{CACHE}/reflect2/usr/share/gocode/src/github.com/modern-go/reflect2", f"{part}/vendor/github.com/modern-go/reflect2")
    # Kubernetes' tests start an etcd inside their own process; here they start the program that STORE_COMMAND names.
    os.makedirs(f"{part}/vendor/storeprocess")
    shutil.copy(f"{HERE}/cluster.go", f"{part}/vendor/storeprocess/")
    for path in [*glob.glob(f"{part}/{STORAGE}/etcd3/*_test.go"), f"{part}/{STORAGE}/etcd3/testing/test_server.go"]:
        with open(path) as file:
            text = file.read()
        with open(path, "w") as file:
            file.write(text.replace('"go.etcd.io/etcd/integration"', 'integration "storeprocess"'))
    os.makedirs(os.path.dirname(TREE), exist_ok=True)
    shutil.rmtree(TREE, ignore_errors=True)
    os.rename(part, TREE)


def programs():
    """Makes what is missing. What is kept afterwards are the programs and the tests' own folders; sources and objects go."""
    with open(f"{HERE}/cluster.go") as file:
        recipe = RECIPE + "\n" + file.read()
    if os.path.exists(f"{PROGRAMS}/recipe") and open(f"{PROGRAMS}/recipe").read() == recipe:
        return PROGRAMS
    install("golang-go", "openssl")
    os.makedirs(CACHE, exist_ok=True)
    shutil.rmtree(PROGRAMS, ignore_errors=True)
    say("Kubernetes: downloading its sources (34 MB)")
    download()
    say("Kubernetes: unpacking")
    unpack()
    os.makedirs(PROGRAMS)
    for number, (name, package) in enumerate((("etcd3", "etcd3"), ("cacher", "tests")), 1):
        say(f"Kubernetes: compiling its storage tests ({number} of 2)")
        go("test", "-c", "-tags", "providerless", "-o", f"{PROGRAMS}/{name}.test", f"./vendor/k8s.io/apiserver/pkg/storage/{package}")
        # The tests read files from their own folder.
        shutil.copytree(f"{TREE}/{STORAGE}/{package}", f"{PROGRAMS}/{name}.folder")
    version = os.path.basename(glob.glob(f"{CACHE}/kubernetes_*.orig.tar.gz")[0])
    with open(f"{PROGRAMS}/version", "w") as file:
        file.write(re.search(r"(\d+\.\d+\.\d+)(?=(\.orig|\+dfsg))", version).group(1))
    with open(f"{PROGRAMS}/recipe", "w") as file:
        file.write(recipe)
    for leftover in ("go", "objects", "apt", "reflect2", *map(os.path.basename, glob.glob(f"{CACHE}/kubernetes_*") + glob.glob(f"{CACHE}/*.deb"))):
        path = f"{CACHE}/{leftover}"
        shutil.rmtree(path, ignore_errors=True) if os.path.isdir(path) else os.path.exists(path) and os.remove(path)
    return PROGRAMS
