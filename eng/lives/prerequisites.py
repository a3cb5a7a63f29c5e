"""What lives need on this machine: root, Debian's tools, and the program of an earlier release."""
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
BUILT_PROGRAM = "src/Veche.Cli/bin/Release/net10.0/veche"
OLD_RELEASE = "9ff70b2"
# Shared with eng/check-upgrade.
RELEASES = Path.home() / ".cache/veche-releases"
PACKAGES = {"ip": "iproute2", "strace": "strace", "mkfs.ext4": "e2fsprogs", "openssl": "openssl", "mount": "mount", "nsenter": "util-linux"}


def prepare_machine() -> None:
    if os.getuid() != 0:
        sys.exit("eng/chaos makes namespaces and loop devices, for which it must be root")
    if not os.path.exists("/dev/loop-control"):
        sys.exit("this machine has no loop devices (/dev/loop-control), which power loss needs; try: modprobe loop")
    if missing := [package for tool, package in PACKAGES.items() if not shutil.which(tool)]:
        print(f"installing {' '.join(missing)}", file=sys.stderr, flush=True)
        for arguments in (["update"], ["install", "-y", "--no-install-recommends", *missing]):
            subprocess.run(["apt-get", "-o", "DPkg::Lock::Timeout=600", "-qq", *arguments], check=True, stdout=subprocess.DEVNULL,
                           env={**os.environ, "DEBIAN_FRONTEND": "noninteractive"})


def build_release(commit: str) -> str:
    """The program as it was at a commit of this repository, built once."""
    release = RELEASES / commit
    if not (release / BUILT_PROGRAM).exists():
        sources = subprocess.run(["git", "-C", ROOT, "archive", commit], capture_output=True)
        if sources.returncode:
            sys.exit(f"this clone does not have commit {commit}; fetch the history (git fetch --unshallow), or give --old-binary")
        print(f"building the release of {commit}", file=sys.stderr, flush=True)
        RELEASES.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=RELEASES) as scratch:
            tree = Path(scratch, "tree")
            tree.mkdir()
            subprocess.run(["tar", "-x", "-C", tree], input=sources.stdout, check=True)
            subprocess.run(["dotnet", "build", "-c", "Release", tree / "src/Veche.Cli", "-v", "quiet", "-nologo"], check=True, stdout=sys.stderr)
            shutil.rmtree(release, ignore_errors=True)
            tree.rename(release)
    return str(release / BUILT_PROGRAM)
