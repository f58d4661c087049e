"""Renames, erases and expires content with the CLI, and then searches every byte of three nodes' data folders."""
import json
import os
import subprocess
import unittest
from typing import Any

from fixtures import BUILD, TIMEOUT_S, CliTest, Refused, retry_while_unavailable, wait_until, write
from purging import SkippingClock, files_containing, has_message_row, wait_until_purged


class Erasure(CliTest):
    def setUp(self) -> None:
        self.clock = self.enterContext(SkippingClock(BUILD))
        super().setUp()
        self.nodes.start()
        self.run_as("ann", "register", "ann")
        self.run_as("bob", "register", "firstlogin")
        self.create_room("general")

    def admin(self, words: str, code: int = 0) -> str:
        return self.run_as("ann", "admin", *words.split(), code=code)

    def read(self, user: str, method: str, node: int = 1, **fields: Any) -> Any:
        return retry_while_unavailable(lambda: self.nodes.call(method, self.token(user), node, **fields))

    def create_room(self, name: str) -> None:
        self.run_as("ann", "room", "create", name)
        self.run_as("bob", "join", name)

    def post(self, user: str, place: str, mark: str) -> list[str]:
        """Sends a message with a file to the conversation `place`, and edits the message. Returns four unique texts
        that begin with `mark`: one from each version of the message, one from the file's name, and the file's content.
        """
        first, edited, name, content = texts = [f"{mark}{part}qx" for part in ("first", "edited", "name", "content")]
        (self.folder / f"c{name}").write_text(content)
        # The search index stores its words in sorted order, and omits the prefix that a word shares with the previous
        # word. The texts all begin with `mark`, so a different letter (a, b or c) is put in front of each indexed text.
        # The index then stores each text whole, and the test can find the text in the bytes of the index's file.
        sent = self.json_rows(user, "send", "--file", f"c{name}", place, f"a{first}")[-1]
        self.run_as(user, "edit", sent["message"]["id"], f"b{edited}")
        for node in self.nodes.ids:
            wait_until(
                lambda: self.read(user, "MessageService/SearchMessages", node, query=f"b{edited}")["hits"],
                "the message is indexed",
            )
        return texts

    def pass_hours(self, hours: float) -> None:
        self.clock.advance(self.nodes, hours)
        write(self.nodes, "MessageService/SendMessage", self.token("ann"), recipient="ann", body="time passes")

    def test_erased_and_expired_content_leaves_every_data_folder_within_a_day(self) -> None:
        self.create_room("brief")
        self.create_room("doomedroom")
        self.admin("retention 1 --room brief --yes")
        gone = self.post("ann", "#brief", "expired")
        kept = self.post("ann", "#general", "kept")
        self.pass_hours(23.9)
        self.assertTrue(has_message_row(self.nodes, gone[1]))

        self.run_as("cy", "register", "thirdlogin")
        self.run_as("cy", "group", "ann", "firstlogin")
        kept += self.post("cy", "ann", "anonymous")
        self.run_as("bob", "me", "--name", "shownname", "--about", "abouttext")
        self.admin("rename firstlogin secondlogin")
        gone += (
            self.post("bob", "#general", "public")
            + self.post("bob", "ann", "direct")
            + self.post("ann", "#doomedroom", "room")
        )
        gone += ["firstlogin", "secondlogin", "thirdlogin", "shownname", "abouttext", "doomedroom"]
        self.assertEqual([text for text in gone if not files_containing(self.nodes, text)], [])

        self.admin("erase secondlogin --with-messages --yes")
        leader = wait_until(self.nodes.leader, "all follow one leader")
        self.nodes.kill_node(leader)
        self.nodes.start_node(leader)
        self.admin("delete-room doomedroom --yes")
        self.run_as(
            "nobody", "admin", "erase", "thirdlogin", "--keep-messages", "--yes", "--data", self.nodes.data_folder(2)
        )
        self.pass_hours(5)
        wait_until(lambda: not any(has_message_row(self.nodes, text) for text in gone), "the messages are erased")
        self.pass_hours(1)
        wait_until(lambda: len(self.json_rows("ann", "admin", "files", "ann")) == 1, "the unused files have expired")
        self.pass_hours(18)
        wait_until_purged(self.nodes, *gone)

        self.assertEqual([text for text in kept if not files_containing(self.nodes, text)], [])
        self.assertRegex(self.run_as("ann", "inbox"), r"erased-\d+ -> ann.*anonymousedited")
        self.assertRegex(self.admin("deleted-accounts"), r"erased with messages\n.*erased, messages kept\n$")
        self.assertRegex(
            self.admin("audit --admins"),
            r"\(operator\) +erased account: erased-.*\n.*deleted room.*\n"
            r".*erased account and messages.*\n.*renamed account.*\n.*set retention: #brief \(days: 1\)",
        )

    def answer_on_terminal(self, words: str, answer: str) -> int:
        keyboard, terminal = os.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        os.write(keyboard, answer.encode() + b"\n")
        done = subprocess.run(
            [*self.cli_command("ann"), "admin", *words.split()],
            stdin=terminal,
            capture_output=True,
            text=True,
            env=os.environ | {"XDG_CONFIG_HOME": str(self.folder)},
            timeout=TIMEOUT_S,
        )
        self.assertIn("cannot be undone", done.stderr)
        return done.returncode

    def test_commands_ask_first_and_reject_bad_input(self) -> None:
        for words in ("erase firstlogin --with-messages", "delete-room general", "retention 7"):
            self.assertIn("add --yes", self.admin(words, code=2))
            self.assertEqual(self.answer_on_terminal(words, ""), 1)
            self.assertIn("Only an admin", self.run_as("bob", "admin", *words.split(), "--yes", code=1))
        for words in ("erase firstlogin", "delete-room", "retention 0", "retention 36501", "retention default"):
            self.admin(words + " --yes", code=2)
        for method, fields in (
            ("SetRetention", {}),
            ("SetRetention", {"days": 36501}),
            ("DeleteRoom", {}),
            ("DeleteRoom", {"roomId": str(2**64 - 1)}),
            ("RenameAccount", {"name": "ann", "newName": "a b"}),
        ):
            self.assertRaisesRegex(
                Refused, "invalid_argument", write, self.nodes, f"AdminService/{method}", self.token("ann"), **fields
            )
        self.assertEqual(self.admin("audit --admins"), "")

        self.assertEqual(self.answer_on_terminal("retention 7", "yes"), 0)
        self.assertEqual(self.read("bob", "RoomService/GetRoom", name="general")["retentionDays"], 7)
        self.admin("retention forever --room general")
        self.assertEqual(
            self.admin("retention"), "the chat keeps messages for 7 days\n#general keeps messages forever\n"
        )
        self.assertIn("more than 7 days old", self.admin("retention default --room general", code=2))

    def deletions_before_last_message(self, *options: str) -> list[Any]:
        command = ["timeout", str(TIMEOUT_S), *self.cli_command("ann"), "--json", "watch", "--after", "1", *options]
        watch = self.enterContext(
            subprocess.Popen(
                command,
                stdout=subprocess.PIPE,
                stderr=subprocess.DEVNULL,
                env=os.environ | {"XDG_CONFIG_HOME": str(self.folder)},
            )
        )
        self.addCleanup(watch.terminate)
        found = []
        for event in map(json.loads, watch.stdout):
            self.assertNotRegex(str(event), "firstlogin|secret")
            if event.get("message", {}).get("body") == "last":
                return found
            found += event.get("deleted", {}).get("messageIds", [])
        self.fail("the watch has ended")

    def test_only_a_watch_of_all_events_reports_erasures_in_rooms(self) -> None:
        direct, public = (
            self.json_rows("bob", "send", place, "secret")[0]["message"]["id"] for place in ("ann", "#general")
        )
        self.admin("erase firstlogin --with-messages --yes")
        wait_until(lambda: "in progress" not in self.admin("deleted-accounts"), "the erasure has finished")
        self.run_as("ann", "send", "ann", "last")
        self.assertEqual(self.deletions_before_last_message(), [direct])
        self.assertEqual(self.deletions_before_last_message("--all"), [direct, public])

    def test_name_of_both_an_erased_and_an_existing_account_needs_an_id(self) -> None:
        self.admin("erase firstlogin --keep-messages --yes")
        erased_id, name = self.admin("deleted-accounts").split()[:2]
        self.assertIn("add --account-id", self.admin(f"erase {name} --with-messages --yes", code=1))

        self.run_as("cy", "register", name)
        existing_id = self.read("cy", "AccountService/GetAccount", name=name)["account"]["id"]
        self.assertRegex(
            self.admin(f"erase {name.upper()} --with-messages --yes", code=2),
            f"--account-id {erased_id} for the erased account, or --account-id {existing_id} for the existing one",
        )
        self.assertEqual(len(self.admin("deleted-accounts").splitlines()), 1)
        self.admin(f"erase {name} --account-id {existing_id} --with-messages --yes")
        self.assertIn(f"erased-{existing_id}", self.admin("deleted-accounts"))

    def test_resumed_watch_gets_no_expired_text(self) -> None:
        write(self.nodes, "AdminService/EraseAccount", self.token("ann"), name="firstlogin")
        self.admin("retention 1 --yes")
        expired = self.json_rows("ann", "send", "#general", "secret")[0]["message"]["id"]
        self.pass_hours(29)
        wait_until(lambda: not has_message_row(self.nodes, "secret"), "the message has expired")
        self.run_as("ann", "send", "ann", "last")
        self.assertEqual(self.deletions_before_last_message("--all"), [expired])


if __name__ == "__main__":
    unittest.main()
