#!/usr/bin/env python3
"""Tests that files survive membership changes (docs/protocol.md, rules 22 and 23).

file_membership_soak.py is the long version.
"""
import shutil
import unittest

from fixtures import wait_until
from file_membership_fixture import FileMembershipTest


class FileMembership(FileMembershipTest):
    def test_new_nodes_are_ready_only_once_they_hold_all_files(self) -> None:
        self.start_with_files(nodes=1, files=600)
        self.start_until_ready(2, 3)
        self.nodes.kill_node(1)
        self.assert_all_files_open()

    def test_returning_node_is_ready_only_once_it_holds_the_files_it_missed(self) -> None:
        self.start_with_files(nodes=3, files=10)
        self.nodes.kill_node(3)
        self.send_files(300)
        self.start_until_ready(3)

    def test_replace_and_remove_refuse_to_discard_the_only_copies(self) -> None:
        self.start_with_files(nodes=3, files=20)
        wait_until(lambda: self.missing_on_disk(3) == 0, "node 3 has all files")
        self.nodes.stop()
        for node in (1, 2):
            shutil.rmtree(self.folder / f"n{node}/blobs")
            self.nodes.launch(node)
        self.wait_until_all_are_ready()  # The nodes become ready although neither can fetch the files.
        for command in ("replace", "remove"):
            self.assertIn(
                "node 1 lacks 20 of 20 chunks",
                self.parley_despite_elections("--timeout", 30, "cluster", command, 3, "--data", "n1", code=1),
            )
        self.start_until_ready(3)
        self.nodes.kill_node(3)
        self.assert_all_files_open()
        self.replace(3)


if __name__ == "__main__":
    unittest.main()
