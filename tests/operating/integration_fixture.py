"""The base class of the tests of Web Push, bots and hooks.

Each test starts the servers that receive the nodes' requests on 127.0.0.1, which --outgoing-allow permits.
"""
import base64
import contextlib
import json
import os
import random
import subprocess
from collections.abc import Iterable
from typing import Any

from fixtures import (
    NEW_KEY_OPTIONS,
    ROOT,
    TIMEOUT_S,
    Cluster,
    ProgramTest,
    Refused,
    register,
    request_id,
    retry_while_unavailable,
    wait_until,
)

# The server inserts this invisible character into a hook's text wherever the text could be mistaken for Markdown.
WORD_JOINER = "\u2060"


def random_bytes_of(secret: str) -> bytes:
    """Decodes a signing secret, an incoming hook's token or a bot's token, and returns its first 16 bytes."""
    if secret.startswith("whsec_"):
        return base64.b64decode(secret.removeprefix("whsec_"))[:16]
    return bytes.fromhex(secret) if len(secret) == 32 else base64.urlsafe_b64decode(secret + "==")[:16]


class IntegrationTest(ProgramTest):
    nodes: Cluster  # The cluster that the methods below use.
    ann: str  # The token of the admin Ann.

    def setUp(self) -> None:
        """Creates the self-signed certificate for the servers that receive pushes and calls."""
        super().setUp()
        self.receiver_ca = self.folder / "receiver.crt"
        self.receiver_pem = self.folder / "receiver.pem"
        self.command(
            "openssl",
            "req",
            "-x509",
            *NEW_KEY_OPTIONS,
            "-keyout",
            "receiver.key",
            "-out",
            self.receiver_ca,
            "-subj",
            "/CN=Test receiver",
            "-addext",
            "subjectAltName=IP:127.0.0.1",
        )
        self.receiver_pem.write_text(self.receiver_ca.read_text() + (self.folder / "receiver.key").read_text())

    def sending_cluster(self, count: int, *flags: object, name: str = ".", tls: bool = True) -> Cluster:
        """Creates a cluster that may send requests to the test's servers, without starting it."""
        cluster = self.cluster(count, name, tls)
        outgoing = (
            "--outgoing-allow",
            "127.0.0.1",
            "--outgoing-ca",
            self.receiver_ca,
            "--push-contact",
            "ops@example.org",
        )
        cluster.flags = {node: [*cluster.flags.get(node, []), *outgoing, *flags] for node in cluster.ids}
        return cluster

    def start_chat(self, count: int, *flags: object, tls: bool = True) -> None:
        """Starts a cluster with the admin Ann, who is also logged in to the CLI."""
        self.nodes = self.sending_cluster(count, *flags, tls=tls)
        self.nodes.start()
        self.ann = register(self.nodes)
        self.log_in_to_cli("ann")
        self.wait_for_newest_format(self.ann)

    def wait_for_newest_format(self, admin: str) -> None:
        """Waits until every node knows that all nodes support the state format of bots, hooks and push."""
        write_id = request_id()

        def is_supported_at(node: int) -> bool:
            try:
                return bool(
                    retry_while_unavailable(
                        lambda: self.nodes.call(
                            "IntegrationService/SetPushEnabled", admin, node, requestId=write_id, enabled=True
                        )
                    )
                )
            except Refused as error:
                if error.code != "failed_precondition":
                    raise
                return False

        wait_until(lambda: all(map(is_supported_at, self.nodes.running)), "all nodes support the newest state format")

    def log_in_to_cli(self, name: str) -> None:
        trust = ("--authority", self.nodes.folder / "tls/authority.crt") if self.nodes.tls else ()
        self.cli("--servers", self.nodes.client_addresses(), *trust, "login", name)

    def cli(self, *arguments: object, code: int | None = 0) -> str:
        """Runs the CLI as the user who logged in last. Returns the output without the final line break."""
        return self.parley("--timeout", 60, *arguments, code=code).rstrip("\n")

    def cli_rows(self, *arguments: object, code: int | None = 0) -> list[Any]:
        return [json.loads(line) for line in self.cli("--json", *arguments, code=code).splitlines()]

    def any_node(self) -> int:
        return random.choice(list(self.nodes.running))

    def call(self, method: str, token: str = "", **fields: Any) -> Any:
        """Calls a method at any running node, and retries during an election."""
        return retry_while_unavailable(lambda: self.nodes.call(method, token, self.any_node(), **fields))

    def write(self, method: str, token: str, **fields: Any) -> Any:
        """Like call(), but with one request id for all attempts, so that the write takes effect once."""
        return self.call(method, token, requestId=request_id(), **fields)

    def send(self, token: str, body: str, **destination: object) -> int:
        """Sends a message and returns its id."""
        return int(self.write("MessageService/SendMessage", token, body=body, **destination)["position"])

    def create_room(self, name: str, *members: str) -> str:
        """Creates a public room that Ann owns, and returns its id. The accounts with the tokens `members` join it."""
        room = str(self.write("RoomService/CreateRoom", self.ann, name=name)["roomId"])
        for token in members:
            self.write("RoomService/JoinRoom", token, roomId=room)
        return room

    def messages(self, **selection: object) -> list[Any]:
        """Returns the messages that Ann sees, oldest first, without the word joiners in their text. `selection` holds
        the fields of ListMessages that choose the conversation.
        """
        found = retry_while_unavailable(
            lambda: list(
                self.nodes.pages(
                    "MessageService/ListMessages", "messages", self.ann, self.any_node(), pageSize=500, **selection
                )
            )
        )
        return [message | {"body": message["body"].replace(WORD_JOINER, "")} for message in found]

    def bodies(self, room: str) -> list[str]:
        return [message["body"] for message in self.messages(conversationId=room)]

    def kill_leader(self) -> int:
        """Kills the leader and returns its id. All nodes must be running."""
        leader = int(wait_until(self.nodes.leader, "all nodes follow one leader"))
        self.nodes.kill_node(leader)
        return leader

    def doctor_warns_about(self, subject: str) -> bool:
        findings = self.cli_rows("cluster", "doctor", "--data", self.nodes.data_folder(self.any_node()), code=None)
        return any(finding["subject"] == subject and finding["health"] != "ok" for finding in findings)

    def client_environment(self) -> dict[str, str]:
        """Returns an environment without proxies, in which programs in Go, Python and Node trust the cluster's CA."""
        variables = ("SSL_CERT_FILE", "REQUESTS_CA_BUNDLE", "GRPC_DEFAULT_SSL_ROOTS_FILE_PATH", "NODE_EXTRA_CA_CERTS")
        trust = dict.fromkeys(variables, str(self.nodes.folder / "tls/authority.crt")) if self.nodes.tls else {}
        return {"PATH": os.environ["PATH"], "HOME": str(self.folder), "LANG": "C.UTF-8"} | trust

    def run_client(self, *arguments: object, stdin: str = "") -> str:
        """Runs a third-party program and returns its output. It runs in web/, where Node finds the npm packages."""
        done = subprocess.run(
            [str(word) for word in arguments],
            cwd=ROOT / "web",
            env=self.client_environment(),
            input=stdin,
            capture_output=True,
            text=True,
            timeout=TIMEOUT_S,
        )
        self.assertEqual(done.returncode, 0, f"{arguments}\n{done.stdout}{done.stderr}")
        return done.stdout

    def data_folders_contain(self, needle: bytes) -> bool:
        for file in (
            file for node in self.nodes.ids for file in self.nodes.data_folder(node).rglob("*") if file.is_file()
        ):
            with contextlib.suppress(FileNotFoundError):  # A running node may delete the file meanwhile.
                if needle in file.read_bytes():
                    return True
        return False

    def assert_not_shown(self, secrets: Iterable[str]) -> None:
        """Checks that no secret appears in the nodes' logs and metrics, or in what the doctor and the audit log say."""
        data = self.nodes.data_folder(self.any_node())
        shown = [
            *(self.nodes.log_file(node).read_text() for node in self.nodes.ids),
            *(self.nodes.request(node, "GET", "/metrics")[2].decode() for node in self.nodes.running),
            self.cli("cluster", "doctor", "--data", data, code=None),
            self.cli("admin", "audit", "--data", data),
            self.cli("admin", "push", "--failures", "--data", data),
        ]
        for secret in secrets:
            for text in shown:
                self.assertNotIn(secret, text)

    def assert_neither_shown_nor_stored(self, *secrets: str) -> None:
        """Like assert_not_shown(), but also searches the data folders for the secrets, as text and as bytes."""
        self.assert_not_shown(secrets)
        for secret in secrets:
            self.assertFalse(
                self.data_folders_contain(secret.encode()) or self.data_folders_contain(random_bytes_of(secret)), secret
            )
