"""What the suite and the soak for CA rotation share: a cluster with one TLS folder for each node, and a
measured load.
"""
import contextlib
import http.client
import json
import shutil
import socket
import ssl
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field

from fixtures import TIMEOUT_S, Cluster, ProgramTest, inbox, register, request_id, wait_until


@dataclass
class Load:
    acknowledged: list[str] = field(default_factory=list)
    longest_pause_s: float = 0  # The longest time that any one sender waited for an acknowledgement.
    retries: int = 0


def unverified_context() -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    return context


@contextlib.contextmanager
def measured_load(cluster: Cluster, token: str, senders: int, interval_s: float) -> Iterator[Load]:
    """Sends messages during the block. The senders are spread over all nodes, and each keeps one connection."""
    load, stop, lock = Load(), threading.Event(), threading.Lock()
    headers = {"Content-Type": "application/json", "Authorization": f"Bearer {token}"}

    def send_until_stopped(sender: int) -> None:
        port = cluster.http[cluster.ids[sender % len(cluster.ids)]]
        with contextlib.closing(
            http.client.HTTPSConnection("127.0.0.1", port, timeout=TIMEOUT_S, context=cluster.tls)
        ) as connection:
            connection.connect()
            while not stop.wait(interval_s):
                began, body = time.monotonic(), request_id()
                request = json.dumps({"recipient": "ann", "body": body, "requestId": body})

                def attempt() -> bool:
                    connection.request("POST", "/parley.v1.MessageService/SendMessage", request, headers)
                    response = connection.getresponse()
                    text = response.read()
                    assert response.status in (200, 503, 504), text
                    load.retries += response.status != 200
                    return response.status == 200

                wait_until(attempt, "an acknowledgement")
                with lock:
                    load.acknowledged.append(body)
                    load.longest_pause_s = max(load.longest_pause_s, time.monotonic() - began)

    with ThreadPoolExecutor(senders) as pool:
        running = [pool.submit(send_until_stopped, sender) for sender in range(senders)]

        def wait_for_more_messages() -> None:
            goal = len(load.acknowledged) + 5 * senders
            wait_until(
                lambda: len(load.acknowledged) >= goal or any(future.done() for future in running), "more messages"
            )

        try:
            wait_for_more_messages()
            yield load
            wait_for_more_messages()
        finally:
            stop.set()
        for future in running:
            future.result()


class RotationTest(ProgramTest):
    def start_cluster(self, count: int) -> Cluster:
        """Starts nodes that each use their own copy of the folder `tls`.

        A rotation changes only the copies, so `tls` still holds the original CA afterwards.
        """
        cluster = self.cluster(count, tls=True)
        cluster.tls = unverified_context()
        for node in cluster.ids:
            cluster.flags[node] = ["--tls", shutil.copytree(self.folder / "tls", self.folder / f"tls{node}")]
        cluster.start()
        return cluster

    def accepts_peer_from(self, cluster: Cluster, node: int, ca_folder: str) -> bool:
        """Returns whether the node's peer port greets a client whose certificate is from the CA in `ca_folder`."""
        context = unverified_context()
        context.load_cert_chain(*self.issue_certificate("peer", ca_folder, "node 9"))
        with socket.create_connection(("127.0.0.1", cluster.peer[node]), TIMEOUT_S) as plain, contextlib.suppress(
            ssl.SSLError, ConnectionError
        ), context.wrap_socket(plain) as connection:
            greeted = connection.recv(6) == b"PARLEY"
            self.assertFalse(
                connection.session and connection.session.has_ticket, "a session could be resumed with the old key"
            )
            return greeted
        return False

    def expect_only_new_ca(self, cluster: Cluster, nodes: list[int]) -> None:
        for node in nodes:
            self.assertFalse(self.accepts_peer_from(cluster, node, "tls"))
            self.assertTrue(self.accepts_peer_from(cluster, node, f"tls{nodes[0]}"))
            modes = {
                file.name: file.stat().st_mode & 0o777 for file in (self.folder / f"tls{node}").glob("*authority*")
            }
            self.assertEqual(modes, {"authority.crt": 0o644, "authority.key": 0o600})

    def rotate_under_load(self, nodes: int, senders: int, interval_s: float, rotations: int) -> tuple[Cluster, Load]:
        """Rotates the CA while clients send messages.

        Checks that no message is lost or repeated, and that the original CA is refused in the end.
        """
        cluster = self.start_cluster(nodes)
        token = register(cluster)
        self.assertTrue(self.accepts_peer_from(cluster, 1, "tls"))
        with measured_load(cluster, token, senders, interval_s) as load:
            for rotation in range(rotations):
                self.assertIn(
                    "every node refuses the old key",
                    self.parley("--timeout", 100, "cluster", "rotate-ca", "--data", f"n{rotation % nodes + 1}"),
                )
        self.assertCountEqual(inbox(cluster, token), load.acknowledged)
        self.expect_only_new_ca(cluster, list(cluster.ids))
        return cluster, load
