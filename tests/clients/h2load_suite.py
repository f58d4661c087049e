#!/usr/bin/env python3
"""Loads a node with nghttp2's h2load.

Every request must succeed, and so must another client's sends during the load.
"""
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from local_cluster import TIMEOUT_S, Cluster  # noqa: E402

REQUESTS = 20_000


class H2load(unittest.TestCase):
    node: Cluster  # A cluster of one node.
    token: str

    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = cls.enterClassContext(tempfile.TemporaryDirectory())
        cls.node = cls.enterClassContext(Cluster(os.environ["PARLEY_BINARY_DIR"], cls.folder, 1))
        cls.node.start()
        cls.token = cls.node.call("AccountService/CreateAccount", name="alice", password="a password")["token"]

    def load(self, path: str, *options: str) -> None:
        """Runs h2load while sending messages, and checks that all its requests succeed."""
        h2load = subprocess.Popen(
            [
                "h2load",
                "-n",
                str(REQUESTS),
                "-c",
                "50",
                "-N",
                str(TIMEOUT_S),
                *options,
                f"http://127.0.0.1:{self.node.client[1]}{path}",
            ],
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )
        with h2load:
            sent = 0
            while h2load.poll() is None or sent == 0:
                self.node.call("MessageService/SendMessage", self.token, recipient="alice", body="Can you hear me?")
                sent += 1
            output = h2load.stdout.read()
        self.assertIn(f"{REQUESTS} done, {REQUESTS} succeeded, 0 failed, 0 errored, 0 timeout", output)
        self.assertIn(f"{REQUESTS} 2xx, 0 3xx, 0 4xx, 0 5xx", output)

    def successful_calls(self, method: str) -> float:
        return self.node.metric(1, f'parley_requests_total{{code="ok",method="{method}"}}')

    def test_web_app_over_http_2(self) -> None:
        self.load("/", "-m", "100")

    def test_web_app_over_http_1(self) -> None:
        self.load("/", "--h1", "-m", "10")

    def test_grpc_calls(self) -> None:
        empty = Path(self.folder, "empty message")
        empty.write_bytes(bytes(5))
        headers = (f"authorization: Bearer {self.token}", "content-type: application/grpc", "te: trailers")
        self.load(
            "/parley.v1.MessageService/GetUnreadCounts",
            "-m",
            "50",
            "-d",
            str(empty),
            *(f"--header={header}" for header in headers),
        )
        self.assertEqual(REQUESTS, self.successful_calls("GetUnreadCounts"))


if __name__ == "__main__":
    unittest.main()
