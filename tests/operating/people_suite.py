"""Tests registration, invitations, sessions and the login rate limit on real nodes."""
import contextlib
import os
import unittest
from concurrent.futures import ThreadPoolExecutor
from typing import Any
from unittest import mock

from fixtures import PASSWORD, CliTest, LoginClient, register, request_id, wait_until

FIREFOX = "Mozilla/5.0 (Android 14; Mobile; rv:133.0) Gecko/133.0 Firefox/133.0"


class Accounts(CliTest):
    def setUp(self) -> None:
        super().setUp()
        self.nodes.flags = {node: ["--proxies", "127.0.1.0/28, ::1"] for node in self.nodes.ids}
        self.nodes.start()

    def log_in(self, address: str, password: str, name: str = "ann", node: int = 1, **headers: str) -> Any:
        def attempt() -> Any:
            with contextlib.closing(LoginClient(self.nodes, node, address, **headers)) as client:
                response = client.log_in(name, password)
            return response.get("code") not in ("unavailable", "deadline_exceeded") and response

        return wait_until(attempt, "an answer")

    def test_invitation_password_reset_and_disabling_an_account(self) -> None:
        for common in ("password", "Password1!", "qwerty123", "12345678", "iloveyou1"):
            self.assertIn("too common", self.run_as("ann", "register", "ann", code=1, password=common))
        self.run_as("ann", "register", "ann")
        self.run_as("ann", "admin", "registration", "Invitation")
        self.assertIn("need an invitation", self.run_as("bob", "register", "bob", code=1))
        invitation = self.run_as("ann", "admin", "invite")
        self.assertRegex(invitation, r"^http://127.0.0.1:\d+/#/invite/[0-9a-f]{32}\n$")
        self.nodes.kill_node(1)
        for write_id in [request_id()] * 2:
            self.run_as(
                "bob", "register", "bob", "--invitation", f"<{invitation.strip()}>\r\n", "--request-id", write_id
            )
        self.assertIn("used up", self.run_as("cy", "register", "cy", "--invitation", invitation, code=1))
        for words in ("audit", "links", "people", "invite", "sessions ann", "reset ann"):
            self.assertIn("Only an admin", self.run_as("bob", "admin", *words.split(), code=1))

        # The only admin has forgotten her password, so the operator creates a reset link. This must work even at a node
        # that has not reached one of its peers since its own start. To set that up, restart node 2 while node 1 is
        # down.
        self.nodes.stop_node(2)
        self.nodes.start_node(2)
        self.run_as("bob", "room", "create", "first")
        reset = self.run_as("nobody", "admin", "reset", "ann", "--data", self.folder / "n2")
        for write_id in [request_id()] * 2:
            self.run_as("ann", "reset-password", reset, "--request-id", write_id, password="plum kettle river")
        self.run_as("ann", "reset-password", reset, code=1)
        self.assertIn("ended", self.run_as("ann", "inbox", code=1))
        self.run_as("ann", "login", "ann", password="plum kettle river")

        self.run_as("ann", "admin", "disable", "bob")
        self.run_as("bob", "inbox", code=1)
        self.assertIn("disabled", self.run_as("bob", "login", "bob", code=1))
        self.assertRegex(self.run_as("ann", "admin", "people"), r"ann +admin .*\nbob +disabled")
        self.run_as("ann", "admin", "revoke", self.json_rows("ann", "admin", "invite", "--uses", 5)[0]["link"]["id"])
        self.assertEqual(self.run_as("ann", "admin", "links"), "")
        self.assertEqual(
            [
                (entry["actor"], entry["action"], entry["subject"], entry["address"])
                for entry in self.json_rows("ann", "admin", "audit", "--admins", "--limit", 4)[2:]
            ],
            [("ann", "ACTION_DISABLED", "bob", "127.0.0.1"), ("", "ACTION_CREATED_RESET_LINK", "ann", "")],
        )
        self.nodes.start_node(1)
        self.parley_despite_elections("--timeout", 60, "cluster", "verify", "--data", "n1")
        self.nodes.stop()
        for file in [self.nodes.log_file(2), *(self.folder / "n2").rglob("*")]:
            for secret in (invitation.strip()[-32:], reset.strip()[-32:], "plum kettle river"):
                self.assertFalse(file.is_file() and secret.encode() in file.read_bytes(), file)

    def test_commands_work_in_a_turkish_locale(self) -> None:
        # In Turkish, "I" is not the upper case of "i", so the C library converts neither letter into the other.
        self.command("localedef", "--inputfile=tr_TR", "--charmap=UTF-8", self.folder / "tr_TR.UTF-8")
        self.run_as("ann", "register", "ann")
        with mock.patch.dict(os.environ, LOCPATH=str(self.folder), LC_ALL="tr_TR.UTF-8"):
            self.assertEqual(self.command("locale", "language"), "Turkish\n")
            self.run_as("ann", "admin", "registration", "invitation")
            self.run_as("ann", "login", "ann")
            self.assertIn("logged in", self.run_as("ann", "admin", "audit"))

    def test_sessions_show_device_and_trust_forwarded_address_only_from_proxies(self) -> None:
        self.run_as("ann", "register", "ann")
        self.log_in("127.0.1.16", PASSWORD, X_Forwarded_For="192.0.2.1", User_Agent="curl\xff<b>/8")
        self.log_in(
            "127.0.1.15", PASSWORD, X_Forwarded_For="192.0.2.1, [2001:DB8::7]:443, 127.0.1.2", User_Agent=FIREFOX
        )
        sessions = self.json_rows("ann", "sessions")
        self.assertEqual(
            [(session["address"], session["device"], session["current"]) for session in sessions],
            [
                ("2001:db8::7", "Firefox on Android", False),
                ("127.0.1.16", "curl", False),
                ("127.0.0.1", "parley on Linux", True),
            ],
        )
        self.run_as("ann", "sessions", "--end", sessions[0]["id"])
        self.assertEqual(self.json_rows("ann", "sessions"), sessions[1:])
        self.run_as("ann", "sessions", "--end", "all")
        self.assertEqual(self.json_rows("ann", "sessions"), sessions[2:])

    def test_login_rate_limit_is_shared_by_all_nodes_and_survives_restart(self) -> None:
        register(self.nodes)
        wrong = self.log_in("127.0.0.2", "not the one")
        self.assertEqual(self.log_in("127.0.0.2", "not the one", "nobody"), wrong)
        with ThreadPoolExecutor(15) as pool:  # All these addresses are in one /64 network.
            responses = list(
                pool.map(
                    lambda number: self.log_in(
                        "127.0.1.1", "not the one", node=1 + number % 3, X_Forwarded_For=f"2001:db8::{number}"
                    ),
                    range(15),
                )
            )
        self.assertIn(responses.count(wrong), range(1, 11))
        self.nodes.stop()
        self.nodes.start()
        self.assertIn(
            "Too many wrong passwords", self.log_in("127.0.1.1", PASSWORD, X_Forwarded_For="2001:db8::99")["message"]
        )
        self.assertIn("token", self.log_in("127.0.0.3", PASSWORD))


if __name__ == "__main__":
    unittest.main()
