#!/usr/bin/env python3
"""Checks how `./dev test` selects tests. It runs real CTest on a small tree, and installs and builds nothing."""
import subprocess
import tempfile
import unittest
from pathlib import Path

SCRIPTS = Path(__file__).resolve().parents[2] / "scripts"
DEV_TEST = """set -euo pipefail
source "$0/common.sh"
source "$0/test.sh"
require_packages() { :; }
build_targets() { :; }
dev_test "$@"
"""


def dev_test(arguments):
    """Runs `./dev test` in a tree with the tests raft_test and wal_test. Returns the exit code and the output."""
    with tempfile.TemporaryDirectory() as root:
        build = Path(root, "build/release")
        build.mkdir(parents=True)
        for name in ("raft", "wal"):
            Path(root, "tests", name).mkdir(parents=True)
            Path(root, "tests", name, "CMakeLists.txt").touch()
            with open(build / "CTestTestfile.cmake", "a") as tests:
                tests.write(f"add_test({name}_test true)\nset_tests_properties({name}_test PROPERTIES LABELS {name})\n")
        done = subprocess.run(
            ["bash", "-c", DEV_TEST, SCRIPTS, *arguments.split()], cwd=root, capture_output=True, text=True
        )
    return done.returncode, done.stdout + done.stderr


class TestSelection(unittest.TestCase):
    def test_selects_by_folder_or_by_name(self):
        for arguments in ("raft", "raft/", "tests/raft", "./tests/raft/", "-R raft"):
            with self.subTest(arguments):
                code, output = dev_test(arguments)
                self.assertEqual((code, "raft_test" in output, "wal_test" in output), (0, True, False), output)

    def test_explains_a_wrong_selection(self):
        for arguments, error in {
            "--all raft": "--all cannot be combined",
            "rafts": "unknown label 'rafts'",
            "-R J16": "--gtest_filter",
            "-R": "dev: -R needs a regular expression",
            "--preset": "dev: --preset needs a name",
        }.items():
            with self.subTest(arguments):
                code, output = dev_test(arguments)
                self.assertIn(error, output)
                self.assertEqual(code, 2)


if __name__ == "__main__":
    unittest.main()
