#!/usr/bin/env python3
"""Tests what all background tasks have in common: they are idle unless configured, and stop with their node. Also
tests that every node of a recovered cluster reports a rehearsal until the operator confirms the restore.

That a task waits during a rehearsal is tested with that task, for example in push_suite.py and file_store_suite.py.
"""
import contextlib
import os
import socket
import sqlite3
import unittest

from fixtures import BUILD, SERVICE_UID, TIMEOUT_S, Cluster, ProgramTest, needs_root, register, retry_while_unavailable


def is_rehearsal(cluster: Cluster, token: str, node: int) -> bool:
    health = retry_while_unavailable(lambda: cluster.call("OperationsService/GetHealth", token, node))
    return bool(health.get("restoreUnconfirmed"))


class BackgroundTasks(ProgramTest):
    def test_cluster_without_the_features_writes_no_record(self) -> None:
        cluster = self.cluster(3, tls=True)
        cluster.start()
        token = register(cluster)
        for node in cluster.ids:
            self.assertFalse(is_rehearsal(cluster, token, node))
        self.parley("cluster", "confirm-restore", "--data", "n1")
        cluster.stop()
        state_file = next(cluster.data_folder(1).glob("state*.db"))
        with contextlib.closing(sqlite3.connect(state_file)) as state:
            self.assertEqual(state.execute("SELECT name FROM record").fetchall(), [])

    def test_recovered_cluster_is_a_rehearsal_on_every_node_until_it_is_confirmed(self) -> None:
        cluster = self.cluster(2)
        cluster.start()
        token = register(cluster)
        cluster.stop()
        self.command(BUILD / "parleyd", "--id", 1, "--data", "n1", "--recover-alone")
        cluster.start_node(1)
        cluster.start_node(3)  # This node joins, and receives the cluster record that marks the cluster as a rehearsal.
        self.assertEqual([is_rehearsal(cluster, token, node) for node in (1, 3)], [True, True])
        self.parley("cluster", "confirm-restore", "--data", "n3")
        cluster.stop_node(3)
        cluster.stop_node(1)
        cluster.start_node(1)
        self.assertFalse(is_rehearsal(cluster, token, 1))

    def test_node_stops_while_a_task_waits_for_a_silent_server(self) -> None:
        server = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        server.settimeout(TIMEOUT_S)
        cluster = self.cluster(1, tls=True)
        cluster.flags[1] += [
            "--acme",
            f"https://127.0.0.1:{server.getsockname()[1]}/directory",
            "--advertise-http",
            "https://chat.example.org",
            "--redirect-http",
            "off",
        ]
        cluster.start()
        self.enterContext(server.accept()[0])
        cluster.stop()
        self.assertRegex(cluster.log_file(1).read_text(), r"stopped\n$")

    @needs_root
    def test_check_config_reports_a_key_that_the_service_cannot_read(self) -> None:
        self.folder.chmod(0o755)
        (self.folder / "n1").mkdir()
        os.chown(self.folder / "n1", SERVICE_UID, SERVICE_UID)
        key = self.folder / "backup.key"
        key.write_text("a secret of more than sixteen characters\n")
        key.chmod(0o600)
        check = (
            BUILD / "parleyd",
            "check-config",
            "--data",
            "n1",
            "--backup-to",
            self.folder / "backups",
            "--backup-key-file",
            key,
        )
        self.assertRegex(self.command(*check, code=1), r"cannot start the node: .*backup\.key")
        os.chown(key, SERVICE_UID, SERVICE_UID)
        self.assertIn("good: ", self.command(*check))


if __name__ == "__main__":
    unittest.main()
