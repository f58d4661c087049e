"""Who may come in, on real nodes: by the command line, and from several addresses."""
import contextlib
import unittest
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from ground import PASSWORD, Team, Visitor, begin, end, register, request_id, wait_until

FIREFOX = "Mozilla/5.0 (Android 14; Mobile; rv:133.0) Gecko/133.0 Firefox/133.0"


class People(Team):
    def setUp(self) -> None:
        super().setUp()
        self.nodes.flags = {node: ["--proxies", "127.0.1.0/28, ::1"] for node in self.nodes.ids}
        self.nodes.start()

    def log_in(self, address: str, password: str, name: str = "ann", node: int = 1, **headers: str) -> Any:
        def attempt() -> Any:
            with contextlib.closing(Visitor(self.nodes, node, address, **headers)) as visitor:
                answer = visitor.log_in(name, password)
            return answer.get("code") not in ("unavailable", "deadline_exceeded") and answer
        return wait_until(attempt, "an answer")

    def test_a_team_comes_in_forgets_and_leaves(self) -> None:
        for common in ("password", "Password1!", "qwerty123", "12345678", "iloveyou1"):
            self.assertIn("too common", self.by("ann", "register", "ann", code=1, password=common))
        self.by("ann", "register", "ann")
        self.by("ann", "admin", "registration", "Invitation")
        self.assertIn("need an invitation", self.by("bob", "register", "bob", code=1))
        invitation = self.by("ann", "admin", "invite")
        self.assertRegex(invitation, r"^http://127.0.0.1:\d+/#/invite/[0-9a-f]{32}\n$")
        end(self.nodes, 1, kill=True)
        for once in [request_id()] * 2:
            self.by("bob", "register", "bob", "--invitation", f"<{invitation.strip()}>\r\n", "--request-id", once)
        self.assertIn("used up", self.by("cy", "register", "cy", "--invitation", invitation, code=1))
        for words in ("audit", "links", "people", "invite", "sessions ann", "reset ann"):
            self.assertIn("Only an admin", self.by("bob", "admin", *words.split(), code=1))

        # The only admin has forgotten, too; and the node that is asked has not heard of node 1 since it started.
        end(self.nodes, 2)
        begin(self.nodes, 2)
        self.by("bob", "room", "create", "first")
        reset = self.by("nobody", "admin", "reset", "ann", "--data", self.folder / "n2")
        for once in [request_id()] * 2:
            self.by("ann", "reset-password", reset, "--request-id", once, password="plum kettle river")
        self.by("ann", "reset-password", reset, code=1)
        self.assertIn("ended", self.by("ann", "inbox", code=1))
        self.by("ann", "login", "ann", password="plum kettle river")

        self.by("ann", "admin", "disable", "bob")
        self.by("bob", "inbox", code=1)
        self.assertIn("disabled", self.by("bob", "login", "bob", code=1))
        self.assertRegex(self.by("ann", "admin", "people"), r"ann +admin .*\nbob +disabled")
        self.by("ann", "admin", "revoke", self.rows("ann", "admin", "invite", "--uses", 5)[0]["link"]["id"])
        self.assertEqual(self.by("ann", "admin", "links"), "")
        self.assertEqual([(each["actor"], each["action"], each["subject"], each["address"])
                          for each in self.rows("ann", "admin", "audit", "--admins", "--limit", 4)[2:]],
                         [("ann", "ACTION_DISABLED", "bob", "127.0.0.1"), ("", "ACTION_CREATED_RESET_LINK", "ann", "")])
        begin(self.nodes, 1)
        self.by("nobody", "cluster", "verify", "--data", self.folder / "n1")
        self.nodes.stop()
        for file in [self.nodes.log_file(2), *(self.folder / "n2").rglob("*")]:
            for secret in (invitation.strip()[-32:], reset.strip()[-32:], "plum kettle river"):
                self.assertFalse(file.is_file() and secret.encode() in file.read_bytes(), file)

    def test_sessions_by_device_and_only_proxies_are_believed(self) -> None:
        self.by("ann", "register", "ann")
        self.log_in("127.0.1.16", PASSWORD, X_Forwarded_For="192.0.2.1", User_Agent="curl\xff<b>/8")
        self.log_in("127.0.1.15", PASSWORD, X_Forwarded_For="192.0.2.1, [2001:DB8::7]:443, 127.0.1.2", User_Agent=FIREFOX)
        sessions = self.rows("ann", "sessions")
        self.assertEqual([(each["address"], each["device"], each["current"]) for each in sessions],
                         [("2001:db8::7", "Firefox on Android", False), ("127.0.1.16", "curl", False), ("127.0.0.1", "parley on Linux", True)])
        self.by("ann", "sessions", "--end", sessions[0]["id"])
        self.assertEqual(self.rows("ann", "sessions"), sessions[1:])
        self.by("ann", "sessions", "--end", "all")
        self.assertEqual(self.rows("ann", "sessions"), sessions[2:])

    def test_the_budget_is_one_for_all_nodes_and_outlives_them(self) -> None:
        register(self.nodes)
        wrong = self.log_in("127.0.0.2", "not the one")
        self.assertEqual(self.log_in("127.0.0.2", "not the one", "nobody"), wrong)
        with ThreadPoolExecutor(15) as pool:  # all of one /64
            answers = list(pool.map(lambda at: self.log_in("127.0.1.1", "not the one", node=1 + at % 3,
                                                           X_Forwarded_For=f"2001:db8::{at}"), range(15)))
        self.assertIn(answers.count(wrong), range(1, 11))
        self.nodes.stop()
        self.nodes.start()
        self.assertIn("Too many wrong passwords", self.log_in("127.0.1.1", PASSWORD, X_Forwarded_For="2001:db8::99")["message"])
        self.assertIn("token", self.log_in("127.0.0.3", PASSWORD))


if __name__ == "__main__":
    unittest.main()
