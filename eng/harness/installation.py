"""Other people's programs: Debian's packages on the machine, and conda-forge's in the user's cache."""
import fcntl
import os
import shutil
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from .shell import ROOT, say

CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache")


def install(*packages: str) -> None:
    """Those of Debian's packages that are missing."""
    if packages and (status := subprocess.call([ROOT / "eng/install", *packages])):
        sys.exit(status)


@contextmanager
def locked(folder: str | Path) -> Iterator[None]:
    """Creates a folder of the cache. Another script that wants to fill it waits, and finds it full."""
    os.makedirs(folder, exist_ok=True)
    with open(f"{folder}/.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def conda_environment(prefix: Path, *packages: str) -> Path:
    """Installs the packages into the prefix, once. Returns the folder with their programs."""
    with locked(prefix.parent):
        if not (prefix / "complete").exists():
            if not shutil.which("micromamba"):
                sys.exit(f"micromamba is not on the PATH; it installs {' '.join(packages)} from conda-forge: https://mamba.readthedocs.io")
            say(f"installing {' '.join(packages)} into {prefix}")
            shutil.rmtree(prefix, ignore_errors=True)
            subprocess.run(["micromamba", "create", "--quiet", "--yes", "--prefix", prefix, "--channel", "conda-forge", *packages], check=True)
            (prefix / "complete").touch()
    return prefix / "bin"
