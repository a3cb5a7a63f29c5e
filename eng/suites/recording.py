"""Clients that write down what they see of a cluster (bench/Veche.Recorder) while a script does something to it, and the judgement of it."""
import json, os, signal, subprocess

from harness import VECHE, require_built
from harness.programs import RECORDER

CLIENTS = 6


def busy_machine_seconds(quiet):
    """What a bound on a pause grants a busy machine, from the longest pause that it made without a fault. Capped, so that a slow build cannot excuse itself."""
    return min(5 * quiet, 3)


def needs_recorder():
    require_built()
    require_built(RECORDER, "bench/Veche.Recorder")


class Recording:
    """One history: begun with this object, ended by stop()."""

    def __init__(self, endpoints, prefix, history, seed):
        self.history, self.told, self.errors, self.once = history, {}, "", {}
        self.recorder = subprocess.Popen(
            ["dotnet", RECORDER, f"--endpoints={','.join(endpoints)}", f"--prefix={prefix}", f"--clients={CLIENTS}", f"--seed={seed}", f"--out={history}"],
            stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.recorder.stderr.readline()

    def stop(self):
        """Has everything read once more; what the clients counted is in `told` afterwards."""
        self.recorder.send_signal(signal.SIGTERM)
        try:
            out, self.errors = self.recorder.communicate(timeout=120)
        except subprocess.TimeoutExpired:
            self.recorder.kill()
            out, self.errors = self.recorder.communicate()
        self.told = json.loads(out.splitlines()[-1]) if out.strip() else {}

    def judge(self, checks, name, logs=None):
        """Two checks: all was read once more, and no acknowledged write is lost. A history that is judged wrong is kept where the logs are."""
        read = self.told and self.told["unread"] == 0 and self.told["ok"] > 0
        checks.that(f"{name}: everything could be read once more", read, json.dumps(self.told) if self.told else self.errors.strip()[-300:])
        verdict = subprocess.run([VECHE, "check", self.history, "--model", "cas-register", "--time-limit", "60"], capture_output=True, text=True)
        first = (verdict.stdout or verdict.stderr).strip()
        good = checks.that(f"{name}: no acknowledged write is lost, and what was seen is linearizable", verdict.returncode == 0, first if verdict.returncode else first.splitlines()[0])
        if not good and logs:
            kept = f"{logs}/{os.path.basename(self.history)}"
            os.replace(self.history, kept)
            self.history = kept

    def pauses(self, begun, ended):
        """Longest time in seconds without an acknowledged write, without an acknowledged read, and without any answer for one client. Notes what was written once."""
        writes, reads, by_process, invoked = [], [], {}, {}
        with open(self.history) as file:
            for line in file:
                event = json.loads(line)
                if event["type"] == "invoke":
                    invoked[event["process"]] = event
                    continue
                if event["type"] != "ok" or event["process"] == "last":
                    continue
                by_process.setdefault(event["process"], []).append(event["time"])
                (reads if event["f"] == "read" else writes).append(event["time"])
                if event["f"] == "write" and "/once/" in event["key"]:
                    self.once[event["key"]] = invoked[event["process"]]["value"]
        # The time from the begin to the first answer counts, and so does that from the last answer to the end.
        def pause(times):
            inside = [begun, *[t for t in sorted(times) if begun < t < ended], ended]
            return max(b - a for a, b in zip(inside, inside[1:])) / 1e9
        return pause(writes), pause(reads), max(map(pause, by_process.values()), default=float("inf"))
