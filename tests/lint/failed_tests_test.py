#!/usr/bin/env python3
"""Runs scripts/failed_tests.awk on real CTest output. That script summarizes the failures at the end of a CI log."""
import subprocess
import tempfile
import unittest
from pathlib import Path

SCRIPT = Path(__file__).resolve().parents[2] / "scripts/failed_tests.awk"


def summarize(**scripts):
    """Runs each shell script as a CTest test with the given name.

    Returns the lines of the summary, without indentation.
    """
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "CTestTestfile.cmake").write_text(
            "".join(
                f"add_test({name} sh -c [[{script}]])\nset_tests_properties({name} PROPERTIES SKIP_RETURN_CODE 77)\n"
                for name, script in scripts.items()
            )
        )
        log = subprocess.run(["ctest", "--output-on-failure"], cwd=folder, capture_output=True, text=True).stdout
    summary = subprocess.run(["awk", "-f", SCRIPT], input=log, capture_output=True, text=True, check=True).stdout
    return [line.strip() for line in summary.splitlines()]


class FailedTestsSummary(unittest.TestCase):
    def test_names_only_the_failed_tests(self):
        summary = "\n".join(summarize(first="exit 1", passes="exit 0", skips="exit 77", last="exit 1"))
        self.assertEqual([name for name in ("first", "passes", "skips", "last") if name in summary], ["first", "last"])

    def test_starts_at_the_first_failure_message(self):
        for message in ("a_test.cc:7: Failure", "FAIL: test_a", "ERROR: test_a"):
            lines = summarize(fails=f"seq 50 && echo '{message}' && seq 50 && echo 'FAIL: test_b' && exit 1")
            self.assertEqual(lines[1:3], [message, "1"])
            self.assertNotIn("FAIL: test_b", lines)

    def test_shows_the_last_lines_if_there_is_no_failure_message(self):
        lines = summarize(fails="seq 50 && exit 1")
        self.assertIn("50", lines)
        self.assertNotIn("1", lines)


if __name__ == "__main__":
    unittest.main()
