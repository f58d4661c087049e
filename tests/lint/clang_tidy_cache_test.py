#!/usr/bin/env python3
"""Runs clang_tidy.py with the real clang-tidy on a tiny project, to check that its cache never hides a finding.

`./dev lint` runs this test, because `./dev test` does not install clang-tidy.
"""
import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

SCRIPT = Path(__file__).resolve().with_name("clang_tidy.py")
PROJECT = {
    ".clang-tidy": "{Checks: '-*,modernize-use-nullptr', WarningsAsErrors: '*', HeaderFilterRegex: '.*'}\n",
    "pointer.h": "inline int* pointer = 0;  // NOLINT\n",
    "main.cc": '#include "pointer.h"\ntypedef int Number;\n#ifdef EXTRA\nint* extra = 0;\n#endif\n',
}


class ClangTidyCacheTest(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        # This wrapper logs the arguments of each run of clang-tidy.
        wrapper = self.folder / "clang-tidy-22"
        wrapper.write_text(f'#!/bin/sh\necho "$*" >>"$0.log"\nexec "{shutil.which("clang-tidy-22")}" "$@"\n')
        wrapper.chmod(0o755)
        self.clone = self.create_clone("first")
        self.assertEqual(self.lint(self.clone).returncode, 0)

    def create_clone(self, name):
        clone = self.folder / name
        clone.mkdir()
        for file, text in PROJECT.items():
            (clone / file).write_text(text)
        command = {
            "directory": str(clone),
            "file": f"{clone}/main.cc",
            "command": f"clang++-22 -std=c++23 -I{clone} -o main.o -c {clone}/main.cc",
        }
        (clone / "compile_commands.json").write_text(json.dumps([command]))
        return clone

    def lint(self, clone):
        environment = os.environ | {"XDG_CACHE_HOME": str(self.folder), "PATH": f"{self.folder}:{os.environ['PATH']}"}
        return subprocess.run(
            [sys.executable, "-B", SCRIPT, ".", "main.cc"], cwd=clone, env=environment, capture_output=True, text=True
        )

    def edit(self, name, old, new):
        file = self.clone / name
        file.write_text(file.read_text().replace(old, new))

    def assert_finding(self, check):
        result = self.lint(self.clone)
        self.assertEqual(result.returncode, 1)
        self.assertIn(check, result.stdout)

    def test_another_clone_skips_a_file_that_has_passed(self):
        self.assertEqual(self.lint(self.create_clone("second")).returncode, 0)
        self.assertEqual((self.folder / "clang-tidy-22.log").read_text().count("main.cc"), 1)

    def test_a_changed_file_fails_every_time(self):
        self.edit("main.cc", "#ifdef", "#ifndef")
        self.assert_finding("modernize-use-nullptr")
        self.assert_finding("modernize-use-nullptr")

    def test_a_changed_comment_in_a_header_causes_a_new_check(self):
        self.edit("pointer.h", "NOLINT", "A pointer.")
        self.assert_finding("modernize-use-nullptr")

    def test_changed_compiler_flags_cause_a_new_check(self):
        self.edit("compile_commands.json", "-std=", "-DEXTRA -std=")
        self.assert_finding("modernize-use-nullptr")

    def test_a_file_that_is_corrected_during_the_check_still_fails_without_the_correction(self):
        self.edit("main.cc", "#ifdef", "#ifndef")
        correction = 'case "$*" in *main.cc*) sed -i s/ifndef/ifdef/ main.cc;; esac\n'
        self.edit("../clang-tidy-22", "exec ", correction + "exec ")
        self.assertEqual(self.lint(self.clone).returncode, 0)
        self.edit("../clang-tidy-22", correction, "")
        self.edit("main.cc", "#ifdef", "#ifndef")
        self.assert_finding("modernize-use-nullptr")

    def test_changed_settings_cause_a_new_check(self):
        self.edit(".clang-tidy", "modernize-use-nullptr", "modernize-use-using")
        self.assert_finding("modernize-use-using")


if __name__ == "__main__":
    unittest.main()
