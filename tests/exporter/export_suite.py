"""Runs `parley cluster export` on real nodes and on backups, and reads the exports back with `parley import`."""
import datetime
import json
import os
import re
import shutil
import signal
import subprocess
import tarfile
import unittest

from fixtures import BUILD, ROOT, TIMEOUT_S, ProgramTest, inbox, register, send, sending_in_background, wait_until
from sample_chat import AWKWARD_TEXT, DELETED, FILE_CONTENTS, SampleChat

LISTS = ("people", "conversations", "messages")


def keys_in(value):
    """Returns the keys of all objects in a JSON value, at any depth."""
    if isinstance(value, dict):
        return set(value).union(*map(keys_in, value.values()))
    return set().union(*map(keys_in, value)) if isinstance(value, list) else set()


def without_times(value):
    if isinstance(value, dict):
        return {key: without_times(element) for key, element in value.items() if not key.endswith("At")}
    return [without_times(element) for element in value] if isinstance(value, list) else value


class ExportTest(ProgramTest):
    maxDiff = None

    def start_node(self):
        cluster = self.cluster(1)
        cluster.start()
        return cluster

    def export(self, *options, name="out", code=0):
        return self.parley("cluster", "export", name, *(options or ("--data", "n1")), code=code)

    def records(self, kind, name="out"):
        return [json.loads(line) for line in (self.folder / name / f"{kind}.jsonl").read_bytes().splitlines()]

    def contents(self, name="out"):
        """Returns the bytes of every file in the export, by path."""
        top = self.folder / name
        return {str(path.relative_to(top)): path.read_bytes() for path in top.rglob("*") if path.is_file()}

    def read_back(self, name="out"):
        return json.loads(self.parley("--json", "import", "--dry-run", name))

    def assert_nothing_was_left(self):
        self.assertEqual(list(self.folder.glob("out*")), [])


class Contents(ExportTest):
    def setUp(self):
        super().setUp()
        self.chat = SampleChat(self.start_node())
        self.ids = self.chat.ids
        # Existing accounts join a default room in the background.
        wait_until(lambda: len(self.members_of("kitchen")) == 3, "the new account has joined")
        self.summary = self.export()

    def members_of(self, room):
        response = self.chat.cluster.call("RoomService/ListMembers", self.chat.tokens["ann"], roomId=self.ids[room])
        return response["members"]

    def file(self, name, extension, media_type):
        return {
            "id": self.ids[name],
            "name": name,
            "mediaType": media_type,
            "sizeBytes": len(FILE_CONTENTS[name]),
            "path": f"files/{self.ids[name]}{extension}",
        }

    def test_records_describe_the_people(self):
        ids = self.ids
        self.assertEqual(
            without_times(self.records("people")),
            [
                {"id": ids["ann"], "name": "ann", "status": "active", "admin": True},
                {
                    "id": ids["bob"],
                    "name": "bob",
                    "status": "active",
                    "displayName": "Björn",
                    "about": "Sales",
                    "picture": self.file("face.gif", ".gif", "image/gif"),
                },
                {"id": ids["cy"], "name": "cy", "status": "disabled"},
                {"id": ids["dee"], "name": "dee", "status": "deleted"},
                {"id": ids["new dee"], "name": "dee", "status": "active"},
                {"id": ids["bot"], "name": "ci-bot", "status": "active", "bot": True},
            ],
        )

    def test_records_describe_the_conversations(self):
        ids = self.ids

        def member(person, **keys):
            return {"personId": ids[person], **keys}

        conversations = self.records("conversations")
        visible_after = conversations[2]["members"][1]["visibleAfter"]
        self.assertTrue(int(ids["old news"]) <= int(visible_after) < int(ids["group"]))
        owner = member("ann", owner=True)
        self.assertEqual(
            conversations,
            [
                {
                    "id": ids["kitchen"],
                    "kind": "public",
                    "name": "Küche",
                    "topic": "Lunch",
                    "default": True,
                    "picture": self.file("room.gif", ".gif", "image/gif"),
                    "members": [owner, member("bob"), member("new dee")],
                },
                {"id": ids["secret"], "kind": "private", "name": "secret", "archived": True, "members": [owner]},
                {
                    "id": ids["news"],
                    "kind": "public",
                    "name": "news",
                    "hidesPast": True,
                    "members": [owner, member("bob", visibleAfter=visible_after)],
                },
                {
                    "id": ids["group"],
                    "kind": "group",
                    "createdFor": [ids["ann"], ids["bob"], ids["cy"]],
                    "members": [member("ann"), member("bob")],
                },
                {"id": ids["ann and bob"], "kind": "direct", "members": [member("ann"), member("bob")]},
                {"id": ids["notes"], "kind": "direct", "members": [member("ann")]},
                {"id": ids["ann and dee"], "kind": "direct", "members": [member("ann"), member("dee")]},
            ],
        )

    def test_records_describe_the_messages(self):
        ids = self.ids

        def message(label, conversation, author, text, **keys):
            return {
                "id": ids[label],
                "conversationId": ids[conversation],
                "authorId": ids[author],
                "text": text,
                **keys,
            }

        plan = self.file("Küche: plan?.PDF", ".PDF", "application/pdf")
        self.assertEqual(
            without_times(self.records("messages")),
            [
                message(
                    "question",
                    "kitchen",
                    "ann",
                    "Lunch at two?",
                    pinned=True,
                    earlierTexts=[{"text": "Lunch at one?"}],
                    reactions=[{"emoji": "👍", "personIds": [ids["bob"], ids["ann"]]}],
                ),
                message("reply", "kitchen", "bob", "Yes", threadId=ids["question"]),
                message(
                    "broadcast", "kitchen", "bob", "All are welcome", threadId=ids["question"], alsoInConversation=True
                ),
                message("quote", "kitchen", "bob", AWKWARD_TEXT, quotedId=ids["question"]),
                message("retracted", "kitchen", "ann", "(message deleted)", retracted=True),
                message(
                    "files",
                    "kitchen",
                    "ann",
                    "The plan",
                    files=[
                        plan,
                        self.file("._start", "", "application/octet-stream"),
                        self.file("empty.tar.gz", ".gz", "application/octet-stream"),
                    ],
                ),
                message("in secret", "secret", "ann", plan["name"], files=[plan]),
                message("old news", "news", "ann", "Old news"),
                message("in group", "group", "cy", "Goodbye"),
                message("direct", "ann and bob", "bob", "Hello"),
                message("hidden", "ann and bob", "ann", "Only Ann keeps this", hiddenFrom=ids["bob"]),
                message("note", "notes", "ann", "A note"),
                message("from dee", "ann and dee", "dee", "I am leaving"),
            ],
        )

    def test_records_have_the_times_that_the_api_reports(self):
        ids = self.ids
        exported = self.records("messages")[0]
        response = self.chat.cluster.call(
            "MessageService/GetMessage", self.chat.tokens["ann"], messageId=ids["question"]
        )
        shown = response["message"]
        for actual, expected in (
            (exported["sentAt"], shown["sentAt"]),
            (exported["editedAt"], shown["details"]["editedAt"]),
            (exported["earlierTexts"][0]["writtenAt"], shown["sentAt"]),
        ):
            self.assertEqual(datetime.datetime.fromisoformat(actual), datetime.datetime.fromisoformat(expected))

    def test_folder_has_the_files_and_neither_secrets_nor_deleted_content(self):
        contents = self.contents()
        self.assertEqual(
            {path.split(".")[0]: data for path, data in contents.items() if path.startswith("files/")},
            {f"files/{self.ids[name]}": data for name, data in FILE_CONTENTS.items()},
        )
        self.assertEqual(
            {path.name for path in (self.folder / "out").iterdir()},
            {"parley-export.json", "files", *(f"{kind}.jsonl" for kind in LISTS)},
        )
        for forbidden in (DELETED, "argon2", self.chat.tokens["ann"]):
            self.assertNotIn(forbidden.encode(), b"".join(contents.values()))
        self.assertEqual((self.folder / "out").stat().st_mode & 0o777, 0o700)
        self.assertEqual([path.name for path in self.folder.glob("out*")], ["out"])

    def test_manual_shows_the_summary_and_defines_every_key(self):
        shown = re.search(r"```text\n(.*?)```", (ROOT / "docs/operate/export.md").read_text(), re.DOTALL)[1]
        self.assertEqual(self.summary, shown.replace("chat-export", "out"))
        definitions = (ROOT / "docs/export-format.md").read_text().split("## The manifest")[1]
        written = [json.loads(self.contents()["parley-export.json"]), *map(self.records, LISTS)]
        self.assertEqual(keys_in(written), set(re.findall(r"`(\w+)`", definitions)))

    def test_import_reads_the_export_back(self):
        report = self.read_back()
        self.assertEqual(report["format"], "parley")
        self.assertEqual(
            report["counts"],
            {
                "people": 5,
                "disabledPeople": 2,
                "linkedPeople": 0,
                "bots": 1,
                "publicRooms": 2,
                "privateRooms": 1,
                "archivedRooms": 1,
                "groups": 1,
                "directConversations": 3,
                "messages": 13,
                "replies": 2,
                "editedMessages": 1,
                "pins": 1,
                "reactions": 2,
                "files": 6,
                "filesToDownload": 0,
                "largestFileBytes": len(FILE_CONTENTS["Küche: plan?.PDF"]),
                "fileBytes": len(FILE_CONTENTS["Küche: plan?.PDF"]) + sum(map(len, FILE_CONTENTS.values())),
            },
        )
        self.assertEqual(
            {finding["reason"]: set(finding["subjects"]) for finding in report["changed"] + report["skipped"]},
            {
                "ACCOUNT_RENAMED": {"dee -> dee-2"},
                "DELETED_ACCOUNT_DISABLED": {"dee-2"},
                "ADMIN_DEMOTED": {"ann"},
                "UNSUPPORTED": {"name of the chat", "setting of a default room"},
            },
        )

        self.assertEqual(self.read_back(shutil.make_archive(self.folder / "packed", "zip", self.folder, "out")), report)
        for path in (self.folder / "out").glob("*.json*"):
            path.write_bytes(b"\xef\xbb\xbf" + path.read_bytes().replace(b"\n", b"\r\n"))
        self.assertEqual(self.read_back(), report)

    def test_backup_file_gives_the_same_export_as_the_node(self):
        self.parley("cluster", "backup", "file", "--data", "n1")
        self.chat.cluster.stop()
        self.export("--from-backup", "file", name="second/")
        from_node, from_backup = self.contents(), self.contents("second")
        del from_node["parley-export.json"], from_backup["parley-export.json"]
        self.assertEqual(from_backup, from_node)

    def test_lost_file_is_reported_and_everything_else_is_exported(self):
        # A clean stop empties the blob journal, from which the restart would otherwise restore the deleted blob.
        self.chat.cluster.stop()
        lost = FILE_CONTENTS["face.gif"]
        next(
            path for path in (self.folder / "n1/blobs").rglob("*") if path.is_file() and path.read_bytes() == lost
        ).unlink()
        self.chat.cluster.start()
        self.assertIn(
            f"lacks 1 of the uploaded files: face.gif (file {self.ids['face.gif']})", self.export(name="second", code=1)
        )
        self.assertNotIn("path", self.records("people", "second")[1]["picture"])
        self.assertEqual(self.records("messages", "second"), self.records("messages"))
        self.assertEqual(set(self.contents()) - set(self.contents("second")), {f"files/{self.ids['face.gif']}.gif"})


class Sources(ExportTest):
    def test_follower_exports_every_acknowledged_message_while_people_chat(self):
        cluster = self.cluster(3)
        cluster.start()
        token = register(cluster)
        follower = wait_until(cluster.leader, "a leader") % 3 + 1
        with sending_in_background(lambda body: send(cluster, token, [body])) as acknowledged:
            before = len(acknowledged)
            summary = json.loads(self.export("--json", "--data", f"n{follower}"))
        texts = [message["text"] for message in self.records("messages")]
        self.assertEqual(texts, acknowledged[: max(len(texts), 0 if summary["stale"] else before)])
        self.assertEqual(summary["messages"], len(texts))

    def test_node_without_majority_warns_or_refuses(self):
        cluster = self.cluster(2)
        cluster.start()
        token = register(cluster)
        send(cluster, token, ["kept"])
        inbox(cluster, token)
        cluster.kill_node(2)
        self.assertTrue(json.loads(self.export("--json", "--data", "n1"))["stale"])
        self.assertEqual(self.records("messages")[0]["text"], "kept")
        shutil.rmtree(self.folder / "out")
        self.assertIn(
            "cannot reach a majority, so nothing was exported",
            self.export("--data", "n1", "--require-majority", code=3),
        )
        self.assert_nothing_was_left()

    def test_empty_chat_is_exported_and_read_back(self):
        self.start_node()
        self.export()
        self.assertEqual(set(self.read_back()["counts"].values()), {0})

    def test_backups_of_earlier_releases_are_exported(self):
        released = ROOT / "tests/released"
        backups = sorted(released.glob("*.backup"))
        self.assertGreaterEqual(len(backups), 3)
        for backup in backups:
            with self.subTest(backup.name):
                summary = json.loads(self.export("--json", "--from-backup", backup, name=backup.stem))
                self.assertGreater(summary["messages"], 0)
                self.assertEqual(self.read_back(backup.stem)["counts"]["messages"], summary["messages"])
        with tarfile.open(released / "0.1.4.tar.xz") as packed:
            shown = json.load(packed.extractfile("expected.json"))["1"]["views"]["ada"]["with bob"]
        self.assertEqual(
            [
                (record["id"], record["text"])
                for record in self.records("messages", "0.1.4")
                if record["conversationId"] == shown[0]["conversationId"]
            ],
            [(message["id"], message["body"]) for message in shown],
        )


class Failures(ExportTest):
    BACKUP = ROOT / "tests/released/0.1.4.backup"

    def test_mistakes_in_the_command_line_are_explained(self):
        (self.folder / "taken").mkdir()
        for cause, name, options in (
            ("taken already exists and was not changed", "taken", ("--from-backup", self.BACKUP)),
            (
                "cannot create a temporary folder in missing: No such file",
                "missing/out",
                ("--from-backup", self.BACKUP),
            ),
            ("an export is a folder", "out.zip", ("--from-backup", self.BACKUP)),
            ("taken is a folder", "out", ("--from-backup", "taken")),
            ("cannot be combined", "out", ("--from-backup", self.BACKUP, "--data", "n1")),
            ("no node is running", "out", ("--data", "n1")),
        ):
            self.assertIn(cause, self.export(*options, name=name, code=2))
        self.assert_nothing_was_left()

    def test_terminal_is_refused_as_the_source_of_a_backup(self):
        controller, terminal = os.openpty()
        self.addCleanup(os.close, controller)
        self.addCleanup(os.close, terminal)
        refused = subprocess.run(
            [BUILD / "parley", "cluster", "export", "out", "--from-backup", "-"],
            cwd=self.folder,
            stdin=terminal,
            capture_output=True,
            timeout=TIMEOUT_S,
        )
        self.assertIn(b"standard input is a terminal", refused.stderr)

    def test_damaged_backup_leaves_nothing(self):
        (self.folder / "file").write_bytes(self.BACKUP.read_bytes()[:-1])
        self.assertIn("it is truncated", self.export("--from-backup", "file", code=1))
        self.assert_nothing_was_left()

    def test_failed_write_is_not_blamed_on_the_backup_and_leaves_nothing(self):
        # With SIGXFSZ ignored, a write beyond the limit on file sizes fails as it would on a full disk.
        error = self.command(
            "sh",
            "-c",
            'trap "" XFSZ; ulimit -f 20; exec "$@"',
            "sh",
            BUILD / "parley",
            "--json",
            "cluster",
            "export",
            "out",
            "--from-backup",
            self.BACKUP,
            code=2,
        )
        self.assertRegex(json.loads(error)["message"], "^the export failed, .*: cannot write .*: File too large$")
        self.assert_nothing_was_left()

    def start_export_from_fifo(self):
        """Returns the process of an export that is waiting for a writer to open the FIFO `pipe`."""
        os.mkfifo(self.folder / "pipe")
        process = self.enterContext(
            subprocess.Popen(
                [BUILD / "parley", "cluster", "export", "out", "--from-backup", "pipe"],
                cwd=self.folder,
                stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL,
            )
        )
        self.addCleanup(process.kill)
        wait_until(lambda: list(self.folder.glob("out.part-*")), "the export has begun")
        return process

    def test_interrupt_while_waiting_for_data_leaves_nothing(self):
        process = self.start_export_from_fifo()
        process.terminate()
        self.assertEqual(process.wait(TIMEOUT_S), -signal.SIGTERM)
        self.assert_nothing_was_left()

    def test_folder_that_appears_meanwhile_is_not_replaced(self):
        process = self.start_export_from_fifo()
        (self.folder / "out").mkdir()
        (self.folder / "out/mine").write_text("kept")
        (self.folder / "pipe").write_bytes(self.BACKUP.read_bytes())
        self.assertEqual(process.wait(TIMEOUT_S), 2)
        self.assertEqual(self.contents(), {"mine": b"kept"})
        self.assertEqual(list(self.folder.glob("out.*")), [])


if __name__ == "__main__":
    unittest.main()
