"""What a run showed, for people."""
import datetime, os, platform, re
from collections.abc import Callable
from itertools import groupby
from pathlib import Path

from harness.figures import write_section
from .reasons import KNOWN
from .suite import Result
from .verdict import known_for


def counts(results):
    return {kind: sum(result.outcome == kind for result in results) for kind in ("passed", "failed", "skipped")}


def row(who, results):
    count = counts(results)
    return f"| {who} | {len(results)} | {count['passed']} | {count['failed']} | {count['skipped']} |"


def table(results, text):
    cut = lambda said: said[:300].replace("|", "\\|")
    return ["| test | what it said |", "|---|---|", *[f"| {result.name} | {cut(text(result))} |" for result in results], ""]


def grouped(results: list[Result], reason_of: Callable[[Result], str]) -> list[str]:
    return [f"**{', '.join(result.name for result in tests)}**: {reason}\n" for reason, tests in groupby(sorted(results, key=reason_of), reason_of)]


def write(path, suite, subject, results, unexpected, beside, command, seconds):
    """The report; unexpected has what fails the run, by test, and beside what etcd made of some of the tests, or of all."""
    lines = [
        f"{suite.package}, {suite.chosen}, against {subject}."
        f" `eng/conformance/etcd-e2e --version {suite.name} --peer` runs the same against {suite.peer_name}.",
        "",
        f"`{command}` on {datetime.date.today().isoformat()}, {os.cpu_count()} cores, {platform.system()} {platform.release()}, in {seconds:.0f} s.",
        "",
        "| | run | passed | failed | skipped |",
        "|---|---|---|---|---|",
        row(subject, results),
        *([row(suite.peer_name, list(beside.values()))] if len(beside) == len(results) else []),
        "",
    ]
    failed_on_etcd = lambda name: name in beside and beside[name].outcome == "failed"
    reason_of = lambda result: known_for(result.name, KNOWN[suite.name]).reason
    wrong = [result for result in results if result.name in unexpected]
    excused = [result for result in results if result.outcome == "failed" and result.name not in unexpected]
    lines += ["### Unexpected results", "", *(table(wrong, lambda result: unexpected[result.name]) if wrong else ["None.", ""])]
    if turned := [it for it in results if it.outcome == "passed" and failed_on_etcd(it.name)]:
        lines += [f"### Passes here, fails on {suite.peer_name}", "", *table(turned, lambda result: beside[result.name].said)]
    if excused:
        lines += [f"### Known failures: {len(excused)}", ""]
        lines += grouped(excused, reason_of)
    if skipped := [result for result in results if result.outcome == "skipped"]:
        lines += ["### Skipped by the suite itself", "", *grouped(skipped, lambda result: result.said[:300])]
    write_section(Path(path), f"etcd {suite.name}", "\n".join(lines))
