#!/usr/bin/env python3
"""Tests `parley setup` and `parley cluster invite` without systemd.

Each machine is a folder with its own loopback ports.

manual_soak.py runs the same commands on machines with systemd and an ACME server.
"""
import contextlib
import json
import os
import pty
import re
import select
import shutil
import signal
import socket
import ssl
import struct
import subprocess
import tempfile
import tomllib
import unittest
import urllib.error
import urllib.request
from pathlib import Path
from unittest import mock

from fixtures import BUILD, PASSWORD, ROOT, TIMEOUT_S, ProgramTest, free_port, request_id, wait_until

WHITE_ON_BLACK = "\x1b[38;5;231;48;5;16m"


class Host:
    """The folder and the ports of one machine. Its parleyd.toml is the packaged file plus one line, which stands for an
    edit by the operator.
    """

    def __init__(self, folder):
        folder.mkdir()
        self.folder = folder
        self.config = folder / "parleyd.toml"
        self.data = folder / "data"
        self.http = free_port()
        self.client = free_port()
        self.peer = free_port()
        packaged = (ROOT / "packaging/parleyd.toml").read_text().replace("/var/lib/parley", str(self.data))
        self.config.write_text(packaged + "priority = 7  # my edit\n")
        self.flags = [
            "--config",
            self.config,
            "--address",
            "127.0.0.1",
            "--http-port",
            self.http,
            "--client-port",
            self.client,
            "--peer-port",
            self.peer,
        ]
        self.domain = ["--domain", f"localhost:{self.http}"]

    def settings(self):
        return tomllib.loads(self.config.read_text())

    def files(self):
        """Returns the contents of all files except parleyd.log, and the names of all folders."""
        return {
            path: path.is_file() and path.read_bytes() for path in self.folder.rglob("*") if path.name != "parleyd.log"
        }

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

    def call(self, method, service="AccountService", token=None, **fields):
        trust = ssl.create_default_context(cafile=self.folder / "tls/authority.crt")
        opener = urllib.request.build_opener(
            urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=trust)
        )
        request = urllib.request.Request(
            f"https://localhost:{self.http}/parley.v1.{service}/{method}",
            json.dumps(fields).encode(),
            {"Content-Type": "application/json"} | ({"Authorization": f"Bearer {token}"} if token else {}),
        )
        try:
            with opener.open(request, timeout=TIMEOUT_S) as response:
                return json.load(response)
        except urllib.error.HTTPError as error:
            with error:
                return json.load(error)

    def register(self, name, link=""):
        return self.call(
            "CreateAccount", name=name, password=PASSWORD, requestId=request_id(), invitation=link.split("/")[-1]
        )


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
        self.enterContext(
            mock.patch.dict(
                os.environ,
                {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
                | {"PARLEYD_CONFIG": str(self.folder / "first/parleyd.toml")},
                clear=True,
            )
        )
        self.first = self.host("first")

    def host(self, name):
        host = Host(self.folder / name)
        self.addCleanup(host.kill)
        return host

    def set_up(self, host, *arguments):
        return json.loads(self.parley("--json", "setup", *host.flags, *arguments))

    def setup_messages(self, host, *arguments, program=BUILD / "parley"):
        """Expects that the command succeeds, and returns its steps and warnings."""
        done = self.run_program(program, "setup", *host.flags, *arguments)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stderr

    def refused(self, host, *arguments, code=1):
        """Expects that the command fails without changing a file, and returns its output."""
        before = host.files()
        output = self.parley("setup", *host.flags, *arguments, code=code)
        self.assertEqual(host.files(), before)
        self.assertIsNone(host.pid())
        return output

    def invite(self, *arguments):
        return json.loads(self.parley("--json", "cluster", "invite", *arguments))["join"]

    def run_on_terminal(self, answers, *arguments):
        """Runs `parley setup` on a terminal on which `answers` has been typed, and returns what the terminal shows."""
        ours, theirs = pty.openpty()
        with subprocess.Popen(
            [str(word) for word in (BUILD / "parley", "setup", *arguments)],
            stdin=theirs,
            stdout=theirs,
            stderr=theirs,
            env=os.environ | {"TERM": "xterm"},
        ) as process:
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
        """Draws the colored lines of a terminal into a picture with this background shade, and returns what
        zbarimg reads.
        """
        rows = [
            [255 * (block in light) for block in line]
            for line in re.findall(re.escape(WHITE_ON_BLACK) + "(.*?)\x1b\\[0m", shown)
            for light in ("█▀", "█▄")
        ]
        margin = [background] * 5
        rows = [
            margin + row + margin
            for row in [[background] * len(rows[0])] * 5 + rows + [[background] * len(rows[0])] * 5
        ]
        pixels = b"".join(bytes(shade for shade in row for _ in range(4)) * 4 for row in rows)
        (self.folder / "qr.pgm").write_bytes(f"P5 {4 * len(rows[0])} {4 * len(rows)} 255\n".encode() + pixels)
        return self.command("zbarimg", "--quiet", "--raw", "--nodbus", "qr.pgm").strip()

    def test_a_leftover_default_folder_makes_the_error_name_the_installed_node(self):
        (self.folder / "parley-data").mkdir()
        self.assertNotIn("installed node", self.parley("cluster", "doctor", code=2))
        (self.first.data / "log").mkdir(parents=True)
        self.assertIn(f"the installed node's is {self.first.data}", self.parley("cluster", "doctor", code=2))

    def test_first_machine_asks_for_its_domain_and_admits_only_the_admin(self):
        host = self.first
        shown = self.run_on_terminal(f"ann@example.org\nHTTPS://LocalHost:{host.http}/\n", *host.flags)
        self.assertIn("like an e-mail address", shown)
        self.assertIn("because localhost is not a name in the public DNS", shown)
        (link,) = re.findall(rf"^https://localhost:{host.http}/#/invite/\S+", shown, re.MULTILINE)
        self.assertEqual([self.scan_qr_code(shown, background) for background in (0, 255)], [link, link])
        self.assertIn("priority = 7  # my edit\n", host.config.read_text())
        self.assertEqual(host.register("eve").get("code"), "permission_denied")
        pid, settings = host.pid(), host.config.read_text()
        self.assertIn(f"To stop it, run `kill {pid}`", shown)
        self.assertIn("They stay on this machine", shown)
        again = self.set_up(host, *host.domain)
        self.assertEqual((again["changed"], host.pid(), host.config.read_text()), (False, pid, settings))
        self.assertIn("token", host.register("ann", link))
        host.kill()
        self.assertEqual(self.set_up(host)["adminLink"], "")
        # The operator's commands find the local node's admin socket without --data. With --servers, they act as an
        # ordinary client instead, and need a login.
        self.assertRegex(self.parley("admin", "people"), r"ann .*admin")
        self.assertIn("leader", self.parley("cluster", "status"))
        self.assertIn("majority", self.parley("cluster", "doctor", code=None))
        with mock.patch.dict(os.environ, PARLEYD_CONFIG="missing.toml"):
            self.assertIn("majority", self.parley("cluster", "doctor", "--config", host.config, code=None))
        self.assertIn("missing.toml", self.parley("cluster", "doctor", "--config", "missing.toml", code=2))
        self.assertIn("not logged in", self.parley("--servers", f"127.0.0.1:{host.client}", "admin", "invite", code=1))
        self.assertIn("not logged in", self.parley("sessions", code=1))

    def test_registration_is_closed_before_the_node_first_serves_its_port(self):
        host = self.first
        os.mkfifo(self.folder / "log")
        # `parley setup` opens the `--log` file just before it starts the node. That file is a FIFO here, so the command
        # blocks at that point until this test opens the FIFO too. Meanwhile the test starts the node itself, and checks
        # that registration is closed already.
        with subprocess.Popen(
            [
                str(word)
                for word in (BUILD / "parley", "setup", *host.flags, *host.domain, "--log", self.folder / "log")
            ],
            stdout=subprocess.DEVNULL,
            stderr=subprocess.PIPE,
            text=True,
        ) as process:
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
        (self.folder / "short.key").write_text("short")
        self.assertIn(
            "short.key: the key must have", self.refused(host, *host.domain, "--backup-key-file", "short.key")
        )
        self.assertIn("does not exist", self.refused(host, *host.domain, "--restore", "missing", "--real"))
        self.assertIn("does not belong to a Parley node", self.refused(host, *host.domain, "--data", host.folder))
        host.config.write_text("data = \n")
        self.assertIn("line 1", self.refused(host, *host.domain))

    def test_chat_that_has_lost_its_log_is_not_replaced_by_an_empty_one(self):
        host = self.first
        host.data.mkdir()
        (host.data / "state.db").touch()
        self.assertRegex(
            self.refused(host, *host.domain), "(?s)but its log is missing.*Correct the problem above before"
        )

    def test_start_over_clears_the_marker_files_of_a_folder_without_data(self):
        host = self.first
        (host.data / "restoring").mkdir(parents=True)
        (host.data / "removed").touch()
        self.assertIn("--start-over", self.refused(host, *host.domain))
        self.assertIn("adminLink", self.set_up(host, *host.domain, "--start-over"))

    def test_failed_start_over_moves_the_log_back_to_its_own_disk(self):
        host = self.first
        other_disk = Path(self.enterContext(tempfile.TemporaryDirectory(dir="/dev/shm")))
        host.data.mkdir()
        (host.data / "log").symlink_to(other_disk)
        host.register("ann", self.set_up(host, *host.domain)["adminLink"])
        self.parley("cluster", "backup", "chat.backup")
        # A restore refuses a data folder in which `log` exists, so the setup fails after it has set the data aside.
        self.assertIn(
            "as it was before",
            self.parley("setup", *host.flags, "--restore", "chat.backup", "--real", "--start-over", code=1),
        )
        self.assertEqual(list(host.data.glob("set-aside-*")), [])
        self.assertIn("token", host.call("LogIn", name="ann", password=PASSWORD))

    def test_node_that_crashed_while_it_switched_its_ca_is_started_again(self):
        host, other = self.first, self.host("other")
        for each in (host, other):
            self.set_up(each, *each.domain)
            each.kill()
        # The node has written the key of the new CA, but not yet its certificate.
        tls = host.folder / "tls"
        for name, source in (("previous", tls), ("next", other.folder / "tls")):
            pem = (source / "authority.crt").read_text() + (source / "authority.key").read_text()
            (tls / f"{name}-authority.pem").write_text(pem)
            (tls / f"{name}-authority.pem").chmod(0o600)
        shutil.copy(other.folder / "tls/authority.key", tls)
        self.set_up(host)
        self.assertIsNotNone(host.pid())

    def test_a_failure_names_the_changes_that_remain(self):
        host = self.first
        with subprocess.Popen(
            [
                BUILD / "parleyd",
                "--data",
                host.data,
                "--bootstrap",
                "--client",
                f"127.0.0.1:{host.client}",
                "--peer",
                f"127.0.0.1:{host.peer}",
                "--http",
                f"127.0.0.1:{host.http}",
            ],
            stderr=subprocess.DEVNULL,
        ) as node:
            try:
                wait_until(
                    lambda: "open" in self.parley("admin", "registration", code=None),
                    "the node has created an open chat",
                )
            finally:
                node.terminate()
        output = self.parley("setup", *host.flags, *host.domain, "--log", "missing/log", code=1)
        self.assertIn("as it was before, except that registration in the chat now requires an invitation.", output)

    def test_interrupted_command_is_undone_or_finished_by_the_next_run(self):
        for number, (step, stop) in enumerate(
            [
                ("Creating the chat", signal.SIGINT),
                ("Starting the node", signal.SIGINT),
                ("Creating the chat", signal.SIGKILL),
            ]
        ):
            host = self.host(f"interrupted{number}")
            before = host.files()
            with subprocess.Popen(
                [str(word) for word in (BUILD / "parley", "setup", *host.flags, *host.domain)],
                stdout=subprocess.DEVNULL,
                stderr=subprocess.PIPE,
                text=True,
                env=os.environ | {"TMPDIR": str(self.folder)},
                preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL),
            ) as process:
                next(line for line in process.stderr if step in line)
                process.send_signal(stop)
                rest = process.stderr.read()
            # After SIGINT, `parley setup` undoes its changes, unless the node has already started. On a busy machine
            # the signal may arrive that late, so check that the changes were undone only if no node is running.
            if stop == signal.SIGINT and not host.pid():
                self.assertIn("as it was before", rest)
                self.assertEqual((process.returncode, host.files()), (-signal.SIGINT, before))
            self.assertTrue(self.set_up(host, *host.domain)["adminLink"])
            self.assertEqual(host.register("eve").get("code"), "permission_denied")
            host.kill()

    def test_an_unencrypted_server_must_turn_on_tls_before_it_invites(self):
        settings = self.first.config.read_text()
        for added in ('advertise-http = "http://chat.example.org"', 'cluster = "1=127.0.0.1:7701"'):
            self.first.config.write_text(f"{settings}{added}\n")
            self.assertIn("Turn on TLS", self.parley("cluster", "invite", code=1))

    def test_machines_join_with_one_pasted_line_each(self):
        self.assertIn("not set up", self.parley("cluster", "invite", code=1))
        link = self.set_up(self.first, *self.first.domain, "--encrypt-backups", "--backup-every", "6h")["adminLink"]
        second, third = self.host("second"), self.host("third")
        line = self.parley("cluster", "invite").strip()
        self.assertIn("cut off", self.refused(second, "--join", line[:100], code=2))
        self.assertIn("as it was before", self.refused(second, "--join", line, "--log", "missing/log"))
        self.assertIn(
            "until a third joins",
            self.parley("setup", *second.flags, "--join", *line[20:].replace("0", "0\n", 1).split()),
        )
        self.assertFalse(self.set_up(second, "--join", line)["changed"])
        self.assertIn("used on another machine", self.refused(third, "--join", line))
        self.assertIn("has expired", self.refused(third, "--join", expired(line.split()[-1])))
        code = self.invite()
        self.assertIn("already node 1 of that cluster", self.parley("setup", "--join", code, "--start-over", code=1))
        joined = json.loads(
            self.command(
                BUILD / "parley", "--json", "setup", *third.flags, "--join", "-", stdin=f"{code[:50]}\n{code[50:]}\n"
            )
        )
        self.assertEqual([joined[key] for key in ("nodeId", "members", "voter")], [3, 3, True])
        self.assertEqual(
            [third.settings()[key] for key in ("advertise-http", "backup-every", "priority")],
            [f"https://localhost:{self.first.http}", "6h", 7],
        )
        key = Path(third.settings()["backup-key-file"])
        self.assertEqual(
            (key.read_text(), key.parent, key.stat().st_mode & 0o777),
            ((self.first.folder / "backup.key").read_text(), third.folder, 0o600),
        )
        self.assertIn("token", third.register("ann", link))
        code = self.invite()
        self.first.kill()
        self.assertRegex(
            self.refused(self.host("fourth"), "--join", code, code=3),
            r"cannot reach the inviting node at \S+ \(cannot connect\)",
        )

    def test_failed_join_is_reversed_only_until_the_cluster_has_reached_the_node(self):
        self.set_up(self.first, *self.first.domain)
        second, third = self.host("second"), self.host("third")
        code = self.invite()
        # The second machine advertises a port that accepts no connections, as if a firewall blocked it.
        closed = self.enterContext(socket.socket())
        closed.bind(("127.0.0.1", 0))
        second.config.write_text(
            f'http = "127.0.0.1:{second.http}"\nclient = "127.0.0.1:{second.client}"\n'
            f'peer = "127.0.0.1:{second.peer}"\nadvertise-peer = "127.0.0.1:{closed.getsockname()[1]}"\n'
        )
        before = second.files()
        output = self.parley(
            "setup", "--config", second.config, "--http-port", second.http, "--join", code, "--wait", 1, code=1
        )
        self.assertRegex(output, r"(?s)Open that port.*as it was before.*parley cluster remove 2")
        self.assertEqual((second.files(), second.pid()), (before, None))
        joined = self.set_up(second, "--join", code)
        self.assertEqual((joined["nodeId"], joined["members"]), (2, 2))

        # Interrupt the setup of a third node while it waits to be ready. There is time for that, because a third node
        # is ready only once it is a voter, two seconds after its first contact with the leader.
        code = self.invite()
        with subprocess.Popen(
            [str(word) for word in (BUILD / "parley", "setup", *third.flags, "--join", code)],
            stdout=subprocess.DEVNULL,
            stderr=subprocess.PIPE,
            text=True,
        ) as process:
            next(line for line in process.stderr if "Copying the chat" in line)
            process.terminate()
            rest = process.stderr.read()
        if process.returncode != 0:  # On a busy machine the signal may arrive only after the node is ready.
            self.assertIn("has added this machine as node 3, so nothing was reversed", rest)
        self.assertTrue(third.pid())
        self.assertTrue(self.set_up(third, "--join", code)["voter"])

    @contextlib.contextmanager
    def unfinished_ca_rotation(self, leader):
        """Adds a second node to the single node on the host `leader`, and starts a CA rotation that the second node can
        complete only after the `with` block.
        """
        second, tls = self.host("second"), leader.folder / "tls"
        self.set_up(second, "--join", self.invite("--config", leader.config))
        old_ca = (tls / "authority.crt").read_text()
        obstacle = second.folder / "tls/authority.part-1"
        # The last step of a CA rotation deletes the files `authority.part-*`. A directory with such a name makes that
        # deletion fail, so node 2 cannot finish.
        obstacle.mkdir()
        with subprocess.Popen(
            [BUILD / "parley", "cluster", "rotate-ca", "--data", leader.data],
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        ) as rotation:
            try:
                wait_until(
                    lambda: (tls / "authority.crt").read_text() != old_ca
                    and not (tls / "previous-authority.pem").exists(),
                    "node 1 has completed its steps",
                )
                yield
            finally:
                obstacle.rmdir()
            self.assertEqual(rotation.wait(TIMEOUT_S), 0)

    def test_invite_is_refused_until_every_member_has_completed_a_ca_rotation(self):
        self.set_up(self.first, *self.first.domain)
        with self.unfinished_ca_rotation(self.first):
            refusal = self.parley("cluster", "invite", code=1)
        self.assertIn("rotate-ca --wait", refusal)
        self.assertEqual(json.loads(self.parley("--json", "cluster", "invite"))["nodeId"], 3)

    def warnings_of_restore(self, backup):
        """Restores `backup` on the first host, and returns the messages of the warnings by reason."""
        done = subprocess.run(
            [
                str(word)
                for word in (
                    BUILD / "parley",
                    "--json",
                    "setup",
                    *self.first.flags,
                    *self.first.domain,
                    "--restore",
                    backup,
                    "--rehearsal",
                )
            ],
            capture_output=True,
            text=True,
            timeout=TIMEOUT_S,
            check=True,
        )
        return {
            line["warning"]["reason"]: line["warning"]["message"] for line in map(json.loads, done.stderr.splitlines())
        }

    def test_restore_warns_about_an_old_backup(self):
        warnings = self.warnings_of_restore(ROOT / "tests/released/format-1.backup")
        self.assertRegex(warnings.get("OLD_BACKUP", ""), r"this backup is \d+ (hours|days) old")
        self.assertNotIn("FILES_LACKING", warnings)

    def test_restore_warns_about_a_backup_that_lacks_files(self):
        self.command(BUILD / "parleyd", "--id", 1, "--data", "n1", "--restore", ROOT / "tests/released/format-2.backup")
        (blob,) = self.folder.glob("n1/blobs/??/*")
        blob.unlink()
        self.cluster(1).start()
        self.assertIn("chunks missing", self.parley("cluster", "backup", "incomplete", "--data", "n1", code=1))
        self.assertIn(
            "lacks 1 of its 1 file chunk,",
            self.warnings_of_restore(self.folder / "incomplete").get("FILES_LACKING", ""),
        )

    def test_replaced_key_is_kept_although_the_output_is_closed(self):
        host = self.first
        self.set_up(host, *host.domain, "--encrypt-backups")
        old_key, new_key = (host.folder / "backup.key").read_text(), "ab" * 32 + "\n"
        (self.folder / "new.key").write_text(new_key)
        reader, closed = os.pipe()
        os.close(reader)
        self.addCleanup(os.close, closed)
        subprocess.run(
            [BUILD / "parley", "setup", "--config", host.config, "--backup-key-file", self.folder / "new.key"],
            stdout=closed,
            stderr=closed,
            timeout=TIMEOUT_S,
            check=False,
        )
        self.assertEqual([file.read_text() for file in sorted(host.folder.glob("backup.key*"))], [new_key, old_key])
        self.assertTrue(host.pid())

    def test_backup_key_is_checked_against_the_backups_in_the_folder(self):
        host = self.first
        host.register("ann", self.set_up(host, *host.domain)["adminLink"])
        self.parley("--timeout", TIMEOUT_S, "cluster", "backups", "now")
        self.assertIn("holds unencrypted backups", self.parley("setup", "--encrypt-backups", code=1))
        self.assertNotIn("warning", self.setup_messages(host, "--backup-to", "share", "--encrypt-backups"))
        self.parley("--timeout", TIMEOUT_S, "cluster", "backups", "now")
        # Without its key, the host is like a second machine that mounts the same share.
        (host.folder / "backup.key").rename(self.folder / "first.key")
        host.config.write_text(re.sub(r"(?m)^backup-(key-file|to) .*\n", "", host.config.read_text()))
        self.assertRegex(
            self.setup_messages(host, "--backup-to", "share"), "warning: .*share are encrypted; .*--backup-key-file"
        )
        self.assertRegex(
            self.parley("setup", "--encrypt-backups", code=1), "encrypted with another key; .*--backup-key-file"
        )
        self.assertNotIn("warning", self.setup_messages(host, "--backup-key-file", "first.key"))

    @unittest.skipUnless(os.geteuid() == 0, "only root can give files to another user")
    def test_files_belong_to_the_owner_of_the_data_folder(self):
        host, user = self.first, 65_534
        self.folder.chmod(0o755)
        host.data.mkdir()
        os.chown(host.data, user, user)
        # Run copies of the programs, because the node runs as `user`, who may have no access to the build folder.
        parley = shutil.copy(BUILD / "parley", self.folder)
        shutil.copy(BUILD / "parleyd", self.folder)
        if (BUILD / "lib").exists():  # A sanitized build has no copy of the C++ library.
            shutil.copytree(BUILD / "lib", self.folder / "lib")
        self.assertNotIn("warning", self.setup_messages(host, *host.domain, "--encrypt-backups", program=parley))
        self.assertEqual(Path(f"/proc/{host.pid()}").stat().st_uid, user)
        owned = [host.folder / name for name in ("backup.key", "backups", "tls", "tls/authority.key", "data/log")]
        self.assertEqual(
            {path: path.stat().st_uid for path in [host.config, *owned]}, {host.config: 0} | dict.fromkeys(owned, user)
        )
        (self.folder / "private").mkdir(mode=0o700)
        self.assertIn(
            "may not enter one of the parent folders",
            self.setup_messages(host, "--backup-to", "private/new", program=parley),
        )
        self.assertRegex(self.run_program(parley, "setup", *host.flags).stdout, "Backups: +They will fail")
        host.data.chmod(0o700)
        as_third_user = ["setpriv", f"--reuid={user - 1}", f"--regid={user - 1}", "--clear-groups"]
        self.assertIn(
            f"may not access the installed node's data folder {host.data}",
            self.command(*as_third_user, parley, "cluster", "export", "export", code=2),
        )

    def test_restore_as_a_rehearsal_for_real_and_over_an_existing_chat(self):
        first, other = self.first, self.host("other")
        first.register("ann", self.set_up(first, *first.domain, "--encrypt-backups")["adminLink"])
        self.parley("--timeout", TIMEOUT_S, "cluster", "backups", "now")
        self.parley("cluster", "backup", "chat.backup")
        restore = [*other.domain, "--restore", first.folder / "backups"]
        self.assertIn("--rehearsal", self.refused(other, *restore, code=2))
        self.assertIn("--backup-key-file FILE", self.refused(other, *restore, "--real"))
        restore += ["--backup-key-file", first.folder / "backup.key"]
        shown = self.run_on_terminal("rehearsal\n", *other.flags, *restore)
        self.assertRegex(shown, r"(?s)Reading the backup .*Restored: .*confirm-restore")
        self.assertNotIn("this backup is", shown)
        self.assertTrue(self.set_up(other, *restore, "--rehearsal")["rehearsal"])
        first.kill()
        self.assertFalse(self.set_up(other, *restore, "--real")["changed"])
        self.assertFalse(self.set_up(other)["rehearsal"])
        self.assertIn("token", other.register("bob", self.parley("admin", "invite", "--data", other.data).strip()))

        def people():
            return [
                json.loads(line)["account"]["name"]
                for line in self.parley("--json", "admin", "people", "--data", other.data).splitlines()
            ]

        (self.folder / "cut.backup").write_bytes((self.folder / "chat.backup").read_bytes()[:-10])
        self.assertIn("--start-over", self.parley("setup", *other.flags, "--restore", "chat.backup", "--real", code=1))
        self.assertIn(
            "as it was before",
            self.parley("setup", *other.flags, "--restore", "cut.backup", "--real", "--start-over", code=1),
        )
        self.assertEqual(people(), ["ann", "bob"])
        self.set_up(other, "--restore", "chat.backup", "--real", "--start-over")
        self.assertEqual((people(), len(list(other.data.glob("set-aside-*")))), (["ann"], 1))

    def test_real_restore_warns_if_it_replaces_keys_that_it_cannot_decrypt(self):
        first, other = self.first, self.host("other")
        token = first.register("ann", self.set_up(first, *first.domain)["adminLink"])["token"]

        def push_key(host):
            return host.call("GetPushKey", service="PushService", token=token)["serverKey"]

        def restore(host):
            return self.setup_messages(host, *host.domain, "--restore", "chat.backup", "--real", "--start-over")

        original_key = push_key(first)
        self.parley("cluster", "backup", "chat.backup")
        # The backup contains encrypted keys, such as the push key. The first machine still has the CA with which those
        # keys were encrypted. The other machine creates a new CA.
        self.assertNotIn("could not decrypt", restore(first))
        self.assertEqual(push_key(first), original_key)
        self.assertRegex(
            restore(other), "warning: .* could not decrypt its keys .* created new ones.*--backup-key-file FILE"
        )
        self.assertRegex(self.parley("cluster", "doctor", "--data", other.data, code=None), r"(?m)^ok +push ")
        self.assertNotEqual(push_key(other), original_key)

    def test_real_restore_during_a_ca_rotation_does_not_claim_to_have_replaced_the_keys(self):
        first, other = self.first, self.host("other")
        token = first.register("ann", self.set_up(first, *first.domain)["adminLink"])["token"]
        self.assertIn("serverKey", first.call("GetPushKey", service="PushService", token=token))
        self.parley("cluster", "backup", "chat.backup")
        restore = [*other.domain, "--restore", "chat.backup"]
        self.set_up(other, *restore, "--rehearsal")
        with self.unfinished_ca_rotation(other):
            messages = self.setup_messages(other, *restore, "--real")
        self.assertIn("still cannot decrypt its keys", messages)
        self.assertNotIn("created new ones", messages)
        confirmed = self.run_program(BUILD / "parley", "cluster", "confirm-restore", "--data", other.data)
        self.assertIn("has replaced them", confirmed.stderr)

    def test_second_admin_link_comes_with_a_warning_that_the_first_is_still_valid(self):
        host = self.first
        self.assertNotIn("still valid", self.setup_messages(host, *host.domain))
        (revoke,) = re.findall(r"still valid.*`parley (admin revoke \d+ --data \S+)`", self.setup_messages(host))
        self.parley(*revoke.split())
        (revoke_second,) = re.findall(r"`parley (admin revoke \d+ --data \S+)`", self.setup_messages(host))
        self.assertNotEqual(revoke_second, revoke)

    def test_summary_says_whether_the_backups_are_encrypted(self):
        first = self.first
        self.assertIn("Automatic and not encrypted", self.parley("setup", *first.flags, *first.domain))
        other = self.host("other")
        self.assertIn("Automatic and encrypted", self.parley("setup", *other.flags, *other.domain, "--encrypt-backups"))

    def test_unreachable_acme_server_is_reported_and_the_chat_works(self):
        acme = ["--acme", f"https://127.0.0.1:{free_port()}/dir", "--redirect-port", free_port()]
        result = self.set_up(self.first, *self.first.domain, *acme, "--wait", int(TIMEOUT_S))
        self.assertEqual((result["certificate"]["source"], result["certificate"]["pending"]), ("acme", True))
        self.assertIn("127.0.0.1", result["certificate"]["problem"])
        self.assertIn("token", self.first.register("ann", result["adminLink"]))
        self.assertEqual(self.set_up(self.first, "--no-acme")["certificate"]["source"], "private-ca")


if __name__ == "__main__":
    unittest.main()
