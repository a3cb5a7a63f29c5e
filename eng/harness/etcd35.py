"""etcd 3.5 of newer Debian releases, kept in a cache outside the repository."""
import os, shutil, tempfile
from collections.abc import Callable

from .installation import CACHE as CACHES, locked
from .newer_debian import release_with
from .shell import say

# Where the mirror has moved on, the newest 3.5 there is takes its place.
VERSION = "3.5.30-2"
CACHE = f"{CACHES}/veche-etcd-3.5"
FRESH = ".new-"


def kept(name: str, make: Callable[[str], str]) -> tuple[str, str]:
    """A folder of the cache, made when it is not there; and the version of etcd that is in it. What is of another version goes."""
    folder = f"{CACHE}/{name}-{VERSION}"
    with locked(CACHE):
        if not os.path.exists(folder):
            for old in os.listdir(CACHE):
                if old.startswith((f"{name}-", FRESH)):
                    shutil.rmtree(f"{CACHE}/{old}")
            fresh = tempfile.mkdtemp(prefix=FRESH, dir=CACHE)
            try:
                version = make(fresh)
                with open(f"{fresh}/version", "w") as file:
                    file.write(version)
                os.chmod(fresh, 0o755)
                os.rename(fresh, folder)
            finally:
                shutil.rmtree(fresh, ignore_errors=True)
        with open(f"{folder}/version") as file:
            return folder, file.read()


def programs() -> tuple[str, str]:
    """The folder with etcd, etcdctl and etcdutl, and their version."""
    def make(into):
        say("getting etcd 3.5 from Debian")
        release, version = release_with("etcd-server", VERSION, CACHE)
        release.unpack([f"etcd-server={version}", f"etcd-client={version}"], into)
        return version
    folder, version = kept("programs", make)
    return f"{folder}/usr/bin", version
