"""The throughput of three processes with a state in SQLite when a tenth of the commands violate a constraint, beside that with none."""
import signal
import statistics

from suites.sqlite_ledger import Bank

CALLERS, ROUNDS, ROUND_SECONDS, WARM_UP_SECONDS, FAILING_PERCENT, MIN_RATIO = 64, 60, 0.2, 25, 10, 0.8


def rate(bank: Bank, member: int, failing_percent: int, seconds: float = ROUND_SECONDS) -> float:
    return float(bank.send([member], "POST", f"/load?callers={CALLERS}&seconds={seconds}&failingPercent={failing_percent}"))


def row(bank: Bank, leader: int, situation: str) -> str:
    """Short rounds take turns, so that a slow spell of the machine meets both kinds."""
    rounds = [(rate(bank, leader, 0), rate(bank, leader, FAILING_PERCENT)) for _ in range(ROUNDS)]
    good, failing = (statistics.mean(each) for each in zip(*rounds))
    bank.checks.that(f"{situation}: throughput stays above {MIN_RATIO:.0%}", failing > MIN_RATIO * good, f"{failing / good:.0%}")
    return f"| {situation} | {good:,.0f} | {failing:,.0f} | {failing / good:.2f} |"


def measure(bank: Bank) -> str:
    """Returns a table."""
    rows = ["| members | answers a second, none failing | a tenth failing | ratio |", "|---|---|---|---|"]
    try:
        for member in bank.members:
            bank.start(member)
        bank.send(bank.members, "POST", f"/accounts?first=1&last={bank.accounts}")
        rate(bank, int(bank.status(1)["leader"] or 1), FAILING_PERCENT, WARM_UP_SECONDS)
        leader = int(bank.status(1)["leader"])
        follower = 1 + leader % 3
        rows.append(row(bank, leader, "all healthy"))
        bank.processes[follower].send_signal(signal.SIGSTOP)
        rows.append(row(bank, leader, "one follower frozen"))
        bank.stop(follower)
        rows.append(row(bank, leader, "one follower dead"))
    finally:
        for member in list(bank.processes):
            bank.stop(member)
    return "\n".join(rows)
