"""What Linux counts for a process, and what a page of results says about the machine."""
import datetime
import os
import platform
import re
import subprocess
from pathlib import Path

from .shell import Process


def counter(process: Process, file: str, name: str) -> int:
    """The number in the line `name: number` of a file in /proc/PID."""
    found = re.search(rf"^{name}:\s+(\d+)", Path(f"/proc/{process.pid}/{file}").read_text(), re.MULTILINE)
    if not found:
        raise ProcessLookupError(f"process {process.pid} has no {name}; it may have exited")
    return int(found[1])


def resident_mib(process: Process, kind: str = "VmRSS") -> float:
    """The kind VmHWM is the peak, and RssAnon leaves out mapped files."""
    return counter(process, "status", kind) / 1024


def disk_mib(path: str, apparent: bool = False) -> float:
    # A file may vanish meanwhile, which du reports and goes on.
    return int(subprocess.run(["du", "-sb" if apparent else "-sB1", path], capture_output=True, text=True).stdout.split()[0]) / (1 << 20)


def processor() -> str:
    found = re.search(r"^model name\s*: (.*)", Path("/proc/cpuinfo").read_text(), re.MULTILINE)
    return found[1] if found else platform.machine()


def date_and_machine() -> str:
    return f"{datetime.date.today()}, {processor()}, {os.cpu_count()} cores, {platform.release()}"


def write_section(page: Path, heading: str, text: str) -> None:
    """Replaces a section of the second level, or adds it at the end. The rest of the page stays."""
    sections = re.split(r"(?m)^(?=## )", page.read_text()) if page.exists() else []
    by_heading = {section.partition("\n")[0]: section for section in sections if section} | {f"## {heading}": f"## {heading}\n\n{text}"}
    page.write_text("\n\n".join(section.strip() for section in by_heading.values()) + "\n")


def version_of(*program: str) -> str:
    return subprocess.check_output([*program, "--version"], text=True).splitlines()[0]
