"""Runs tools, starts and stops processes, and reports progress."""
import os
import shlex
import subprocess
import sys
from collections.abc import Collection, Sequence
from pathlib import Path

Process = subprocess.Popen[bytes]
ROOT = Path(__file__).resolve().parents[2]
# Where measurements keep their data. /tmp may be in memory.
SCRATCH = os.environ.get("VECHE_BENCH_DIR", "/var/tmp")


def say(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


def run(*command: str, stdin: str = "") -> str:
    """The output of a tool that has to succeed."""
    done = subprocess.run(command, input=stdin, capture_output=True, text=True)
    if done.returncode:
        raise RuntimeError(f"{' '.join(command)} exited with status {done.returncode}: {done.stderr.strip()}")
    return done.stdout


def spawn(command: Sequence[str], log_file: str, own_session: bool = False) -> Process:
    """Starts a process. Its command line and its output are appended to the log."""
    with open(log_file, "ab", buffering=0) as log:
        log.write(f"$ {shlex.join(command)}\n".encode())
        return subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=own_session)


def stop(processes: Collection[Process], seconds: float) -> list[int]:
    """Sends SIGTERM to all, then SIGKILL to each that has not exited in time. Returns the exit statuses."""
    for process in processes:
        process.terminate()
    for process in processes:
        try:
            process.wait(seconds)
        except subprocess.TimeoutExpired:
            process.kill()
    return [process.wait() for process in processes]
