#!/usr/bin/env python3
"""Tests scheduled backups against SeaweedFS, a real S3 server, which it starts on loopback.

    s3_soak.py [MB]

MB is the size of the uploaded files (default 5,000). The run needs about six times that much free space in $TMPDIR. The
environment variable PARLEY_WEED names the program `weed`.
"""
import contextlib
import hashlib
import os
import random
import re
import select
import socket
import socketserver
import subprocess
import sys
import threading
import time
import unittest
from urllib.parse import quote

from fixtures import BUILD, free_port, memory_mib
from scheduled_backup_fixture import ScheduledBackupTest
from seaweedfs import KEY_ID, SECRET, SeaweedFsTest

TOTAL_BYTES = int(sys.argv[1] if sys.argv[1:] else 5_000) * 1_000_000
FILE_BYTES = min(200_000_000, TOTAL_BYTES // 4)
# The prefix contains special characters, to check that Parley encodes a signed URL exactly as the S3 server does.
PREFIX = "Köln chat+1~(a=b)"


class Relay(socketserver.ThreadingTCPServer):
    """Forwards connections to the S3 server, and counts the bytes in both directions. While `bytes` exceeds `limit`, it
    closes every connection.
    """

    daemon_threads = True

    def __init__(self, target_port: int) -> None:
        self.target_port = target_port
        self.bytes = 0
        self.limit = float("inf")
        self.lock = threading.Lock()
        super().__init__(("127.0.0.1", free_port()), RelayedConnection)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def server_close(self) -> None:
        self.shutdown()
        super().server_close()


class RelayedConnection(socketserver.BaseRequestHandler):
    server: Relay

    def handle(self) -> None:
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.server.target_port)) as target:
            other = {self.request: target, target: self.request}
            for end in other:
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while True:
                source = select.select(list(other), [], [])[0][0]
                data = source.recv(1 << 20)
                with self.server.lock:
                    self.server.bytes += len(data)
                if not data or self.server.bytes > self.server.limit:
                    return
                other[source].sendall(data)


class S3Soak(ScheduledBackupTest, SeaweedFsTest):
    program_timeout_s = 3_600  # The commands transfer gigabytes.

    def setUp(self) -> None:
        super().setUp()
        for name in [name for name in os.environ if name.lower().endswith("_proxy") or name.startswith("AWS_")]:
            del os.environ[name]
        self.start_seaweedfs()
        self.relay = self.enterContext(Relay(self.s3_port))
        (self.folder / "key").write_text(os.urandom(32).hex() + "\n")
        self.write_credentials(KEY_ID, SECRET)
        self.location = f"s3://backups/{PREFIX}"
        self.settings = {
            "backup-key-file": str(self.folder / "key"),
            "s3-credentials-file": str(self.folder / "credentials"),
            "s3-endpoint": f"http://127.0.0.1:{self.relay.server_address[1]}",
        }
        self.access = [word for key, value in self.settings.items() for word in (f"--{key}", value)]

    def test_everything_against_one_server(self) -> None:
        self.simulate_week()
        self.check_errors_of_settings()
        self.schedule(self.nodes)
        self.nodes.start()
        self.wait_for_first_backup()
        hashes = self.upload_files()
        self.interrupt_upload()
        self.measure_two_backups()
        self.use_wrong_key()
        self.flip_bit()
        self.nodes.stop()
        self.restore_and_compare(hashes)

    def simulate_week(self) -> None:
        settings = self.settings | {
            "backup-to": "s3://backups/week",
            "s3-endpoint": f"https://127.0.0.1:{self.https_port}",
            "s3-ca": str(self.folder / "ca/authority.crt"),
        }
        subprocess.run(
            [BUILD / "tests/backup_s3_soak", "--gtest_brief=1"],
            env=os.environ | {f"PARLEY_{key}": value for key, value in settings.items()},
            check=True,
        )
        print("a simulated week over HTTPS kept the right backups", flush=True)

    def check_errors_of_settings(self) -> None:
        for key_id, secret, cause in (
            ("nobody", SECRET, "does not know the access key id"),
            (KEY_ID, "wrong", "rejected the secret access key"),
        ):
            self.write_credentials(key_id, secret)
            self.assertIn(cause, self.backups("list", code=1))
        self.write_credentials(KEY_ID, SECRET)
        self.assertIn(
            "the bucket absent does not exist",
            self.parley("cluster", "backups", "list", "s3://absent", *self.access, code=1),
        )
        self.assertIn(
            "set s3-ca",
            self.parley(
                "cluster",
                "backups",
                "list",
                "s3://backups/week",
                "--s3-credentials-file",
                "credentials",
                "--s3-endpoint",
                f"127.0.0.1:{self.https_port}",
                code=1,
            ),
        )
        self.assertIn(
            "clock",
            self.command(
                "env",
                "FAKETIME_DONT_FAKE_MONOTONIC=1",
                "faketime",
                "-2 hours",
                BUILD / "parley",
                "cluster",
                "backups",
                "list",
                "s3://backups/week",
                *self.access,
                code=1,
            ),
        )

    def upload_files(self) -> dict[str, bytes]:
        """Uploads files of TOTAL_BYTES in all, and returns the hash of each file by its name."""
        self.run_as("ann", "register", "ann")
        self.parley("admin", "limits", "--data", "n1", "--file", "1GB", "--account", "9TB", "--cluster", "9TB")
        hashes = {}
        for number in range(TOTAL_BYTES // FILE_BYTES):
            path = self.folder / f"file-{number}"
            path.write_bytes(contents := random.randbytes(FILE_BYTES))
            hashes[path.name] = hashlib.sha256(contents).digest()
            self.run_as("ann", "send", "ann", "--file", path)
            path.unlink()
        return hashes

    def interrupt_upload(self) -> None:
        earlier = self.listed()
        self.relay.limit = self.relay.bytes + TOTAL_BYTES // 2
        self.assertIn(
            "cannot reach the S3 server",
            self.parley("--timeout", 60, "cluster", "backups", "now", "--data", "n1", code=1),
        )
        self.relay.limit = float("inf")
        self.assertEqual(self.listed(), earlier)
        self.assertIn("found no damage", self.backups("verify"))
        print("an interrupted upload gave a clear error, and left the earlier backup intact", flush=True)

    def measure_two_backups(self) -> None:
        for title in ("the backup that resumed the upload", "the second backup"):
            before, started = self.relay.bytes, time.monotonic()
            self.back_up_now()
            share = (self.relay.bytes - before) / TOTAL_BYTES
            print(
                f"{title} took {time.monotonic() - started:.1f} s, "
                f"and transferred {share:.2%} of {TOTAL_BYTES / 1e6:,.0f} MB; "
                f"the node's peak memory is {memory_mib(self.nodes.running[1].pid)} MiB",
                flush=True,
            )
        self.assertEqual(int(self.listed()[0]["fileBytes"]), TOTAL_BYTES // FILE_BYTES * FILE_BYTES)
        self.assertLess(share, 0.01)

    def use_wrong_key(self) -> None:
        earlier, key = self.listed(), (self.folder / "key").read_text()
        (self.folder / "key").write_text(os.urandom(32).hex())
        self.assertIn("wrong key", self.parley("cluster", "backups", "now", "--data", "n1", code=1))
        self.assertIn("another key", self.restore("fresh", code=1))
        (self.folder / "key").write_text(key)
        self.assertEqual(self.listed(), earlier)
        self.back_up_now()  # Otherwise the retry of the failed backup would run during the next step.
        print("a wrong key gave a clear error", flush=True)

    def flip_bit(self) -> None:
        listing = self.s3("GET", f"?list-type=2&prefix={quote(PREFIX + '/data/', safe='')}").decode()
        # Picks a data object that has the size of a full chunk after encryption.
        name = max(re.findall(r"(data/../\w+)</Key>.*?<Size>(\d+)<", listing), key=lambda found: found[1] == "262185")[
            0
        ]
        target = "/" + quote(f"{PREFIX}/{name}")
        damaged = bytearray(self.s3("GET", target))
        damaged[1_000] ^= 8
        self.s3("PUT", target, bytes(damaged))
        self.assertIn(f"{name} is damaged", self.restore("fresh", code=1))
        self.assertIn(f"{name} is damaged", self.backups("verify", code=1))
        self.assertIn("were written again (1)", self.back_up_now()["warning"])
        self.assertIn("found no damage", self.backups("verify"))
        print("a flipped bit gave a clear error, and the next backup repaired it", flush=True)

    def restore_and_compare(self, hashes: dict[str, bytes]) -> None:
        state_hash, started = self.listed()[0]["stateHash"], time.monotonic()
        self.nodes = self.cluster(1, "new")
        self.assertIn(state_hash, self.restore("new/n1"))
        print(f"restored the state hash {state_hash} in {time.monotonic() - started:.1f} s", flush=True)
        self.nodes.start()
        restored = {}
        for file in self.json_rows("ann", "files", "--mine", "--limit", len(hashes)):
            self.run_as("ann", "get", file["id"], "-o", "download", "--force")
            restored[file["name"]] = hashlib.sha256((self.folder / "download").read_bytes()).digest()
        self.assertEqual(restored, hashes)
        print(f"all {len(hashes)} files have their original contents", flush=True)
        self.nodes.stop()


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
