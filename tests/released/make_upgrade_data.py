#!/usr/bin/env python3
"""Creates the fixture for upgrade_suite.py.

    make_upgrade_data.py BUILD tests/released/state-format-3.txz

The fixture holds three nodes of a release with state format 3. Their log has every command that has a different result
in format 4.
"""
import base64
import json
import sys
import tarfile
import tempfile
from pathlib import Path

from nodes import Cluster, Refused

PASSWORD = "plum kettle river"


class History:
    def __init__(self, cluster):
        self.cluster = cluster
        self.people = {name: cluster.call("AccountService/CreateAccount", name=name, password=PASSWORD)
                       for name in ("admin", "ann", "bob", "cy", "gone")}

    def call(self, name, method, /, **fields):
        return self.cluster.call(method, self.people[name]["token"], **fields)

    def change_members(self, name, room, change, *others):
        self.call(name, "RoomService/ChangeMembers", roomId=room, change=f"MEMBER_CHANGE_{change}",
                  accountIds=[self.people[other]["account"]["id"] for other in others])

    def upload(self, name, file_name):
        file = self.call(name, "FileService/CreateFile", name=file_name, sizeBytes=1)["fileId"]
        self.call(name, "FileService/WriteFile", fileId=file, data=base64.b64encode(b"x").decode())
        return file

    def delete_and_abandon_files(self):
        files = [self.upload("bob", name) for name in ("early.txt", "late.txt")]
        message = self.call("bob", "MessageService/SendMessage", recipient="cy", fileIds=files)["position"]
        self.call("bob", "FileService/DeleteFile", fileId=files[0])
        for name in ("ann", "gone"):
            self.upload(name, "unsent.txt")
            self.call(name, "FileService/CreateFile", name="reserved", sizeBytes=25_000_000)
        self.call("gone", "AccountService/DeleteAccount", password=PASSWORD)
        return {"message": message, "file": files[1]}

    def hit_the_limit_of_hidden_pins(self):
        room = self.call("bob", "RoomService/CreateRoom", name="pins", hidesPast=True)["roomId"]
        for _ in range(50):
            pinned = self.call("bob", "MessageService/SendMessage", roomId=room, body="old")["position"]
            self.call("bob", "MessageService/PinMessage", messageId=pinned)
        self.change_members("bob", room, "ADD", "cy")
        message = self.call("cy", "MessageService/SendMessage", roomId=room, body="new")["position"]
        try:
            self.call("cy", "MessageService/PinMessage", messageId=message)
        except Refused:
            return {"unpinned": message}
        raise AssertionError("these programs do not have state format 3")

    def freeze_rooms(self):
        frozen = self.call("ann", "RoomService/CreateRoom", name="frozen", byInvitation=True)["roomId"]
        self.change_members("ann", frozen, "ADD", "bob")
        inherited = self.call("admin", "RoomService/CreateRoom", name="inherited", byInvitation=True)["roomId"]
        self.change_members("admin", inherited, "ADD", "ann", "bob", "cy")
        self.call("admin", "AdminService/SetStanding", name="ann", standing="STANDING_DISABLED")
        self.change_members("admin", inherited, "REMOVE", "admin", "cy")
        return {"rooms": [frozen, inherited]}

    def write(self):
        ids = self.delete_and_abandon_files() | self.hit_the_limit_of_hidden_pins() | self.freeze_rooms()
        self.call("admin", "AccountService/DeleteAccount", password=PASSWORD)
        return ids | {"people": self.people}


def main(build, out):
    with tempfile.TemporaryDirectory() as temporary, tarfile.open(out, "w:xz", preset=9) as archive:
        folder = Path(temporary)
        with Cluster(build, folder, 3) as cluster:
            cluster.start()
            history = History(cluster)
            (folder / "ids.json").write_text(json.dumps(history.write()), encoding="utf-8")
            for node in cluster.ids:  # A linearizable read waits until the node has applied everything.
                cluster.call("AccountService/GetRegistration", node=node)
            cluster.stop()
        for name in ("ids.json", "n1", "n2", "n3"):
            archive.add(folder / name, name)


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(*sys.argv[1:])
