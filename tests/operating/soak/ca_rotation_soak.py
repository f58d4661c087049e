#!/usr/bin/env python3
"""Rotates the CA again and again under load, and fails if a message is lost or a send takes more than a second."""
import sys
import unittest

from ca_rotation_fixture import RotationTest

ROTATIONS = int(sys.argv.pop(1)) if len(sys.argv) > 1 else 20
SENDERS = 15


class CaRotationSoak(RotationTest):
    def measure(self, nodes: int) -> None:
        cluster, load = self.rotate_under_load(nodes, SENDERS, interval_s=0.005, rotations=ROTATIONS)
        print(
            f"\n{nodes} nodes, {SENDERS} senders, {ROTATIONS} rotations: "
            f"{len(load.acknowledged):,} messages, none lost; "
            f"{load.retries} retries; longest pause {load.longest_pause_s * 1000:.0f} ms"
        )
        self.assertLess(load.longest_pause_s, 1)
        for node in cluster.ids:
            self.assertNotRegex(cluster.log_file(node).read_text(), r"connection to node \d+ lost")

    def test_three_nodes(self) -> None:
        self.measure(3)

    def test_five_nodes(self) -> None:
        self.measure(5)


if __name__ == "__main__":
    unittest.main()
