"""The servers around a cluster that uses ACME: Debian's pebble, a DNS server for it, and a proxy in front of it.

Each server is a context manager, and listens only on the address that it is given.
"""
import contextlib
import datetime
import http.client
import http.server
import json
import os
import re
import shutil
import socket
import socketserver
import ssl
import subprocess
import sys
import threading
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any, Self

from fixtures import NEW_KEY_OPTIONS, ROOT, TIMEOUT_S, free_port, wait_until

# The names of the ACME requests, by the first part of their path at pebble.
REQUESTS = {
    "dir": "directory",
    "nonce-plz": "nonce",
    "sign-me-up": "new account",
    "my-account": "account",
    "order-plz": "new order",
    "my-order": "order",
    "authZ": "authorization",
    "chalZ": "challenge",
    "finalize-order": "finalize",
    "certZ": "certificate",
    "revoke-cert": "revoke",
}


class ServerThread:
    """Runs `self.server` on a thread during a `with` block."""

    server: socketserver.BaseServer

    def __enter__(self) -> Self:
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.server.shutdown()
        self.server.server_close()


class Dns(ServerThread):
    """Answers every query for IPv4 addresses with the list that `addresses` returns, and other queries with nothing."""

    def __init__(self, addresses: Callable[[], Sequence[str]], host: str = "127.0.0.1") -> None:
        class Handler(socketserver.BaseRequestHandler):
            def handle(self) -> None:
                query, connection = self.request
                question = query[12 : query.index(0, 12) + 5]
                found = addresses() if question[-4:-2] == b"\0\1" else []
                # Each record refers to the question's name, and has the type A, the class IN and a TTL of zero.
                records = b"".join(b"\xc0\x0c\0\1\0\1\0\0\0\0\0\4" + socket.inet_aton(address) for address in found)
                header = query[:2] + b"\x81\x80\0\1" + len(found).to_bytes(2) + bytes(4)
                connection.sendto(header + question + records, self.client_address)

        self.server = socketserver.UDPServer((host, 0), Handler)
        self.address = f"{host}:{self.server.socket.getsockname()[1]}"


class Pebble:
    """A real ACME server. It resolves domains through `dns`, and validates them at `https_port` or `http_port`.

    A node needs `directory` as its setting `acme`, and `ca_file` as `acme-ca`. Browsers need `root_pem()`.
    """

    def __init__(
        self,
        folder: Path,
        dns: Dns,
        https_port: int = 443,
        http_port: int = 80,
        lifetime_s: int = 90 * 86_400,
        host: str = "127.0.0.1",
    ) -> None:
        folder.mkdir(exist_ok=True)
        self.host = host
        self.port = free_port()
        self.management_port = free_port()
        self.directory = f"https://{host}:{self.port}/dir"
        self.ca_file = folder / "server.crt"
        self.key_file = folder / "server.key"
        self.log_file = folder / "pebble.log"
        subprocess.run(
            [
                "openssl",
                "req",
                "-x509",
                *NEW_KEY_OPTIONS,
                "-keyout",
                self.key_file,
                "-out",
                self.ca_file,
                "-subj",
                "/CN=Test ACME server",
                "-addext",
                f"subjectAltName=IP:{host}",
            ],
            check=True,
            capture_output=True,
        )
        self.tls = ssl.create_default_context(cafile=self.ca_file)
        (folder / "pebble.json").write_text(
            json.dumps(
                {
                    "pebble": {
                        "listenAddress": f"{host}:{self.port}",
                        "managementListenAddress": f"{host}:{self.management_port}",
                        "certificate": str(self.ca_file),
                        "privateKey": str(self.key_file),
                        "tlsPort": https_port,
                        "httpPort": http_port,
                        "certificateValidityPeriod": lifetime_s,
                    }
                }
            )
        )
        self.command = [
            shutil.which("pebble") or ROOT / "build/unpacked/usr/bin/pebble",
            "-strict",
            "-config",
            folder / "pebble.json",
            "-dnsserver",
            dns.address,
        ]

    def __enter__(self) -> Self:
        """Starts the server. Pebble stores nothing, so each start has a new root and no accounts."""
        environment = {"PATH": os.environ["PATH"], "TZ": "UTC", "PEBBLE_VA_NOSLEEP": "1", "PEBBLE_AUTHZREUSE": "0"}
        with self.log_file.open("ab") as log:
            self.process = subprocess.Popen(self.command, stdout=log, stderr=log, env=environment)
        try:
            wait_until(self.is_listening, "pebble listens")
        except AssertionError:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.wait()

    def is_listening(self) -> bool:
        assert self.process.poll() is None, self.log_file.read_text()
        with contextlib.suppress(OSError):
            for port in (self.port, self.management_port):
                socket.create_connection((self.host, port)).close()
            return True
        return False

    def manage(self, path: str) -> str:
        connection = http.client.HTTPSConnection(self.host, self.management_port, timeout=TIMEOUT_S, context=self.tls)
        with contextlib.closing(connection):
            connection.request("GET", path)
            return connection.getresponse().read().decode()

    def root_pem(self) -> str:
        return self.manage("/roots/0")

    def issued(self) -> dict[int, float]:
        """Returns the serial number and the Unix time of every certificate that was issued, oldest first."""
        lines = re.findall(
            r"^Pebble (\S+ \S+) Issued certificate serial (\w+)", self.log_file.read_text(), re.MULTILINE
        )
        return {
            int(serial, 16): datetime.datetime.strptime(f"{at} +0000", "%Y/%m/%d %H:%M:%S %z").timestamp()
            for at, serial in lines
        }

    def is_revoked(self, serial: int) -> bool:
        return bool(json.loads(self.manage(f"/cert-status-by-serial/{serial:x}"))["Status"] == "Revoked")


class AcmeProxy(ServerThread):
    """Forwards requests to pebble, and lets a test observe or interrupt them.

    `intercept(moment, request)` is called with the request's name from REQUESTS. `moment` is "before" when the request
    arrives, and "after" when pebble has accepted it. If `intercept` returns true, the proxy closes the connection
    without a response.
    """

    def __init__(self, pebble: Pebble) -> None:
        self.intercept: Callable[[str, str], bool] = lambda moment, request: False
        proxy = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def forward(self) -> None:
                body = self.rfile.read(int(self.headers["Content-Length"] or 0))
                request = REQUESTS[self.path.split("/")[1]]
                if proxy.intercept("before", request):
                    return
                connection = http.client.HTTPSConnection(
                    pebble.host, pebble.port, timeout=TIMEOUT_S, context=pebble.tls
                )
                with contextlib.closing(connection):
                    # Pebble builds its URLs from the Host header, so they lead back to this proxy.
                    connection.request(self.command, self.path, body or None, dict(self.headers))
                    response = connection.getresponse()
                    content = response.read()
                if response.status < 400 and proxy.intercept("after", request):
                    return
                self.send_response_only(response.status)
                for name, value in response.getheaders():
                    if name.lower() not in ("content-length", "transfer-encoding"):
                        self.send_header(name, value)
                self.send_header("Content-Length", str(len(content)))
                self.end_headers()
                self.wfile.write(content)

            do_GET = do_HEAD = do_POST = forward

        class Server(http.server.ThreadingHTTPServer):
            def handle_error(self, *arguments: Any) -> None:
                # Ignore broken connections, which are expected when a test kills a node or stops pebble.
                if not isinstance(sys.exception(), OSError):
                    super().handle_error(*arguments)

        port = free_port()
        self.server = Server((pebble.host, port), Handler)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(pebble.ca_file, pebble.key_file)
        self.server.socket = tls.wrap_socket(self.server.socket, server_side=True, do_handshake_on_connect=False)
        self.directory = f"https://{pebble.host}:{port}/dir"
