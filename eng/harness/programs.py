"""The programs of this repository: where they are, and how they are built."""
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from .installation import CACHE
from .shell import ROOT, say

BUILT_PROGRAM = "src/Veche.Cli/bin/Release/net10.0/veche"
VECHE = f"{ROOT}/{BUILT_PROGRAM}"
NATIVE = f"{ROOT}/artifacts/native/veche"
LOAD, SCALE = (f"{ROOT}/bench/Veche.{name}/bin/Release/net10.0/Veche.{name}.dll" for name in ("Load", "Scale"))
RELEASES = CACHE / "veche-releases"
# A cluster of this build is upgraded one member at a time.
OLDEST_SUPPORTED = "7e3a2bdc"


def build(project: str) -> None:
    """The path is absolute, or relative to the repository."""
    subprocess.run(["dotnet", "build", "-c", "Release", "-v", "quiet", "-nologo", ROOT / project], check=True, stdout=sys.stderr)


def publish_native() -> None:
    subprocess.run([ROOT / "eng/publish-native", os.path.dirname(NATIVE)], check=True, stdout=sys.stderr)


def require_built(program: str = VECHE, project: str = "src/Veche.Cli") -> None:
    if not os.path.exists(program):
        sys.exit(f"{program} is not there; build first: dotnet build -c Release {project}")


def build_release(commit: str) -> str:
    """The program as it was at a commit of this repository, built once."""
    release = RELEASES / commit
    if not (release / BUILT_PROGRAM).exists():
        sources = subprocess.run(["git", "-C", ROOT, "archive", commit], capture_output=True)
        if sources.returncode:
            sys.exit(f"this clone does not have commit {commit}; fetch the history: git fetch --unshallow")
        say(f"building the release of {commit}")
        RELEASES.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=RELEASES) as scratch:
            tree = Path(scratch, "tree")
            tree.mkdir()
            subprocess.run(["tar", "-x", "-C", tree], input=sources.stdout, check=True)
            build(f"{tree}/src/Veche.Cli")
            shutil.rmtree(release, ignore_errors=True)
            tree.rename(release)
    return str(release / BUILT_PROGRAM)
