#!/usr/bin/env python3
"""Checks the references in the docs, and the references from code to the docs.

    doc_references.py [--self-check] ROOT

These must exist: the file and heading that a relative link points to, a source file whose path a page gives in
backticks, and a page that code cites. --self-check first verifies that each rule catches a deliberate violation.
"""
import functools
import re
import sys
from collections.abc import Iterator
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "support"))
import checks  # noqa: E402

LINK = re.compile(r"\]\(([^)\s]+)\)")
BLOCK = re.compile(r"^```.*?^```", re.MULTILINE | re.DOTALL)
# A path in backticks that has a folder and the extension of a source file.
NAMED_FILE = re.compile(r"`((?:[\w.-]+/)+[\w-]+\.(?:h|cc|ts|tsx|py|proto|txt|md|mjs|sh))`")
CITED_PAGE = re.compile(r"(?<![\w/.-])((?:[\w-]+/)*[\w-]+\.md)\b")
URL = re.compile(r"\w+://\S+")
CODE_SUFFIXES = (".h", ".cc", ".ts", ".tsx", ".py", ".proto", ".txt", ".mjs", ".sh", ".css")
CODE_FOLDERS = (
    "src",
    "tests",
    "bench",
    "proto",
    "cmake",
    "scripts",
    "web/src",
    "web/lab",
    "web/e2e",
    "web/test",
    "web/tools",
    "web/e2e-node",
)


def pages(root: Path) -> list[Path]:
    return [
        root / "README.md",
        root / "CONTRIBUTING.md",
        *(page for folder in ("docs", "src", "tests") for page in sorted((root / folder).rglob("*.md"))),
    ]


@functools.cache
def anchors(text: str) -> set[str]:
    """Returns the anchors that GitHub generates for the headings."""
    headings = re.findall(r"^#+ +(.+)$", BLOCK.sub("", text), re.MULTILINE)
    return {re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-") for heading in headings}


def check_page(root: Path, page: Path) -> Iterator[str]:
    text = page.read_text(encoding="utf-8")
    name = page.relative_to(root).as_posix()
    for link in LINK.findall(BLOCK.sub("", text)):
        if URL.match(link):
            continue
        path, _, anchor = link.partition("#")
        target = page.parent / path if path else page
        if not target.exists():
            yield f"{name}: a link to {link}, which does not exist"
        elif anchor and anchor not in anchors(target.read_text(encoding="utf-8")):
            yield f"{name}: a link to {link}, which has no such heading"
    for file in NAMED_FILE.findall(text):
        if not any(
            (folder / file).exists() for folder in (root, root / "src", root / "web", root / "web/src", page.parent)
        ):
            yield f"{name}: names {file}, which does not exist"


def check_code(root: Path, file: Path) -> Iterator[str]:
    name = file.relative_to(root).as_posix()
    for number, line in enumerate(file.read_text(encoding="utf-8").split("\n"), 1):
        if ".md" not in line:  # This test is much faster than the regular expressions.
            continue
        for page in CITED_PAGE.findall(URL.sub("", line)):
            if not (root / page).exists() and not (file.parent / page).exists():
                yield f"{name}:{number}: cites {page}, which does not exist"


def check_tree(tree: str) -> tuple[int, list[str]]:
    root = Path(tree)
    manual = pages(root)
    problems = [problem for page in manual for problem in check_page(root, page)]
    code = [root / "dev"] if (root / "dev").exists() else []
    for folder in CODE_FOLDERS:
        code += [
            path
            for path in sorted((root / folder).rglob("*"))
            if path.suffix in CODE_SUFFIXES and "node_modules" not in path.parts
        ]
    # The self-checks in this folder cite pages that do not exist.
    code = [file for file in code if file.parent != root / "tests/lint"]
    problems += [problem for file in code for problem in check_code(root, file)]
    return len(manual) + len(code), problems


def self_check() -> Iterator[str]:
    """A clean tree must have no problem, and each violation must cause exactly one."""
    clean = {
        "README.md": "# Name\n[page](docs/a.md#two-words-p1) `src/x/a.cc` `x/a.cc`\n```\n[no](link)\n```\n",
        "CONTRIBUTING.md": "",
        "docs/a.md": "## Two words (P1)\n[up](../README.md) [out](https://example.org/x.md)\n",
        "src/x/a.cc": "// docs/a.md, and https://example.org/doc/b.md\n",
    }
    violations = {
        "a link": {"docs/b.md": "[x](c.md)"},
        "a link in a sub-folder": {"docs/operate/b.md": "[x](a.md)"},
        "a heading": {"docs/b.md": "[x](a.md#three)"},
        "a file": {"docs/b.md": "`src/x/b.cc`"},
        "a cited page": {"src/x/b.cc": "// b.md, rule 3\n"},
    }
    for violation, files in {"nothing": {}, **violations}.items():
        found = checks.problems_in(clean | files, check_tree)
        if len(found) != (1 if files else 0):
            yield f"self-check: {violation} gave {found}"


if __name__ == "__main__":
    sys.exit(checks.run("docs", __doc__, self_check, check_tree))
