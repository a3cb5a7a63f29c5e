"""Measures the rows of deployed_rows.py on each store in turn, and writes their page."""
import os
import statistics
import sys
import time
from collections.abc import Mapping, Sequence
from pathlib import Path

from harness import say
from harness.api import Json
from harness.figures import date_and_machine, version_of, write_section

from .deployed_cluster import DeployedCluster, network
from .deployed_rows import CATCH_UP, DISTANT, Row

# By kind of store and name of row, one for each round.
Results = dict[tuple[str, str], list[Json]]
# A cluster has done what follows its start by then.
SETTLE_SECONDS = 8


def measure(home: str, programs: Mapping[str, Sequence[str]], rows: Sequence[Row], rounds: int, seconds: int, shrink: int) -> Results:
    results: Results = {}
    for links in dict.fromkeys(row.links for row in rows):
        with network(links) as sites:
            for number in range(rounds):
                for kind in list(programs)[::1 if number % 2 == 0 else -1]:
                    with DeployedCluster(home, programs[kind], sites) as cluster:
                        time.sleep(0 if links else SETTLE_SECONDS / shrink)
                        for row in (row for row in rows if row.links == links):
                            say(f"round {number + 1} of {rounds}: {kind}, {row.name}")
                            results.setdefault((kind, row.name), []).append(measure_row(cluster, row, seconds, shrink))
    return results


def measure_row(cluster: DeployedCluster, row: Row, seconds: int, shrink: int) -> Json:
    leader, term = cluster.leader_and_term()
    found = cluster.catch_up(leader, shrink) if row.workload == CATCH_UP else cluster.load(row, leader, seconds, shrink)
    if found["Errors"]:
        say(f"{found['Errors']} errors, the last: {found['LastError']}")
    return found | {"Elections": cluster.leader_and_term()[1] - term, "Load": os.getloadavg()[0]}


def table(results: Results, rows: Sequence[Row], columns: Mapping[str, tuple[str, float]]) -> str:
    """`columns` has for each title the client's name of a figure, and its unit."""
    kinds = [kind for kind in ("veche", "etcd") if (kind, rows[0].name) in results]

    def cell(row: Row, figure: str, unit: float) -> str:
        medians = [statistics.median(one[figure] for one in results[kind, row.name]) / unit for kind in kinds]
        if not all(medians) or (row.workload == "idle" and figure != "CpuUs"):
            return ""
        shown = " / ".join(f"{median:,.{0 if median >= 100 else 2}f}" for median in medians)
        return f"{shown} = {medians[0] / medians[1]:.2f}" if len(kinds) == 2 else shown

    lines = [["row", *columns], ["---"] * (len(columns) + 1)]
    lines += [[f"`{row.name}`", *(cell(row, *column) for column in columns.values())] for row in rows]
    return "".join(f"| {' | '.join(line)} |\n" for line in lines)


def incidents(results: Results) -> str:
    """The errors and elections of all rounds, for each row that had any."""
    found = [f"- `{name}` on {kind}: {figure.lower()} {total:,}\n" for (kind, name), rounds in results.items() for figure in ("Errors", "Elections")
             if (total := sum(one[figure] for one in rounds))]
    return "".join(found) or "There were no errors or elections.\n"


def tables(results: Results, rows: Sequence[Row]) -> str:
    near, far = [row for row in rows if not row.links], [row for row in rows if row.links]
    usual: dict[str, tuple[str, float]] = {"CPU µs": ("CpuUs", 1), "per second": ("PerSecond", 1)}
    parts = []
    if near:
        parts += ["**One network.** The client calls all three members.\n", table(results, near, usual | {"p50 ms": ("P50Ms", 1), "p99 ms": ("P99Ms", 1)})]
    if far:
        parts += [f"**Three sites,** {DISTANT.round_trip_ms} ms apart by round trip, with {DISTANT.megabits} Mbit/s. The client calls the member at its own "
                  "site, a follower unless the row says `leader`. Latencies are in round trips, and the rate of catching up is in MB.\n",
                  table(results, far, usual | {"p50": ("P50Ms", DISTANT.round_trip_ms), "p99": ("P99Ms", DISTANT.round_trip_ms)})]
    return "\n".join([*parts, incidents(results)])


def write_page(page: Path, results: Results, rows: Sequence[Row], etcd: Sequence[str] | None, rounds: int, seconds: int) -> None:
    loads = [one["Load"] for many in results.values() for one in many]
    others = [row for row in rows if row.workload not in ("put", "get") or (row.links and row.links.loss_percent)]
    requests = "".join(f"- `{row.name}`: {row.request}\n" for row in others)
    write_section(page, "As deployed", f"""Default settings and a quota of 8 GiB. Clients and peers use mutual TLS with RSA keys of 2,048 bits.

- {date_and_machine()}, {version_of(*etcd) if etcd else "no etcd"}
- `eng/bench-vs-etcd {" ".join(sys.argv[1:])}`
- {"One round" if rounds == 1 else f"Medians of {rounds} rounds"} of {seconds} s. \
The load average was {min(loads):.1f} to {max(loads):.1f}.

{tables(results, rows)}
`put` writes 256 B, and `get` reads one key linearizably. Their number is the calls in flight, or with `/s` the rate. In the other rows, one request is:
{requests}""")
