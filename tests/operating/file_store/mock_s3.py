"""An S3 server on loopback that keeps one bucket in memory. It does not check signatures."""
import http.server
import sys
import threading
from typing import Any
from urllib.parse import parse_qs, unquote, urlsplit

from fixtures import free_port


class MockS3(http.server.ThreadingHTTPServer):
    """`objects` maps keys to contents. While `is_down` is set, every request gets the status 503."""

    daemon_threads = True
    request_queue_size = 64

    def __init__(self) -> None:
        self.objects: dict[str, bytes] = {}
        self.is_down = False
        self.downloads = 0
        self.lock = threading.Lock()
        super().__init__(("127.0.0.1", free_port()), S3Request)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def server_close(self) -> None:
        self.shutdown()
        super().server_close()

    def handle_error(self, request: Any, client_address: Any) -> None:
        """Prints the error, unless it is a broken connection, which occurs whenever a test kills its node."""
        if not isinstance(sys.exception(), ConnectionError):
            super().handle_error(request, client_address)

    def chunks(self) -> dict[str, bytes]:
        with self.lock:
            return {key: value for key, value in self.objects.items() if "/parley-" not in key}


class S3Request(http.server.BaseHTTPRequestHandler):
    server: MockS3
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def serve(self) -> None:
        size = int(self.headers.get("Content-Length", 0))
        if len(body := self.rfile.read(size)) < size:
            return
        with self.server.lock:
            status, response = self.execute(body)
        self.send_response(status)
        self.send_header("Content-Length", str(len(response)))
        self.end_headers()
        self.wfile.write(response)

    do_GET = do_PUT = do_DELETE = serve

    def execute(self, body: bytes) -> tuple[int, bytes]:
        url, objects = urlsplit(self.path), self.server.objects
        key = unquote(url.path).removeprefix("/bucket/")
        if self.server.is_down:
            return 503, b"<Error><Code>ServiceUnavailable</Code><Message>Down for a test</Message></Error>"
        if url.query:
            prefix = parse_qs(url.query)["prefix"][0]
            listed = "".join(
                f"<Contents><Key>{name}</Key><Size>{len(value)}</Size></Contents>"
                for name, value in objects.items()
                if name.startswith(prefix)
            )
            return 200, f"<ListBucketResult>{listed}<IsTruncated>false</IsTruncated></ListBucketResult>".encode()
        if self.command == "PUT":
            objects[key] = body
        elif self.command == "DELETE":
            objects.pop(key, None)
        elif key in objects:
            self.server.downloads += not key.endswith("/parley-files")
            return 200, objects[key]
        else:
            return 404, b"<Error><Code>NoSuchKey</Code></Error>"
        return 200, b""

    def log_message(self, *_: object) -> None:
        pass
