"""Go and the sources of etcd and Kubernetes from a newer Debian release, and programs compiled with them."""
import json
import os
import shutil
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path

from . import etcd35
from .newer_debian import release_with
from .shell import say

KUBERNETES = "golang-k8s-apiserver-dev"
PACKAGES = ["golang-go", "golang-etcd-server-dev", KUBERNETES, "golang-github-stretchr-testify-dev"]
# Debian's dependencies lead to the SDKs of two clouds. They are large, and no test imports them.
WANTED = r"golang-(?!github-aws-|google-api-|google-cloud-dev)(.*-dev|([\d.]+-)?(go|src))"


@dataclass(frozen=True)
class Tree:
    home: Path
    etcd_version: str

    @property
    def sources(self) -> Path:
        return self.home / "usr/share/gocode/src"

    @property
    def kubernetes_version(self) -> str:
        return (self.home / KUBERNETES).read_text()

    def program(self, package: str) -> Path:
        return self.home / "tests" / f"{package.replace('/', '-')}.test"

    def compile_tests(self, packages: list[str], changed: dict[Path, str]) -> None:
        """The compiler sees the changed and new files in place of Debian's, which stay as they are. Go's cache makes a second run cheap."""
        with tempfile.TemporaryDirectory() as scratch:
            replaced = {}
            for number, (path, text) in enumerate(changed.items()):
                replaced[str(path)] = f"{scratch}/{number}.go"
                Path(replaced[str(path)]).write_text(text)
            Path(scratch, "overlay").write_text(json.dumps({"Replace": replaced}))
            for package in packages:
                say(f"compiling the tests of {package}")
                # Inlining and debug information only make the build longer.
                self._go(self.sources / package, "test", "-c", "-vet=off", "-gcflags=all=-l -dwarf=false", "-ldflags=-s -w", f"-overlay={scratch}/overlay",
                         "-o", str(self.program(package)), ".")

    def compile_program(self, folder: Path, program: Path) -> None:
        """Of a folder outside this tree, which may import its packages."""
        say(f"compiling {folder.name}")
        # Only code in GOPATH may leave the major version out of an import's folder, and only beside a go.mod.
        copy = self.sources / "veche" / folder.name
        shutil.rmtree(copy, ignore_errors=True)
        shutil.copytree(folder, copy)
        (copy / "go.mod").write_text(f"module veche/{folder.name}\n")
        self._go(copy, "build", "-o", str(program), ".")

    def _go(self, folder: Path, *arguments: str) -> None:
        [go] = self.home.glob("usr/lib/go-*.*")
        environment = {"PATH": os.environ["PATH"], "HOME": str(self.home), "GOROOT": str(go), "GOPATH": str(self.sources.parent),
                       "GO111MODULE": "off", "GOPROXY": "off", "GOTOOLCHAIN": "local", "CGO_ENABLED": "0", "GOGC": "400"}
        if subprocess.call([f"{go}/bin/go", *arguments], cwd=folder, env=environment):
            sys.exit(f"{folder} does not compile")


def replace(text: str, old: str, new: str) -> str:
    """Stops when Debian's sources have moved on: an edit that missed could leave a test on its embedded etcd."""
    if old not in text:
        sys.exit(f"Debian's sources no longer have this text, which is to be replaced: {old}")
    return text.replace(old, new)


def tree() -> Tree:
    """Downloads it once."""
    def make(into: str) -> str:
        say("getting Go and the sources of etcd and Kubernetes from Debian")
        release, version = release_with("golang-etcd-server-dev", etcd35.VERSION, etcd35.CACHE)
        release.unpack(release.needed_by(PACKAGES, WANTED), into)
        Path(into, KUBERNETES).write_text(release.versions(KUBERNETES)[0])
        return str(version)
    folder, version = etcd35.kept("go", make)
    return Tree(Path(folder), version)
