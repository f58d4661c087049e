#!/usr/bin/env python3
"""Compares three nodes that hold FILES small files and some large ones with three nodes that hold FILES messages only.

    files_soak.py [FILES [GB]]
"""
import base64
import contextlib
import http.client
import json
import random
import shutil
import statistics
import sys
import time
import unittest
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from fixtures import (
    TIMEOUT_S,
    CliTest,
    Cluster,
    memory_mib,
    register,
    request_id,
    retry_while_unavailable,
    send,
    wait_until,
)

FILES = int(sys.argv[1]) if sys.argv[1:] else 100_000
GIGABYTES = float(sys.argv[2]) if sys.argv[2:] else 20
CHUNK_BYTES = 262_144
SMALL_FILE_BYTES = 2_000  # The size of most files. A few large files make up the rest of the gigabytes.
LARGE_FILE_BYTES = 200_000_000
SENDERS = 16


def duration_s(action: Callable[[], Any]) -> float:
    started = time.monotonic()
    action()
    return time.monotonic() - started


class Connection:
    """An HTTP connection that stays open between calls."""

    def __init__(self, cluster: Cluster, token: str, node: int) -> None:
        self.connection = http.client.HTTPConnection("127.0.0.1", cluster.http[node], TIMEOUT_S)
        self.headers = {"Content-Type": "application/json", "Authorization": f"Bearer {token}"}

    def call(self, method: str, **fields: Any) -> Any:
        def attempt() -> Any:
            self.connection.request("POST", f"/parley.v1.{method}", json.dumps(fields).encode(), self.headers)
            response = json.load(self.connection.getresponse())
            return "code" not in response and response

        return wait_until(attempt, method)

    def timed_send(self) -> float:
        """Sends a message and returns the seconds that it took."""
        return duration_s(lambda: self.call("MessageService/SendMessage", recipient="ann", body="x" * 200))

    def close(self) -> None:
        self.connection.close()


def describe_latency(times_s: list[float]) -> str:
    return f"p50 {statistics.median(times_s) * 1e3:.2f} ms, p99 {statistics.quantiles(times_s, n=100)[-1] * 1e3:.1f} ms"


class FilesSoak(CliTest):
    def connect_to_leader(self, cluster: Cluster, token: str) -> Connection:
        return self.enterContext(contextlib.closing(Connection(cluster, token, wait_until(cluster.leader, "a leader"))))

    def send_small(self, sender: int) -> None:
        with contextlib.closing(Connection(self.nodes, self.token("ann"), 1 + sender % 3)) as connection:
            for _ in range(sender, FILES // 10, SENDERS):
                files = [
                    connection.call(
                        "FileService/CreateFile", name="a.png", sizeBytes=SMALL_FILE_BYTES, requestId=request_id()
                    )["fileId"]
                    for _ in range(10)
                ]
                for file in files:
                    connection.call(
                        "FileService/WriteFile",
                        fileId=file,
                        data=base64.b64encode(random.randbytes(SMALL_FILE_BYTES)).decode(),
                    )
                connection.call("MessageService/SendMessage", recipient="ann", fileIds=files, requestId=request_id())

    def timed_large_send(self) -> float:
        """Sends a large file and returns the seconds that it took."""
        with (self.folder / "large").open("wb") as file:
            filling = random.randbytes(CHUNK_BYTES - 16)
            while file.tell() < LARGE_FILE_BYTES:
                file.write(random.randbytes(16) + filling)
        return duration_s(lambda: self.run_as("ann", "send", "ann", "--file", "large"))

    def verify(self) -> None:
        """Waits until every node has checked its blobs, and expects that none is missing.

        While `self.position` is 0, the nodes only check that the blobs exist, and do not read them.
        """
        while not all(node["finished"] for node in self.verification_status()):
            pass
        self.assertEqual({node["lacking"] for node in self.verification_status()}, {"0"})

    def verification_status(self) -> Any:
        def request_status() -> Any:
            return json.loads(
                self.command(
                    "curl",
                    "-s",
                    "--unix-socket",
                    "n1/admin.sock",
                    "--json",
                    json.dumps({"position": self.position}),
                    "http://localhost/parley.v1.ClusterService/VerifyFiles",
                )
            ).get("nodes")

        return wait_until(request_status, "the nodes report on their files")

    def upload_files(self) -> None:
        self.run_as("ann", "admin", "limits", "--file", "1GB", "--account", "9TB", "--cluster", "9TB")
        with ThreadPoolExecutor(SENDERS) as pool:
            print(
                f"\n{FILES:,} small files: "
                f"{FILES / duration_s(lambda: list(pool.map(self.send_small, range(SENDERS)))):.0f} a second",
                flush=True,
            )
            count = max(
                2, int(min(GIGABYTES * 1e9, (shutil.disk_usage(self.folder).free - 10e9) / 3) // LARGE_FILE_BYTES)
            )
            up_s = statistics.median(self.timed_large_send() for _ in range(count - 1))
            connection, upload, times_s = (
                self.connect_to_leader(self.nodes, self.token("ann")),
                pool.submit(self.timed_large_send),
                [],
            )
            while not upload.done():
                times_s.append(connection.timed_send())
            upload.result()
        down_s = duration_s(
            lambda: self.run_as(
                "ann", "get", self.json_rows("ann", "files", "--mine", "--limit", 1)[0]["id"], "--force"
            )
        )
        print(
            f"{count * LARGE_FILE_BYTES / 1e9:.1f} GB in large files: "
            f"up {LARGE_FILE_BYTES / up_s / 1e6:.0f} MB/s, down {LARGE_FILE_BYTES / down_s / 1e6:.0f}; "
            f"sends beside an upload {describe_latency(times_s)}",
            flush=True,
        )

    def compare(self, plain: Cluster, token: str) -> None:
        clusters = {"with files": (self.nodes, self.token("ann")), "without": (plain, token)}
        starts_s: dict[str, list[float]] = {name: [] for name in clusters}
        for node in (1, 2, 3, 1, 2, 3):
            for name, (cluster, _) in clusters.items():
                cluster.stop_node(node)
                starts_s[name].append(duration_s(lambda: cluster.start_node(node)))
        self.verify()
        connections = {name: self.connect_to_leader(*cluster_and_token) for name, cluster_and_token in clusters.items()}
        times_s = [{name: connection.timed_send() for name, connection in connections.items()} for _ in range(5_000)]
        for name, (cluster, _) in clusters.items():
            print(
                f"{name}: ready in {statistics.median(starts_s[name]):.2f} s, "
                f"{max(memory_mib(process.pid, 'VmRSS') for process in cluster.running.values())} MiB, "
                f"sends {describe_latency([pair[name] for pair in times_s])}",
                flush=True,
            )

    def test_measure_sends_starts_and_recovery_with_many_files(self) -> None:
        self.position = 0
        self.nodes.start()
        self.run_as("ann", "register", "ann")
        self.upload_files()
        plain = self.cluster(3, "plain")
        plain.start()
        token = register(plain)
        for _ in range(FILES // 1_000):
            send(plain, token, ["x" * 200] * 1_000)
        self.compare(plain, token)
        plain.stop()
        self.position = retry_while_unavailable(lambda: self.nodes.call("ClusterService/GetStatus", self.token("ann")))[
            "appliedIndex"
        ]
        print(f"all nodes verified all files in {duration_s(self.verify):.0f} s", flush=True)
        self.nodes.kill_node(3)
        shutil.rmtree(self.folder / "n3")
        self.position = 0
        print(
            f"a wiped node is ready in {duration_s(lambda: self.nodes.start_node(3)):.0f} s, "
            f"and has all files {duration_s(self.verify):.0f} s later"
        )


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
