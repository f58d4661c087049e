#!/usr/bin/env python3
"""Tests the upgrade from state format 3 to 4, on data that make_upgrade_data.py created with a release."""
import json
import os
import re
import subprocess
import tarfile
import tempfile
import unittest
from pathlib import Path

from nodes import Cluster, Refused, wait_until

BUILD = Path(os.environ["PARLEY_BINARY_DIR"])


class Upgrade(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        with tarfile.open(Path(__file__).with_name("state-format-3.txz")) as packed:
            packed.extractall(self.folder)
        self.ids = json.loads((self.folder / "ids.json").read_text(encoding="utf-8"))
        self.cluster = self.enterContext(Cluster(BUILD, self.folder, 3))

    def call(self, name, method, /, **fields):
        return self.cluster.call(method, self.ids["people"][name]["token"], **fields)

    def parley(self, *words, code=0):
        ended = subprocess.run([BUILD / "parley", *map(str, words)], capture_output=True, text=True, cwd=self.folder,
                               env=os.environ | {"XDG_CONFIG_HOME": str(self.folder / "config")})
        if code is not None:
            self.assertEqual(code, ended.returncode, ended.stdout + ended.stderr)
        return ended.stdout + ended.stderr

    def admin(self, *words, code=0):
        return self.parley("admin", *words, "--data", "n1", code=code)

    def back_up(self, node):
        """Writes nodeN.backup. Returns its position and its state hash."""
        file = self.folder / f"node{node}.backup"
        file.unlink(missing_ok=True)
        self.parley("cluster", "backup", file, "--data", f"n{node}")
        return re.search(r"entry (\d+),.* state hash (\w+)", self.parley("cluster", "backup", "--verify", file)).groups()

    def restore(self, node):
        """Replaces the cluster with a single node that is restored from nodeN.backup."""
        self.cluster.stop()
        folder = self.folder / "restored"
        folder.mkdir()
        subprocess.run([BUILD / "parleyd", "--id", "1", "--data", folder / "n1", "--restore", self.folder / f"node{node}.backup"],
                       check=True, capture_output=True)
        self.cluster = self.enterContext(Cluster(BUILD, folder, 1))
        self.cluster.start()

    def bob_owns_the_rooms(self):
        rooms = [self.call("bob", "RoomService/GetRoom", roomId=room)["room"] for room in self.ids["rooms"]]
        return all(room["seat"]["owner"] for room in rooms)

    def used_bytes(self):
        return int(self.call("bob", "FileService/GetFileLimits")["clusterUsedBytes"])

    def wait_for_the_new_rules(self):
        wait_until(self.bob_owns_the_rooms, "the rooms of the disabled owner have a new owner")
        wait_until(lambda: self.used_bytes() == 4096, "only the file that was sent uses space")

    def test_the_old_log_replays_to_the_same_hash_while_a_member_is_away(self):
        for file in self.folder.glob("n2/state.db*"):
            file.unlink()
        for node in (1, 2):
            self.cluster.launch(node)
        wait_until(lambda: all(self.cluster.is_ready(node) for node in (1, 2)), "two nodes are ready")

        def hashes_at_one_position():
            released, replayed = self.back_up(1), self.back_up(2)
            return released[0] == replayed[0] and (released[1], replayed[1])

        self.assertEqual(*wait_until(hashes_at_one_position, "both nodes are at the same position"))
        self.assertEqual([], list(self.folder.glob("n2/state-*.db")), "node 2 must not have copied node 1's state")

        self.assertIn("once every node runs this release", self.admin("delete-files", "ann", "--unsent", code=1))
        self.assertFalse(self.bob_owns_the_rooms())
        self.assertGreater(self.used_bytes(), 50_000_000)

        self.restore(1)
        self.wait_for_the_new_rules()

    def test_the_new_rules_begin_without_a_write_once_all_members_run(self):
        self.cluster.start()
        self.wait_for_the_new_rules()
        self.call("cy", "MessageService/PinMessage", messageId=self.ids["unpinned"])

        self.assertIn("no account is an admin", self.parley("cluster", "doctor", "--data", "n1", code=None))
        self.admin("make-admin", "cy")
        self.assertIn("only admin", self.admin("disable", "cy", code=1))

        self.assertRegex(self.admin("files"), r"^ *4\S* KB  bob\n$")
        self.assertRegex(self.admin("files", "bob"), rf"^ *{self.ids['file']} .* sent +late.txt\n$")
        with self.assertRaises(Refused) as refused:
            self.call("bob", "AdminService/ListAccountFiles", name="bob")
        self.assertEqual("permission_denied", refused.exception.code)
        self.assertIn("exactly one of", self.admin("delete-files", "bob", code=2))
        self.admin("delete-files", "bob", "--all")
        wait_until(lambda: self.used_bytes() == 0, "the file is deleted")
        self.assertRegex(self.admin("audit", "--limit", 1), r"\(operator\) +deleted files: bob")
        self.parley("cluster", "verify", "--data", "n1")

        self.back_up(3)
        self.restore(3)
        message = self.call("cy", "MessageService/GetMessage", messageId=self.ids["message"])["message"]
        self.assertEqual("early.txt, (file deleted)", message["body"])


if __name__ == "__main__":
    unittest.main()
