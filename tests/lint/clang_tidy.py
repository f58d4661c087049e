#!/usr/bin/env python3
"""Runs clang-tidy on the given files.

    clang_tidy.py BUILD FILE…

clang-tidy spends most of its time on library headers. The files of one target are therefore concatenated and checked
together. Only if that finds a problem are they checked one by one, so that the report names the right file and line.

A file that has already passed with the same inputs is skipped (see clang_tidy_cache.py). Run this script in the
repository's root folder.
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

from clang_tidy_cache import ClangTidyCache

BATCH_SIZE = 12


def concatenate(files: list[Path]) -> str:
    """Returns the text of the files, without repeated includes.

    The text is copied instead of #included, because some of clang-tidy's checks ignore included files.
    """
    text = ""
    included: set[str] = set()
    for file in files:
        lines = file.read_text().splitlines(keepends=True)
        text += "".join(line for line in lines if line not in included or lines.count(line) > 1)
        included.update(line for line in lines if line.startswith("#include"))
    return text


def findings(*arguments: str | Path) -> str:
    """Runs clang-tidy. Returns its output if it failed, or else ""."""
    done = subprocess.run(["clang-tidy-22", "--quiet", *arguments], capture_output=True, text=True)
    return f"{done.stdout}{done.stderr}clang-tidy exited with {done.returncode}\n" if done.returncode else ""


def is_clean(build: Path, files: list[Path], flags: tuple[str, ...]) -> bool:
    if len(files) > 1 and flags:
        with tempfile.NamedTemporaryFile("w", dir=build, suffix=".cc") as combined:
            print(concatenate(files), file=combined, flush=True)
            if not findings(combined.name, "--", *flags):
                return True
    found = "".join(findings("-p", build, file) for file in files)
    print(found, end="", flush=True)
    return not found


def check_batch(build: Path, cache: ClangTidyCache, files: list[Path], flags: tuple[str, ...]) -> bool:
    """Checks the files that have not passed before. If they all pass, records them in the cache and returns True."""
    keys = {file: cache.key(file, flags) for file in files}
    unchecked = [file for file in files if not cache.has_passed(keys[file])]
    if not is_clean(build, unchecked, flags):
        return False
    for file in unchecked:
        # If the file was edited during the check, it is unknown which version clang-tidy has read.
        if cache.key(file, flags) == keys[file]:
            cache.record_pass(keys[file])
    return True


def batches(build: Path, files: list[Path]) -> list[tuple[list[Path], tuple[str, ...]]]:
    """Groups the files by target and compiler flags. Returns each batch with its flags."""
    commands = {
        Path(entry["file"]): entry["command"] for entry in json.loads((build / "compile_commands.json").read_text())
    }
    groups = defaultdict(list)
    for file in files:
        flags, _, output = commands.get(file, "").partition(" -o ")
        groups[output.partition(".dir/")[0], tuple(shlex.split(flags)[1:])].append(file)
    return [
        (group[start : start + BATCH_SIZE], flags)
        for (_, flags), group in groups.items()
        for start in range(0, len(group), BATCH_SIZE)
    ]


def main() -> int:
    build, *files = (Path(word).absolute() for word in sys.argv[1:])
    cache = ClangTidyCache(Path.cwd())
    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        are_clean = list(pool.map(lambda batch: check_batch(build, cache, *batch), batches(build, files)))
    return 0 if all(are_clean) else 1


if __name__ == "__main__":
    sys.exit(main())
