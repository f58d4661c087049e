#!/usr/bin/env python3
"""containers_soak.py [IMAGE]: the five containers of the compose file under podman, in a network namespace that leads
nowhere. Without IMAGE the Containerfile is built first. Needs root."""
import contextlib
import json
import os
import subprocess
import sys
import unittest
from typing import Any
from unittest import mock

from ground import PASSWORD, ROOT, Ground, request_id, wait_until
from machines import Namespace

PROJECT = f"parley-test-{os.getpid()}"
NODES = range(1, 6)


class Containers(Ground):
    def setUp(self) -> None:
        super().setUp()
        # Both also where the test itself is in a container: crun wants cgroups of version 2, podman a million descriptors.
        settings = self.folder / "containers.conf"
        settings.write_text('[containers]\ndefault_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]\n[engine]\nruntime = "runc"\n')
        self.enterContext(mock.patch.dict(os.environ, CONTAINERS_CONF=str(settings)))
        image = sys.argv[1] if sys.argv[1:] else "parley-test"
        if not sys.argv[1:]:
            subprocess.run(["podman", "build", "-f", "packaging/Containerfile", "-t", image, "."], cwd=ROOT, check=True)
        for node in NODES:  # compose builds none that is there
            self.command("podman", "tag", image, f"{PROJECT}_node{node}")
            self.addCleanup(self.command, "podman", "untag", image, f"{PROJECT}_node{node}")
        namespace = self.enterContext(Namespace("containers"))
        namespace.ip("link set lo up")
        self.inside = ["nsenter", f"--net=/run/netns/{namespace.name}"]
        self.addCleanup(self.command, *self.inside, "podman", "network", "rm", "--force", f"{PROJECT}_default")
        self.addCleanup(self.command, "podman", "volume", "rm", "--force", *(f"{PROJECT}_node{node}" for node in NODES))
        self.addCleanup(self.compose, "down")

    def compose(self, *words: str) -> None:
        self.command(*self.inside, "podman-compose", "-f", ROOT / "packaging/compose.yaml", "-p", PROJECT, *words)

    def call(self, node: int, method: str, token: str = "", **fields: Any) -> Any:
        """At the port that it publishes, until it is answered."""
        def attempt() -> Any:
            with contextlib.suppress(ValueError):
                return json.loads(self.command(*self.inside, "curl", "-fs", "--noproxy", "*", "--json", json.dumps(fields),
                                               *(["--oauth2-bearer", token] if token else []),
                                               f"http://localhost:{8079 + node}/parley.v1.{method}", code=None))
        return wait_until(attempt, f"node {node} answers {method}")

    def test_they_chat_with_two_killed_and_keep_it_when_made_anew(self) -> None:
        def send(node: int, body: str) -> None:
            self.call(node, "MessageService/SendMessage", token, recipient="ann", body=body, requestId=request_id())

        self.compose("up", "-d")
        token = self.call(1, "AccountService/CreateAccount", name="ann", password=PASSWORD, requestId=request_id())["token"]
        for node in NODES:
            send(node, f"at {node}")
        self.command(*self.inside, "podman", "kill", f"{PROJECT}_node1_1", f"{PROJECT}_node2_1")
        send(3, "without two")
        self.compose("down")
        self.compose("up", "-d")
        for node in NODES:
            self.assertEqual([each["body"] for each in self.call(node, "MessageService/ListMessages", token)["messages"]],
                             [*(f"at {number}" for number in NODES), "without two"])
        self.assertIn("5 of 5", self.command("podman", "exec", f"{PROJECT}_node1_1", "parley", "cluster", "doctor", "--data", "/var/lib/parley"))


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
