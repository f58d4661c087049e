"""The command line that the checks in tests/lint and tests/layers share: [--self-check] ROOT.

A check prints one problem per line, and exits with code 1 if it found any.
"""
import sys
import tempfile
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path

# A check takes the root of a tree. It returns the number of files that it examined, and the problems that it found.
Check = Callable[[str], tuple[int, Iterable[str]]]


def sources(root: str | Path, *folders: str) -> Iterator[tuple[str, str]]:
    """Yields the path (relative to the root) and the text of each C++ file below the folders, in sorted order."""
    for folder in folders:
        for path in sorted((Path(root) / folder).rglob("*")):
            if path.suffix in (".h", ".cc"):
                yield path.relative_to(root).as_posix(), path.read_text(encoding="utf-8")


def project_files(root: str | Path, *folders: str) -> Iterator[Path]:
    """Yields the files below the folders, relative to the root, except generated files and installed packages."""
    for folder in folders:
        for path in sorted((Path(root) / folder).rglob("*")):
            name = path.relative_to(root)
            if path.is_file() and not {"node_modules", "__pycache__", "gen"} & set(name.parts):
                yield name


def problems_in(files: dict[str, str], check: Check) -> list[str]:
    """Writes `files`, a map from path to text, to a temporary folder, and returns what the check finds there."""
    with tempfile.TemporaryDirectory() as root:
        for name, text in files.items():
            path = Path(root) / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text, encoding="utf-8")
        return list(check(root)[1])


def run(name: str, usage: str, self_check: Callable[[], Iterable[str]], check: Check) -> int:
    """Runs a check and returns its exit code. `self_check` tests the check itself, and returns what went wrong."""
    arguments = sys.argv[1:]
    problems = []
    if arguments and arguments[0] == "--self-check":
        problems += self_check()
        arguments = arguments[1:]
    if len(arguments) != 1:
        sys.exit(usage)
    count, found = check(arguments[0])
    problems += found
    for problem in problems:
        print(problem)
    print(f"{name}: {count} files, {len(problems)} problems")
    return 1 if problems else 0
