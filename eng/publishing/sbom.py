"""The software bill of materials of the native program, in CycloneDX's JSON format.

CycloneDX's .NET tool lists the NuGet packages. It does not see the .NET runtime, which is compiled into the program, or what is linked into RocksDB's library.
Those are added here.
"""
import ctypes
import json
import subprocess
from pathlib import Path
from typing import Any

from harness import CACHE

TOOL_VERSION = "6.3.1"
TOOL = CACHE / f"veche-cyclonedx-{TOOL_VERSION}" / "dotnet-CycloneDX"
RUNTIME_PACKS = ("Microsoft.NETCore.App.Runtime.NativeAOT.", "Microsoft.AspNetCore.App.Runtime.")
# Name, license, a symbol that shows that the library is linked in, and whether that symbol is a function that returns the version.
INSIDE_ROCKSDB = [
    ("bzip2", "bzip2-1.0.6", "BZ2_bzlibVersion", True),
    ("libstdc++", "GPL-3.0-or-later WITH GCC-exception-3.1", "__cxa_throw", False),
    ("lz4", "BSD-2-Clause", "LZ4_versionString", True),
    ("snappy", "BSD-3-Clause", "_ZN6snappy11RawCompressEPKcmPcPm", False),
    ("zlib", "Zlib", "zlibVersion", True),
    ("zstd", "BSD-3-Clause OR GPL-2.0-only", "ZSTD_versionString", True),
]
Component = dict[str, Any]


class Incomplete(Exception):
    """The SBOM would leave out a part of the program."""


def component(kind: str, name: str, version: str | None, license_expression: str, purl: str) -> Component:
    purl = purl.replace("+", "%2B") + (f"@{version}" if version else "")
    known = {"version": version} if version else {}
    return {"type": kind, "bom-ref": purl, "name": name, **known, "licenses": [{"expression": license_expression}], "purl": purl}


def runtime_packs(assets: Path) -> list[Component]:
    """The restore of the native build chose them."""
    frameworks = json.loads(assets.read_text())["project"]["frameworks"].values()
    downloads = [download for framework in frameworks for download in framework.get("downloadDependencies", [])]
    packs = []
    for prefix in RUNTIME_PACKS:
        pack = next((download for download in downloads if download["name"].startswith(prefix)), None)
        if not pack:
            raise Incomplete(f"{assets} names no package {prefix}*; see RUNTIME_PACKS in {__file__}")
        packs.append(component("framework", pack["name"], pack["version"].strip("[]").split(",")[0], "MIT", f"pkg:nuget/{pack['name']}"))
    return packs


def linked_into(library: Path) -> list[Component]:
    loaded = ctypes.CDLL(str(library))
    found = []
    for name, license_expression, symbol, returns_version in INSIDE_ROCKSDB:
        if not hasattr(loaded, symbol):
            raise Incomplete(f"{library} has no {symbol}, so its parts have changed; update INSIDE_ROCKSDB in {__file__}")
        version = None
        if returns_version:
            version = ctypes.CFUNCTYPE(ctypes.c_char_p)((symbol, loaded))().decode().split(",")[0]
        found.append(component("library", name, version, license_expression, f"pkg:generic/{name}"))
    return found


def add(bom: dict[str, Any], parent: Component, parts: list[Component]) -> None:
    bom["components"] += parts
    entry = next(entry for entry in bom["dependencies"] if entry["ref"] == parent["bom-ref"])
    entry.setdefault("dependsOn", []).extend(part["bom-ref"] for part in parts)


def validate(file: Path) -> None:
    """Against the JSON schema in CycloneDX's own library. The program prints what is wrong."""
    subprocess.run(["dotnet", "run", "--file", Path(__file__).with_name("validate-sbom.cs"), "--", file], check=True)


def write(root: Path, native: Path, version: str, file: Path) -> None:
    def run(*command: str | Path) -> None:
        subprocess.run(command, cwd=root, check=True)

    if not TOOL.exists():
        run("dotnet", "tool", "install", "CycloneDX", "--version", TOOL_VERSION, "--tool-path", TOOL.parent)
    project = root / "src/Veche.Cli/Veche.Cli.csproj"
    run("dotnet", "restore", project, "--use-current-runtime", "-p:VecheNative=true", "-v", "quiet")
    run(TOOL, project, "--disable-package-restore", "--exclude-dev", "--set-name", "veche", "--set-version", version, "--spec-version", "1.6",
        "--output-format", "Json", "--output", file.parent, "--filename", file.name)

    bom = json.loads(file.read_text(encoding="utf-8-sig"))
    bindings = next((package for package in bom["components"] if package["name"] == "RocksDB"), None)
    if not bindings:
        raise Incomplete("CycloneDX did not list the package RocksDB")
    # The package's version is RocksDB's, followed by a build number.
    engine = component("library", "rocksdb", ".".join(bindings["version"].split(".")[:3]), "Apache-2.0 OR GPL-2.0-only", "pkg:github/facebook/rocksdb")
    add(bom, bindings, [engine])
    bom["dependencies"].append({"ref": engine["bom-ref"]})
    add(bom, engine, linked_into(native / "librocksdb.so"))
    add(bom, bom["metadata"]["component"], runtime_packs(project.parent / "obj/project.assets.json"))
    file.write_text(json.dumps(bom, indent=2) + "\n")
    validate(file)
    print(f"{file.name} lists {len(bom['components'])} components, and is valid CycloneDX 1.6", flush=True)
