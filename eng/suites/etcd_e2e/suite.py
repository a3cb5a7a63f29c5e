"""A compiled suite of etcd, and how one test of it is run."""
import dataclasses, os, re, shutil, subprocess, tempfile, time
from typing import Callable

TEST_SECONDS = 150
# What the test program says of itself while all is well, and what its servers say.
NOISE = re.compile(r"logger\.go|Changing working|Testing|Generating|Creating|Running|Submitting|Starting|Waiting|clos(ing|ed) test cluster|---")
# A server that did not say what was waited for: what it said instead tells more.
INSTEAD = re.compile(r"match not found\. Set EXPECT_DEBUG.*?last lines:")
HOME = re.compile(r"/\S*?/etcd-e2e-\w+/(?:bin/|e2e-\w+/(?:suite/)?)?")
# After its tests have passed, the test program looks once for goroutines of its own, and fails on one that is just ending. No setting turns that off.
LEFTOVERS = " goroutines running after all test(s)."
TROUBLE = re.compile(r"\bfail|error|expected|could not|timed out|want|unknown|not found|veche:", re.IGNORECASE)


@dataclasses.dataclass(frozen=True)
class Suite:
    name: str
    package: str
    program: str
    tests: str
    """What the names of its tests have in them."""
    chosen: str
    """The same, for people."""
    files: dict[str, str]
    """What its tests look for above the folder that they run in, and where it is."""
    fixtures: str
    tools: dict[str, str]
    peer: Callable[[], str]
    """Gets etcd itself."""
    peer_name: str

    def list(self):
        """The names of its tests, in its order."""
        with self.folder() as folder:
            command = [self.program, "-test.list", self.tests or "."]
            listed = subprocess.run(command, cwd=folder.tests, env=environment(), capture_output=True, text=True, check=True).stdout
        return [name for name in listed.split() if name.startswith("Test")]

    def folder(self, home=None):
        return Folder(self.files, home)


class Folder:
    """A folder for one test: some write files of the same name into the one they run in."""

    def __init__(self, files, home):
        self.path = tempfile.mkdtemp(prefix="e2e-", dir=home)
        self.tests = f"{self.path}/suite/tests/e2e"
        os.makedirs(self.tests)
        for name, target in files.items():
            os.makedirs(os.path.dirname(f"{self.path}/suite/{name}"), exist_ok=True)
            os.symlink(target, f"{self.path}/suite/{name}")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        shutil.rmtree(self.path, ignore_errors=True)


@dataclasses.dataclass(frozen=True)
class Result:
    name: str
    outcome: str
    """passed, failed or skipped."""
    said: str
    seconds: float
    errors: tuple[str, ...] = ()
    """Every error that a failed test reported, in it or in a subtest, and the panic that ended it."""
    passed_subtests: int = 0


def environment():
    """The tests start servers, which would take settings from here."""
    clean = {name: value for name, value in os.environ.items() if not name.startswith("ETCD") and not name.lower().endswith("_proxy")}
    # What the test program itself leaves running says nothing about the servers. This covers only 3.5's check after each test; see LEFTOVERS.
    return {**clean, "ETCD_TEST_NO_LEAK_DETECTION": "1"}


def run(suite, name, home, programs, logs):
    """One test in its own network and process tree: whatever it leaves behind ends with it."""
    started = time.monotonic()
    with suite.folder(home) as folder:
        # A job in the background ignores SIGINT, and so would the servers that the tests stop with it.
        command = ["unshare", "--net", "--pid", "--fork", "--kill-child", "--mount-proc",
                   "sh", "-c", 'ip link set lo up && exec env --default-signal=INT "$@"', "sh",
                   suite.program, "-test.v", f"-test.timeout={TEST_SECONDS}s", "-test.run", f"^{name}$",
                   f"-bin-dir={programs}", f"-cert-dir={folder.path}/suite/{suite.fixtures}"]
        settings = {**environment(), "TMPDIR": folder.path, "EXPECT_DEBUG": "1" if logs else ""}
        try:
            done = subprocess.run(command, cwd=folder.tests, env=settings, timeout=TEST_SECONDS + 30,
                                  stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
            output, code = done.stdout.decode(errors="replace"), done.returncode
        except subprocess.TimeoutExpired as expired:
            output, code = (expired.stdout or b"").decode(errors="replace") + "\nthe test did not end\n", -1
    if logs:
        with open(f"{logs}/{name}.log", "w") as log:
            log.write(output)
    code = 0 if LEFTOVERS in output else code
    outcome = "passed" if code == 0 and f"--- PASS: {name} " in output else "skipped" if code == 0 and f"--- SKIP: {name} " in output else "failed"
    return result_of(name, outcome, output, time.monotonic() - started)


def result_of(name, outcome, output, seconds):
    if outcome == "passed":
        return Result(name, outcome, "", seconds)
    errors, last = messages(output)
    return Result(name, outcome, errors[0] if errors else last, seconds, tuple(errors), output.count(f"--- PASS: {name}/"))


def messages(output):
    """The errors of a test, and the last thing it said: its messages begin with a file and a line, and go on in lines that are further in."""
    output = HOME.sub("", re.sub(r"\x1b(\[[?\d;]*[a-zA-Z]|=)", "", output))
    said = []
    for found in re.finditer(r" {4}((\w+\.go):\d+: .*(?:\n {8}.*)*)", output, re.MULTILINE):
        if not NOISE.match(found[2]) and not NOISE.match(text := found[1].split(": ", 1)[1]):
            text = text.split("Error:", 1)[-1] if "Error Trace:" in text else text
            said.append(" ".join(INSTEAD.sub("it said instead:", " ".join(re.split(r"\s(?:Test|Messages):\s", text)[0].split())).split()))
    panic = re.search(r"^panic: (.*)$|^(the test did not end)$", output, re.MULTILINE)
    return [*filter(TROUBLE.search, said), *([panic[0]] if panic else [])], said[-1] if said else " ".join(output.split()[-40:])
