#!/usr/bin/env python3
"""Files on real nodes, through the command line and by GET, while nodes die and disks fail."""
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
from pathlib import Path
from typing import Any

from ground import BUILD, PATIENCE_S, Team, begin, end, memory_mib, patiently, request_id, wait_until

CHUNK = 262_144


def hashes_of(content: bytes) -> set[str]:
    return {hashlib.blake2b(content[at:at + CHUNK], digest_size=32).hexdigest() for at in range(0, len(content), CHUNK)}


def flip(path: Path, at: int = -100) -> None:
    content = bytearray(path.read_bytes())
    content[at] ^= 1
    path.write_bytes(content)


class Files(Team):
    def move_in(self, count: int = 3) -> None:
        self.nodes = self.cluster(count)
        self.nodes.start()
        for who in ("ann", "bob"):
            self.by(who, "register", who)

    def send(self, content: bytes, name: str = "a.bin") -> str:
        (self.folder / name).write_bytes(content)
        self.by("ann", "send", "bob", "--file", name)
        (self.folder / name).unlink()
        return self.newest()

    def newest(self) -> str:
        return str(self.rows("bob", "files", "--limit", 1)[0]["details"]["files"][0]["id"])

    def get(self, file: str, node: int = 1, verb: str = "GET", **headers: str) -> Any:
        return self.nodes.request(node, verb, f"/files/{file}", None, {"Authorization": f"Bearer {self.token('bob')}"} | headers)

    def blobs(self, node: int) -> dict[str, Path]:
        return {path.name: path for path in self.nodes.folder.glob(f"n{node}/blobs/??/*") if path.name != "incoming"}

    def all_keep(self, hashes: set[str]) -> None:
        for node in self.nodes.running:
            wait_until(lambda: set(self.blobs(node)) == hashes, f"node {node} has these blobs, and no others")

    def shell(self, line: str, code: int = 0) -> str:
        people = "".join(f'{who}() {{ {shlex.join(self.as_person(who))} "$@"; }}; ' for who in ("ann", "bob"))
        return self.command("bash", "-c", people + line, code=code)

    def begin_sending(self, name: str) -> subprocess.Popen[bytes]:
        sender = self.enterContext(subprocess.Popen([*self.as_person("ann"), "send", "bob", "--file", name], cwd=self.folder,
                                                    env=os.environ | {"XDG_CONFIG_HOME": str(self.folder)}, stdout=subprocess.DEVNULL))
        self.addCleanup(sender.kill)
        return sender

    def test_the_commands(self) -> None:
        self.move_in(1)
        file = self.send(b"x" * 1_500, ".Über\x1b sicht.txt")
        self.assertIn(f"(file {file}, 1.5 KB): .Über_ sicht.txt", self.by("bob", "inbox"))
        self.assertEqual(self.by("bob", "get", file), "saved _Über_ sicht.txt (1.5 KB)\n")
        self.assertIn("already exists", self.by("bob", "get", file, code=2))
        self.assertEqual((self.folder / self.rows("bob", "get", self.send(b"", "e" * 255))[0]["path"]).read_bytes(), b"")
        self.shell("ann room create general && bob join general")
        once = f"seq 200000 | ann send '#general' --request-id {request_id()} --file - --file <(echo two) both"
        self.assertEqual(self.shell(once), self.shell(once))
        self.assertEqual(len(self.by("bob", "files", "#general").splitlines()), 2)
        self.shell(f"bob get {self.newest()} -o - | cmp - <(seq 200000)")
        self.shell("echo GIF89a >face && ann me --picture face && ann room picture general - <face && echo '<svg/>' >a.png")
        self.assertEqual(self.by("bob", "get", self.rows("bob", "rooms")[0]["pictureId"], "-o", "-"), "GIF89a\n")
        before = self.by("ann", "files", "--mine")
        self.assertIn("file: 1.5 MB", self.parley("admin", "limits", "--data", "n1", "--file", " 1.5 mb", "--account", "2MiB"))
        self.assertIn("file     1.5 MB\naccount  2.1 MB", self.parley("admin", "limits", "--data", "n1"))
        for line, code, words in (
                ("ann send bob --file nothing", 2, "No such file"), ("ann send bob --file .", 2, "folder"), ("ann send bob", 2, "TEXT is required"),
                ("ann send cy --file a.png", 1, "cy: "), ("ann send bob --file - -", 2, "only once"), ("yes | ann send bob --file -", 1, "1.5 MB"),
                ("seq 200000 | ann send bob --file a.png --file -", 1, "your storage limit"), ("ann me --picture a.png", 1, "PNG"),
                ("ann send bob --file a.png face", 2, "before each"), ("bob search stdin", 0, "both"),
                ("bob admin limits --file 1", 1, "admin"), ("ann admin limits --file 2GB", 1, "1 GiB"), ("ann admin limits --file -1", 2, "not a size"),
                (f"bob delete-file {file}", 1, "file was not found"), ("ann send bob try --file a.png 2>&1", 0, "no file was sent")):
            self.assertIn(words, self.shell(line, code), line)
        self.assertEqual(self.by("ann", "files", "--mine"), before)

    def test_a_retry_hears_of_its_message_whatever_came_since(self) -> None:
        self.move_in(1)
        once = f"echo text | ann send bob --request-id {request_id()} --file -"
        sent = self.shell(once)
        self.by("ann", "delete-file", self.newest())
        self.by("ann", "admin", "limits", "--file", "1")
        self.assertEqual(self.shell(once), sent)

    def test_an_export_takes_files_along(self) -> None:
        self.move_in(1)
        self.by("ann", "delete-file", self.send(b"deleted"))
        self.send(b"lost" * 99)
        flip(self.blobs(1)[hashes_of(b"lost" * 99).pop()])
        file = self.send(content := random.randbytes(CHUNK + 1), '."<ä>#.bin')
        self.assertIn("lacks some files", self.by("bob", "export", "out", "--files", code=1))
        self.assertTrue((self.folder / f'out/files/{file}/_"<ä>#.bin').read_bytes() == content)
        self.assertRegex((self.folder / "out/messages.html").read_text(),
                         f'file deleted.*\n.*file lost.*\n.*href="files/{file}/_%22%3C%C3%A4%3E%23.bin" dir="auto">."&lt;ä&gt;#.bin</a>')

    def test_gets_side_by_side_overwrite_nothing(self) -> None:
        self.move_in(1)
        files = " ".join(self.send(random.randbytes(20 * CHUNK)) for _ in range(4))
        self.assertEqual(self.shell(f"for file in {files}; do bob get $file & done; wait").count("saved"), 1)

    def test_a_browser_runs_nothing_of_a_file(self) -> None:
        self.move_in(1)
        for name, shown_as in (("a.html", ""), ("a.svg", ""), ("a.exe", ""), ("a.pdf", "application/pdf"), ("a.csv", "text/plain; charset=utf-8")):
            headers = self.get(self.send(b"<script>", name))[1]
            self.assertEqual(headers["Content-Type"], shown_as or "application/octet-stream")
            self.assertEqual(headers.get_content_disposition(), "inline" if shown_as else "attachment")
            self.assertEqual((headers["X-Content-Type-Options"], headers["Content-Security-Policy"][:8]), ("nosniff", "sandbox;"))
        other, content = self.newest(), random.randbytes(3 * CHUNK)
        file = self.send(content, 'ä "b".png')
        headers = self.get(f"{file}?download", verb="HEAD")[1]
        self.assertEqual(headers["Content-Disposition"], """attachment; filename="__ _b_.png"; filename*=UTF-8''%C3%A4%20%22b%22.png""")
        self.assertEqual(int(headers["Content-Length"]), len(content))
        self.assertEqual(self.get(file, Range=f"bytes={CHUNK - 2}-{CHUNK + 1}")[::2], (206, content[CHUNK - 2:CHUNK + 2]))
        self.assertEqual(self.get(file, Range=f"bytes={3 * CHUNK}-")[0], 416)
        path = "/" + self.nodes.call("FileService/GetFile", self.token("bob"), fileId=file)["path"]
        self.command("curl", "-fsSo", "got", "--noproxy", "*", "--http2-prior-knowledge", f"http://127.0.0.1:{self.nodes.http[1]}{path}")
        self.assertTrue((self.folder / "got").read_bytes() == content)
        self.by("cy", "register", "cy")
        self.assertEqual(self.get(file, Authorization=f"Bearer {self.token('cy')}")[0], 404)
        for wrong in (path.replace(f"/{file}/", f"/{other}/"), path.split("?")[0]):
            self.assertEqual(self.nodes.request(1, "GET", wrong)[0], 401)
        self.by("bob", "logout")
        self.assertEqual(self.nodes.request(1, "GET", path)[0], 401)

    def test_200_mb_go_on_through_a_killed_node_and_a_killed_leader(self) -> None:
        self.move_in(5)
        self.by("ann", "admin", "limits", "--file", "200MB")
        content = random.randbytes(200_000_000)
        (self.folder / "large").write_bytes(content)
        sender = self.begin_sending("large")

        def received_bytes(node: int) -> float:
            return float(self.nodes.request(node, "GET", "/metrics")[2].split(b"\nparley_http_received_bytes_total ")[1].split()[0])

        def leader() -> int:
            told = patiently(lambda: self.nodes.call("ClusterService/GetStatus", self.token("ann"), min(self.nodes.running)))["leaderId"]
            return told if told in self.nodes.running else 0
        for chunks, victim in ((100, lambda: max(self.nodes.running, key=received_bytes)), (300, leader)):
            wait_until(lambda: max(len(self.blobs(node)) for node in self.nodes.running) > chunks, "the upload goes on")
            self.assertLess(memory_mib(sender.pid), 100)
            end(self.nodes, wait_until(victim, "a node to kill"), kill=True)
        self.assertEqual(sender.wait(PATIENCE_S), 0)
        self.assertEqual((len(self.rows("bob", "inbox")), len(self.rows("ann", "files", "--mine"))), (1, 1))
        for node in set(self.nodes.ids) - set(self.nodes.running):
            begin(self.nodes, node)
        self.all_keep(hashes_of(content))
        for node, process in self.nodes.running.items():
            self.assertTrue(self.get(self.newest(), node)[2] == content)
            self.assertLess(memory_mib(process.pid), 180)

    def test_any_two_of_five_die_right_after_sent(self) -> None:
        self.move_in(5)
        for pair in itertools.combinations(self.nodes.ids, 2):
            (self.folder / "a").write_bytes(content := random.randbytes(4 * CHUNK + 1))
            self.by("ann", "send", "bob", "--file", "a")
            for node in pair:
                end(self.nodes, node, kill=True)
            file = self.newest()
            for node in self.nodes.running:
                wait_until(lambda: self.get(file, node)[2] == content, f"node {node} gives it without {pair}", 30)
            for node in pair:
                begin(self.nodes, node)

    def test_what_a_disk_loses_comes_back_and_what_is_deleted_goes(self) -> None:
        self.move_in()
        content = random.randbytes(3 * CHUNK)
        whole, part = self.send(content), self.send(content[:CHUNK])
        end(self.nodes, 3, kill=True)
        shutil.rmtree(self.folder / "n3")
        begin(self.nodes, 3)
        self.all_keep(hashes_of(content))
        last = hashes_of(content[-CHUNK:]).pop()
        flip(self.blobs(1)[last])
        self.assertTrue(self.get(whole)[2] == content)
        flip(self.blobs(2)[last])
        self.assertRegex(self.parley("cluster", "verify", "--data", "n1"), r"1 +3  complete\n +2 +3  complete; 1 repaired")
        self.assertTrue(self.blobs(2)[last].read_bytes() == content[-CHUNK:])
        for node in self.nodes.ids:
            flip(self.blobs(node)[last])
        self.assertRegex(self.parley("cluster", "verify", "--data", "n1", code=1),
                         f"(?s)1 MISSING.*No node has an intact copy[^\n]*\n  file {whole} of ann: a.bin\n(?! )")
        self.assertIn("is missing about 1 file chunks", self.parley("cluster", "doctor", "--data", "n1", code=1))
        self.assertIn("1 of their 3 chunks missing", self.parley("cluster", "backup", "b", "--data", "n1", code=1))
        self.assertIn("No node has a good copy", self.by("bob", "get", whole, code=1))
        self.assertEqual(list(self.folder.glob("a.bin*")), [])
        again = self.send(content[-CHUNK:])
        self.assertTrue(self.get(whole)[2] == content, "the same bytes heal it")
        self.by("ann", "delete-file", again)
        self.by("ann", "delete-file", whole)
        self.all_keep(hashes_of(content[:CHUNK]))
        self.assertEqual((self.get(whole)[0], self.get(part)[0]), (404, 200))

    def test_verify_ends_where_a_disk_hangs(self) -> None:
        self.move_in()
        self.send(b"text")
        self.all_keep(hashes_of(b"text"))
        blob, = self.blobs(2).values()
        self.addCleanup(signal.signal, signal.SIGIO, signal.signal(signal.SIGIO, signal.SIG_IGN))
        held = self.enterContext(blob.open())

        def is_leased() -> bool:
            """Then whoever opens it waits."""
            with contextlib.suppress(BlockingIOError):
                return fcntl.fcntl(held, fcntl.F_SETLEASE, fcntl.F_WRLCK) == 0
            return False
        wait_until(is_leased, "the node has closed it")
        self.assertIn("node 2 has stopped making progress", self.parley("--timeout", 2, "cluster", "verify", "--data", "n1", code=3))

    def test_a_backup_has_also_what_its_node_lacks(self) -> None:
        self.move_in()
        file = self.send(content := random.randbytes(5 * CHUNK + 7))
        self.all_keep(hashes_of(content))
        shutil.rmtree(self.folder / "n1/blobs", ignore_errors=True)
        self.assertIn("1.3 MB of files", self.parley("cluster", "backup", "b", "--data", "n1"))
        self.nodes.stop(signal.SIGKILL)
        self.nodes = self.cluster(1, "new")
        flip(self.folder / "b")
        self.assertIn("damaged", self.command(BUILD / "parleyd", "--data", "new/n1", "--restore", "b", code=1))
        self.assertEqual(self.blobs(1), {})
        flip(self.folder / "b")
        self.command(BUILD / "parleyd", "--data", "new/n1", "--restore", "b")
        self.nodes.start()
        begin(self.nodes, 2)
        self.all_keep(hashes_of(content))
        self.assertTrue(self.get(file, 2)[2] == content)

    @unittest.skipUnless(os.geteuid() == 0, "mounts a small disk")
    def test_a_full_disk_refuses_uploads_and_nothing_else(self) -> None:
        (self.folder / "n1").mkdir()
        self.command("mount", "-t", "tmpfs", "-o", "size=256m,mode=0700", "tmpfs", "n1")
        self.addCleanup(self.command, "umount", "-l", "n1")
        self.move_in(1)
        file = self.send(b"early")
        self.by("ann", "admin", "limits", "--file", "1GB")
        self.assertIn("no disk space", self.shell(f"head -c 130M /dev/urandom | ann send bob --request-id {request_id()} --file -", 1))
        self.assertIn("no disk space", self.shell("echo late | ann send bob --file -", 1))
        self.by("ann", "send", "bob", "still here")
        self.assertEqual((self.get(file)[2], self.nodes.is_ready(1)), (b"early", True))
        wait_until(lambda: "no free space for more files" in self.command(
            "sh", "-c", f"! {BUILD}/parley cluster doctor --data n1", code=None), "doctor reports the full disk")
        self.by("ann", "delete-file", self.rows("ann", "files", "--mine")[0]["id"])
        self.all_keep(hashes_of(b"early"))
        self.send(b"late")


if __name__ == "__main__":
    unittest.main()
