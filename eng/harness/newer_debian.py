"""Software of newer Debian releases, unpacked beside the system: nothing is installed, and only the mirror that the machine itself uses is asked."""
import os, platform, re, shutil, subprocess, sys

from .shell import say

# From the newest on: the first that has what is asked for has the newest of it.
SUITES = ["sid", "forky", "trixie"]
KEYS = "/usr/share/keyrings/debian-archive-keyring.gpg"


def mirror():
    """Where the machine gets the packages of its own release from."""
    # Without --no-release-info, apt names only the lists that it has downloaded, and a fresh machine has none.
    listed = subprocess.run(
        ["apt-get", "indextargets", "--no-release-info", "--format", "$(REPO_URI) $(RELEASE)", "Created-By: Packages"], capture_output=True, text=True).stdout
    for line in listed.splitlines():
        address, release = line.rsplit(" ", 1)
        # Updates and backports are on the same mirror, but security has one of its own, and others are not Debian's.
        if re.fullmatch("[a-z]+", release) and "debian" in address:
            return address
    sys.exit("apt on this machine names no mirror of Debian: newer packages come from there (see 'apt-get indextargets')")


class Release:
    """One release of Debian, as the mirror has it today; its lists are kept in a folder."""

    def __init__(self, suite: str, home: str, architecture: str | None = None) -> None:
        self.suite, self.home, self.address = suite, f"{home}/{suite}", mirror()
        for folder in ("parts", "lists/partial", "cache/archives/partial"):
            os.makedirs(f"{self.home}/{folder}", exist_ok=True)
        with open(f"{self.home}/parts/newer.sources", "w") as sources:
            sources.write(f"Types: deb deb-src\nURIs: {self.address}\nSuites: {suite}\nComponents: main\nSigned-By: {KEYS}\n")
        settings = {"Dir::Etc::sourcelist": "/dev/null", "Dir::Etc::sourceparts": f"{self.home}/parts", "Dir::State::lists": f"{self.home}/lists",
                    "Dir::Cache": f"{self.home}/cache", "Dir::Cache::pkgcache": "packages.bin", "Dir::Cache::srcpkgcache": "sources.bin",
                    # What is installed here has no say, and a user's folder cannot be read by apt's own user.
                    "Dir::State::status": "/dev/null", "APT::Sandbox::User": "", "APT::Update::Error-Mode": "any", "Acquire::Languages": "none",
                    "Acquire::IndexTargets::deb::DEP-11::DefaultEnabled": "false", "Acquire::Retries": "3"}
        if architecture:
            settings |= {"APT::Architecture": architecture, "APT::Architectures": architecture}
        self.options = [part for name, value in settings.items() for part in ("-o", f"{name}={value}")]
        self.apt("what Debian has", "apt-get", "-qq", "update")

    def apt(self, what, program, *arguments, cwd=None):
        done = subprocess.run([program, *self.options, *arguments], cwd=cwd, stdin=subprocess.DEVNULL, capture_output=True, text=True)
        if done.returncode:
            said = [line for line in done.stderr.splitlines() if line.startswith("E: ")] or done.stderr.splitlines()[-5:]
            sys.exit(f"could not get {what} ({self.suite}) from {self.address}: " + "; ".join(line.removeprefix("E: ") for line in said))
        return done.stdout

    def versions(self, package):
        """The versions of a package, the newest first; none when the release does not have it."""
        return re.findall(rf"^ *{re.escape(package)} \| +(\S+) \| .* Packages$", self.apt(package, "apt-cache", "madison", package), re.MULTILINE)

    def needed_by(self, packages, pattern):
        """The packages and all that they depend on, as far as the names match."""
        others = [f"--no-{kind}" for kind in ("recommends", "suggests", "conflicts", "breaks", "replaces", "enhances")]
        listed = self.apt("what depends on what", "apt-cache", "depends", "--recurse", *others, *packages)
        return sorted({line for line in listed.splitlines() if re.fullmatch(pattern, line)})

    def unpack(self, packages: list[str], into: str) -> None:
        """Packages, as NAME or NAME=VERSION, laid out below a folder as they would be below /."""
        archives = f"{into}/.archives"
        os.makedirs(archives, exist_ok=True)
        self.apt(", ".join(packages) if len(packages) < 6 else f"{len(packages)} packages", "apt-get", "-qq", "download", *packages, cwd=archives)
        for archive in sorted(os.listdir(archives)):
            subprocess.run(["dpkg", "-x", f"{archives}/{archive}", into], check=True)
        shutil.rmtree(archives)

    def unpack_source(self, source, version, member, into):
        """One file of what a package was made from."""
        archives = f"{into}/.source"
        os.makedirs(archives, exist_ok=True)
        self.apt(f"the source of {source}", "apt-get", "-qq", "source", "--download-only", f"{source}={version}", cwd=archives)
        original = next(name for name in os.listdir(archives) if ".orig.tar" in name)
        listed = subprocess.run(["tar", "-tf", f"{archives}/{original}"], capture_output=True, text=True, check=True).stdout.splitlines()
        inside = next(name for name in listed if name.split("/", 1)[-1] == member)
        with open(f"{into}/{os.path.basename(member)}", "wb") as file:
            subprocess.run(["tar", "-xOf", f"{archives}/{original}", inside], stdout=file, check=True)
        shutil.rmtree(archives)


def own_release(home):
    """The release that this machine runs, to get packages of it without installing them."""
    return Release(platform.freedesktop_os_release()["VERSION_CODENAME"], home)


def release_with(package, wanted, home):
    """The release with the wanted version (VERSION-REVISION) of a package, or else the newest of its series (3.5 of 3.5.30-2); and that version."""
    series = ".".join(wanted.split(".")[:2])
    for suite in SUITES:
        release = Release(suite, home)
        there = [version for version in release.versions(package) if version.startswith(series + ".")]
        if there:
            version = wanted if wanted in there else there[0]
            if version != wanted:
                say(f"{package} {wanted} is no longer on the mirror; {version} is taken")
            return release, version
    sys.exit(f"no {package} {series} on {mirror()} ({', '.join(SUITES)})")
