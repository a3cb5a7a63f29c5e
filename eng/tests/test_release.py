"""The version that a build takes from git, and what eng/release refuses, in repositories that are made up here."""
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from harness import ROOT
from publishing import verify
from publishing.checkout import Refusal, release_commit, require_release_notes, version_of


class Repository(unittest.TestCase):
    def setUp(self):
        self.enterContext(mock.patch.dict(os.environ, GIT_CONFIG_GLOBAL=os.devnull, DOTNET_NOLOGO="1"))
        self.work = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.root = self.sources(self.work / "a checkout")
        self.git("init")
        self.git("add", ".")
        self.commit()

    def sources(self, root):
        (root / "eng/build").mkdir(parents=True)
        for file in ("Directory.Build.props", "eng/build/Version.proj"):
            shutil.copy(ROOT / file, root / file)
        return root

    def git(self, *arguments):
        command = ["git", "-c", "user.name=test", "-c", "user.email=test@localhost", *arguments]
        return subprocess.run(command, cwd=self.root, check=True, capture_output=True, text=True).stdout.strip()

    def commit(self):
        self.git("commit", "--allow-empty", "-m", "a change")


class VersionTests(Repository):
    def test_other_tags_and_tags_of_later_commits_do_not_count(self):
        for tag in ("nightly", "1.2.3", "v1.2", "v1.2.3.4", "v01.2.3", "v1.2.3-rc.01", "v1.2.3+build", "old/v1.2.3"):
            self.git("tag", tag)
        self.commit()
        self.git("tag", "v2.0.0")
        self.git("checkout", "HEAD~")
        self.assertEqual("0.1.0", version_of(self.root))

    def test_a_release_wins_over_its_candidate_and_over_lower_versions(self):
        self.git("tag", "v1.9.0")
        self.git("tag", "v1.10.0")
        self.git("tag", "-a", "v1.10.0-rc.1", "-m", "candidate")
        self.assertEqual("1.10.0", version_of(self.root))

    def test_later_commits_sort_between_their_tag_and_the_next(self):
        self.git("tag", "v1.2.9-rc.1")
        self.commit()
        self.assertEqual("1.2.9-rc.1.dev.1", version_of(self.root))
        self.git("tag", "v1.2.9")
        self.commit()
        self.commit()
        self.assertEqual("1.2.10-0.dev.2", version_of(self.root))

    def test_a_shallow_clone_without_the_tag_has_the_default(self):
        self.git("tag", "v1.2.3")
        self.commit()
        self.git("clone", "--depth=1", self.root.as_uri(), str(self.work / "shallow"))
        self.assertEqual("0.1.0", version_of(self.work / "shallow"))

    def test_sources_inside_another_repository_do_not_take_its_tag(self):
        self.git("tag", "v1.2.3")
        self.assertEqual("0.1.0", version_of(self.sources(self.root / "vendor/veche")))

    def test_a_given_version_wins(self):
        self.git("tag", "v1.2.3")
        command = ["dotnet", "msbuild", "Directory.Build.props", "-target:TakeVersionFromTag", "-getProperty:Version", "-p:Version=0.1.0"]
        self.assertEqual("0.1.0", subprocess.check_output(command, cwd=self.root, text=True).strip())


class RefusalTests(Repository):
    def refused(self, message):
        with self.assertRaisesRegex(Refusal, f"(?s){message}.*--trial"):
            release_commit(self.root, "1.2.3")

    def test_a_clean_tagged_commit_is_released(self):
        self.git("tag", "v1.2.3")
        self.assertEqual(self.git("rev-parse", "HEAD"), release_commit(self.root, "1.2.3"))

    def test_the_tag_must_be_on_head(self):
        self.git("tag", "v1.2.3")
        self.commit()
        self.refused("HEAD has no tag")
        self.git("tag", "v1.3")
        self.refused("no release tag, only v1.3")

    def test_changed_and_untracked_files_are_named(self):
        self.git("tag", "v1.2.3")
        self.git("config", "status.showUntrackedFiles", "no")
        (self.root / "New.cs").touch()
        (self.root / "eng/build/Version.proj").write_text("")
        self.refused("uncommitted changes.*eng/build/Version.proj.*New.cs")

    def test_sources_outside_git_are_refused(self):
        shutil.rmtree(self.root / ".git")
        self.refused("not a git checkout")

    def test_the_first_section_of_the_changelog_must_be_about_the_version(self):
        def release(version, heading):
            (self.root / "CHANGELOG.md").write_text(f"# Changelog\n\n{heading}\n- new\n")
            require_release_notes(self.root, version)

        release("1.2.3", "## 1.2.3 (2027-01-01)")
        release("1.2.3-rc.1", "## 1.2.3-rc.1")
        release("1.2.3-rc.1", "## 1.2.3 (unreleased)")
        for heading in ("## 1.2.3 (unreleased)", "## 1.2.30", "## 1.2.3-rc.1", "## 1.2.4\n- newer\n## 1.2.3", ""):
            with self.subTest(heading), self.assertRaisesRegex(Refusal, "Make it '## 1.2.3'"):
                release("1.2.3", heading)

    def test_a_program_of_another_version_is_noticed(self):
        program = self.work / "veche"
        program.write_text("#!/bin/sh\necho veche 1.2.3-rc.1+abc\n")
        program.chmod(0o755)
        with self.assertRaisesRegex(verify.Mismatch, "but the version is 1.2.3"):
            verify.prints_version("the program", program, "1.2.3")
