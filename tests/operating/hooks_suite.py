#!/usr/bin/env python3
"""Tests bots and hooks on real nodes, with third-party senders, a receiver on loopback, and the CLI that
manages them.
"""
import json
import os
import pty
import select
import subprocess
import termios
import unittest
import urllib.parse
from typing import Any

from fixtures import BUILD, Refused, register, wait_until
from hooks_fixture import NO_RESPONSE, HookTest, Receiver

SEND_WITH_SLACK_LIBRARY = """
const { IncomingWebhook } = require('@slack/webhook');
new IncomingWebhook(process.argv[1]).send(JSON.parse(process.argv[2])).then((result) => console.log(result.text));
"""
OK = (200, "ok")


class Incoming(HookTest):
    def test_real_senders_need_only_the_url(self) -> None:
        self.start_chat(1)
        _, url = self.create_hook("incoming", "#ops", "--bot", "alerts")
        self.assertRegex(url, rf"^https://127\.0\.0\.1:{self.nodes.http[1]}/hooks/[0-9a-f]{{32}}$")
        token = url.rpartition("/")[2]
        self.start_alertmanager(token, 1).fire("DiskFull")
        wait_until(self.posted_alerts, "the alert arrives")
        self.run_client(
            "apprise",
            "--title",
            "Backup finished",
            "--body",
            "3 folders ✅",
            f"mmosts://127.0.0.1:{self.nodes.http[1]}/{token}",
        )
        blocks = [
            {"type": "header", "text": {"type": "plain_text", "text": "Release 2"}},
            {"type": "section", "text": {"type": "mrkdwn", "text": "All tests are _green_"}},
        ]
        for payload in (
            {"text": "Deployed *v2* to <https://example.org/app|the site>", "username": "ann"},
            {"text": "Summary", "blocks": blocks},
        ):
            self.assertEqual(self.run_client("node", "-e", SEND_WITH_SLACK_LIBRARY, url, json.dumps(payload)), "ok\n")

        alert, *others = self.bodies(self.ops)
        self.assertRegex(
            alert, r"^🔴 \*\*\[\[FIRING:1\] DiskFull \(db1\)\]\(http://127\.0\.0\.1:\d+/#/alerts\?receiver=chat\)\*\*$"
        )
        self.assertEqual(
            others,
            [
                "Backup finished\n3 folders ✅",
                "Deployed **v2** to [the site](https://example.org/app)",
                "## Release 2\n\nAll tests are *green*",
            ],
        )
        self.assertEqual(
            {(message["sender"], message["details"]["fromBot"]) for message in self.messages(conversationId=self.ops)},
            {("alerts-bot", True)},
        )
        self.assertIn("alerts-bot (bot) -> #ops: Deployed", self.cli("history", "#ops"))
        self.assert_neither_shown_nor_stored(token)

    def test_alerts_and_idempotency_keys_survive_a_killed_leader(self) -> None:
        self.start_chat(3)
        _, token = self.create_incoming_hook()
        # Alertmanager posts to the current leader. That node is probably the one killed below, which forces retries.
        alertmanager = self.start_alertmanager(token, wait_until(self.nodes.leader, "all nodes follow one leader"))
        self.assertEqual(self.post(token, {"text": "build 7 passed"}, idempotency_key="build 7"), OK)
        alertmanager.fire("Before1", "Before2")
        killed = self.kill_leader()
        alertmanager.fire("After1", "After2")
        self.assertEqual(self.post(token, {"text": "build 7 passed"}, idempotency_key="build 7"), OK)
        self.assertEqual(
            self.post(token, {"text": "build 7 failed"}, idempotency_key="build 7"), (422, "idempotency_key_reused")
        )
        self.nodes.start_node(killed)
        wait_until(lambda: set(self.posted_alerts()) == {"Before1", "Before2", "After1", "After2"}, "all alerts arrive")
        self.assertEqual([body for body in self.bodies(self.ops) if "build" in body], ["build 7 passed"])

    def test_bad_payloads_are_refused_and_listed_and_post_nothing(self) -> None:
        self.start_chat(1)
        hook, token = self.create_incoming_hook()
        refused = {
            b'{"text": "cut off': "invalid_payload",
            b"\xff\xfe{}": "invalid_payload",
            b"[" * 100_000: "invalid_payload",
            b'{"text": "deep", "blocks": ' + b"[" * 100 + b"]" * 100 + b"}": "invalid_payload",
            b"{}": "no_text",
            b'{"text": " "}': "no_text",
        }
        for payload, word in refused.items():
            self.assertEqual(self.post(token, payload), (400, word), payload[:40])
        self.assertEqual(self.post("0" * 32, {"text": "hello"}), (404, "no_service"))
        # The node rejects this oversized request before the client has sent all of it. Use curl, because curl reads
        # such an early response and Python's client does not.
        (self.folder / "large").write_text(json.dumps({"text": "x" * 1_100_000}))
        self.assertEqual(
            self.run_client(
                "curl",
                "-q",
                "-s",
                "--cacert",
                self.folder / "tls/authority.crt",
                "-w",
                " %{http_code}",
                "--data-binary",
                f"@{self.folder / 'large'}",
                f"https://127.0.0.1:{self.nodes.http[1]}/hooks/{token}",
            ),
            "invalid_payload 413",
        )
        self.assertEqual(self.bodies(self.ops), [])

        self.assertEqual(
            self.post(token, urllib.parse.urlencode({"payload": json.dumps({"text": "a & b :fire:"})}).encode()), OK
        )
        self.assertEqual(self.bodies(self.ops), ["a & b 🔥"])
        self.assertNotIn("failed", self.cli("admin", "hook", "list"))
        deliveries = self.cli("admin", "hook", "deliveries", hook)
        self.assertRegex(
            deliveries, rf"^\S+ \S+  ok +node 1, .*(\n\S+ \S+  failed  node 1, .*: .+){{{len(refused)},}}$"
        )
        self.assertNotIn(token, deliveries)
        self.assert_neither_shown_nor_stored(token)

    def test_admin_limits_rotates_disables_and_deletes_a_hook(self) -> None:
        self.start_chat(1)
        (hook, token), (_, other_token) = self.create_incoming_hook(), self.create_incoming_hook()
        text = {"text": "hello"}
        self.assertEqual(
            self.cli("admin", "rate-limits"), "bots    600 per minute, with a burst of 2000\npeople  no limit"
        )
        self.cli("admin", "rate-limits", "--bots", "1/2")
        self.assertEqual([self.post(token, text) for _ in range(3)], [OK, OK, (503, "rate_limited")])
        self.assertEqual(self.post(other_token, text), OK)
        self.cli("admin", "rate-limits", "--bots", "off")

        new_token = self.cli("admin", "hook", "rotate", hook).rpartition("/")[2]
        self.assertEqual((self.post(token, text), self.post(new_token, text)), ((404, "no_service"), OK))
        self.assertIn(
            "cannot choose the URL",
            self.cli("admin", "hook", "set", hook, "--url", f"https://127.0.0.1:{self.nodes.http[1]}/", code=2),
        )
        self.cli("admin", "hook", "set", hook, "--description", "From the build")
        self.cli("admin", "hook", "disable", hook)
        self.assertRegex(
            self.cli("admin", "hook", "list"),
            rf"^ *{hook}  disabled  alerts-bot +incoming  posts to #ops \(From the build\)\n",
        )
        self.assertEqual(self.post(new_token, text), (403, "action_prohibited"))
        self.cli("admin", "hook", "enable", hook)
        self.cli("admin", "bot", "remove-room", "alerts", "ops")
        self.assertEqual(self.post(new_token, text), (404, "channel_not_found"))
        self.cli("admin", "hook", "delete", hook)
        self.assertEqual(self.post(new_token, text), (404, "no_service"))
        self.assertIn(f"deleted hook: alerts-bot (hook {hook})", self.cli("admin", "audit"))


class Outgoing(HookTest):
    def setUp(self) -> None:
        super().setUp()
        self.receiver = self.enterContext(Receiver(self.receiver_pem))

    def create_outgoing_hook(self, name: str) -> tuple[str, str]:
        """Creates a hook for #ops that calls the receiver's path /`name`. Returns its id and its signing secret."""
        return self.create_hook("outgoing", f"{self.receiver.origin}/{name}", "--bot", name, "--room", "ops")

    def create_deploy_command(self) -> tuple[str, str]:
        return self.create_hook(
            "command",
            "/deploy",
            f"{self.receiver.origin}/deploy",
            "--bot",
            "deploy",
            "--room",
            "ops",
            "--description",
            "Deploys a service",
        )

    def replies(self) -> list[Any]:
        return [message for message in self.messages(conversationId=self.ops) if message["sender"] != "ann"]

    def test_command_is_answered_once_across_a_killed_leader(self) -> None:
        self.start_chat(3)
        _, secret = self.create_deploy_command()
        self.receiver.responses["/deploy"] = (NO_RESPONSE, None)
        self.send(self.ann, "/deployment is not the command", roomId=self.ops)
        command = self.send(self.ann, "/deploy web", roomId=self.ops)
        first = self.receiver.wait_for("/deploy", command)
        self.assertEqual([first.data[key] for key in ("command", "arguments", "room")], ["deploy", "web", "ops"])
        self.receiver.responses["/deploy"] = (200, {"text": "Deployed *web*"})
        self.kill_leader()
        wait_until(self.replies, "the bot's reply")

        # A hook's calls are made in order, so the reply to a second command shows that the first one is finished.
        self.receiver.responses["/deploy"] = (200, {"text": "Only for you", "response_type": "ephemeral"})
        self.send(self.ann, "/deploy status", roomId=self.ops)
        wait_until(
            lambda: "Only for you" in [message["body"] for message in self.messages(peer="deploy-bot")],
            "the private reply",
        )
        self.assertEqual(
            [
                (reply["sender"], reply["body"], int(reply["details"]["replyTo"]["messageId"]))
                for reply in self.replies()
            ],
            [("deploy-bot", "Deployed **web**", command)],
        )
        calls = list(self.receiver.calls)
        attempts = [call for call in calls if call.data["message_id"] == str(command)]
        self.assertGreater(len(attempts), 1)
        self.assertEqual({call.headers["webhook-id"] for call in attempts}, {first.headers["webhook-id"]})
        self.assertEqual({call.data["arguments"] for call in calls}, {"web", "status"})
        self.assertEqual(set(self.verify(*((secret, call) for call in calls))), {"command.invoked"})
        self.assert_neither_shown_nor_stored(secret)

    def test_failing_receivers_are_reported_and_delay_no_other(self) -> None:
        self.start_chat(1)
        self.receiver.responses = {
            "/hanging": (NO_RESPONSE, None),
            "/broken": (503, "internal details"),
            "/gone": (410, None),
        }
        (_, hanging_secret), (broken, broken_secret), (gone, _), (healthy, secret) = map(
            self.create_outgoing_hook, ("hanging", "broken", "gone", "healthy")
        )
        first, second = (self.send(self.ann, body, roomId=self.ops) for body in ("one", "two"))
        self.receiver.wait_for("/hanging", first)
        old_call = self.receiver.wait_for("/healthy", second)

        wait_until(
            lambda: [hook["id"] for hook in self.cli_rows("admin", "hook", "list") if not hook["enabled"]] == [gone],
            "410 disables the hook",
        )
        self.assertRegex(
            self.cli("admin", "audit"), rf"\(cluster\) +disabled hook after HTTP 410: gone-bot \(hook {gone}\)"
        )
        deliveries = wait_until(lambda: self.cli("admin", "hook", "deliveries", broken), "the failure is listed")
        self.assertRegex(
            deliveries, rf"failed  node 1, \d+ ms, message \[{first}\]: the receiver responded with HTTP status 503"
        )
        self.assertNotIn("internal details", deliveries)
        listed = self.cli("admin", "hook", "list")
        self.assertRegex(listed, r"/broken\n +the last delivery failed at .*503")
        self.assertTrue(listed.endswith("/healthy"), listed)
        wait_until(lambda: self.doctor_warns_about("webhooks"), "the doctor reports the failing hook")
        self.cli("admin", "hook", "set", broken, "--url", f"{self.receiver.origin}/repaired")
        self.receiver.wait_for("/repaired", second)
        self.assertEqual(
            [call.data["text"] for call in self.receiver.calls if call.path == "/repaired"], ["one", "two"]
        )

        new_secret = self.cli("admin", "hook", "rotate", healthy)
        new_call = self.receiver.wait_for("/healthy", self.send(self.ann, "three ✅", roomId=self.ops))
        self.assertEqual(
            self.verify((secret, old_call), (new_secret, new_call), (secret, new_call), (broken_secret, old_call)),
            ["message.created"] * 2 + ["WebhookVerificationError"] * 2,
        )
        self.assert_not_shown(["internal details"])
        self.assert_neither_shown_nor_stored(secret, new_secret, broken_secret, hanging_secret)

    def test_private_address_is_refused_unless_the_operator_allows_it(self) -> None:
        self.nodes = self.cluster(1)
        self.nodes.start()
        create = ("admin", "--data", "n1", "hook", "outgoing", "--bot", "helper")
        self.assertIn("https://", self.cli(*create, self.receiver.origin.replace("https:", "http:"), code=2))
        self.assertIn("outgoing-allow", self.cli(*create, self.receiver.origin, code=1))
        self.assertEqual(self.cli("admin", "--data", "n1", "hook", "list"), "")

    def test_interactive_chat_lists_and_sends_commands(self) -> None:
        self.start_chat(1)
        self.create_deploy_command()
        self.receiver.responses["/deploy"] = (200, {"text": "Deployed"})
        ours, theirs = pty.openpty()
        termios.tcsetwinsize(theirs, (40, 120))
        chat = subprocess.Popen(
            [BUILD / "parley", "--timeout", "60", "chat", "#ops"],
            stdin=theirs,
            stdout=theirs,
            stderr=theirs,
            env={"XDG_CONFIG_HOME": str(self.folder), "LANG": "C.UTF-8", "TERM": "xterm"},
        )
        os.close(theirs)
        for step in (lambda: os.close(ours), chat.wait, chat.kill):
            self.addCleanup(step)
        screen = bytearray()

        def shows(text: str) -> bool:
            screen.extend(os.read(ours, 65_536) if select.select([ours], [], [], 0)[0] else b"")
            return text.encode() in screen

        for typed, expected in (
            ("", "chatting with #ops"),
            ("/help\r", "/deploy  Deploys a service (deploy-bot)"),
            ("/deplyo web\r", "unknown command /deplyo web"),
            ("/Deploy web\r", "deploy-bot (bot)"),
        ):
            os.write(ours, typed.encode())
            wait_until(lambda: shows(expected), f"the terminal shows {expected!r}")
        self.assertEqual(self.bodies(self.ops), ["/Deploy web", "Deployed"])


class Bots(HookTest):
    def can_send(self, token: str, **destination: object) -> bool:
        try:
            return bool(self.send(token, "hello", **destination))
        except Refused:
            return False

    def test_admin_manages_a_bot_with_its_rooms_and_tokens(self) -> None:
        self.start_chat(1)
        news = self.create_room("news")
        self.cli("admin", "bot", "create", "deploy", "--room", "ops", "--room", "nosuch", code=1)
        self.assertEqual(self.cli("admin", "bot", "list"), "")
        first = self.cli("admin", "bot", "create", "Deploy", "--room", "ops", "--about", "Ships it")
        self.assertEqual(
            [
                self.can_send(first, roomId=self.ops),
                self.can_send(first, roomId=news),
                self.can_send(first, recipient="ann"),
            ],
            [True, False, False],
        )
        self.cli("admin", "bot", "add-room", "@deploy-bot", "#news")
        self.cli("admin", "bot", "remove-room", "deploy", "ops")
        self.cli("admin", "bot", "set", "deploy", "--starts-conversations")
        self.assertEqual(
            [
                self.can_send(first, roomId=self.ops),
                self.can_send(first, roomId=news),
                self.can_send(first, recipient="ann"),
            ],
            [False, True, True],
        )

        (second,) = self.cli_rows("admin", "bot", "token", "deploy", "--label", "staging")
        self.assertRegex(
            self.cli("admin", "bot", "list"),
            r"^deploy-bot \(may start conversations\): Ships it\n  rooms: #news\n"
            rf"  token \d+, issued .*\n  token {second['position']}, issued .*: staging$",
        )
        rotated = self.cli("admin", "bot", "rotate", "deploy", second["position"])
        self.cli("admin", "bot", "revoke", "deploy", self.cli_rows("admin", "bot", "list")[0]["tokens"][0]["id"])
        self.assertEqual(
            [self.can_send(token, roomId=news) for token in (first, second["token"], rotated)], [False, False, True]
        )
        self.assertRegex(self.cli("admin", "people"), r"deploy-bot +member .* \(bot\)$")
        self.assertRegex(self.cli("people", "deploy"), r"^deploy-bot \(bot\) +Ships it$")

        self.cli("admin", "disable", "deploy-bot")
        self.assertFalse(self.can_send(rotated, roomId=news))
        self.cli("admin", "bot", "delete", "deploy")
        self.assertIn("no bot called deploy-bot", self.cli("admin", "bot", "token", "deploy", code=1))
        audit = self.cli("admin", "audit", "--admins")
        for action in (
            "created bot: deploy-bot",
            "added bot to room: deploy-bot: #news",
            "removed bot from room",
            "updated bot",
            f"rotated token: deploy-bot (token {second['position']})",
            "revoked token",
            "deleted account: deploy-bot",
        ):
            self.assertIn(action, audit)
        self.assert_neither_shown_nor_stored(first, second["token"], rotated)
        register(self.nodes, "bob")
        self.log_in_to_cli("bob")
        self.assertIn("Only an admin", self.cli("admin", "bot", "create", "mine", code=1))


if __name__ == "__main__":
    unittest.main()
