"""Makes system calls of a member fail or wait, with strace."""
import subprocess

DETACH_SECONDS = 3
SYNCS = "fsync,fdatasync,sync_file_range"
# Plain write is left out: it also serves pipes and the member's log output.
SPACE_TAKERS = "pwrite64,pwritev,fallocate,?rename,?renameat,renameat2"
# A prefix of a command whose syncs succeed and do nothing.
WITHOUT_SYNCS = ("strace", "-D", "-f", "--seccomp-bpf", "-o", "/dev/null", "-e", f"trace={SYNCS}", "-e", f"inject={SYNCS}:retval=0")


class Injection:
    """In force from the constructor's return until end(), or until the process exits. strace lists the calls in `log_file`."""

    def __init__(self, pid: int, calls: str, effect: str, log_file: str) -> None:
        command = ["strace", "-f", "-tt", "-y", "-A", "-o", log_file, "-p", str(pid), "-e", "signal=none", "-e", f"trace={calls}",
                   "-e", f"inject={calls}:{effect}"]
        self._strace = subprocess.Popen(command, stderr=subprocess.PIPE, text=True)
        assert self._strace.stderr
        self.greeting = self._strace.stderr.readline().strip()

    @property
    def is_attached(self) -> bool:
        return " attached" in self.greeting

    def end(self) -> None:
        self._strace.terminate()
        try:
            self._strace.communicate(timeout=DETACH_SECONDS)
        except subprocess.TimeoutExpired:
            # strace waits for ever to detach from a process whose threads are exiting.
            self.abort()

    def abort(self) -> None:
        """Leaves detaching to the kernel. strace itself would hold back the exit of a killed process until a delay is over."""
        self._strace.kill()
        self._strace.communicate()
