"""The link check of eng/api-reference, on a site that is made up here."""
import tempfile
import unittest
from pathlib import Path

from publishing.links import broken_links


class LinkTests(unittest.TestCase):
    def broken(self, *links):
        site = Path(self.enterContext(tempfile.TemporaryDirectory())) / "site"
        (site / "api").mkdir(parents=True)
        (site.parent / "outside.html").touch()
        (site / "api/A type.html").write_text('<h2 id="Method">Method</h2><a href="../index.html#top">back</a>')
        (site / "index.html").write_text('<h1 id="top"></h1>' + "".join(f'<a href="{link}"></a>' for link in links))
        return [problem.removeprefix("index.html: ") for problem in broken_links(site)]

    def test_pages_anchors_and_other_sites_are_accepted(self):
        self.assertEqual([], self.broken("api/A%20type.html", "api/A%20type.html#Method", "#top", "https://example.com/a#b"))

    def test_missing_pages_and_anchors_are_named(self):
        links = ["#bottom", "../outside.html", "api/A%20type.html#Gone", "api/Gone.html", "xref:Veche.Gone"]
        self.assertEqual(links, self.broken(*links))
