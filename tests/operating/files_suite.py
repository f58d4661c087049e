#!/usr/bin/env python3
"""Tests files on real nodes, through the CLI and HTTP GET, while nodes are killed and disks fail."""
import base64
import contextlib
import fcntl
import hashlib
import itertools
import os
import random
import shlex
import shutil
import signal
import subprocess
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from fixtures import (
    BUILD,
    TIMEOUT_S,
    CliTest,
    DelayedLink,
    memory_mib,
    register,
    request_id,
    retry_while_unavailable,
    wait_until,
    write,
)

CHUNK_BYTES = 262_144


def hashes_of(content: bytes) -> set[str]:
    return {
        hashlib.blake2b(content[at : at + CHUNK_BYTES], digest_size=32).hexdigest()
        for at in range(0, len(content), CHUNK_BYTES)
    }


def flip_bit(path: Path, at: int = -100) -> None:
    content = bytearray(path.read_bytes())
    content[at] ^= 1
    path.write_bytes(content)


class Files(CliTest):
    def start_with_users(self, count: int = 3) -> None:
        self.nodes = self.cluster(count)
        self.nodes.start()
        for user in ("ann", "bob"):
            self.run_as(user, "register", user)

    def send(self, content: bytes, name: str = "a.bin") -> str:
        """Sends a file from ann to bob, and returns its id."""
        (self.folder / name).write_bytes(content)
        self.run_as("ann", "send", "bob", "--file", name)
        (self.folder / name).unlink()
        return self.newest_file_id()

    def newest_file_id(self) -> str:
        return str(self.json_rows("bob", "files", "--limit", 1)[0]["details"]["files"][0]["id"])

    def get(self, file: str, node: int = 1, verb: str = "GET", **headers: str) -> Any:
        return self.nodes.request(
            node, verb, f"/files/{file}", None, {"Authorization": f"Bearer {self.token('bob')}"} | headers
        )

    def blobs(self, node: int) -> dict[str, Path]:
        return {
            path.name: path
            for path in self.nodes.folder.glob(f"n{node}/blobs/??/*")
            if not path.name.startswith("incoming")
        }

    def wait_until_all_nodes_hold(self, hashes: set[str]) -> None:
        for node in self.nodes.running:
            wait_until(lambda: set(self.blobs(node)) == hashes, f"node {node} has these blobs, and no others")

    def shell(self, line: str, code: int = 0) -> str:
        """Runs a line of bash, in which `ann` and `bob` run the CLI as that user."""
        functions = "".join(f'{user}() {{ {shlex.join(self.cli_command(user))} "$@"; }}; ' for user in ("ann", "bob"))
        return self.command("bash", "-c", functions + line, code=code)

    def start_upload(self, name: str) -> subprocess.Popen[bytes]:
        sender = self.enterContext(
            subprocess.Popen(
                [*self.cli_command("ann"), "send", "bob", "--file", name],
                cwd=self.folder,
                env=os.environ | {"XDG_CONFIG_HOME": str(self.folder)},
                stdout=subprocess.DEVNULL,
            )
        )
        self.addCleanup(sender.kill)
        return sender

    def test_cli_commands_for_files(self) -> None:
        self.start_with_users(1)
        file = self.send(b"x" * 1_500, ".Über\x1b sicht.txt")
        self.assertIn(f"(file {file}, 1.5 KB): .Über_ sicht.txt", self.run_as("bob", "inbox"))
        self.assertEqual(self.run_as("bob", "get", file), "saved _Über_ sicht.txt (1.5 KB)\n")
        self.assertIn("already exists", self.run_as("bob", "get", file, code=2))
        self.assertEqual(
            (self.folder / self.json_rows("bob", "get", self.send(b"", "e" * 255))[0]["path"]).read_bytes(), b""
        )
        self.shell("ann room create general && bob join general")
        send_command = f"seq 200000 | ann send '#general' --request-id {request_id()} --file - --file <(echo two) both"
        self.assertEqual(self.shell(send_command), self.shell(send_command))
        self.assertEqual(len(self.run_as("bob", "files", "#general").splitlines()), 2)
        self.shell(f"bob get {self.newest_file_id()} -o - | cmp - <(seq 200000)")
        self.shell(
            "echo GIF89a >face && ann me --picture face && ann room picture general - <face && echo '<svg/>' >a.png"
        )
        self.assertEqual(
            self.run_as("bob", "get", self.json_rows("bob", "rooms")[0]["pictureId"], "-o", "-"), "GIF89a\n"
        )
        before = self.run_as("ann", "files", "--mine")
        self.assertIn(
            "file: 1.5 MB", self.parley("admin", "limits", "--data", "n1", "--file", " 1.5 mb", "--account", "2MiB")
        )
        self.assertIn("file     1.5 MB\naccount  2.1 MB", self.parley("admin", "limits", "--data", "n1"))
        for line, code, message in (
            ("ann send bob --file nothing", 2, "No such file"),
            ("ann send bob --file .", 2, "folder"),
            ("ann send bob", 2, "TEXT is required"),
            ("ann send cy --file a.png", 1, "cy: "),
            ("ann send bob --file - -", 2, "only once"),
            ("yes | ann send bob --file -", 1, "1.5 MB, which is the size limit; an admin can raise"),
            ("seq 200000 | ann send bob --file a.png --file -", 1, "your storage limit"),
            ("ann me --picture a.png", 1, "PNG"),
            ("ann send bob --file a.png face", 2, "before each"),
            ("bob search stdin", 0, "both"),
            ("bob admin limits --file 1", 1, "admin"),
            ("ann admin limits --file 2GB", 1, "1 GiB"),
            ("ann admin limits --file -1", 2, "not a size"),
            (f"bob delete-file {file}", 1, "file was not found"),
            ("ann send bob try --file a.png 2>&1", 0, "--file was sent as part of the text"),
        ):
            self.assertIn(message, self.shell(line, code), line)
        self.assertEqual(self.run_as("ann", "files", "--mine"), before)

    def test_retried_send_returns_first_result_after_file_is_deleted_and_limit_lowered(self) -> None:
        self.start_with_users(1)
        send_command = f"echo text | ann send bob --request-id {request_id()} --file -"
        sent = self.shell(send_command)
        self.run_as("ann", "delete-file", self.newest_file_id())
        self.run_as("ann", "admin", "limits", "--file", "1")
        self.assertEqual(self.shell(send_command), sent)

    def test_export_includes_files_and_marks_deleted_and_lost_ones(self) -> None:
        self.start_with_users(1)
        self.run_as("ann", "delete-file", self.send(b"deleted"))
        self.send(b"lost" * 99)
        flip_bit(self.blobs(1)[hashes_of(b"lost" * 99).pop()])
        file = self.send(content := random.randbytes(CHUNK_BYTES + 1), '."<ä>#.bin')
        self.assertIn("lacks some files", self.run_as("bob", "export", "out", "--files", code=1))
        self.assertTrue((self.folder / f'out/files/{file}/_"<ä>#.bin').read_bytes() == content)
        self.assertRegex(
            (self.folder / "out/messages.html").read_text(),
            "file deleted.*\n.*file lost.*\n"
            f'.*href="files/{file}/_%22%3C%C3%A4%3E%23.bin" dir="auto">."&lt;ä&gt;#.bin</a>',
        )

    def test_concurrent_downloads_do_not_overwrite_each_other(self) -> None:
        self.start_with_users(1)
        files = " ".join(self.send(random.randbytes(20 * CHUNK_BYTES)) for _ in range(4))
        self.assertEqual(self.shell(f"for file in {files}; do bob get $file & done; wait").count("saved"), 1)

    def test_downloads_have_safe_headers_support_ranges_and_need_authorization(self) -> None:
        self.start_with_users(1)
        for name, shown_as in (
            ("a.html", ""),
            ("a.svg", ""),
            ("a.exe", ""),
            ("a.pdf", "application/pdf"),
            ("a.csv", "text/plain; charset=utf-8"),
        ):
            headers = self.get(self.send(b"<script>", name))[1]
            self.assertEqual(headers["Content-Type"], shown_as or "application/octet-stream")
            self.assertEqual(headers.get_content_disposition(), "inline" if shown_as else "attachment")
            self.assertEqual(
                (headers["X-Content-Type-Options"], headers["Content-Security-Policy"][:8]), ("nosniff", "sandbox;")
            )
        other, content = self.newest_file_id(), random.randbytes(3 * CHUNK_BYTES)
        file = self.send(content, 'ä "b".png')
        headers = self.get(f"{file}?download", verb="HEAD")[1]
        self.assertEqual(
            headers["Content-Disposition"],
            """attachment; filename="__ _b_.png"; filename*=UTF-8''%C3%A4%20%22b%22.png""",
        )
        self.assertEqual(int(headers["Content-Length"]), len(content))
        self.assertEqual(
            self.get(file, Range=f"bytes={CHUNK_BYTES - 2}-{CHUNK_BYTES + 1}")[::2],
            (206, content[CHUNK_BYTES - 2 : CHUNK_BYTES + 2]),
        )
        self.assertEqual(self.get(file, Range=f"bytes={3 * CHUNK_BYTES}-")[0], 416)
        path = "/" + self.nodes.call("FileService/GetFile", self.token("bob"), fileId=file)["path"]
        self.command(
            "curl",
            "-fsSo",
            "got",
            "--noproxy",
            "*",
            "--http2-prior-knowledge",
            f"http://127.0.0.1:{self.nodes.http[1]}{path}",
        )
        self.assertTrue((self.folder / "got").read_bytes() == content)
        self.run_as("cy", "register", "cy")
        self.assertEqual(self.get(file, Authorization=f"Bearer {self.token('cy')}")[0], 404)
        for wrong in (path.replace(f"/{file}/", f"/{other}/"), path.split("?")[0]):
            self.assertEqual(self.nodes.request(1, "GET", wrong)[0], 401)
        self.run_as("bob", "logout")
        self.assertEqual(self.nodes.request(1, "GET", path)[0], 401)

    def test_upload_of_200_mb_survives_killed_node_and_killed_leader(self) -> None:
        self.start_with_users(5)
        self.run_as("ann", "admin", "limits", "--file", "200MB")
        content = random.randbytes(200_000_000)
        (self.folder / "large").write_bytes(content)
        sender = self.start_upload("large")

        def leader() -> int:
            leader_id = retry_while_unavailable(
                lambda: self.nodes.call("ClusterService/GetStatus", self.token("ann"), min(self.nodes.running))
            )["leaderId"]
            return leader_id if leader_id in self.nodes.running else 0

        def receiving_node() -> int:
            return max(self.nodes.running, key=lambda node: self.nodes.metric(node, "parley_http_received_bytes_total"))

        for chunks, victim in ((100, receiving_node), (300, leader)):
            wait_until(
                lambda: max(len(self.blobs(node)) for node in self.nodes.running) > chunks, "the upload makes progress"
            )
            self.assertLess(memory_mib(sender.pid), 100)
            self.nodes.kill_node(wait_until(victim, "a node to kill"))
        self.assertEqual(sender.wait(TIMEOUT_S), 0)
        self.assertEqual((len(self.json_rows("bob", "inbox")), len(self.json_rows("ann", "files", "--mine"))), (1, 1))
        for node in set(self.nodes.ids) - set(self.nodes.running):
            self.nodes.start_node(node)
        self.wait_until_all_nodes_hold(hashes_of(content))
        for node, process in self.nodes.running.items():
            self.assertTrue(self.get(self.newest_file_id(), node)[2] == content)
            self.assertLess(memory_mib(process.pid), 180)

    def test_upload_works_at_a_node_that_its_peers_dialled_during_the_bootstrap(self) -> None:
        # Delay the connections that nodes 2 and 3 open to node 1. Their first Hellos, which have no cluster id, then
        # reach node 1 only after the cluster has been bootstrapped.
        nodes = self.nodes
        port = nodes.peer[1]
        link = self.enterContext(DelayedLink(port, 0.3))
        nodes.peer[1] = link.server_address[1]
        nodes.flags[1] = ["--peer", f"127.0.0.1:{port}", "--advertise-peer", link.address]
        nodes.launch(1)
        nodes.wait_for_log(1, "listening:")
        for node in (2, 3):
            nodes.launch(node)
        token = register(nodes)
        file = write(nodes, "FileService/CreateFile", token, name="a.txt", sizeBytes=3)["fileId"]
        retry_while_unavailable(lambda: nodes.call("FileService/WriteFile", token, 1, fileId=file, data="YWJj"))
        stored = retry_while_unavailable(lambda: nodes.call("FileService/ReadFile", token, 1, fileId=file))
        self.assertEqual(base64.b64decode(stored["data"]), b"abc")

    def test_acknowledged_file_survives_loss_of_any_two_of_five_nodes(self) -> None:
        self.start_with_users(5)
        for pair in itertools.combinations(self.nodes.ids, 2):
            (self.folder / "a").write_bytes(content := random.randbytes(4 * CHUNK_BYTES + 1))
            self.run_as("ann", "send", "bob", "--file", "a")
            for node in pair:
                self.nodes.kill_node(node)
            file = self.newest_file_id()
            for node in self.nodes.running:
                wait_until(
                    lambda: self.get(file, node)[2] == content, f"node {node} serves the file without {pair}", 30
                )
            for node in pair:
                self.nodes.start_node(node)

    def test_journal_restores_small_files_after_a_crash_and_is_gone_after_a_stop(self) -> None:
        self.start_with_users(1)
        token, blobs = self.token("ann"), self.folder / "n1/blobs"
        contents: dict[str, bytes] = {}

        def upload(file: str) -> None:
            self.nodes.call("FileService/WriteFile", token, fileId=file, data=base64.b64encode(contents[file]).decode())

        def upload_burst() -> bool:
            """Uploads small files concurrently, and returns whether the node has a journal afterwards."""
            with ThreadPoolExecutor(24) as pool:
                files = list(
                    pool.map(
                        lambda _: self.nodes.call("FileService/CreateFile", token, name="a", sizeBytes=99)["fileId"],
                        range(48),
                    )
                )
                contents.update({file: random.randbytes(99) for file in files})
                list(pool.map(upload, files))
            return any(blobs.glob("journal-*"))

        def kill_with_journal() -> bytes:
            wait_until(upload_burst, "the node uses a journal")
            self.nodes.kill_node(1)
            if not (journals := b"".join(path.read_bytes() for path in blobs.glob("journal-*"))):
                self.nodes.start_node(1)
            return journals

        journals = wait_until(kill_with_journal, "the node is killed before its checkpoint")
        for name, path in self.blobs(1).items():
            if bytes.fromhex(name) in journals:
                path.write_bytes(b"")  # A power failure can leave an unsynced file like this.
        self.nodes.start_node(1)
        for file, content in contents.items():
            self.assertEqual(self.get(file, Authorization=f"Bearer {token}")[2], content)
        wait_until(upload_burst, "the node uses a journal")
        self.nodes.stop()
        self.assertEqual(list(blobs.glob("journal-*")), [])

    def test_lost_and_damaged_blobs_are_repaired_and_deleted_ones_are_removed(self) -> None:
        self.start_with_users()
        content = random.randbytes(3 * CHUNK_BYTES)
        full_file, first_chunk_file = self.send(content), self.send(content[:CHUNK_BYTES])
        self.nodes.kill_node(3)
        shutil.rmtree(self.folder / "n3")
        self.nodes.start_node(3)
        self.wait_until_all_nodes_hold(hashes_of(content))
        last = hashes_of(content[-CHUNK_BYTES:]).pop()
        flip_bit(self.blobs(1)[last])
        self.assertTrue(self.get(full_file)[2] == content)
        wait_until(lambda: self.blobs(1)[last].read_bytes() == content[-CHUNK_BYTES:], "the read repairs the blob")
        flip_bit(self.blobs(2)[last])
        self.assertRegex(
            self.parley_despite_elections("cluster", "verify", "--data", "n1"),
            r"1 +3  complete\n +2 +3  complete; 1 repaired",
        )
        self.assertTrue(self.blobs(2)[last].read_bytes() == content[-CHUNK_BYTES:])
        for node in self.nodes.ids:
            flip_bit(self.blobs(node)[last])
        self.assertRegex(
            self.parley_despite_elections("cluster", "verify", "--data", "n1", code=1),
            f"(?s)1 chunk MISSING.*No intact copy[^\n]*\n  file {full_file} of ann: a.bin\n(?! )",
        )
        self.assertRegex(self.parley("cluster", "doctor", "--data", "n1", code=1), r"is missing about 1 file chunk\b")
        self.assertIn("1 of their 3 chunks missing", self.parley("cluster", "backup", "b", "--data", "n1", code=1))
        self.assertIn("missing or damaged", self.run_as("bob", "get", full_file, code=1))
        self.assertEqual(list(self.folder.glob("a.bin*")), [])
        again = self.send(content[-CHUNK_BYTES:])
        self.assertTrue(self.get(full_file)[2] == content, "uploading the same bytes repairs the file")
        self.run_as("ann", "delete-file", again)
        self.run_as("ann", "delete-file", full_file)
        self.wait_until_all_nodes_hold(hashes_of(content[:CHUNK_BYTES]))
        self.assertEqual((self.get(full_file)[0], self.get(first_chunk_file)[0]), (404, 200))

    def test_verify_times_out_if_a_disk_hangs(self) -> None:
        self.start_with_users()
        self.send(b"text")
        self.wait_until_all_nodes_hold(hashes_of(b"text"))
        (blob,) = self.blobs(2).values()
        self.addCleanup(signal.signal, signal.SIGIO, signal.signal(signal.SIGIO, signal.SIG_IGN))
        blob_file = self.enterContext(blob.open())

        def take_lease() -> bool:
            """Takes a Linux file lease on the blob, which makes any other process block when it opens the file."""
            with contextlib.suppress(BlockingIOError):
                return fcntl.fcntl(blob_file, fcntl.F_SETLEASE, fcntl.F_WRLCK) == 0
            return False

        wait_until(take_lease, "the node has closed the blob")
        self.assertIn(
            "node 2 has stopped making progress",
            self.parley("--timeout", 2, "cluster", "verify", "--data", "n1", code=3),
        )

    def test_backup_includes_blobs_that_its_node_lacks(self) -> None:
        self.start_with_users()
        file = self.send(content := random.randbytes(5 * CHUNK_BYTES + 7))
        self.wait_until_all_nodes_hold(hashes_of(content))
        shutil.rmtree(self.folder / "n1/blobs", ignore_errors=True)
        self.assertIn("1.3 MB of files", self.parley("cluster", "backup", "b", "--data", "n1"))
        self.nodes.stop(signal.SIGKILL)
        self.nodes = self.cluster(1, "new")
        flip_bit(self.folder / "b")
        self.assertIn("damaged", self.command(BUILD / "parleyd", "--data", "new/n1", "--restore", "b", code=1))
        self.assertEqual(self.blobs(1), {})
        flip_bit(self.folder / "b")
        self.command(BUILD / "parleyd", "--data", "new/n1", "--restore", "b")
        self.nodes.start()
        self.nodes.start_node(2)
        self.wait_until_all_nodes_hold(hashes_of(content))
        self.assertTrue(self.get(file, 2)[2] == content)

    @unittest.skipUnless(os.geteuid() == 0, "mounts a small disk")
    def test_full_disk_rejects_only_uploads(self) -> None:
        (self.folder / "n1").mkdir()
        self.command("mount", "-t", "tmpfs", "-o", "size=256m,mode=0700", "tmpfs", "n1")
        self.addCleanup(self.command, "umount", "-l", "n1")
        self.start_with_users(1)
        file = self.send(b"early")
        self.run_as("ann", "admin", "limits", "--file", "1GB")
        self.assertIn(
            "no disk space",
            self.shell(f"head -c 130M /dev/urandom | ann send bob --request-id {request_id()} --file -", 1),
        )
        self.assertIn("no disk space", self.shell("echo late | ann send bob --file -", 1))
        self.run_as("ann", "send", "bob", "still here")
        self.assertEqual((self.get(file)[2], self.nodes.is_ready(1)), (b"early", True))
        wait_until(
            lambda: "no free space for more files"
            in self.command("sh", "-c", f"! {BUILD}/parley cluster doctor --data n1", code=None),
            "doctor reports the full disk",
        )
        self.run_as("ann", "delete-file", self.json_rows("ann", "files", "--mine")[0]["id"])
        self.wait_until_all_nodes_hold(hashes_of(b"early"))
        self.send(b"late")


if __name__ == "__main__":
    unittest.main()
