#!/usr/bin/env python3
"""Measures uploads and downloads on three nodes, compares them with baselines, and prints the medians of all rounds.

    transfers_soak.py [--json FILE] [MB [SMALL_FILES [ROUNDS]]]

If PARLEY_BASELINE names the folder of another build, each round measures a cluster of that build too.
"""
import argparse
import base64
import collections
import contextlib
import ctypes
import ctypes.util
import filecmp
import json
import os
import random
import re
import shutil
import socket
import statistics
import subprocess
import sys
import threading
import time
import unittest
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from fixtures import (
    BUILD,
    PASSWORD,
    ROOT,
    Cluster,
    DelayedLink,
    ProgramTest,
    free_port,
    register,
    request_id,
    wait_until,
    write,
)

PARSER = argparse.ArgumentParser(description=__doc__)
PARSER.add_argument("large_file_mb", type=int, nargs="?", default=200)
PARSER.add_argument("small_files", type=int, nargs="?", default=2_000)
PARSER.add_argument("rounds", type=int, nargs="?", default=5)
PARSER.add_argument("--json", type=Path, help="also write the results of all rounds to this file")
OPTIONS = PARSER.parse_args()
LARGE_FILE_MB: int = OPTIONS.large_file_mb
SMALL_FILES: int = OPTIONS.small_files
CHUNK_BYTES = 262_144
SMALL_FILE_BYTES = 2_000
CHUNKS_IN_FLIGHT = 16  # As many as the CLI sends on a fast connection.
CLI_FILE_MB = 50
CLI_ROUND_TRIP_MS = 80
SMALL_FILE_CLIENTS = (16, 64)
WRITE_THREADS_PER_NODE = 8  # WriteQueue::kMaxDirectWrites
SEND_PAUSE_S = 0.02  # The pause between the messages whose latency is measured during the uploads.
CONCURRENT_COPIES = "hashing and syncing three copies at once"
SEQUENTIAL_COPIES = "hashing and syncing three copies one after the other"
SMALL_COPIES = "hashing and syncing three copies of each small file"
SODIUM = ctypes.CDLL(ctypes.util.find_library("sodium"))


def duration_s(action: Callable[[], Any]) -> float:
    started = time.monotonic()
    action()
    return time.monotonic() - started


def varint(number: int) -> bytes:
    return bytes([number]) if number < 128 else bytes([number % 128 + 128]) + varint(number // 128)


def hash_and_sync(path: Path, chunks: list[bytes]) -> None:
    """Does the least that a node must do: hashes each chunk with the node's own library, writes it, and syncs once."""
    digest = ctypes.create_string_buffer(32)
    with path.open("wb", buffering=0) as file:
        for chunk in chunks:
            SODIUM.crypto_generichash(
                digest, ctypes.c_size_t(32), chunk, ctypes.c_ulonglong(len(chunk)), None, ctypes.c_size_t(0)
            )
            file.write(chunk)
        os.fdatasync(file.fileno())


def store_small_copies_s(folder: Path) -> float:
    """Hashes, writes and syncs three copies of each small file, with as many threads as the nodes have for writing.

    This is not a lower bound, because it syncs each file, whereas a node shares one sync among many files. Returns the
    seconds that it took, including a final sync of the disk.
    """
    folder.mkdir()
    contents = [random.randbytes(SMALL_FILE_BYTES) for _ in range(SMALL_FILES)] * 3
    os.sync()
    with ThreadPoolExecutor(3 * WRITE_THREADS_PER_NODE) as pool:
        write_s = duration_s(
            lambda: list(
                pool.map(lambda number: hash_and_sync(folder / str(number), [contents[number]]), range(len(contents)))
            )
        )
    return write_s + duration_s(os.sync)


def download_s(url: str, token: str = "") -> float:
    report = subprocess.check_output(
        [
            "curl",
            "-sSf",
            "-o",
            os.devnull,
            "-w",
            "%{size_download} %{time_total}",
            "-H",
            f"Authorization: Bearer {token}",
            url,
        ],
        text=True,
    )
    size_bytes, seconds = report.split()
    assert int(size_bytes) == LARGE_FILE_MB * 1_000_000
    return float(seconds)


def comparisons(samples: dict[str, list[float]]) -> list[dict[str, Any]]:
    """Pairs the main results with their baselines."""

    def speed(name: str, sample: str, baseline: str) -> dict[str, Any]:
        return {
            "name": f"{name} of a {LARGE_FILE_MB} MB file",
            "unit": "MB/s",
            "values": samples[f"this build: {sample}, MB/s"],
            "baseline": baseline,
            "baseline_values": samples[f"{baseline}, MB/s"],
        }

    return [
        speed("Upload", "upload", SEQUENTIAL_COPIES),
        speed("Upload", "upload", CONCURRENT_COPIES),
        speed("Download", "second download", "nginx"),
    ]


class Uploader:
    """Calls the leader of a running cluster with curl, which uses little of the CPU that it shares with the nodes."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.token = register(cluster)
        write(
            cluster,
            "AdminService/SetFileLimits",
            self.token,
            fileBytes=1 << 30,
            accountBytes=1 << 40,
            clusterBytes=1 << 40,
        )
        self.leader = wait_until(cluster.leader, "a leader")
        self.url = f"http://127.0.0.1:{cluster.http[self.leader]}"
        self.send_latencies_ms: dict[str, list[float]] = collections.defaultdict(list)

    @contextlib.contextmanager
    def timing_sends(self, load: str) -> Iterator[None]:
        """Sends one message at a time until the block ends, and records their latencies under the name `load`."""
        is_over = threading.Event()

        def send_until_over() -> None:
            while not is_over.wait(SEND_PAUSE_S):
                self.send_latencies_ms[load].append(
                    1_000
                    * duration_s(
                        lambda: write(
                            self.cluster,
                            "MessageService/SendMessage",
                            self.token,
                            self.leader,
                            recipient="ann",
                            body="hello",
                        )
                    )
                )

        with ThreadPoolExecutor(1) as pool:
            sender = pool.submit(send_until_over)
            try:
                yield
            finally:
                is_over.set()
            sender.result()

    def call_all(self, method: str, codec: str, bodies: list[str], clients: int) -> tuple[float, str]:
        """Makes one call for each body, `clients` at a time. Returns the seconds that it took, and all responses."""
        config = "next\n".join(
            f'url = "{self.url}/parley.v1.{method}"\nfail\nheader = "Authorization: Bearer {self.token}"\n'
            f'header = "Content-Type: application/{codec}"\ndata-binary = {json.dumps(body)}\n'
            for body in bodies
        )
        started = time.monotonic()
        responses = subprocess.check_output(
            [
                "curl",
                "--no-progress-meter",
                "--fail-early",
                "--parallel",
                "--parallel-immediate",
                "--parallel-max",
                str(clients),
                "--config",
                "-",
            ],
            input=config.encode(),
        )
        return time.monotonic() - started, responses.decode(errors="replace")

    def upload_large(self, chunks: list[bytes]) -> tuple[float, int]:
        """Returns the seconds that the upload took, and the file's id."""
        file = int(
            write(self.cluster, "FileService/CreateFile", self.token, name="large", sizeBytes=sum(map(len, chunks)))[
                "fileId"
            ]
        )
        paths = [self.cluster.folder / f"request-{number}" for number in range(len(chunks))]
        for number, (path, chunk) in enumerate(zip(paths, chunks)):
            # This is a WriteFileRequest in protobuf's encoding: file_id, offset_bytes and data.
            with path.open("r+b" if path.exists() else "wb") as request:
                request.write(
                    b"\x08"
                    + varint(file)
                    + b"\x10"
                    + varint(number * CHUNK_BYTES)
                    + b"\x1a"
                    + varint(len(chunk))
                    + chunk
                )
                request.truncate()
        os.sync()
        with self.timing_sends("the large upload"):
            return (
                self.call_all("FileService/WriteFile", "proto", [f"@{path}" for path in paths], CHUNKS_IN_FLIGHT)[0],
                file,
            )

    def upload_small_s(self, clients: int) -> float:
        """Creates the small files, writes them, and sends them in messages of ten.

        The time includes a final sync of the disk, which does the work that the nodes have left to their next
        checkpoint.
        """
        os.sync()
        creates = [
            json.dumps({"name": "a.png", "sizeBytes": SMALL_FILE_BYTES, "requestId": request_id()})
            for _ in range(SMALL_FILES)
        ]
        create_s, responses = self.call_all("FileService/CreateFile", "json", creates, clients)
        files = re.findall(r'"fileId":\s*"(\d+)"', responses)
        assert len(files) == SMALL_FILES
        writes = [
            json.dumps({"fileId": file, "data": base64.b64encode(random.randbytes(SMALL_FILE_BYTES)).decode()})
            for file in files
        ]
        sends = [
            json.dumps({"recipient": "ann", "fileIds": files[at : at + 10], "requestId": request_id()})
            for at in range(0, len(files), 10)
        ]
        with self.timing_sends(f"small uploads from {clients} clients"):
            write_s = self.call_all("FileService/WriteFile", "json", writes, clients)[0]
        return (
            create_s
            + write_s
            + self.call_all("MessageService/SendMessage", "json", sends, clients)[0]
            + duration_s(os.sync)
        )

    def newest_sent_file(self) -> int:
        page = self.cluster.call("MessageService/ListMessages", self.token, peer="ann", newestFirst=True, pageSize=1)
        return int(page["messages"][0]["details"]["files"][0]["id"])

    def wait_for_all_copies(self) -> None:
        """Waits until all nodes have the same number of blobs, so that no replication disturbs the next measurement."""
        wait_until(
            lambda: len({len(list(self.cluster.data_folder(node).glob("blobs/??/*"))) for node in self.cluster.ids})
            == 1,
            "all nodes have all blobs",
        )


class TransfersSoak(ProgramTest):
    def start_nginx(self) -> str:
        """Serves the test's folder with nginx, and returns the URL."""
        port = free_port()
        temporary = " ".join(f"{kind}_temp_path .;" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        (self.folder / "nginx.conf").write_text(
            "daemon off; master_process off; pid nginx.pid; events {} "
            f"http {{ access_log off; sendfile on; {temporary} "
            f"server {{ listen 127.0.0.1:{port}; root {self.folder}; }} }}"
        )
        program = shutil.which("nginx") or ROOT / "build/unpacked/usr/sbin/nginx"
        nginx = self.enterContext(subprocess.Popen([program, "-p", self.folder, "-c", "nginx.conf", "-e", "stderr"]))
        self.addCleanup(nginx.terminate)

        def is_listening() -> bool:
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", port)) == 0

        wait_until(is_listening, "nginx listens")
        return f"http://127.0.0.1:{port}"

    def start_cluster(self, build: Path, name: str) -> Uploader:
        (self.folder / name).mkdir()
        cluster = self.enterContext(Cluster(build, self.folder / name, 3))
        cluster.start()
        return Uploader(cluster)

    def cli_speeds(self, uploader: Uploader, server: str) -> dict[str, float]:
        """Uploads and downloads a new file with the CLI of the cluster's build. The times include the CLI's start."""

        def parley(*arguments: object) -> str:
            return self.command(
                uploader.cluster.build / "parley",
                "--password-stdin",
                "--servers",
                server,
                "--profile",
                uploader.cluster.folder.name,
                *arguments,
                stdin=PASSWORD + "\n",
            )

        sent, received = self.folder / "sent", self.folder / f"received-{time.time_ns()}"
        sent.write_bytes(random.randbytes(CLI_FILE_MB * 1_000_000))
        parley("login", "ann")
        os.sync()
        upload_s = duration_s(lambda: parley("send", "ann", "--file", sent))
        uploader.wait_for_all_copies()
        file = uploader.newest_sent_file()
        get_s = duration_s(lambda: parley("get", file, "--output", received))
        self.assertTrue(filecmp.cmp(sent, received, shallow=False))
        return {"upload": CLI_FILE_MB / upload_s, "download": CLI_FILE_MB / get_s}

    def measure_cli(self, name: str, uploader: Uploader) -> dict[str, float]:
        port = uploader.cluster.client[uploader.leader]
        with DelayedLink(port, CLI_ROUND_TRIP_MS / 1_000) as link:
            servers = {
                "over loopback": f"127.0.0.1:{port}",
                f"with a round trip of {CLI_ROUND_TRIP_MS} ms": link.address,
            }
            return {
                f"{name}: the CLI's {direction} {path}, MB/s": speed
                for path, server in servers.items()
                for direction, speed in self.cli_speeds(uploader, server).items()
            }

    def measure_round(self, uploaders: dict[str, Uploader], nginx_url: str) -> dict[str, float]:
        size_bytes = LARGE_FILE_MB * 1_000_000
        filling = random.randbytes(CHUNK_BYTES - 16)
        chunks = [(random.randbytes(16) + filling)[: size_bytes - at] for at in range(0, size_bytes, CHUNK_BYTES)]
        copies = [self.folder / f"copy-{time.time_ns()}-{number}" for number in range(6)]
        os.sync()
        with ThreadPoolExecutor(3) as pool:
            disk_s = duration_s(lambda: list(pool.map(lambda path: hash_and_sync(path, chunks), copies[:3])))
        sequential_s = duration_s(lambda: [hash_and_sync(path, chunks) for path in copies[3:]])
        nginx_s = download_s(f"{nginx_url}/{copies[0].name}")
        small_copies_s = store_small_copies_s(self.folder / f"small-{time.time_ns()}")
        results = {
            f"{CONCURRENT_COPIES}, MB/s": LARGE_FILE_MB / disk_s,
            f"{SEQUENTIAL_COPIES}, MB/s": LARGE_FILE_MB / sequential_s,
            "nginx, MB/s": LARGE_FILE_MB / nginx_s,
            f"{SMALL_COPIES}, files per second": SMALL_FILES / small_copies_s,
        }
        for name, uploader in uploaders.items():
            upload_s, file = uploader.upload_large(chunks)
            uploader.wait_for_all_copies()
            first_s, second_s = (download_s(f"{uploader.url}/files/{file}", uploader.token) for _ in range(2))
            results |= {
                f"{name}: upload, MB/s": LARGE_FILE_MB / upload_s,
                f"{name}: upload, relative to {CONCURRENT_COPIES}": disk_s / upload_s,
                f"{name}: upload, relative to {SEQUENTIAL_COPIES}": sequential_s / upload_s,
                f"{name}: first download, MB/s": LARGE_FILE_MB / first_s,
                f"{name}: second download, MB/s": LARGE_FILE_MB / second_s,
                f"{name}: second download, relative to nginx": nginx_s / second_s,
            }
            for clients in SMALL_FILE_CLIENTS:
                small_s = uploader.upload_small_s(clients)
                results |= {
                    f"{name}: small files per second, {clients} clients": SMALL_FILES / small_s,
                    f"{name}: small files from {clients} clients, relative to {SMALL_COPIES}": small_copies_s / small_s,
                }
                uploader.wait_for_all_copies()
            results |= self.measure_cli(name, uploader)
        return results

    def test_transfer_speeds(self) -> None:
        self.assertGreaterEqual(SODIUM.sodium_init(), 0)
        uploaders = {"this build": self.start_cluster(BUILD, "this")}
        if other := os.environ.get("PARLEY_BASELINE"):
            uploaders["other build"] = self.start_cluster(Path(other), "other")
        nginx_url = self.start_nginx()
        samples = collections.defaultdict(list)
        for _ in range(OPTIONS.rounds):
            for name, value in self.measure_round(uploaders, nginx_url).items():
                samples[name].append(value)
        for name, values in samples.items():
            print(f"{name}: {statistics.median(values):.2f} (from {min(values):.2f} to {max(values):.2f})", flush=True)
        for name, uploader in uploaders.items():
            for load, latencies in uploader.send_latencies_ms.items():
                print(
                    f"{name}: latency of {len(latencies)} sends during {load}, ms: "
                    f"median {statistics.median(latencies):.1f}, "
                    f"99th percentile {sorted(latencies)[len(latencies) * 99 // 100]:.1f}",
                    flush=True,
                )
        if OPTIONS.json:
            OPTIONS.json.write_text(json.dumps({"comparisons": comparisons(samples), "samples": samples}, indent=2))


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
