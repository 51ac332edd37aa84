"""Collects the pages of docs/ and the files that they link to, and checks and rewrites those links.

The site must work without the repository, so a linked file outside docs/ becomes a page below source/.
"""
import posixpath
from pathlib import Path
from urllib.parse import quote, unquote, urlsplit

from markdown_it.token import Token

from documents import Document, enclosed, plain_text

PICTURES = (".svg", ".png", ".gif")


def replace_by_text(link: list[Token], folder: str) -> None:
    for token in link[0], link[-1]:
        token.type = "text"
    if folder not in plain_text(link):
        link[-1].content = f" ({folder}/ in the source tree)"


class Manual:
    def __init__(self, docs: Path) -> None:
        self.docs = docs
        self.root = docs.parent
        self.documents: dict[Path, Document] = {}
        self.pictures: set[Path] = set()
        self.problems: list[str] = []
        self._pending: list[Path] = []
        for page in sorted(docs.rglob("*.md")):
            self._load(page)
        while self._pending:
            self._relink(self._pending.pop())

    def name(self, path: Path) -> str:
        return path.relative_to(self.root).as_posix()

    def url(self, path: Path) -> str:
        """Where the file is in the site."""
        place = path.relative_to(self.docs) if path.is_relative_to(self.docs) else Path("source", self.name(path))
        if path.name == "README.md":
            place = place.with_name("index.md")
        visible = place.as_posix().replace("/.", "/dot-")  # web servers often hide .ci/ and the like
        return visible if path.suffix in PICTURES else visible.removesuffix(".md") + ".html"

    def _load(self, path: Path) -> Document:
        if path not in self.documents:
            self.documents[path] = Document(path, self.name(path))
            self._pending.append(path)
        return self.documents[path]

    def _relink(self, page: Path) -> None:
        tokens = self.documents[page].inline_tokens()
        for link in enclosed(tokens, "link"):
            self._follow(page, link, "href")
        for token in tokens:
            if token.type == "image":
                self._follow(page, [token], "src")

    def _follow(self, page: Path, link: list[Token], attribute: str) -> None:
        written = str(link[0].attrs[attribute])
        address = urlsplit(written)
        if address.scheme or address.netloc:
            return
        target = (page.parent / unquote(address.path)).resolve() if address.path else page
        if (target / "README.md").exists():
            target /= "README.md"
        if not target.exists() or not target.is_relative_to(self.root):
            self.problems.append(f"{self.name(page)}: broken link to {unquote(written)}: no such file")
            return
        if target.is_dir():
            replace_by_text(link, self.name(target))
            return
        if target.suffix in PICTURES:
            self.pictures.add(target)
        elif unquote(address.fragment) not in ["", *(heading.anchor for heading in self._load(target).headings)]:
            self.problems.append(f"{self.name(page)}: broken link to {unquote(written)}: no such heading")
        relative = posixpath.relpath(self.url(target), posixpath.dirname(self.url(page)) or ".")
        link[0].attrSet(attribute, address._replace(path=quote(relative)).geturl())
        link[0].meta["target"] = target
