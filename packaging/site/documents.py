"""Parses one file of the repository as a page.

The manual is written in GitHub's Markdown. MkDocs' own parser differs from that in nested lists, in the anchors of
headings, and in table cells with an escaped `|`, so a CommonMark parser replaces it.
"""
import re
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from markdown_it import MarkdownIt
from markdown_it.token import Token

MARKDOWN = MarkdownIt("commonmark").enable(["table", "strikethrough"])
SENTENCE_CHARACTERS = 60


@dataclass
class Heading:
    level: int
    text: str
    anchor: str


def plain_text(tokens: list[Token] | None) -> str:
    return "".join(" " if token.type == "softbreak" else token.content for token in tokens or [])


def enclosed(tokens: list[Token], kind: str) -> Iterator[list[Token]]:
    """The tokens of each element of a kind that cannot nest, from its opening token to its closing one."""
    start = 0
    for index, token in enumerate(tokens):
        if token.type == f"{kind}_open":
            start = index
        elif token.type == f"{kind}_close":
            yield tokens[start:index + 1]


def anchor_headings(tokens: list[Token]) -> list[Heading]:
    """Gives each heading the anchor that it has on GitHub."""
    headings: dict[str, Heading] = {}
    for opening, inline, _ in enclosed(tokens, "heading"):
        text = plain_text(inline.children)
        anchor = stem = re.sub(r"[^\w\- ]", "", text.lower()).replace(" ", "-")
        repeats = 0
        while anchor in headings:
            repeats += 1
            anchor = f"{stem}-{repeats}"
        opening.attrSet("id", anchor)
        headings[anchor] = Heading(int(opening.tag[1]), text, anchor)
    return list(headings.values())


def label_cells(table: list[Token]) -> None:
    """A phone shows a table of sentences as one block for each row, so each cell needs the name of its column."""
    columns = [plain_text(inline.children) for _, inline, _ in enclosed(table, "th")]
    for index, (cell, inline, _) in enumerate(enclosed(table, "td")):
        column = index % len(columns)
        if len(columns) > 2 or column > 0:
            cell.attrSet("data-column", columns[column])
        if column > 0 and len(plain_text(inline.children)) > SENTENCE_CHARACTERS:
            table[0].attrSet("class", "sentences")


class Document:
    """A Markdown file, or the listing of any other text file."""

    def __init__(self, path: Path, name: str) -> None:
        text = path.read_text(encoding="utf-8")
        if path.suffix == ".md":
            self.tokens = MARKDOWN.parse(text)
        else:
            self.tokens = [*MARKDOWN.parse(f"# `{name}`"), Token("code_block", "code", 0, content=text)]
        self.headings = anchor_headings(self.tokens)
        self.title = self.headings[0].text if self.headings else name
        for table in enclosed(self.tokens, "table"):
            label_cells(table)

    def inline_tokens(self) -> list[Token]:
        return [child for token in self.tokens for child in token.children or []]

    def html(self) -> str:
        return str(MARKDOWN.renderer.render(self.tokens, MARKDOWN.options, {}))
