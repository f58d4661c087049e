#!/usr/bin/env python3
"""Checks that terms which docs/glossary.md has replaced do not return to the code or the docs.

    retired_terms.py [--self-check] ROOT

In the folders that FOLDERS lists, the check covers the names of files, and the text of source files and pages. It lists
only terms that have no other meaning in Parley. --self-check first verifies that each term is caught.
"""
import fnmatch
import re
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "support"))
import checks  # noqa: E402

FOLDERS = ("src", "tests", "bench", "web/src", "web/lab", "docs")
TEXT_SUFFIXES = (".h", ".cc", ".py", ".ts", ".tsx", ".css", ".md")

# These files must keep released names, or must list the retired terms. proto/ must also keep released names, so it is
# not in FOLDERS.
EXEMPT_FILES = (
    "src/raft/deprecated*.h",
    "src/raft/stewardship.h",  # An include path of the released library.
    "src/node/peer/peer_codec.cc",  # Uses the field `founders` of peer.proto.
    "tests/raft/released_names_test.cc",
    "docs/glossary.md",
    "tests/released/*",
    "tests/lint/retired_terms.py",
)


class RetiredTerm(NamedTuple):
    stem: str  # Lowercase text that every match contains. Searching for it is much faster than trying the pattern.
    pattern: re.Pattern[str]
    advice: str  # What to write instead.


def word(stem: str, advice: str) -> RetiredTerm:
    """Matches the stem at the start of a word, or of a part of a snake_case or CamelCase name."""
    return RetiredTerm(stem, re.compile(rf"(?<![A-Za-z])(?i:{stem})|(?<!Zoo){stem.capitalize()}"), advice)


RETIRED = [
    word("keeper", "name the class after its job, as in LogCompactor"),
    word("founder", 'use "bootstrapper" or "initial member"'),
    word("errand", 'use "RPC helper" or "admin operation"'),
    word("doorway", 'use "listener"'),
    word("patrol", 'use "scrubber"'),
    word("spreader", 'use "replicator"'),
    word("stewardship", 'use "membership policy"'),
    word("abdication", 'use "step-down"'),
    RetiredTerm("owned by:", re.compile("Owned by:"), "say in a sentence which thread may use the class"),
    # The ordinary verb is allowed, so this matches only what looks like a name or a path.
    RetiredTerm(
        "shipped",
        re.compile(r"\wShipped|Shipped\w|SHIPPED|[_/:]shipped|namespace shipped|shipped(?:[_/(]|::|\.\w| =)"),
        'use "simulated"',
    ),
]


def problems_in_text(text: str) -> Iterator[tuple[int, str]]:
    """Yields the line number and a description of each problem."""
    lowercase = text.lower()
    candidates = [term for term in RETIRED if term.stem in lowercase]
    for number, line in enumerate(text.split("\n"), 1):
        for term in candidates:
            if match := term.pattern.search(line):
                yield number, f'"{match[0]}" is a retired term; {term.advice}'


def check_tree(root: str) -> tuple[int, list[str]]:
    files = [
        file
        for file in checks.project_files(root, *FOLDERS)
        if not any(fnmatch.fnmatch(file.as_posix(), pattern) for pattern in EXEMPT_FILES)
    ]
    problems = []
    for file in files:
        problems += [f"{file}: {problem}" for _, problem in problems_in_text(file.as_posix())]
        if file.suffix in TEXT_SUFFIXES:
            text = (Path(root) / file).read_text(encoding="utf-8")
            problems += [f"{file}:{number}: {problem}" for number, problem in problems_in_text(text)]
    return len(files), problems


def self_check() -> Iterator[str]:
    """Tests the check itself on sample files. The files in `clean` must cause no problem report, and each sample
    violation must cause exactly one.
    """
    clean = {
        "docs/a.md": "ZooKeeper is shipped with a bookkeeper. Shipped files are owned by root.",
        "docs/glossary.md": "Keeper",
        "src/raft/deprecated_names.h": "using Stewardship = MembershipPolicy;",
        "tests/released/a.py": "# The founder.",
    }
    violations = [
        ("src/a/a.h", "class LogKeeper;"),
        ("src/a/a.cc", "int log_keeper_;"),
        ("src/a/log_keeper.txt", ""),
        ("tests/a/a.cc", "// The founders vote."),
        ("bench/a.py", "ERRAND = 1"),
        ("web/src/a.tsx", "<Doorway />"),
        ("docs/b/a.md", "The patrol runs."),
        ("src/a/a.h", "kSpreaderThreads"),
        ("src/raft/a.h", "Stewardship"),
        ("src/a/a.cc", "on_abdication()"),
        ("src/a/a.h", "// Owned by: nobody."),
        ("src/a/a.h", "ShippedNode node;"),
        ("src/sim/shipped/a.h", ""),
        ("tests/a/a.py", "shipped = 1"),
    ]
    if found := checks.problems_in(clean, check_tree):
        yield f"self-check: the clean tree gave {found}"
    for name, text in violations:
        if len(found := checks.problems_in({name: text}, check_tree)) != 1:
            yield f"self-check: '{text}' in {name} gave {found}"


if __name__ == "__main__":
    sys.exit(checks.run("retired terms", __doc__, self_check, check_tree))
