#!/usr/bin/env python3
"""Tests the order in which scripts/stages.sh runs stages in the foreground and in background jobs (tracks)."""
import os
import subprocess
import tempfile
import unittest
from pathlib import Path

SCRIPTS = Path(__file__).resolve().parents[2] / "scripts"

# The commands that the stages of these tests run. A stage can pause on a named pipe until another process writes to it.
PRELUDE = f"""
set -euo pipefail
source {SCRIPTS}/common.sh
source {SCRIPTS}/stages.sh
record() {{ echo "$1" >>order; }}
record_when_resumed() {{ timeout 30 cat "$1" && record "$1"; }}
resume() {{ echo | timeout 30 tee "$1"; }}
record_and_resume() {{ record "$1" && resume "$2"; }}
run_stages test "$@"
"""


def run_stages(*stages):
    """Runs the stages. Returns the exit code, and the names that the stages recorded, in order.

    The stage that pauses on the pipe "slow" is resumed when the script first says that it is waiting.
    """
    with tempfile.TemporaryDirectory() as folder:
        os.mkfifo(Path(folder, "slow"))
        os.mkfifo(Path(folder, "other"))
        command = ["bash", "-c", PRELUDE, "bash", *stages]
        with subprocess.Popen(command, cwd=folder, stdout=subprocess.PIPE, text=True) as script:
            if any(line.startswith("== waiting for") for line in script.stdout):
                subprocess.run(["tee", "slow"], cwd=folder, input=b"\n", capture_output=True, timeout=30)
            script.communicate(timeout=60)
        return script.returncode, Path(folder, "order").read_text().split()


class StageOrder(unittest.TestCase):
    def test_foreground_stage_runs_beside_a_track(self):
        result = run_stages("a | 1 | record_when_resumed slow | web", "b | 1 | record foreground")
        self.assertEqual(result, (0, ["foreground", "slow"]))

    def test_stage_after_a_track_waits_for_all_stages_of_that_track_and_for_no_other_track(self):
        result = run_stages(
            "a | 1 | record_when_resumed other          | idle",
            "b | 1 | record_when_resumed slow           | web",
            "c | 1 | record second                      | web",
            "d | 1 | record_and_resume foreground other | after web",
        )
        self.assertEqual(result, (0, ["slow", "second", "foreground", "other"]))

    def test_stage_after_a_failed_track_still_runs_and_the_run_fails(self):
        result = run_stages(
            "a | 1 | record_when_resumed slow | web",
            "b | 1 | false                    | web",
            "c | 1 | record foreground        | after web",
        )
        self.assertEqual(result, (1, ["slow", "foreground"]))


if __name__ == "__main__":
    unittest.main()
