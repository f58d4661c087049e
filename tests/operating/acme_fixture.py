"""The base class of the tests in which a cluster obtains its public certificate from pebble, Let's Encrypt's ACME
server for tests.
"""
import contextlib
import http.client
import itertools
import json
import socket
import ssl
import subprocess
import threading
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from acme_servers import AcmeProxy, Dns, Pebble
from fixtures import BUILD, TIMEOUT_S, Cluster, ProgramTest, free_port, wait_until

DOMAIN = "chat.example.org"


class ClusterBehindDns(Cluster):
    """A cluster whose nodes each also listen on a loopback address of their own, as if they were separate machines. On
    those addresses all nodes use the same two ports, which stand for 443 and 80.
    """

    def __init__(self, folder: Path, count: int, https_port: int, redirect_port: int) -> None:
        super().__init__(BUILD, folder, count)
        self.https_port = https_port
        self.redirect_port = redirect_port

    @staticmethod
    def address(node: int) -> str:
        return f"127.0.0.{10 + node}"

    def launch(self, node: int) -> None:
        members = ",".join(f"{node_id}=127.0.0.1:{self.peer[node_id]}" for node_id in self.ids)
        with self.log_file(node).open("ab") as log:
            self.running[node] = subprocess.Popen(
                [
                    BUILD / "parleyd",
                    "--id",
                    str(node),
                    "--data",
                    self.data_folder(node),
                    "--cluster",
                    members,
                    "--tls",
                    self.folder / f"tls{node}",
                    "--peer",
                    f"127.0.0.1:{self.peer[node]}",
                    "--http",
                    f"127.0.0.1:{self.http[node]}",
                    "--client",
                    f"{self.address(node)}:{self.https_port}",
                    "--redirect-http",
                    f"{self.address(node)}:{self.redirect_port}",
                    "--advertise-http",
                    f"https://{DOMAIN}:{self.https_port}",
                    *self.flags[node],
                ],
                stdout=log,
                stderr=log,
            )

    def operate(self, node: int, method: str) -> Any:
        """Calls a method of OperationsService on the node's admin socket."""
        with contextlib.closing(http.client.HTTPConnection("localhost")) as connection:
            connection.sock = socket.socket(socket.AF_UNIX)
            connection.sock.settimeout(TIMEOUT_S)
            connection.sock.connect(str(self.data_folder(node) / "admin.sock"))
            connection.request(
                "POST", f"/parley.v1.OperationsService/{method}", "{}", {"Content-Type": "application/json"}
            )
            response = connection.getresponse()
            body = json.load(response)
            assert response.status == 200, body
            return body

    def running_leader(self) -> int:
        """Returns the running node that leads, or 0."""
        for node in list(self.running):
            with contextlib.suppress(OSError, http.client.HTTPException, StopIteration):
                if self.metric(node, "parley_leader_id") == node:
                    return node
        return 0


class AcmeTest(ProgramTest):
    """A test with pebble, a proxy in front of it, and a DNS server that lists the running nodes."""

    nodes: ClusterBehindDns

    def start_servers(self, lifetime_s: int = 90 * 86_400, is_https_blocked: bool = False) -> None:
        self.https_port = free_port()
        self.redirect_port = free_port()
        self.dns_queries = itertools.count()
        dns = self.enterContext(Dns(lambda: self.dns_records()))
        # To simulate a blocked HTTPS port, give pebble a port on which nothing listens.
        self.pebble = self.enterContext(
            Pebble(
                self.folder / "pebble",
                dns,
                free_port() if is_https_blocked else self.https_port,
                self.redirect_port,
                lifetime_s,
            )
        )
        self.proxy = self.enterContext(AcmeProxy(self.pebble))

    def dns_records(self) -> list[str]:
        """Returns the addresses of the running nodes, in an order that rotates with each query. Pebble makes three
        validation attempts at once, and each uses the first address that it gets, so the rotation makes it ask every
        node.
        """
        running = sorted(self.nodes.running)
        first = next(self.dns_queries) % max(len(running), 1)
        return [self.nodes.address(node) for node in running[first:] + running[:first]]

    @contextlib.contextmanager
    def new_cluster(self, count: int, name: str = "cluster") -> Iterator[None]:
        """Creates `self.nodes` without starting them."""
        folder = self.folder / name
        folder.mkdir()
        self.parley("cluster", "init-tls", folder / "tls1")
        with ClusterBehindDns(folder, count, self.https_port, self.redirect_port) as self.nodes:
            for node in self.nodes.ids:
                if node > 1:
                    self.command("cp", "-a", folder / "tls1", folder / f"tls{node}")
                self.nodes.flags[node] = [
                    "--acme",
                    self.proxy.directory,
                    "--acme-ca",
                    self.pebble.ca_file,
                    "--acme-email",
                    "ann@example.org",
                ]
            self.nodes.tls = ssl.create_default_context(cafile=folder / "tls1/authority.crt")
            yield

    def kill_leader_at(self, moment: str, request: str) -> threading.Event:
        """Makes the proxy kill the leader once, "before" or "after" pebble handles a request of the kind `request`.
        Returns an event that is set once the leader has been killed.
        """
        killed = threading.Event()

        def intercept(*event: str) -> bool:
            if event != (moment, request) or killed.is_set():
                return False
            self.nodes.kill_node(wait_until(self.nodes.running_leader, "a leader"))
            killed.set()
            return True

        self.proxy.intercept = intercept
        return killed

    def presented_serial(self, node: int) -> int:
        """Connects like a browser that trusts only pebble's root. Returns the certificate's serial number, or 0."""
        browser = ssl.create_default_context(cadata=self.pebble.root_pem())
        browser.verify_flags |= (
            0x200000  # X509_V_FLAG_NO_CHECK_TIME, because some tests' certificates last only seconds.
        )
        with contextlib.suppress(OSError), socket.create_connection(
            (self.nodes.address(node), self.https_port), TIMEOUT_S
        ) as plain:
            with browser.wrap_socket(plain, server_hostname=DOMAIN) as connection:
                return int(str((connection.getpeercert() or {})["serialNumber"]), 16)
        return 0

    def wait_for_certificate(self, number: int, timeout_s: float = TIMEOUT_S) -> None:
        """Waits until pebble has issued at least `number` certificates, and all running nodes present the newest."""

        def is_presented() -> bool:
            issued = list(self.pebble.issued())
            return len(issued) >= number and all(
                self.presented_serial(node) == issued[-1] for node in list(self.nodes.running)
            )

        wait_until(is_presented, f"all running nodes present certificate {number}", timeout_s)

    def wait_for_error(self, node: int, text: str) -> None:
        wait_until(
            lambda: text in self.nodes.operate(node, "GetHealth").get("publicCertificate", {}).get("lastError", ""),
            f"node {node} reports: {text}",
        )
