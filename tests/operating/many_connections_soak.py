#!/usr/bin/env python3
"""A node with TLS among 10,000 connections that say nothing and 1,000 that read nothing of a large answer."""
import contextlib
import http.client
import json
import re
import resource
import socket
import statistics
import time
import unittest
from pathlib import Path

from ground import Cluster, Ground, register, send

SILENT = 10_000
SLOW = 1_000
SIGN_OF_LIFE = "GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n"
MOST_MEMORY_MIB = 700


def ask(cluster: Cluster, request: str) -> socket.socket:
    plain = socket.socket()
    plain.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4_096)
    plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 1_400)  # or loopback's buffers take the whole answer
    plain.connect(("127.0.0.1", cluster.http[1]))
    line: socket.socket = cluster.tls.wrap_socket(plain, server_hostname="127.0.0.1")
    line.sendall(request.encode())
    return line


def sends_ms(cluster: Cluster, token: str) -> tuple[float, float]:
    """p50 and p99."""
    took_ms = []
    with contextlib.closing(http.client.HTTPSConnection("127.0.0.1", cluster.http[1], context=cluster.tls)) as line:
        for _ in range(3_000):
            began = time.monotonic()
            line.request("POST", "/parley.v1.MessageService/SendMessage", json.dumps({"recipient": "ann", "body": "x" * 200}),
                         {"Content-Type": "application/json", "Authorization": f"Bearer {token}"})
            assert b"position" in (answer := line.getresponse()).read() and answer.status == 200
            took_ms.append((time.monotonic() - began) * 1_000)
    return statistics.median(took_ms), statistics.quantiles(took_ms, n=100)[98]


class Crowd(Ground):
    def test_others_are_served(self) -> None:
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
        cluster = self.cluster(1, tls=True)
        cluster.start()
        token = register(cluster)
        send(cluster, token, ["x" * 16_000] * 50)
        alone = sends_ms(cluster, token)
        silent: list[socket.socket] = []
        while len(silent) < SILENT:  # the handshakes take longer than an idle connection is kept
            silent += [self.enterContext(ask(cluster, SIGN_OF_LIFE)) for _ in range(SILENT // 4)]
            for line in silent:
                line.sendall(SIGN_OF_LIFE.encode())
        for _ in range(SLOW):
            self.enterContext(ask(cluster, "POST /parley.v1.MessageService/ListMessages HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\n"
                                           f"Content-Type: application/proto\r\nAuthorization: Bearer {token}\r\n\r\n"))
        crowded = sends_ms(cluster, token)
        held = int(re.findall(rb"\nparley_http_connections (\d+)", cluster.request(1, "GET", "/metrics")[2])[0])
        memory_mib = int(re.findall(r"VmHWM:\s+(\d+)", Path(f"/proc/{cluster.running[1].pid}/status").read_text())[0]) >> 10
        print("sends alone: p50 {:.2f} ms, p99 {:.2f} ms; in the crowd: {:.2f}, {:.2f}".format(*alone, *crowded),
              f"among {held:,} connections; memory at most {memory_mib} MiB")
        self.assertGreaterEqual(held, SILENT + SLOW)
        self.assertLessEqual(memory_mib, MOST_MEMORY_MIB)


if __name__ == "__main__":
    unittest.main()
