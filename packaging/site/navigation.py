"""Derives the navigation from docs/README.md: each second-level heading is a section, with the pages that it lists."""
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from documents import enclosed, plain_text
from manual import Manual


@dataclass
class Entry:
    section: str
    label: str
    page: Path
    begins_row: bool


def index_entries(manual: Manual) -> Iterator[Entry]:
    tokens = manual.documents[manual.docs / "README.md"].tokens
    section = ""
    for index, token in enumerate(tokens):
        if token.type == "heading_open" and token.tag == "h2":
            section = plain_text(tokens[index + 1].children)
        for link in enclosed(token.children or [], "link"):
            page = link[0].meta.get("target")
            if section and page and page.suffix == ".md":
                yield Entry(section, plain_text(link), page, begins_row=tokens[index - 2].type == "tr_open")


def sections(manual: Manual) -> dict[str, dict[Path, str]]:
    """The pages of each section, with their labels. Each page appears once, where it has its own row if it has one."""
    entries = list(index_entries(manual))
    with_row = {entry.page for entry in entries if entry.begins_row}
    placed = {manual.docs / "README.md"}
    found: dict[str, dict[Path, str]] = {}
    for entry in entries:
        if entry.page in placed or (entry.page in with_row and not entry.begins_row):
            continue
        placed.add(entry.page)
        folder = entry.page.parent
        has_own_index = folder.parent == manual.docs and (folder / "README.md").exists()
        section = folder.name.capitalize() if has_own_index else entry.section
        # A label from the middle of a sentence does not make sense alone.
        label = entry.label if entry.label[:1].isupper() else manual.documents[entry.page].title
        found.setdefault(section, {})[entry.page] = label
    return found
