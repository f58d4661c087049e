"""Remembers the files that passed clang-tidy, so that they are checked again only after one of their inputs changes.

Each pass is recorded as an empty file in ~/.cache/parley/clang-tidy, named after a hash of the inputs. Failures are not
recorded. The hash leaves out the repository's location, so all clones share the records. The folder can be deleted at
any time.
"""
import hashlib
import os
import subprocess
from pathlib import Path


class ClangTidyCache:
    def __init__(self, repository: Path) -> None:
        self._repository = repository
        self._folder = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "parley/clang-tidy"
        version = subprocess.run(["clang-tidy-22", "--version"], capture_output=True, check=True).stdout
        self._tool = version + Path(__file__).with_name("clang_tidy.py").read_bytes()

    def key(self, file: Path, flags: tuple[str, ...]) -> str | None:
        """Hashes the tool, its settings, the compiler flags, the file and its headers.

        Returns None if the flags are unknown or the file cannot be preprocessed. Such a file is always checked.
        """
        if not flags:
            return None
        # Unlike plain -E, -frewrite-includes keeps comments and macros, which affect clang-tidy's findings.
        # clang-tidy defines __clang_analyzer__, which can change the headers that a file includes.
        source = subprocess.run(
            ["clang++-22", *flags, "-D__clang_analyzer__", "-E", "-frewrite-includes", file], capture_output=True
        )
        if source.returncode != 0:
            return None
        settings = [path.read_bytes() for folder in file.parents if (path := folder / ".clang-tidy").exists()]
        inputs = b"\0".join([self._tool, *settings, *map(os.fsencode, flags), source.stdout])
        return hashlib.sha256(inputs.replace(bytes(self._repository), b"REPOSITORY")).hexdigest()

    def has_passed(self, key: str | None) -> bool:
        return key is not None and (self._folder / key).exists()

    def record_pass(self, key: str | None) -> None:
        if key is not None:
            self._folder.mkdir(parents=True, exist_ok=True)
            (self._folder / key).touch()
