#!/usr/bin/env python3
"""Runs the chat operations and their errors, and kills and restarts all three servers between the steps."""
import unittest

import chat_scenario


class Restarts(chat_scenario.ChatScenario):
    def after_step(self):
        self.cluster_under_test.kill(1, 2, 3)
        self.cluster_under_test.start(1, 2, 3)

    def test_bully(self):
        self.run_scenario("bully")

    def test_write_to_all(self):
        self.run_scenario("write-to-all")


if __name__ == "__main__":
    unittest.main()
