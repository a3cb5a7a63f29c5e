"""The version of a checkout, and whether a release may be made from it."""
import subprocess
from pathlib import Path

TRIAL = "For a build that will not be published, use --trial"


class Refusal(Exception):
    """A release cannot be made as asked. The message says what to do."""


def version_of(root: Path) -> str:
    """Asks MSBuild, so that the rules are those of every build."""
    command = ["dotnet", "msbuild", "Directory.Build.props", "-target:TakeVersionFromTag", "-getProperty:Version"]
    return subprocess.check_output(command, cwd=root, text=True).strip()


def require_release_notes(root: Path, version: str) -> None:
    """The packages take their release notes from the changelog's first section. A prerelease may use the section of the release that it leads to."""
    heading = next((line for line in (root / "CHANGELOG.md").read_text().splitlines() if line.startswith("## ")), "")
    is_prerelease = "-" in version
    if heading.split()[1:2] not in ([version], [version.partition("-")[0]]) or ("unreleased" in heading and not is_prerelease):
        raise Refusal(f"the first section of CHANGELOG.md is '{heading}'. Make it '## {version}', commit, and move the tag. {TRIAL}")


def release_commit(root: Path, version: str) -> str:
    """HEAD, if it has the tag of this version and the working tree is clean."""
    def git(*arguments: str) -> str:
        return subprocess.check_output(["git", *arguments], cwd=root, text=True).rstrip()

    if not (root / ".git").exists():
        raise Refusal(f"{root} is not a git checkout, so it has no tag. Clone the repository and check out a tag. {TRIAL}")
    if changes := git("status", "--porcelain", "--untracked-files=normal"):
        raise Refusal(f"the working tree has uncommitted changes:\n{changes}\nCommit or remove them. {TRIAL}")
    tags = git("tag", "--no-column", "--points-at", "HEAD").split()
    if not tags:
        raise Refusal(f"HEAD has no tag. Create one with 'git tag -a vX.Y.Z', or get the existing ones with 'git fetch --tags'. {TRIAL}")
    if f"v{version}" not in tags:
        raise Refusal(f"HEAD has no release tag, only {', '.join(tags)}. A release tag looks like v1.2.3 or v1.2.3-rc.1, "
                      f"and is higher than every earlier one in the history of HEAD. {TRIAL}")
    return git("rev-parse", "HEAD")
