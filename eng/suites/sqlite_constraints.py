"""The throughput of three processes with a state in SQLite when a tenth of the commands violate a constraint, beside that with none."""
import signal
import statistics

from suites.sqlite_ledger import Bank

CALLERS, ROUNDS, ROUND_SECONDS, WARM_UP_SECONDS, FAILING_PERCENT, MIN_RATIO = 64, 7, 1, 25, 10, 0.8


def rate(bank: Bank, member: int, failing_percent: int, seconds: int = ROUND_SECONDS) -> float:
    return float(bank.send([member], "POST", f"/load?callers={CALLERS}&seconds={seconds}&failingPercent={failing_percent}"))


def row(bank: Bank, leader: int, situation: str) -> str:
    rounds = [(rate(bank, leader, 0), rate(bank, leader, FAILING_PERCENT)) for _ in range(ROUNDS)]
    ratios = [failing / good for good, failing in rounds]
    ratio = statistics.median(ratios)
    bank.checks.that(f"{situation}: throughput stays above {MIN_RATIO:.0%}", ratio > MIN_RATIO, f"{ratio:.0%}")
    rates = " | ".join(f"{statistics.median(each):,.0f}" for each in zip(*rounds))
    return f"| {situation} | {rates} | {ratio:.2f} ({min(ratios):.2f}–{max(ratios):.2f}) |"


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
