#!/usr/bin/env python3
"""Tests TLS on real nodes: accepted and rejected connections, join tokens, an operator's certificate, and
enabling TLS.
"""
import contextlib
import json
import os
import shutil
import socket
import ssl
import struct
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest import mock

from fixtures import (
    BUILD,
    PASSWORD,
    TIMEOUT_S,
    Cluster,
    ProgramTest,
    free_port,
    inbox,
    register,
    send,
    sending_in_background,
    wait_until,
)

GREETING = b"PARLEY NODE 1\r\n"


def hello(node: int) -> bytes:
    """Builds the Hello of a node that has no data (see peer.proto)."""

    def field(number: int, content: bytes) -> bytes:
        return bytes([number << 3 | 2, len(content)]) + content

    frame = field(
        1, field(1, field(2, bytes([0x08, node, 0x11]) + b"12345678") + field(3, b"127.0.0.1:%d" % free_port()))
    )
    return GREETING + struct.pack("<IB", len(frame), 0) + frame


def exchange(port: int, request: bytes, tls: ssl.SSLContext | None) -> bytes:
    """Sends the bytes, and returns everything that is received until the connection closes."""
    received = b""
    with socket.create_connection(("127.0.0.1", port), TIMEOUT_S) as plain, contextlib.suppress(
        ssl.SSLError, ConnectionError
    ):
        with tls.wrap_socket(plain, server_hostname="127.0.0.1") if tls else plain as connection:
            connection.sendall(request)
            while more := connection.recv(65_536):
                received += more
    return received


class Tls(ProgramTest):
    def client_context(self, files: tuple[Path, Path] | None, protocol: str = "") -> ssl.SSLContext:
        """Returns a client context that trusts the cluster's CA, and presents the certificate and key in `files`, if
        any.
        """
        context = ssl.create_default_context(cafile=self.folder / "tls/authority.crt")
        if files:
            context.load_cert_chain(*files)
        if protocol:
            context.set_alpn_protocols([protocol])
        return context

    def enroll(self, cluster: Cluster, node: int) -> Path:
        code = self.parley("cluster", "code", "tls")
        self.parley("cluster", "join-tls", f"tls{node}", f"127.0.0.1:{cluster.peer[1]}", code)
        return self.folder / f"tls{node}"

    def curl_web_app(self, cluster: Cluster, *options: str) -> str:
        """Requests the web app from node 1 over HTTPS, and returns curl's output."""
        url = f"https://localhost:{cluster.http[1]}/"
        return self.command("curl", "-sS", "--noproxy", "*", "--cacert", "tls/authority.crt", *options, url)

    def test_every_protocol_is_served_through_a_failover(self) -> None:
        cluster = self.cluster(3, tls=True)
        cluster.start()
        token = register(cluster)
        bodies = [os.urandom(8_000).hex() for _ in range(120)]
        send(cluster, token, bodies[:60], node=2)
        servers = ("--servers", ",".join(f"localhost:{port}" for port in cluster.client.values()))
        self.assertIn("uses TLS: add --tls", self.parley(*servers, "login", "ann", code=3))
        self.assertIn("with --authority", self.parley(*servers, "--tls", "login", "ann", code=3))
        with mock.patch.dict(os.environ, SSL_CERT_FILE=str(self.folder / "tls/authority.crt")):
            self.assertRegex(
                self.parley(*servers, "--tls", "login", "ann", code=3), "SSL_CERT_FILE has no effect.*with --authority"
            )
        self.parley(*servers, "--authority", "tls/authority.crt", "login", "ann")
        for options, version in ((["--tlsv1.3"], "2"), (["--tls-max", "1.2"], "2"), (["--http1.1"], "1.1")):
            report = ("-o", "page", "-w", "%{http_code} %{http_version}")
            self.assertEqual(f"200 {version}", self.curl_web_app(cluster, *options, *report))
        self.assertIn("--advertise-http https://other.example", self.curl_web_app(cluster, "-H", "Host: other.example"))
        bench = json.loads(
            self.parley("--json", "--timeout", 60, "bench", "watch", "--seconds", 1, "--watchers", 8, "--warmup", 0)
        )
        self.assertGreater(bench["acknowledged_per_s"], 0)
        leader = wait_until(cluster.leader, "a leader")
        cluster.kill_node(leader)
        send(cluster, token, bodies[60:], node=leader % 3 + 1)
        self.assertCountEqual(
            [json.loads(connection)["body"] for connection in self.parley("--json", "inbox").splitlines()], bodies
        )
        cluster.start_node(leader)
        self.assertCountEqual(inbox(cluster, token, leader), bodies)
        cluster.stop()

    def test_unauthenticated_peers_are_rejected_and_logged_once(self) -> None:
        cluster = self.cluster(1, tls=True)
        self.parley("cluster", "init-tls", "foreign")
        rejected_peers = {
            "it presented no certificate": self.client_context(None),
            "signed by an unknown CA": self.client_context(self.issue_certificate("other", "foreign", "node 2")),
            "its certificate has expired": self.client_context(self.issue_certificate("old", "tls", "node 2", days=-1)),
            "its join token was not issued by this node": self.client_context(None, "parley-code/1"),
            "it does not use TLS": None,
        }
        for reason, context in rejected_peers.items():
            with self.subTest(reason):
                cluster.start()
                for _ in range(5):
                    received = exchange(cluster.peer[1], hello(2), context)
                    self.assertTrue(received == b"" if context else b"accepts only TLS" in received, received)
                self.assertEqual(
                    len(json.loads(self.parley("--json", "cluster", "status", "--data", "n1"))["nodes"]), 1
                )
                cluster.stop()
                log = cluster.log_file(1).read_text()
                self.assertEqual(log.count(reason), 1, log)
                self.assertNotIn("node 2", log)
        cluster.start()
        second = self.client_context(self.issue_certificate("good", "tls", "node 2"))
        self.assertIn(b"the certificate does not belong to node 3", exchange(cluster.peer[1], hello(3), second))
        self.assertIn(b"until the leader has added it", exchange(cluster.peer[1], hello(2), second))

    def test_plaintext_on_client_port_is_rejected(self) -> None:
        cluster = self.cluster(1, tls=True)
        cluster.start()
        tls, cluster.tls = cluster.tls, None
        for _ in range(5):
            with self.assertRaisesRegex(Exception, "400.*https://"):
                register(cluster)
        cluster.tls = tls
        register(cluster)  # The name is still free, so none of the rejected calls took effect.
        cluster.stop()
        self.assertEqual(cluster.log_file(1).read_text().count("a connection from"), 1)

    def test_a_browser_is_redirected_to_https_and_programs_are_refused(self) -> None:
        cluster = self.cluster(1, tls=True)
        cluster.flags[1] += ["--advertise-http", "https://chat.example.org"]
        cluster.start()
        cluster.tls = None
        own = f"127.0.0.1:{cluster.http[1]}"
        for verb, target, host in (
            ("GET", "/", own),
            ("HEAD", "/a%20b?c=d", "chat.example.org"),
            ("GET", "//other.invalid/", "localhost:8443"),
            ("GET", "/", "[::1]:8443"),
        ):
            status, headers, _ = cluster.request(1, verb, target, headers={"Host": host})
            self.assertEqual(
                (status, headers["Location"], headers["Cache-Control"]), (307, f"https://{host}{target}", "no-store")
            )
        refused = [(path, {}) for path in ("/healthz", "/readyz", "/metrics", "/parley.v1.ClusterService/GetStatus")]
        refused += [("/files/1", {"Authorization": "Bearer x"}), ("/", {"X-Forwarded-Proto": "https"})]
        refused += [
            ("/", {"Host": host})
            for host in (
                "other.invalid",
                ".example.org",
                f"{own}@other.invalid",
                "localhost/x",
                "localhost\\x",
                "localhost:x",
                "a b",
                "",
            )
        ]
        for path, headers in refused:
            status, response_headers, body = cluster.request(1, "GET", path, headers=headers)
            self.assertEqual((status, response_headers["Location"]), (400, None), (path, headers))
            self.assertIn(b"accepts only TLS", body)
        page = b"GET / HTTP/1.1\r\nHost: localhost\r\n\r\n"
        self.assertEqual(
            exchange(cluster.http[1], page * 2, None).count(b"HTTP/1.1 "), 1, "the connection ends after one answer"
        )
        self.assertTrue(exchange(cluster.peer[1], page, None).startswith(b"HTTP/1.1 400"))

    def test_a_client_that_negotiated_http2_must_send_its_preface(self) -> None:
        cluster = self.cluster(1, tls=True)
        cluster.start()
        preface = b"INVALID CONNECTION PREFACE\r\n\r\n"
        self.assertNotIn(b"HTTP/1.1", exchange(cluster.http[1], preface, self.client_context(None, "h2")))
        self.assertIn(b"HTTP/1.1 505", exchange(cluster.http[1], preface, self.client_context(None, "http/1.1")))

    def test_node_does_not_join_peer_with_another_ca_or_without_tls(self) -> None:
        cluster = self.cluster(2, tls=True)
        self.parley("cluster", "init-tls", "foreign")
        cluster.flags[2] = ["--tls", self.folder / "foreign"]
        for node in cluster.ids:
            cluster.launch(node)
        cluster.wait_for_log(1, "is listed as node 2, but its certificate is signed by an unknown CA")
        cluster.stop_node(2)
        cluster.flags[2] = []
        cluster.launch(2)
        cluster.wait_for_log(
            1, "is listed as node 2, but it does not use TLS; either all nodes must use --tls, or none"
        )
        cluster.wait_for_log(2, "start this node with --tls")
        self.assertFalse(cluster.is_ready(1))
        cluster.stop_node(2)
        self.assertIn(
            "cannot connect; check that the node is running with --tls",
            self.parley(
                "cluster",
                "join-tls",
                "third",
                f"127.0.0.1:{cluster.peer[2]}",
                self.parley("cluster", "code", "tls"),
                code=3,
            ),
        )

    def test_join_token_is_valid_once_for_an_hour_and_sent_only_to_its_cluster(self) -> None:
        cluster, foreign = self.cluster(1, tls=True), self.cluster(1, "foreign", tls=True)
        cluster.start()
        foreign.start()

        def join(folder: str, port: int, code: int) -> str:
            return self.parley("cluster", "join-tls", folder, f"127.0.0.1:{port}", join_token.upper(), code=code)

        join_token = self.parley("cluster", "code", "tls")
        self.assertIn("the token was not sent", join("second", foreign.peer[1], 1))
        self.assertIn("that is a client port", join("second", cluster.client[1], 1))
        self.assertRegex(
            join("foreign/tls", cluster.peer[1], 1),
            "already exists.*if no cluster or backup needs this CA any more, move all files out of foreign/tls ",
        )
        self.assertIn(f"--join 127.0.0.1:{cluster.peer[1]}", join("second", cluster.peer[1], 0))
        self.assertEqual((self.folder / "second/authority.key").stat().st_mode & 0o777, 0o600)
        self.assertIn("valid once", join("third", cluster.peer[1], 1))
        join_token = self.parley("cluster", "code", "tls")
        (file,) = self.folder.glob("tls/code-*")
        os.utime(file, (0, file.stat().st_mtime - 3_602))
        join("third", cluster.peer[1], 1)
        self.assertEqual(list(self.folder.glob("third/*")), [])
        cluster.flags[2] = ["--tls", self.folder / "second"]
        cluster.start_node(2)

    def test_node_serves_clients_while_a_join_token_waits_for_the_disk(self) -> None:
        cluster = self.cluster(1, tls=True)
        with mock.patch.dict(os.environ, LD_PRELOAD=str(BUILD / "tests/libparley_stalled_unlink_preload.so")):
            cluster.start()
        token, peer = register(cluster), f"127.0.0.1:{cluster.peer[1]}"
        join_token = self.parley("cluster", "code", "tls")
        (token_file,) = self.folder.glob("tls/code-*")
        abandoned_token = self.parley("cluster", "code", "tls")
        stall = token_file.with_suffix(".stall")
        stall.touch()
        with ThreadPoolExecutor() as pool:
            joining = pool.submit(
                self.parley, "--timeout", TIMEOUT_S, "cluster", "join-tls", "second", peer, join_token
            )
            try:
                wait_until(token_file.with_suffix(".stalled").exists, "the node is deleting the token's file")
                send(cluster, token, ["sent while the disk stalls"])
                # Another joining machine times out, because its request waits behind the stalled one.
                self.parley("--timeout", 1, "cluster", "join-tls", "third", peer, abandoned_token, code=3)
                send(cluster, token, ["sent after the machine has disconnected"])
                self.assertFalse(joining.done())
            finally:
                stall.unlink()
            joining.result()
        self.assertEqual(
            (self.folder / "second/authority.crt").read_text(), (self.folder / "tls/authority.crt").read_text()
        )
        self.parley("cluster", "join-tls", "third", peer, abandoned_token)
        cluster.stop()

    def test_operators_certificate_is_reloaded_when_its_files_change(self) -> None:
        cluster = self.cluster(1, tls=True)
        self.parley("cluster", "init-tls", "public")
        chain, key = self.issue_certificate("own", "public", "first", hosts="DNS:localhost,IP:127.0.0.1")
        cluster.flags[1] += ["--certificate", chain, "--certificate-key", key, "--advertise-http", "https://localhost"]
        cluster.tls = ssl.create_default_context(cafile=self.folder / "public/authority.crt")
        cluster.start()

        def served_certificate() -> str:
            return ssl.get_server_certificate(("127.0.0.1", cluster.client[1]))

        first = chain.read_text()
        renewed, new_key = self.issue_certificate("renewed", "public", "second", hosts="DNS:localhost")
        # Write the chain as Notepad would (UTF-16 and CRLF), and with the CA's certificate first.
        chain.write_text(
            (self.folder / "public/authority.crt").read_text() + renewed.read_text(), "utf-16", newline="\r\n"
        )
        cluster.wait_for_log(1, "the key does not match the certificate")
        self.assertEqual(served_certificate(), first)
        self.assertIn(
            "does not match the certificate", self.command(BUILD / "parleyd", "check-config", *cluster.flags[1], code=1)
        )
        shutil.copy(new_key, key)
        wait_until(lambda: served_certificate() == renewed.read_text(), "the renewed certificate is served")
        self.issue_certificate("own", "public", "third", hosts="DNS:other.example.org")
        cluster.wait_for_log(1, "is not valid for localhost")
        self.assertEqual(served_certificate(), renewed.read_text())
        register_arguments = ("--authority", "public/authority.crt", "register", "ann", "--servers")
        self.assertIn(
            "for a different host name", self.parley(*register_arguments, f"127.0.0.1:{cluster.client[1]}", code=3)
        )
        self.parley(*register_arguments, f"localhost:{cluster.client[1]}")

    def test_openssl_is_still_usable_after_the_exit_handlers(self) -> None:
        """The CLI must not shut OpenSSL down at exit. After a failed handshake, gRPC reconnects on a thread that keeps
        using OpenSSL while the process exits.
        """
        cluster = self.cluster(1, tls=True)
        cluster.start()
        output = self.command(
            "env",
            f"LD_PRELOAD={BUILD}/tests/libparley_exit_preload.so",
            BUILD / "parley",
            "--password-stdin",
            "--tls",
            "login",
            "ann",
            "--servers",
            f"127.0.0.1:{cluster.client[1]}",
            code=3,
            stdin=PASSWORD + "\n",
        )
        self.assertIn("OpenSSL is whole", output)

    def test_enabling_tls_and_changing_the_ca_lose_no_message(self) -> None:
        cluster = self.cluster(3)
        cluster.start()
        token = register(cluster)

        def restart(node: int, *flags: object) -> None:
            cluster.stop_node(node)
            cluster.flags[node] = flags
            cluster.start_node(node)
            before = len(acknowledged)
            wait_until(lambda: len(acknowledged) > before + 1, "sends continue")

        with sending_in_background(lambda body: send(cluster, token, [body], node=2)) as acknowledged:
            self.parley("cluster", "init-tls", "tls")
            self.assertIn(
                "restart that node with --tls",
                self.parley(
                    "cluster",
                    "join-tls",
                    "tls2",
                    f"127.0.0.1:{cluster.peer[1]}",
                    self.parley("cluster", "code", "tls"),
                    code=1,
                ),
            )
            for node in cluster.ids:
                restart(node, "--tls", self.enroll(cluster, node) if node > 1 else self.folder / "tls", "--insecure")
            cluster.tls = self.client_context(None)
            for node in cluster.ids:
                restart(node, *cluster.flags[node][:2])
            for folder in self.folder.glob("tls*"):
                shutil.rmtree(folder)
            self.parley("cluster", "init-tls", "tls")
            cluster.tls.load_verify_locations(self.folder / "tls/authority.crt")
            cluster.stop_node(1)
            cluster.launch(1)
            cluster.wait_for_log(1, "signed by an unknown CA")
            self.assertRegex(
                self.parley("cluster", "doctor", "--data", "n2", code=None), "different CAs.*: node 1 .*; nodes 2, 3 "
            )
            for node in (2, 3):
                restart(node, "--tls", self.enroll(cluster, node))
        for node in cluster.ids:
            self.assertEqual(inbox(cluster, token, node), acknowledged)


if __name__ == "__main__":
    unittest.main()
