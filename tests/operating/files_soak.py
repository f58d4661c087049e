#!/usr/bin/env python3
"""files_soak.py [FILES [GB]]: three nodes with so many files, beside three with as many messages and none."""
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

from ground import PATIENCE_S, Cluster, Team, begin, end, memory_mib, patiently, register, request_id, send, wait_until

FILES = int(sys.argv[1]) if sys.argv[1:] else 100_000
GIGABYTES = float(sys.argv[2]) if sys.argv[2:] else 20
CHUNK = 262_144
SMALL = 2_000  # most files; a few of LARGE make up the bytes
LARGE = 200_000_000
SENDERS = 16


def took_s(action: Callable[[], Any]) -> float:
    began = time.monotonic()
    action()
    return time.monotonic() - began


class Line:
    """A connection that stays open."""

    def __init__(self, cluster: Cluster, token: str, node: int) -> None:
        self.connection = http.client.HTTPConnection("127.0.0.1", cluster.http[node], PATIENCE_S)
        self.headers = {"Content-Type": "application/json", "Authorization": f"Bearer {token}"}

    def call(self, method: str, **fields: Any) -> Any:
        def attempt() -> Any:
            self.connection.request("POST", f"/parley.v1.{method}", json.dumps(fields).encode(), self.headers)
            answer = json.load(self.connection.getresponse())
            return "code" not in answer and answer
        return wait_until(attempt, method)

    def send_s(self) -> float:
        return took_s(lambda: self.call("MessageService/SendMessage", recipient="ann", body="x" * 200))

    def close(self) -> None:
        self.connection.close()


def latency(times_s: list[float]) -> str:
    return f"p50 {statistics.median(times_s) * 1e3:.2f} ms, p99 {statistics.quantiles(times_s, n=100)[-1] * 1e3:.1f} ms"


class ManyFiles(Team):
    def at_leader(self, cluster: Cluster, token: str) -> Line:
        return self.enterContext(contextlib.closing(Line(cluster, token, wait_until(cluster.leader, "a leader"))))

    def send_small(self, sender: int) -> None:
        with contextlib.closing(Line(self.nodes, self.token("ann"), 1 + sender % 3)) as line:
            for _ in range(sender, FILES // 10, SENDERS):
                files = [line.call("FileService/CreateFile", name="a.png", sizeBytes=SMALL, requestId=request_id())["fileId"] for _ in range(10)]
                for file in files:
                    line.call("FileService/WriteFile", fileId=file, data=base64.b64encode(random.randbytes(SMALL)).decode())
                line.call("MessageService/SendMessage", recipient="ann", fileIds=files, requestId=request_id())

    def send_large_s(self) -> float:
        with (self.folder / "large").open("wb") as file:
            filling = random.randbytes(CHUNK - 16)
            while file.tell() < LARGE:
                file.write(random.randbytes(16) + filling)
        return took_s(lambda: self.by("ann", "send", "ann", "--file", "large"))

    def verify(self) -> None:
        while not all(node["finished"] for node in self.survey()):
            pass
        self.assertEqual({node["lacking"] for node in self.survey()}, {"0"})

    def survey(self) -> Any:
        def ask() -> Any:
            return json.loads(self.command("curl", "-s", "--unix-socket", "n1/admin.sock", "--json", json.dumps({"position": self.position}),
                                           "http://localhost/parley.v1.ClusterService/VerifyFiles")).get("nodes")
        return wait_until(ask, "the nodes tell of their files")

    def fill(self) -> None:
        self.by("ann", "admin", "limits", "--file", "1GB", "--account", "9TB", "--cluster", "9TB")
        with ThreadPoolExecutor(SENDERS) as pool:
            print(f"\n{FILES:,} small files: {FILES / took_s(lambda: list(pool.map(self.send_small, range(SENDERS)))):.0f} a second", flush=True)
            count = max(2, int(min(GIGABYTES * 1e9, (shutil.disk_usage(self.folder).free - 10e9) / 3) // LARGE))
            up_s = statistics.median(self.send_large_s() for _ in range(count - 1))
            line, upload, times_s = self.at_leader(self.nodes, self.token("ann")), pool.submit(self.send_large_s), []
            while not upload.done():
                times_s.append(line.send_s())
            upload.result()
        down_s = took_s(lambda: self.by("ann", "get", self.rows("ann", "files", "--mine", "--limit", 1)[0]["id"], "--force"))
        print(f"{count * LARGE / 1e9:.1f} GB in large ones: up {LARGE / up_s / 1e6:.0f} MB/s, down {LARGE / down_s / 1e6:.0f}; "
              f"sends beside an upload {latency(times_s)}", flush=True)

    def compare(self, plain: Cluster, token: str) -> None:
        both = {"with files": (self.nodes, self.token("ann")), "without": (plain, token)}
        starts_s: dict[str, list[float]] = {name: [] for name in both}
        for node in (1, 2, 3, 1, 2, 3):
            for name, (cluster, _) in both.items():
                end(cluster, node)
                starts_s[name].append(took_s(lambda: begin(cluster, node)))
        self.verify()
        lines = {name: self.at_leader(*each) for name, each in both.items()}
        times_s = [{name: line.send_s() for name, line in lines.items()} for _ in range(5_000)]
        for name, (cluster, _) in both.items():
            print(f"{name}: ready in {statistics.median(starts_s[name]):.2f} s, {max(memory_mib(each.pid, 'VmRSS') for each in cluster.running.values())} MiB, "
                  f"sends {latency([pair[name] for pair in times_s])}", flush=True)

    def test_they_cost_messages_nothing(self) -> None:
        self.position = 0
        self.nodes.start()
        self.by("ann", "register", "ann")
        self.fill()
        plain = self.cluster(3, "plain")
        plain.start()
        token = register(plain)
        for _ in range(FILES // 1_000):
            send(plain, token, ["x" * 200] * 1_000)
        self.compare(plain, token)
        plain.stop()
        self.position = patiently(lambda: self.nodes.call("ClusterService/GetStatus", self.token("ann")))["appliedIndex"]
        print(f"all read all in {took_s(self.verify):.0f} s", flush=True)
        end(self.nodes, 3, kill=True)
        shutil.rmtree(self.folder / "n3")
        self.position = 0
        print(f"a wiped node is ready in {took_s(lambda: begin(self.nodes, 3)):.0f} s, and has all {took_s(self.verify):.0f} s later")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
