"""Rooms on real nodes: by the command line, and in a small town whose leaders die."""
import asyncio
import os
import pty
import select
import subprocess
import unittest

from ground import BUILD, Team, register, send, wait_until, write
from town import Town


class Rooms(Team):
    def move_in(self) -> None:
        self.nodes.start()
        for name in ("ann", "bob"):
            self.by(name, "register", name)
        self.by("ann", "room", "create", "Große Runde", "--topic", "News")
        self.assertEqual(self.by("bob", "join", "#GROSSE runde"), "joined #Große Runde\n")

    def terminal(self, *words: str) -> int:
        ours, theirs = pty.openpty()
        process = subprocess.Popen([BUILD / "parley", "--profile", "bob", *words], stdin=theirs, stdout=theirs, stderr=theirs,
                                   env={"XDG_CONFIG_HOME": str(self.folder), "TERM": "xterm", "LANG": "C.UTF-8"})
        os.close(theirs)
        for step in (lambda: os.close(ours), process.wait, process.kill):
            self.addCleanup(step)
        return ours

    def shows(self, terminal: int, text: str) -> str:
        screen = bytearray()

        def has_come() -> bool:
            screen.extend(os.read(terminal, 4_096) if select.select([terminal], [], [], 0)[0] else b"")
            return text.encode() in screen
        wait_until(has_come, f"the terminal shows {text!r}")
        return screen.decode(errors="replace")

    def test_a_day_on_the_command_line(self) -> None:
        self.move_in()
        first = self.rows("ann", "send", "#große runde", "@bob lunch at one")[0]["position"]
        self.assertRegex(self.by("bob", "rooms"), "^#Große Runde +2 members, 1 unread, 1 for you: News")
        self.by("bob", "send", "--reply-to", first, "#Große Runde", "at", "lunch")
        for words in (("edit", f"[{first}]", "lunch at two"), ("react", first), ("pin", first), ("me", "--name", "Anna Schmidt")):
            self.assertIn("position", self.rows("ann", *words)[0])
        self.by("bob", "room", "read", "große runde")
        self.assertRegex(self.by("ann", "show", first), r"#Große Runde .edited. .pinned. .👍 1.: lunch at two\n.*at one\n👍 ann\nread by 1: bob")
        self.assertEqual([each["id"] for each in self.rows("bob", "history", "#große runde", "--pinned")], [first])
        self.assertEqual([each["message"]["id"] for each in self.rows("bob", "search", "lunch at", "in:große runde")], [first])
        self.assertRegex(self.by("bob", "room", "members", "große runde"), "^owner +ann +Anna Schmidt\nmember +bob\n$")
        self.assertIn("zed: Account does not exist", self.by("ann", "room", "add", "große runde", "bob,", "zed", code=1))
        self.by("ann", "room", "create", "plans", "--private")
        self.assertIn("--force", self.by("ann", "leave", "plans", code=1))
        self.assertEqual(len(self.rows("bob", "search", "two lun*")), 1)
        self.assertEqual(self.rows("bob", "export", "out")[0]["messages"], 2)
        self.by("ann", "send", "bob", "direct")
        self.assertIn("direct", self.by("bob", "watch", "--after", 0, "--count", 1), "who does not ask for rooms hears nothing of them")

        index = self.folder / "n2/search.db"
        wait_until(index.exists, "the index is there")
        index.unlink()
        wait_until(index.exists, "the index is there again")
        self.by("ann", "retract", first)
        self.by("bob", "leave", "große runde")
        self.assertEqual([len(self.rows(who, "search", "lunch")) for who in ("ann", "bob")], [1, 0])

    def test_neither_a_quote_nor_a_late_watch_shows_what_is_hidden(self) -> None:
        self.move_in()
        self.by("ann", "room", "create", "late", "--hide-past")
        early = self.rows("ann", "send", "#late", "secret")[0]["position"]
        joined = self.rows("bob", "join", "late")[0]["position"]
        slip = self.rows("ann", "send", "#late", "secret, too")[0]["position"]
        for quoted in (early, slip):
            self.by("ann", "send", "--reply-to", quoted, "#late", "answer")
        self.by("ann", "retract", slip)
        self.assertIn("secret", self.by("ann", "--json", "search", "answer"))
        self.by("nobody", "cluster", "verify", "--data", self.folder / "n1")  # all have applied it
        for words in (("watch", "--all", "--after", joined, "--count", 4), ("history", "#late"), ("search", "answer")):
            self.assertRegex(self.by("bob", "--json", *words), "(?s)^(?!.*secret).*answer")

    def test_a_removed_member_replays_nothing_of_the_room(self) -> None:
        self.move_in()
        self.by("ann", "send", "#große runde", "secret")
        self.by("ann", "room", "remove", "große runde", "bob")
        self.by("ann", "send", "bob", "goodbye")
        self.by("nobody", "cluster", "verify", "--data", self.folder / "n1")  # waits until all nodes have applied the removal
        self.assertRegex(self.by("bob", "--json", "watch", "--all", "--after", 0, "--count", 2), "(?s)^(?!.*secret).*goodbye")

    def test_retracted_words_leave_the_index_file_of_a_busy_node(self) -> None:
        node = self.cluster(1, "alone")
        node.start()
        token = register(node)

        def is_on_disk(ending: str) -> bool:
            return any(ending.encode() in path.read_bytes() for path in (node.folder / "n1").glob("search.db*"))

        def is_purged_under_load() -> bool:
            send(node, token, ["small talk"] * 200)
            return not is_on_disk("doorcode")
        sent = write(node, "MessageService/SendMessage", token, recipient="ann", body="4711doorcode")
        wait_until(lambda: is_on_disk("doorcode"), "the message is indexed")
        send(node, token, ["small talk"] * 200)
        write(node, "MessageService/RetractMessage", token, messageId=sent["position"])
        wait_until(is_purged_under_load, "the word has left the index file")

    def test_terminals_talk_ring_and_are_seen_online_at_every_node(self) -> None:
        self.move_in()
        watch, chat = self.terminal("watch", "--notify"), self.terminal("chat", "#große runde")
        self.shows(watch, "watching at")
        self.shows(chat, "chatting with #Große Runde")
        self.by("ann", "send", "#große runde", "quietly")
        self.by("ann", "send", "#große runde", "@bob \a\x1b]0;title")
        self.assertEqual(self.shows(watch, "\a\a").count("\x1b"), 1)
        self.shows(chat, "ann: quietly")
        os.write(chat, b"here\n")
        self.shows(watch, "bob -> #Große Runde: here")
        wait_until(lambda: "unread" not in self.by("bob", "rooms"), "what was shown is read")
        token = self.rows("ann", "login", "ann")[0]["token"]
        wait_until(lambda: all([each["online"] for each in self.nodes.call("AccountService/FindPeople", token, node)["profiles"]] == [False, True]
                               for node in self.nodes.ids), "bob is online")

    def test_nobody_misses_anything_while_leaders_die(self) -> None:
        town = Town(self.nodes, people=12, rooms=4, seed=1)
        asyncio.run(town.live(seconds=3, kill_every_s=0.7, pause_s=0.05))
        town.check()
        town.heard[town.people[0]].pop()
        self.assertRaisesRegex(AssertionError, "heard other events", town.check)


if __name__ == "__main__":
    unittest.main()
