"""The programs that make the faults and observe them."""
import shutil
from pathlib import Path

from harness import ROOT, debian_go, install
from harness.installation import locked
from harness.shell import run

HERE = Path(__file__).parent
PACKAGES = {"ip": ["iproute2"], "nsenter": ["util-linux"], "gcc": ["gcc", "libc6-dev"]}


def tool(name: str) -> str:
    return str(debian_go.tree().home / "programs" / name)


def compile_tools(clients: Path = HERE / "observer") -> None:
    install(*(package for program, packages in PACKAGES.items() if not shutil.which(program) for package in packages))
    tree = debian_go.tree()
    with locked(str(tree.home / "programs")):
        for folder in (clients, ROOT / "eng/benchmarks/links"):
            tree.compile_program(folder, Path(tool(folder.name)))
        for name, options in (("slow_syncs", ["-pthread"]), ("wall_clock", ["-shared", "-fPIC"])):
            run("gcc", "-O", "-Wall", "-Werror", *options, "-o", tool(name), str(HERE / f"{name}.c"))
