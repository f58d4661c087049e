#!/usr/bin/env python3
"""Tests automatic certificates against pebble, an ACME server for tests. `./dev soak acme` adds renewals and more
faults.
"""
import contextlib
import http.client
import shutil
import socket
import unittest

from acme_fixture import DOMAIN, AcmeTest
from fixtures import BUILD, TIMEOUT_S, register, wait_until


class Acme(AcmeTest):
    def plain_request(self, verb, path, **headers):
        """Sends a request to the redirect port of node 1, and returns the status and the Location header."""
        with contextlib.closing(
            http.client.HTTPConnection(self.nodes.address(1), self.redirect_port, TIMEOUT_S)
        ) as connection:
            connection.request(verb, path, headers=headers)
            response = connection.getresponse()
            return response.status, response.headers["Location"]

    def accepts_connection(self, node):
        with socket.socket() as probe:
            return probe.connect_ex((self.nodes.address(node), self.https_port)) == 0

    def test_three_nodes_share_one_certificate_although_the_leader_dies_while_finalizing(self):
        self.start_servers()
        self.enterContext(self.new_cluster(3))
        killed = self.kill_leader_at("after", "finalize")
        for node in self.nodes.ids:
            self.nodes.launch(node)
        self.assertTrue(killed.wait(TIMEOUT_S))
        self.wait_for_certificate(1)
        survivor, other = self.nodes.running

        # A client that dials an IP address, or a name other than the cluster's domain, still gets a certificate from
        # the cluster's own CA.
        self.assertEqual(self.nodes.request(survivor, "GET", "/healthz")[0], 200)
        with socket.create_connection((self.nodes.address(survivor), self.https_port)) as plain:
            self.nodes.tls.wrap_socket(plain, server_hostname="localhost").close()

        self.nodes.kill_node(other)
        self.nodes.kill_node(survivor)
        self.nodes.launch(survivor)
        self.wait_for_certificate(1)
        self.assertEqual(len(self.pebble.issued()), 1)

        # A node keeps the certificate in its TLS folder, so it presents the certificate from its first connection on,
        # even though its data folder is gone.
        self.nodes.kill_node(survivor)
        shutil.rmtree(self.nodes.data_folder(survivor))
        self.nodes.launch(survivor)
        wait_until(lambda: self.accepts_connection(survivor), "the node listens")
        self.assertIn(self.presented_serial(survivor), self.pebble.issued())
        self.assertEqual((self.nodes.folder / f"tls{survivor}/public-certificate.pem").stat().st_mode & 0o777, 0o600)

    def test_one_node_explains_a_blocked_port_and_falls_back_to_http(self):
        self.start_servers(is_https_blocked=True)
        self.enterContext(self.new_cluster(1))
        self.proxy.intercept = lambda *_: "could not validate" in self.nodes.log_file(1).read_text()
        self.nodes.start()
        self.nodes.wait_for_log(1, "port 443 there is open to the internet")
        self.wait_for_error(1, "Check that")
        register(self.nodes)
        self.proxy.intercept = lambda *_: False
        self.wait_for_certificate(1)

        home = f"https://{DOMAIN}:{self.https_port}"
        self.assertEqual(self.plain_request("GET", "/?a=b", Host="other.example.net"), (307, f"{home}/?a=b"))
        self.assertEqual(self.plain_request("GET", "//other.example.net/"), (307, f"{home}//other.example.net/"))
        self.assertEqual(self.plain_request("GET", "/.well-known/acme-challenge/"), (404, None))
        self.assertEqual(self.plain_request("GET", "/readyz"), (400, None))
        self.assertEqual(self.plain_request("POST", "/parley.v1.AccountService/LogIn"), (400, None))
        self.nodes.stop()

    def test_settings_that_cannot_work_are_refused(self):
        self.parley("cluster", "init-tls", "tls")
        certificate, key = self.issue_certificate("own", "tls", "chat", hosts=f"DNS:{DOMAIN}")
        common = (
            BUILD / "parleyd",
            "check-config",
            "--data",
            "data",
            "--tls",
            "tls",
            "--acme",
            "https://127.0.0.1:1/dir",
        )
        self.assertIn("not a domain name", self.command(*common, "--advertise-http", "https://127.0.0.1", code=2))
        refusal = self.command(
            *common,
            "--advertise-http",
            f"https://{DOMAIN}",
            "--certificate",
            certificate,
            "--certificate-key",
            key,
            code=2,
        )
        self.assertRegex(refusal, "acme.*certificate|certificate.*acme")


if __name__ == "__main__":
    unittest.main()
