"""Installs the files of a release outside the checkout, and checks the version of each."""
import subprocess
from pathlib import Path
from xml.sax.saxutils import quoteattr

from harness.emulation import native_command


class Mismatch(Exception):
    """A file of the release has another version, or lacks a part."""


def prints_version(what: str, program: Path, version: str) -> None:
    printed = subprocess.check_output([*native_command(program), "version"], cwd=program.parent, text=True).strip()
    if printed.split("+")[0] != f"veche {version}":
        raise Mismatch(f"{what} prints '{printed}', but the version is {version}")
    print(f"{what}: {printed}", flush=True)


def installs(folder: Path, version: str, architectures: list[str], target: Path) -> None:
    def run(*command: str | Path) -> None:
        subprocess.run(command, cwd=target, check=True)

    target.mkdir(parents=True)
    if others := [file.name for file in folder.glob("*nupkg") if not file.stem.endswith(f".{version}")]:
        raise Mismatch(f"the version is {version}, but there are {', '.join(others)}")

    for architecture in architectures:
        archive = f"veche-{version}-linux-{architecture}"
        deb, layout, image = (target / f"{name}-{architecture}" for name in ("deb", "layout", "image"))
        run("tar", "-xzf", folder / f"{archive}.tar.gz")
        prints_version(f"the archive for {architecture}", target / archive / "veche", version)
        if not (target / archive / "LICENSE").is_file():
            raise Mismatch(f"{archive}.tar.gz has no LICENSE")

        run("dpkg-deb", "-x", folder / f"veche_{version}_{architecture}.deb", deb)
        prints_version(f"the Debian package for {architecture}", deb / "usr/bin/veche", version)

        layout.mkdir()
        run("tar", "-xf", folder / f"veche-{version}-image-{architecture}.tar", "-C", layout)
        run("umoci", "raw", "unpack", "--rootless", "--image", f"{layout.name}:{version}", image)
        prints_version(f"the image's program for {architecture}", image / "usr/bin/veche", version)

    (target / "nuget.config").write_text(
        f'<configuration><packageSources><clear /><add key="release" value={quoteattr(str(folder))} /></packageSources></configuration>')
    run("dotnet", "tool", "install", "Veche.Cli", "--version", version, "--tool-path", "tool", "--configfile", "nuget.config")
    prints_version("the .NET tool", target / "tool/veche", version)
