"""Clients that compete for one node: loops of expensive requests, many watchers, and a bystander that measures latency.

The competing clients run in separate processes, so that they do not share the bystander's interpreter lock.
"""
import contextlib
import http.client
import json
import multiprocessing
import resource
import selectors
import socket
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from expensive_requests import Request, make_request, v1
from fixtures import TIMEOUT_S, wait_until

PROCESSES = multiprocessing.get_context("fork")


def ordinary_request(method: str, token: str, **fields: Any) -> Request:
    descriptor = v1.DESCRIPTOR.services_by_name["MessageService"].methods_by_name[method]
    return make_request(descriptor, "json", json.dumps(fields).encode(), token=token)


def connect(port: int) -> http.client.HTTPConnection:
    return http.client.HTTPConnection("127.0.0.1", port, timeout=TIMEOUT_S)


def perform(connection: http.client.HTTPConnection, request: Request) -> int:
    """Sends the request, and returns the HTTP status. For a stream, closes the connection after the first bytes."""
    connection.request("POST", request.path, request.body, request.headers)
    response = connection.getresponse()
    if request.is_stream:
        response.read(5)
        connection.close()
    else:
        response.read()
    return response.status


def cpu_seconds(pid: int, thread_name: str = "") -> float:
    """Returns the CPU time of the process's threads, or of those with the given name."""
    return (
        sum(
            int((task / "schedstat").read_text().split()[0])
            for task in Path(f"/proc/{pid}/task").iterdir()
            if thread_name in ("", (task / "comm").read_text().strip())
        )
        / 1e9
    )


@contextlib.contextmanager
def in_processes(count: int, work: Callable[[Any], None]) -> Iterator[None]:
    """Runs `work(stop)` in `count` processes, and sets the event `stop` at the end of the block."""
    stop = PROCESSES.Event()
    processes = [PROCESSES.Process(target=work, args=(stop,), daemon=True) for _ in range(count)]
    for process in processes:
        process.start()
    try:
        yield
    finally:
        stop.set()
        for process in processes:
            process.join(TIMEOUT_S)
            process.kill()
    assert all(process.exitcode == 0 for process in processes), "a competing client failed"


@contextlib.contextmanager
def looping(port: int, request: Request, connections: int = 4) -> Iterator[Any]:
    """Sends `request` again and again on each connection. Yields a counter of the answers."""
    answers = PROCESSES.Value("i", 0)

    def repeat(stop: Any) -> None:
        with contextlib.closing(connect(port)) as connection:
            while not stop.is_set():
                perform(connection, request)
                with answers.get_lock():
                    answers.value += 1

    with in_processes(connections, repeat):
        wait_until(lambda: answers.value, "the first answer")
        yield answers


@contextlib.contextmanager
def watching(port: int, token: str, count: int, marker: bytes, codec: str = "json") -> Iterator[Any]:
    """Opens `count` watches. Yields a counter of how often they have received `marker` in total."""
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    method = v1.DESCRIPTOR.services_by_name["MessageService"].methods_by_name["Watch"]
    message = b'{"allEvents":true}' if codec == "json" else v1.WatchRequest(all_events=True).SerializeToString()
    request = make_request(method, codec, message, token=token)
    opened, received = PROCESSES.Event(), PROCESSES.Value("i", 0)

    def read_all(stop: Any) -> None:
        selector = selectors.DefaultSelector()
        # The last bytes that each socket has received. They are searched again with the next read, because an
        # occurrence of `marker` may be split between two reads.
        tails: dict[socket.socket, bytes] = {}
        responses = []
        for _ in range(count):
            connection = connect(port)
            connection.request("POST", request.path, request.body, request.headers)
            responses.append((connection, connection.getresponse()))
            responses[-1][1].read(5)  # The first heartbeat shows that the watch is registered.
            selector.register(connection.sock, selectors.EVENT_READ)
            tails[connection.sock] = b""
        opened.set()
        while not stop.is_set():
            for key, _ in selector.select(0.05):
                data = tails[key.fileobj] + key.fileobj.recv(1 << 18)
                assert b"resource_exhausted" not in data[-500:], "a watcher was cut off"
                received.value += data.count(marker)
                tails[key.fileobj] = data[1 - len(marker) :]
        for connection, _ in responses:
            connection.close()

    with in_processes(1, read_all):
        assert opened.wait(TIMEOUT_S), "the watches did not open"
        yield received


def bystander_latencies(port: int, token: str, name: str, is_done: Callable[[], bool]) -> list[float]:
    """Alternately sends a message to the account `name` and reads a page of messages, until `is_done()`. Returns the
    duration of each call in seconds.
    """
    requests = (
        ordinary_request("SendMessage", token, recipient=name, body="x" * 200),
        ordinary_request("ListMessages", token, pageSize=20, newestFirst=True),
    )
    latencies: list[float] = []
    give_up_at = time.monotonic() + TIMEOUT_S
    with contextlib.closing(connect(port)) as connection:
        while not latencies or not is_done():
            for request in requests:
                started = time.monotonic()
                status = perform(connection, request)
                latencies.append(time.monotonic() - started)
                assert status == 200, f"{request.path} was answered with HTTP {status}"
            assert started < give_up_at, "the competing clients did not finish"
    return latencies
