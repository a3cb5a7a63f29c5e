"""Prints comparisons, and writes them into the docs and into the marks of `veche lab`."""
import re
import statistics
from collections.abc import Collection, Mapping, Sequence
from pathlib import Path

import harness
from harness import ROOT
from .causes import causes_of
from .cells import Cell
from .comparison import DIFFERS, EQUAL, OPEN, OVERLOADED, SEVERITY, UNKNOWN, Comparison
from .records import Record, record_of

RECORDED = ROOT / "docs/results/laboratory-real.jsonl"
PAGE = ROOT / "docs/results/laboratory-real.md"
CELLS = ROOT / "docs/results/laboratory-real.tsv"
SYSTEMS = ROOT / "docs/results/laboratory-real-systems.tsv"
MARKS = ROOT / "src/Veche.Cli/Lab/CheckedRows.tsv"
# The faults of the columns of `veche lab`.
# The real leader's links do not lag before it dies, so these cells say nothing of the writes that the laboratory's own fault loses that way.
COLUMNS = {"dies": "leader dies without lag", "dark": "total power loss", "cut": "partition"}
WITHOUT_CAUSE = {
    OPEN: "The model shows an outcome in some of its runs that none of the real runs showed.",
    OVERLOADED: "The real system was slower, on an overloaded machine. These times neither confirm nor refute the model.",
    DIFFERS: "The cause is not known.",
}


def print_comparison(cell: Cell, comparison: Comparison, in_full: bool) -> None:
    print(f"{comparison.verdict:21} {cell.name}{f': {comparison.reason}' if comparison.reason else ''}")
    for aspect in comparison.aspects:
        if in_full or aspect.verdict != EQUAL:
            print(f"    {aspect.name}: model {aspect.model}; real {aspect.real}; {aspect.verdict}")


def print_sum(comparisons: Sequence[Comparison]) -> None:
    """Only an equal cell has passed, and a cell without a verdict has failed."""
    verdicts = [comparison.verdict for comparison in comparisons]
    print(_counts(verdicts))
    passed, failed = verdicts.count(EQUAL), verdicts.count(DIFFERS) + verdicts.count(UNKNOWN)
    harness.print_sum(passed, failed, len(verdicts) - passed - failed)


def marks(comparisons: Mapping[Cell, Comparison]) -> dict[str, str]:
    """For each row with a verdict in one of its columns: the faults under which it was checked, and those under which it is not equal."""
    found = {}
    for row in sorted({cell.row for cell in comparisons}):
        judged = {cell.fault: comparison for cell, comparison in comparisons.items() if cell.row == row and comparison.verdict != UNKNOWN}
        if faults := [name + _note(judged[fault]) for fault, name in COLUMNS.items() if fault in judged]:
            found[row] = f"checked: {', '.join(faults)}"
    return found


def _note(comparison: Comparison) -> str:
    return "" if comparison.verdict == EQUAL else " (but for a time)" if comparison.has_equal_answers else " (not equal)"


def write_docs(comparisons: Mapping[Cell, Comparison], records: Sequence[Record], row_names: Collection[str]) -> None:
    _write_tsv(MARKS, [[row, mark] for row, mark in marks(comparisons).items() if row in row_names])
    _write_tsv(SYSTEMS, _systems(comparisons, records))
    _write_tsv(CELLS, _cells(comparisons, records))
    summary = (f"{_counts([comparison.verdict for comparison in comparisons.values()])}. "
               f"In {sum(comparison.has_equal_answers for comparison in comparisons.values())} of them every answer but a time is equal.")
    text = PAGE.read_text()
    for name, lines in (("summary", [summary]), ("differences", _differences(comparisons))):
        text, count = re.subn(rf"(?s)(?<=<!-- {name} -->\n).*?(?=<!-- end -->)", lambda _: "\n".join(lines) + "\n", text, count=1)
        if not count:
            raise SystemExit(f"{PAGE} needs a part between <!-- {name} --> and <!-- end -->")
    PAGE.write_text(text)


def _counts(verdicts: Sequence[str]) -> str:
    return f"{len(verdicts)} cell{'s' * (len(verdicts) != 1)}: " + "; ".join(f"{verdicts.count(one)} {one}" for one in SEVERITY if one in verdicts)


def _write_tsv(file: Path, rows: Sequence[Sequence[str]]) -> None:
    file.write_text("".join("\t".join(row) + "\n" for row in rows))


def _loads(runs: Sequence[Record]) -> str:
    loads = [record.load for record in runs]
    return f"{statistics.median(loads):.0f} ({min(loads):.0f} to {max(loads):.0f})"


def _systems(comparisons: Mapping[Cell, Comparison], records: Sequence[Record]) -> list[list[str]]:
    rows = [["system", "real version", "cells", "equal", "real runs", "unknown runs, made again", "load average"]]
    for system in dict.fromkeys(cell.system for cell in comparisons):
        cells = {cell.name: comparison.verdict for cell, comparison in comparisons.items() if cell.system == system}
        if runs := [record for record in records if record.cell in cells]:
            rows.append([system, "; ".join(sorted({record.version.split("+")[0] for record in runs})), str(len(cells)),
                         str(list(cells.values()).count(EQUAL)), str(sum(bool(record.outcome) for record in runs)),
                         str(sum(not record.outcome for record in runs)), _loads(runs)])
    return rows


def _cells(comparisons: Mapping[Cell, Comparison], records: Sequence[Record]) -> list[list[str]]:
    def pair(comparison: Comparison, *names: str) -> str:
        aspect = next(filter(None, (comparison[name] for name in names)), None)
        return "" if aspect is None else aspect.model if aspect.model == aspect.real else f"{aspect.model} / {aspect.real}"

    def load(cell: Cell) -> str:
        runs = [record for run in range(len(cell.scripts)) if (record := record_of(records, cell, run))]
        return f"{statistics.median(record.load for record in runs):.0f}" if runs else ""

    rows = [["setting", "fault", "lost", "stale", "who writes", "failover, s", "load", "verdict"]]
    for cell, comparison in comparisons.items():
        writers = _writers(*(pair(comparison, f"{side} writes for", f"{side} writes") for side in ("old leader's side", "other side")))
        rows.append([cell.row, cell.fault, pair(comparison, "lost"), pair(comparison, "stale"), writers,
                     pair(comparison, "failover", "fails over").replace(" s (", " ("), load(cell), comparison.verdict])
    return rows


def _writers(old: str, others: str) -> str:
    """Names the sides that write, and says more of those that do not write to the end in every run."""
    if not old and not others:
        return ""
    sides = {"all": old} if old == others else {"others": others, "old side": old}
    return "; ".join(side if answer == "to the end" else f"{side}: {answer}" for side, answer in sides.items() if answer != "no") or "nobody"


def _differences(comparisons: Mapping[Cell, Comparison]) -> list[str]:
    """The table of cells has the failover times, so they are not repeated."""
    by_cause: dict[str, list[str]] = {}
    for cell, comparison in comparisons.items():
        for aspect in comparison.aspects:
            if aspect.verdict != EQUAL:
                by_cause.setdefault(WITHOUT_CAUSE.get(aspect.verdict) or causes_of(cell.name)[aspect.name], []).append(
                    f"`{cell.name}` ({aspect.name}{'' if aspect.name == 'failover' else f': {aspect.model} / {aspect.real}'})")
    return [f"- {', '.join(cells)}. {cause}" for cause, cells in by_cause.items()]
