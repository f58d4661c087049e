#!/usr/bin/env python3
"""Tests the safeguards that keep an operator from losing data by accident with --recover-alone, --reset or a backup.
That includes commands that are run as root or from cron.
"""
import json
import os
import pty
import subprocess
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
