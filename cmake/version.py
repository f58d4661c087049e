#!/usr/bin/env python3
"""Derives the version of a source tree and writes the files that carry it (docs/releases.md).

    version.py SERIES SOURCE           prints the version
    version.py SERIES SOURCE FOLDER    writes version.cc, version.cmake and changelog.gz into FOLDER

A version is SERIES.TIME+gCOMMIT, for example 0.2.20261226072409+g733fc3b. It uses the commit's time and not a count of
commits, because a shallow clone and a source archive know the time as well.
"""
import email.utils
import gzip
import re
import subprocess
import sys
import time
from dataclasses import dataclass
from pathlib import Path

ARCHIVE_STAMP = "cmake/archive_stamp.txt"  # `git archive` fills this file in (see .gitattributes).
SOURCE_FOLDERS = ("cmake", "packaging", "proto", "src", "web/src")


@dataclass
class Revision:
    unix_s: int
    label: str

    @staticmethod
    def of_commit(commit: str, unix_s: int) -> "Revision":
        return Revision(unix_s, f"g{commit[:7]}")


def from_history(source: Path) -> Revision | None:
    """Returns the revision of HEAD, or None if the tree has no readable git history.

    A commit counts as at least one second later than its parents. The version therefore also increases when commits
    share a second, as after a rebase, or when a committer's clock was behind.
    """
    if not (source / ".git").exists():  # Otherwise git would use any repository that surrounds this tree.
        return None
    try:
        lines = subprocess.run(
            ["git", "-C", source, "rev-list", "--topo-order", "--reverse", "--timestamp", "--parents", "HEAD"],
            capture_output=True,
            text=True,
            check=True,
        ).stdout.splitlines()
    except (OSError, subprocess.CalledProcessError) as error:
        print(f"warning: cannot read the git history, so the version does not name a commit: {error}", file=sys.stderr)
        return None
    times: dict[str, int] = {}
    for line in lines:
        committed, commit, *parents = line.split()
        times[commit] = max([int(committed), *(times[parent] + 1 for parent in parents if parent in times)])
    return Revision.of_commit(commit, times[commit])


def from_archive(source: Path) -> Revision | None:
    stamp = source / ARCHIVE_STAMP
    found = re.fullmatch(r"([0-9a-f]{40,}) (\d+)\s*", stamp.read_text()) if stamp.exists() else None
    return Revision.of_commit(found[1], int(found[2])) if found else None


def from_files(source: Path) -> Revision:
    files = (path for folder in SOURCE_FOLDERS for path in (source / folder).rglob("*") if path.is_file())
    return Revision(int(max(path.stat().st_mtime for path in files)), "local")


def changelog(version: str, unix_s: int) -> str:
    return (
        f"parley ({version}) unstable; urgency=medium\n\n"
        "  * The changes of each release series are listed in\n    /usr/share/doc/parley/docs/releases.md.\n\n"
        " -- Parley's maintainers <maintainers@parley.invalid>  "
        f"{email.utils.formatdate(unix_s).replace('-0000', '+0000')}\n"
    )


def write_if_changed(path: Path, content: bytes) -> None:
    """Writes `content` to `path` only if the file differs, so that an unchanged file triggers no rebuild."""
    if not path.exists() or path.read_bytes() != content:
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content)


def main(series: str, source: Path, folder: Path | None = None) -> None:
    revision = from_history(source) or from_archive(source) or from_files(source)
    version = f"{series}.{time.strftime('%Y%m%d%H%M%S', time.gmtime(revision.unix_s))}+{revision.label}"
    if folder is None:
        print(version)
        return
    write_if_changed(
        folder / "version.cc",
        f'#include "base/version.h"\n\nconst char* parley::base::version() {{ return "{version}"; }}\n'.encode(),
    )
    write_if_changed(folder / "version.cmake", f'set(CPACK_PACKAGE_VERSION "{version}")\n'.encode())
    write_if_changed(folder / "changelog.gz", gzip.compress(changelog(version, revision.unix_s).encode(), mtime=0))


if __name__ == "__main__":
    if len(sys.argv) not in (3, 4):
        sys.exit(__doc__)
    main(sys.argv[1], *map(Path, sys.argv[2:]))
