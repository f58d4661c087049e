"""A TCP relay on loopback that imitates the distance between two machines."""
import contextlib
import queue
import socket
import socketserver
import threading
import time
from typing import Self


class DelayedLink(socketserver.ThreadingTCPServer):
    """Forwards connections to `target_port` until the end of a `with` block. The bytes for the target arrive `delay_s`
    late, and its responses are not delayed. The link neither limits the speed nor imitates TCP's congestion control.
    """

    daemon_threads = True

    def __init__(self, target_port: int, delay_s: float) -> None:
        super().__init__(("127.0.0.1", 0), DelayedConnection)
        self.target_port = target_port
        self.delay_s = delay_s
        self.address = f"127.0.0.1:{self.server_address[1]}"

    def __enter__(self) -> Self:
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()


class DelayedConnection(socketserver.BaseRequestHandler):
    server: DelayedLink

    def handle(self) -> None:
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.server.target_port)) as target:
            threading.Thread(target=forward, args=(target, self.request, 0), daemon=True).start()
            forward(self.request, target, self.server.delay_s)


def forward(source: socket.socket, target: socket.socket, delay_s: float) -> None:
    """Forwards bytes until `source` ends, and then shuts `target` down."""
    arrived: queue.SimpleQueue[tuple[float, bytes]] = queue.SimpleQueue()

    def receive() -> None:
        with contextlib.suppress(OSError):
            while data := source.recv(1 << 20):
                arrived.put((time.monotonic(), data))
        arrived.put((time.monotonic(), b""))

    threading.Thread(target=receive, daemon=True).start()
    with contextlib.suppress(OSError):
        target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        while (item := arrived.get())[1]:
            if (wait_s := item[0] + delay_s - time.monotonic()) > 0:
                time.sleep(wait_s)
            target.sendall(item[1])
        target.shutdown(socket.SHUT_RDWR)
