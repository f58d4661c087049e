#!/usr/bin/env python3
"""Creates a fixture for data_suite.py.

    make_data.py BUILD tests/released/VERSION.tar.xz

The archive holds the data folders of a one-node and a three-node cluster after they were killed, and the responses that
the build's API gave. A backup of the single node is written beside the archive.
"""
import base64
import io
import json
import signal
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path

from nodes import Cluster
from views import views

CHUNK = 262_144
NAMES = ("ada", "bob", "cy.d-e_f", "gone")
TEXTS = ("first", "zwei Zeilen\nund Umlaute äöü", "שלום עולם", "👩‍👩‍👧‍👦 family", "x" * 16384)


def talk_in_a_room(cluster, ada, bob):
    room = cluster.call("RoomService/CreateRoom", ada, name="Küche", topic="Lunch")["roomId"]
    cluster.call("RoomService/JoinRoom", bob, roomId=room)
    cluster.call("AccountService/SetProfile", bob, displayName="Björn", about="Sales")
    first = cluster.call("MessageService/SendMessage", ada, roomId=room, body="@bob lunch at one?")["position"]
    cluster.call("MessageService/SendMessage", bob, roomId=room, body="gladly", replyTo=first)
    cluster.call("MessageService/EditMessage", ada, messageId=first, body="@bob lunch at two?")
    cluster.call("MessageService/React", bob, messageId=first, emoji="👍")
    cluster.call("MessageService/PinMessage", bob, messageId=first)
    cluster.call("AdminService/SetRegistration", ada, registration="REGISTRATION_INVITATION")


def upload(cluster, token, name, content):
    file = cluster.call("FileService/CreateFile", token, name=name, sizeBytes=len(content))["fileId"]
    for at in range(0, len(content), CHUNK):
        cluster.call("FileService/WriteFile", token, fileId=file, offsetBytes=at, data=base64.b64encode(content[at:at + CHUNK]).decode())
    return file


def send_files(cluster, ada):
    files = [upload(cluster, ada, *file) for file in (("lunch menü.txt", b"soup\n" * 60_000), ("empty", b""), ("deleted", b"soon"))]
    cluster.call("MessageService/SendMessage", ada, recipient="bob", fileIds=files)
    cluster.call("FileService/DeleteFile", ada, fileId=files[-1])
    cluster.call("FileService/SetPicture", ada, fileId=upload(cluster, ada, "face.gif", b"GIF89a"))
    cluster.call("AdminService/SetFileLimits", ada, fileBytes=30_000_000)


def talk(cluster):
    """Creates some of every kind of data that a node stores. Returns the tokens and the passwords of the accounts."""
    passwords = {name: f"password of {name}" for name in NAMES}
    tokens = {name: cluster.call("AccountService/CreateAccount", name=name, password=passwords[name])["token"]
              for name in NAMES}

    def send(sender, recipient, body):
        answer = cluster.call("MessageService/SendMessage", tokens[sender], recipient=recipient, body=body)
        return answer["message"]["id"]

    for text in TEXTS:
        send("ada", "bob", text)
    deleted, read = send("ada", "bob", "to be deleted by bob"), send("ada", "bob", "to be read")
    cluster.call("MessageService/DeleteMessages", tokens["bob"], messageIds=[deleted])
    cluster.call("MessageService/MarkRead", tokens["bob"], messageIds=[read])
    for i in range(60):
        send("bob", "ada", f"answer {i}")
    send("ada", "ada", "note to myself")
    send("gone", "ada", "from one who leaves")
    cluster.call("AccountService/DeleteAccount", tokens["gone"], password=passwords["gone"])
    cluster.call("AccountService/ChangePassword", tokens["bob"], password=passwords["bob"], newPassword="a new password")
    passwords["bob"] = "a new password"
    del passwords["gone"]
    ended = cluster.call("AccountService/LogIn", name="ada", password=passwords["ada"])["token"]
    cluster.call("AccountService/LogOut", ended)
    tokens["logged out"] = ended
    talk_in_a_room(cluster, tokens["ada"], tokens["bob"])
    send_files(cluster, tokens["ada"])
    return tokens, passwords


def record(build, folder, count):
    folder.mkdir()
    with Cluster(build, folder, count) as cluster:
        cluster.start()
        tokens, passwords = talk(cluster)
        seen = {name: views(cluster, 1, tokens[name]) for name in passwords}
        cluster.stop(signal.SIGKILL)
    return {"tokens": tokens, "passwords": passwords, "views": seen}


def back_up(build, archive):
    with tempfile.TemporaryDirectory() as folder:
        with tarfile.open(archive) as packed:
            packed.extractall(folder)
        with Cluster(build, Path(folder, "1"), 1) as cluster:
            cluster.start()
            subprocess.run([cluster.build / "parley", "cluster", "backup", archive.removesuffix(".tar.xz") + ".backup",
                            "--data", cluster.folder / "n1"], check=True)


def main(build, out):
    with tempfile.TemporaryDirectory() as temporary, tarfile.open(out, "w:xz", preset=9) as archive:
        expected = {}
        for count in (1, 3):
            folder = Path(temporary) / str(count)
            expected[str(count)] = record(build, folder, count)
            for node in range(1, count + 1):
                archive.add(folder / f"n{node}", f"{count}/n{node}")
        text = json.dumps(expected, ensure_ascii=False, indent=1).encode()
        entry = tarfile.TarInfo("expected.json")
        entry.size = len(text)
        archive.addfile(entry, io.BytesIO(text))
    back_up(build, out)


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(*sys.argv[1:])
