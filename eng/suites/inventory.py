"""The inventory sample, built from the feed: its size, its simulation test, and three processes through faults, an upgrade and a restore."""
import json
import shutil
import subprocess
from collections.abc import Callable
from pathlib import Path

from harness import ROOT, Checks
from suites import inventory_cluster

SAMPLES = ROOT / "samples"
SERVICE, TESTS = SAMPLES / "Veche.Samples.Inventory", SAMPLES / "Veche.Samples.Inventory.Tests"
PACKAGES = ("Raft", "Log", "Replica", "Pages", "Hosting", "Embedding", "Embedding.AspNetCore", "Embedding.Sqlite", "Simulation.Core", "Embedding.Testing")
MAX_LINES, MAX_WIDTH = 149, 140
PROJECT = """<Project Sdk="Microsoft.NET.Sdk{kind}">
  <PropertyGroup>
    <OutputType>Exe</OutputType>
    <TargetFramework>net10.0</TargetFramework>
    <Nullable>enable</Nullable>
    <ImplicitUsings>enable</ImplicitUsings>
    <TreatWarningsAsErrors>true</TreatWarningsAsErrors>
    <NoWarn>NU1603</NoWarn>
    <NuGetAudit>false</NuGetAudit>
  </PropertyGroup>
  <ItemGroup>
    {items}
  </ItemGroup>
</Project>
"""
# What version 2 of the service changes: a new rule, and a new property of a command.
VERSION_2 = {
    "Inventory.cs": {
        "    private bool Apply(Restock restock)": """
    public override int CodeVersion => 2;

    private long NextId => State.LastId + (ActiveVersion >= 2 ? 10 : 1);

    private bool Apply(Restock restock)""",
        "new Hold(State.LastId + 1,": "new Hold(NextId,",
        "record Restock(string Sku, int Count)": "record Restock(string Sku, int Count, int Bonus = 0)",
        "State.Add(restock.Sku, restock.Count)": "State.Add(restock.Sku, restock.Count + restock.Bonus)",
    },
    "Program.cs": {
        "(string sku, int count, [": "(string sku, int count, int? bonus, [",
        "new Restock(sku, count)": "new Restock(sku, count, bonus ?? 0)",
    },
}


def sources(folder: Path) -> list[Path]:
    return sorted([*folder.glob("*.cs"), *folder.glob("appsettings.json")])


def dotnet(work: str, verb: str, projects: list[str], *options: str) -> None:
    """One run of the SDK for several projects."""
    solution = Path(work, f"inventory-{verb}.slnx")
    solution.write_text("<Solution>" + "".join(f'<Project Path="{project}" />' for project in projects) + "</Solution>")
    subprocess.run(["dotnet", verb, "-c", "Release", solution, "-v", "quiet", "-nologo", *options], cwd=work, check=True)


def pack(work: str, feed: str, no_build: bool) -> None:
    """Only the packages that the sample needs, with the analyzer that Veche.Replica carries."""
    projects = [str(next(SAMPLES.parent.glob(f"src/*/Veche.{name}/Veche.{name}.csproj"))) for name in ("Analyzers", *PACKAGES)]
    dotnet(work, "pack", projects, f"-p:PackageOutputPath={feed}", *(["--no-build"] if no_build else []))


def edit(file: Path, changes: dict[str, str]) -> None:
    text = file.read_text()
    for old, new in changes.items():
        if text.count(old) != 1:
            raise ValueError(f"{file.name} has {old!r} {text.count(old)} times, not once")
        text = text.replace(old, new)
    file.write_text(text)


def build(work: str, version: str, xunit_version: str) -> None:
    """Builds both versions of the service, and its test. The test also gets a state machine that oversells, which it must fail on."""
    service = f'<PackageReference Include="Veche.Embedding" Version="{version}" />'
    tests = (f'<PackageReference Include="Veche.Embedding.Testing" Version="{version}" /><Using Include="Xunit" />'
             f'<PackageReference Include="xunit.v3" Version="{xunit_version}" />')
    projects = {
        "inventory": (".Web", service, sources(SERVICE)),
        "inventory2": (".Web", service, sources(SERVICE)),
        "inventory-tests": ("", tests + '<ProjectReference Include="../inventory/inventory.csproj" />', sources(TESTS)),
        "inventory-oversells": ("", tests, [*sources(TESTS), SERVICE / "Inventory.cs"]),
    }
    for name, (kind, items, files) in projects.items():
        Path(work, name).mkdir()
        Path(work, name, f"{name}.csproj").write_text(PROJECT.format(kind=kind, items=items))
        for file in files:
            shutil.copy(file, Path(work, name))
    edit(Path(work, "inventory-oversells/Inventory.cs"), {"< reserve.Count": "< 1"})
    for name, changes in VERSION_2.items():
        edit(Path(work, "inventory2", name), changes)
    dotnet(work, "build", [f"{name}/{name}.csproj" for name in projects])


def check(checks: Checks, work: str, start: Callable[..., subprocess.Popen[bytes]]) -> None:
    lines = [line for file in sources(SERVICE) + sources(TESTS) for line in file.read_text().splitlines()]
    checks.that(f"the inventory service, its settings and its simulation test have {len(lines)} lines, blank ones included",
                len(lines) <= MAX_LINES and max(map(len, lines)) <= MAX_WIDTH, f"at most {MAX_LINES} of {MAX_WIDTH} characters")
    check_simulation(checks, work)
    inventory_cluster.check(checks, work, start)


def check_simulation(checks: Checks, work: str) -> None:
    def test(name: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(["dotnet", f"{work}/{name}/bin/Release/net10.0/{name}.dll"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)

    good, bad = test("inventory-tests"), test("inventory-oversells")
    passed = good.returncode == 0 and "Total: 1, Errors: 0, Failed: 0, Skipped: 0" in good.stdout
    checks.that("its simulation test passes", passed, "" if passed else good.stdout[-2000:])
    reports = list(Path(work, "inventory-oversells").glob("bin/**/veche-reports/*.html"))
    found = bad.returncode != 0 and all(text in bad.stdout for text in ('"nothing is oversold" is broken', "Shortest history", "Replay(")) and len(reports) == 1
    checks.that("and fails, with a history and a report, when the service oversells", found, "" if found else bad.stdout[-2000:])
    libraries = json.loads(Path(work, "inventory-oversells/obj/project.assets.json").read_text())["libraries"]
    heavy = [name for name in libraries if name.startswith(("RocksDB", "Grpc", "Google", "Veche.Store", "Veche.Server"))]
    checks.that("the test project gets neither the server nor its dependencies", not heavy, " ".join(heavy))
