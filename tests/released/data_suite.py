#!/usr/bin/env python3
"""Tests that the programs of this build can read and extend all data that a release stored.

There is one case for each archive in this folder. make_data.py creates the archives, which are named after the version
that wrote them (docs/releases.md).
"""
import json
import os
import subprocess
import tarfile
import tempfile
import unittest
from pathlib import Path

from nodes import Cluster, Refused
from views import differences, views

BUILD = Path(os.environ["PARLEY_BINARY_DIR"])
ARCHIVES = sorted(Path(__file__).parent.glob("*.tar.xz"))


class ReleasedData(unittest.TestCase):
    def test_opens_whole_and_is_written_on(self):
        self.assertTrue(ARCHIVES)
        for archive in ARCHIVES:
            for count in (1, 3):
                with self.subTest(release=archive.name, nodes=count), tempfile.TemporaryDirectory() as folder:
                    with tarfile.open(archive) as packed:
                        packed.extractall(folder)
                    expected = json.loads(Path(folder, "expected.json").read_text(encoding="utf-8"))[str(count)]
                    with Cluster(BUILD, Path(folder, str(count)), count) as cluster:
                        cluster.start()
                        self.finds_all(cluster, expected)
                        self.lets_in_by_password(cluster, expected.get("passwords", {}))
                        self.knows_old_requests(cluster, expected)
                        self.watches_from_an_old_position(cluster, expected)
                        sent = self.goes_on_writing(cluster, expected["tokens"])
                        cluster.stop()
                        cluster.start()
                        self.finds_what_was_added(cluster, expected, sent)
                        cluster.stop()

    def test_a_backup_is_restored_whole(self):
        backups = sorted(Path(__file__).parent.glob("[0-9]*.backup"))
        self.assertTrue(backups)
        for backup in backups:
            with self.subTest(release=backup.name), tempfile.TemporaryDirectory() as folder:
                with tarfile.open(backup.with_suffix(".tar.xz")) as packed:
                    expected = json.load(packed.extractfile("expected.json"))["1"]
                subprocess.run([BUILD / "parleyd", "--data", Path(folder, "n1"), "--restore", backup], stdout=subprocess.DEVNULL, check=True)
                with Cluster(BUILD, folder, 1) as cluster:
                    cluster.start()
                    self.finds_all(cluster, expected)
                    self.lets_in_by_password(cluster, expected["passwords"])
                    self.goes_on_writing(cluster, expected["tokens"])

    def finds_all(self, cluster, expected):
        for node in cluster.ids:
            for name, old in expected["views"].items():
                new = views(cluster, node, expected["tokens"][name])
                self.assertEqual([], list(differences(old, new, f"node {node} to {name}")))
            for name in expected["tokens"].keys() - expected["views"].keys():
                with self.assertRaises(Refused, msg=f"the session of {name} had ended") as refused:
                    views(cluster, node, expected["tokens"][name])
                self.assertEqual("unauthenticated", refused.exception.code)

    def lets_in_by_password(self, cluster, passwords):
        for name, password in passwords.items():
            self.assertEqual(name, cluster.call("AccountService/LogIn", name=name, password=password)["account"]["name"])
            with self.assertRaises(Refused):
                cluster.call("AccountService/LogIn", name=name, password=password + "!")

    def knows_old_requests(self, cluster, expected):
        """Repeats an old request with the same request id and content. It must return the original message."""
        old = expected["views"]["ada"]["with bob"][0]
        again = cluster.call("MessageService/SendMessage", expected["tokens"]["ada"], recipient=old["recipient"],
                             body=old["body"], requestId=old["requestId"])
        self.assertEqual([], list(differences(old, again["message"])))

    def watches_from_an_old_position(self, cluster, expected):
        """Resumes a watch from an old position, with a CLI profile in the format that the release wrote."""
        inbox = expected["views"]["bob"]["inbox"]["messages"]
        profile = cluster.folder / "config" / "parley" / "default.toml"
        profile.parent.mkdir(parents=True)
        profile.write_text(f'account = "bob"\naccount_id = {inbox[0]["recipientId"]}\n'
                           f'token = "{expected["tokens"]["bob"]}"\nservers = ["127.0.0.1:{cluster.client[1]}"]\n')
        watched = subprocess.run(
            [BUILD / "parley", "--json", "watch", "--after", str(int(inbox[0]["id"]) - 1), "--count", "3"],
            env=os.environ | {"XDG_CONFIG_HOME": str(cluster.folder / "config")}, capture_output=True, text=True)
        self.assertEqual(0, watched.returncode, watched.stderr)
        events = [json.loads(line) for line in watched.stdout.splitlines()]
        self.assertEqual([message["body"] for message in inbox[:3]],
                         [event["message"]["body"] for event in events if "message" in event])

    def goes_on_writing(self, cluster, tokens):
        sent = cluster.call("MessageService/SendMessage", tokens["ada"], recipient="bob", body="after the upgrade")
        cluster.call("MessageService/MarkRead", tokens["bob"], messageIds=[sent["message"]["id"]])
        return sent["message"] | {"read": True}

    def finds_what_was_added(self, cluster, expected, sent):
        for node in cluster.ids:
            talk = views(cluster, node, expected["tokens"]["ada"])["with bob"]
            self.assertEqual([], list(differences(expected["views"]["ada"]["with bob"] + [sent], talk)))


if __name__ == "__main__":
    unittest.main()
