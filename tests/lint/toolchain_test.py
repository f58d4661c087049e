#!/usr/bin/env python3
"""Checks how `./dev` treats missing and outdated versions of GCC, CMake and Node.js. All tools are stubs."""
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

SCRIPTS = Path(__file__).resolve().parents[2] / "scripts"
REQUIRE_TOOLCHAIN = """set -euo pipefail
source "$0/common.sh"
source "$0/toolchain.sh"
install_missing_packages() { :; }
require_toolchain
"""
CURRENT_TOOLS = {"g++": "echo 16.2.0", "cmake": "echo cmake version 4.4.4", "node": "echo v26.0.0"}


def require_toolchain(tools):
    """`tools` maps the name of each program on the PATH to its script. Returns the exit code and the output."""
    with tempfile.TemporaryDirectory() as root:
        for name in ("nproc", "sort", "mkdir", "ln", "chmod", "flock"):
            Path(root, name).symlink_to(shutil.which(name))
        for name, script in tools.items():
            Path(root, name).write_text(f"#!/bin/sh\n{script}\n")
            Path(root, name).chmod(0o755)
        done = subprocess.run(
            ["/bin/bash", "-c", REQUIRE_TOOLCHAIN, SCRIPTS],
            cwd=root,
            env={"PATH": root, "HOME": root},
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
        )
    return done.returncode, done.stdout + done.stderr


class Toolchain(unittest.TestCase):
    def test_accepts_current_and_newer_versions(self):
        newer_tools = {"g++": "echo 17", "cmake": "echo cmake version 4.10.0", "node": "echo v100.1.0"}
        for tools in (CURRENT_TOOLS, newer_tools, {**CURRENT_TOOLS, "g++": "echo 16"}):
            self.assertEqual(require_toolchain(tools), (0, ""))

    def test_names_only_the_missing_and_outdated_tools(self):
        code, output = require_toolchain({"g++": "echo 12", "cmake": CURRENT_TOOLS["cmake"]})
        self.assertEqual(code, 2)
        self.assertIn("not on the PATH: GCC 16 (g++), Node.js 26. ", output)

    def test_installs_only_the_outdated_tool_with_micromamba(self):
        tools = {**CURRENT_TOOLS, "cmake": "echo cmake version 3.25.1", "micromamba": 'echo "micromamba $*"'}
        code, output = require_toolchain(tools)
        self.assertEqual((code, output.count("micromamba create")), (0, 1), output)
        self.assertIn("--override-channels --channel conda-forge cmake>=4.4", output)

    def test_reports_a_failed_installation(self):
        code, output = require_toolchain({**CURRENT_TOOLS, "node": "echo v18.20.4", "micromamba": "exit 1"})
        self.assertEqual(code, 2)
        self.assertIn("micromamba could not install node", output)


if __name__ == "__main__":
    unittest.main()
