"""Plays whole lives of clusters on real processes: what operators do, and faults in the middle of it. See docs/chaos.md.

    eng/chaos --seed N | --seeds A..B,C [--jobs N] | --steps '1 grow grow kill:all'
    eng/chaos --autopilot | --short | --minutes N [--seeds A..B]

Needs root, and installs Debian's iproute2, iptables, strace, e2fsprogs and openssl. Build first: dotnet build -c Release src/Veche.Cli.
The last line is the sum.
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

from harness import VECHE, install, print_sum
from harness.cluster import prepare_machine
from harness.programs import OLDEST_SUPPORTED, build_release
from . import report
from .campaign import Campaign
from .plan import Plan, draw, parse
from .result import Script, Settings


def _seeds(text: str) -> list[int]:
    seeds: list[int] = []
    for part in text.split(","):
        match = re.fullmatch(r"(\d+)(?:\.\.(\d+))?", part)
        if not match or int(match[1]) > int(match[2] or match[1]):
            raise argparse.ArgumentTypeError(f"'{part}' is neither a seed nor a range such as 1..200")
        seeds += range(int(match[1]), int(match[2] or match[1]) + 1)
    return seeds


def _program(path: str) -> str:
    if not os.path.isfile(path) or not os.access(path, os.X_OK):
        raise argparse.ArgumentTypeError(f"{path} is no program; build one with `dotnet build -c Release src/Veche.Cli` or eng/publish-native")
    return os.path.abspath(path)


def _positive(text: str) -> int:
    if not text.isdecimal() or int(text) < 1:
        raise argparse.ArgumentTypeError(f"'{text}' is not a whole number above 0")
    return int(text)


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="eng/chaos", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    kind = parser.add_mutually_exclusive_group()
    kind.add_argument("--autopilot", action="store_true", help="members replace each other, and no operator runs a member command")
    kind.add_argument("--short", action="store_true", help="each single fault once, under heavy load, also with a witness")
    kind.add_argument("--minutes", type=float, default=0, help="the same, then more of them")
    parser.add_argument("--only", default="", metavar="REGEX", help="with --short or --minutes: the faults of these names")
    what = parser.add_mutually_exclusive_group()
    what.add_argument("--seed", type=int, metavar="N", help="play the life of this seed")
    what.add_argument("--seeds", type=_seeds, metavar="A..B,C", help="play the lives of these seeds")
    parser.add_argument("--steps", metavar="PLAN", help="play these steps, as a failing life prints them; with --autopilot, a number of faults")
    parser.add_argument("--jobs", type=_positive, metavar="N", help="lives at once (default: one for each core; of the other kinds, one)")
    parser.add_argument("--binary", type=_program, metavar="FILE", help="the program to test (default: the Release build)")
    parser.add_argument("--old-binary", type=_program, metavar="FILE", help=f"the program that upgrades begin with (default: {OLDEST_SUPPORTED}, built once)")
    parser.add_argument("--deadline", type=_positive, default=60, metavar="SECONDS", help="how long the cluster may take for anything (default: 60)")
    parser.add_argument("--shrink", type=int, default=12, metavar="RUNS", help="most lives spent on shrinking one failure; 0 for none (default: 12)")
    parser.add_argument("--break-syncs", action="store_true", help="syncs succeed and do nothing, so a power loss has to fail the life")
    parser.add_argument("--list", action="store_true", help="print the steps and play nothing")
    parser.add_argument("--logs", type=Path, metavar="DIR", help="keep the logs of all lives here (default: of failing ones, in a temporary directory)")
    parser.add_argument("--out", type=Path, metavar="FILE", help="write this kind's sections of a results page")
    return parser


def _plans(options: argparse.Namespace) -> dict[str, Plan | Script]:
    seeds = options.seeds or ([] if options.seed is None else [options.seed])
    is_loaded = options.short or options.minutes
    if (options.only and not is_loaded) or (options.steps and is_loaded) or (options.out and options.autopilot):
        raise ValueError("--only needs --short or --minutes, which take no --steps; --autopilot takes no --out")
    if is_loaded or options.autopilot:
        if options.break_syncs:
            raise ValueError("--break-syncs applies only to lives")
        faults, only = _positive(options.steps) if options.steps else 0, re.compile(options.only).pattern
        return {f"seed {seed}": Script(options.autopilot, seed, faults, options.minutes, only) for seed in seeds or [1]}
    if bool(seeds) == bool(options.steps):
        raise ValueError("a life needs one of --seed, --seeds and --steps")
    return {"steps": parse(options.steps)} if options.steps else {f"seed {seed}": draw(seed) for seed in seeds}


def main() -> int:
    parser = _parser()
    options = parser.parse_args()
    try:
        plans = _plans(options)
    except (ValueError, re.error, argparse.ArgumentTypeError) as error:
        parser.error(str(error))
    lives = [plan for plan in plans.values() if isinstance(plan, Plan)]
    options.jobs = options.jobs or (os.cpu_count() if lives else 1)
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
    if options.short or options.minutes:
        install("iptables")
    old_program = options.old_binary or (build_release(OLDEST_SUPPORTED) if any("old" in plan.features for plan in lives) else None)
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
        page = options.out.read_text() if options.out.exists() else ""
        options.out.write_text(report.merged(page, report.section(results, circumstances)) if lives else report.under_load(page, results, circumstances))
    return print_sum(len(results) - failed, failed)
