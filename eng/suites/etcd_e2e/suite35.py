"""The suite of etcd 3.5, from newer Debian releases: compiled once, with their Go, beside the system."""
import glob, os, re, shutil, subprocess, sys

from harness import etcd35, install, say
from harness.newer_debian import release_with
from .suite import Suite

# What the suite imports. Debian's package depends on four times as many, which are taken when the list is no longer true.
PACKAGES = f"{os.path.dirname(os.path.abspath(__file__))}/suite35.packages"


def prepare():
    install("curl", "iproute2")
    folder, version = etcd35.kept("suite", make)
    programs, _ = etcd35.programs()
    return Suite(name="3.5", package=f"Debian's golang-etcd-server-dev {version}", program=f"{folder}/e2e.test",
                 tests="", chosen="every test, with those that Debian switches off",
                 files={"tests/fixtures": f"{folder}/fixtures", "etcd.conf.yml.sample": f"{folder}/etcd.conf.yml.sample"}, fixtures="tests/fixtures",
                 tools={name: f"{programs}/{name}" for name in ("etcdctl", "etcdutl")}, peer=lambda: f"{programs}/etcd", peer_name=f"etcd {version}")


def make(into):
    """Puts the program and the files it reads into a folder, and gives the version."""
    say("getting the suite of etcd 3.5 and what it is built with from Debian")
    release, version = release_with("golang-etcd-server-dev", etcd35.VERSION, etcd35.CACHE)
    work = f"{into}/work"
    with open(PACKAGES) as names:
        release.unpack([f"golang-etcd-server-dev={version}", *names.read().split(), *release.needed_by(["golang-go"], r"golang-([\d.]+-)?(go|src)")], work)
    sources = f"{work}/usr/share/gocode/src/go.etcd.io/etcd"
    say("building it (a few minutes)")
    switch_on(f"{sources}/tests/e2e")
    if "cannot find package" in (said := compile_suite(work, sources, f"{into}/e2e.test")):
        say("it needs more than it did; getting all that Debian names")
        release.unpack(release.needed_by(["golang-etcd-server-dev", "golang-github-stretchr-testify-dev"], "golang-.*-dev"), work)
        switch_on(f"{sources}/tests/e2e")
        said = compile_suite(work, sources, f"{into}/e2e.test")
    if not os.path.exists(f"{into}/e2e.test"):
        sys.exit(f"the suite of etcd {version} does not compile:\n{said}")
    release.unpack_source("etcd", version, "etcd.conf.yml.sample", into)
    shutil.copytree(f"{sources}/tests/fixtures", f"{into}/fixtures")
    shutil.rmtree(work)
    return version


def switch_on(folder):
    """Debian skips what its own build of etcd or of curl does not pass."""
    for path in glob.glob(f"{folder}/*.go"):
        with open(path) as file:
            text = file.read()
        # Where it skips instead of failing, it fails again.
        changed = re.sub(r't\.Log\(err\)\s+t\.Skip\("Debian-[^"\n]*"\)', "t.Fatal(err)", text)
        changed = re.sub(r'\n[ \t]*t\.Skip\("Debian-[^"\n]*"\)', "", changed)
        if changed != text:
            with open(path, "w") as file:
                file.write(changed)


def compile_suite(work, sources, program):
    """What the compiler said."""
    [go] = glob.glob(f"{work}/usr/lib/go-*.*")
    environment = {"PATH": os.environ["PATH"], "HOME": work, "GOROOT": go, "GOPATH": f"{work}/usr/share/gocode", "GOCACHE": f"{work}/cache",
                   "GO111MODULE": "off", "GOPROXY": "off", "GOTOOLCHAIN": "local", "CGO_ENABLED": "0"}
    return subprocess.run([f"{go}/bin/go", "test", "-c", "-trimpath", "-ldflags=-s -w", "-o", program, "."], cwd=f"{sources}/tests/e2e", env=environment,
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True).stdout
