"""The results of both stores as Markdown."""
from ..etcd_e2e.suite import Result
from ..etcd_e2e.verdict import Known, deviation


def table(results: dict[str, list[Result]], known: dict[str, list[Known]]) -> list[str]:
    """Both arguments are by store."""
    lines = ["| store | tests | passed | not passed, as listed | unexpected |", "|---|---:|---:|---:|---:|"]
    unexpected = []
    for store, ran in results.items():
        wrong = {result.name: how for result in ran if (how := deviation(result, known[store]))}
        passed = sum(result.outcome == "passed" and result.name not in wrong for result in ran)
        lines.append(f"| {store} | {len(ran)} | {passed} | {len(ran) - passed - len(wrong)} | {len(wrong)} |")
        unexpected += [f"- **Unexpected on {store}:** {name} {how[:200]}" for name, how in wrong.items()]
    return [*lines, "", *unexpected, ""] if unexpected else [*lines, ""]


def causes(known: list[Known]) -> list[str]:
    tests: dict[str, list[str]] = {}
    for entry in known:
        tests.setdefault(entry.reason, []).extend(entry.tests.split())
    return [f"- **{', '.join(names)}**: {reason}" for reason, names in tests.items()]
