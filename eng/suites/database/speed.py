"""Throughput beside plain SQLite, crowds of requests, and the pause when a member is killed."""
import concurrent.futures
import itertools
import statistics
import threading
import time

from .members import OK, Members, Site, running

ROUND_SECONDS, CROWD, CALLS_IN_A_CROWD = 1.0, 500, 3000


def load(members: Members, operation: str, callers: int, is_spread: bool) -> tuple[float, float]:
    """Operations a second, and all members' processor time for each in microseconds."""
    at = members.ids if is_spread else [members.leader()]
    before, deadline = members.cpu_seconds(), time.monotonic() + ROUND_SECONDS
    if is_spread and callers == 1:
        turns = itertools.takewhile(lambda _: time.monotonic() < deadline, itertools.cycle(at))
        done = in_time = len([members.call(member, "/run", operation=operation) for member in turns])
    else:
        with concurrent.futures.ThreadPoolExecutor(len(at)) as pool:
            counts = list(pool.map(
                lambda i: members.call(at[i], "/load", operation=operation, callers=(callers + i) // len(at), seconds=ROUND_SECONDS), range(len(at))))
        done, in_time = (sum(column) for column in zip(*counts))
    return in_time / ROUND_SECONDS, 1e6 * (members.cpu_seconds() - before) / max(done, 1)


def compare(stores: list[Members], rounds: int, operation: str, callers: int, is_spread: bool = False) -> None:
    """The stores take turns, so that a slow spell of the machine meets them all. The ratio is of the first two."""
    results = [[load(members, operation, callers, is_spread) for members in stores] for _ in range(rounds)]
    medians = [[statistics.median(column) for column in zip(*store)] for store in zip(*results)]
    cells = " | ".join(f"{rate:,.0f} ({cpu:,.0f})" for rate, cpu in medians)
    print(f"| {operation} | {callers}, {'spread' if is_spread else 'at the leader'} | {cells} | {medians[0][0] / max(medians[1][0], 1):.2f} |", flush=True)


def measure_throughput(site: Site, rounds: int) -> None:
    with running(site) as pages, running(site, "plain") as plain:
        site.checks.that("plain SQLite syncs each commit", plain.call(1, "/sql", sql="PRAGMA synchronous") == 2)
        for members, _, operation in itertools.product([pages, plain], range(3 * rounds), ["EfOrder", "EfOrder", "SqlOrder"]):
            load(members, operation, 4 * len(members.ids), is_spread=True)
        print("Operations a second (microseconds of processor time for each, at all members)")
        print("| operation | callers | replicated | plain | replicated / plain |\n|---|---|---|---|---|")
        for operation, callers, is_spread in itertools.product(["EfOrder", "SqlOrder"], [1, 64], [False, True]):
            compare([pages, plain], rounds, operation, callers, is_spread)
        for operation in ["StaleRead", "Read"]:
            compare([pages, plain], rounds, operation, 1)
        site.checks.that("no update is lost", pages.call(2, "/sql", sql="SELECT sum(Sold) = (SELECT count(*) FROM Orders) FROM Products"))


def longest_pause(times: list[float]) -> float:
    return max(later - earlier for earlier, later in itertools.pairwise(sorted(times)))


def crowd(members: Members, *operations: str) -> None:
    began = time.monotonic()
    with concurrent.futures.ThreadPoolExecutor(CROWD) as pool:
        together = threading.Barrier(CROWD)

        def client(number: int) -> list[tuple[int, float]]:
            operation = operations[number % len(operations)]
            together.wait()
            return [(members.ask(2, "/run", operation=operation)[0], time.monotonic()) for _ in range(CALLS_IN_A_CROWD // CROWD)]

        answers = [answer for each in pool.map(client, range(CROWD)) for answer in each]
    members.site.checks.that(f"{CROWD} concurrent requests of {' and '.join(operations)} succeed", all(status == OK for status, _ in answers),
                             f"{len(answers)} in {time.monotonic() - began:.1f} s; longest pause {longest_pause([began, *(at for _, at in answers)]):.2f} s")


def kill(members: Members, role: str) -> None:
    victim = members.leader() if role == "the leader" else 1 + members.leader() % 3
    answers: list[tuple[int, int, float]] = []
    over = threading.Event()

    def client(member: int) -> None:
        while not over.wait(0.005):
            status = members.ask(member, "/run", operation="Read")[0]
            answers.append((member, members.ask(member, "/run", operation="EfOrder")[0] if status == OK else status, time.monotonic()))

    with concurrent.futures.ThreadPoolExecutor(6) as pool:
        pool.map(client, 2 * members.ids)
        try:
            time.sleep(2)
            members.kill(victim)
            members.call(1 + victim % 3, "/run", operation="EfOrder")
            time.sleep(2)
            returned = time.monotonic()
            members.start(victim)
            members.eventually(victim, "/run", operation="EfOrder")
            time.sleep(1)
        finally:
            over.set()
    pauses = [longest_pause([returned, *(at for member, _, at in answers if member != victim and (at > returned) == later)]) for later in (False, True)]
    members.site.checks.that(f"no transaction at a survivor fails when {role} is killed", all(status == OK for at, status, _ in answers if at != victim),
                             f"longest pause {pauses[0]:.2f} s, and {pauses[1]:.2f} s at its return")


def measure_pauses(site: Site) -> None:
    with running(site) as members:
        # Calls that await and calls that block, together, come before the thread pool has grown.
        for operations in [["EfOrder"], ["EfOrder", "SqlOrder"], ["SqlOrder"], ["Read"]]:
            crowd(members, *operations)
        for role in 2 * ["the leader", "a follower"]:
            kill(members, role)
