"""Plays whole lives of clusters on real processes: what operators do, and faults in the middle of it. See docs/chaos.md.

    eng/chaos --seed N | --seeds A..B,C [--jobs N] | --steps '1 grow grow kill:all'

Needs root, and installs Debian's iproute2, strace, e2fsprogs and openssl. Build first: dotnet build -c Release src/Veche.Cli. The last line is the sum.
"""
import argparse
import datetime
import os
import platform
import re
import signal
import tempfile
import time
from pathlib import Path

from harness import VECHE, print_sum
from harness.cluster import prepare_machine
from harness.programs import build_release
from . import report
from .campaign import Campaign
from .plan import Plan, draw, parse
from .result import Settings

OLD_RELEASE = "9ff70b2"


def _seeds(text: str) -> list[int]:
    seeds: list[int] = []
    for part in text.split(","):
        match = re.fullmatch(r"(\d+)(?:\.\.(\d+))?", part)
        if not match or int(match[1]) > int(match[2] or match[1]):
            raise argparse.ArgumentTypeError(f"'{part}' is neither a seed nor a range such as 1..200")
        seeds += range(int(match[1]), int(match[2] or match[1]) + 1)
    return seeds


def _plan(text: str) -> Plan:
    try:
        return parse(text)
    except ValueError as error:
        raise argparse.ArgumentTypeError(str(error)) from None


def _program(path: str) -> str:
    if not os.path.isfile(path) or not os.access(path, os.X_OK):
        raise argparse.ArgumentTypeError(f"{path} is no program; build one with `dotnet build -c Release src/Veche.Cli` or eng/publish-native")
    return os.path.abspath(path)


def _positive(text: str) -> int:
    if not text.isdecimal() or int(text) < 1:
        raise argparse.ArgumentTypeError(f"'{text}' is not a whole number above 0")
    return int(text)


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="eng/chaos", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter,
                                     epilog="For single faults under heavy load, see eng/chaos --short --help.")
    what = parser.add_mutually_exclusive_group(required=True)
    what.add_argument("--seed", type=int, metavar="N", help="play the life of this seed")
    what.add_argument("--seeds", type=_seeds, metavar="A..B,C", help="play the lives of these seeds")
    what.add_argument("--steps", type=_plan, metavar="PLAN", help="play these steps, as a failing life prints them")
    parser.add_argument("--jobs", type=_positive, default=os.cpu_count(), metavar="N", help="lives at once (default: one for each core)")
    parser.add_argument("--binary", type=_program, metavar="FILE", help="the program to test (default: the Release build)")
    parser.add_argument("--old-binary", type=_program, metavar="FILE", help=f"the program that upgrades begin with (default: {OLD_RELEASE}, built once)")
    parser.add_argument("--deadline", type=_positive, default=60, metavar="SECONDS", help="how long the cluster may take for anything (default: 60)")
    parser.add_argument("--shrink", type=int, default=12, metavar="RUNS", help="most lives spent on shrinking one failure; 0 for none (default: 12)")
    parser.add_argument("--break-syncs", action="store_true", help="syncs succeed and do nothing, so a power loss has to fail the life")
    parser.add_argument("--list", action="store_true", help="print the steps and play nothing")
    parser.add_argument("--logs", type=Path, metavar="DIR", help="keep the logs of all lives here (default: of failing ones, in a temporary directory)")
    parser.add_argument("--out", type=Path, metavar="FILE", help="write the section 'Lives' of this results page")
    return parser


def main() -> int:
    parser = _parser()
    options = parser.parse_args()
    plans = {"steps": options.steps} if options.steps else {f"seed {seed}": draw(seed) for seed in options.seeds or [options.seed]}
    if options.list:
        print("\n".join(f"{name}: {plan}" for name, plan in plans.items()))
        return 0
    if options.out and not options.out.parent.is_dir():
        parser.error(f"argument --out: there is no directory {options.out.parent}")
    try:
        program = options.binary or _program(VECHE)
    except argparse.ArgumentTypeError as error:
        parser.error(str(error))
    prepare_machine()
    old_program = options.old_binary or (build_release(OLD_RELEASE) if any("old" in plan.features for plan in plans.values()) else None)
    logs, begun = (options.logs or Path(tempfile.mkdtemp(prefix="chaos-"))).resolve(), time.monotonic()
    # Lives end with this process and leave only logs, so Ctrl-C has nothing to clean up.
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    settings = Settings(program, old_program, options.deadline, options.break_syncs)
    results = Campaign(settings, logs, options.logs is not None, max(0, options.shrink)).run(plans, options.jobs)
    failed = sum(bool(result.violation) for result in results.values())
    if not failed and not options.logs:
        logs.rmdir()
    if options.out:
        names = list(plans)
        circumstances = (f"{names[0].capitalize()} to {names[-1]}, {options.jobs} at once, on {datetime.date.today()}, {os.cpu_count()} cores, "
                         f"{platform.system()} {platform.release()}, load average {os.getloadavg()[1]:.1f}, in {time.monotonic() - begun:.0f} s.")
        options.out.write_text(report.merged(options.out.read_text() if options.out.exists() else "", report.section(results, circumstances)))
    return print_sum(len(results) - failed, failed)
