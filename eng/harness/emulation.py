"""Runs the portable build on another platform's .NET runtime: that of Windows under Wine, that of Linux on ARM64 under QEMU."""
import hashlib
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from .installation import CACHE, install, locked
from .newer_debian import Release
from .shell import ROOT, run

HOME = CACHE / "veche-emulation"
FRAMEWORKS = ("Microsoft.NETCore.App", "Microsoft.AspNetCore.App")
QEMU = "qemu-aarch64-static"
# Where the SDK writes the name of the assembly into a launcher.
PLACEHOLDER = hashlib.sha256(b"foobar").hexdigest().encode()


def runtime(rid: str) -> Path:
    """A folder for DOTNET_ROOT, of the SDK's own version, from NuGet's runtime packs. Its folder `launcher` has the apphost."""
    version = run("dotnet", "msbuild", f"{ROOT}/src/Veche.Cli", "-getProperty:BundledNETCoreAppPackageVersion").strip()
    root = HOME / f"dotnet-{version}-{rid}"
    places = {f"{name}.Runtime.{rid}": f"shared/{name}/{version}" for name in FRAMEWORKS} | {f"{FRAMEWORKS[0]}.Host.{rid}": "launcher"}
    with locked(HOME), tempfile.TemporaryDirectory(dir=HOME) as work:
        if not root.exists():
            Path(work, "packs.csproj").write_text(
                '<Project Sdk="Microsoft.NET.Sdk"><PropertyGroup><TargetFramework>net10.0</TargetFramework></PropertyGroup>'
                f'<ItemGroup><PackageDownload Include="{";".join(places)}" Version="[{version}]" /></ItemGroup></Project>')
            run("dotnet", "restore", work, "--packages", f"{work}/packs", "--disable-build-servers")
            for pack, place in places.items():
                for file in filter(Path.is_file, list(Path(work, "packs", pack.lower(), version, "runtimes").rglob("*"))):
                    os.renames(file, Path(work, "root", f"host/fxr/{version}" if "hostfxr" in file.stem else place, file.name))
            Path(work, "root").rename(root)
    return root


def unpacked(suite: str, architecture: str, *packages: str) -> Path:
    """Debian's packages in a folder of the cache."""
    root = HOME / f"{suite}-{architecture}"
    with locked(HOME), tempfile.TemporaryDirectory(dir=HOME) as work:
        if not root.exists():
            Release(suite, work, architecture).unpack(list(packages), f"{work}/root")
            Path(work, "root").rename(root)
    return root


def arm64_libraries() -> Path:
    return unpacked("bookworm", "arm64", "libc6", "libgcc-s1", "libstdc++6", "libssl3")


def architecture_of(program: Path) -> str:
    """Debian's name for the processor in its ELF header."""
    with program.open("rb") as file:
        return "arm64" if file.read(20)[18:] == b"\xb7\0" else "amd64"


def native_command(program: Path) -> list[str]:
    is_foreign = architecture_of(program) == "arm64" and os.uname().machine != "aarch64"
    return [QEMU, "-L", str(arm64_libraries()), str(program)] if is_foreign else [str(program)]


class Platform:
    """`prepare` downloads. The rest needs no network, and runs after `isolate`, which also ends what an emulator leaves running."""

    rid: str
    suffix = ""

    def __init__(self) -> None:
        # Inside the checkout, because some tests look for the docs above their own folder.
        self.folder = ROOT / "artifacts/emulation" / self.rid
        self.emulator: list[str] = []

    def prepare(self, programs: dict[str, str]) -> None:
        """Copies the build of each project, given by the name of its assembly, and adds this platform's launcher."""
        self.system()
        shutil.rmtree(self.folder, ignore_errors=True)
        self.folder.mkdir(parents=True)
        (self.folder / "dotnet").symlink_to(runtime(self.rid))
        launcher = (self.folder / f"dotnet/launcher/apphost{self.suffix}").read_bytes()
        for name, project in programs.items():
            built, program = ROOT / project / "bin/Release/net10.0", self.folder / name / (name + self.suffix)
            if not (built / f"{name}.dll").exists():
                sys.exit(f"{name}.dll is not there; build first: dotnet build -c Release {project}")
            shutil.copytree(built, program.parent, ignore=shutil.ignore_patterns("osx-*", "linux-x64"))
            program.write_bytes(launcher.replace(PLACEHOLDER, f"{name}.dll".encode().ljust(len(PLACEHOLDER), b"\0")))
            program.chmod(0o755)

    def system(self) -> Path:
        """Gets the emulator and the libraries below .NET."""
        raise NotImplementedError

    def boot(self, home: str) -> None:
        raise NotImplementedError

    def command(self, name: str) -> list[str]:
        return [*self.emulator, str(self.folder / name / (name + self.suffix))]


class Windows(Platform):
    rid, suffix = "win-x64", ".exe"

    def system(self) -> Path:
        """Wine 10. Under Debian 12's Wine 8, .NET hangs or crashes when it collects garbage."""
        root = unpacked("trixie", "amd64", "wine64", "libwine", "libc6", "libunwind8", "libz-mingw-w64")
        # user32.dll needs zlib, marked as Wine's own. libwine's postinst script makes that copy, and unpacking does not run it.
        zlib = bytearray((root / "usr/x86_64-w64-mingw32/lib/zlib1.dll").read_bytes())
        zlib[64:96] = b"Wine builtin DLL".ljust(32, b"\0")
        builtin = root / "usr/lib/x86_64-linux-gnu/wine/x86_64-windows/zlib1.dll"
        with locked(HOME):
            if not builtin.exists() or builtin.read_bytes() != zlib:
                builtin.write_bytes(zlib)
        return root

    def boot(self, home: str) -> None:
        os.mkdir(f"{home}/wine")
        # Wine needs its own C library, and its files in their usual places. Only its processes see them there.
        inside = ["env", f"WINEPREFIX={home}/wine", "WINEDEBUG=-all", "LC_ALL=C.UTF-8", f"DOTNET_ROOT=Z:{self.folder}/dotnet",
                  "unshare", "--mount", "sh", "-c", 'mount -t overlay -o "lowerdir=$0/usr:/usr" none /usr && exec "$@"', str(self.system())]
        self.emulator = [*inside, "/usr/lib/wine/wine64"]
        subprocess.run([*inside, "/usr/lib/wine/wineserver64", "--persistent"], check=True)
        # Without these two, Wine does not offer to download Mono and Gecko.
        subprocess.run(["env", "WINEDLLOVERRIDES=mscoree,mshtml=", *self.emulator, "wineboot"], check=True)


class Arm64(Platform):
    rid = "linux-arm64"

    def system(self) -> Path:
        install("qemu-user-static")
        return arm64_libraries()

    def boot(self, home: str) -> None:
        # `veche dev` starts itself again, so the kernel has to know QEMU. Since Linux 6.7 a user namespace can tell it, without changing the machine.
        register = 'mount -t binfmt_misc none "$0" && cat /usr/lib/binfmt.d/qemu-aarch64.conf >"$0/register" && exec "$@"'
        # The processor of Graviton 2 and Ampere Altra. QEMU's default has pointer authentication, which is slow to emulate.
        self.emulator = ["env", "QEMU_CPU=neoverse-n1", f"QEMU_LD_PREFIX={arm64_libraries()}", f"DOTNET_ROOT={self.folder}/dotnet",
                         # QEMU 7.2 goes on running old code when .NET replaces it through a second mapping.
                         "DOTNET_EnableWriteXorExecute=0",
                         # Compiling is what is slowest here: only very hot code is compiled again, and an election waits for first calls.
                         "DOTNET_TieredPGO=0", "DOTNET_TC_CallCountThreshold=2000", "VECHE_ELECTION_TIMEOUT=10000", "VECHE_HEARTBEAT_INTERVAL=1000",
                         "Replica__ElectionTimeout=00:00:10",
                         "unshare", "--map-root-user", "--mount", "sh", "-c", register, "/proc/sys/fs/binfmt_misc"]
