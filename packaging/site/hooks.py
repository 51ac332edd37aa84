"""Gives MkDocs the pages of manual.py and the sections of navigation.py. Any warning fails the build."""
import json
import logging
from pathlib import Path

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File, Files
from mkdocs.structure.pages import Page
from mkdocs.structure.toc import AnchorLink, TableOfContents

from manual import Manual
from navigation import sections

log = logging.getLogger("mkdocs.terrarium")


def source_name(manual: Manual, path: Path) -> str:
    """MkDocs recognises a page by its suffix, and derives the URL from this name."""
    url = manual.url(path)
    return url.removesuffix(".html") + ".md" if path in manual.documents else url


def on_config(config: MkDocsConfig) -> None:
    manual = config["extra"]["manual"] = Manual(Path(config["docs_dir"]).resolve())
    for problem in sorted(manual.problems):
        log.warning(problem)
    config["nav"] = [{"Overview": "index.md"}]
    for title, pages in sections(manual).items():
        config["nav"].append({title: [{label: source_name(manual, page)} for page, label in pages.items()]})


def on_files(files: Files, config: MkDocsConfig) -> Files:
    manual: Manual = config["extra"]["manual"]
    # Only the files of the theme are outside the manual.
    chosen = [file for file in files if not Path(file.abs_src_path or "").resolve().is_relative_to(manual.docs)]
    for path in sorted([*manual.documents, *manual.pictures]):
        file = File(source_name(manual, path), config["docs_dir"], config["site_dir"], use_directory_urls=False)
        file.abs_src_path = str(path)
        chosen.append(file)
    return Files(chosen)


def on_page_markdown(markdown: str, **_: object) -> str:
    return ""  # documents.py has parsed it already


def on_page_content(html: str, page: Page, config: MkDocsConfig, **_: object) -> str:
    manual: Manual = config["extra"]["manual"]
    document = manual.documents[Path(page.file.abs_src_path or "")]
    page.meta["heading"] = document.title
    page.toc = TableOfContents([AnchorLink(each.text, each.anchor, each.level) for each in document.headings])
    return document.html()


def on_post_build(config: MkDocsConfig) -> None:
    """Turns the search index into a script, because a page that is opened from a file cannot fetch JSON."""
    manual: Manual = config["extra"]["manual"]
    index = Path(config["site_dir"], "search", "search_index.json")
    titles = {manual.url(path): document.title for path, document in manual.documents.items() if path.suffix == ".md"}
    entries = []
    for entry in json.loads(index.read_text(encoding="utf-8"))["docs"]:
        url, _, anchor = entry["location"].partition("#")
        if anchor and url in titles:
            entries.append({"page": titles[url], **entry})
    index.with_name("sections.js").write_text(f"const SECTIONS = {json.dumps(entries)};\n", encoding="utf-8")
    index.unlink()
