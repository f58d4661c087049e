#!/usr/bin/env python3
"""Tests the safeguards that keep an operator from losing data by accident with --recover-alone, --reset or a backup.
That includes commands that are run as root or from cron.
"""
import http.server
import json
import os
import pty
import socket
import subprocess
import threading
import unittest
from pathlib import Path

from fixtures import (
    BUILD,
    SERVICE_UID,
    TIMEOUT_S,
    Cluster,
    ProgramTest,
    free_port,
    inbox,
    needs_root,
    register,
    send,
    wait_until,
)


class Safeguards(ProgramTest):
    def start_cluster_with_message(self, count: int) -> tuple[Cluster, str]:
        """Starts a cluster in which every node has applied one message.

        Returns the cluster and the recipient's token.
        """
        cluster = self.cluster(count)
        cluster.start()
        token = register(cluster)
        send(cluster, token, ["kept"])
        for node in cluster.ids:
            inbox(cluster, token, node)
        return cluster, token

    def shell(self, script: str, code: int = 0) -> str:
        """Runs a bash script with the built programs in its PATH. Returns its stdout and stderr."""
        return self.command("bash", "-eo", "pipefail", "-c", f'exec 2>&1; PATH="$0:$PATH"; {script}', BUILD, code=code)

    def mount_disk(self, folder: Path) -> None:
        folder.mkdir(parents=True)
        if (
            subprocess.run(["mount", "-t", "tmpfs", "-o", "mode=700", "tmpfs", folder], capture_output=True).returncode
            != 0
        ):
            self.skipTest("cannot mount a file system")
        self.addCleanup(subprocess.run, ["umount", "--lazy", folder], check=True)

    def test_recover_alone_refuses_until_the_majority_is_gone(self) -> None:
        cluster, token = self.start_cluster_with_message(3)
        recover = "parleyd --id 3 --data n3 --recover-alone"
        cluster.stop_node(3)
        output = self.shell(recover, code=1)
        self.assertIn(f"Node 1 at 127.0.0.1:{cluster.peer[1]} is running", output)
        self.assertIn("still has a majority", output)
        self.shell("cp -a n3 copy; parleyd --id 3 --data copy --recover-alone --force")
        # Run only node 1. Nodes 1 and 3 together would form a majority, so the recovery must still be refused. Node 1
        # gets a new client port, so that `--recover-alone` can detect node 1 only through the peer port.
        cluster.stop()
        cluster.client[1] = free_port()
        cluster.launch(1)
        wait_until(
            lambda: "NO_NODE" not in self.shell("parley --json cluster status --data n1 && echo || echo NO_NODE"),
            "node 1 runs",
        )
        self.assertIn("responds, but did not report its cluster id", self.shell(recover, code=1))
        cluster.stop_node(1)
        output = self.shell(recover)
        self.assertRegex(
            output,
            r"(?s)Node 1 .* does not respond.*Node 2 .* does not respond.* are lost.*is now a single-node cluster",
        )
        cluster.start_node(3)
        self.assertEqual(inbox(cluster, token, 3), ["kept"])

    def test_recover_alone_names_the_settings_that_replace_the_cluster_list(self) -> None:
        cluster, _ = self.start_cluster_with_message(3)
        listed = ",".join(f"{node}=127.0.0.1:{cluster.peer[node]}" for node in cluster.ids)
        recover = f"parleyd --id 1 --cluster {listed} --recover-alone"
        self.assertIn("stop that process first", self.shell(f"{recover} --data n1", code=1))
        cluster.stop()
        self.shell("cp -a n1 copy")
        peer = f'`peer = "127.0.0.1:{cluster.peer[1]}"`'
        self.assertIn(f"this node needs {peer}, and", self.shell(f"{recover} --data n1"))
        self.assertIn(
            f'this node needs {peer} and `advertise-peer = "127.0.0.2:7701"`, and',
            self.shell(f"{recover} --data copy --advertise-peer 127.0.0.2:7701"),
        )

    def test_old_node_refuses_a_second_recovery_and_logs_how_to_join(self) -> None:
        cluster, token = self.start_cluster_with_message(3)
        self.wait_for_client_addresses(cluster, 2)
        cluster.stop()
        self.shell("parleyd --id 1 --data n1 --recover-alone")
        cluster.start_node(1)
        send(cluster, token, ["after the recovery"])
        self.assertIn(
            "a former member is running another cluster", self.shell("parleyd --id 2 --data n2 --recover-alone", code=1)
        )
        cluster.launch(2)
        cluster.wait_for_log(2, "Recover from a disaster")

    def test_recover_alone_refuses_if_the_addresses_of_the_others_are_lost_with_the_state(self) -> None:
        cluster, token = self.start_cluster_with_message(3)
        cluster.stop_node(3)
        recover = "parleyd --id 3 --data n3 --recover-alone"
        self.assertIn(
            "cannot check whether the other nodes are running", self.shell(f"rm n3/state*; {recover}", code=1)
        )
        cluster.stop()
        self.shell(f"{recover} --force")
        cluster.start_node(3)
        self.assertEqual(inbox(cluster, token, 3), ["kept"])

    def test_doctor_on_joining_node_reports_duplicate_id(self) -> None:
        cluster, _ = self.start_cluster_with_message(1)
        cluster.start_node(2)
        cluster.flags[3] = ["--id", "2"]
        cluster.launch(3)
        cluster.wait_for_log(3, "listening: ")
        doctor = ("cluster", "doctor", "--data", "n3")
        wait_until(lambda: "already has a node 2" in self.parley(*doctor, code=1), "the cluster has responded")
        output = self.parley(*doctor, code=1)
        self.assertNotIn("--recover-alone", output)
        self.assertIn("the same --id", output)

    def test_doctor_does_not_count_a_lost_member_whose_address_a_new_node_has_taken(self) -> None:
        cluster, _ = self.start_cluster_with_message(3)
        cluster.kill_node(3)
        for ports in (cluster.client, cluster.peer, cluster.http):
            ports[4] = ports[3]
        # A part of this name exceeds 63 characters, so its lookup fails without asking a name server.
        unresolvable = "a" * 64 + ".invalid:8080"
        cluster.flags[4] = ["--advertise-http", f"http://{unresolvable}"]
        cluster.start_node(4)

        def doctor() -> str:
            return self.shell("parley cluster doctor --data n1 || true")

        finding = f"node 3 does not respond at --peer 127.0.0.1:{cluster.peer[3]}, which node 4 now uses"
        wait_until(lambda: finding in doctor(), "the doctor reports node 3")
        wait_until(lambda: "parley cluster remove 3" in doctor(), "the doctor advises removing node 3")
        wait_until(
            lambda: f"--http {unresolvable} (the host name cannot be resolved)" in doctor(),
            "the doctor names the cause",
        )

    def test_doctor_reports_an_address_that_leads_to_a_removed_machine(self) -> None:
        cluster, _ = self.start_cluster_with_message(1)
        cluster.start_node(2)
        cluster.stop_node(2)
        self.parley("cluster", "remove", 2, "--force", "--data", "n1")
        cluster.stop_node(1)
        # Node 1 gets a new peer port, so that node 2 cannot find out that it was removed.
        cluster.peer[1] = free_port()
        client, web = (f"127.0.0.2:{ports[2]}" for ports in (cluster.client, cluster.http))
        cluster.flags = {1: ["--advertise-http", f"http://{web}"], 2: ["--client", client, "--http", web]}
        cluster.start_node(1)

        def doctor(node: int) -> str:
            return self.parley("cluster", "doctor", "--data", f"n{node}", code=1)

        self.assertIn(f"--advertise-http {web} of node 1 does not respond, and its host 127.0.0.2", doctor(1))
        # launch() would pass node 1's new peer port to node 2, so substitute an unused port.
        new_port, cluster.peer[1] = cluster.peer[1], free_port()
        cluster.log_file(2).unlink()
        cluster.launch(2)
        cluster.wait_for_log(2, "ready:")
        self.assertIn(f"--advertise-http {web} of node 1 leads through 127.0.0.2 to node 2", doctor(1))
        self.assertIn("the node on this machine is no longer a member", doctor(2))

        cluster.stop_node(1)
        cluster.peer[1], cluster.flags[1] = new_port, ["--advertise-client", client]
        cluster.start_node(1)
        output = doctor(1)
        self.assertIn(f"--advertise-client {client} of node 1 leads through 127.0.0.2 to node 2", output)
        self.assertNotIn("node 1 reports", output)

    def test_doctor_connects_only_once_to_a_shared_web_address_and_reports_its_silence(self) -> None:
        # Simultaneous probes can overflow a proxy's listen queue, and the proxy then seems to be down.
        proxy = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        cluster = self.cluster(3)
        cluster.flags = {
            node: ["--advertise-http", f"http://127.0.0.1:{proxy.getsockname()[1]}"] for node in cluster.ids
        }
        cluster.start()
        # The proxy never sends a response, like one that waits for a node to become ready.
        output = self.parley("cluster", "doctor", "--data", "n1", code=1)
        self.assertRegex(output, r"--advertise-http \S+ of nodes [123, ]+ does not respond")
        proxy.setblocking(False)
        proxy.accept()[0].close()
        self.assertRaises(BlockingIOError, proxy.accept)

    def test_doctor_does_not_blame_running_nodes_for_a_shared_web_address_on_a_stopped_node(self) -> None:
        cluster = self.cluster(3)
        web = f"127.0.0.1:{cluster.http[3]}"
        cluster.flags = {node: ["--advertise-http", f"http://{web}"] for node in cluster.ids}
        cluster.start()
        finding = f"--advertise-http {web} of nodes 1, 2, 3 does not respond"
        wait_until(
            lambda: self.parley("cluster", "status", "--data", "n1", "--json").count(web) == 3,
            "all nodes have announced the web address",
        )
        cluster.stop_node(3)
        output = self.parley("cluster", "doctor", "--data", "n1", code=1)
        self.assertIn(finding, output)
        self.assertNotRegex(output, "node [12] does not respond")
        self.assertNotIn("3 of 3", output, "node 3 has only just stopped, but must not count as working")

    def test_doctor_counts_none_of_the_nodes_that_have_just_stopped(self) -> None:
        cluster, _ = self.start_cluster_with_message(3)
        cluster.stop_node(2)
        cluster.stop_node(3)
        self.assertIn("reachable voters: 1 of 3", self.parley("cluster", "doctor", "--data", "n1", code=1))

    def test_doctor_reports_a_proxy_that_reaches_no_node(self) -> None:
        class Proxy(http.server.BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                self.send_error(status if self.path == "/chat/healthz" else 404)

            def log_message(self, *_: object) -> None:
                pass

        proxy = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), Proxy))
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        self.addCleanup(proxy.shutdown)
        web = f"127.0.0.1:{proxy.server_port}"
        cluster = self.cluster(1)
        cluster.flags[1] = ["--advertise-http", f"http://{web}/chat/"]
        cluster.start()
        for status in (502, 503, 504):
            self.assertIn(
                f"--advertise-http {web} of node 1 responds with HTTP status {status}",
                self.parley("cluster", "doctor", "--data", "n1", code=1),
            )
        # A proxy may ask for a login of its own, or block the path. Neither means that the chat is down.
        for status in (401, 403, 404):
            self.assertRegex(self.parley("cluster", "doctor", "--data", "n1"), "ok +ports")

    def test_reset_deletes_data_only_if_a_running_cluster_has_a_copy(self) -> None:
        cluster, token = self.start_cluster_with_message(3)
        cluster.stop_node(3)
        send(cluster, token, ["while it was away"])
        inbox(cluster, token, 2)
        cluster.flags[3] = ["--reset"]
        cluster.launch(3)
        cluster.wait_for_log(3, "has a complete copy")
        self.assertEqual(list(self.folder.glob("n3/set-aside-*")), [])
        cluster.kill_node(3)
        cluster.stop()
        cluster.flags[1] = ["--reset"]
        cluster.launch(1)
        cluster.wait_for_log(1, f"the data was moved to {self.folder}/n1/set-aside-")

    def test_the_only_copy_survives_a_reset_and_can_be_started(self) -> None:
        cluster, token = self.start_cluster_with_message(1)
        cluster.stop()
        cluster.flags[1] = ["--reset"]
        cluster.start()
        register(cluster)  # The name is free again.
        cluster.stop()
        (aside,) = self.folder.glob("n1/set-aside-*")
        cluster.flags[1] = ["--data", aside]
        cluster.start()
        self.assertEqual(inbox(cluster, token), ["kept"])

    @needs_root
    def test_files_restored_as_root_onto_mounted_disks_belong_to_the_service(self) -> None:
        data = self.folder / "n1"
        for folder in (data, data / "blobs"):
            self.mount_disk(folder)
            os.chown(folder, SERVICE_UID, SERVICE_UID)
        cluster = self.cluster(1)
        self.shell(
            f"install -m 600 {Path(__file__).parents[1]}/released/format-2.backup old; parleyd --data n1 --restore old"
        )
        cluster.start()
        cluster.stop()
        self.assertEqual([path for path in data.rglob("*") if path.lstat().st_uid != SERVICE_UID], [])
        (blob,) = data.glob("blobs/??/*")
        self.shell("parleyd --data n1 --set-aside")
        self.assertFalse(blob.exists())
        (aside,) = data.glob("set-aside-*")
        self.assertEqual((aside / blob.relative_to(data)).stat().st_dev, (data / "blobs").stat().st_dev)
        self.shell("parleyd --data n1 --restore - <old")
        self.assertTrue(blob.exists())
        self.assertEqual([path for path in data.rglob("*") if path.lstat().st_uid != SERVICE_UID], [])

    def test_backup_can_be_written_to_pipes_but_not_to_a_terminal(self) -> None:
        cluster, token = self.start_cluster_with_message(1)
        send(cluster, token, [os.urandom(8_000).hex() for _ in range(40)])  # More data than a pipe can buffer.
        backup = "parley cluster backup --data n1"
        for script in (
            f"{backup} - | cat >out",
            f"{backup} /dev/stdout | cat >out",
            f"{backup} /dev/stdout >out",
            f"{backup} /dev/fd/3 3>out",
            f"mkfifo fifo; timeout 60 cat fifo >out & {backup} fifo; wait",
        ):
            with self.subTest(script):
                self.shell(f"rm -f out; {script}; parley cluster backup --verify - <out")
        self.assertFalse((self.folder / "-").exists())
        self.assertEqual(json.loads(self.shell(f"{backup} --json - >out"))["file"], "-")
        self.assertIn("Broken pipe", self.shell(f"{backup} - | true", code=2))
        self.assertIn("No space left", self.shell(f"{backup} - >/dev/full", code=2))
        controller, terminal = pty.openpty()
        self.addCleanup(os.close, controller)
        self.addCleanup(os.close, terminal)
        refused = subprocess.run(
            [BUILD / "parley", *backup.split()[1:], "-"],
            cwd=self.folder,
            stdout=terminal,
            stderr=subprocess.PIPE,
            timeout=TIMEOUT_S,
        )
        self.assertIn(b"is a terminal", refused.stderr)

    def test_a_backup_without_a_majority_warns_or_fails(self) -> None:
        cluster, _ = self.start_cluster_with_message(2)
        self.shell("parley cluster backup fresh --data n1 --require-majority")
        cluster.kill_node(2)
        self.assertIn("warning", self.shell("parley cluster backup text --data n1 >/dev/null"))
        warning = json.loads(self.shell("parley cluster backup json --data n1 --json >/dev/null"))["warning"]
        self.assertEqual(warning["reason"], "STALE_BACKUP")
        # With --require-majority, the client cancels the backup when the node reports that its data may be stale. The
        # node refuses further backups until it has noticed the cancellation, so this command must come last.
        self.shell("parley cluster backup none --data n1 --require-majority", code=3)
        self.assertEqual(list(self.folder.glob("none*")), [])

    def test_operator_commands_need_no_profile(self) -> None:
        self.start_cluster_with_message(1)
        (self.folder / "parley").mkdir()
        (self.folder / "parley/default.toml").write_text("not TOML")
        for environment in ("-u HOME -u XDG_CONFIG_HOME", ""):
            for words in (
                "cluster backup file --data n1",
                "cluster backup --verify file",
                "cluster status --data n1",
                "admin people --data n1",
                "cluster init-tls tls",
            ):
                with self.subTest(environment=environment, words=words):
                    self.shell(f"env {environment} parley {words}")
            self.assertIn("PROFILE", self.shell(f"rm -r file tls; env {environment} parley --json inbox", code=1))

    def test_help_leads_to_the_right_command(self) -> None:
        for typed, meant in (
            ("backup", "cluster backup"),
            ("doctor", "cluster doctor"),
            ("docter", "cluster doctor"),
            ("invite", "admin invite"),
            ("admin backup", "cluster backup"),
        ):
            self.assertRegex(self.parley(*typed.split(), code=2), f"did you mean .*parley {meant}")
        for typed in ("help cluster backup", "cluster help backup", "help backup", "backup --help"):
            self.assertIn("Usage: parley cluster backup", self.parley(*typed.split()))
        self.assertIn("unknown command", self.parley("help", "zzzzzz", code=2))
        listed = self.parley("help")
        self.assertIn("Subcommands:\n    --- Your account ---\n  register", listed)
        self.assertNotIn("--- Other ---", listed, "add the new command to help_groups.cc")


if __name__ == "__main__":
    unittest.main()
