"""Tests the CLI's commands for activity, threads, preferences, groups and default rooms on a real node.

All tests share one node. Each test has its own accounts and its own room, so they do not depend on each other.
"""
import itertools
import json
import os
import pty
import re
import select
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "operating"))
from fixtures import BUILD, PASSWORD, TIMEOUT_S, Cluster, register, request_id, wait_until, write  # noqa: E402

HOSTILE = "\x1b[2J\u202e"
ESCAPED = r"\x1b[2J\u{202e}"


class User:
    """Runs the CLI with one account's profile. `errors` is the standard error of the last command."""

    def __init__(self, node, name):
        self.name = name
        self.command = [
            str(BUILD / "parley"),
            "--servers",
            node.client_addresses(),
            "--timeout",
            "60",
            "--profile",
            name,
        ]
        self.environment = {"XDG_CONFIG_HOME": str(node.folder), "LANG": "C.UTF-8", "TZ": "UTC"}
        self.errors = ""

    def run(self, *arguments, code=0):
        done = subprocess.run(
            [*self.command, *map(str, arguments)],
            input=PASSWORD + "\n",
            capture_output=True,
            text=True,
            env=self.environment,
            timeout=TIMEOUT_S,
        )
        assert done.returncode == code, f"{arguments} exited with {done.returncode}\n{done.stdout}{done.stderr}"
        self.errors = done.stderr
        return done.stdout

    def refusal(self, *arguments, code=1):
        self.run(*arguments, code=code)
        return self.errors

    def error_with_full_disk(self, *arguments):
        """Runs a command whose standard output is unwritable, expects exit code 2, and returns the last error line."""
        with open("/dev/full", "w") as full:
            done = subprocess.run(
                [*self.command, *map(str, arguments)],
                stdout=full,
                stderr=subprocess.PIPE,
                text=True,
                env=self.environment,
                timeout=TIMEOUT_S,
            )
        assert done.returncode == 2, f"{arguments} exited with {done.returncode}\n{done.stderr}"
        return done.stderr.splitlines()[-1]

    def rows(self, *arguments):
        return [json.loads(line) for line in self.run("--json", *arguments).splitlines()]

    def send(self, *arguments):
        return self.rows("send", *arguments)[0]["position"]

    def ids(self, *arguments):
        return [row["id"] for row in self.rows(*arguments)]

    def activity(self, *options):
        return [
            (row["kind"].removeprefix("ACTIVITY_KIND_"), row["message"]["id"])
            for row in self.rows("activity", *options)
        ]


class TeamCommands(unittest.TestCase):
    numbers = itertools.count()

    @classmethod
    def setUpClass(cls):
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.node = cls.enterClassContext(Cluster(BUILD, cls.folder, 1))
        cls.node.start()
        cls.admin = cls.register("admin")

    @classmethod
    def register(cls, prefix, *options):
        user = User(cls.node, f"{prefix}{next(cls.numbers)}")
        user.run("register", user.name, "--password-stdin", *options)
        return user

    def setUp(self):
        self.ann = self.register("ann")
        self.bob = self.register("bob")
        self.room = f"#room-{self.ann.name}"
        self.ann.run("room", "create", self.room)
        self.bob.run("join", self.room)

    def test_activity_lists_mentions_and_replies_until_they_are_marked(self):
        ann, bob, room = self.ann, self.bob, self.room
        question = bob.send(room, "lunch?")
        mention = ann.send(room, f"@{bob.name} look {HOSTILE}")
        reply = ann.send("--reply-to", question, room, "yes")
        self.assertEqual(bob.activity(), [("REPLY", reply), ("MENTION", mention)])
        self.assertRegex(
            bob.run("activity"),
            rf"^reply +unread +\[{reply}\].*\nmention +unread +\[{mention}\].*{re.escape(ESCAPED)}\n$",
        )
        self.assertEqual(
            bob.run("activity", "--mark-read", f"{mention},999999,{mention}"), f"marked as read: {mention}\n"
        )
        self.assertRegex(bob.errors, "not marked, .*: 999999;")
        retry = request_id()
        self.assertIn("marked as read any", bob.run("activity", "--mark-read", mention, "--request-id", retry))
        self.assertEqual(bob.errors, "", "an earlier attempt with this request id could have marked the item")
        self.assertEqual(bob.activity("--unread"), [("REPLY", reply)])
        self.assertEqual(bob.run("activity", "--mark-read", "all"), "marked all activity as read\n")
        self.assertEqual(bob.activity("--unread"), [])

        bob.run("room", "read", room)
        bob.run("mark-unread", mention)
        bob.run("activity", "--mark-read", mention, "--request-id", retry)
        self.assertEqual(bob.activity("--unread"), [("MENTION", mention)], "a retry must not mark the item again")
        self.assertEqual(bob.ids("history", room, "--unread"), [mention, reply])

    def test_threads_are_shown_followed_and_exported(self):
        ann, bob, room = self.ann, self.bob, self.room
        first = ann.send(room, "plan")
        self.assertEqual(bob.run("thread", "follow", first), f"following thread [{first}]\n")
        hidden = ann.send(room, "--thread", first, "step one")
        shared = ann.send(room, "--thread", hidden, "--also-to-room", "done")
        self.assertRegex(
            bob.run("thread", "show", shared),
            rf"^.*\(2 replies\): plan\n-- you follow .*\n.*\(in thread \[{first}\]\): step one\n.*: done\n$",
        )
        self.assertEqual(bob.ids("history", room, "--hide-threads"), [first, shared])
        self.assertRegex(bob.run("activity"), rf"^thread +2 unread +\[{first}\]")
        bob.run("activity", "--mark-read", first)
        self.assertIn(f"parley thread read {first}", bob.errors)
        bob.run("thread", "read", first)
        self.assertEqual((bob.activity("--unread"), bob.activity()), ([], [("THREAD", first)]))
        bob.run("thread", "unfollow", hidden)
        self.assertEqual((bob.rows("thread", "show", first)[0]["following"], bob.activity()), (False, []))
        self.assertIn("--thread", ann.refusal("send", room, "--also-to-room", "text", code=2))

        export = self.folder / "export"
        bob.run("export", export)
        messages = map(json.loads, (export / "messages.jsonl").read_text().splitlines())
        self.assertEqual([message["details"]["threadId"] for message in messages], ["0", first, first])
        self.assertRegex((export / "messages.html").read_text(), f'(?s)<article id="m{first}">.*<a href="#m{first}">')

    def test_a_thread_is_shown_without_a_first_message_that_the_room_hides(self):
        ann, bob, room = self.ann, self.bob, self.room + "-late"
        ann.run("room", "create", room, "--hide-past")
        first = ann.send(room, "secret")
        bob.run("join", room)
        ann.send(room, "--thread", first, "visible")
        self.assertRegex(
            bob.run("thread", "show", first),
            rf"^\[{first}\] \(1 reply\) the first .* before you joined\n.*: visible\n$",
        )

    def test_a_link_identifies_a_message_that_can_be_saved(self):
        ann, bob = self.ann, self.bob
        first, second = ann.send(self.room, "one"), ann.send(bob.name, "two")
        link = bob.run("link", first).strip()
        self.assertEqual(link, f"http://127.0.0.1:{self.node.http[1]}/#/message/{first}")
        self.assertEqual(bob.rows("link", first), [{"url": link}])
        bob.run("save", second)
        bob.run("save", f"<{link}>.")
        self.assertEqual(bob.ids("saved"), [first, second])
        bob.run("save", second, "--remove")
        self.assertEqual(bob.ids("saved"), [first])
        self.assertEqual(self.admin.run("link", second, code=1), "")

    def test_preferences_are_stored(self):
        ann, bob, room = self.ann, self.bob, self.room
        self.assertIn("no messages with", bob.refusal("favorite", ann.name))
        ann.send(bob.name, "hello")
        bob.run("favorite", ann.name)
        bob.run("favorite", room)
        bob.run("notifications", room, "nothing")
        bob.run("favorite", room, "--remove")
        self.assertEqual(bob.run("favorites"), ann.name + "\n")
        self.assertEqual(bob.run("notifications"), f"nothing   {room}\n")
        self.assertEqual(bob.rows("notifications", ann.name)[0]["level"], "NOTIFICATION_LEVEL_UNSPECIFIED")
        self.assertIn("expected all, mentions", bob.refusal("notifications", room, "loud", code=2))
        bob.run("quiet-hours", "22-7:30", "--time-zone", "Asia/Tokyo")
        self.assertEqual(bob.run("quiet-hours"), "quiet hours are 22:00-07:30, in Asia/Tokyo\n")
        self.assertIn("unknown time zone", bob.refusal("quiet-hours", "22-7", "--time-zone", "Mars/Olympus", code=2))
        bob.run("quiet-hours", "off")
        self.assertEqual(bob.run("quiet-hours"), "quiet hours are off\n")

    def test_a_group_is_addressed_by_its_members(self):
        ann, bob, cy = self.ann, self.bob, self.admin
        self.assertIn(f"group {bob.name} {cy.name}", ann.refusal("send", f"{bob.name},{cy.name}", "hello"))
        self.assertIn("2 to 8", ann.refusal("group", bob.name, ann.name, bob.name, code=2))
        group = ann.rows("group", bob.name, "@" + cy.name)[0]["roomId"]
        self.assertEqual(bob.rows("group", f"{cy.name},{ann.name}")[0]["roomId"], group)
        message = ann.send(f"{bob.name}, {cy.name}", "hello")
        self.assertEqual(bob.ids("history", f"{cy.name},{ann.name}"), [message])
        self.assertRegex(bob.run("rooms", "--joined"), f"(?m)^{cy.name},{ann.name} +3 members, group, 1 unread")
        self.assertEqual(bob.run("leave", f"{ann.name},{cy.name}"), f"left {cy.name},{ann.name}\n")

    def test_the_listed_name_of_a_group_works_after_a_member_is_deleted(self):
        ann, bob, cy = self.ann, self.bob, self.register("cy")
        ann.run("group", bob.name, cy.name)
        with_deleted_account = ann.send(f"{bob.name},{cy.name}", "first")
        cy.run("delete-account", "--password-stdin")
        cy.run("register", cy.name, "--password-stdin")
        ann.run("group", bob.name, cy.name)
        with_new_account = ann.send(f"{bob.name},{cy.name}", "second")
        names = re.findall(r"(?m)^(.+?) +\d members, group", ann.run("rooms", "--joined"))
        self.assertCountEqual(
            [ann.ids("history", name) for name in names], [[with_deleted_account], [with_new_account]]
        )

    def test_option_after_a_double_dash_is_sent_without_a_warning(self):
        self.ann.run("send", self.room, "--", "try", "--thread", 1)
        self.assertEqual(self.ann.errors, "")

    def test_everyday_mistakes_are_explained(self):
        ann, bob, admin, room = self.ann, self.bob, self.admin, self.room
        ann.run("group", bob.name, admin.name)
        admin.run("admin", "bot", "create", "outsider")
        for arguments in (("room", "create"), ("room", "archive"), ("leave",)):
            ann.run(*arguments, "abandoned")
        for user, arguments, code, explanation in (
            (ann, ("room", "unmute", room), 2, "did you mean mute --undo?"),
            (ann, ("me", "--name", "Ann", "Smith"), 2, "put it in quotes"),
            (ann, ("history", room[1:]), 1, f"write '{room}'"),
            (admin, ("history", room), 1, "add --preview"),
            (ann, ("join", "abandoned"), 1, "is archived and has no active members"),
            (ann, ("search", "after:2026-02-30"), 1, '"2026-02-30" is not a valid date'),
            (ann, ("history", "erased-1"), 1, "inbox lists the messages from deleted accounts"),
            (ann, ("send", room, "hi", "--thread", 1), 0, "--thread was sent as part of the text"),
            (
                ann,
                ("send", room, "--file", __file__, "see", "--reply-to", 1),
                0,
                "--reply-to was sent as part of the text",
            ),
            (ann, ("send", room, "so", "--", "yes", "--thread", 1), 0, "--thread was sent as part of the text"),
            (admin, ("admin", "limits", "--file", "2GB"), 1, "--file must be at most 1 GiB"),
            (admin, ("admin", "login-policy", "--max-session-hours", "7d"), 2, "hours from 1 to 8760, or off"),
            (admin, ("admin", "push", "--failures"), 0, "no failed pushes"),
            (admin, ("admin", "erase", bob.name, "--keep-messages"), 2, f"the existing account {bob.name}"),
            (ann, ("leave", f"{bob.name},nobody"), 1, "nobody: Account does not exist"),
            (bob, ("leave", f"{ann.name},outsider-bot"), 1, "not in a group with exactly these users"),
            (ann, ("room", "add", f"{bob.name},{admin.name}", bob.name), 1, "open another group"),
            (admin, ("admin", "revoke", 999_999), 1, "no valid link has the id 999999"),
            (admin, ("admin", "bot", "create", "b" * 30), 1, "1 to 28 characters before its ending"),
            (admin, ("admin", "bot", "remove-room", "outsider", room), 0, "was not a member"),
            (admin, ("admin", "retention", "default", "--room", room), 0, "follows the chat's period"),
            (admin, ("admin", "erase", bob.name, "--account-id", 1, "--keep-messages", "--yes"), 1, "the same account"),
            (admin, ("admin", "disable", bob.name), 0, f"make-member {bob.name}"),
        ):
            with self.subTest(arguments):
                self.assertIn(explanation, user.run(*arguments, code=code) + user.errors)

    def test_search_accepts_a_sender_whose_quotes_the_shell_has_removed(self):
        self.ann.run("me", "--name", "Anna Schmidt")
        lunch = self.ann.send(self.room, "lunch")
        self.assertIn(f"[{lunch}]", self.bob.run("search", "lunch", "from:Anna Schmidt"))
        self.assertIn(
            f"[{lunch}]", self.bob.run("search", f"from:{self.ann.name} lunch"), "a whole query in one argument"
        )
        self.bob.run("me", "--name", f"{self.ann.name} lunch")
        self.assertIn(
            f"[{lunch}]", self.bob.run("search", f"from:{self.ann.name} lunch"), "an account name takes precedence"
        )
        full_name = f"{self.ann.name.capitalize()} Schmidt"
        self.ann.run("me", "--name", full_name)
        self.assertIn(
            f"[{lunch}]", self.bob.run("search", f"from:{full_name}"), "the first name is also an account name"
        )
        self.assertIn(f"[{lunch}]", self.bob.run("search", "lunch", f"from:{full_name.lower()}"))

    def test_search_recognizes_a_filter_only_at_the_start_of_a_term(self):
        phrase = self.ann.send(self.room, "login: failed")
        reversed_words = self.ann.send(self.room, "failed login")
        found = self.bob.run("search", "login: failed")
        self.assertIn(f"[{phrase}]", found)
        self.assertNotIn(f"[{reversed_words}]", found)
        sender = self.ann.name
        for query in (f"login failed from:{sender}", f"FROM:{sender} login", f"login failed\tfrom:{sender}"):
            self.assertIn(f"[{reversed_words}]", self.bob.run("search", query), query)

    def test_search_takes_an_argument_with_typographic_quotes_as_a_whole_query(self):
        wanted = self.ann.send(self.room, "the budget for next year")
        other = self.ann.send(self.room, "next, the year budget")
        for query in ("«next year» budget", "”next year” budget", "„next year“ budget"):
            found = self.bob.run("search", query)
            self.assertIn(f"[{wanted}]", found, query)
            self.assertNotIn(f"[{other}]", found, query)

    def test_chat_explains_a_room_name_without_its_hash_sign(self):
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        self.addCleanup(os.close, theirs)
        done = subprocess.run(
            [*self.ann.command, "chat", self.room[1:]],
            stdin=theirs,
            stdout=theirs,
            stderr=subprocess.PIPE,
            text=True,
            env=self.ann.environment,
            timeout=TIMEOUT_S,
        )
        self.assertEqual(done.returncode, 1)
        self.assertIn(f"write '{self.room}'", done.stderr)

    def test_a_command_fails_if_it_cannot_print_its_secret(self):
        admin = self.admin
        token = admin.rows("admin", "bot", "create", "printer")[0]["position"]
        incoming = ("hook", "incoming", self.room, "--bot", "printer")
        hook = admin.rows("admin", *incoming)[0]["position"]
        for arguments, advice in (
            (("bot", "create", "unprinted"), "admin bot rotate"),
            (("bot", "token", "printer"), "admin bot rotate"),
            (("bot", "rotate", "printer", token), "same command again"),
            (incoming, "admin hook rotate"),
            (("hook", "rotate", hook), "same command again"),
        ):
            with self.subTest(arguments):
                self.assertRegex(
                    admin.error_with_full_disk("admin", *arguments), f"succeeded, but .* secret is lost; .*{advice}"
                )
        error = json.loads(admin.error_with_full_disk("--json", "admin", "bot", "token", "printer"))
        self.assertEqual(error["details"], [{"reason": "USAGE"}], "the write must not be reported as refused")

    def test_prompts_stay_out_of_the_json_on_standard_error(self):
        for arguments, typed, prompt, reason in (
            (("admin", "erase", self.bob.name, "--keep-messages"), b"no\n", b"Type yes", "NOT_CONFIRMED"),
            (("setup", "--config", self.folder / "unused.toml", "--join", "-"), b"\x04", b"Paste the line", "USAGE"),
        ):
            with self.subTest(arguments):
                ours, theirs = pty.openpty()
                self.addCleanup(os.close, ours)
                self.addCleanup(os.close, theirs)
                os.write(ours, typed)
                done = subprocess.run(
                    ["setsid", "--ctty", "--wait", *self.admin.command, "--json", *arguments],
                    stdin=theirs,
                    capture_output=True,
                    text=True,
                    env=self.admin.environment,
                    timeout=TIMEOUT_S,
                )
                self.assertRegex(done.stderr, r"^\{.*\}\n$")
                self.assertEqual(json.loads(done.stderr)["details"][0]["reason"], reason)
                screen = bytearray()

                def shows_prompt():
                    screen.extend(os.read(ours, 4_096) if select.select([ours], [], [], 0)[0] else b"")
                    return prompt in screen

                wait_until(shows_prompt, "the terminal shows the prompt")

    def test_history_starts_at_a_date_and_previews_a_room(self):
        ann, bob, room = self.ann, self.bob, self.room
        with tempfile.NamedTemporaryFile("w") as notes:
            print("agenda", file=notes, flush=True)
            first, second = ann.send(room, "--file", notes.name, "one"), ann.send(room, "two")
        self.assertEqual(bob.ids("history", room, "--since", "2020-02-29", "--limit", 1), [first])
        self.assertEqual(bob.ids("history", room, "--since", "2200-01-01 08:00"), [])
        self.assertIn("expected a date", bob.refusal("history", room, "--since", "2021-02-29", code=2))
        self.admin.refusal("history", room)
        self.assertEqual(self.admin.ids("history", room, "--preview"), [first, second])
        self.assertIn(": two", self.admin.run("show", second, "--preview"))
        file = ann.run("files", room).split()[0]
        self.admin.refusal("get", file, "-o", "-")
        self.assertEqual(self.admin.run("get", file, "-o", "-", "--preview"), "agenda\n")
        self.admin.run("join", room)
        ann.send(room, "three")
        for options in ((), ("--limit", 2)):
            self.assertRegex(
                bob.run("history", room, "--joins", *options), f": two\n-- .* {self.admin.name} joined\n.*: three\n$"
            )

    def test_new_accounts_join_default_rooms_and_invitation_rooms(self):
        operator = ("admin", "--data", self.folder / "n1")
        self.admin.run("admin", "chat-name", "Acme <b>")
        self.assertEqual(self.admin.run(*operator, "chat-name"), "the chat is called Acme <b>\n")
        self.ann.run("room", "create", "secret", "--private")
        self.ann.refusal("admin", "default-room", self.room)
        self.admin.run(*operator, "default-room", self.room)
        self.addCleanup(self.admin.run, "admin", "default-room", self.room, "--undo")
        self.assertEqual(self.admin.run("admin", "default-room"), self.room + "\n")
        link = self.admin.run(*operator, "invite", "--room", "secret").strip()
        self.assertIn("joins #secret", self.admin.run(*operator, "links"))
        guest = self.register("guest", "--invitation", link)
        wait_until(
            lambda: {"#" + row["name"] for row in guest.rows("rooms", "--joined")} == {self.room, "#secret"},
            "the guest is in both rooms",
        )

    def test_send_warns_about_mentions_that_notify_nobody(self):
        ann, bob, room = self.ann, self.bob, self.room
        bob.run("send", room, f"@{ann.name}. and @{bob.name}, not `@code` or me@example.org")
        self.assertEqual(bob.errors, "")
        bob.run("send", room, f"@{self.admin.name} @nobody @all @here")
        self.assertRegex(
            bob.errors,
            f"^.*@{self.admin.name} was not notified.*\n.*@nobody .*no account.*\n.*@all .*owners.*\n.*@here .*\n$",
        )
        ann.send(room, "@nobody")
        self.assertEqual(json.loads(ann.errors)["warning"]["reason"], "MENTION_MISSED")

    def watch_notifications(self, user):
        """Starts `watch --notify`.

        Returns a function that lists the texts that have caused a notification since that function was last called.
        """
        ours, theirs = pty.openpty()
        process = subprocess.Popen(
            [*user.command, "watch", "--notify"], stdout=theirs, stderr=theirs, env=user.environment
        )
        os.close(theirs)
        for step in (lambda: os.close(ours), process.wait, process.kill):
            self.addCleanup(step)

        def read_until(text):
            screen = bytearray()

            def has_appeared():
                screen.extend(os.read(ours, 65_536) if select.select([ours], [], [], 0)[0] else b"")
                return text.encode() in screen

            wait_until(has_appeared, f"the terminal shows {text!r}")
            return screen.decode()

        def notifications():
            # Send a marker message and wait for it. The watch handles events in order, so it has shown the
            # notifications for all earlier messages by the time that it prints the marker.
            user.send(user.name, "marker")
            screen = read_until(": marker")
            self.assertNotIn("unknown event", screen)
            return re.findall(r"\x1b]777;notify;Parley;\w+: (.*?)\a\a", screen)

        read_until("watching at")
        return notifications

    def test_watch_notifies_according_to_the_preferences(self):
        ann, bob, room = self.ann, self.bob, self.room
        notifications = self.watch_notifications(bob)
        question, chatter = bob.send(room, "question"), ann.send(room, "chatter")
        ann.send(room, "--reply-to", question, "answer")
        ann.send(room, "--thread", question, "followed")
        ann.send(room, "--thread", chatter, "not followed")
        ann.run("edit", chatter, f"added @{bob.name}")
        self.assertEqual(notifications(), ["answer", "followed", f"added @{bob.name}"])
        ann.run("edit", chatter, f"kept @{bob.name}")
        bob.run("notifications", room, "all")
        ann.send(room, "everything")
        self.assertEqual(notifications(), ["everything"])
        bob.run("notifications", room, "nothing")
        ann.send(room, f"silenced @{bob.name}")
        ann.send(bob.name, "direct")
        self.assertEqual(notifications(), ["direct"])
        hour = time.gmtime().tm_hour
        bob.run("quiet-hours", f"{(hour - 2) % 24}-{(hour + 2) % 24}")
        ann.send(bob.name, "at night")
        self.assertEqual(notifications(), [])

    def test_watch_notifies_in_a_muted_room_if_a_message_to_everyone_also_names_the_user(self):
        ann, bob, room = self.ann, self.bob, self.room
        bob.run("room", "mute", room)
        notifications = self.watch_notifications(bob)
        ann.send(room, "lunch @all")
        ann.send(room, f"dinner @all, especially @{bob.name}")
        self.assertEqual(notifications(), [f"dinner @all, especially @{bob.name}"])
        bob.run("room", "mute", room, "--undo")
        ann.send(room, f"once @all @{bob.name}")
        self.assertEqual(notifications(), [f"once @all @{bob.name}"])

    def test_watch_notifies_when_an_edit_mentions_everyone_in_a_large_room(self):
        ann, bob, room = self.ann, self.bob, self.room
        (room_id,) = (row["id"] for row in bob.rows("rooms") if row["name"] == room[1:])
        for number in range(300):
            write(self.node, "RoomService/JoinRoom", register(self.node, f"{ann.name}-member{number}"), roomId=room_id)
        notifications = self.watch_notifications(bob)
        ann.run("edit", ann.send(room, "lunch"), "lunch @all")
        wait_until(bob.activity, "the cluster has created the activity item")
        self.assertEqual(notifications(), ["lunch @all"])


if __name__ == "__main__":
    unittest.main()
