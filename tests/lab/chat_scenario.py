"""The eight chat operations with their errors, as one sequence of steps on real servers."""
from typing import Any

from lab_cluster import LabCluster, LabTest


class ChatScenario(LabTest):
    cluster_under_test: LabCluster

    def after_step(self) -> None:
        """A subclass can disturb the servers here."""

    def step(self, *words: str, user: str = "") -> Any:
        """Runs a command that must succeed."""
        result = self.done(self.cluster_under_test.ask(*words, user=user))
        self.after_step()
        return result

    def refused(self, refusal: str, *words: str, user: str = "") -> None:
        self.assert_refused(self.cluster_under_test.ask(*words, user=user), refusal)

    def listing(self, user: str) -> list[tuple[str, str, str, bool]]:
        messages = self.done(self.cluster_under_test.ask("messages", user=user))["messages"]
        return [(message["sender"], message["recipient"], message["text"], message["is_read"]) for message in messages]

    def accounts(self, *glob: str) -> list[str]:
        return list(self.done(self.cluster_under_test.ask("accounts", *glob))["accounts"])

    def run_scenario(self, protocol: str) -> None:
        cluster = self.cluster_under_test = self.new_cluster(protocol)
        cluster.start(1, 2, 3)
        self.check_accounts()
        self.check_messages()
        self.check_account_deletion()
        cluster.wait_for_texts("alice", ["Still here?"], 1, 2, 3)

    def check_accounts(self) -> None:
        self.assertEqual(self.accounts(), [])
        for user in ("bob", "alice", "anna"):
            self.step("create-account", user, f"{user}-secret")
        self.refused("account_exists", "create-account", "alice", "another")
        self.refused("invalid_argument", "create-account", "no/slash", "secret")

        self.step("login", "alice", "alice-secret")
        self.refused("wrong_password", "login", "alice", "another")
        self.refused("no_such_account", "login", "carol", "carol-secret")

        self.assertEqual(self.accounts(), ["alice", "anna", "bob"])
        self.assertEqual(self.accounts("a*"), ["alice", "anna"])
        self.assertEqual(self.accounts("b?b"), ["bob"])
        self.assertEqual(self.accounts("' OR 1 --"), [])

    def check_messages(self) -> None:
        question = self.step("send", "bob", "Lunch", "at", "noon?", user="alice")["messages"][0]["id"]
        answer = self.step("send", "alice", "Gern, bis später 🍕", user="bob")["messages"][0]["id"]
        self.refused("no_such_recipient", "send", "carol", "Hello", user="alice")
        self.refused("no_such_account", "send", "bob", "Hello", user="carol")
        self.refused("invalid_argument", "send", "bob", "x" * 2001, user="alice")
        self.refused("wrong_password", "--user", "alice", "--password", "another", "messages")
        conversation = [("alice", "bob", "Lunch at noon?", False), ("bob", "alice", "Gern, bis später 🍕", False)]
        self.assertEqual(self.listing("alice"), conversation)
        self.assertEqual(self.listing("bob"), conversation)
        self.assertEqual(self.listing("anna"), [])

        # Only the recipient may mark a message as read.
        self.refused("no_such_message", "mark-read", question, user="alice")
        self.refused("no_such_message", "mark-read", "999", user="bob")
        self.step("mark-read", question, user="bob")
        self.assertEqual([is_read for *_, is_read in self.listing("alice")], [True, False])

        self.refused("no_such_message", "delete-message", answer, user="anna")
        self.step("delete-message", answer, user="alice")
        self.refused("no_such_message", "delete-message", answer, user="bob")
        self.assertEqual(self.listing("bob"), [("alice", "bob", "Lunch at noon?", True)])

        later = self.step("send", "anna", "Still here?", user="alice")["messages"][0]["id"]
        self.assertNotIn(later, (question, answer))

    def check_account_deletion(self) -> None:
        self.refused("wrong_password", "--user", "bob", "--password", "another", "delete-account")
        self.step("delete-account", user="bob")
        self.refused("no_such_account", "delete-account", user="bob")
        self.refused("no_such_recipient", "send", "bob", "Hello", user="alice")
        self.assertEqual(self.accounts(), ["alice", "anna"])
        self.assertEqual(self.listing("alice"), [("alice", "anna", "Still here?", False)])

        self.step("create-account", "bob", "bob-secret")
        self.assertEqual(self.listing("bob"), [])
