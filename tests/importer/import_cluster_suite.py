"""Runs `parley import` on real nodes."""
import base64
import json
import os
import re
import select
import signal
import subprocess
import time
import unittest
from collections import defaultdict
from itertools import takewhile

from fixtures import BUILD, PASSWORD, TIMEOUT_S, ProgramTest, Refused, register, wait_until, write
from import_suite import MATTERMOST, SLACK
from sample_chat import SampleChat
from soak.generated_export import ImportWithKills, write_slack


def conversations_without_ids(folder):
    """Returns an export's conversations with their messages, in a form that does not depend on the cluster's ids."""
    people, conversations, messages = (
        [json.loads(line) for line in (folder / f"{kind}.jsonl").read_bytes().splitlines()]
        for kind in ("people", "conversations", "messages")
    )
    # The import renames the deleted account "dee", because a newer account has that name.
    labels = {person["id"]: person["name"] + ("-2" if person["status"] == "deleted" else "") for person in people}
    messages_in = defaultdict(list)
    for message in messages:
        siblings = messages_in[message.pop("conversationId")]
        labels[message["id"]] = f"message {len(siblings)}"
        siblings.append(message)
    for conversation in conversations:
        conversation.pop("default", None)
        conversation["messages"] = messages_in[conversation["id"]]
        for member in conversation["members"]:
            member["visibleAfter"] = sum(
                int(message["id"]) <= int(member.get("visibleAfter", 0)) for message in conversation["messages"]
            )

    def convert(value, key=""):
        if isinstance(value, dict):
            return {name: convert(element, name) for name, element in value.items() if name != "id"}
        if isinstance(value, list):
            converted = [convert(element, key) for element in value]
            return sorted(converted, key=str) if key in ("", "members", "personIds", "createdFor") else converted
        if key == "path":
            return hash((folder / value).read_bytes())
        return labels[value] if key.endswith(("Id", "Ids")) or key in ("createdFor", "hiddenFrom") else value

    profiles = {
        labels[person["id"]]: {key: person.get(key) for key in ("displayName", "about", "bot", "picture")}
        for person in people
        if labels[person["id"]] != "dee-2"
    }
    return convert(profiles), convert(conversations)


class RoundTrip(ProgramTest):
    maxDiff = None

    def test_export_and_import_into_an_empty_cluster_give_the_same_conversations(self):
        old, new = self.cluster(1, "old"), self.cluster(3, "new")
        old.start()
        new.start()
        SampleChat(old)
        self.parley("cluster", "export", "first", "--data", "old/n1")
        self.assertIn("made from this very chat", self.parley("import", "first", "--data", "old/n1", code=1))
        follower = new.data_folder(wait_until(new.leader, "a leader") % 3 + 1)
        predicted, actual, repeated = (
            json.loads(self.parley("--json", "import", "first", "--data", follower, *options))
            for options in (["--dry-run"], [], [])
        )
        self.assertEqual(predicted, actual | {"dryRun": True, "nextSteps": []})
        self.assertEqual(
            (set(repeated["counts"].values()), repeated["alreadyImported"]), ({0}, {"people": 6, "messages": 13})
        )
        self.parley("cluster", "verify", "--data", follower)
        self.parley("cluster", "export", "second", "--data", follower, "--require-majority")
        self.assertEqual(
            conversations_without_ids(self.folder / "second"), conversations_without_ids(self.folder / "first")
        )


class Kills(ImportWithKills):
    def test_every_message_arrives_once_although_the_leader_and_the_importer_are_killed(self):
        self.import_with_kills(count=40_000, rounds=2)


class OneNode(ProgramTest):
    def setUp(self):
        super().setUp()
        self.node = self.cluster(1)
        self.node.start()

    def run_import(self, files, *options, code=0):
        for name, content in files.items():
            (self.folder / "export" / name).parent.mkdir(parents=True, exist_ok=True)
            (self.folder / "export" / name).write_bytes(content)
        return self.parley("import", "export", "--data", "n1", *options, code=code)

    def admin(self, *arguments):
        return self.parley("admin", "--data", "n1", *arguments)

    def account_names(self):
        return [line.split()[0] for line in self.admin("people").splitlines()]

    def assert_call_refused(self, pattern, method, token="", **fields):
        with self.assertRaisesRegex(Refused, pattern):
            self.node.call(method, token, **fields)

    def test_operator_must_decide_about_a_name_that_is_taken(self):
        register(self.node, "ann")
        self.assertIn("existing account: ann.", self.run_import(SLACK, code=1))
        self.assertIn("no user with that name", self.run_import(SLACK, "--link", "anne=ann", code=1))
        self.assertIn("no account named bob", self.run_import(SLACK, "--link", "björn=bob", code=1))
        self.assertEqual(self.account_names(), ["ann"])
        self.assertIn(
            "users ann, björn share the account ann",
            self.run_import(SLACK, "--dry-run", "--link", "ann", "--link", "björn=ann"),
        )
        self.assertNotIn("share the account", self.run_import(SLACK, "--link", " @Ann"))
        self.run_import(SLACK)
        self.assertEqual(self.account_names(), ["ann", "bjorn"])
        self.assertIn("linked imported person", self.admin("audit"))
        self.assertIn("gave that user the account bjorn", self.run_import(SLACK, "--link", "björn=ann", code=1))

        # Reading this export always changes a message, because the message has a control character.
        later = SLACK | {
            "küche/2024-01-02.json": json.dumps([{"user": "U1", "ts": "1704200000.000100", "text": "a\ab"}]).encode()
        }
        # The second run adds nothing. It still lists the change, because the first run could have failed before its
        # report.
        for _ in range(2):
            self.assertRegex(self.run_import(later), "may include some .*\n\nChanged:\n  Messages from which control")

    def test_operator_must_decide_about_messages_that_would_expire(self):
        self.admin("retention", "30", "--yes")
        recent = json.dumps([{"user": "U1", "ts": f"{time.time() - 29 * 86_400:.6f}", "text": "recent"}]).encode()
        files = SLACK | {"küche/2024-01-02.json": recent}
        warning = "Up to 2 of the export's messages"
        self.assertIn(warning, self.run_import(files, "--dry-run"))
        self.assertIn(warning, self.run_import(files, code=1))
        self.assertEqual(self.account_names(), [])
        self.assertIn(warning, self.run_import(files, "--allow-expiry"))

    def test_retention_period_of_a_room_counts_only_for_the_channel_with_its_name(self):
        token = register(self.node, "cy")
        for room, is_affected in (("other", False), ("KÜCHE", True)):
            write(self.node, "RoomService/CreateRoom", token, name=room)
            self.admin("retention", "30", "--room", room, "--yes")
            self.assertEqual("--allow-expiry" in self.run_import(SLACK, "--dry-run"), is_affected)

    def test_import_shows_its_progress_on_a_terminal(self):
        export = write_slack(self.folder / "slack", 100_000)
        screen, terminal = os.openpty()
        self.addCleanup(os.close, screen)
        self.addCleanup(os.close, terminal)
        importer = self.enterContext(
            subprocess.Popen(
                [BUILD / "parley", "import", export, "--data", self.node.data_folder(1)],
                stdout=subprocess.DEVNULL,
                stderr=terminal,
            )
        )
        self.addCleanup(importer.kill)
        # The importer draws its status line only once a second, so a fast import could finish without showing any
        # progress. Freeze the node in the middle of the import to prevent that.
        wait_until(lambda: self.node.metric(1, "parley_applied_index") > 5_000, "some messages are imported")
        self.node.running[1].send_signal(signal.SIGSTOP)
        self.addCleanup(self.node.running[1].send_signal, signal.SIGCONT)
        shown = bytearray()

        def is_progress_shown():
            if select.select([screen], [], [], 0)[0]:
                shown.extend(os.read(screen, 4_096))
            return re.search(rb"[1-9]\d*%, [\d,]+ of 100,000 messages; now importing #room-", shown)

        wait_until(is_progress_shown, "the progress is shown")

    def test_watch_resumes_across_the_end_of_an_import(self):
        self.parley("--servers", self.node.client_addresses(), "register", "ann")
        self.run_import(SLACK, "--link", "ann")
        self.parley("send", "ann", "last")
        watch = self.enterContext(
            subprocess.Popen(
                ["timeout", str(TIMEOUT_S), BUILD / "parley", "watch", "--all", "--after", "1"],
                stdout=subprocess.PIPE,
                stderr=subprocess.DEVNULL,
                text=True,
                env=os.environ | {"XDG_CONFIG_HOME": str(self.folder)},
            )
        )
        self.addCleanup(watch.terminate)
        self.assertIn("history was imported", "".join(takewhile(lambda line: "last" not in line, watch.stdout)))

    def test_sources_with_equal_user_names_are_kept_apart(self):
        self.run_import(MATTERMOST)
        self.run_import(MATTERMOST, "--source", "branch", "--rename-taken")
        self.assertEqual(self.account_names(), ["ann", "ann-2"])

    def test_imported_person_can_log_in_only_after_claiming_the_account(self):
        self.assertIn("The chat has no admin", self.run_import(SLACK))
        self.assert_call_refused("Wrong name or password", "AccountService/LogIn", name="ann", password=PASSWORD)
        self.assert_call_refused("already_exists", "AccountService/CreateAccount", name="ann", password=PASSWORD)
        self.assertIn(
            "admin reset ann",
            self.command("sh", "-c", '"$0" admin --data n1 claim-links >/dev/full', BUILD / "parley", code=2),
        )
        (lost_link,) = self.admin("links").splitlines()
        self.admin("revoke", lost_link.split()[0])
        links = dict(line.split() for line in self.admin("claim-links").splitlines())
        self.assertEqual((list(links), self.admin("claim-links")), (["ann", "bjorn"], ""))
        write(self.node, "AccountService/ResetPassword", code=links["ann"].split("/")[-1], newPassword=PASSWORD)
        token = self.node.call("AccountService/LogIn", name="ann", password=PASSWORD)["token"]
        room = self.node.call("RoomService/GetRoom", token, name="küche")["room"]
        first = self.node.call("MessageService/ListMessages", token, conversationId=room["id"])["messages"][0]
        self.assertEqual((first["body"], first["sentAt"], first["requestId"]), ("Lunch?", "2024-01-01T09:06:41Z", ""))
        self.assertEqual(self.admin("people").count("(unclaimed)"), 1)

    def test_damaged_export_writes_nothing(self):
        self.assertIn("2024-01-02.json", self.run_import(SLACK | {"küche/2024-01-02.json": b"[{"}, code=1))
        self.assertEqual(self.account_names(), [])

    def test_stopped_import_can_be_abandoned_and_later_finished(self):
        token = register(self.node, "ann")
        self.admin("limits", "--cluster", "1")
        first_post = (
            b'{"type": "direct_post", "direct_post": '
            b'{"channel_members": ["ann"], "user": "ann", "create_at": 1, "message": "a"}}'
        )
        files = MATTERMOST | {
            "import.jsonl": MATTERMOST["import.jsonl"].replace(b'"create_at": 1', b'"create_at": 2') + first_post
        }
        self.assertIn("total size limit", self.run_import(files, "--link", "ann", code=4))
        self.assert_call_refused("being imported", "MessageService/SendMessage", token, recipient="ann", body="note")
        self.assertIn("A conversation is read-only", self.run_import(files, "--dry-run"))
        self.parley("import", "--abandon", "--data", "n1")
        write(self.node, "MessageService/SendMessage", token, recipient="ann", body="note")
        self.admin("limits", "--cluster", "1GB")
        self.assertIn("ann -> #ann (history)", self.run_import(files))

    def test_not_even_an_admin_may_import_over_the_network(self):
        token = register(self.node)
        start_import = base64.b64encode(b"\xe2\x03\x00").decode()
        self.assert_call_refused("admin socket", "ImportService/RunImportCommands", token, commands=[start_import])
        for method in ("WriteImportedFile", "LookUpImportKeys", "GetImportTarget", "ListImportLocks"):
            self.assert_call_refused("admin socket", f"ImportService/{method}", token)


if __name__ == "__main__":
    unittest.main()
