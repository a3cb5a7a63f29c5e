"""Tries the cures of `veche lab check` on the real systems, each from the set-up that it cures.

    eng/conformance/lab-cures [--binary PROGRAM] [CASE...]

A case passes when the cured cluster takes a write and still has the earlier ones. Each has three machines as network namespaces, and needs root.
Missing systems are installed from Debian, and with micromamba from conda-forge. The last line is the sum.
"""
import argparse
import asyncio
import os
import subprocess
import sys

from harness import ROOT, VECHE, install
from harness.checks import Checks
from harness.namespaces import INIT, ISOLATED, private_directory
from harness.network import Network
from harness.shell import run
from suites.lab.model import defaults
from suites.lab.systems import DRIVERS, prepare
from .cases import CASES
from .trial import Trial


async def try_case(name: str, veche: str, program: str) -> None:
    run("mount", "-t", "tmpfs", "tmpfs", "/dev/shm")
    os.chdir(home := private_directory())
    case = CASES[name]
    trial = Trial(DRIVERS[case.system](home, home, Network(), defaults(veche)[case.system] | case.weak, program), veche)
    await trial.start()
    await case.cure(trial)
    await trial.write("after")
    await trial.require_all_writes()


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("cases", nargs="*", default=list(CASES), metavar="CASE", help=", ".join(CASES))
    parser.add_argument("--binary", default=VECHE, type=os.path.abspath, metavar="PROGRAM")
    options = parser.parse_args()
    if unknown := [name for name in options.cases if name not in CASES]:
        parser.error(f"there is no case '{unknown[0]}'; there are {', '.join(CASES)}")
    if not os.access(options.binary, os.X_OK) or os.getuid() != 0:
        parser.error(f"this needs root, and {options.binary}: dotnet build -c Release src/Veche.Cli")
    install("strace")
    checks = Checks()
    for name in options.cases:
        program, version = prepare(CASES[name].system, options.binary)
        command = [*ISOLATED, "--ipc", *INIT, sys.executable, "-B", "-m", __name__, name, options.binary, program]
        checks.that(f"{name} ({version})", subprocess.run(command, stdin=subprocess.DEVNULL, cwd=ROOT / "eng").returncode == 0)
    return checks.sum()


if __name__ == "__main__":
    asyncio.run(try_case(*sys.argv[1:]))
