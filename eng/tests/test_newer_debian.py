"""Where packages of newer Debian releases come from."""
import os
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from harness.newer_debian import mirror


class MirrorTests(unittest.TestCase):
    def test_it_is_found_before_apt_has_downloaded_any_list(self):
        with tempfile.TemporaryDirectory() as folder:
            Path(folder, "sources.list").write_text(
                "deb file:/mirror/debian-security bookworm-security main\n"
                "deb file:/mirror/debian bookworm main\n")
            Path(folder, "empty").mkdir()
            Path(folder, "apt.conf").write_text(
                f'Dir::Etc::sourcelist "{folder}/sources.list"; Dir::Etc::sourceparts "{folder}/empty";\n'
                f'Dir::State::lists "{folder}/empty"; Dir::Cache "{folder}/empty";\n')
            with mock.patch.dict(os.environ, APT_CONFIG=f"{folder}/apt.conf"):
                self.assertEqual("file:/mirror/debian/", mirror())
