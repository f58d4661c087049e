#!/usr/bin/env python3
"""Files through changes of membership (docs/protocol.md, rules 22 and 23). file_membership_soak.py is the long form."""
import shutil
import unittest

from ground import end, wait_until
from many_files import ManyFiles


class FileMembership(ManyFiles):
    def test_new_nodes_are_ready_only_when_the_first_node_may_die(self) -> None:
        self.start_with_files(nodes=1, files=600)
        self.start_until_ready(2, 3)
        end(self.nodes, 1, kill=True)
        self.assert_all_files_open()

    def test_a_node_that_was_away_is_ready_only_with_the_files_that_it_missed(self) -> None:
        self.start_with_files(nodes=3, files=10)
        end(self.nodes, 3, kill=True)
        self.send_files(300)
        self.start_until_ready(3)

    def test_replace_and_remove_refuse_to_discard_the_only_copies(self) -> None:
        self.start_with_files(nodes=3, files=20)
        wait_until(lambda: self.missing_on_disk(3) == 0, "node 3 has all files")
        self.nodes.stop()
        for node in (1, 2):
            shutil.rmtree(self.folder / f"n{node}/blobs")
            self.nodes.launch(node)
        self.wait_until_all_are_ready()  # although neither node can get the files
        for command in ("replace", "remove"):
            self.assertIn("node 1 lacks 20 of 20 chunks", self.operate(command, 3, code=1))
        self.start_until_ready(3)
        end(self.nodes, 3, kill=True)
        self.assert_all_files_open()
        self.replace(3)


if __name__ == "__main__":
    unittest.main()
