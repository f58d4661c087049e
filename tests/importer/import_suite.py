"""Runs `parley import --dry-run` on exports in the forms in which people bring them, and on damaged ones."""
import json
import re
import unicodedata
import unittest
import zipfile

from fixtures import ROOT, ProgramTest

SLACK = {
    name: json.dumps(content, ensure_ascii=False, indent=1).encode()
    for name, content in {
        "users.json": [{"id": "U1", "name": "ann"}, {"id": "U2", "name": "björn"}],
        "channels.json": [{"id": "C1", "name": "küche", "members": ["U1", "U2"]}],
        "groups.json": [],
        "küche/2024-01-01.json": [
            {"user": "U2", "ts": "1704100000.000100", "subtype": "channel_join"},
            {
                "user": "U1",
                "ts": "1704100001.000100",
                "text": "Lunch?",
                "reactions": [{"name": "+1", "users": ["U2"]}, {"name": "our-logo", "users": ["U1", "U2"]}],
            },
            {"user": "U2", "ts": "1704100002.000100", "thread_ts": "1704100001.000100", "text": "Yes"},
        ],
    }.items()
}

MATTERMOST = {
    "data/a/plan.txt": b"12345",
    "import.jsonl": (
        b'{"type": "version", "version": 1}\n'
        b'{"type": "user", "user": {"username": "ann"}}\n'
        b'{"type": "direct_post", "direct_post": '
        b'{"channel_members": ["ann"], "user": "ann", "create_at": 1, "attachments": [{"path": "a/plan.txt"}]}}\n'
    ),
}


def renamed(files, rename):
    return {rename(name): content for name, content in files.items()}


class ImportSuite(ProgramTest):
    def new_path(self, suffix=""):
        return self.folder / f"export-{len(list(self.folder.iterdir()))}{suffix}"

    def zipped(self, files, compression=zipfile.ZIP_DEFLATED):
        path = self.new_path(".zip")
        with zipfile.ZipFile(path, "w", compression) as archive:
            for name, content in files.items():
                archive.writestr(name, content)
        return path

    def unpacked(self, files):
        folder = self.new_path()
        for name, content in files.items():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / name).write_bytes(content)
        return folder

    def edited(self, path, edit):
        path.write_bytes(edit(path.read_bytes()))
        return path

    def report(self, path):
        return json.loads(self.parley("--json", "import", "--dry-run", path))

    def assert_refused(self, path, cause):
        self.assertIn(f"cannot read {path}: {cause}", self.parley("import", "--dry-run", path, code=1))

    def test_report_is_the_one_in_the_manual(self):
        shown = re.search(r"```text\n(.*?)```", (ROOT / "docs/operate/import.md").read_text(), re.DOTALL)[1]
        self.assertEqual(self.parley("import", "--dry-run", self.zipped(SLACK)), shown)

    def test_every_form_of_a_slack_export_gives_the_same_report(self):
        clean = self.report(self.zipped(SLACK))
        self.assertEqual((clean["format"], clean["counts"]["messages"]), ("slack", 2))
        self.assertEqual(clean["skipped"][1]["subjects"], {":our-logo:": 2})
        forms = {
            "as it is": SLACK,
            "top folders": renamed(SLACK, lambda name: f"./Downloads/Team export/{name}"),
            "macOS": renamed(SLACK, lambda name: unicodedata.normalize("NFD", f"Büro/{name}"))
            | {"__MACOSX/Büro/._users.json": b"\0\5", "Büro/.DS_Store": b"\0"},
            "backslashes": renamed(SLACK, lambda name: name.replace("/", "\\")),
            "garbled names": renamed(SLACK, lambda name: name.encode().decode("cp437")),
            "Notepad": {name: b"\xef\xbb\xbf" + content.replace(b"\n", b"\r\n") for name, content in SLACK.items()},
            "no optional list": {name: content for name, content in SLACK.items() if name != "groups.json"},
            "organisation": renamed(SLACK, lambda name: name.replace("users", "org_users")),
        }
        for name, files in forms.items():
            with self.subTest(name):
                self.assertEqual(self.report(self.zipped(files)), clean)
                self.assertEqual(self.report(self.unpacked(files)), clean)
        # Slack's zip files have UTF-8 names without the UTF-8 flag. Python sets that flag for every non-ASCII name, so
        # write an ASCII name and patch it afterwards.
        unflagged = self.zipped(renamed(SLACK, lambda name: name.replace("ü", "__")))
        self.assertEqual(
            self.report(self.edited(unflagged, lambda data: data.replace(b"k__che", "küche".encode()))), clean
        )

    def test_every_form_of_a_mattermost_export_gives_the_same_report(self):
        clean = self.report(self.zipped(MATTERMOST))
        self.assertEqual((clean["format"], clean["counts"]["fileBytes"]), ("mattermost", 5))
        for path in (
            self.unpacked(MATTERMOST),
            self.unpacked(MATTERMOST) / "import.jsonl",
            self.zipped(renamed(MATTERMOST, lambda name: "top/" + name.replace("import.jsonl", "bulk.json"))),
        ):
            self.assertEqual(self.report(path), clean)
        # Extra files with misleading names must not change the detected format or the counts.
        with_extra_files = self.report(self.zipped(MATTERMOST | {"data/b/users.json": b"[]", "log.jsonl": b"{}"}))
        self.assertEqual([finding["reason"] for finding in with_extra_files["skipped"]], ["UNATTACHED_FILE"])
        self.assertEqual(with_extra_files | {"skipped": []}, clean)

    def test_damage_is_reported_with_the_file_and_the_cause(self):
        self.assert_refused(self.edited(self.zipped(SLACK), lambda data: data[:300]), "the zip file is incomplete")
        self.assert_refused(self.edited(self.zipped(SLACK), lambda _: b"<html>Log in"), "this is not a zip file")
        self.assert_refused(
            self.edited(self.zipped(SLACK, zipfile.ZIP_STORED), lambda data: data.replace(b"Lunch", b'"unch')),
            "küche/2024-01-01.json: this entry of the zip file is damaged (CRC error)",
        )
        self.assert_refused(self.zipped(SLACK | {"users.json": b'[\n{"id": '}), "users.json, line 2: the file ends")
        self.assert_refused(
            self.edited(self.zipped(MATTERMOST, zipfile.ZIP_STORED), lambda data: data.replace(b"12345", b"54321")),
            "data/a/plan.txt: this entry of the zip file is damaged",
        )
        self.assert_refused(self.zipped({"channels.json": b"[]"}), "users.json is missing")
        self.assert_refused(self.zipped({"notes.txt": b"hi"}), "found neither a Slack export")
        self.assert_refused(self.zipped({"inner.zip": b"PK"}), "found no export, and cannot look inside inner.zip")
        self.assert_refused(self.zipped(SLACK | MATTERMOST), "found several exports")
        self.assert_refused(self.new_path(), "No such file")

    def test_paths_that_leave_the_export_are_refused(self):
        for name in ("../a", "a/../../b", "/a", "..\\a", "C:\\a"):
            self.assert_refused(self.zipped(SLACK | {name: b""}), f"the path {name} leads outside the export")
        folder = self.unpacked({"import.jsonl": MATTERMOST["import.jsonl"]})
        (folder / "data").symlink_to(self.unpacked(MATTERMOST) / "data")
        self.assert_refused(folder, "data is a symbolic link")
        self.assert_refused(folder / "import.jsonl", "data is a symbolic link")

    def test_sizes_past_the_limits_are_refused(self):
        self.assert_refused(
            self.zipped(SLACK | {"users.json": b" " * 101_000_000}), "users.json: the file would unpack to 101 MB"
        )
        self.assert_refused(
            self.zipped(SLACK | {"users.json": b"[{" + b" " * 32_000_000 + b"}]"}),
            "users.json, line 1: the JSON object that starts here does not end within the limit of 32 MB",
        )

    def test_text_from_the_export_cannot_control_the_terminal(self):
        for name, code in (("\x1b[2J", 0), ("../\x1b[2J", 1)):
            export = self.zipped(SLACK | {"groups.json": json.dumps([{"id": "G1", "name": name}])})
            self.assertIn("\\x1b[2J", self.parley("import", "--dry-run", export, code=code))

    def test_import_without_a_node_says_where_to_run_it(self):
        self.assertIn("run this command on a node's machine", self.parley("import", self.zipped(SLACK), code=2))


if __name__ == "__main__":
    unittest.main()
