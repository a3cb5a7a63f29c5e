"""Installs the files of a release outside the checkout, and checks the version of each."""
import subprocess
from pathlib import Path
from xml.sax.saxutils import quoteattr


class Mismatch(Exception):
    """A file of the release has another version, or lacks a part."""


def prints_version(what: str, program: Path, version: str) -> None:
    printed = subprocess.check_output([program, "version"], cwd=program.parent, text=True).strip()
    if printed.split("+")[0] != f"veche {version}":
        raise Mismatch(f"{what} prints '{printed}', but the version is {version}")
    print(f"{what}: {printed}", flush=True)


def installs(folder: Path, version: str, architecture: str, target: Path) -> None:
    def run(*command: str | Path) -> None:
        subprocess.run(command, cwd=target, check=True)

    (target / "layout").mkdir(parents=True)
    if others := [file.name for file in folder.glob("*nupkg") if not file.stem.endswith(f".{version}")]:
        raise Mismatch(f"the version is {version}, but there are {', '.join(others)}")

    archive = f"veche-{version}-linux-{architecture}"
    run("tar", "-xzf", folder / f"{archive}.tar.gz")
    prints_version("the archive", target / archive / "veche", version)
    if not (target / archive / "LICENSE").is_file():
        raise Mismatch(f"{archive}.tar.gz has no LICENSE")

    run("dpkg-deb", "-x", folder / f"veche_{version}_{architecture}.deb", "deb")
    prints_version("the Debian package", target / "deb/usr/bin/veche", version)

    run("tar", "-xf", folder / f"veche-{version}-image-{architecture}.tar", "-C", "layout")
    run("umoci", "raw", "unpack", "--rootless", "--image", f"layout:{version}", "image")
    prints_version("the image's program", target / "image/usr/bin/veche", version)

    (target / "nuget.config").write_text(
        f'<configuration><packageSources><clear /><add key="release" value={quoteattr(str(folder))} /></packageSources></configuration>')
    run("dotnet", "tool", "install", "Veche.Cli", "--version", version, "--tool-path", "tool", "--configfile", "nuget.config")
    prints_version("the .NET tool", target / "tool/veche", version)
