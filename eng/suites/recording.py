"""Runs `veche drill record` while a script does something to a cluster."""
import json, shutil, signal, subprocess

from harness import VECHE


def busy_machine_seconds(quiet):
    """What a bound on a pause grants a busy machine, from the longest pause that it made without a fault. Capped, so that a slow build cannot excuse itself."""
    return min(5 * quiet, 3)


class Recording:
    """One history: begun with this object, ended by stop()."""

    def __init__(self, endpoints, prefix, directory, program=VECHE):
        self.directory, self.history, self.result, self.told, self.once = directory, f"{directory}/history.jsonl", {}, {}, {}
        self.drill = subprocess.Popen(
            [program, "drill", "record", f"--endpoints={','.join(endpoints)}", f"--prefix={prefix}", f"--out={directory}", "--rate=2000", "--duration=1h",
             "--keep-keys", "--timeout=30s", "--output=json"], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.errors = self.drill.stderr.readline()

    def stop(self):
        """Has everything read once more; what the clients counted is in `told` afterwards."""
        self.drill.send_signal(signal.SIGTERM)
        out, errors = self.drill.communicate()
        self.result, self.errors = json.loads(out or "{}"), self.errors + errors
        self.told = self.result.get("operations", {})

    def judge(self, checks, name, logs=None):
        """The caller knows whether its fault has happened. The report of a drill that fails is kept where the logs are."""
        unknowns = [cause for cause in self.result.get("unknowns", [self.errors[-300:]]) if "no fault was observed" not in cause]
        checks.that(f"{name}: everything could be checked", not unknowns, unknowns or json.dumps(self.told))
        anomalies = self.result.get("anomalies")
        if not checks.that(f"{name}: no write or event is lost, no locks overlap, and reads are linearizable", anomalies == [], anomalies) and logs:
            shutil.copytree(self.directory, f"{logs}/{self.directory.rpartition('/')[2]}", dirs_exist_ok=True)

    def pauses(self, begun, ended):
        """Longest time in seconds without an acknowledged write, without an acknowledged read, and without any answer for one client. Notes what was written once."""
        writes, reads, by_process, invoked = [], [], {}, {}
        with open(self.history) as file:
            for line in file:
                event = json.loads(line)
                if event["type"] == "invoke":
                    invoked[event["process"]] = event
                    continue
                if event["type"] != "ok":
                    continue
                if event["process"].startswith("client"):
                    by_process.setdefault(event["process"], []).append(event["time"])
                (reads if event["f"] == "read" else writes).append(event["time"])
                if event["f"] == "write" and "/once/" in event["key"]:
                    self.once[event["key"]] = invoked[event["process"]]["value"]
        # The time from the begin to the first answer counts, and so does that from the last answer to the end.
        def pause(times):
            inside = [begun, *[t for t in sorted(times) if begun < t < ended], ended]
            return max(b - a for a, b in zip(inside, inside[1:])) / 1e9
        return pause(writes), pause(reads), max(map(pause, by_process.values()), default=float("inf"))
