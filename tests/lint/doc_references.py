#!/usr/bin/env python3
"""The docs' own rules: every page, heading and file that a page or a comment refers to exists.

    docs.py [--self-check] ROOT

The check covers links and their headings in every page, files that a page names in backticks, and pages that a comment
cites. --self-check first demands that each rule catches a planted breach.
"""
import re
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "support"))
import checks  # noqa: E402

LINK = re.compile(r"\]\(([^)\s]+)\)")
BLOCK = re.compile(r"^```.*?^```", re.MULTILINE | re.DOTALL)
# `src/raft/core.h`, `raft/core.h`, `tests/sim/seeds.txt`: a path with a folder and an ending that sources have.
NAMED_FILE = re.compile(r"`((?:[\w.-]+/)+[\w-]+\.(?:h|cc|ts|tsx|py|proto|txt|md|mjs|sh))`")
CITED_PAGE = re.compile(r"(?<![\w/.-])((?:[\w-]+/)*[\w-]+\.md)\b")
URL = re.compile(r"\w+://\S+")
CODE = (".h", ".cc", ".ts", ".tsx", ".py", ".proto", ".txt", ".mjs", ".sh", ".css")
CODE_FOLDERS = ("src", "tests", "bench", "proto", "cmake", "web/src", "web/e2e", "web/test", "web/tools", "web/e2e-node")


def pages(root):
    return [root / "README.md", root / "CONTRIBUTING.md", *sorted((root / "docs").glob("*.md")), *sorted((root / "src").rglob("*.md")), *sorted((root / "tests").glob("*.md"))]


def anchors(text):
    """GitHub's names of the headings."""
    headings = re.findall(r"^#+ +(.+)$", BLOCK.sub("", text), re.MULTILINE)
    return {re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-") for heading in headings}


def check_page(root, page):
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
        if not any((folder / file).exists() for folder in (root, root / "src", root / "web", root / "web/src", page.parent)):
            yield f"{name}: names {file}, which does not exist"


def check_code(root, file):
    name = file.relative_to(root).as_posix()
    for number, line in enumerate(file.read_text(encoding="utf-8").split("\n"), 1):
        for page in CITED_PAGE.findall(URL.sub("", line)):
            if not (root / page).exists() and not (file.parent / page).exists():
                yield f"{name}:{number}: cites {page}, which does not exist"


def check_tree(root):
    root = Path(root)
    manual = pages(root)
    problems = [problem for page in manual for problem in check_page(root, page)]
    code = [root / "dev"] if (root / "dev").exists() else []
    for folder in CODE_FOLDERS:
        code += [path for path in sorted((root / folder).rglob("*")) if path.suffix in CODE and "node_modules" not in path.parts]
    code = [file for file in code if file != Path(__file__).resolve() and file.name != "docs.py"]
    problems += [problem for file in code for problem in check_code(root, file)]
    return len(manual) + len(code), problems


def self_check():
    """A clean tree has no problem, and each breach gives exactly one."""
    clean = {
        "README.md": "# Name\n[page](docs/a.md#two-words-p1) `src/x/a.cc` `x/a.cc`\n```\n[no](link)\n```\n",
        "CONTRIBUTING.md": "",
        "docs/a.md": "## Two words (P1)\n[up](../README.md) [out](https://example.org/x.md)\n",
        "src/x/a.cc": "// docs/a.md, and https://example.org/doc/b.md\n",
    }
    breaches = {
        "a link": {"docs/b.md": "[x](c.md)"},
        "a heading": {"docs/b.md": "[x](a.md#three)"},
        "a file": {"docs/b.md": "`src/x/b.cc`"},
        "a cited page": {"src/x/b.cc": "// b.md, rule 3\n"},
    }
    for breach, files in {"nothing": {}, **breaches}.items():
        with tempfile.TemporaryDirectory() as folder:
            for name, text in {**clean, **files}.items():
                path = Path(folder) / name
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_text(text, encoding="utf-8")
            found = check_tree(folder)[1]
        if len(found) != (1 if files else 0):
            yield f"self-check: {breach} gave {found}"


if __name__ == "__main__":
    sys.exit(checks.run("docs", __doc__, self_check, check_tree))
