#!/usr/bin/env python3
"""Measures the latency of sends to a node with TLS. Meanwhile 10,000 other connections are idle, and 1,000 more never
read the large response that they requested.
"""
import contextlib
import http.client
import json
import resource
import socket
import statistics
import time
import unittest

from fixtures import Cluster, ProgramTest, memory_mib, register, send

IDLE_CONNECTIONS = 10_000
SLOW_READERS = 1_000
HEALTH_REQUEST = "GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n"
MAX_MEMORY_MIB = 700


def connect_and_send(cluster: Cluster, request: str) -> socket.socket:
    plain = socket.socket()
    plain.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4_096)
    # Use TCP segments of Ethernet size. With loopback's large segments, the kernel's buffers would hold the whole
    # response, and the node would not have to wait for a slow reader.
    plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 1_400)
    plain.connect(("127.0.0.1", cluster.http[1]))
    connection: socket.socket = cluster.tls.wrap_socket(plain, server_hostname="127.0.0.1")
    connection.sendall(request.encode())
    return connection


def send_latency_ms(cluster: Cluster, token: str) -> tuple[float, float]:
    """Sends 3,000 messages, and returns the p50 and p99 of their latency."""
    latencies_ms = []
    with contextlib.closing(
        http.client.HTTPSConnection("127.0.0.1", cluster.http[1], context=cluster.tls)
    ) as connection:
        for _ in range(3_000):
            started = time.monotonic()
            connection.request(
                "POST",
                "/parley.v1.MessageService/SendMessage",
                json.dumps({"recipient": "ann", "body": "x" * 200}),
                {"Content-Type": "application/json", "Authorization": f"Bearer {token}"},
            )
            assert b"position" in (response := connection.getresponse()).read() and response.status == 200
            latencies_ms.append((time.monotonic() - started) * 1_000)
    return statistics.median(latencies_ms), statistics.quantiles(latencies_ms, n=100)[98]


class ManyConnections(ProgramTest):
    def test_sends_are_served_beside_idle_and_slow_connections(self) -> None:
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
        cluster = self.cluster(1, tls=True)
        cluster.start()
        token = register(cluster)
        send(cluster, token, ["x" * 16_000] * 50)
        alone = send_latency_ms(cluster, token)
        idle: list[socket.socket] = []
        # Opening all connections takes longer than the node's idle timeout. So open them in four batches, and after
        # each batch send a request on every connection to keep it open.
        while len(idle) < IDLE_CONNECTIONS:
            idle += [self.enterContext(connect_and_send(cluster, HEALTH_REQUEST)) for _ in range(IDLE_CONNECTIONS // 4)]
            for connection in idle:
                connection.sendall(HEALTH_REQUEST.encode())
        for _ in range(SLOW_READERS):
            self.enterContext(
                connect_and_send(
                    cluster,
                    "POST /parley.v1.MessageService/ListMessages HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\n"
                    f"Content-Type: application/proto\r\nAuthorization: Bearer {token}\r\n\r\n",
                )
            )
        crowded = send_latency_ms(cluster, token)
        open_connections = int(cluster.metric(1, "parley_http_connections"))
        peak_mib = memory_mib(cluster.running[1].pid)
        print(
            "sends alone: p50 {:.2f} ms, p99 {:.2f} ms; in the crowd: {:.2f}, {:.2f}".format(*alone, *crowded),
            f"among {open_connections:,} connections; memory at most {peak_mib} MiB",
        )
        self.assertGreaterEqual(open_connections, IDLE_CONNECTIONS + SLOW_READERS)
        self.assertLessEqual(peak_mib, MAX_MEMORY_MIB)


if __name__ == "__main__":
    unittest.main()
