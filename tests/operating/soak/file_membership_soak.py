#!/usr/bin/env python3
"""Checks that no file is lost while each node is wiped, then replaced, and the cluster goes to 1, 3, 5 and 3 nodes.

    file_membership_soak.py [FILES]

Like an operator, the test waits only for /readyz. After each step it kills a minority, and every file must be readable
on the other nodes.
"""
import sys
import time
import unittest

from file_membership_fixture import FileMembershipTest

FILES = int(sys.argv.pop(1)) if len(sys.argv) > 1 else 5_000


class FileMembershipSoak(FileMembershipTest):
    def finish_step(self, step: str, minority: list[int]) -> None:
        self.assert_files_survive_killing(*minority)
        print(
            f"{time.monotonic() - self.started:4.0f} s  {step}; killed {minority}; all {len(self.files)} files opened",
            flush=True,
        )

    def remove(self, node: int, *flags: str) -> None:
        self.cluster_command("remove", node, *flags)
        process = self.nodes.running.pop(node)
        process.kill()
        process.wait()
        self.wait_until_all_are_ready()

    def test_no_file_is_lost(self) -> None:
        self.started = time.monotonic()
        self.start_with_files(nodes=3, files=FILES)
        for node in (1, 2, 3):
            self.wipe(node)
            self.start_until_ready(node)
            self.finish_step(f"wiped node {node}", [node % 3 + 1])
        for node in (1, 2, 3):
            self.wipe(node)
            self.replace(node)
            self.start_until_ready(node)
            self.finish_step(f"replaced node {node}", [node % 3 + 1])
        self.remove(3, "--force")  # --force is needed because the two remaining nodes tolerate no failure.
        self.remove(2)
        self.finish_step("shrank to 1 node", [])
        self.start_until_ready(4, 5)
        self.finish_step("grew to 3 nodes", [1])
        self.start_until_ready(6, 7)
        self.finish_step("grew to 5 nodes", [4, 5])
        self.remove(1)
        self.remove(4)
        self.finish_step("shrank to 3 nodes", [5])
        self.assert_all_files_open()


if __name__ == "__main__":
    unittest.main()
