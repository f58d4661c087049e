#!/usr/bin/env python3
"""Checks that tests/scenarios.md lists every scenario, and that each names existing tests or says "not yet".

    scenarios.py [--self-check] ROOT

A name in backticks is a test (`Suite.Case`, in which `*` is a wildcard), a golden script of the Raft core, a fault or a
planted bug of the simulator, or `./dev soak NAME`. --self-check first verifies that each rule catches a deliberate
violation.
"""
import fnmatch
import re
import sys
from collections.abc import Iterator
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "support"))
import checks  # noqa: E402

PAGE = "tests/scenarios.md"
# The number of scenarios in each section, by the section's letter.
SCENARIO_COUNTS = {
    "A": 28,
    "B": 19,
    "C": 8,
    "D": 9,
    "E": 11,
    "F": 13,
    "G": 7,
    "H": 10,
    "I": 6,
    "J": 22,
    "K": 13,
    "L": 12,
}
# These sections are not tables. They list golden scripts, one for each scenario.
SCRIPT_SECTIONS = ("A", "B")

SECTION = re.compile(r"^## ([A-Z])\. .*?(?=^## |\Z)", re.MULTILINE | re.DOTALL)
ROW = re.compile(r"^\| (\d[\d, to]*) \|.*\| (.*) \|$", re.MULTILINE)
NAME = re.compile(r"`([^`]+)`")
TEST = re.compile(r"^TEST(?:_F|_P)?\((\w+),\s*(\w+)\)", re.MULTILINE)
QUOTED = re.compile(r'"(\w+)"')
SOAK = re.compile(r"^soak_(\w+)\(\)", re.MULTILINE)


def numbers(cell: str) -> Iterator[int]:
    """Expands a cell such as "1 to 3, 5" to 1, 2, 3, 5."""
    for part in cell.split(","):
        first, _, last = part.partition(" to ")
        yield from range(int(first), int(last or first) + 1)


def known_names(root: Path) -> set[str]:
    names = {
        path.stem for folder in ("tests/raft/testdata", "tests/sim/plants") for path in (root / folder).glob("*.*")
    }
    names |= {".".join(test) for _, text in checks.sources(root, "tests") for test in TEST.findall(text)}
    names |= {word for _, text in checks.sources(root, "src/sim") for word in QUOTED.findall(text)}
    catalogue = root / "scripts/soak.sh"
    soaks = SOAK.findall(catalogue.read_text(encoding="utf-8")) if catalogue.exists() else []
    return names | {f"./dev soak {name}" for name in soaks}


def check_section(letter: str, text: str, names: set[str]) -> Iterator[str]:
    found = [] if letter in SCRIPT_SECTIONS else [number for cell, _ in ROW.findall(text) for number in numbers(cell)]
    if letter in SCRIPT_SECTIONS:
        found = list(range(1, len(set(NAME.findall(text))) + 1))
    for number in range(1, SCENARIO_COUNTS.get(letter, 0) + 1):
        if found.count(number) != 1:
            yield f"{letter}{number} is listed {found.count(number)} times, not once"
    for cell, evidence in ROW.findall(text):
        if not NAME.search(evidence) and "not yet" not in evidence:
            yield f'{letter}{cell} names no test, and does not say "not yet"'
    evidence = " ".join([text] if letter in SCRIPT_SECTIONS else [last for _, last in ROW.findall(text)])
    for name in NAME.findall(evidence):
        if not fnmatch.filter(names, name):
            yield f"{letter} names {name}, which does not exist"


def check_tree(tree: str) -> tuple[int, list[str]]:
    root = Path(tree)
    sections = {match[1]: match[0] for match in SECTION.finditer((root / PAGE).read_text(encoding="utf-8"))}
    names = known_names(root)
    problems = [f"{PAGE}: {letter} is missing" for letter in SCENARIO_COUNTS if letter not in sections]
    for letter, text in sections.items():
        problems += [f"{PAGE}: {problem}" for problem in check_section(letter, text, names)]
    return 1, problems


def self_check() -> Iterator[str]:
    """Tests the checks on a made-up scenarios.md. The complete page must pass, and each deliberate violation must cause
    exactly one problem.
    """

    def page(**changed: str) -> str:
        rows = {letter: f"| 1 to {count} | all | `Suite.Ca*` |\n" for letter, count in SCENARIO_COUNTS.items()}
        rows |= {
            letter: " ".join(f"`script_{i}`" for i in range(SCENARIO_COUNTS[letter])) + "\n"
            for letter in SCRIPT_SECTIONS
        }
        return "".join(f"## {letter}. Name\n{text}" for letter, text in (rows | changed).items() if text)

    violations = {
        "a line that is missing": page(I="| 1, 2, 4 to 6 | most | `Suite.Case` |\n"),
        "a line that is there twice": page(I="| 1 to 6 | all | not yet |\n| 3 | again | not yet |\n"),
        "a script that is missing": page(B=" ".join(f"`script_{i}`" for i in range(1, SCENARIO_COUNTS["B"]))),
        "a letter that is missing": page(G=""),
        "a test that does not exist": page(G=f"| 1 to {SCENARIO_COUNTS['G']} | all | `Suite.Other*`, `Suite.Case` |\n"),
        "no test": page(G=f"| 1 to {SCENARIO_COUNTS['G']} | all | surely |\n"),
    }
    for violation, text in {"nothing": page(), **violations}.items():
        files = {PAGE: text, "tests/x/a_test.cc": "TEST_F(Suite, Case) {\n"}
        files |= {f"tests/raft/testdata/script_{i}.txt": "" for i in range(SCENARIO_COUNTS["A"])}
        found = checks.problems_in(files, check_tree)
        if len(found) != (1 if violation != "nothing" else 0):
            yield f"self-check: {violation} gave {found}"


if __name__ == "__main__":
    sys.exit(checks.run("scenarios", __doc__, self_check, check_tree))
