"""Runs a command in network, mount and process namespaces of its own. Its processes, mounts, loop devices and addresses end with it."""
from .shell import run

# The command also ends when its caller is killed.
ISOLATED = ("setpriv", "--pdeathsig", "KILL", "unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc")


def private_directory() -> str:
    """An empty directory in memory that only this mount namespace sees."""
    run("mount", "-t", "tmpfs", "tmpfs", "/mnt")
    return "/mnt"
