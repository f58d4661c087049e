"""Runs the nodes of a build as processes on loopback, and calls their API as JSON over HTTP."""
import contextlib
import fcntl
import http.client
import itertools
import json
import os
import re
import signal
import socket
import subprocess
import time
from pathlib import Path

PATIENCE_S = 120


def wait_until(condition, what, patience_s=PATIENCE_S):
    """Polls `condition` until it returns a true value, and returns that value. The long default suits a busy machine."""
    end = time.monotonic() + patience_s
    while time.monotonic() < end:
        if found := condition():
            return found
        time.sleep(0.02)
    raise AssertionError(f"waited {patience_s} s in vain: {what}")


def _free_ports():
    """Yields free ports from a block that this process locks for itself. The C++ suites use the same lock files."""
    first, size, blocks = 12_000, 300, 60
    for attempt in range(blocks):
        block = (os.getpid() + attempt) % blocks
        lock = os.open(f"/tmp/parley-test-ports-{block}.lock", os.O_CREAT | os.O_RDWR, 0o600)
        with contextlib.suppress(BlockingIOError):
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            break
        os.close(lock)
    else:
        raise AssertionError("no block of ports is free")
    for port in itertools.cycle(range(first + block * size, first + (block + 1) * size)):
        with socket.socket() as probe:
            try:
                probe.bind(("", port))
            except OSError:
                continue
        yield port


_PORTS = _free_ports()


def free_port():
    return next(_PORTS)


class Refused(Exception):
    def __init__(self, status, body):
        super().__init__(f"{status}: {body}")
        self.status = status
        self.code = body.get("code")


class Cluster:
    """Nodes 1 to `count`, with their data in `folder`/n1 and so on. The end of a `with` block kills them."""

    def __init__(self, build, folder, count):
        self.build = Path(build)
        self.folder = Path(folder)
        self.ids = range(1, count + 1)
        self.client, self.peer, self.http = ({i: free_port() for i in self.ids} for _ in range(3))
        self.running = {}
        self.flags = {}  # Additional command-line flags, by node.
        self.tls = None  # The ssl.SSLContext for requests, if the nodes use TLS.

    def __enter__(self):
        return self

    def __exit__(self, failed, *_):
        for process in self.running.values():
            process.kill()
            process.wait()
        if failed:
            for node in self.ids:
                log = self.log_file(node)
                print(f"---- node {node}:\n{log.read_text(errors='replace')[-3000:]}" if log.exists() else "")

    def log_file(self, node):
        return self.folder / f"n{node}.log"

    def start(self):
        for i in self.ids:
            self.launch(i)
        wait_until(lambda: all(self.is_ready(i) for i in self.ids), "all nodes are ready")

    def launch(self, node):
        """Starts the node's process without waiting for it. A node with an id above `count` joins the cluster."""
        members = ",".join(f"{i}=127.0.0.1:{self.peer[i]}" for i in self.ids)
        if node not in self.ids:
            for ports in (self.client, self.peer, self.http):
                ports.setdefault(node, free_port())
        with self.log_file(node).open("ab") as log:
            self.running[node] = subprocess.Popen(
                [self.build / "parleyd", "--id", str(node), "--data", self.folder / f"n{node}",
                 *(["--cluster", members] if node in self.ids else ["--join", f"127.0.0.1:{self.peer[1]}"]),
                 "--client", f"127.0.0.1:{self.client[node]}", "--peer", f"127.0.0.1:{self.peer[node]}",
                 "--http", f"127.0.0.1:{self.http[node]}", *self.flags.get(node, [])], stdout=log, stderr=log)

    def stop(self, how=signal.SIGTERM):
        for process in self.running.values():
            process.send_signal(how)
        for node, process in self.running.items():
            code = process.wait(PATIENCE_S)
            assert code == (0 if how == signal.SIGTERM else -how), f"node {node} ended with {code}"
        self.running = {}

    def without_majority(self, action):
        """Freezes all followers, and returns the result of `action(leader)`. The leader has not noticed the loss yet."""
        leader = wait_until(self.leader, "all follow one leader")
        others = [process for node, process in self.running.items() if node != leader]
        for process in others:
            process.send_signal(signal.SIGSTOP)
        try:
            return action(leader)
        finally:
            for process in others:
                process.send_signal(signal.SIGCONT)

    def leader(self):
        """Returns the id of the leader, or 0 unless all nodes name the same one."""
        known = {re.search(rb"^parley_leader_id (\d+)", self.request(node, "GET", "/metrics")[2], re.MULTILINE)[1]
                 for node in self.ids}
        return int(known.pop()) if len(known) == 1 else 0

    def is_ready(self, node):
        assert self.running[node].poll() is None, f"node {node} has ended"
        with contextlib.suppress(OSError, http.client.HTTPException):
            return self.request(node, "GET", "/readyz")[0] == 200
        return False

    def request(self, node, verb, path, body=None, headers=None):
        """Sends an HTTP request. Returns the status, the headers and the body of the response."""
        connection = http.client.HTTPConnection("127.0.0.1", self.http[node], timeout=PATIENCE_S)
        if self.tls:
            connection = http.client.HTTPSConnection("127.0.0.1", self.http[node], timeout=PATIENCE_S, context=self.tls)
        with contextlib.closing(connection):
            connection.request(verb, path, body, headers or {})
            answer = connection.getresponse()
            return answer.status, answer.headers, answer.read()

    def call(self, method, token="", node=1, **fields):
        """Calls a method such as `AccountService/LogIn` and returns its response. Raises Refused on an error."""
        headers = {"Content-Type": "application/json"} | ({"Authorization": f"Bearer {token}"} if token else {})
        status, _, body = self.request(node, "POST", f"/parley.v1.{method}", json.dumps(fields), headers)
        if status != 200:
            raise Refused(status, json.loads(body))
        return json.loads(body)

    def pages(self, method, items, token, node=1, **fields):
        """Yields all items of a paginated list."""
        page_token = ""
        while True:
            page = self.call(method, token, node, pageToken=page_token, **fields)
            yield from page.get(items, [])
            if not (page_token := page.get("nextPageToken", "")):
                return
