#!/usr/bin/env python3
"""Tests `parley-lab serve` and `parley-lab client` as programs: addresses, data folders, joining and bad input."""
import contextlib
import json
import os
import socket
import subprocess
import unittest
from pathlib import Path

from lab_cluster import LAB, TIMEOUT_S, LabTest, OpenClient, free_port, wait_until


def listening_hosts(port):
    """Returns the IPv4 addresses on which a socket listens at this port."""
    rows = [line.split() for line in Path("/proc/net/tcp").read_text().splitlines()[1:]]
    return [
        socket.inet_ntoa(bytes.fromhex(row[1][:8])[::-1])
        for row in rows
        if row[3] == "0A" and int(row[1][9:], 16) == port
    ]


class Serve(LabTest):
    def serve_error(self, cluster, *flags, server=1):
        return self.command(LAB, "serve", "--id", server, "--servers", cluster.server_list(), *flags, code=2)

    def test_listens_on_loopback_and_says_that_it_is_for_teaching(self):
        cluster = self.new_cluster()
        cluster.launch(1)
        self.assertEqual(listening_hosts(cluster.ports[1]), ["127.0.0.1"])
        self.assertRegex(cluster.log(1), "for teaching.*no encryption")

    def test_listens_elsewhere_on_request(self):
        cluster = self.new_cluster()
        cluster.launch(1, "--listen", "127.0.0.2")
        self.assertEqual(listening_hosts(cluster.ports[1]), ["127.0.0.2"])

    def test_accepts_host_names_and_a_list_without_ids(self):
        cluster = self.new_cluster("write-to-all")
        for server in (1, 2):
            cluster.launch(server, "--servers", f" localhost:{cluster.ports[1]}, localhost:{cluster.ports[2]},")
            cluster.wait_until_settled(server)
        self.assertIn("snapshot of server 1", cluster.log(2))

    def test_stops_cleanly_on_sigterm(self):
        cluster = self.new_cluster()
        cluster.start(1)
        cluster.running[1].terminate()
        self.assertEqual(cluster.running[1].wait(TIMEOUT_S), 0)

    def test_refuses_a_folder_or_port_that_is_not_its_own(self):
        cluster = self.new_cluster()
        cluster.start(1)
        data = ("--data", cluster.data_folder(1))
        self.assertIn("another process is using", self.serve_error(cluster, "--protocol", "bully", *data))
        self.assertIn("the address is in use", self.serve_error(cluster, "--protocol", "bully", "--data", "new"))
        cluster.kill(1)
        self.assertIn(
            "belongs to server 1 of bully, not to server 2 of bully",
            self.serve_error(cluster, "--protocol", "bully", *data, server=2),
        )
        self.assertIn("not to server 1 of write-to-all", self.serve_error(cluster, "--protocol", "write-to-all", *data))
        self.assertIn("contains other files", self.serve_error(cluster, "--protocol", "bully", "--data", "."))
        self.assertIn(
            "cannot create the folder", self.serve_error(cluster, "--protocol", "bully", "--data", "bully-1.log/data")
        )
        (cluster.data_folder(1) / "chat.db").write_text("This is not a database.\n" * 50)
        (cluster.data_folder(1) / "chat.db-wal").unlink()
        self.assertIn("chat.db: file is not a database", self.serve_error(cluster, "--protocol", "bully", *data))

    def test_another_protocol_or_id_gets_a_clear_error(self):
        bully = self.new_cluster("bully")
        bully.start(1)
        self.assertIn(
            "it runs the protocol bully, not write-to-all",
            self.command(
                LAB, "client", "--protocol", "write-to-all", "--servers", bully.address(1), "accounts", code=2
            ),
        )
        self.assertIn(
            "that is the address of server 1",
            self.command(
                LAB, "client", "--protocol", "bully", "--servers", f"2={bully.address(1)}", "accounts", code=2
            ),
        )
        other = self.new_cluster("write-to-all")
        other.ports = bully.ports
        other.launch(2)
        other.wait_for_log(
            2, f"cannot use server 1 at {bully.address(1)}: it runs the protocol bully, not write-to-all"
        )

    def test_the_variant_storms(self):
        cluster = self.new_cluster("bully-latest-commit")
        for server in (1, 2, 3):
            cluster.launch(server)
        wait_until(lambda: cluster.log(1).count("starts an election") >= 10, "elections trigger elections")


class Join(LabTest):
    protocol = "write-to-all"

    def test_a_new_server_receives_the_chat_and_exchanges_writes_with_all_servers(self):
        cluster = self.chat_cluster()
        self.done(cluster.ask("send", "bob", "before", user="alice"))
        cluster.ports[4] = free_port()
        join = ("--join", cluster.address(1), "--address", cluster.address(4))
        cluster.launch(4, *join)
        cluster.wait_until_settled(4)
        self.assertEqual(cluster.texts("bob", via=(4,)), ["before"])

        # The flags of server 3 do not contain the address of server 4, so server 3 must remember that address across a
        # restart.
        cluster.wait_for_log(3, "adds server 4")
        cluster.kill(3)
        cluster.start(3)
        self.done(cluster.ask("send", "bob", "through 3", user="alice", via=(3,)))
        cluster.wait_for_texts("bob", ["before", "through 3"], 1, 2, 4)

        # The new server can restart while the server that --join names is down.
        cluster.kill(1, 4)
        cluster.launch(4, *join)
        cluster.wait_until_settled(4)
        self.done(cluster.ask("send", "bob", "through 4", user="alice", via=(4,)))
        cluster.wait_for_texts("bob", ["before", "through 3", "through 4"], 2, 3, 4)

    def test_a_join_that_cannot_work_is_refused(self):
        cluster = self.new_cluster()
        bully = self.new_cluster("bully")
        cluster.start(1)
        bully.start(1)
        free = f"127.0.0.1:{free_port()}"
        for server, join, address, error in (
            (4, cluster.address(2), free, "no server answers"),
            (4, bully.address(1), free, "it runs the protocol bully"),
            (4, cluster.address(1), cluster.address(3), "two servers have the address"),
            (2, cluster.address(1), free, "already has a server 2"),
        ):
            with self.subTest(error):
                self.assertIn(
                    error,
                    self.command(
                        LAB,
                        "serve",
                        "--protocol",
                        "write-to-all",
                        "--id",
                        server,
                        "--join",
                        join,
                        "--address",
                        address,
                        code=2,
                    ),
                )


class BadConnections(LabTest):
    def connect(self, cluster, server=1):
        """Returns a file on a connection whose greeting has been read."""
        with socket.create_connection(("127.0.0.1", cluster.ports[server]), TIMEOUT_S) as connection:
            stream = connection.makefile("rwb", buffering=0)
        self.addCleanup(stream.close)
        self.assertEqual(json.loads(stream.readline())["server"], server)
        return stream

    def test_malformed_input_closes_only_its_connection(self):
        lines = {
            b"GET / HTTP/1.1\r\n": "not a JSON object",
            b"\xff\xfe\x00\n": "not a JSON object",
            b"[]\n": "not a JSON object",
            b'{"call":1}\n': 'no "type"',
            b'{"call":-1,"type":"Heartbeat"}\n': "not a whole number",
            b'{"call":1,"type":"Dance","fields":{}}\n': "unexpected type",
            b'{"call":1,"type":"Execute","fields":{"request":7}}\n': "request",
            b'{"type":"Heartbeat","fields":' + b"[" * 100_000 + b"]" * 100_000 + b"}\n": "nested too deeply",
            b"x" * (16 << 20): "longer than 16 MiB",
        }
        for protocol in ("bully", "write-to-all"):
            cluster = self.new_cluster(protocol)
            cluster.start(1)
            bystander = self.connect(cluster)
            self.connect(cluster).write(b'{"call":1,"ty')  # An unfinished line must not delay the other connections.
            for count, (line, problem) in enumerate(lines.items(), 1):
                with self.subTest(protocol=protocol, line=line[:50]):
                    stream = self.connect(cluster)
                    with contextlib.suppress(ConnectionError):
                        rest = memoryview(line)
                        while rest:
                            rest = rest[stream.write(rest) :]
                        self.assertEqual(stream.read(), b"")
                    wait_until(
                        lambda: cluster.log(1).count("closed the connection") == count, "the server logs the problem"
                    )
                    self.assertIn(problem, cluster.log(1).rpartition("closed the connection")[2])
            bystander.write(b'{"call":7,"type":"Heartbeat","fields":{}}\r\n')
            self.assertEqual(json.loads(bystander.readline())["call"], 7)

    def test_connections_beyond_the_limit_are_refused(self):
        cluster = self.new_cluster()
        cluster.launch(1)
        streams = [self.connect(cluster) for _ in range(500)]
        self.assertEqual(cluster.ask("accounts", via=(1,))["outcome"], "unavailable")
        streams.pop().close()
        cluster.wait_until_settled(1)

    def test_a_frozen_server_does_not_block_the_others(self):
        # A write-to-all server waits half of its call timeout for the frozen server before it replies. The servers get
        # a short timeout, so that the test does not wait long. The client gets the same timeout, so that it does not
        # give up before the reply arrives.
        shared_timeout = ("--call-timeout-ms", "3000")
        for protocol, server_flags, client_flags in (
            ("bully", (), ()),
            ("write-to-all", shared_timeout, shared_timeout),
        ):
            with self.subTest(protocol):
                cluster = self.chat_cluster(protocol, server_flags)
                # This client has open connections when the server freezes.
                client = self.enterContext(OpenClient([*cluster.client_command(timeout=client_flags), "--json"]))
                for _ in range(3):
                    wait_until(lambda: client.run("login alice alice-secret")["outcome"] == "done", "a login")
                cluster.freeze(1)
                wait_until(lambda: client.run("send bob Hello")["outcome"] == "done", "a send")
                # A new client can connect to the frozen server, but receives no greeting from it. The client must still
                # complete a read through another server.
                with OpenClient([*cluster.client_command(timeout=client_flags), "--json"]) as new_client:
                    wait_until(lambda: new_client.run("accounts")["outcome"] == "done", "a read")
                wait_until(lambda: "Hello" in cluster.texts("bob", via=(3,)), "server 3 has the message")
                cluster.thaw(1)
                cluster.wait_until_settled(1)

    def test_the_write_to_all_client_repeats_only_a_write_that_was_not_delivered(self):
        cluster = self.new_cluster("write-to-all")
        cluster.start(2)
        greeting = json.dumps({"protocol": "write-to-all", "server": 1, "servers": cluster.server_list()}) + "\n"
        # The test acts as server 1. In the first case, it closes the connection after reading the client's write. In
        # the second case, it closes the connection before sending a greeting.
        for receives_write, outcome, accounts in ((True, "unknown", []), (False, "done", ["alice"])):
            with self.subTest(outcome), socket.create_server(("127.0.0.1", cluster.ports[1])) as listener:
                listener.settimeout(TIMEOUT_S)
                command = [*cluster.client_command(1, 2), "--json", "create-account", "alice", "secret"]
                with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as client:
                    with listener.accept()[0] as connection, connection.makefile("rb") as lines:
                        if receives_write:
                            connection.sendall(greeting.encode())
                            self.assertTrue(any(b"Execute" in line for line in lines))
                    self.assertEqual(json.loads(client.communicate(timeout=TIMEOUT_S)[0])["outcome"], outcome)
                self.assertEqual(cluster.ask("accounts", via=(2,))["accounts"], accounts)

    def test_a_client_reports_a_program_that_is_not_a_server(self):
        greeting = b'{"protocol":"bully","server":1,"servers":"1=127.0.0.1:%d"}\n' % free_port()
        for reply, problem in (
            (b"220 mail ready\r\n", "not a server of the lab"),
            (greeting.replace(b'"server":1', b'"server":%d' % (2**32 + 1)) + b"?\n", "not a server of the lab"),
            (greeting + b"?\n", "its reply is malformed"),
        ):
            with self.subTest(reply), socket.create_server(("127.0.0.1", 0)) as listener:
                listener.settimeout(TIMEOUT_S)
                command = [
                    LAB,
                    "client",
                    "--protocol",
                    "bully",
                    "--servers",
                    f"127.0.0.1:{listener.getsockname()[1]}",
                    "--call-timeout-ms",
                    "20000",
                    "accounts",
                ]
                with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as client, listener.accept()[
                    0
                ] as connection:
                    connection.sendall(reply)
                    self.assertIn(problem, client.communicate(timeout=TIMEOUT_S)[1])
                    self.assertEqual(client.returncode, 2)


class Client(LabTest):
    protocol = "write-to-all"

    def one_server(self):
        """Returns the command line of a client for a running server."""
        cluster = self.new_cluster()
        cluster.start(1)
        return cluster.client_command(1)

    def test_reads_commands_as_people_save_them(self):
        script = (
            "\ufeffcreate-account bob two words\r\n\r\n# A comment\r\n  create-account\talice secret \r\n"
            'send bob It\'s  "fine" --json\r\nlogin bob two words\r\nmark-read 1\r\nmessages\r\naccounts z*\r\n'
            "delete-message 1\r\ndelete-account"
        )
        self.assertEqual(
            self.command(*self.one_server(), stdin=script).splitlines(),
            [
                "Created the account bob.",
                "Created the account alice.",
                "Sent message 1.",
                "Logged in as bob.",
                "Marked message 1 as read.",
                '1  read    alice to bob: It\'s  "fine" --json',
                "No account matches.",
                "Deleted message 1.",
                "Deleted the account bob.",
            ],
        )

    def test_continues_after_a_failed_line_and_exits_with_its_code(self):
        script = (
            f"login nobody secret\nmesages\nmessages\nlogin alice\n{'x' * 9000}\n"
            "create-account alice secret\nquit\naccounts\n"
        )
        output = self.command(*self.one_server(), "--json", stdin=script, code=1)
        results = [json.loads(line) for line in output.splitlines()]
        self.assertEqual(
            [result["outcome"] for result in results], ["refused", "usage", "usage", "usage", "usage", "done"]
        )
        for result, error in zip(
            results, ("no account", "did you mean messages?", "needs an account", "login NAME PASSWORD", "longer than")
        ):
            self.assertIn(error, result["error"])

    def test_prompts_on_a_terminal(self):
        terminal, clients_end = os.openpty()
        self.addCleanup(os.close, terminal)
        self.addCleanup(os.close, clients_end)
        os.write(terminal, b"help\naccounts\n\x04")
        done = subprocess.run(
            self.one_server(), stdin=clients_end, capture_output=True, text=True, timeout=TIMEOUT_S, check=True
        )
        self.assertRegex(done.stderr, r"(?s)^Type help.*> .*send RECIPIENT TEXT.*> > $")
        self.assertEqual(done.stdout, "No account matches.\n")

    def test_escapes_other_peoples_text(self):
        client = [*self.one_server(), "--user", "alice", "--password", "secret"]
        text = "\x1b[2Jred\nforged line\x7f\x9b\u202e é"
        self.command(*client, "create-account", "alice", "secret")
        self.command(*client, "send", "alice", text)
        self.assertEqual(
            self.command(*client, "messages"),
            "1  unread  alice to alice: \\x1b[2Jred\\nforged line\\x7f\\x9b\\u{202e} é\n",
        )
        printed = self.command(*client, "--json", "messages")
        self.assertRegex(printed, r"^[ -~]*\n$")
        self.assertEqual(json.loads(printed)["messages"][0]["text"], text)
        self.assertIn("must be UTF-8", self.command(*client, "send", "alice", os.fsdecode(b"caf\xe9"), code=1))

    def test_keeps_its_turn_and_sends_heartbeats_between_commands(self):
        # The servers are not connected to each other, and each has a different account. A list of accounts therefore
        # shows which server has sent it.
        cluster = self.new_cluster()
        for server in (1, 2, 3):
            cluster.launch(server, "--servers", cluster.server_list(server))
            self.done(cluster.ask("create-account", f"on{server}", "secret", via=(server,)))
        with (self.folder / "notes").open("w") as notes:
            client = self.enterContext(OpenClient([*cluster.client_command(), "--json", "--verbose"], stderr=notes))
        self.assertEqual([client.run("accounts")["accounts"] for _ in range(4)], [["on1"], ["on2"], ["on3"], ["on1"]])
        cluster.kill(2)
        wait_until(lambda: "the client skips server 2" in (self.folder / "notes").read_text(), "a missed heartbeat")
        self.assertEqual(client.run("accounts")["accounts"], ["on3"])
        cluster.launch(2, "--servers", cluster.server_list(2))
        wait_until(lambda: client.run("accounts")["accounts"] == ["on2"], "the client uses server 2 again")


if __name__ == "__main__":
    unittest.main()
