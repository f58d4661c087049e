#!/usr/bin/env python3
"""Runs the commands of docs/operate/containers.md with podman, in an isolated network namespace. Needs root.

    containers_soak.py [IMAGE]

Without IMAGE, the Containerfile is built first.
"""
import contextlib
import json
import os
import re
import subprocess
import sys
import unittest
from typing import Any
from unittest import mock

from fixtures import PASSWORD, ROOT, ProgramTest, request_id, wait_until
from machines import Namespace
from manual import shell_blocks

PROJECT = f"parley-test-{os.getpid()}"
NODES = range(1, 6)
# The shell blocks of docs/operate/containers.md in their order. If that page gets another block, this line fails, so
# that no block goes untested.
COMPOSE_UP, COMPOSE_DOWN, BUILD_IMAGE, RUN_ONE_SERVER, RESTORE = shell_blocks(["containers"]).values()


class Containers(ProgramTest):
    def setUp(self) -> None:
        super().setUp()
        # These settings let the test itself run in a container. By default, podman asks for a million file descriptors,
        # and uses the runtime crun, which needs cgroups version 2. The container around the test may provide neither.
        settings = self.folder / "containers.conf"
        settings.write_text(
            '[containers]\ndefault_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]\n[engine]\nruntime = "runc"\n'
        )
        self.enterContext(mock.patch.dict(os.environ, CONTAINERS_CONF=str(settings)))
        self.image = sys.argv[1] if sys.argv[1:] else "parley-test"
        if not sys.argv[1:]:
            subprocess.run(
                [self.image if word == "parley" else word for word in BUILD_IMAGE.split()], cwd=ROOT, check=True
            )
        namespace = self.enterContext(Namespace("containers"))
        namespace.ip("link set lo up")
        self.in_namespace = ["nsenter", f"--net=/run/netns/{namespace.name}"]

    def prepare_compose(self) -> None:
        for node in NODES:  # Tag the image in advance, so that podman-compose uses it instead of building its own.
            self.command("podman", "tag", self.image, f"{PROJECT}_node{node}")
            self.addCleanup(self.command, "podman", "untag", self.image, f"{PROJECT}_node{node}")
        self.addCleanup(self.command, *self.in_namespace, "podman", "network", "rm", "--force", f"{PROJECT}_default")
        self.addCleanup(self.command, "podman", "volume", "rm", "--force", *(f"{PROJECT}_node{node}" for node in NODES))
        self.addCleanup(self.compose, COMPOSE_DOWN)

    def compose(self, documented: str) -> None:
        """Runs a documented compose command under this test's own project name."""
        program, *arguments = (ROOT / word if word.startswith("packaging/") else word for word in documented.split())
        self.command(*self.in_namespace, program, "-p", PROJECT, *arguments)

    def call(self, node: int, method: str, token: str = "", **fields: Any) -> Any:
        """Calls the method on the node's published port, and retries until the node responds."""

        def attempt() -> Any:
            with contextlib.suppress(ValueError):
                return json.loads(
                    self.command(
                        *self.in_namespace,
                        "curl",
                        "-fs",
                        "--noproxy",
                        "*",
                        "--json",
                        json.dumps(fields),
                        *(["--oauth2-bearer", token] if token else []),
                        f"http://localhost:{8079 + node}/parley.v1.{method}",
                        code=None,
                    )
                )

        return wait_until(attempt, f"node {node} answers {method}")

    def test_chat_survives_two_killed_containers_and_recreating_all(self) -> None:
        def send(node: int, body: str) -> None:
            self.call(node, "MessageService/SendMessage", token, recipient="ann", body=body, requestId=request_id())

        self.prepare_compose()
        self.compose(COMPOSE_UP)
        token = self.call(1, "AccountService/CreateAccount", name="ann", password=PASSWORD, requestId=request_id())[
            "token"
        ]
        for node in NODES:
            send(node, f"at {node}")
        self.command(*self.in_namespace, "podman", "kill", f"{PROJECT}_node1_1", f"{PROJECT}_node2_1")
        send(3, "without two")
        self.compose(COMPOSE_DOWN)
        self.compose(COMPOSE_UP)
        for node in NODES:
            self.assertEqual(
                [message["body"] for message in self.call(node, "MessageService/ListMessages", token)["messages"]],
                [*(f"at {number}" for number in NODES), "without two"],
            )
        doctor = ("podman", "exec", f"{PROJECT}_node1_1", "parley", "cluster", "doctor", "--data", "/var/lib/parley")
        wait_until(
            lambda: self.run_program(*doctor).returncode == 0 and "5 of 5" in self.command(*doctor, code=None),
            "the doctor finds five working voters and no problem",
        )

    def run_documented(self, script: str) -> str:
        """Runs a documented script with this test's own volumes, container and image, so that a real chat stays
        untouched.
        """
        script = script.replace("-v parley-", f"-v {PROJECT}-")
        script = re.sub(r"(--name|exec|stop|start) parley\b", rf"\1 {PROJECT}", script)
        script = re.sub(r"(\$VOLUMES|--entrypoint parley) parley ", rf"\1 {self.image} ", script)
        return self.command(*self.in_namespace, "sh", "-ec", script)

    def call_one_server(self, method: str, token: str = "", **fields: Any) -> Any:
        """Calls the method over TLS at the chat's domain. Returns the response, which may be an error."""
        return json.loads(
            self.command(
                *self.in_namespace,
                "curl",
                "-s",
                "--noproxy",
                "*",
                "--cacert",
                "authority.crt",
                "--json",
                json.dumps(fields),
                *(["--oauth2-bearer", token] if token else []),
                "--resolve",
                "chat.example.org:443:127.0.0.1",
                f"https://chat.example.org/parley.v1.{method}",
            )
        )

    def test_one_server_requires_an_invitation_and_can_be_restored(self) -> None:
        def register(**fields: str) -> Any:
            return self.call_one_server(
                "AccountService/CreateAccount", name="ann", password=PASSWORD, requestId=request_id(), **fields
            )

        def send(body: str) -> None:
            self.assertIn(
                "position",
                self.call_one_server(
                    "MessageService/SendMessage", token, recipient="ann", body=body, requestId=request_id()
                ),
            )

        self.addCleanup(
            self.command,
            "podman",
            "volume",
            "rm",
            "--force",
            *(f"{PROJECT}-{name}" for name in ("data", "tls", "backups")),
        )
        self.addCleanup(self.command, *self.in_namespace, "podman", "rm", "--force", "--ignore", PROJECT)
        output = self.run_documented(RUN_ONE_SERVER)
        self.command("podman", "cp", f"{PROJECT}:/etc/parley/tls/authority.crt", "authority.crt")
        self.assertIn("invitation", register().get("message", "the account was created"))
        token = register(invitation=re.findall(r"https://chat\.example\.org/\S*/(\S+)", output)[0])["token"]

        send("before the backup")
        self.command("podman", "exec", PROJECT, "parley", "cluster", "backups", "now")
        send("after the backup")
        variables = "".join(re.findall(r"^[A-Z]+=.*\n", RUN_ONE_SERVER, re.MULTILINE))
        self.run_documented(variables + RESTORE)
        messages = self.call_one_server("MessageService/ListMessages", token)["messages"]
        self.assertEqual([message["body"] for message in messages], ["before the backup"])


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
