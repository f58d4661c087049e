#!/usr/bin/env python3
"""clang_tidy.py BUILD FILE…: clang-tidy on these files.

Most of its time goes into the headers of libraries. So files of one target are looked at as one text, and one by one
only where that finds something.
"""
import json
import os
import shlex
import subprocess
import sys
import tempfile
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

TOGETHER = 12


def joined(files: list[Path]) -> str:
    """Not by #include: some checks see only the main file."""
    text = ""
    included: set[str] = set()
    for file in files:
        lines = file.read_text().splitlines(keepends=True)
        text += "".join(line for line in lines if line not in included or lines.count(line) > 1)
        included.update(line for line in lines if line.startswith("#include"))
    return text


def findings(*words: str | Path) -> str:
    done = subprocess.run(["clang-tidy-19", "--quiet", *words], capture_output=True, text=True)
    return f"{done.stdout}{done.stderr}clang-tidy ended with {done.returncode}\n" if done.returncode else ""


def is_clean(build: Path, files: list[Path], flags: tuple[str, ...]) -> bool:
    if len(files) > 1 and flags:
        with tempfile.NamedTemporaryFile("w", dir=build, suffix=".cc") as whole:
            print(joined(files), file=whole, flush=True)
            if not findings(whole.name, "--", *flags):
                return True
    found = "".join(findings("-p", build, file) for file in files)
    print(found, end="", flush=True)
    return not found


def batches(build: Path, files: list[Path]) -> list[tuple[list[Path], tuple[str, ...]]]:
    commands = {Path(each["file"]): each["command"] for each in json.loads((build / "compile_commands.json").read_text())}
    groups = defaultdict(list)
    for file in files:
        flags, _, output = commands.get(file, "").partition(" -o ")
        groups[output.partition(".dir/")[0], tuple(shlex.split(flags)[1:])].append(file)
    return [(group[at:at + TOGETHER], flags) for (_, flags), group in groups.items() for at in range(0, len(group), TOGETHER)]


def main() -> int:
    build, *files = (Path(word).absolute() for word in sys.argv[1:])
    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        are_clean = list(pool.map(lambda batch: is_clean(build, *batch), batches(build, files)))
    return 0 if all(are_clean) else 1


if __name__ == "__main__":
    sys.exit(main())
