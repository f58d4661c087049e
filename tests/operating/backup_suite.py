#!/usr/bin/env python3
"""Tests backups of real nodes, restoring from them, and a user's export of messages."""
import base64
import contextlib
import html
import json
import os
import re
import signal
import sqlite3
import subprocess
import unittest

from fixtures import (
    BUILD,
    PASSWORD,
    ROOT,
    TIMEOUT_S,
    ProgramTest,
    free_port,
    inbox,
    register,
    send,
    sending_in_background,
    wait_until,
    write,
)


class Backup(ProgramTest):
    def restore(self, file: object, data: str = "new/n1", code: int = 0) -> str:
        return self.command(BUILD / "parleyd", "--data", data, "--restore", file, code=code)

    def test_backup_of_follower_restores_to_cluster_that_other_nodes_join(self) -> None:
        old, new = self.cluster(3), self.cluster(1, "new")
        old.start()
        ann, ben = register(old), register(old, "ben")
        for _ in range(20):  # Send enough data that the backup exceeds what a response stream may buffer.
            send(old, ann, [os.urandom(8_000).hex() for _ in range(60)], "ben")
        follower = wait_until(old.leader, "a leader") % 3 + 1
        with sending_in_background(lambda body: send(old, ann, [body])) as acknowledged:
            before = len(acknowledged)
            backup = json.loads(self.parley("--json", "cluster", "backup", "file", "--data", f"n{follower}"))
        self.assertEqual((self.folder / "file").stat().st_mode & 0o777, 0o600)
        self.assertEqual(list(self.folder.glob("n*/copy-*")), [])
        self.assertIn(backup["stateHash"], self.parley("cluster", "backup", "--verify", "file"))
        self.assertIn(backup["stateHash"], self.restore("file"))
        for node in (1, 2, 3):
            new.start_node(node)
        restored = inbox(new, ann, 3)
        self.assertEqual(restored, acknowledged[: max(len(restored), 0 if backup["stale"] else before)])
        self.assertEqual(inbox(new, ben, 2), inbox(old, ben))
        self.assertGreater(
            int(write(new, "MessageService/SendMessage", ben, recipient="ann", body="again")["position"]), 1 << 32
        )
        self.assertNotIn(backup["clusterId"], self.parley("cluster", "status", "--data", "new/n1"))
        self.parley_despite_elections("--timeout", 60, "cluster", "verify", "--data", "new/n1")
        new.stop()
        old.stop()

    def test_restore_advises_removing_a_leftover_join_setting(self) -> None:
        old, new = self.cluster(1), self.cluster(1, "new")
        old.start()
        self.parley("cluster", "backup", "file", "--data", "n1")
        old.stop()
        join = ["--join", f"127.0.0.1:{free_port()}"]
        self.assertIn(
            "a restored node starts a new cluster and joins no other; remove this setting",
            self.command(BUILD / "parleyd", "--data", "new/n1", "--restore", "file", *join, code=2),
        )
        self.assertIn(
            "Start it without --restore, --cluster and --join",
            self.command(BUILD / "parleyd", "--id", 2, "--data", "new/n2", "--restore", "file", *join),
        )
        new.start_node(2)  # The launcher passes --join to every node whose id exceeds the cluster's size.
        new.wait_for_log(2, "To keep this cluster, for example after a restore, remove that setting.")
        new.stop()

    def test_backup_without_majority_succeeds_and_is_marked_stale(self) -> None:
        cluster = self.cluster(2)
        cluster.start()
        token = register(cluster)
        send(cluster, token, ["kept"])
        inbox(cluster, token)
        cluster.kill_node(2)
        self.assertTrue(json.loads(self.parley("--json", "cluster", "backup", "file", "--data", "n1"))["stale"])
        self.command("zstd", "-d", "file", "-o", "chat.db")
        with contextlib.closing(sqlite3.connect(self.folder / "chat.db")) as chat:
            self.assertEqual(chat.execute("SELECT body FROM message").fetchall(), [("kept",)])

    def test_damaged_backup_or_existing_target_changes_nothing(self) -> None:
        cluster = self.cluster(1)
        cluster.start()
        token = register(cluster)
        self.assertFalse(json.loads(self.parley("--json", "cluster", "backup", "file", "--data", "n1"))["stale"])
        send(cluster, token, ["later"])
        self.assertIn("already exists", self.parley("cluster", "backup", "file", "--data", "n1", code=2))
        intact = (self.folder / "file").read_bytes()
        for bad, error in (
            (intact[:300] + bytes([intact[300] ^ 4]) + intact[301:], "damaged"),
            (intact[:-1], "truncated"),
            (b"", "empty"),
            (b"SQLite format 3", "not a Parley backup"),
        ):
            (self.folder / "bad").write_bytes(bad)
            self.assertIn(error, self.parley("cluster", "backup", "--verify", "bad", code=1))
            self.assertIn(error, self.restore("bad", "fresh", code=1))
            self.assertEqual(list(self.folder.glob("fresh/*")), [])
        cluster.stop()
        self.assertIn("already contains node data", self.restore("file", "n1", code=1))
        cluster.start()
        self.assertEqual(inbox(cluster, token), ["later"])

    def test_format_1_backup_is_restored_from_pipe_after_interrupted_restore(self) -> None:
        cluster = self.cluster(1, "new")
        restore_command = [BUILD / "parleyd", "--data", cluster.folder / "n1", "--restore", "/dev/stdin"]
        with subprocess.Popen(restore_command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL) as first:
            wait_until(lambda: list(cluster.folder.rglob("state-2.db")), "the restore has begun to unpack")
            self.assertIn("another process", self.restore("other", code=1))
            first.kill()
        cluster.launch(1)
        self.assertEqual(cluster.running[1].wait(TIMEOUT_S), 1)
        self.assertIn("run --restore again", cluster.log_file(1).read_text())
        subprocess.run(
            restore_command,
            input=(ROOT / "tests/released/format-1.backup").read_bytes(),
            stdout=subprocess.DEVNULL,
            check=True,
        )
        cluster.start()
        self.parley("--servers", f"127.0.0.1:{cluster.client[1]}", "login", "ann")
        self.assertIn("kept for ever", self.parley("inbox"))

    def test_restore_keeps_a_state_beside_the_staging_folder_of_an_earlier_restore(self) -> None:
        backup = ROOT / "tests/released/format-1.backup"
        data = self.folder / "n1"
        self.restore(backup, "n1")
        # The process died just before it would have removed the staging folder. Later, the log was lost.
        (data / "restoring/data").mkdir(parents=True)
        (data / "log").rename(self.folder / "lost-log")
        state = (data / "state-2.db").read_bytes()
        self.assertIn("already contains node data", self.restore(backup, "n1", code=1))
        self.assertEqual((data / "state-2.db").read_bytes(), state)
        self.command(BUILD / "parleyd", "--data", "n1", "--set-aside")
        self.restore(backup, "n1")

    def test_restore_removes_the_marker_files_of_the_node_that_used_the_folder_before(self) -> None:
        cluster = self.cluster(1)
        (self.folder / "n1").mkdir(exist_ok=True)
        for marker in ("begin-anew", "joins", "removed"):
            (self.folder / "n1" / marker).touch()
        self.restore(ROOT / "tests/released/format-1.backup", "n1")
        cluster.start()
        self.assertIn("token", cluster.call("AccountService/LogIn", name="ann", password=PASSWORD))

    def test_format_2_backup_keeps_its_file_after_restore_and_after_recover_alone(self) -> None:
        cluster = self.cluster(1)
        for flags in (("--restore", ROOT / "tests/released/format-2.backup"), ("--recover-alone",)):
            self.command(BUILD / "parleyd", "--id", 1, "--data", "n1", *flags)
            cluster.start()
            token = cluster.call("AccountService/LogIn", name="ann", password=PASSWORD)["token"]
            self.assertEqual(
                base64.b64decode(cluster.call("FileService/ReadFile", token, fileId=5)["data"]), b"a file of format 2\n"
            )
            mark = "of-cluster-" + cluster.call("ClusterService/GetStatus", token)["clusterId"]
            wait_until(
                lambda: [path.name for path in self.folder.glob("n1/blobs/of-*")] == [mark],
                "the blobs are marked as belonging only to this cluster",
            )
            cluster.start_node(
                2 if "--restore" in flags else 3
            )  # Add a member, so that --recover-alone has a node to drop.
            cluster.stop()

    def test_doctor_reports_files_of_the_old_cluster_that_survived_a_restore(self) -> None:
        cluster = self.cluster(1)
        marker = self.folder / "n1/blobs" / f"of-cluster-{'ab' * 16}"
        marker.parent.mkdir(parents=True)
        marker.touch()
        self.command(BUILD / "parleyd", "--id", 1, "--data", "n1", "--restore", ROOT / "tests/released/format-2.backup")
        cluster.start()
        wait_until(lambda: len(list(marker.parent.glob("of-cluster-*"))) == 2, "the node adds its own marker")
        findings = self.parley("cluster", "doctor", "--data", "n1", code=None)
        self.assertIn("its blobs folder may hold files of another cluster", findings)
        self.assertEqual(re.findall(r"blobs/(of-cluster-\w+)", findings), [marker.name])

    def test_backup_does_not_replace_a_file_that_appears_while_it_runs(self) -> None:
        cluster = self.cluster(1)
        cluster.start()
        command = [BUILD / "parley", "--timeout", str(TIMEOUT_S), "cluster", "backup", "file", "--data", "n1"]
        cluster.running[1].send_signal(signal.SIGSTOP)
        with subprocess.Popen(command, cwd=self.folder, stderr=subprocess.PIPE, text=True) as backup:
            wait_until(lambda: list(self.folder.glob("*file*")), "the command has created its temporary file")
            (self.folder / "file").write_text("another backup")
            cluster.running[1].send_signal(signal.SIGCONT)
            self.assertIn("exists", backup.stderr.read())
        self.assertEqual((self.folder / "file").read_bytes(), b"another backup")

    def test_backup_of_a_frozen_node_names_the_node_and_a_next_step(self) -> None:
        cluster = self.cluster(1)
        cluster.start()
        cluster.running[1].send_signal(signal.SIGSTOP)
        self.addCleanup(cluster.running[1].send_signal, signal.SIGCONT)
        error = self.parley("--timeout", 1, "cluster", "backup", "file", "--data", "n1", code=3)
        self.assertRegex(error, "the node on this machine did not respond.*--timeout")

    def test_export_has_all_own_messages_and_escapes_html(self) -> None:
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
        self.assertEqual(
            [json.loads(line)["body"] for line in (self.folder / "out/messages.jsonl").read_text().splitlines()], bodies
        )
        paragraphs = re.findall(r'<p dir="auto">([^<]*)</p></article>', (self.folder / "out/messages.html").read_text())
        self.assertEqual([html.unescape(text) for text in paragraphs], bodies)
        self.assertEqual(json.loads(self.parley("--json", "export", "again")), {"folder": "again", "messages": 603})
        self.assertIn("already exists", self.parley("export", "out", code=2))


if __name__ == "__main__":
    unittest.main()
