"""Real runs, kept as one line of JSON each, so that a later model can be compared with them."""
import json
from collections.abc import Sequence
from dataclasses import asdict, dataclass
from pathlib import Path

from .cells import Cell
from .history import Outcome


@dataclass
class Record:
    cell: str
    run: int
    script: str
    version: str
    date: str
    # The machine's load average over one minute, at the end of the script.
    load: float
    # None when the run says nothing about the system; `unknown` has the cause then.
    outcome: Outcome | None
    unknown: str = ""


def read_records(file: Path) -> list[Record]:
    records = []
    for number, line in enumerate(file.read_text().splitlines() if file.exists() else [], 1):
        try:
            fields = json.loads(line)
            records.append(Record(**{**fields, "outcome": fields["outcome"] and Outcome(**fields["outcome"])}))
        except (ValueError, TypeError, KeyError) as error:
            raise SystemExit(f"{file}, line {number} is no record of a run ({error}); remove the line, or name another file") from None
    return records


def append_record(file: Path, record: Record) -> None:
    with file.open("a") as lines:
        lines.write(json.dumps(asdict(record)) + "\n")


def record_of(records: Sequence[Record], cell: Cell, run: int) -> Record | None:
    """The latest with this script."""
    return next((record for record in reversed(records) if (record.cell, record.run, record.script) == (cell.name, run, cell.scripts[run])), None)
