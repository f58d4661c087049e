#!/usr/bin/env python3
"""Tests that deleted content leaves every file of the nodes' data folders (docs/purging.md)."""
import base64
import json
import subprocess
import unittest

from fixtures import (
    BUILD,
    PASSWORD,
    TIMEOUT_S,
    Cluster,
    ProgramTest,
    inbox,
    register,
    retry_while_unavailable,
    send,
    wait_until,
    write,
)
from purging import SkippingClock, files_containing, has_message_row, wait_until_purged


class Purging(ProgramTest):
    def start(self, count: int) -> Cluster:
        self.clock = self.enterContext(SkippingClock(BUILD))
        cluster = self.cluster(count)
        cluster.start()
        self.ann = register(cluster, "ann")
        return cluster

    def send_note(self, cluster: Cluster, body: str, **fields: object) -> str:
        return str(
            write(cluster, "MessageService/SendMessage", self.ann, recipient="ann", body=body, **fields)["message"][
                "id"
            ]
        )

    def send_file(self, cluster: Cluster, name: str, content: bytes) -> str:
        file = write(cluster, "FileService/CreateFile", self.ann, name=name, sizeBytes=len(content))["fileId"]
        retry_while_unavailable(
            lambda: cluster.call(
                "FileService/WriteFile", self.ann, fileId=file, data=base64.b64encode(content).decode()
            )
        )
        self.send_note(cluster, "a file", fileIds=[file])
        return str(file)

    def test_deleted_content_leaves_an_idle_cluster_and_a_node_that_was_offline(self) -> None:
        cluster = self.start(3)
        bob = register(cluster, "bob")
        for batch in range(6):
            send(cluster, self.ann, [f"kept {batch}"])
            send(cluster, self.ann, ["0todeleted " * (1 + index * 37 % 150) for index in range(50)], "bob")
        message = self.send_note(cluster, "1wasretracted")
        file = self.send_file(cluster, "2namedfile", b"bytesoffile")
        secrets = ("todeleted", "wasretracted", "namedfile", "bytesoffile")
        for place in (
            f"n{node}/{name}" for node in cluster.ids for name in ("log/", "state.db", "search.db", "blobs/")
        ):
            for secret in secrets[3:] if "blobs" in place else secrets[:3]:
                wait_until(
                    lambda: any(path.startswith(place) for path in files_containing(cluster, secret)),
                    f"{place} holds {secret}",
                )

        cluster.kill_node(3)
        write(cluster, "MessageService/RetractMessage", self.ann, messageId=message)
        write(cluster, "FileService/DeleteFile", self.ann, fileId=file)
        write(cluster, "AccountService/DeleteAccount", bob, password=PASSWORD)
        wait_until(lambda: not has_message_row(cluster, "todeleted"), "the sweep has deleted the messages")
        kept = inbox(cluster, self.ann)
        self.clock.advance(cluster, 12)
        wait_until_purged(cluster, *secrets)

        cluster.start_node(3)
        self.clock.advance(cluster, 12)
        wait_until_purged(cluster, *secrets)
        self.assertIn("kept 5", kept)
        for node in cluster.ids:
            self.assertEqual(inbox(cluster, self.ann, node), kept)

    def test_single_server_that_restarts_every_three_hours_purges(self) -> None:
        cluster = self.start(1)
        self.send_note(cluster, "kept")
        write(cluster, "MessageService/RetractMessage", self.ann, messageId=self.send_note(cluster, "wasretracted"))
        self.clock.advance(cluster, 3)
        wait_until(
            lambda: any(cluster.data_folder(1).glob("log/*04.log")), "the log has moved on to its second segment"
        )
        self.assertIn(
            f"n1/log/{1:020}.log", files_containing(cluster, "wasretracted"), "recent entries stay in the log"
        )
        cluster.kill_node(1)
        cluster.start_node(1)
        self.clock.advance(cluster, 3)
        wait_until_purged(cluster, "wasretracted")
        cluster.kill_node(1)
        cluster.start_node(1)
        self.assertIn("kept", inbox(cluster, self.ann))

    def test_doctor_lists_the_copies_that_each_node_has_set_aside(self) -> None:
        cluster = self.start(3)
        (cluster.data_folder(2) / "state.db.given-up").touch()
        (cluster.data_folder(2) / "state-2.db.of-lost-log-0").touch()
        (cluster.data_folder(3) / "set-aside-20261226-073000").mkdir()

        def reported_copies() -> list[tuple[str, str]]:
            """Returns the node and the file names of each finding about copies. The list is empty unless the doctor
            exits with 0, because a copy must be a warning and not a failure.
            """
            done = subprocess.run(
                [BUILD / "parley", "--json", "cluster", "doctor", "--data", cluster.data_folder(1)],
                capture_output=True,
                text=True,
                timeout=TIMEOUT_S,
            )
            findings = map(json.loads, done.stdout.splitlines() if done.returncode == 0 else [])
            return [
                (finding["what"][:6], finding["what"].split(": ")[1])
                for finding in findings
                if finding["subject"] == "copies"
            ]

        # Retry, because the doctor leaves out the findings of a node that responds too slowly.
        expected = [("node 2", "state-2.db.of-lost-log-0, state.db.given-up"), ("node 3", "set-aside-20261226-073000")]
        wait_until(lambda: reported_copies() == expected, f"the doctor succeeds and reports {expected}")


if __name__ == "__main__":
    unittest.main()
