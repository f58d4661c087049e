#!/usr/bin/env python3
"""Runs the chat operations and their errors on three real servers of bully, and of write-to-all."""
import unittest

import chat_scenario


class Operations(chat_scenario.ChatScenario):
    def test_bully(self):
        self.run_scenario("bully")

    def test_write_to_all(self):
        self.run_scenario("write-to-all")


if __name__ == "__main__":
    unittest.main()
