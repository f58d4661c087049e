"""Adapts the pages, which are written to be read in the repository, to the site that MkDocs builds (see mkdocs.yml).

A page may link to any file of the repository. MkDocs knows only the files in docs/, so these hooks add every linked
file to the site, below repository/, and redirect the links. A source file is shown as a page with one code block.
"""
import os
import re
from pathlib import Path
from typing import Any

from mkdocs.structure.files import File, Files
from mkdocs.structure.pages import Page

ROOT = Path(__file__).resolve().parents[2]
DOCS = ROOT / "docs"

# Matches a code block, which must stay unchanged, or the path of a relative link. A URL has a colon and does not match.
BLOCK_OR_LINK = re.compile(r"^```.*?^```|(?<=\]\()(?P<path>[^)\s#:]+)(?=[)#])", re.MULTILINE | re.DOTALL)
# Matches a code block, or a paragraph's last line if a list follows without a blank line.
BLOCK_OR_LINE_BEFORE_LIST = re.compile(r"(?s:^```.*?^```)|(?P<line>^(?![-*] |\d+\. |\s).+\n)(?=- |1\. )", re.MULTILINE)


def site_path(source: Path) -> str:
    """Returns the path under which MkDocs knows a file of the repository."""
    if source.is_relative_to(DOCS):
        return source.relative_to(DOCS).as_posix()
    # MkDocs makes a page only of a file whose name ends in .md.
    return f"repository/{source.relative_to(ROOT).as_posix().removesuffix('.md')}.md"


def redirect_links(markdown: str, source: Path) -> str:
    def redirect(match: re.Match[str]) -> str:
        if not match["path"]:
            return match[0]
        return os.path.relpath(site_path((source.parent / match["path"]).resolve()), Path(site_path(source)).parent)

    return BLOCK_OR_LINK.sub(redirect, markdown)


def link_targets(source: Path) -> list[Path]:
    matches = BLOCK_OR_LINK.finditer(source.read_text(encoding="utf-8"))
    return [(source.parent / match["path"]).resolve() for match in matches if match["path"]]


def github_anchor(heading: str, separator: str) -> str:
    return re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", separator)


def add_file(site: Files, path: str, source: Path, config: Any) -> None:
    file = File(path, config["docs_dir"], config["site_dir"], config["use_directory_urls"])
    file.abs_src_path = str(source)
    site.append(file)


def on_config(config: Any) -> None:
    config["mdx_configs"].setdefault("toc", {})["slugify"] = github_anchor


def on_files(files: Files, config: Any) -> Files:
    """Leaves out the scripts in docs/tools, and adds the files outside docs/ that pages link to, directly or not."""
    site = Files([file for file in files if not file.src_uri.endswith((".py", ".pyc"))])
    unread = [Path(file.abs_src_path) for file in site.documentation_pages()]
    while unread:
        for target in link_targets(unread.pop()):
            if not target.is_file() or site_path(target) in site:
                continue  # MkDocs itself reports a link to a missing file.
            add_file(site, site_path(target), target, config)
            if target.suffix == ".md":
                unread.append(target)
    # The theme's pages load jQuery under this file name, but Debian 12's copy of the theme has it under another name.
    if "js/jquery-3.6.0.min.js" not in site:
        add_file(site, "js/jquery-3.6.0.min.js", Path("/usr/share/javascript/jquery/jquery.min.js"), config)
    return site


def unescape_bars_in_code(table_row: re.Match[str]) -> str:
    return re.sub("`[^`]*`", lambda code: code[0].replace("\\|", "|"), table_row[0])


def on_page_markdown(markdown: str, page: Page, **_: Any) -> str:
    source = Path(page.file.abs_src_path)
    if source.suffix != ".md":
        page.title = source.relative_to(ROOT).as_posix()
        return f"# `{page.title}`\n\n``````\n{source.read_text(encoding='utf-8')}``````\n"
    markdown = redirect_links(markdown, source)
    # In a table, GitHub needs a backslash before a "|" in code. Remove that backslash, because MkDocs would display it.
    markdown = re.sub(r"^\|.*", unescape_bars_in_code, markdown, flags=re.MULTILINE)
    # Unlike GitHub, MkDocs recognizes a list only after a blank line.
    return BLOCK_OR_LINE_BEFORE_LIST.sub(lambda match: match[0] + "\n" if match["line"] else match[0], markdown)


def on_page_content(html: str, **_: Any) -> str:
    """Gives tables the theme's style. The theme's own script for this is missing in Debian 12."""
    return html.replace("<table>", '<table class="docutils">')
