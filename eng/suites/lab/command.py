"""Runs the laboratory's models and the real systems under the same settings and faults, and compares what their clients see.

    eng/conformance/lab [--only PATTERN] [--results FILE] [--jobs 3]      the planned cells; about two hours with three jobs
    eng/conformance/lab SYSTEM --script FILE [--set NAME=VALUE]...        a script of your own, in the format of `veche lab run`
    eng/conformance/lab --recorded [--write-docs]                         today's models beside the recorded real runs; needs no root

SYSTEM is raft (etcd), veche, consul, zookeeper, mongodb, postgresql (with Patroni), redis (with Sentinel) or redis-cluster. Real runs need root: each
has three machines as network namespaces, with disks on loop devices, and reaches nothing else. Missing systems are installed from Debian, and with
micromamba from conda-forge. Build first: dotnet build -c Release src/Veche.Cli. docs/results/laboratory-real.md has the method.

The last line is the sum. Exit status: 0 no cell differs without a cause; 1 one does; 2 invalid or impossible input; 3 a run is unknown.
"""
import argparse
import os
import re
import statistics
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor, as_completed
from pathlib import Path

from harness import ROOT, VECHE, say
from .causes import causes_of
from .cells import Cell, planned_cells
from .comparison import DIFFERS, UNKNOWN, Comparison, compare
from .history import Outcome
from .isolated import Job, run_isolated
from .model import ModelRefuses, defaults, row_names, run_model
from .pages import RECORDED, print_comparison, print_sum, write_docs
from .records import Record, append_record, read_records, record_of
from .script import Unsupported, read_script
from .systems import DRIVERS, check_possible, prepare

MAX_SCRIPT_BYTES = 1 << 20


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("system", nargs="?", choices=DRIVERS, metavar="SYSTEM")
    parser.add_argument("--script", type=Path, metavar="FILE")
    parser.add_argument("--set", action="append", default=[], metavar="NAME=VALUE")
    parser.add_argument("--only", default="", metavar="PATTERN", help="the cells whose name matches this regular expression, such as '^redis.*: cut'")
    parser.add_argument("--runs", type=int, default=3, choices=range(1, 31), metavar="N", help="real runs of each cell (default: 3)")
    parser.add_argument("--jobs", type=int, default=3, choices=range(1, 17), metavar="N", help="real runs at a time (default: 3)")
    parser.add_argument("--results", type=Path, metavar="FILE", help="appends each real run to this file, and leaves out those that have an outcome there")
    parser.add_argument("--logs", type=Path, metavar="DIR", help="keeps each run's steps, writes and server logs")
    parser.add_argument("--recorded", action="store_true", help=f"starts no real system; the runs are those of --results or {RECORDED.relative_to(ROOT)}")
    parser.add_argument("--write-docs", action="store_true", help="with --recorded: rewrites the published results and the marks of `veche lab`")
    parser.add_argument("--binary", default=VECHE, type=os.path.abspath, metavar="PROGRAM")
    options = parser.parse_args()
    if bool(options.system) != bool(options.script) or (options.set and not options.system):
        parser.error("SYSTEM, --script and --set belong together; choose among the planned cells with --only")
    if options.write_docs and (not options.recorded or options.only or options.system or options.results):
        parser.error("--write-docs goes with --recorded alone")
    if not os.access(options.binary, os.X_OK):
        parser.error(f"{options.binary} is not there; build first: dotnet build -c Release src/Veche.Cli")
    if not options.recorded and (os.getuid() != 0 or not os.path.exists("/dev/loop-control")):
        parser.error("real runs need root and loop devices; --recorded needs neither")
    return options


def chosen_cells(options: argparse.Namespace) -> list[Cell]:
    if not options.system:
        try:
            cells = [cell for cell in planned_cells(options.runs) if re.search(options.only, cell.name)]
        except re.error as error:
            raise Unsupported(f"--only is no regular expression: {error}") from None
        if not cells:
            raise Unsupported(f"no cell matches '{options.only}'; a name is such as 'mongodb w=1: cut'")
        return cells
    try:
        if options.script.stat().st_size > MAX_SCRIPT_BYTES:
            raise Unsupported(f"{options.script} is larger than {MAX_SCRIPT_BYTES} bytes")
        text = options.script.read_text(encoding="utf-8-sig")
    except (OSError, ValueError) as error:
        raise Unsupported(f"cannot read {options.script}: {error}") from None
    run_model(options.binary, options.system, options.set, str(options.script), text)
    if not (script := read_script(str(options.script), text)).has_pace:
        # Otherwise the model's clients would hurry around each step, and the real ones would not.
        text += f"\nclients every {script.pace}s"
    return [Cell(options.system, tuple(options.set), str(options.script), (text,) * options.runs)]


def run_models(program: str, cell: Cell) -> tuple[dict[str, str], list[Outcome]]:
    """All settings of the cell, and the model's outcomes."""
    runs = [run_model(program, cell.system, cell.settings, cell.fault, script) for script in dict.fromkeys(cell.scripts)]
    settings = defaults(program)[cell.system] | runs[0][0]
    check_possible(cell.system, runs[0][0], settings, cell.fault, read_script(cell.fault, cell.scripts[0]))
    return settings, [outcome for _, outcomes in runs for outcome in outcomes]


def run_real(options: argparse.Namespace, cells: list[Cell], settings: dict[Cell, dict[str, str]], records: list[Record], logs: Path) -> None:
    """Adds the missing runs to `records`: first one of each cell, so that a broken one shows early."""
    missing = [(cell, run) for run in range(options.runs) for cell in cells if not ((record := record_of(records, cell, run)) and record.outcome)]
    installed = {system: prepare(system, options.binary) for system in sorted({cell.system for cell, _ in missing})}

    def one(cell: Cell, run: int) -> Record:
        program, version = installed[cell.system]
        folder = logs.resolve() / re.sub(r"[^\w=+-]+", "_", f"{cell.name[-200:]} {run + 1}")
        outcome, unknown, load = run_isolated(Job(cell.system, settings[cell], cell.scripts[run], program, str(folder)))
        return Record(cell.name, run, cell.scripts[run], version, time.strftime("%Y-%m-%d"), round(load, 1), outcome, unknown)

    say(f"{len(missing)} real runs, {options.jobs} at a time; each takes one to three minutes")
    pool = ThreadPoolExecutor(options.jobs)
    try:
        for count, future in enumerate(as_completed([pool.submit(one, cell, run) for cell, run in missing]), 1):
            records.append(record := future.result())
            if options.results:
                append_record(options.results, record)
            say(f"{count}/{len(missing)} {record.cell}, run {record.run + 1}, load {record.load}: {record.unknown or 'done'}")
    finally:
        pool.shutdown(wait=False, cancel_futures=True)


def run_cells() -> int:
    options = parse()
    cells = chosen_cells(options)
    file = options.results or (RECORDED if options.recorded else None)
    if file and not options.recorded:
        file.touch()
    records = read_records(file) if file else []
    settings, modelled = {}, {}
    for count, cell in enumerate(cells, 1):
        say(f"{count}/{len(cells)} the model of {cell.name}")
        settings[cell], modelled[cell] = run_models(options.binary, cell)
    if not options.recorded:
        with tempfile.TemporaryDirectory(prefix="veche-lab-") as scratch:
            run_real(options, cells, settings, records, options.logs or Path(scratch))
    comparisons: dict[Cell, Comparison] = {}
    for cell in cells:
        found = [record_of(records, cell, run) for run in range(options.runs)]
        runs = [(record.outcome or record.unknown) if record else "a run is not recorded" for record in found]
        load = statistics.median(record.load if record else 0 for record in found)
        comparisons[cell] = compare(modelled[cell], runs, read_script(cell.fault, cell.scripts[0]).pace, causes_of(cell.name), load)
        print_comparison(cell, comparisons[cell], in_full=bool(options.system))
    if options.write_docs:
        write_docs(comparisons, records, row_names(options.binary))
    print_sum(list(comparisons.values()))
    verdicts = {comparison.verdict for comparison in comparisons.values()}
    return 1 if DIFFERS in verdicts else 3 if UNKNOWN in verdicts else 0


def main() -> int:
    try:
        return run_cells()
    except (Unsupported, ModelRefuses, OSError) as refusal:
        say(str(refusal))
        return 2
    except KeyboardInterrupt:
        return 130
