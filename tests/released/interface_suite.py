#!/usr/bin/env python3
"""Tests that every interface of a release still exists: flags, commands, exit codes, JSON keys, the API, error reasons,
routes and metrics.

interface.py creates one list for each release. Additions since a release are allowed.
"""
import json
import os
import unittest
from pathlib import Path

from interface import interface

LISTS = sorted(Path(__file__).parent.glob("*.interface.json"))


class ReleasedInterface(unittest.TestCase):
    def test_nothing_has_gone(self):
        self.assertTrue(LISTS)
        now = interface(os.environ["PARLEY_BINARY_DIR"])
        for released in LISTS:
            for subject, items in json.loads(released.read_text(encoding="utf-8")).items():
                with self.subTest(release=released.name, subject=subject):
                    self.assertEqual(set(), set(items) - now.get(subject, set()), "gone")


if __name__ == "__main__":
    unittest.main()
