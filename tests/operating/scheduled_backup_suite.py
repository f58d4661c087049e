#!/usr/bin/env python3
"""Tests scheduled backups of real nodes to a folder, and restoring from there."""
import os
import re
import unittest
from pathlib import Path

from fixtures import BUILD, register, retry_while_unavailable, wait_until
from scheduled_backup_fixture import ScheduledBackupTest


class BackupsInFolder(ScheduledBackupTest):
    def setUp(self) -> None:
        super().setUp()
        self.repository = self.folder / "my backups"
        self.location = self.repository
        self.access = ["--backup-key-file", self.folder / "key"]
        (self.folder / "key").write_text("correct horse battery staple\n")
        self.contents = os.urandom(600_000)

    def start_chat_with_file(self) -> None:
        self.schedule(self.nodes, "--backup-keep", "2")
        self.nodes.start()
        self.wait_for_first_backup()
        self.run_as("ann", "register", "ann")
        (self.folder / "photo").write_bytes(self.contents)
        self.run_as("ann", "send", "ann", "--file", "photo")

    def test_cluster_is_rebuilt_from_its_backups_and_continues_them_once_confirmed(self) -> None:
        self.start_chat_with_file()
        self.assertGreater(int(self.back_up_now()["lastGoodWrittenBytes"]), len(self.contents))
        self.assertLess(int(self.back_up_now("n2")["lastGoodWrittenBytes"]), len(self.contents) // 4)
        self.assertIn("The next backup is due", self.parley("cluster", "backups", "--data", "n3", *self.access))
        self.assertEqual(list(self.folder.glob("n*/copy-*")), [])
        self.nodes.stop()
        original = self.listed()
        self.assertEqual([backup["fileBytes"] for backup in original], ["600000", "600000"])

        (self.folder / "key").write_bytes(b"\xef\xbb\xbfcorrect horse battery staple \r\n")
        self.nodes = self.cluster(1, "new")
        self.assertIn(original[0]["stateHash"], self.restore("new/n1"))
        self.schedule(self.nodes, "--backup-keep", "2")
        for node in (1, 2):
            self.nodes.start_node(node)
        self.run_as("ann", "get", self.json_rows("ann", "files", "--mine")[0]["id"], "-o", "restored")
        self.assertEqual((self.folder / "restored").read_bytes(), self.contents)
        self.assertRegex(
            self.parley("cluster", "backups", "--data", "new/n1", *self.access),
            "is a rehearsal, so it makes no backups.*\n$",
        )
        self.assertIn("confirm-restore", self.parley("cluster", "backups", "now", "--data", "new/n1", code=1))
        self.assertEqual(self.listed(), original)
        self.assertIn("now replaces", self.parley("--timeout", 60, "cluster", "confirm-restore", "--data", "new/n1"))
        self.wait_for_first_backup("new/n1")
        # The original cluster's backups stay for 30 days, even if there are then more backups than --backup-keep
        # allows.
        newest, *previous = self.listed()
        self.assertEqual(previous, original)
        self.assertLess(int(newest["addedBytes"]), len(self.contents) // 4)
        self.nodes.stop()

    def test_first_backup_of_a_follower_contains_the_restore_copy_of_the_keys(self) -> None:
        self.nodes.start()
        token = register(self.nodes)
        retry_while_unavailable(lambda: self.nodes.call("PushService/GetPushKey", token))
        # Only this follower gets the backup key, so the leader cannot store the restore copy.
        follower = wait_until(self.nodes.leader, "a leader") % 3 + 1
        self.nodes.stop_node(follower)
        self.schedule(self.nodes)
        self.nodes.start_node(follower)
        self.wait_for_first_backup(f"n{follower}")
        self.restore("restored")
        files = [path for path in (self.folder / "restored").rglob("*") if path.is_file()]
        self.assertTrue(any(b"integrations/for-restore" in path.read_bytes() for path in files))

    def test_wrong_key_and_flipped_bit_are_reported_and_the_next_backup_repairs_the_damage(self) -> None:
        self.nodes = self.cluster(1)
        self.start_chat_with_file()
        name = self.back_up_now()["lastGoodName"]
        (self.folder / "key").write_text("another key of enough length")
        # The error for a wrong key gives advice that depends on the command. A command that writes backups can use a
        # new backup location. A command that reads backups needs the existing ones, so it asks for the right key.
        self.assertRegex(
            self.parley("cluster", "backups", "now", "--data", "n1", code=1), "wrong key .* new location with backup-to"
        )
        self.assertRegex(self.restore("fresh", code=1), "backups in .* were encrypted with another key; give their key")
        self.assertRegex(
            self.restore("fresh", code=1, access=[]), "are encrypted[^;]*; give their key with --backup-key-file FILE$"
        )
        self.assertRegex(self.backups("list", code=1), "wrong key for its backups; pass --backup-key-file FILE")
        (self.folder / "key").write_text("correct horse battery staple")

        blob = max(self.repository.glob("data/*/*"), key=lambda path: path.stat().st_size)
        intact = blob.read_bytes()
        blob.write_bytes(intact[:-1] + bytes([intact[-1] ^ 1]))
        self.assertIn(f"{blob} is damaged", self.restore("fresh", code=1))
        self.assertIn("1 of their 3 chunks missing", self.restore("forced", "--force"))
        self.assertIn(f"{name}: {blob} is damaged", self.backups("verify", code=1))
        self.back_up_now()
        self.assertIn("found no damage", self.backups("verify"))
        self.assertNotIn(
            "Not listed here",
            self.parley("cluster", "backups", "verify", "--name", "typo", "--data", "n1", *self.access, code=1),
        )
        self.nodes.stop()
        manifest = max(self.repository.glob("backups/*"))
        self.check_advice_for_wrong_paths(manifest)
        manifest.write_bytes(manifest.read_bytes()[:-1])
        self.assertRegex(
            self.backups("verify", code=1), f"if the error persists, move away {re.escape(str(manifest))}$"
        )

    def check_advice_for_wrong_paths(self, manifest: Path) -> None:
        for command, code, advice in (
            (["backups", "list", "typo"], 1, "typo does not exist"),
            (["backups", "list", self.folder], 1, "contains the file parley-repository"),
            (["backups", "list", manifest.parent], 1, "contains the file parley-repository"),
            (["backups", "verify", "photo"], 2, "`parley cluster backup --verify photo`"),
            (["backup", "--verify", self.repository], 1, f"`parley cluster backups verify {self.repository}`"),
            (
                ["backup", "--verify", manifest],
                1,
                f"`parley cluster backups verify {self.repository} --name {manifest.name}`",
            ),
        ):
            self.assertIn(advice, self.parley("cluster", *command, code=code))
        self.assertIn(
            f"--restore {self.repository} --restore-name {manifest.name}",
            self.command(BUILD / "parleyd", "--data", "fresh", "--restore", manifest, code=1),
        )


if __name__ == "__main__":
    unittest.main()
