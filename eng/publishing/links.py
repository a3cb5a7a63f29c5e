"""Finds the links of a static site that lead to no file or anchor in it. Links to other sites are not followed."""
from html.parser import HTMLParser
from pathlib import Path
from urllib.parse import unquote, urlsplit


class Page(HTMLParser):
    def __init__(self, file: Path) -> None:
        super().__init__()
        self.links: set[str] = set()
        self.anchors: set[str] = set()
        self.feed(file.read_text(encoding="utf-8"))

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self.links.update(value for name, value in attrs if value and name in ("href", "src"))
        self.anchors.update(value for name, value in attrs if value and name == "id")


def broken_links(site: Path) -> list[str]:
    site = site.resolve()
    pages = {file: Page(file) for file in sorted(site.rglob("*.html"))}

    def leads_somewhere(file: Path, link: str) -> bool:
        url = urlsplit(link)
        if url.scheme or url.netloc:
            return url.scheme != "xref"
        target = (file.parent / unquote(url.path)).resolve() if url.path else file
        if not target.is_relative_to(site) or not target.exists():
            return False
        return not url.fragment or (target in pages and unquote(url.fragment) in pages[target].anchors)

    return [f"{file.relative_to(site)}: {link}" for file, page in pages.items() for link in sorted(page.links) if not leads_somewhere(file, link)]
