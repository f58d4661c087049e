"""The programs at the other end of hooks: Debian's Alertmanager as a sender, and an HTTPS server that receives calls.

Both listen only on 127.0.0.1.
"""
import contextlib
import dataclasses
import http.client
import http.server
import json
import re
import shutil
import ssl
import subprocess
import sys
import threading
from pathlib import Path
from typing import Any, Self

from acme_servers import ServerThread
from fixtures import ROOT, TIMEOUT_S, free_port, retry_while_unavailable, wait_until
from integration_fixture import IntegrationTest

NO_RESPONSE = 0
VERIFY_WITH_STANDARD_WEBHOOKS = """
const { Webhook } = require('standardwebhooks');
const results = JSON.parse(require('node:fs').readFileSync(0)).map(([secret, body, headers]) => {
  try {
    return new Webhook(secret).verify(body, headers).type;
  } catch (error) {
    return error.name;
  }
});
console.log(JSON.stringify(results));
"""


def alertmanager_program(folder: Path) -> tuple[Path, Path]:
    """Returns Alertmanager's program and the folder to start it in, whether its package is installed or only unpacked.

    Debian's build reads its default message templates from an absolute path, and has no option to change that path. For
    the unpacked package, this function therefore copies the program into `folder`, and makes the path relative in the
    copy. The new path has the same length, so all other bytes stay where they are.
    """
    if installed := shutil.which("prometheus-alertmanager"):
        return Path(installed), folder
    unpacked, copy = ROOT / "build/unpacked", folder / "prometheus-alertmanager"
    original = (unpacked / "usr/bin/prometheus-alertmanager").read_bytes()
    copy.write_bytes(original.replace(b"/usr/share/prometheus/alertmanager", b"usr/share/prometheus/alertmanager/"))
    copy.chmod(0o700)
    return copy, unpacked


class Alertmanager:
    """An Alertmanager that posts each alert to `hook_url` as a message of its own, with its default Slack template."""

    def __init__(self, folder: Path, hook_url: str, environment: dict[str, str]) -> None:
        folder.mkdir()
        self.port = free_port()
        self.log_file = folder / "log"
        self.environment = environment
        (folder / "config.yml").write_text(
            json.dumps(
                {
                    "global": {
                        "resolve_timeout": "1h"
                    },  # Alerts keep firing for this long, so none ends before it is posted.
                    "route": {
                        "receiver": "chat",
                        "group_by": ["alertname"],
                        "group_wait": "0s",
                        "group_interval": "10s",
                    },
                    "receivers": [{"name": "chat", "slack_configs": [{"api_url": hook_url}]}],
                }
            )
        )
        program, self.working_folder = alertmanager_program(folder)
        self.command = [
            program,
            f"--config.file={folder / 'config.yml'}",
            f"--storage.path={folder}",
            f"--web.listen-address=127.0.0.1:{self.port}",
            f"--web.external-url=http://127.0.0.1:{self.port}",
            "--cluster.listen-address=",
        ]

    def __enter__(self) -> Self:
        with self.log_file.open("ab") as log:
            self.process = subprocess.Popen(
                [str(word) for word in self.command],
                cwd=self.working_folder,
                env=self.environment,
                stdout=log,
                stderr=log,
            )
        try:
            wait_until(self.is_ready, "Alertmanager is ready")
        except AssertionError:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.wait()

    def status_of(self, verb: str, path: str, body: str | None = None) -> int:
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port, TIMEOUT_S)) as connection:
            connection.request(verb, path, body, {"Content-Type": "application/json"})
            return connection.getresponse().status

    def is_ready(self) -> bool:
        assert self.process.poll() is None, self.log_file.read_text()
        with contextlib.suppress(OSError):
            return self.status_of("GET", "/-/ready") == 200
        return False

    def fire(self, *names: str) -> None:
        """Reports alerts with these names, as Prometheus would."""
        alerts = [{"labels": {"alertname": name, "instance": "db1"}} for name in names]
        assert self.status_of("POST", "/api/v2/alerts", json.dumps(alerts)) == 200


@dataclasses.dataclass(frozen=True)
class Call:
    path: str
    headers: dict[str, str]  # The names are in lower case.
    body: str

    @property
    def data(self) -> Any:
        return json.loads(self.body)["data"]


class Receiver(ServerThread):
    """Records the calls of outgoing hooks. A test sets the status and the JSON body for a path in `responses`. The
    default is an empty response with the status 200. With the status NO_RESPONSE, a call hangs.
    """

    def __init__(self, pem_file: Path) -> None:
        self.calls: list[Call] = []
        self.responses: dict[str, tuple[int, object]] = {}
        self.closing = threading.Event()
        receiver = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                size_bytes = int(self.headers["Content-Length"])
                body = self.rfile.read(size_bytes)
                if len(body) < size_bytes:
                    return  # The node was killed while it sent the call.
                status, content = receiver.responses.get(self.path, (200, None))
                receiver.calls.append(
                    Call(self.path, {name.lower(): value for name, value in self.headers.items()}, body.decode())
                )
                if status == NO_RESPONSE:
                    receiver.closing.wait()
                    return
                encoded = b"" if content is None else json.dumps(content).encode()
                self.send_response_only(status)
                self.send_header("Content-Type", "application/json")
                self.send_header("Content-Length", str(len(encoded)))
                self.end_headers()
                self.wfile.write(encoded)

        class Server(http.server.ThreadingHTTPServer):
            def handle_error(self, *arguments: Any) -> None:
                # Ignore broken connections, which are expected when a test kills a node.
                if not isinstance(sys.exception(), OSError):
                    super().handle_error(*arguments)

        self.server = Server(("127.0.0.1", 0), Handler)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(pem_file)
        self.server.socket = tls.wrap_socket(self.server.socket, server_side=True, do_handshake_on_connect=False)
        self.origin = f"https://127.0.0.1:{self.server.socket.getsockname()[1]}"

    def __exit__(self, *_: object) -> None:
        self.closing.set()
        super().__exit__()

    def wait_for(self, path: str, message: int) -> Call:
        """Waits for a call about the message, and returns the first one."""
        calls = wait_until(
            lambda: [call for call in self.calls if call.path == path and call.data["message_id"] == str(message)],
            f"a call of {path} for message {message}",
        )
        return calls[0]


class HookTest(IntegrationTest):
    """A chat with the room #ops."""

    def start_chat(self, count: int, *flags: object, tls: bool = True) -> None:
        super().start_chat(count, *flags, tls=tls)
        self.ops = self.create_room("ops")

    def create_hook(self, *arguments: object) -> tuple[str, str]:
        """Runs `parley admin hook` with the arguments. Returns the new hook's id, and its URL or signing secret."""
        # During an election, the CLI may not learn whether this write succeeded. The CLI does not retry such a write,
        # so the test makes a second attempt.
        printed = self.cli("admin", "hook", *arguments, code=None) or self.cli("admin", "hook", *arguments)
        return self.cli_rows("admin", "hook", "list")[-1]["id"], printed

    def create_incoming_hook(self) -> tuple[str, str]:
        """Returns the id and the token of a new hook with which alerts-bot posts to #ops."""
        hook, url = self.create_hook("incoming", "ops", "--bot", "alerts")
        return hook, url.rpartition("/")[2]

    def post(self, token: str, payload: object, **headers: str) -> tuple[int, str]:
        """Posts a payload to an incoming hook, and returns the status and the body. Retries during an election."""
        body = payload if isinstance(payload, bytes) else json.dumps(payload).encode()
        named = {name.replace("_", "-"): value for name, value in headers.items()}

        def attempt() -> tuple[int, str] | None:
            status, _, answer = retry_while_unavailable(
                lambda: self.nodes.request(self.any_node(), "POST", f"/hooks/{token}", body, named)
            )
            return None if answer == b"service_unavailable" else (status, answer.decode())

        return wait_until(attempt, "the hook is available")

    def verify(self, *checks: tuple[str, Call]) -> list[str]:
        """Verifies each call with its secret. Returns the type of each call, or the name of the library's error."""
        request = json.dumps([[secret, call.body, call.headers] for secret, call in checks])
        return list(json.loads(self.run_client("node", "-e", VERIFY_WITH_STANDARD_WEBHOOKS, stdin=request)))

    def start_alertmanager(self, token: str, node: int) -> Alertmanager:
        url = f"https://127.0.0.1:{self.nodes.http[node]}/hooks/{token}"
        return self.enterContext(Alertmanager(self.folder / f"alertmanager-{node}", url, self.client_environment()))

    def posted_alerts(self) -> list[str]:
        """Returns the names of the alerts in #ops, including repeated ones."""
        return re.findall(r"\[FIRING:1\] (\w+)", "\n".join(self.bodies(self.ops)))
