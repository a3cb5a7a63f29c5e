"""The inventory sample, built from the feed: its size, its simulation test, and three processes whose leader is killed under load."""
import concurrent.futures
import http.client
import json
import os
import shutil
import subprocess
import threading
import time
import urllib.error
import urllib.request
import uuid
from collections.abc import Callable
from pathlib import Path
from typing import Any

import harness
from harness import ROOT, Checks, Stuck

SAMPLES = ROOT / "samples"
SERVICE, TESTS = SAMPLES / "Veche.Samples.Inventory", SAMPLES / "Veche.Samples.Inventory.Tests"
PACKAGES = ("Raft", "Log", "Replica", "Hosting", "Embedding", "Embedding.Testing")
MAX_LINES, MAX_WIDTH = 149, 140
MEMBERS = (1, 2, 3)
CLIENTS, APPLES, RESERVATIONS_PER_PHASE = 8, 1_000_000, 200
PATIENCE_SECONDS = 120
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


def sources(folder: Path) -> list[Path]:
    return sorted([*folder.glob("*.cs"), *folder.glob("appsettings.json")])


def dotnet(work: str, verb: str, projects: list[str], *options: str) -> None:
    """One run of the SDK for several projects."""
    solution = Path(work, f"inventory-{verb}.slnx")
    solution.write_text("<Solution>" + "".join(f'<Project Path="{project}" />' for project in projects) + "</Solution>")
    subprocess.run(["dotnet", verb, "-c", "Release", solution, "-v", "quiet", "-nologo", *options], cwd=work, check=True)


def pack(work: str, feed: str, no_build: bool) -> None:
    """Only the packages that the sample needs, with the analyzer that Veche.Replica carries."""
    projects = [f"{SAMPLES.parent}/src/Veche.{name}/Veche.{name}.csproj" for name in ("Analyzers", *PACKAGES)]
    dotnet(work, "pack", projects, f"-p:PackageOutputPath={feed}", *(["--no-build"] if no_build else []))


def build(work: str, version: str, xunit_version: str) -> None:
    """Builds the service and its test. The test also gets a copy of the state machine that oversells, which it must fail on."""
    service = f'<PackageReference Include="Veche.Embedding" Version="{version}" />'
    tests = (f'<PackageReference Include="Veche.Embedding.Testing" Version="{version}" /><Using Include="Xunit" />'
             f'<PackageReference Include="xunit.v3" Version="{xunit_version}" />')
    projects = {
        "inventory": (".Web", service, sources(SERVICE)),
        "inventory-tests": ("", tests + '<ProjectReference Include="../inventory/inventory.csproj" />', sources(TESTS)),
        "inventory-oversells": ("", tests, [*sources(TESTS), SERVICE / "Inventory.cs"]),
    }
    for name, (kind, items, files) in projects.items():
        Path(work, name).mkdir()
        Path(work, name, f"{name}.csproj").write_text(PROJECT.format(kind=kind, items=items))
        for file in files:
            shutil.copy(file, Path(work, name))
    planted = Path(work, "inventory-oversells/Inventory.cs")
    planted.write_text(planted.read_text().replace("< reserve.Count", "< 1"))
    dotnet(work, "build", [f"{name}/{name}.csproj" for name in projects])


def check(checks: Checks, work: str, start: Callable[..., subprocess.Popen[bytes]]) -> None:
    lines = [line for file in sources(SERVICE) + sources(TESTS) for line in file.read_text().splitlines()]
    checks.that(f"the inventory service, its settings and its simulation test have {len(lines)} lines, blank ones included",
                len(lines) <= MAX_LINES and max(map(len, lines)) <= MAX_WIDTH, f"at most {MAX_LINES} of {MAX_WIDTH} characters")
    check_simulation(checks, work)
    check_processes(checks, work, start)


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


def new_key() -> str:
    """A version 7 UUID."""
    return str(uuid.UUID(int=time.time_ns() // 1_000_000 << 80 | 7 << 76 | 2 << 62 | int.from_bytes(os.urandom(7))))


def ask(member: int, path: str, key: str | None = None) -> tuple[int, Any]:
    """Status and JSON of a GET, or of a POST with a key. Status 0 when there is no response."""
    request = urllib.request.Request(f"http://127.0.0.1:{5010 + member}{path}", b"" if key else None, {"Idempotency-Key": key} if key else {})
    try:
        with urllib.request.urlopen(request, timeout=20) as response:
            return response.status, json.loads(response.read() or "null")
    except urllib.error.HTTPError as error:
        return error.code, None
    except (OSError, http.client.HTTPException):
        return 0, None


def wait_for(what: str, condition: Callable[[], object]) -> None:
    harness.wait_for(what, condition, PATIENCE_SECONDS, pause_seconds=0.02)


class Customers:
    """Reserve one apple at a time, and send a request that got no result to the next member under the same key."""

    def __init__(self) -> None:
        self.acknowledged: dict[str, Any] = {}
        self.retried: set[str] = set()
        self.done = threading.Event()

    def send(self, member: int, path: str, key: str | None = None) -> Any:
        deadline = time.monotonic() + PATIENCE_SECONDS
        while (answer := ask(member, path, key))[0] in (0, 503) and time.monotonic() < deadline:
            if key:
                self.retried.add(key)
                member = member % len(MEMBERS) + 1
            time.sleep(0.02)
        if answer[0] not in (200, 204):
            raise RuntimeError(f"member {member} answered {path} with status {answer[0]}")
        return answer[1]

    def reserve(self, member: int, key: str) -> Any:
        return self.send(member, "/holds/apple?count=1&seconds=3600", key)

    def shop(self, client: int) -> None:
        while not self.done.is_set():
            key = new_key()
            self.acknowledged[key] = self.reserve(MEMBERS[client % len(MEMBERS)], key)

    def wait_for_more(self) -> None:
        goal = len(self.acknowledged) + RESERVATIONS_PER_PHASE
        wait_for(f"reservation {goal}", lambda: len(self.acknowledged) >= goal)


def check_processes(checks: Checks, work: str, start: Callable[..., subprocess.Popen[bytes]]) -> None:
    def run(member: int, log: str) -> subprocess.Popen[bytes]:
        folder = f"{work}/inventory/bin/Release/net10.0"
        return start(log, "dotnet", f"{folder}/inventory.dll", "--contentRoot", folder, "--urls", f"http://127.0.0.1:{5010 + member}",
                     "--Replica:Id", str(member), "--Replica:DataDirectory", f"inventory{member}")

    processes = {member: run(member, f"inventory{member}") for member in MEMBERS}
    customers = Customers()
    try:
        customers.send(1, f"/stock/apple?count={APPLES}", new_key())
        customers.send(2, "/stock/pear?count=1", new_key())
        with concurrent.futures.ThreadPoolExecutor(CLIENTS) as pool:
            shopping = [pool.submit(customers.shop, client) for client in range(CLIENTS)]
            try:
                customers.wait_for_more()
                leader = wait_for_leader()
                customers.retried.clear()
                processes[leader].kill()
                processes[leader].wait()
                customers.send(leader, "/holds/pear?count=1&seconds=1", new_key())
                customers.wait_for_more()
                processes[leader] = run(leader, f"inventory{leader}-restarted")
                customers.wait_for_more()
            finally:
                customers.done.set()
        for client in shopping:
            client.result()
        check_outcome(checks, customers)
    except (Stuck, TimeoutError, RuntimeError) as error:
        checks.that("three inventory processes serve through a kill -9 of the leader", False, error)
    finally:
        for process in processes.values():
            process.kill()
            process.wait()


def wait_for_leader() -> int:
    """The member that names itself."""
    leaders: list[int] = []

    def look() -> list[int]:
        leaders[:] = [member for member in MEMBERS if ask(member, "/leader") == (200, member)]
        return leaders

    wait_for("an election", look)
    return leaders[0]


def check_outcome(checks: Checks, customers: Customers) -> None:
    acknowledged = sorted(customers.acknowledged.values(), key=lambda hold: hold["id"])
    checks.that("requests were cut off by a kill -9 of the leader, and retried elsewhere", customers.retried, f"{len(customers.retried)} of them")
    again = [key for key, hold in list(customers.acknowledged.items())[::10] if any(customers.reserve(member, key) != hold for member in MEMBERS)]
    checks.that("a request that is sent again gets its first result at every member", not again, " ".join(again[:3]))
    wait_for("the release of the expired hold", lambda: customers.send(1, "/stock")["available"]["pear"] == 1)
    checks.that("the new leader's job has released an expired hold", all(hold["sku"] == "apple" for hold in customers.send(1, "/stock")["holds"]))
    for member in MEMBERS:
        stock = customers.send(member, "/stock")
        checks.that(f"acknowledged equals applied at member {member}",
                    stock["holds"] == acknowledged and stock["available"]["apple"] == APPLES - len(acknowledged),
                    f"{len(acknowledged)} acknowledged, {len(stock['holds'])} applied")
