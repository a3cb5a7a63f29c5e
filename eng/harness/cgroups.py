"""Limits on memory and processor time, with cgroups v1 or v2. Each yields the prefix of a command that runs under the limit."""
import os
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager
from pathlib import Path

from .waiting import Stuck

CGROUPS = Path("/sys/fs/cgroup")
# Short, so that processes that have used up their quota wait for milliseconds and not for tenths of a second.
PERIOD_US = 10_000


def memory_limit(limit_bytes: int) -> AbstractContextManager[list[str]]:
    """On the processes' own memory and the cached pages of their files together."""
    return _cgroup("memory", {"memory.limit_in_bytes": limit_bytes}, {"memory.max": limit_bytes})


def cpu_limit(cores: float) -> AbstractContextManager[list[str]]:
    quota_us = int(cores * PERIOD_US)
    return _cgroup("cpu", {"cpu.cfs_period_us": PERIOD_US, "cpu.cfs_quota_us": quota_us}, {"cpu.max": f"{quota_us} {PERIOD_US}"})


@contextmanager
def _cgroup(controller: str, v1: dict[str, object], v2: dict[str, object]) -> Iterator[list[str]]:
    parent, settings = (CGROUPS / controller, v1) if (CGROUPS / controller).is_dir() else (CGROUPS, v2)
    if not (parent / "cgroup.procs").exists():
        raise Stuck(f"there is no {controller} cgroup here")
    group = parent / f"veche-{os.urandom(4).hex()}"
    group.mkdir()
    try:
        for name, value in settings.items():
            (group / name).write_text(str(value))
        yield ["sh", "-c", f'echo $$ >{group}/cgroup.procs && exec "$@"', "sh"]
    finally:
        group.rmdir()
