#!/usr/bin/env python3
"""Tests `parley cluster may-restart`, GetHealth, and what doctor and the metrics report about backups.

If PARLEY_OLDER_BINARY_DIR names the programs of a release without OperationsService, a rolling upgrade from that
release is tested too.
"""
import json
import os
import shutil
import signal
import subprocess
import unittest
from pathlib import Path
from typing import Any

from fixtures import BUILD, TIMEOUT_S, Cluster, ProgramTest, Refused, register, wait_until

OLDER = os.environ.get("PARLEY_OLDER_BINARY_DIR")


class Health(ProgramTest):
    def may_restart(self, node: int, *options: object, code: int | None = 0) -> str:
        return self.parley("cluster", "may-restart", "--data", f"n{node}", *options, code=code)

    def health(self, cluster: Cluster, token: str) -> Any:
        return cluster.call("OperationsService/GetHealth", token)

    def responding(self, cluster: Cluster, token: str) -> list[int]:
        return [node["nodeId"] for node in self.health(cluster, token)["nodes"] if node.get("responded")]

    def doctor_on_backups(self) -> list[tuple[str, str]]:
        lines = map(json.loads, self.parley("--json", "cluster", "doctor", "--data", "n1", code=None).splitlines())
        return [(finding["health"], finding["what"]) for finding in lines if finding["subject"] == "backups"]

    def test_may_restart_and_get_health_follow_the_other_nodes(self) -> None:
        cluster = self.cluster(3)
        cluster.start()
        admin, member = register(cluster, "ann"), register(cluster, "bob")
        self.assertIn("may restart now", self.may_restart(1, "--wait"))

        def complete_reports():
            nodes = self.health(cluster, admin)["nodes"]
            return [node["nodeId"] for node in nodes if node.get("responded")] == [1, 2, 3] and nodes

        for node in wait_until(complete_reports, "all nodes report"):
            self.assertLessEqual(int(node["diskFreeBytes"]), int(node["diskTotalBytes"]))
            self.assertIn(node["version"], self.command(BUILD / "parleyd", "--version"))
        with self.assertRaisesRegex(Refused, "admin"):
            self.health(cluster, member)
        self.assertIn("--data", self.parley("cluster", "may-restart", "--data", "mistyped", "--wait", code=2))

        cluster.running[3].send_signal(signal.SIGSTOP)
        self.assertIn("node 3 does not respond", self.may_restart(1, code=1))
        cluster.kill_node(3)
        self.assertIn("it is not running", self.may_restart(3))
        self.assertFalse(json.loads(self.may_restart(2, "--json", "--wait", "--timeout", 1, code=1))["mayRestart"])
        with subprocess.Popen(
            [BUILD / "parley", "cluster", "may-restart", "--wait", "--data", cluster.data_folder(1)],
            stdout=subprocess.DEVNULL,
            stderr=subprocess.PIPE,
            text=True,
        ) as waiting:
            try:
                self.assertIn("waiting: ", waiting.stderr.readline())
                cluster.launch(3)
                self.assertEqual(waiting.wait(TIMEOUT_S), 0)
            finally:
                waiting.kill()

        cluster.kill_node(2)
        cluster.kill_node(3)
        wait_until(lambda: self.responding(cluster, admin) == [1], "GetHealth works without a majority")
        wait_until(
            lambda: self.health(cluster, admin)["findings"][0]["severity"] == "SEVERITY_ERROR",
            "the majority is reported",
        )

    def test_get_health_recognizes_running_nodes_that_have_lost_their_data(self) -> None:
        cluster = self.cluster(3, tls=True)
        cluster.start()
        admin = register(cluster, "ann")
        self.wait_for_client_addresses(cluster, 1)
        for node in (2, 3):
            cluster.kill_node(node)
            shutil.rmtree(cluster.data_folder(node))

        def wait_for_remedy(text: str) -> None:
            wait_until(
                lambda: text in self.health(cluster, admin)["findings"][0]["remedy"], f"the remedy says '{text}'"
            )

        wait_for_remedy("start the missing nodes")
        cluster.launch(2)
        cluster.launch(3)
        wait_for_remedy("running without this cluster's data")

    def test_doctor_and_metrics_report_backups(self) -> None:
        cluster = self.cluster(1)
        location = self.folder / "backups"
        location.write_text("a file is in the way")
        cluster.flags[1] = ["--backup-to", location / "parley"]
        cluster.start()
        self.assertIn("the chat pauses", self.may_restart(1, "--wait"))
        wait_until(
            lambda: any(
                health == "wrong" and "last attempt failed" in what for health, what in self.doctor_on_backups()
            ),
            "doctor reports the failure",
        )
        wait_until(
            lambda: cluster.metric(1, "parley_backup_last_attempt_failed") == 1, "the metric reports the failure"
        )
        location.unlink()
        self.parley("cluster", "backups", "now", "--data", "n1")
        (health, what), *_ = self.doctor_on_backups()
        self.assertEqual(health, "ok")
        self.assertRegex(what, r"the last good backup is \d+ \w+ old")
        self.assertGreater(cluster.metric(1, "parley_backup_last_success_timestamp_seconds"), 0)
        self.assertEqual(cluster.metric(1, "parley_backup_last_attempt_failed"), 0)

    @unittest.skipUnless(OLDER, "needs PARLEY_OLDER_BINARY_DIR")
    def test_rolling_upgrade_from_an_older_release(self) -> None:
        cluster = self.enterContext(Cluster(Path(OLDER), self.folder, 3))
        cluster.start()
        admin = register(cluster)
        cluster.build = BUILD
        for node in cluster.ids:
            self.may_restart(node, "--wait")
            self.parley("cluster", "doctor", "--data", f"n{node}")
            cluster.stop_node(node)
            for other in set(cluster.ids) - {node}:
                self.assertIn(f"node {node} does not respond", self.may_restart(other, code=1))
            cluster.start_node(node)
            wait_until(lambda: self.responding(cluster, admin) == [1, 2, 3], "old and new nodes report")
            self.may_restart(1, "--wait")
            versions = {node["version"] for node in self.health(cluster, admin)["nodes"]}
            self.assertEqual(len(versions), 1 if node == 3 else 2)


if __name__ == "__main__":
    unittest.main()
