#!/usr/bin/env python3
"""Backups of real nodes, what is restored from them, and a person's export."""
import base64
import contextlib
import html
import json
import os
import re
import sqlite3
import subprocess
import unittest

from ground import BUILD, PASSWORD, PATIENCE_S, ROOT, Ground, begin, end, inbox, register, send, talking, wait_until, write


class Backup(Ground):
    def restore(self, file: object, data: str = "new/n1", code: int = 0) -> str:
        return self.command(BUILD / "parleyd", "--data", data, "--restore", file, code=code)

    def test_a_followers_backup_becomes_a_cluster_that_others_join(self) -> None:
        old, new = self.cluster(3), self.cluster(1, "new")
        old.start()
        ann, ben = register(old), register(old, "ben")
        for _ in range(20):  # more than may wait in a stream
            send(old, ann, [os.urandom(8_000).hex() for _ in range(60)], "ben")
        follower = wait_until(old.leader, "a leader") % 3 + 1
        with talking(lambda body: send(old, ann, [body])) as said:
            before = len(said)
            made = json.loads(self.parley("--json", "cluster", "backup", "file", "--data", f"n{follower}"))
        self.assertEqual((self.folder / "file").stat().st_mode & 0o777, 0o600)
        self.assertEqual(list(self.folder.glob("n*/copy-*")), [])
        self.assertIn(made["stateHash"], self.parley("cluster", "backup", "--verify", "file"))
        self.assertIn(made["stateHash"], self.restore("file"))
        for node in (1, 2, 3):
            begin(new, node)
        kept = inbox(new, ann, 3)
        self.assertEqual(kept, said[:max(len(kept), 0 if made["stale"] else before)])
        self.assertEqual(inbox(new, ben, 2), inbox(old, ben))
        self.assertGreater(int(write(new, "MessageService/SendMessage", ben, recipient="ann", body="again")["position"]), 1 << 32)
        self.assertNotIn(made["clusterId"], self.parley("cluster", "status", "--data", "new/n1"))
        self.parley("--timeout", 60, "cluster", "verify", "--data", "new/n1")
        new.stop()
        old.stop()

    def test_without_a_majority_it_is_made_and_says_so(self) -> None:
        cluster = self.cluster(2)
        cluster.start()
        token = register(cluster)
        send(cluster, token, ["kept"])
        inbox(cluster, token)
        end(cluster, 2, kill=True)
        self.assertTrue(json.loads(self.parley("--json", "cluster", "backup", "file", "--data", "n1"))["stale"])
        self.command("zstd", "-d", "file", "-o", "chat.db")
        with contextlib.closing(sqlite3.connect(self.folder / "chat.db")) as chat:
            self.assertEqual(chat.execute("SELECT body FROM message").fetchall(), [("kept",)])

    def test_what_is_damaged_or_in_the_way_changes_nothing(self) -> None:
        cluster = self.cluster(1)
        cluster.start()
        token = register(cluster)
        self.assertFalse(json.loads(self.parley("--json", "cluster", "backup", "file", "--data", "n1"))["stale"])
        send(cluster, token, ["later"])
        self.assertIn("already exists", self.parley("cluster", "backup", "file", "--data", "n1", code=2))
        whole = (self.folder / "file").read_bytes()
        for bad, why in ((whole[:300] + bytes([whole[300] ^ 4]) + whole[301:], "damaged"), (whole[:-1], "truncated"),
                         (b"", "empty"), (b"SQLite format 3", "not a Parley backup")):
            (self.folder / "bad").write_bytes(bad)
            self.assertIn(why, self.parley("cluster", "backup", "--verify", "bad", code=1))
            self.assertIn(why, self.restore("bad", "fresh", code=1))
            self.assertEqual(list(self.folder.glob("fresh/*")), [])
        cluster.stop()
        self.assertIn("already contains node data", self.restore("file", "n1", code=1))
        cluster.start()
        self.assertEqual(inbox(cluster, token), ["later"])

    def test_a_backup_of_the_first_format_is_restored_from_a_pipe_after_an_interruption(self) -> None:
        cluster = self.cluster(1, "new")
        restoring = [BUILD / "parleyd", "--data", cluster.folder / "n1", "--restore", "/dev/stdin"]
        with subprocess.Popen(restoring, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL) as first:
            wait_until(lambda: list(cluster.folder.rglob("state-2.db")), "it unpacks")
            self.assertIn("another process", self.restore("other", code=1))
            first.kill()
        cluster.launch(1)
        self.assertEqual(cluster.running[1].wait(PATIENCE_S), 1)
        self.assertIn("run --restore again", cluster.log_file(1).read_text())
        subprocess.run(restoring, input=(ROOT / "tests/released/format-1.backup").read_bytes(), stdout=subprocess.DEVNULL, check=True)
        cluster.start()
        self.parley("--servers", f"127.0.0.1:{cluster.client[1]}", "login", "ann")
        self.assertIn("kept for ever", self.parley("inbox"))

    def test_one_of_format_2_has_its_file_also_after_a_recovery(self) -> None:
        cluster = self.cluster(1)
        for way in (("--restore", ROOT / "tests/released/format-2.backup"), ("--recover-alone",)):
            self.command(BUILD / "parleyd", "--id", 1, "--data", "n1", *way)
            cluster.start()
            token = cluster.call("AccountService/LogIn", name="ann", password=PASSWORD)["token"]
            self.assertEqual(base64.b64decode(cluster.call("FileService/ReadFile", token, fileId=5)["data"]), b"a file of format 2\n")
            mark = "of-cluster-" + cluster.call("ClusterService/GetStatus", token)["clusterId"]
            wait_until(lambda: [path.name for path in self.folder.glob("n1/blobs/of-*")] == [mark], "the blobs are this cluster's alone")
            begin(cluster, 2 if "--restore" in way else 3)  # somebody to survive
            cluster.stop()

    def test_an_export_has_all_of_ones_own_and_text_stays_text(self) -> None:
        cluster = self.cluster(1)
        cluster.start()
        ann, ben = register(cluster), register(cluster, "ben")
        bodies = [*map(str, range(600)), "</p><script>alert(1)</script> &amp;\n  שלום {}"]
        send(cluster, ben, bodies)
        send(cluster, ann, ["mine"], "ben")
        send(cluster, ann, ["a note"])
        send(cluster, ben, ["not hers"], "ben")
        self.parley("--servers", f"127.0.0.1:{cluster.client[1]}", "login", "ann")
        self.assertIn("603 messages", self.parley("export", "out"))
        bodies += ["mine", "a note"]
        self.assertEqual([json.loads(line)["body"] for line in (self.folder / "out/messages.jsonl").read_text().splitlines()], bodies)
        shown = re.findall(r'<p dir="auto">([^<]*)</p></article>', (self.folder / "out/messages.html").read_text())
        self.assertEqual([html.unescape(text) for text in shown], bodies)
        self.assertEqual(json.loads(self.parley("--json", "export", "again")), {"folder": "again", "messages": 603})
        self.assertIn("already exists", self.parley("export", "out", code=2))


if __name__ == "__main__":
    unittest.main()
