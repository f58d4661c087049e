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
COMPOSE_UP, COMPOSE_DOWN, BUILD_IMAGE, RUN_ONE_SERVER = shell_blocks(["containers"]).values()


class Containers(ProgramTest):
    def setUp(self) -> None:
        super().setUp()
        # These settings let the test itself run in a container. By default, podman asks for a million file descriptors,
        # and uses the runtime crun, which needs cgroups version 2. The container around the test may provide neither.
        settings = self.folder / "containers.conf"
        settings.write_text('[containers]\ndefault_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]\n[engine]\nruntime = "runc"\n')
        self.enterContext(mock.patch.dict(os.environ, CONTAINERS_CONF=str(settings)))
        self.image = sys.argv[1] if sys.argv[1:] else "parley-test"
        if not sys.argv[1:]:
            subprocess.run([self.image if word == "parley" else word for word in BUILD_IMAGE.split()], cwd=ROOT, check=True)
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
                return json.loads(self.command(*self.in_namespace, "curl", "-fs", "--noproxy", "*", "--json", json.dumps(fields),
                                               *(["--oauth2-bearer", token] if token else []),
                                               f"http://localhost:{8079 + node}/parley.v1.{method}", code=None))
        return wait_until(attempt, f"node {node} answers {method}")

    def test_chat_survives_two_killed_containers_and_recreating_all(self) -> None:
        def send(node: int, body: str) -> None:
            self.call(node, "MessageService/SendMessage", token, recipient="ann", body=body, requestId=request_id())

        self.prepare_compose()
        self.compose(COMPOSE_UP)
        token = self.call(1, "AccountService/CreateAccount", name="ann", password=PASSWORD, requestId=request_id())["token"]
        for node in NODES:
            send(node, f"at {node}")
        self.command(*self.in_namespace, "podman", "kill", f"{PROJECT}_node1_1", f"{PROJECT}_node2_1")
        send(3, "without two")
        self.compose(COMPOSE_DOWN)
        self.compose(COMPOSE_UP)
        for node in NODES:
            self.assertEqual([each["body"] for each in self.call(node, "MessageService/ListMessages", token)["messages"]],
                             [*(f"at {number}" for number in NODES), "without two"])
        self.assertIn("5 of 5", self.command("podman", "exec", f"{PROJECT}_node1_1", "parley", "cluster", "doctor", "--data", "/var/lib/parley"))

    def test_one_server_requires_an_invitation_and_keeps_its_account_in_a_restart(self) -> None:
        def call(method: str, **fields: Any) -> Any:
            with contextlib.suppress(ValueError):
                return json.loads(self.command(
                    *self.in_namespace, "curl", "-s", "--noproxy", "*", "--cacert", "authority.crt", "--json", json.dumps(fields),
                    "--resolve", "chat.example.org:443:127.0.0.1", f"https://chat.example.org/parley.v1.{method}", code=None))

        # Give the volumes, the container and the image this test's own names, so that a real chat stays untouched.
        script = re.sub(r"-v parley-", f"-v {PROJECT}-", RUN_ONE_SERVER)
        script = re.sub(r"(--name|exec) parley ", rf"\1 {PROJECT} ", script).replace(" parley \\\n", f" {self.image} \\\n")
        self.addCleanup(self.command, "podman", "volume", "rm", "--force", *(f"{PROJECT}-{name}" for name in ("data", "tls", "backups")))
        self.addCleanup(self.command, *self.in_namespace, "podman", "rm", "--force", "--ignore", PROJECT)
        output = self.command(*self.in_namespace, "sh", "-ec", script)
        self.command("podman", "cp", f"{PROJECT}:/etc/parley/tls/authority.crt", "authority.crt")

        account = {"name": "ann", "password": PASSWORD}
        self.assertIn("invitation", call("AccountService/CreateAccount", **account, requestId=request_id())["message"])
        invitation = re.findall(r"https://chat\.example\.org/\S*/(\S+)", output)[0]
        self.assertIn("token", call("AccountService/CreateAccount", **account, invitation=invitation, requestId=request_id()))
        self.command("podman", "exec", PROJECT, "parley", "cluster", "backups", "now", "--data", "/var/lib/parley")
        self.command(*self.in_namespace, "podman", "restart", PROJECT)
        wait_until(lambda: "token" in (call("AccountService/LogIn", **account) or {}), "ann can log in after the restart")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
