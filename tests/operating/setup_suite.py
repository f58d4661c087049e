#!/usr/bin/env python3
"""Tests `parley setup` and `parley cluster invite` without systemd. Each machine is a folder with its own loopback ports.

manual_soak.py runs the same commands on machines with systemd and an ACME server.
"""
import contextlib
import json
import os
import pty
import re
import select
import signal
import socket
import ssl
import struct
import subprocess
import tomllib
import unittest
import urllib.error
import urllib.request
from pathlib import Path
from unittest import mock

from fixtures import BUILD, PASSWORD, ROOT, TIMEOUT_S, ProgramTest, free_port, request_id, wait_until

WHITE_ON_BLACK = "\x1b[38;5;231;48;5;16m"


class Host:
    """The folder and the ports of one machine. It starts with the package's settings and an edit by the operator."""

    def __init__(self, folder):
        folder.mkdir()
        self.folder, self.config, self.data = folder, folder / "parleyd.toml", folder / "data"
        self.http, self.client, self.peer = free_port(), free_port(), free_port()
        packaged = (ROOT / "packaging/parleyd.toml").read_text().replace("/var/lib/parley", str(self.data))
        self.config.write_text(packaged + "priority = 7  # my edit\n")
        self.flags = ["--config", self.config, "--address", "127.0.0.1", "--http-port", self.http, "--client-port", self.client,
                      "--peer-port", self.peer]
        self.domain = ["--domain", f"localhost:{self.http}"]

    def settings(self):
        return tomllib.loads(self.config.read_text())

    def files(self):
        """Returns the contents of all files except the log, and the names of all folders."""
        return {path: path.is_file() and path.read_bytes() for path in self.folder.rglob("*") if path.name != "parleyd.log"}

    def pid(self):
        """Returns the id of the node's process, or None if the node is not running."""
        with socket.socket(socket.AF_UNIX) as admin:
            if admin.connect_ex(str(self.data / "admin.sock")) != 0:
                return None
            return struct.unpack("3i", admin.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12))[0]

    def kill(self):
        with contextlib.suppress(ProcessLookupError):
            if pid := self.pid():
                process = os.pidfd_open(pid)
                signal.pidfd_send_signal(process, signal.SIGKILL)
                select.select([process], [], [], TIMEOUT_S)
                os.close(process)

    def call(self, method, **fields):
        trust = ssl.create_default_context(cafile=self.folder / "tls/authority.crt")
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=trust))
        request = urllib.request.Request(f"https://localhost:{self.http}/parley.v1.AccountService/{method}", json.dumps(fields).encode(),
                                         {"Content-Type": "application/json"})
        try:
            with opener.open(request, timeout=TIMEOUT_S) as response:
                return json.load(response)
        except urllib.error.HTTPError as error:
            with error:
                return json.load(error)

    def register(self, name, link=""):
        return self.call("CreateAccount", name=name, password=PASSWORD, requestId=request_id(), invitation=link.split("/")[-1])


def expired(code):
    """Returns the code of a join line with its expiry moved to 1970, and a matching CRC-32C."""
    data = bytearray.fromhex(code.removeprefix("join1x"))
    data[38:42] = bytes(4)
    checksum = 0xFFFFFFFF
    for byte in data[2:-4]:
        checksum ^= byte
        for _ in range(8):
            checksum = checksum >> 1 ^ (0x82F63B78 if checksum & 1 else 0)
    return "join1x" + (data[:-4] + struct.pack("<I", checksum ^ 0xFFFFFFFF)).hex()


class Setup(ProgramTest):
    def setUp(self):
        super().setUp()
        self.enterContext(mock.patch.dict(os.environ, {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
                                          | {"PARLEYD_CONFIG": str(self.folder / "first/parleyd.toml")}, clear=True))
        self.first = self.host("first")

    def host(self, name):
        host = Host(self.folder / name)
        self.addCleanup(host.kill)
        return host

    def set_up(self, host, *arguments):
        return json.loads(self.parley("--json", "setup", *host.flags, *arguments))

    def refused(self, host, *arguments, code=1):
        """Expects that the command fails without changing a file, and returns its output."""
        before = host.files()
        output = self.parley("setup", *host.flags, *arguments, code=code)
        self.assertEqual(host.files(), before)
        self.assertIsNone(host.pid())
        return output

    def invite(self):
        return json.loads(self.parley("--json", "cluster", "invite"))["join"]

    def run_on_terminal(self, answers, *arguments):
        """Runs `parley setup` on a terminal on which `answers` has been typed, and returns what the terminal shows."""
        ours, theirs = pty.openpty()
        with subprocess.Popen([str(word) for word in (BUILD / "parley", "setup", *arguments)], stdin=theirs, stdout=theirs, stderr=theirs,
                              env=os.environ | {"TERM": "xterm"}) as process:
            os.close(theirs)
            os.write(ours, answers.encode())
            shown = b""
            with contextlib.suppress(OSError):  # Reading fails once the program has closed the terminal.
                while select.select([ours], [], [], TIMEOUT_S)[0]:
                    shown += os.read(ours, 4_096)
            os.close(ours)
            self.assertEqual(process.wait(TIMEOUT_S), 0, shown)
        return shown.decode()

    def scan_qr_code(self, shown, background):
        """Draws the colored lines of a terminal into a picture with this background shade, and returns what zbarimg reads."""
        rows = [[255 * (block in light) for block in line]
                for line in re.findall(re.escape(WHITE_ON_BLACK) + "(.*?)\x1b\\[0m", shown) for light in ("█▀", "█▄")]
        margin = [background] * 5
        rows = [margin + row + margin for row in [[background] * len(rows[0])] * 5 + rows + [[background] * len(rows[0])] * 5]
        pixels = b"".join(bytes(shade for shade in row for _ in range(4)) * 4 for row in rows)
        (self.folder / "qr.pgm").write_bytes(f"P5 {4 * len(rows[0])} {4 * len(rows)} 255\n".encode() + pixels)
        return self.command("zbarimg", "--quiet", "--raw", "--nodbus", "qr.pgm").strip()

    def test_first_machine_asks_for_its_domain_and_admits_only_the_admin(self):
        host = self.first
        shown = self.run_on_terminal(f"ann@example.org\nHTTPS://LocalHost:{host.http}/\n", *host.flags)
        self.assertIn("like an e-mail address", shown)
        self.assertIn("because localhost is not a name in the public DNS", shown)
        link, = re.findall(rf"^https://localhost:{host.http}/#/invite/\S+", shown, re.MULTILINE)
        self.assertEqual([self.scan_qr_code(shown, background) for background in (0, 255)], [link, link])
        self.assertIn("priority = 7  # my edit\n", host.config.read_text())
        self.assertEqual(host.register("eve").get("code"), "permission_denied")
        pid, settings = host.pid(), host.config.read_text()
        again = self.set_up(host, *host.domain)
        self.assertEqual((again["changed"], host.pid(), host.config.read_text()), (False, pid, settings))
        self.assertIn("token", host.register("ann", link))
        host.kill()
        self.assertEqual(self.set_up(host)["adminLink"], "")
        # The operator's commands find the node without --data, but not when a server is named.
        self.assertRegex(self.parley("admin", "people"), r"ann .*admin")
        self.assertIn("leader", self.parley("cluster", "status"))
        self.assertIn("majority", self.parley("cluster", "doctor", code=None))
        self.assertIn("not logged in", self.parley("--servers", f"127.0.0.1:{host.client}", "admin", "invite", code=1))
        self.assertIn("not logged in", self.parley("sessions", code=1))

    def test_registration_is_closed_before_the_node_first_serves_its_port(self):
        host = self.first
        os.mkfifo(self.folder / "log")
        # The command cannot start the node until this test opens the log, so the test can start the node first.
        with subprocess.Popen([str(word) for word in (BUILD / "parley", "setup", *host.flags, *host.domain, "--log", self.folder / "log")],
                              stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as process:
            next(line for line in process.stderr if "Starting the node" in line)
            with subprocess.Popen([BUILD / "parleyd", "--config", host.config], stderr=subprocess.DEVNULL) as node:
                try:
                    wait_until(host.pid, "the node runs")
                    registration = self.parley("admin", "registration")
                finally:
                    node.kill()
                    node.wait()
                    self.addCleanup(os.close, os.open(self.folder / "log", os.O_RDWR))
            process.stderr.read()
        self.assertEqual((process.returncode, registration), (0, self.parley("admin", "registration")))
        self.assertIn("invitation", registration)

    def test_failures_leave_the_machine_as_it_was(self):
        host = self.first
        self.assertIn("--domain", self.refused(host, code=2))
        with socket.create_server(("127.0.0.1", host.peer)):
            self.assertIn(f"another program uses port {host.peer}", self.refused(host, *host.domain))
        self.assertIn("backup-every", self.refused(host, *host.domain, "--backup-every", "sometimes"))
        self.assertIn("as it was before", self.refused(host, *host.domain, "--encrypt-backups", "--log", "missing/log"))
        self.assertIn("does not exist", self.refused(host, *host.domain, "--restore", "missing", "--real"))
        self.assertIn("does not belong to a Parley node", self.refused(host, *host.domain, "--data", host.folder))
        host.config.write_text("data = \n")
        self.assertIn("line 1", self.refused(host, *host.domain))

    def test_interrupted_command_is_undone_or_finished_by_the_next_run(self):
        for number, (step, stop) in enumerate([("Creating the chat", signal.SIGINT), ("Starting the node", signal.SIGINT),
                                               ("Creating the chat", signal.SIGKILL)]):
            host = self.host(f"interrupted{number}")
            before = host.files()
            with subprocess.Popen([str(word) for word in (BUILD / "parley", "setup", *host.flags, *host.domain)], stdout=subprocess.DEVNULL,
                                  stderr=subprocess.PIPE, text=True, env=os.environ | {"TMPDIR": str(self.folder)},
                                  preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL)) as process:
                next(line for line in process.stderr if step in line)
                process.send_signal(stop)
                rest = process.stderr.read()
            # On a busy machine the signal may arrive only after the node has started.
            if stop == signal.SIGINT and not host.pid():
                self.assertIn("as it was before", rest)
                self.assertEqual((process.returncode, host.files()), (-signal.SIGINT, before))
            self.assertTrue(self.set_up(host, *host.domain)["adminLink"])
            self.assertEqual(host.register("eve").get("code"), "permission_denied")
            host.kill()

    def test_machines_join_with_one_pasted_line_each(self):
        self.assertIn("not set up", self.parley("cluster", "invite", code=1))
        link = self.set_up(self.first, *self.first.domain, "--encrypt-backups", "--backup-every", "6h")["adminLink"]
        second, third = self.host("second"), self.host("third")
        line = self.parley("cluster", "invite").strip()
        self.assertIn("cut off", self.refused(second, "--join", line[:100], code=2))
        self.assertIn("as it was before", self.refused(second, "--join", line, "--log", "missing/log"))
        self.assertIn("until a third joins", self.parley("setup", *second.flags, "--join", *line[20:].replace("0", "0\n", 1).split()))
        self.assertFalse(self.set_up(second, "--join", line)["changed"])
        self.assertIn("used on another machine", self.refused(third, "--join", line))
        self.assertIn("has expired", self.refused(third, "--join", expired(line.split()[-1])))
        code = self.invite()
        self.assertIn("node 1 of that cluster already", self.parley("setup", "--join", code, "--start-over", code=1))
        joined = json.loads(self.command(BUILD / "parley", "--json", "setup", *third.flags, "--join", "-", stdin=f"{code[:50]}\n{code[50:]}\n"))
        self.assertEqual([joined[key] for key in ("nodeId", "members", "voter")], [3, 3, True])
        self.assertEqual([third.settings()[key] for key in ("advertise-http", "backup-every", "priority")],
                         [f"https://localhost:{self.first.http}", "6h", 7])
        key = Path(third.settings()["backup-key-file"])
        self.assertEqual((key.read_text(), key.parent, key.stat().st_mode & 0o777),
                         ((self.first.folder / "backup.key").read_text(), third.folder, 0o600))
        self.assertIn("token", third.register("ann", link))
        code = self.invite()
        self.first.kill()
        self.assertIn("cannot reach the inviting node", self.refused(self.host("fourth"), "--join", code, code=3))

    def test_restore_as_a_rehearsal_for_real_and_over_an_existing_chat(self):
        first, other = self.first, self.host("other")
        first.register("ann", self.set_up(first, *first.domain, "--encrypt-backups")["adminLink"])
        self.parley("--timeout", TIMEOUT_S, "cluster", "backups", "now")
        self.parley("cluster", "backup", "chat.backup")
        restore = [*other.domain, "--restore", first.folder / "backups"]
        self.assertIn("--rehearsal", self.refused(other, *restore, code=2))
        self.assertIn("key", self.refused(other, *restore, "--real"))
        restore += ["--backup-key-file", first.folder / "backup.key"]
        self.assertRegex(self.run_on_terminal("rehearsal\n", *other.flags, *restore), r"(?s)Reading the backup .*Restored: .*confirm-restore")
        self.assertTrue(self.set_up(other, *restore, "--rehearsal")["rehearsal"])
        first.kill()
        self.assertFalse(self.set_up(other, *restore, "--real")["changed"])
        self.assertFalse(self.set_up(other)["rehearsal"])
        self.assertIn("token", other.register("bob", self.parley("admin", "invite", "--data", other.data).strip()))

        def people():
            return [json.loads(line)["account"]["name"] for line in self.parley("--json", "admin", "people", "--data", other.data).splitlines()]
        (self.folder / "cut.backup").write_bytes((self.folder / "chat.backup").read_bytes()[:-10])
        self.assertIn("--start-over", self.parley("setup", *other.flags, "--restore", "chat.backup", "--real", code=1))
        self.assertIn("as it was before", self.parley("setup", *other.flags, "--restore", "cut.backup", "--real", "--start-over", code=1))
        self.assertEqual(people(), ["ann", "bob"])
        self.set_up(other, "--restore", "chat.backup", "--real", "--start-over")
        self.assertEqual((people(), len(list(other.data.glob("set-aside-*")))), (["ann"], 1))

    def test_unreachable_acme_server_is_reported_and_the_chat_works(self):
        acme = ["--acme", f"https://127.0.0.1:{free_port()}/dir", "--redirect-port", free_port()]
        result = self.set_up(self.first, *self.first.domain, *acme, "--wait", int(TIMEOUT_S))
        self.assertEqual((result["certificate"]["source"], result["certificate"]["pending"]), ("acme", True))
        self.assertIn("127.0.0.1", result["certificate"]["problem"])
        self.assertIn("token", self.first.register("ann", result["adminLink"]))
        self.assertEqual(self.set_up(self.first, "--no-acme")["certificate"]["source"], "private-ca")


if __name__ == "__main__":
    unittest.main()
