#!/usr/bin/env python3
"""Checks that no folder in src/, web/src/ or tests/ holds too many source files to take in at a glance.

    folder_sizes.py [--self-check] ROOT

Files in sub-folders do not count towards their parent, and neither does test data. --self-check first verifies that
the rule catches a deliberate violation.
"""
import sys
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "support"))
import checks  # noqa: E402

MAX_FILES = 42
FOLDERS = ("src", "web/src", "tests")
SOURCE_SUFFIXES = (".h", ".cc", ".py", ".ts", ".tsx", ".css")


def check_tree(root: str) -> tuple[int, list[str]]:
    counts = Counter(file.parent for file in checks.project_files(root, *FOLDERS) if file.suffix in SOURCE_SUFFIXES)
    return counts.total(), [
        f"{folder}: {count} source files, at most {MAX_FILES}; group them into sub-folders by subject"
        for folder, count in counts.items()
        if count > MAX_FILES
    ]


def self_check() -> Iterator[str]:
    """A full folder must pass, and one more source file must cause exactly one problem."""
    for folder in FOLDERS:
        full = {f"{folder}/a/{number}.h": "" for number in range(MAX_FILES)}
        for extra, expected in (("data.txt", 0), ("b/more.cc", 0), ("more.cc", 1), ("more.tsx", 1)):
            found = checks.problems_in(full | {f"{folder}/a/{extra}": ""}, check_tree)
            if len(found) != expected:
                yield f"self-check: {folder}/a/{extra} gave {found}"


if __name__ == "__main__":
    sys.exit(checks.run("folder sizes", __doc__, self_check, check_tree))
