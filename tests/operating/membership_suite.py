#!/usr/bin/env python3
"""Tests nodes that are set up as the manual says: joining, lost data folders, changed addresses, and status figures."""
import json
import shutil
import ssl
import subprocess
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager
from pathlib import Path

from fixtures import BUILD, TIMEOUT_S, Cluster, ProgramTest, free_port, inbox, register, send, wait_until
from stub_http_server import serve_http


class Machines(Cluster):
    """A cluster whose nodes have no --cluster list. Only the nodes in `joins` have a join address."""

    def __init__(self, folder: Path, count: int, has_config: bool) -> None:
        super().__init__(BUILD, folder, count)
        self.has_config = has_config
        self.joins = set(self.ids) - {1}

    def launch(self, node: int, *flags: str) -> None:
        settings = {
            "id": node,
            "data": str(self.data_folder(node)),
            "client": f"127.0.0.1:{self.client[node]}",
            "peer": f"127.0.0.1:{self.peer[node]}",
            "http": f"127.0.0.1:{self.http[node]}",
        }
        if node in self.joins:
            settings["join"] = f"127.0.0.1:{self.peer[1]}"
        if self.tls:
            settings["tls"] = str(self.folder / f"tls{node}")
        arguments = [f"--{key}={value}" for key, value in settings.items()]
        if self.has_config:
            config = self.folder / f"n{node}.toml"
            config.write_text("".join(f"{key} = {json.dumps(value)}\n" for key, value in settings.items()))
            arguments = ["--config", str(config)]
        with self.log_file(node).open("wb") as log:
            self.running[node] = subprocess.Popen([BUILD / "parleyd", *arguments, *flags], stdout=log, stderr=log)

    def wait_until_ready(self, *nodes: int) -> None:
        wait_until(lambda: all(self.is_ready(node) for node in nodes), f"nodes {nodes} are ready", 60)


def serve_metrics_of_old_release(port: int) -> AbstractContextManager[int]:
    """Imitates a healthy node of release 0.1.2, which does not have the metric parley_cluster_info."""
    metrics = b'parley_build_info{version="0.1.2"} 1\nparley_term 1\nparley_writable 1\n'
    return serve_http(lambda _: (200, metrics), port)


class Membership(ProgramTest):
    def machines(self, count: int, kind: str) -> Machines:
        """Starts only the first machine. `kind` selects the set-up: "tls", "config" (a settings file) or "flags"."""
        folder = self.folder / kind
        folder.mkdir()
        machines = self.enterContext(Machines(folder, count, has_config=kind == "config"))
        if kind == "tls":
            self.parley("cluster", "init-tls", folder / "tls1")
            machines.tls = ssl.create_default_context(cafile=folder / "tls1/authority.crt")
        machines.launch(1)
        machines.wait_until_ready(1)
        return machines

    def enroll(self, machines: Machines, node: int) -> None:
        code = self.parley("cluster", "code", machines.folder / "tls1")
        self.parley("cluster", "join-tls", machines.folder / f"tls{node}", f"127.0.0.1:{machines.peer[1]}", code)

    def add_others(self, machines: Machines) -> None:
        for node in machines.ids[1:]:
            if machines.tls:
                self.enroll(machines, node)
            machines.launch(node)
        machines.wait_until_ready(*machines.ids)
        if len(machines.ids) > 2:
            wait_until(
                lambda: all(
                    [member["suffrage"] for member in self.status(machines, node)["nodes"]]
                    == ["SUFFRAGE_VOTER"] * len(machines.ids)
                    for node in machines.ids
                ),
                "all nodes vote",
            )

    def status(self, machines: Machines, node: int) -> dict:
        return json.loads(self.parley("--json", "cluster", "status", "--data", machines.data_folder(node)))

    def assert_waits_without_a_cluster(self, machines: Machines, node: int) -> None:
        log = machines.log_file(node)
        wait_until(lambda: "listening: " in log.read_text() or "ready: " in log.read_text(), "the node has started")
        self.assertNotIn("ready: ", log.read_text())
        self.assertIn(b"no cluster yet", machines.request(node, "GET", "/readyz")[2])

    def test_wiped_first_machine_that_starts_before_the_others_rejoins_them(self) -> None:
        # The test sets up three clusters: one with TLS, one with a settings file, and one with flags. Each cluster
        # waits five seconds before it replaces node 1's old incarnation with the wiped node, so the clusters run
        # concurrently to save time.
        clusters = [self.machines(3, kind) for kind in ("tls", "config", "flags")]
        tokens = []
        for machines in clusters:
            self.add_others(machines)
            tokens.append(register(machines))
            send(machines, tokens[-1], ["before the wipe"])
            machines.stop()
            shutil.rmtree(machines.data_folder(1))
            machines.launch(1)
            self.assert_waits_without_a_cluster(machines, 1)
            machines.launch(2)
            machines.launch(3)
        for machines, token in zip(clusters, tokens):
            machines.wait_until_ready(1)
            self.assertEqual(inbox(machines, token, 1), ["before the wipe"])

    def test_enrolled_machine_joins_without_join_setting_and_without_warnings(self) -> None:
        machines = self.machines(2, "tls")
        machines.joins.clear()
        self.add_others(machines)
        self.assertEqual(self.status(machines, 2)["clusterId"], self.status(machines, 1)["clusterId"])
        self.assert_no_warning(machines)
        self.assertIn(
            "only node 1 can vote, and the chat stops if one more voter fails; "
            "node 2 will vote when a third node joins",
            self.parley("cluster", "status", "--data", machines.data_folder(1)),
        )

    def test_enrolled_machine_that_waits_for_its_cluster_gets_no_advice_about_lost_data(self) -> None:
        machines = self.machines(2, "tls")
        machines.joins.clear()
        self.enroll(machines, 2)
        machines.stop()
        machines.launch(2)
        machines.wait_for_log(2, "--bootstrap")
        log = machines.log_file(2).read_text()
        self.assertNotIn("data disk", log)
        self.assertIn("No action is needed", log)

    def test_removing_the_leader_through_another_node_reports_success(self) -> None:
        # A removed leader sends its response and closes its connection at about the same time, so the response may or
        # may not arrive. The test removes four leaders in turn, to have several chances of hitting this race.
        cluster = self.cluster(5)
        cluster.start()
        data = ["--data", cluster.data_folder(1)]
        for leader in (5, 4, 3, 2):
            wait_until(
                lambda leader=leader: f"node {leader} is now the leader"
                in self.parley("cluster", "transfer", leader, *data, code=None),
                f"node {leader} leads",
            )
            self.assertIn(f"removed node {leader}; {leader - 1} voter", self.remove_node(leader, "--keep-ca"))
            self.assertEqual(cluster.running.pop(leader).wait(TIMEOUT_S), 0)

    def test_removed_node_that_is_started_again_says_how_to_end_the_restarts(self) -> None:
        cluster = self.cluster(3)
        cluster.start()
        self.remove_node(3, "--keep-ca", "--force")
        self.assertEqual(cluster.running.pop(3).wait(TIMEOUT_S), 0)
        cluster.launch(3)
        self.assertEqual(cluster.running.pop(3).wait(TIMEOUT_S), 1)
        self.assertIn("systemctl disable --now parleyd", cluster.log_file(3).read_text())

    def test_operator_commands_wait_for_a_leader(self) -> None:
        cluster = self.cluster(3, tls=True)
        cluster.start()
        cluster.kill_node(2)
        cluster.kill_node(3)
        wait_until(lambda: cluster.metric(1, "parley_leader_id") == 0, "node 1 has no leader")
        with ThreadPoolExecutor() as pool:
            waiting = [
                pool.submit(self.parley, "--timeout", 100, *command.split(), "--data", "n1")
                for command in ("cluster remove 3 --force --keep-ca", "cluster rotate-ca --wait", "admin login-policy")
            ]
            # By the time this command gives up, the three above have received NO_LEADER and are retrying.
            self.assertIn(
                "cannot reach a leader", self.parley("--timeout", 12, "cluster", "transfer", "--data", "n1", code=3)
            )
            self.assertFalse(any(command.done() for command in waiting))
            cluster.start_node(2)
            for command in waiting:
                command.result()

    def assert_no_warning(self, machines: Machines) -> None:
        for node in machines.ids:
            # Ignore warnings about a stalled disk, which a busy test machine can cause.
            self.assertEqual(
                [
                    line
                    for line in machines.log_file(node).read_text().splitlines()
                    if ("warning" in line or "was refused" in line) and "disk is stalled" not in line
                ],
                [],
            )

    def test_single_server_with_missing_data_starts_over_only_with_a_flag(self) -> None:
        machines = self.machines(1, "config")
        seen = {self.status(machines, 1)["clusterId"]}
        for flag in ("--bootstrap", "--reset"):
            machines.stop()
            machines.data_folder(1).rename(machines.folder / f"unmounted{flag}")
            machines.launch(1)
            machines.wait_for_log(1, "Check that the data disk is mounted")
            self.assertEqual(machines.running.pop(1).wait(TIMEOUT_S), 1)
            self.assertFalse((machines.data_folder(1) / "log").exists(), "--restore would refuse this folder")
            machines.launch(1, flag)
            machines.wait_until_ready(1)
            seen.add(self.status(machines, 1)["clusterId"])
        self.assertEqual(len(seen), 3)

    def assert_exits_with_error(self, machines: Machines, message: str, *flags: str) -> None:
        machines.launch(1, *flags)
        machines.wait_for_log(1, message)
        self.assertEqual(machines.running.pop(1).wait(TIMEOUT_S), 1)

    def assert_refuses_to_start(self, machines: Machines, message: str, *flags: str) -> None:
        """Checks that node 1 prints `message`, exits with code 1, and creates or renames nothing in its data folder."""
        files_before = sorted(machines.data_folder(1).rglob("*"))
        self.assert_exits_with_error(machines, message, *flags)
        self.assertEqual(sorted(machines.data_folder(1).rglob("*")), files_before)

    def test_single_server_is_restored_after_its_log_disk_was_replaced(self) -> None:
        machines = self.machines(1, "config")
        data, backup = machines.data_folder(1), str(machines.folder / "chat.backup")
        self.parley("cluster", "backup", backup, "--data", data)
        machines.stop()
        shutil.rmtree(data / "log")
        (data / "log/lost+found").mkdir(parents=True)  # This imitates a mount point, which --set-aside cannot remove.

        machines.launch(1, "--set-aside")
        self.assertEqual(machines.running.pop(1).wait(TIMEOUT_S), 0)
        self.assert_refuses_to_start(machines, "has run a chat before")
        self.assert_refuses_to_start(machines, "a restore must create this folder", "--restore", backup)

        shutil.rmtree(data / "log")
        machines.launch(1, "--restore", backup)
        self.assertEqual(machines.running.pop(1).wait(TIMEOUT_S), 0)
        # The error message of the first --restore says that the restored log can be moved to another disk. Check that
        # the node starts after such a move.
        (data / "log").symlink_to((data / "log").rename(machines.folder / "other-disk"))
        machines.launch(1)
        machines.wait_until_ready(1)

    def test_single_server_that_lost_only_its_log_starts_over_only_with_a_flag(self) -> None:
        # A single server without a settings file or a TLS folder has no membership record. Only the state that
        # remains in the data folder shows that a log was lost.
        machines = self.machines(1, "flags")
        old_id = self.status(machines, 1)["clusterId"]
        machines.stop()
        data = machines.data_folder(1)
        (data / "log").rename(machines.folder / "unmounted")

        self.assert_refuses_to_start(machines, "but its log is missing")
        (data / "log").mkdir()  # An unmounted disk leaves its empty mount point.
        self.assert_refuses_to_start(machines, "but its log is missing")
        self.assert_refuses_to_start(machines, "or its log is missing", "--recover-alone")
        (data / "restoring").mkdir()
        self.assert_refuses_to_start(machines, "did not finish; run parleyd with --set-aside, and then")
        (data / "restoring").rmdir()
        temporary_segment = data / "log" / f"{1:020}.tmp"
        temporary_segment.touch()
        self.assert_refuses_to_start(machines, "but its log is missing")
        temporary_segment.unlink()

        (machines.folder / "unmounted").rename(data / "log")
        machines.launch(1)
        machines.wait_until_ready(1)
        self.assertEqual(self.status(machines, 1)["clusterId"], old_id)

        machines.stop()
        shutil.rmtree(data / "log")
        # An unsuccessful attempt to join creates an empty log, which must not hide the loss.
        machines.launch(1, f"--join=127.0.0.1:{free_port()}")
        machines.wait_for_log(1, "listening:")
        machines.stop()
        self.assert_exits_with_error(machines, "lost its log earlier")

        machines.launch(1, "--bootstrap")
        machines.wait_until_ready(1)
        self.assertNotEqual(self.status(machines, 1)["clusterId"], old_id)
        self.assertTrue((data / "state.db.of-lost-log-0").exists())
        machines.stop()
        machines.launch(1)
        machines.wait_until_ready(1)

    def test_log_without_entries_does_not_replace_the_chat_and_old_log_can_be_put_back(self) -> None:
        machines = self.machines(1, "flags")
        token = register(machines)
        send(machines, token, ["kept"])
        machines.kill_node(1)
        data = machines.data_folder(1)
        old_log = (data / "log").rename(machines.folder / "old-log")

        # An unsuccessful attempt to join creates a log without entries, and renames the old state.
        machines.launch(1, f"--join=127.0.0.1:{free_port()}")
        machines.wait_for_log(1, "listening:")
        machines.stop()
        # These are steps 2 and 3 of "Starting without the log" in the manual. Step 1, which puts the old log back,
        # is postponed in order to check that the node refuses to start without it.
        for suffix in ("", "-wal", "-shm", "-sums"):
            (data / f"state.db{suffix}").unlink(missing_ok=True)
        for file in list(data.glob("*.of-lost-log-0*")):
            file.rename(data / file.name.replace(".of-lost-log-0", ""))

        self.assert_exits_with_error(machines, "but its log is missing or empty")
        self.assert_exits_with_error(machines, "but its log is missing or empty", "--recover-alone")
        self.assertEqual(list(data.glob("*.of-lost-log-*")), [])

        shutil.rmtree(data / "log")
        old_log.rename(data / "log")
        machines.launch(1)
        machines.wait_until_ready(1)
        self.assertEqual(inbox(machines, token), ["kept"])
        # Finding the chat message does not prove that the node kept the old state, because the node could have rejected
        # that state and built a new one from the log. So check that the node logged no such rejection.
        self.assertNotIn("renaming it", machines.log_file(1).read_text())

    def test_doctor_and_log_point_to_recovery_if_the_only_voter_has_lost_its_data(self) -> None:
        machines = self.machines(2, "config")
        self.add_others(machines)
        machines.stop()
        shutil.rmtree(machines.data_folder(1))
        machines.launch(1)
        machines.launch(2)
        machines.wait_for_log(1, "--recover-alone")
        machines.wait_for_log(2, "check the data disk of node 1")
        machines.wait_for_log(2, "ready:")
        self.assertIn(
            "at least half of the voters are running without this cluster's data",
            self.parley("cluster", "doctor", "--data", machines.data_folder(2), code=1),
        )

    def test_members_whose_metrics_lack_a_cluster_id_still_count_as_running(self) -> None:
        machines = self.machines(3, "config")
        self.add_others(machines)
        self.wait_for_client_addresses(machines, 1)
        machines.stop()
        for port in (machines.client[2], machines.client[3]):
            self.enterContext(serve_metrics_of_old_release(port))
        self.assert_exits_with_error(machines, "enough nodes respond to form a majority", "--recover-alone")
        machines.launch(1)
        machines.wait_for_log(1, "ready:")
        self.assertIn(
            "other nodes accept writes", self.parley("cluster", "doctor", "--data", machines.data_folder(1), code=1)
        )

    def test_reset_starts_a_new_cluster_only_once_every_member_is_empty(self) -> None:
        machines = self.machines(2, "config")
        self.add_others(machines)
        self.assert_no_warning(machines)
        old_id = self.status(machines, 1)["clusterId"]
        machines.stop()
        machines.launch(1, "--reset")
        self.assert_waits_without_a_cluster(machines, 1)
        machines.launch(2, "--reset")
        machines.wait_until_ready(1, 2)
        self.assertNotEqual(self.status(machines, 2)["clusterId"], old_id)

    def test_nodes_with_new_addresses_find_each_other_through_a_follower(self) -> None:
        machines = self.machines(3, "flags")
        self.add_others(machines)
        machines.stop()
        for ports in (machines.client, machines.peer, machines.http):
            ports.update({node: free_port() for node in machines.ids})
        machines.launch(1)
        machines.launch(3)
        machines.wait_until_ready(1, 3)

        def third_leads() -> bool:
            self.parley("cluster", "transfer", 3, "--data", machines.data_folder(1), code=None)
            return self.status(machines, 1)["leaderId"] == 3

        wait_until(third_leads, "node 3 leads")
        machines.launch(2)
        machines.wait_until_ready(2)

        def seconds_since_contact() -> float:
            return (
                next(member for member in self.status(machines, 1)["nodes"] if member["id"] == 2).get(
                    "lastContactMs", 1e9
                )
                / 1_000
            )

        for _ in range(2):  # Wait for two contacts, because the first may be part of opening the connection.
            since = time.monotonic()
            wait_until(
                lambda: time.monotonic() - since > seconds_since_contact(),
                "one follower receives a message from the other",
                20,
            )


if __name__ == "__main__":
    unittest.main()
