"""What the same work through the API server costs on a store."""
import os, threading, time

from .api import ApiServer, config_map
from .stores import running

SPACE = "/api/v1/namespaces/costs"
MAPS = f"{SPACE}/configmaps"


def each(count, threads, act):
    """The seconds that each of these took, done by so many threads."""
    numbers, latencies, lock = iter(range(count)), [], threading.Lock()

    def work():
        while True:
            with lock:
                number = next(numbers, None)
            if number is None:
                return
            started = time.monotonic()
            status = act(number)
            if status not in (200, 201):
                raise RuntimeError(f"answered with {status}")
            latencies.append(time.monotonic() - started)

    workers = [threading.Thread(target=work) for _ in range(threads)]
    for worker in workers:
        worker.start()
    for worker in workers:
        worker.join()
    if len(latencies) != count:
        raise RuntimeError(f"{count - len(latencies)} of {count} requests failed")
    return latencies


def measure(part, kind, store):
    """Name of the work -> requests a second, p50 and p99 in ms, processor time of the store for each in ms; and the store's memory in the end."""
    server = ApiServer(part, f"{kind}-apiserver", list(store.client.values()))
    server.start()
    client, rows = server.client, {}
    client.create("/api/v1/namespaces", {"metadata": {"name": "costs"}})
    work = [
        ("create, one at a time", 500, 1, lambda number: client.post(MAPS, config_map(f"a{number}", {"d": "x" * 300}))[0]),
        ("create, 16 at a time", 2000, 16, lambda number: client.post(MAPS, config_map(f"b{number}", {"d": "x" * 300}))[0]),
        ("patch, 8 at a time", 1000, 8, lambda number: client.patch(f"{MAPS}/a{number % 500}", {"data": {"n": str(number)}})[0]),
        ("get", 1000, 1, lambda number: client.send("GET", f"{MAPS}/a{number % 500}")[0]),
        ("list all", 10, 1, lambda number: client.send("GET", MAPS)[0]),
        ("delete, 8 at a time", 500, 8, lambda number: client.send("DELETE", f"{MAPS}/a{number}")[0]),
    ]
    for name, count, threads, act in work:
        before, started = spent(store), time.monotonic()
        latencies = sorted(each(count, threads, act))
        seconds, after = time.monotonic() - started, spent(store)
        rows[f"{name} ({count})"] = (count / seconds, 1000 * latencies[count // 2], 1000 * latencies[count * 99 // 100], 1000 * (after[0] - before[0]) / count)
    server.kill()
    return rows, spent(store)[1]


def used(process):
    """Seconds of processor time and MiB of resident memory of a process."""
    with open(f"/proc/{process.pid}/stat") as file:
        fields = file.read().rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK"), int(fields[21]) * os.sysconf("SC_PAGE_SIZE") / 2**20


def spent(store):
    return [sum(values) for values in zip(*(used(process) for process in store.processes.values()))]


def run(part):
    measured, memory = {}, {}
    for kind in ("etcd", "Veche"):
        with running(part, kind, 3) as store:
            measured[kind], memory[kind] = measure(part, kind, store)
        part.check(f"no request fails on {kind}", measured[kind])
    part.report += ["Three members without TLS, one run on each store, with ConfigMaps of 300 bytes. Cells are Veche / etcd. The API server takes most of "
                    "the time, and serves the list from its cache.", "",
                    "| through the API server (requests) | requests/s | p50, ms | p99, ms | CPU time of the store per request, ms |", "|---|---:|---:|---:|---:|"]
    for name, figures in measured["etcd"].items():
        part.report.append(f"| {name} | " + " | ".join(f"{b:.{digits}f} / {a:.{digits}f}" for a, b, digits in zip(figures, measured["Veche"][name], (0, 1, 1, 2))) + " |")
    part.report += ["", f"Resident memory of the three members in the end: {memory['Veche']:.0f} / {memory['etcd']:.0f} MiB."]
