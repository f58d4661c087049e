"""Tests rooms on real nodes: through the CLI, and with a small random workload while leaders are killed."""
import asyncio
import os
import pty
import select
import subprocess
import unittest

from fixtures import BUILD, CliTest, register, send, wait_until, write
from room_workload import RoomWorkload


class Rooms(CliTest):
    def start_with_room(self) -> None:
        self.nodes.start()
        for name in ("ann", "bob"):
            self.run_as(name, "register", name)
        self.run_as("ann", "room", "create", "Große Runde", "--topic", "News")
        self.assertEqual(self.run_as("bob", "join", "#GROSSE runde"), "joined #Große Runde\n")

    def terminal(self, *arguments: str) -> int:
        """Runs the CLI as bob in a pseudo-terminal, and returns the file descriptor of our end."""
        ours, theirs = pty.openpty()
        process = subprocess.Popen(
            [BUILD / "parley", "--profile", "bob", *arguments],
            stdin=theirs,
            stdout=theirs,
            stderr=theirs,
            env={"XDG_CONFIG_HOME": str(self.folder), "TERM": "xterm", "LANG": "C.UTF-8"},
        )
        os.close(theirs)
        for step in (lambda: os.close(ours), process.wait, process.kill):
            self.addCleanup(step)
        return ours

    def wait_for_text(self, terminal: int, text: str) -> str:
        screen = bytearray()

        def has_appeared() -> bool:
            screen.extend(os.read(terminal, 4_096) if select.select([terminal], [], [], 0)[0] else b"")
            return text.encode() in screen

        wait_until(has_appeared, f"the terminal shows {text!r}")
        return screen.decode(errors="replace")

    def test_cli_commands_for_rooms(self) -> None:
        self.start_with_room()
        first = self.json_rows("ann", "send", "#große runde", "@bob lunch at one")[0]["position"]
        self.assertRegex(self.run_as("bob", "rooms"), "^#Große Runde +2 members, 1 unread, 1 for you: News")
        self.run_as("bob", "send", "--reply-to", first, "#Große Runde", "at", "lunch")
        for arguments in (
            ("edit", f"[{first}]", "lunch at two"),
            ("react", first),
            ("pin", first),
            ("me", "--name", "Anna Schmidt"),
        ):
            self.assertIn("position", self.json_rows("ann", *arguments)[0])
        self.run_as("bob", "room", "read", "große runde")
        self.assertRegex(
            self.run_as("ann", "show", first),
            r"#Große Runde .edited. .pinned. .👍 1.: lunch at two\n.*at one\n👍 ann\nread by 1: bob",
        )
        self.assertEqual(
            [message["id"] for message in self.json_rows("bob", "history", "#große runde", "--pinned")], [first]
        )
        self.assertEqual(
            [hit["message"]["id"] for hit in self.json_rows("bob", "search", "lunch at", "in:große runde")], [first]
        )
        self.assertRegex(
            self.run_as("bob", "room", "members", "große runde"), "^owner +ann +Anna Schmidt\nmember +bob\n$"
        )
        self.assertIn(
            "zed: Account does not exist", self.run_as("ann", "room", "add", "große runde", "bob,", "zed", code=1)
        )
        self.run_as("ann", "room", "create", "plans", "--private")
        self.assertIn("--force", self.run_as("ann", "leave", "plans", code=1))
        self.assertEqual(len(self.json_rows("bob", "search", "two lun*")), 1)
        self.assertEqual(self.json_rows("bob", "export", "out")[0]["messages"], 2)
        self.run_as("ann", "send", "bob", "direct")
        self.assertIn(
            "direct",
            self.run_as("bob", "watch", "--after", 0, "--count", 1),
            "a watch without --all must not show room events",
        )

        index = self.folder / "n2/search.db"
        wait_until(index.exists, "the index exists")
        index.unlink()
        wait_until(index.exists, "the index is rebuilt")
        self.run_as("ann", "retract", first)
        self.run_as("bob", "leave", "große runde")
        self.assertEqual([len(self.json_rows(user, "search", "lunch")) for user in ("ann", "bob")], [1, 0])

    def test_quotes_and_replay_do_not_reveal_hidden_or_retracted_messages(self) -> None:
        self.start_with_room()
        self.run_as("ann", "room", "create", "late", "--hide-past")
        early = self.json_rows("ann", "send", "#late", "secret")[0]["position"]
        joined = self.json_rows("bob", "join", "late")[0]["position"]
        retracted = self.json_rows("ann", "send", "#late", "secret, too")[0]["position"]
        for quoted in (early, retracted):
            self.run_as("ann", "send", "--reply-to", quoted, "#late", "answer")
        self.run_as("ann", "retract", retracted)
        self.assertIn("secret", self.run_as("ann", "--json", "search", "answer"))
        # This waits until all nodes have applied the retraction.
        self.parley_despite_elections("--timeout", 60, "cluster", "verify", "--data", "n1")
        for arguments in (
            ("watch", "--all", "--after", joined, "--count", 4),
            ("history", "#late"),
            ("search", "answer"),
        ):
            self.assertRegex(self.run_as("bob", "--json", *arguments), "(?s)^(?!.*secret).*answer")

    def test_removed_member_cannot_replay_the_room(self) -> None:
        self.start_with_room()
        self.run_as("ann", "send", "#große runde", "secret")
        self.run_as("ann", "room", "remove", "große runde", "bob")
        self.run_as("ann", "send", "bob", "goodbye")
        # This waits until all nodes have applied the removal.
        self.parley_despite_elections("--timeout", 60, "cluster", "verify", "--data", "n1")
        self.assertRegex(
            self.run_as("bob", "--json", "watch", "--all", "--after", 0, "--count", 2), "(?s)^(?!.*secret).*goodbye"
        )

    def test_retracted_words_leave_the_index_file_of_a_busy_node(self) -> None:
        node = self.cluster(1, "alone")
        node.start()
        token = register(node)

        def is_on_disk(ending: str) -> bool:
            # Skip SQLite's rollback journal, which could vanish before it is read. It exists only while the index is
            # created, so it holds no words.
            files = [path for path in (node.folder / "n1").glob("search.db*") if path.name != "search.db-journal"]
            return any(ending.encode() in path.read_bytes() for path in files)

        def is_purged_under_load() -> bool:
            send(node, token, ["small talk"] * 200)
            return not is_on_disk("doorcode")

        sent = write(node, "MessageService/SendMessage", token, recipient="ann", body="4711doorcode")
        wait_until(lambda: is_on_disk("doorcode"), "the message is indexed")
        send(node, token, ["small talk"] * 200)
        write(node, "MessageService/RetractMessage", token, messageId=sent["position"])
        wait_until(is_purged_under_load, "the word has left the index file")

    def test_watch_and_chat_show_messages_ring_and_mark_the_user_online(self) -> None:
        self.start_with_room()
        watch, chat = self.terminal("watch", "--notify"), self.terminal("chat", "#große runde")
        self.wait_for_text(watch, "watching at")
        self.wait_for_text(chat, "chatting with #Große Runde")
        self.run_as("ann", "send", "#große runde", "quietly")
        self.run_as("ann", "send", "#große runde", "@bob \a\x1b]0;title")
        self.assertEqual(self.wait_for_text(watch, "\a\a").count("\x1b"), 1)
        self.wait_for_text(chat, "ann: quietly")
        os.write(chat, b"here\n")
        self.wait_for_text(watch, "bob -> #Große Runde: here")
        wait_until(lambda: "unread" not in self.run_as("bob", "rooms"), "what was shown is read")
        token = self.json_rows("ann", "login", "ann")[0]["token"]
        wait_until(
            lambda: all(
                [profile["online"] for profile in self.nodes.call("AccountService/FindPeople", token, node)["profiles"]]
                == [False, True]
                for node in self.nodes.ids
            ),
            "bob is online",
        )

    def test_no_watch_misses_an_event_while_leaders_are_killed(self) -> None:
        workload = RoomWorkload(self.nodes, users=12, rooms=4, seed=1)
        asyncio.run(workload.run(seconds=3, kill_every_s=0.7, pause_s=0.05))
        workload.check()
        # Prove that the check notices a missing event.
        workload.received_events[workload.users[0]].pop()
        self.assertRaisesRegex(AssertionError, "received other events", workload.check)


if __name__ == "__main__":
    unittest.main()
