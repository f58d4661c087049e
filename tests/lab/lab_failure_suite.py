#!/usr/bin/env python3
"""Sends requests that depend on each other, while the three servers of a cluster are killed and restarted.

Where a design cannot pass a step, the test asserts what the design does instead. docs/lab/classroom.md explains those
steps.
"""
import unittest

from lab_cluster import LabTest, wait_until


class FailureCases:
    """The test cases that run against both simple designs, bully and write-to-all."""

    def setUp(self):
        super().setUp()
        self.servers = self.chat_cluster()

    def send(self, text):
        return self.done(self.servers.ask("send", "bob", text, user="alice"))["messages"][0]["id"]

    def test_each_server_in_turn_is_down(self):
        sent = []
        for server in (3, 2, 1):
            self.servers.wait_for_texts("bob", sent, 1, 2, 3)
            self.servers.kill(server)
            sent.append(f"without {server}")
            self.done(self.servers.ask("mark-read", self.send(sent[-1]), user="bob"))
            self.servers.start(server)
        self.servers.wait_for_texts("bob", sent, 1, 2, 3)
        for server in (1, 2, 3):
            messages = self.servers.ask("messages", user="bob", via=(server,))["messages"]
            self.assertEqual([message["is_read"] for message in messages], [True] * 3)

    def test_each_server_in_turn_is_alone(self):
        """The only running server is first 1, then 3, then 2.

        Each server handles a request that depends on the previous server's write. It starts before the previous server
        is killed, so that it can copy that write.
        """
        self.servers.kill(2, 3)
        self.done(self.servers.ask("create-account", "carol", "carol-secret"))
        self.servers.start(3)
        self.servers.kill(1)
        message = self.done(self.servers.ask("send", "bob", "from carol", user="carol"))["messages"][0]["id"]
        self.servers.start(2)
        self.servers.kill(3)
        self.done(self.servers.ask("mark-read", message, user="bob"))
        self.servers.start(1, 3)
        self.servers.wait_for_texts("carol", ["from carol"], 1, 2, 3)
        self.done(self.servers.ask("delete-message", message, user="bob"))
        self.servers.wait_for_texts("carol", [], 1, 2, 3)

    def test_no_server_is_running(self):
        self.servers.kill(1, 2, 3)
        self.assertEqual(self.servers.ask("accounts")["outcome"], "unavailable")
        self.assertEqual(self.servers.ask("send", "bob", "Hello", user="alice")["outcome"], "unknown")

    def test_survivors_that_never_meet_lose_a_message(self):
        """Server 1 acknowledges a write while it runs alone, and is killed. Server 2 then runs alone, and serves
        requests without having that write. Bully and write-to-all cannot avoid this loss.
        """
        wait_until(
            lambda: self.servers.ask("accounts", via=(2,))["accounts"] == ["alice", "bob"], "server 2 has the accounts"
        )
        self.servers.kill(2, 3)
        first = self.send("first")
        self.servers.kill(1)
        self.servers.start(2)
        self.assert_refused(self.servers.ask("mark-read", first, user="bob"), "no_such_message")
        self.send("second")

        self.servers.start(1)
        self.assertEqual(self.servers.texts("bob", via=(2,)), ["second"])
        self.assertEqual(self.servers.texts("bob", via=(1,)), self.texts_left_on_server_1)
        self.assertEqual(self.servers.texts("bob"), ["second"])


class Bully(FailureCases, LabTest):
    protocol = "bully"
    # These are the messages that server 1 holds at the end of test_survivors_that_never_meet_lose_a_message. Server 1
    # keeps "first", but the leader never gets it. The servers have given the same commit id to "first" and "second", so
    # the leader does not notice that a message is missing and never asks for it.
    texts_left_on_server_1 = ["first", "second"]

    def test_the_highest_live_id_leads(self):
        self.servers.wait_for_log(3, "server 3 becomes the leader")
        self.servers.wait_for_log(1, "server 1 follows server 3")
        self.servers.kill(3)
        wait_until(
            lambda: self.servers.log(1).rpartition("follows ")[2].startswith("server 2"), "server 1 follows server 2"
        )


class WriteToAll(FailureCases, LabTest):
    protocol = "write-to-all"
    # When server 1 restarts, it loads the state of server 2, which overwrites the only copy of the first message.
    texts_left_on_server_1 = ["second"]


class Raft(LabTest):
    def test_a_majority_answers_and_a_minority_does_not(self):
        servers = self.new_cluster("raft")

        def wait_for_accounts(expected):
            wait_until(lambda: servers.ask("accounts").get("accounts") == expected, f"the accounts are {expected}")

        servers.launch(1)
        servers.launch(2)
        wait_until(lambda: servers.ask("create-account", "alice", "secret")["outcome"] != "unknown", "a leader answers")
        servers.kill(1, 2)
        servers.launch(3)
        self.assertEqual(servers.ask("accounts")["outcome"], "unavailable")
        servers.launch(2)
        wait_for_accounts(["alice"])


if __name__ == "__main__":
    unittest.main()
