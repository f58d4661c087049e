#!/usr/bin/env python3
"""Tests CA rotation on real nodes: under load, with crashes and joins meanwhile, and as part of removing a node."""
import json
import os
import pty
import shutil
import signal
import ssl
import subprocess
import unittest

from ca_rotation_fixture import RotationTest
from fixtures import BUILD, TIMEOUT_S, Cluster, register, wait_until


class CaRotation(RotationTest):
    def test_rotation_under_load_loses_nothing_and_refuses_the_old_key(self) -> None:
        cluster, load = self.rotate_under_load(nodes=3, senders=3, interval_s=0.02, rotations=1)
        # The limit is generous, because a busy machine can stall for seconds by itself. `./dev soak ca_rotation` checks
        # that the pause is under one second.
        self.assertLess(load.longest_pause_s, 20)
        cluster.tls = ssl.create_default_context(cafile=self.folder / "tls/authority.crt")
        self.assertRaises(ssl.SSLCertVerificationError, cluster.request, 2, "GET", "/healthz")
        cluster.tls = ssl.create_default_context(cafile=self.folder / "tls1/authority.crt")
        self.assertEqual(cluster.request(2, "GET", "/healthz")[0], 200)
        self.assertIn(
            "DNS:example.org", self.command("openssl", "x509", "-in", "tls3/authority.crt", "-noout", "-text")
        )
        cluster.stop()
        key_line = (self.folder / "tls1/authority.key").read_bytes().splitlines()[2]
        for file in [*self.folder.glob("n?.log"), *self.folder.glob("n?/**/*")]:
            self.assertFalse(file.is_file() and key_line in file.read_bytes(), file)

    def start_and_interrupt_rotation(self) -> None:
        """Runs `cluster rotate-ca` at node 1 and terminates it in step 1, which the caller must have blocked."""
        with subprocess.Popen(
            [BUILD / "parley", "--timeout", "100", "cluster", "rotate-ca", "--data", self.folder / "n1"],
            stderr=subprocess.PIPE,
            text=True,
        ) as interrupted:
            self.assertIn("step 1 of 3", interrupted.stderr.readline())
            interrupted.terminate()
            self.assertIn("rotate-ca --wait", interrupted.stderr.read())
        self.assertEqual(interrupted.returncode, 4)

    def wait_for_rotation(self, node: int) -> dict:
        return json.loads(
            self.parley("--json", "--timeout", 100, "cluster", "rotate-ca", "--wait", "--data", f"n{node}")
        )

    def try_to_add(self, cluster: Cluster, node: int) -> str | None:
        """Runs `cluster add`, and returns its output. Returns None if an election kept the leader from deciding."""
        done = self.run_program(
            BUILD / "parley",
            "--json",
            "--timeout",
            2,
            "cluster",
            "add",
            "--data",
            "n1",
            node,
            f"127.0.0.1:{cluster.peer[node]}",
        )
        output = done.stdout + done.stderr
        return output if done.returncode not in (3, 4) or "NOT_REACHED" in output else None

    def test_rotation_resumes_after_crashes_and_new_machines_wait_for_it(self) -> None:
        cluster = self.start_cluster(3)
        register(cluster)
        unused_token = self.parley("cluster", "code", "tls1")
        obstacle = self.folder / "tls3/next-authority.pem"
        # A folder at this path keeps node 3 from storing the new CA, which is the rotation's first step.
        obstacle.mkdir()
        self.start_and_interrupt_rotation()
        wait_until(
            lambda: all((self.folder / f"tls{node}/next-authority.pem").exists() for node in (1, 2)),
            "nodes 1 and 2 trust the new CA",
        )
        cluster.wait_for_log(3, "the CA rotation cannot continue on this node")
        cluster.stop(signal.SIGKILL)
        for node in (1, 2):
            cluster.launch(node)
        cluster.flags[4] = ["--tls", shutil.copytree(self.folder / "tls", self.folder / "early")]
        cluster.launch(4)
        cluster.wait_for_log(4, "the cluster's CA is being rotated; wait")
        refusal = wait_until(lambda: self.try_to_add(cluster, 4), "the leader has tried to add node 4")
        self.assertIn("NOT_REACHED", refusal)
        self.assertIn("CA is being rotated, wait until the rotation has finished", refusal)
        cluster.kill_node(4)
        self.assertIn("is being rotated", self.parley("cluster", "code", "tls1", code=1))
        wait_until(
            lambda: "run parley cluster remove 3" in self.parley("cluster", "doctor", "--data", "n1", code=None),
            "doctor advises removing node 3 if it is lost",
            30,
        )

        obstacle.rmdir()
        cluster.start_node(3)
        result = self.wait_for_rotation(3)
        self.assertEqual(result["phase"], "CA_ROTATION_PHASE_FINISHED")
        self.expect_only_new_ca(cluster, [1, 2, 3])
        # The checks below send join tokens to node 1. That node refuses even a valid token until it has applied the end
        # of the rotation, so wait for it. An election can make node 1 apply the end later than node 3.
        self.wait_for_rotation(1)
        # A join token consists of the CA's fingerprint and a secret. The secret of a token from before the rotation
        # must be refused even if it is combined with the new CA's fingerprint.
        peer = f"127.0.0.1:{cluster.peer[1]}"
        self.assertIn(
            "rejected this join token",
            self.parley("cluster", "join-tls", "tls4", peer, result["fingerprint"][:32] + unused_token[32:], code=1),
        )
        self.parley("cluster", "join-tls", "tls4", peer, self.parley("cluster", "code", "tls1"))
        cluster.flags[4] = ["--tls", self.folder / "tls4"]
        cluster.start_node(4)

        # Removing a node that holds up a rotation needs no further command, because a second rotation follows.
        (self.folder / "tls4/next-authority.pem").mkdir()
        self.start_and_interrupt_rotation()
        self.assertIn("is shut out once the CA rotation that is in progress has finished", self.remove_node(4))

    def test_remove_offers_the_rotation(self) -> None:
        cluster = self.start_cluster(4)
        register(cluster)
        remove = [BUILD / "parley", "--timeout", "60", "cluster", "remove", "--force", "--data", self.folder / "n1"]
        self.assertIn("on another machine", self.command(*remove, 1, "--rotate-ca", code=1))
        hinted = subprocess.run([*remove, "4"], input="y\n", capture_output=True, text=True, timeout=TIMEOUT_S)
        self.assertEqual(hinted.returncode, 0, hinted.stderr)
        self.assertRegex(hinted.stdout, r"^removed node 4; [^\n]*\n$")
        self.assertIn("parley cluster rotate-ca", hinted.stderr)
        self.assertTrue(self.accepts_peer_from(cluster, 1, "tls"))

        self.assertIn("every node refuses the old key", self.remove_node(3, "--rotate-ca"))
        self.expect_only_new_ca(cluster, [1, 2])
        self.assertEqual(
            (self.folder / "tls3/authority.key").read_text(), (self.folder / "tls/authority.key").read_text()
        )

        keyboard, terminal = pty.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        os.write(keyboard, b" Yes\n")
        asked = subprocess.run([*remove, "2"], stdin=terminal, stdout=terminal, stderr=terminal, timeout=TIMEOUT_S)
        screen = os.read(keyboard, 65_536).decode(errors="replace")
        self.assertEqual(asked.returncode, 0, screen)
        self.assertIn("Replace the CA now? [y/N]", screen)
        self.assertFalse(self.accepts_peer_from(cluster, 1, "tls2"))


if __name__ == "__main__":
    unittest.main()
