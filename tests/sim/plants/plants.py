#!/usr/bin/env python3
"""Plants known bugs in the production code, one at a time, and checks that the simulator finds each.

    plants.py [--seeds N] [--check] [NAME…]

Each NAME.patch in this folder changes src/ so that it breaks a promise, which the patch's first line names. The patch
is applied to a copy of the sources in build/plants and reverted afterwards. The copy keeps its build folder between
runs.

--check only tests that the patches still apply, and changes no file. A change to the patched code must update the
patch too.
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


def copy_source(names: list[str]) -> None:
    """Copies these files and folders to SCRATCH. Unchanged files are not touched, so they are not recompiled."""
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
        shutil.copymode(ROOT / file, copy)  # The build runs scripts from the folder cmake.
    for name in names:
        for copy in (SCRATCH / name).rglob("*"):
            if copy.is_file() and copy.relative_to(SCRATCH) not in wanted:
                copy.unlink()


def apply_patch(patch: Path, folder: Path, *options: str) -> str:
    """Applies the patch to the sources in the folder. Returns an error message, or "" on success."""
    # This environment stops git from treating the folder as part of a repository that surrounds it.
    environment = {**os.environ, "GIT_CEILING_DIRECTORIES": str(folder.parent)}
    done = subprocess.run(
        ["git", "apply", "-C1", "--recount", *options, str(patch)],
        cwd=folder,
        env=environment,
        capture_output=True,
        text=True,
    )
    return "" if done.returncode == 0 else "does not apply: " + done.stderr.strip()


def build() -> str:
    """Builds the simulator from the copy of the sources in SCRATCH. Returns an error message, or "" on success."""
    folder = SCRATCH / "build/release"
    if not (folder / "build.ninja").is_file():
        done = subprocess.run(["cmake", "--preset", "release"], cwd=SCRATCH, capture_output=True, text=True)
        if done.returncode != 0:
            return "cmake fails:\n" + done.stderr
    done = subprocess.run(
        ["ninja", "-j", str(os.cpu_count()), "-C", str(folder), "parley_sim"], capture_output=True, text=True
    )
    return "" if done.returncode == 0 else "does not compile:\n" + done.stdout[-3000:]


def run_simulator(seeds: int) -> tuple[bool, str]:
    """Runs the simulator. Returns whether it found a failure, and a line for the report."""
    done = subprocess.run(
        [
            str(SCRATCH / "build/release/parley_sim"),
            "--seeds",
            str(seeds),
            "--processes",
            str(min(os.cpu_count() or 1, 64)),
        ],
        capture_output=True,
        text=True,
    )
    failed = re.search(r"^FAILED (.*)$", done.stdout, re.MULTILINE)
    faults = re.search(r"^Minimized to the first (\d+) faults", done.stdout, re.MULTILINE)
    if failed:
        needed = "0" if "also occurs without any injected fault" in done.stdout else faults[1] if faults else "?"
        error_lines = re.findall(r"^(?!terminate|\s).+$", done.stderr, re.MULTILINE)
        cause = f" ({error_lines[0]})" if error_lines and "the process ended" in failed[1] else ""
        return True, f"found {failed[1]}{cause}; faults needed: {needed}"
    return (
        False,
        f"NOT FOUND in {seeds} seeds" if done.returncode == 0 else "the simulator fails: " + done.stderr[-500:],
    )


def try_plant(patch: Path, seeds: int) -> tuple[bool, str]:
    copy_source(COPIED)
    error = apply_patch(patch, SCRATCH) or build()
    return (False, error) if error else run_simulator(seeds)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seeds", type=int, default=1000)
    parser.add_argument("--check", action="store_true")
    parser.add_argument("names", nargs="*", metavar="NAME")
    arguments = parser.parse_args()
    patches = [HERE / f"{name}.patch" for name in arguments.names] or sorted(HERE.glob("*.patch"))
    missing = [patch.stem for patch in patches if not patch.is_file()]
    if missing:
        parser.error(f"no planted bug is named {missing[0]}")
    failures = 0
    for patch in patches:
        if arguments.check:
            error = apply_patch(patch, ROOT, "--check")
            passed, text = not error, error or "applies"
        else:
            passed, text = try_plant(patch, arguments.seeds)
        failures += not passed
        print(f"{patch.stem:<28} {text}", flush=True)
    if not arguments.check:
        copy_source(COPIED)
    print(f"plants: {len(patches)}, {failures} failed" if failures else f"plants: {len(patches)}, all passed")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
