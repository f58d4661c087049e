"""The push service on loopback and its subscribed devices, for the tests of Web Push.

The service is tests/web_push/push_service.mjs. Its first comment describes the JSON values that this module passes on.
"""
import dataclasses
import http.client
import json
import os
import re
import ssl
import subprocess
import threading
import urllib.parse
from typing import Any

from fixtures import ROOT, TIMEOUT_S, wait_until
from integration_fixture import IntegrationTest

APP_URL = "https://chat.example.org/"  # The nodes only copy this URL into notifications, and never request it.
ACCEPTED = 201
NO_RESPONSE = 0


def notification_of(push: Any) -> Any:
    return json.loads(push["payload"])["notification"]


def message_id_of(push: Any) -> int:
    """Returns the id of the message that a tap on the notification opens, or 0 for a test push."""
    match = re.search(r"#/message/(\d+)", notification_of(push)["navigate"])
    return int(match[1]) if match else 0


class PushService:
    """A connection to the push service. It is thread-safe, and sends one request at a time."""

    def __init__(self, origin: str, tls: ssl.SSLContext) -> None:
        self.connection = http.client.HTTPSConnection(
            urllib.parse.urlsplit(origin).netloc, timeout=TIMEOUT_S, context=tls
        )
        self.lock = threading.Lock()

    def request(self, path: str, body: object = None) -> Any:
        """Sends a POST if there is a body, and otherwise a GET."""
        with self.lock:
            self.connection.request("GET" if body is None else "POST", path, None if body is None else json.dumps(body))
            response = self.connection.getresponse()
            content = json.load(response)
        assert response.status == 200, content
        return content

    def pushes(self, skipped: int = 0) -> list[Any]:
        """Returns the pushes to all devices in the order of their arrival, without the first `skipped`."""
        return list(self.request(f"/pushes/{skipped}"))


@dataclasses.dataclass
class Device:
    service: PushService
    token: str  # The token of the session that has subscribed.
    endpoint: str
    auth: str  # The secret that the device shares with the cluster.

    @property
    def path(self) -> str:
        return urllib.parse.urlsplit(self.endpoint).path

    def respond_with(self, *statuses: int, **headers: str) -> None:
        """Makes the service respond to the next pushes with these HTTP statuses. It accepts all later pushes."""
        named = {name.replace("_", "-"): value for name, value in headers.items()}
        self.service.request(f"{self.path}/script", [{"status": status, "headers": named} for status in statuses])

    def fail_with(self, status: int) -> None:
        """Makes the next 100 pushes fail with this HTTP status. recover() ends the failures early."""
        self.respond_with(*[status] * 100)

    def recover(self) -> None:
        self.respond_with()

    def pushes(self) -> list[Any]:
        return list(self.service.request(f"{self.path}/pushes"))

    def statuses(self) -> list[int]:
        return [push["status"] for push in self.pushes()]

    def accepted(self) -> list[Any]:
        return [push for push in self.pushes() if push["status"] == ACCEPTED]

    def shown(self) -> list[tuple[str, str]]:
        """Returns the title and the body of each accepted push."""
        return [(notification["title"], notification["body"]) for notification in map(notification_of, self.accepted())]

    def wait_for(self, *messages: int) -> None:
        """Waits until the service has accepted a push for each of the messages."""
        wait_until(
            lambda: set(messages) <= set(map(message_id_of, self.accepted())), f"pushes for the messages {messages}"
        )


class PushTest(IntegrationTest):
    def setUp(self) -> None:
        super().setUp()
        process = self.enterContext(
            subprocess.Popen(
                ["node", ROOT / "tests/web_push/push_service.mjs", self.receiver_pem],
                stdout=subprocess.PIPE,
                text=True,
                env={"PATH": os.environ["PATH"]},
            )
        )
        self.addCleanup(process.kill)
        assert process.stdout
        first_line = process.stdout.readline()
        self.assertRegex(first_line, "^listening on ")
        self.service = PushService(first_line.split()[-1], ssl.create_default_context(cafile=self.receiver_ca))
        self.addCleanup(self.service.connection.close)

    def tearDown(self) -> None:
        """Fails if the service could not verify or decrypt some push. A push that was merely too large (413) is
        allowed.
        """
        self.assertEqual([push for push in self.service.pushes() if "problem" in push and push["status"] != 413], [])

    def subscribe(self, token: str, hide_text: bool = False, **service_options: int) -> Device:
        """Subscribes a new device for the session, in the steps that the web app takes."""
        key = self.call("PushService/GetPushKey", token)["serverKey"]
        browser = self.service.request("/subscriptions", {"applicationServerKey": key} | service_options)
        self.write(
            "PushService/SubscribePush",
            token,
            endpoint=browser["endpoint"],
            serverKey=key,
            appUrl=APP_URL,
            timeZone="UTC",
            hideText=hide_text,
            **browser["keys"],
        )
        return Device(self.service, token, browser["endpoint"], browser["keys"]["auth"])
