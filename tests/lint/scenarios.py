#!/usr/bin/env python3
"""tests/scenarios.md: no scenario is missing from it, and each names tests that exist or says "not yet".

    scenarios.py [--self-check] ROOT

A name in backticks is a test (`Suite.Case`, where `*` stands for the rest), a golden script of the core, a fault or a
plant of the simulator, or `./dev soak NAME`. --self-check first demands that each rule catches a planted breach.
"""
import fnmatch
import re
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "support"))
import checks  # noqa: E402

PAGE = "tests/scenarios.md"
# How many lines each letter has; a line of A or B is a script.
LINES = {"A": 28, "B": 19, "C": 8, "D": 8, "E": 11, "F": 13, "G": 7, "H": 10, "I": 6, "J": 22, "K": 11}
LISTED = ("A", "B")

SECTION = re.compile(r"^## ([A-Z])\. .*?(?=^## |\Z)", re.MULTILINE | re.DOTALL)
ROW = re.compile(r"^\| (\d[\d, to]*) \|.*\| (.*) \|$", re.MULTILINE)
NAME = re.compile(r"`([^`]+)`")
TEST = re.compile(r"^TEST(?:_F|_P)?\((\w+),\s*(\w+)\)", re.MULTILINE)
QUOTED = re.compile(r'"(\w+)"')


def numbers(cell):
    """Of "1 to 3, 5": 1, 2, 3, 5."""
    for part in cell.split(","):
        first, _, last = part.partition(" to ")
        yield from range(int(first), int(last or first) + 1)


def known_names(root):
    names = {path.stem for folder in ("tests/raft/testdata", "tests/sim/plants") for path in (root / folder).glob("*.*")}
    names |= {".".join(test) for _, text in checks.sources(root, "tests") for test in TEST.findall(text)}
    names |= {word for _, text in checks.sources(root, "src/sim") for word in QUOTED.findall(text)}
    dev = root / "dev"
    return names | {f"./dev soak {name}" for name in re.findall(r"^soak_(\w+)\(\)", dev.read_text(encoding="utf-8") if dev.exists() else "", re.MULTILINE)}


def check_section(letter, text, names):
    found = [] if letter in LISTED else [number for cell, _ in ROW.findall(text) for number in numbers(cell)]
    if letter in LISTED:
        found = list(range(1, len(set(NAME.findall(text))) + 1))
    for number in range(1, LINES.get(letter, 0) + 1):
        if found.count(number) != 1:
            yield f"{letter}{number} is there {found.count(number)} times, not once"
    for cell, shown in ROW.findall(text):
        if not NAME.search(shown) and "not yet" not in shown:
            yield f"{letter}{cell} names no test, and does not say \"not yet\""
    shown = " ".join([text] if letter in LISTED else [last for _, last in ROW.findall(text)])
    for name in NAME.findall(shown):
        if not fnmatch.filter(names, name):
            yield f"{letter} names {name}, which does not exist"


def check_tree(root):
    root = Path(root)
    sections = {match[1]: match[0] for match in SECTION.finditer((root / PAGE).read_text(encoding="utf-8"))}
    names = known_names(root)
    problems = [f"{PAGE}: {letter} is missing" for letter in LINES if letter not in sections]
    for letter, text in sections.items():
        problems += [f"{PAGE}: {problem}" for problem in check_section(letter, text, names)]
    return 1, problems


def self_check():
    """A page with everything has no problem, and each breach gives exactly one."""
    def page(**changed):
        rows = {letter: f"| 1 to {count} | all | `Suite.Ca*` |\n" for letter, count in LINES.items()}
        rows |= {letter: " ".join(f"`script_{i}`" for i in range(LINES[letter])) + "\n" for letter in LISTED}
        return "".join(f"## {letter}. Name\n{text}" for letter, text in (rows | changed).items() if text)

    breaches = {
        "a line that is missing": page(I="| 1, 2, 4 to 6 | most | `Suite.Case` |\n"),
        "a line that is there twice": page(I="| 1 to 6 | all | not yet |\n| 3 | again | not yet |\n"),
        "a script that is missing": page(B=" ".join(f"`script_{i}`" for i in range(1, LINES["B"]))),
        "a letter that is missing": page(G=""),
        "a test that does not exist": page(G=f"| 1 to {LINES['G']} | all | `Suite.Other*`, `Suite.Case` |\n"),
        "no test": page(G=f"| 1 to {LINES['G']} | all | surely |\n"),
    }
    for breach, text in {"nothing": page(), **breaches}.items():
        with tempfile.TemporaryDirectory() as folder:
            files = {PAGE: text, "tests/x/a_test.cc": "TEST_F(Suite, Case) {\n"}
            files |= {f"tests/raft/testdata/script_{i}.txt": "" for i in range(LINES["A"])}
            for name, content in files.items():
                path = Path(folder) / name
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_text(content, encoding="utf-8")
            found = check_tree(folder)[1]
        if len(found) != (1 if breach != "nothing" else 0):
            yield f"self-check: {breach} gave {found}"


if __name__ == "__main__":
    sys.exit(checks.run("scenarios", __doc__, self_check, check_tree))
