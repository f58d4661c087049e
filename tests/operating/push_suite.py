#!/usr/bin/env python3
"""Tests Web Push from real nodes to a push service on loopback, which verifies and decrypts every push.

Of a device's pushes that are due, the cluster sends the oldest first. So once the push for a later message has arrived,
a test can check that an earlier message caused none, without waiting any longer.
"""
import contextlib
import http.client
import time
import unittest

from fixtures import BUILD, PASSWORD, TIMEOUT_S, Refused, register, wait_until
from hooks_fixture import HookTest, Receiver
from push_fixture import ACCEPTED, APP_URL, NO_RESPONSE, Device, PushTest, message_id_of, notification_of


class BobsDevices(PushTest):
    """A chat in which Ann sends messages to Bob."""

    def start_chat(self, count: int, *flags: object, tls: bool = True) -> None:
        super().start_chat(count, *flags, tls=tls)
        self.bob = register(self.nodes, "bob")
        self.phone = self.subscribe(self.bob)

    def add_device(self, hide_text: bool = False, **service_options: int) -> Device:
        token = self.call("AccountService/LogIn", name="bob", password=PASSWORD)["token"]
        return self.subscribe(token, hide_text, **service_options)

    def device_count(self) -> int:
        return len(self.call("PushService/ListPushDevices", self.bob)["devices"])

    def send_to_bob(self, body: str) -> int:
        return self.send(self.ann, body, recipient="bob")

    def mention_bob_in_new_room(self, name: str) -> int:
        """Mentions Bob in a new room, so that the push is neither combined with an earlier one nor delayed by it."""
        return self.send(self.ann, "@bob look", roomId=self.create_room(name, self.bob))

    def wait_for_skipped_push(self) -> None:
        wait_until(
            lambda: self.nodes.metric(1, 'parley_deliveries_total{kind="push",result="skipped"}'), "a push is skipped"
        )


class Rules(BobsDevices):
    def setUp(self) -> None:
        super().setUp()
        self.start_chat(1, tls=False)

    def test_pushes_follow_levels_and_threads_and_combine_a_burst(self) -> None:
        ops, news, noise, design = (self.create_room(name, self.bob) for name in ("ops", "news", "noise", "design"))
        for room, level in ((news, "ALL"), (noise, "NOTHING")):
            self.write(
                "ActivityService/SetConversationPreference",
                self.bob,
                conversationId=room,
                level=f"NOTIFICATION_LEVEL_{level}",
            )
        thread = self.send(self.ann, "a new logo", roomId=design)
        self.write("ActivityService/FollowThread", self.bob, threadId=thread)
        self.send(self.ann, "for nobody in particular", roomId=ops)
        self.send(self.ann, "@bob is not listening", roomId=noise)
        self.phone.wait_for(
            self.send(self.ann, "@bob the disk is **full**", roomId=ops),
            self.send(self.ann, "lunch ✅", roomId=news),
            self.send(self.ann, "in blue", roomId=design, threadId=thread),
            first := self.send_to_bob("one"),
        )
        self.assertCountEqual(
            self.phone.shown(),
            [
                ("ann in #ops", "@bob the disk is full"),
                ("ann in #news", "lunch ✅"),
                ("ann in a thread in #design", "in blue"),
                ("ann", "one"),
            ],
        )
        (push,) = (push for push in self.phone.accepted() if message_id_of(push) == first)
        self.assertEqual(notification_of(push)["navigate"], f"{APP_URL}#/message/{first}")
        self.assertEqual((push["urgency"], push["claims"]["sub"]), ("high", "mailto:ops@example.org"))
        self.assertGreater(push["ttl"], 23 * 3_600)

        burst = self.call("MessageService/SendMessages", self.ann, messages=[{"recipient": "bob", "body": "more"}] * 3)[
            "results"
        ]
        self.phone.wait_for(max(int(result["position"]) for result in burst))
        self.assertEqual(self.phone.shown()[4:], [("ann", "3 new messages. more")])

    def open_watch(self, token: str) -> None:
        """Opens a watch and never reads it, as a forgotten browser tab does."""
        connection = self.enterContext(
            contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.nodes.http[1], TIMEOUT_S))
        )
        connection.request(
            "POST",
            "/parley.v1.MessageService/Watch",
            b"\0\0\0\0\2{}",
            {"Content-Type": "application/connect+json", "Authorization": f"Bearer {token}"},
        )
        self.enterContext(connection.getresponse())
        wait_until(
            lambda: self.call("AccountService/FindPeople", self.ann, query="bob")["profiles"][0]["online"],
            "Bob is online",
        )

    def test_reading_elsewhere_suppresses_a_push_but_an_open_tab_only_delays_it(self) -> None:
        self.open_watch(self.bob)

        def send_and_read_quickly() -> int:
            """Returns the message's id, or 0 if marking it read took so long that its push may have been sent."""
            started = time.monotonic()
            message = self.send_to_bob("read at the desk")
            self.write("MessageService/MarkRead", self.bob, messageIds=[message])
            return message if time.monotonic() - started < 4 else 0

        read = wait_until(send_and_read_quickly, "a message is read quickly")
        unread = self.mention_bob_in_new_room("ops")
        self.phone.wait_for(unread)
        self.assertNotIn(read, map(message_id_of, self.phone.pushes()))

    def test_quiet_hours_skip_a_push_instead_of_postponing_it(self) -> None:
        minute = int(time.time() // 60)
        self.write(
            "ActivityService/SetQuietHours",
            self.bob,
            quietHours={"startMinute": (minute - 60) % 1_440, "endMinute": (minute + 60) % 1_440},
        )
        self.send_to_bob("at night")
        self.wait_for_skipped_push()
        self.write("ActivityService/SetQuietHours", self.bob)
        self.phone.wait_for(self.send_to_bob("in the morning"))
        self.assertEqual(self.phone.shown(), [("ann", "in the morning")])

    def test_device_can_hide_text_and_loses_its_subscription_at_logout(self) -> None:
        tablet = self.add_device(hide_text=True)
        tablet.wait_for(self.send_to_bob("the code is 1234"))
        self.assertEqual(tablet.shown(), [("Parley", "New message")])
        self.assertNotRegex(tablet.pushes()[0]["payload"], "ann|the code")
        self.write("AccountService/LogOut", tablet.token)
        self.assertEqual(self.device_count(), 1)
        for room in ("ops", "news"):
            self.phone.wait_for(self.mention_bob_in_new_room(room))
        self.assertEqual(len(tablet.pushes()), 1)

    def test_cli_lists_and_tests_devices_and_turns_push_off(self) -> None:
        self.log_in_to_cli("bob")
        (device,) = self.cli_rows("devices")
        self.assertRegex(
            self.cli("devices"),
            rf"^ *{device['id']}  session {device['sessionId']} .* through https://127\.0\.0\.1:\d+$",
        )
        self.assertIn("accepted", self.cli("devices", "--test", device["id"]))
        self.assertEqual([notification_of(push)["tag"] for push in self.phone.accepted()], ["test"])
        self.phone.respond_with(403)
        self.assertIn("403", self.cli("devices", "--test", device["id"], code=1))

        self.assertIn("admin", self.cli("admin", "push", "off", code=1))
        self.assertEqual(self.cli("admin", "push", "off", "--data", "n1"), "push notifications are off")
        self.assertFalse(self.cli_rows("admin", "push", "--data", "n1")[0]["pushEnabled"])
        self.assertIn("PUSH_DISABLED", self.cli("--json", "devices", "--test", device["id"], code=1))
        self.cli("admin", "push", "on", "--data", "n1")
        self.phone.wait_for(self.send_to_bob("back again"))


class Faults(BobsDevices):
    def test_every_status_of_a_push_service_is_handled(self) -> None:
        self.start_chat(1)
        gone, rejected, busy = (
            {status: self.add_device() for status in statuses}
            for statuses in ((404, 410), (400, 401, 403), (429, 500, 503))
        )
        small, hanging = self.add_device(maxBytes=1_024), self.add_device(status=NO_RESPONSE)
        for status, device in (gone | rejected).items():
            device.fail_with(status)
        for status, device in busy.items():
            device.respond_with(status, retry_after="3")
        message = self.send_to_bob("a long text " * 200)

        for device in (self.phone, small, *busy.values()):
            device.wait_for(message)
        self.assertEqual(self.phone.statuses(), [ACCEPTED])
        self.assertEqual(small.statuses(), [413, ACCEPTED])
        self.assertRegex(small.shown()[0][1], "^a long text .*…$")
        for device in busy.values():
            refused, accepted = device.pushes()[:2]
            self.assertGreater(accepted["receivedUnixMs"] - refused["receivedUnixMs"], 2_900)
        self.assertEqual(wait_until(hanging.statuses, "a push to the hanging device")[0], NO_RESPONSE)
        self.write("PushService/UnsubscribePush", hanging.token)
        kept = [self.phone, small, *rejected.values(), *busy.values()]
        wait_until(
            lambda: self.device_count() == len(kept), "the subscriptions with the statuses 404 and 410 are deleted"
        )

        wait_until(
            lambda: set(rejected) <= {row["httpStatus"] for row in self.cli_rows("admin", "push", "--failures")},
            "the failures are listed",
        )
        wait_until(lambda: self.doctor_warns_about("push"), "the doctor warns about the failures")
        wait_until(
            lambda: self.nodes.metric(1, 'parley_delivery_failing_receivers{kind="push"}') >= len(rejected),
            "the metric counts them",
        )
        self.assert_not_shown(
            secret for device in (*kept, *gone.values(), hanging) for secret in (device.path, device.auth)
        )
        for device in rejected.values():
            device.recover()
        for device in rejected.values():
            device.wait_for(message)
        wait_until(lambda: not self.doctor_warns_about("push"), "the doctor's warning ends")

    def test_new_leader_delivers_what_the_killed_leader_did_not(self) -> None:
        self.start_chat(3)
        tablet = self.add_device()
        tablet.fail_with(503)
        messages = [self.mention_bob_in_new_room(f"before {number}") for number in range(3)]
        self.phone.wait_for(*messages)
        # The retries take about three seconds. That gives the leader time to save the delivery positions, with the
        # tablet's position lower than the phone's.
        wait_until(lambda: len(tablet.pushes()) >= 3, "the tablet's push is retried")
        messages.append(self.send_to_bob("just before the crash"))
        self.kill_leader()
        messages += [self.mention_bob_in_new_room(f"after {number}") for number in range(3)]
        self.phone.wait_for(*messages)
        tablet.recover()
        tablet.wait_for(*messages)


class Restores(BobsDevices, HookTest):
    """Restores a chat that has a push subscription, a bot's token, an incoming hook and an outgoing hook."""

    def back_up_with_failed_deliveries(self) -> int:
        """Writes a backup, stops the cluster, and restores the backup into new/n1.

        Returns the id of a message whose push and call had not been delivered at the time of the backup.
        """
        self.receiver = self.enterContext(Receiver(self.receiver_pem))
        self.push_key = self.call("PushService/GetPushKey", self.bob)["serverKey"]
        self.bot_token = self.cli("admin", "bot", "create", "deploy", "--room", "ops")
        _, self.hook_token = self.create_incoming_hook()
        _, self.signing_secret = self.create_hook(
            "outgoing", f"{self.receiver.origin}/calls", "--bot", "deploy", "--room", "ops"
        )
        self.assertEqual(self.post(self.hook_token, {"text": "build 7 passed"}, idempotency_key="build 7"), (200, "ok"))
        self.write("RoomService/JoinRoom", self.bob, roomId=self.ops)
        self.phone.fail_with(503)
        self.receiver.responses["/calls"] = (503, None)
        message = self.send(self.ann, "@bob before the backup", roomId=self.ops)
        self.receiver.wait_for("/calls", message)
        self.cli("cluster", "backup", "file", "--data", "n1")
        self.nodes.stop()
        self.command(BUILD / "parleyd", "--data", "new/n1", "--restore", "file")
        self.phone.recover()
        self.receiver.responses.clear()
        self.receiver.calls.clear()
        return message

    def assert_delivered_only_after_confirmation(self, undelivered: int) -> None:
        """Checks that the tokens work at once in a restored cluster. It must send pushes and calls, with the original
        keys, only once the restore is confirmed.
        """
        self.nodes.start()
        self.assertEqual(self.call("PushService/GetPushKey", self.bob)["serverKey"], self.push_key)
        for build in (7, 8):
            self.assertEqual(
                self.post(self.hook_token, {"text": f"build {build} passed"}, idempotency_key=f"build {build}"),
                (200, "ok"),
            )
        self.send(self.bot_token, "deployed", roomId=self.ops)
        self.assertEqual(
            self.bodies(self.ops), ["build 7 passed", "@bob before the backup", "build 8 passed", "deployed"]
        )
        rehearsed = self.mention_bob_in_new_room("news")
        with self.assertRaises(Refused) as refusal:
            self.call("PushService/SendTestPush", self.bob)
        self.assertEqual(refusal.exception.code, "failed_precondition")
        wait_until(lambda: self.doctor_warns_about("push"), "the doctor reports that the rehearsal sends no pushes")
        self.assertEqual((self.phone.accepted(), self.receiver.calls), ([], []))
        self.cli("cluster", "confirm-restore", "--data", "new/n1")
        self.phone.wait_for(undelivered, rehearsed)
        self.assertEqual(
            self.verify((self.signing_secret, self.receiver.wait_for("/calls", undelivered))), ["message.created"]
        )

    def test_push_and_hooks_survive_a_restore_with_the_same_ca(self) -> None:
        self.start_chat(1)
        original, restored = self.nodes, self.cluster(1, "new")
        restored.flags = original.flags
        restored.tls = original.tls
        undelivered = self.back_up_with_failed_deliveries()
        self.nodes = restored
        self.assert_delivered_only_after_confirmation(undelivered)

    def test_push_and_hooks_survive_a_restore_with_a_new_ca_and_the_backup_key(self) -> None:
        (self.folder / "key").write_text("correct horse battery staple\n")
        backups = ("--backup-to", self.folder / "backups", "--backup-key-file", self.folder / "key")
        self.start_chat(1, *backups)
        wait_until(
            lambda: self.call("OperationsService/GetHealth", self.ann).get("backups", {}).get("lastGoodName"),
            "the first scheduled backup",
        )
        wait_until(
            lambda: self.data_folders_contain(b"integrations/for-restore"),
            "the leader stores a copy of the keys for restores",
        )
        restored = self.sending_cluster(1, *backups, name="new")
        undelivered = self.back_up_with_failed_deliveries()
        self.nodes = restored
        self.assert_delivered_only_after_confirmation(undelivered)


if __name__ == "__main__":
    unittest.main()
