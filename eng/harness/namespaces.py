"""Runs a script again in namespaces of its own, where all ports are free and nothing outside can be reached."""
import os
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable

from .installation import install
from .shell import run

# Prefixes of a command. With ISOLATED, its processes, mounts, loop devices and addresses end with it, and it ends when its caller is killed.
ISOLATED = ("setpriv", "--pdeathsig", "KILL", "unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc")
OWN_NETWORK = ("unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh")
# After ISOLATED. The shell stays as process 1 and reaps the orphans of killed servers: PostgreSQL takes a zombie for a live process.
INIT = ("bash", "-c", 'ip link set lo up && "$@"; exit $?', "bash")
THIS_SCRIPT = (sys.executable, *sys.orig_argv[1:])
_HOME, _INSIDE = "VECHE_ISOLATED_HOME", "VECHE_ISOLATED_NETWORK"


def isolate(prepare: Callable[[], object], parent: str | None = None) -> str:
    """Prepares, runs this script again as ISOLATED, and exits with its status. In that second run, returns an empty directory in `parent`."""
    if _HOME in os.environ:
        return os.environ[_HOME]
    name = os.path.basename(sys.argv[0])
    if os.getuid() != 0:
        sys.exit(f"{name} runs in namespaces of its own, for which it must be root")
    prepare()
    with tempfile.TemporaryDirectory(prefix=f"{name}-", dir=parent, ignore_cleanup_errors=True) as home:
        os.chmod(home, 0o755)
        sys.exit(_run_again((*ISOLATED, *INIT), {_HOME: home}))


def isolate_network(prepare: Callable[[], object]) -> None:
    """The same with only a network namespace. Without root, it prepares and returns in the machine's own network."""
    if _INSIDE not in os.environ:
        prepare()
        if os.getuid() == 0:
            sys.exit(_run_again(OWN_NETWORK, {_INSIDE: "1"}))


def _run_again(prefix: tuple[str, ...], environment: dict[str, str]) -> int:
    if not shutil.which("ip"):
        install("iproute2")
    return subprocess.call([*prefix, *THIS_SCRIPT], env=os.environ | environment)


def private_directory() -> str:
    """An empty directory in memory that only this mount namespace sees."""
    run("mount", "-t", "tmpfs", "tmpfs", "/mnt")
    return "/mnt"
