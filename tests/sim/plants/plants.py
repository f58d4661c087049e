#!/usr/bin/env python3
"""Plants known bugs into the code that ships, one at a time, and demands that the simulator finds each.

    plants.py [--seeds N] [--check] [NAME…]

Each NAME.patch beside this file is a change of src/ that breaks a promise; its first line says which. It is applied to
a copy of the source in build/plants, which keeps its build folder, and taken back afterwards. --check only sees whether
the patches still apply: code that has moved on wants them moved, too.
"""
import argparse
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
SCRATCH = ROOT / "build/plants"
COPIED = ["CMakeLists.txt", "CMakePresets.json", "cmake", "proto", "src"]
# The copy is no part of the repository around it.
OUTSIDE = {**os.environ, "GIT_CEILING_DIRECTORIES": str(SCRATCH.parent)}


def copy_source(names):
    """Only what differs is written, and compiled again."""
    wanted = set()
    for name in names:
        path = ROOT / name
        for file in [path] if path.is_file() else path.rglob("*"):
            if file.is_file() and "__pycache__" not in file.parts:
                wanted.add(file.relative_to(ROOT))
    for file in wanted:
        copy = SCRATCH / file
        if not copy.is_file() or copy.read_bytes() != (ROOT / file).read_bytes():
            copy.parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(ROOT / file, copy)
    for name in names:
        for copy in (SCRATCH / name).rglob("*"):
            if copy.is_file() and copy.relative_to(SCRATCH) not in wanted:
                copy.unlink()


def apply(patch, *options):
    """Nothing, or what is wrong with it."""
    done = subprocess.run(["git", "apply", "-C1", "--recount", *options, str(patch)],
                          cwd=SCRATCH, env=OUTSIDE, capture_output=True, text=True)
    return "" if done.returncode == 0 else "does not apply: " + done.stderr.strip()


def build(**environment):
    """Nothing, or the compiler's complaint."""
    folder = SCRATCH / "build/release"
    if not (folder / "build.ninja").is_file():
        done = subprocess.run(["cmake", "--preset", "release"], cwd=SCRATCH, capture_output=True, text=True)
        if done.returncode != 0:
            return "cmake fails:\n" + done.stderr
    done = subprocess.run(["ninja", "-j", str(os.cpu_count()), "-C", str(folder), "parley_sim"],
                          env={**os.environ, **environment}, capture_output=True, text=True)
    return "" if done.returncode == 0 else "does not compile:\n" + done.stdout[-3000:]


def run(seeds):
    """Whether it was found, and what there is to tell."""
    done = subprocess.run([str(SCRATCH / "build/release/parley_sim"), "--seeds", str(seeds), "--processes",
                           str(os.cpu_count())], capture_output=True, text=True)
    failed = re.search(r"^FAILED (.*)$", done.stdout, re.MULTILINE)
    faults = re.search(r"^Minimized to the first (\d+) faults", done.stdout, re.MULTILINE)
    if failed:
        ended = re.findall(r"^(?!terminate|\s).+$", done.stderr, re.MULTILINE)
        why = f" ({ended[0]})" if ended and "the process ended" in failed[1] else ""
        return True, f"found {failed[1]}{why}; faults needed: {faults[1] if faults else '?'}"
    return False, f"NOT FOUND in {seeds} seeds" if done.returncode == 0 else "the simulator fails: " + done.stderr[-500:]


def try_plant(patch, seeds):
    copy_source(COPIED)
    # The compiler cache may give out the sound file for the planted one, which only another file includes.
    trouble = build() or apply(patch) or build(CCACHE_DISABLE="1")
    return (False, trouble) if trouble else run(seeds)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seeds", type=int, default=1000)
    parser.add_argument("--check", action="store_true")
    parser.add_argument("names", nargs="*", metavar="NAME")
    arguments = parser.parse_args()
    patches = [HERE / f"{name}.patch" for name in arguments.names] or sorted(HERE.glob("*.patch"))
    missing = [patch.stem for patch in patches if not patch.is_file()]
    if missing:
        parser.error(f"no plant is called {missing[0]}")
    SCRATCH.mkdir(parents=True, exist_ok=True)
    lost = 0
    for patch in patches:
        if arguments.check:
            copy_source(["src"])
            trouble = apply(patch, "--check")
            is_good, text = not trouble, trouble or "applies"
        else:
            is_good, text = try_plant(patch, arguments.seeds)
        lost += not is_good
        print(f"{patch.stem:<28} {text}", flush=True)
    copy_source(COPIED if not arguments.check else ["src"])
    print(f"plants: {len(patches)}, {lost} lost" if lost else f"plants: {len(patches)}, all well")
    return 1 if lost else 0


if __name__ == "__main__":
    sys.exit(main())
