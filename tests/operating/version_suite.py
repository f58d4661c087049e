#!/usr/bin/env python3
"""Tests that versions increase from commit to commit in apt's order, also without a git history (docs/releases.md)."""
import json
import re
import shutil
import unittest
from pathlib import Path

from fixtures import BUILD, ROOT, ProgramTest

RELEASES = re.findall(r"^\| (\d[\d.]*\d) \| ([0-9a-f]{7}) \|", (ROOT / "docs/releases.md").read_text(), re.MULTILINE)


class Versions(ProgramTest):
    def version_of(self, source: str) -> str:
        return self.command(ROOT / "cmake/version.py", "0.2", source).strip()

    def commit(self, date: str) -> str:
        self.command(
            "env",
            f"GIT_COMMITTER_DATE={date}",
            "git",
            "-C",
            "repo",
            "-c",
            "user.name=Ann",
            "-c",
            "user.email=ann@example.org",
            "commit",
            "--allow-empty",
            "-m",
            "change",
        )
        return self.version_of("repo")

    def assert_rising(self, versions: list[str]) -> None:
        for older, newer in zip(versions, versions[1:]):
            self.command("dpkg", "--compare-versions", older, "lt", newer)

    def make_repository(self) -> None:
        (self.folder / "repo/cmake").mkdir(parents=True)
        for name in (".gitattributes", "cmake/archive_stamp.txt"):
            shutil.copy(ROOT / name, self.folder / "repo" / name)
        # Restore the placeholder that `git archive` replaces. If this source tree itself came from an archive, the
        # copied file has the placeholder already replaced.
        (self.folder / "repo/cmake/archive_stamp.txt").write_text("$Format:%H %ct$\n")
        self.command("git", "init", "repo")
        self.command("git", "-C", "repo", "add", ".")

    def test_every_commit_is_newer_than_its_parent(self) -> None:
        self.make_repository()
        dates = ["2026-12-31T23:59:58Z"] * 8 + ["2020-01-01T00:00:00Z", "2027-01-01T09:00:00Z", "2027-01-01T10:00:00Z"]
        self.assert_rising(
            ["0.1.0", *(version for version, _ in RELEASES if version.startswith("0.1.")), *map(self.commit, dates)]
        )

    def test_a_tree_without_history_has_a_version(self) -> None:
        self.make_repository()
        older, newer = self.commit("2026-01-01T00:00:00Z"), self.commit("2026-02-01T00:00:00Z")
        self.command("git", "clone", "--depth", 1, f"file://{self.folder}/repo", "shallow")
        self.assertEqual(self.version_of("shallow"), newer)
        # Unpack an archive inside another repository, as `./dev soak upgrade` does. The version must come from the
        # archive, and not from the surrounding repository.
        self.command("bash", "-ec", "cd repo; git archive --prefix=archive/ HEAD~ | tar -x")
        self.assertEqual(self.version_of("repo/archive"), older)
        self.command("bash", "-ec", "rm -r shallow/.git; touch -d 2026-03-01T00:00:00Z shallow/cmake/*")
        self.assertEqual(self.version_of("shallow"), "0.2.20260301000000+local")

    def test_the_programs_and_the_status_carry_one_version(self) -> None:
        version = self.parley("--version").split()[1]
        self.assert_rising(["0.1.0", *(released for released, _ in RELEASES if released.startswith("0.1.")), version])
        self.assertEqual(self.command(BUILD / "parleyd", "--version"), f"parleyd {version}\n")
        self.cluster(1).start()
        self.assertEqual(json.loads(self.parley("--json", "cluster", "status", "--data", "n1"))["version"], version)

    def test_the_table_of_releases_is_in_order_and_names_every_fixture(self) -> None:
        versions = [version for version, _ in RELEASES]
        self.assert_rising(versions)
        fixtures = {Path(path.stem).stem for path in (ROOT / "tests/released").glob("*.tar.xz")}
        self.assertLessEqual(fixtures, set(versions))
        self.assertIn(versions[-1], fixtures)


if __name__ == "__main__":
    unittest.main()
