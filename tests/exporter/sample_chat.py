"""Fills a cluster, through the API, with everything that an export contains or must leave out."""
import base64
import random

from fixtures import PASSWORD, register, write

CHUNK_BYTES = 262_144
# This text must never appear in an export.
DELETED = "deleted-content"
AWKWARD_TEXT = 'two\nlines, "quotes", a \\, a NUL \0, \u2028 and 👩‍👩‍👧‍👦'
# The first two chunks are equal, and the first chunk is also the whole of another file.
PLAN = random.Random(1).randbytes(CHUNK_BYTES) * 2 + random.Random(2).randbytes(1_000_000)
FILE_CONTENTS = {
    "Küche: plan?.PDF": PLAN,
    "._start": PLAN[:CHUNK_BYTES],
    "empty.tar.gz": b"",
    "face.gif": b"GIF89a face",
    "room.gif": b"GIF89a room",
}


class SampleChat:
    """`ids` holds the id of each person, conversation, message and file, under a short label."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.tokens = {}
        self.ids = {}
        for name in ("ann", "bob", "cy", "dee"):
            self.add_person(name)
        self.fill_public_room()
        self.fill_other_rooms()
        self.fill_direct_conversations()
        self.change_accounts()

    def call(self, person, method, **fields):
        return write(self.cluster, method, self.tokens[person], **fields)

    def add_person(self, name, label=None):
        label = label or name
        self.tokens[label] = register(self.cluster, name)
        self.ids[label] = self.cluster.call("AccountService/GetAccount", self.tokens[label], name=name)["account"]["id"]

    def send(self, label, person, **fields):
        message = self.call(person, "MessageService/SendMessage", **fields)["message"]
        self.ids[label] = message["id"]
        return message

    def upload(self, person, name, content=None):
        content = FILE_CONTENTS[name] if content is None else content
        file = self.call(person, "FileService/CreateFile", name=name, sizeBytes=len(content))["fileId"]
        for offset in range(0, len(content), CHUNK_BYTES):
            self.cluster.call(
                "FileService/WriteFile",
                self.tokens[person],
                fileId=file,
                offsetBytes=offset,
                data=base64.b64encode(content[offset : offset + CHUNK_BYTES]).decode(),
            )
        self.ids[name] = file
        return file

    def create_room(self, label, **fields):
        self.ids[label] = self.call("ann", "RoomService/CreateRoom", **fields)["roomId"]
        return self.ids[label]

    def fill_public_room(self):
        ids, room = self.ids, self.create_room("kitchen", name="Küche", topic="Lunch")
        self.call("bob", "RoomService/JoinRoom", roomId=room)
        self.call("ann", "FileService/SetPicture", roomId=room, fileId=self.upload("ann", "room.gif"))
        self.send("question", "ann", roomId=room, body="Lunch at one?")
        self.call("ann", "MessageService/EditMessage", messageId=ids["question"], body="Lunch at two?")
        self.call("bob", "MessageService/PinMessage", messageId=ids["question"])
        for person in ("bob", "ann"):
            self.call(person, "MessageService/React", messageId=ids["question"], emoji="👍")
        self.send("reply", "bob", roomId=room, body="Yes", threadId=ids["question"])
        self.send("broadcast", "bob", roomId=room, body="All are welcome", threadId=ids["question"], alsoToRoom=True)
        self.send("quote", "bob", roomId=room, body=AWKWARD_TEXT, replyTo=ids["question"])
        self.send(
            "retracted", "ann", roomId=room, body=DELETED, fileIds=[self.upload("ann", "a.txt", DELETED.encode())]
        )
        self.call("ann", "MessageService/EditMessage", messageId=ids["retracted"], body=DELETED + " 2")
        self.call("ann", "MessageService/RetractMessage", messageId=ids["retracted"])
        files = [self.upload("ann", name) for name in ("Küche: plan?.PDF", "._start", "empty.tar.gz")]
        deleted_file = self.upload("ann", DELETED, DELETED.encode())
        self.send("files", "ann", roomId=room, body="The plan", fileIds=[*files, deleted_file])
        self.call("ann", "FileService/DeleteFile", fileId=deleted_file)
        self.upload("ann", "never sent.txt", DELETED.encode())

    def fill_other_rooms(self):
        secret = self.create_room("secret", name="secret", byInvitation=True)
        self.send("in secret", "ann", roomId=secret, fileIds=[self.ids["Küche: plan?.PDF"]])
        self.call("ann", "RoomService/UpdateRoom", roomId=secret, archived=True)
        news = self.create_room("news", name="news", hidesPast=True)
        self.send("old news", "ann", roomId=news, body="Old news")
        self.call("bob", "RoomService/JoinRoom", roomId=news)
        self.ids["group"] = self.call("ann", "RoomService/OpenGroup", accountIds=[self.ids["bob"], self.ids["cy"]])[
            "roomId"
        ]
        self.send("in group", "cy", roomId=self.ids["group"], body="Goodbye")
        self.call("cy", "RoomService/LeaveRoom", roomId=self.ids["group"])

    def fill_direct_conversations(self):
        self.ids["ann and bob"] = self.send("direct", "bob", recipient="ann", body="Hello")["conversationId"]
        self.send("hidden", "ann", recipient="bob", body="Only Ann keeps this")
        self.send("erased", "ann", recipient="bob", body=DELETED)
        self.call("bob", "MessageService/DeleteMessages", messageIds=[self.ids["hidden"], self.ids["erased"]])
        self.call("ann", "MessageService/DeleteMessages", messageIds=[self.ids["erased"]])
        self.ids["notes"] = self.send("note", "ann", recipient="ann", body="A note")["conversationId"]
        self.ids["ann and dee"] = self.send("from dee", "dee", recipient="ann", body="I am leaving")["conversationId"]
        self.send("to dee", "ann", recipient="dee", body=DELETED)

    def change_accounts(self):
        self.call("bob", "AccountService/SetProfile", displayName="Björn", about="Sales")
        self.call("bob", "FileService/SetPicture", fileId=self.upload("bob", "face.gif"))
        self.call("dee", "AccountService/SetProfile", displayName=DELETED)
        self.call("dee", "AccountService/DeleteAccount", password=PASSWORD)
        self.add_person("dee", "new dee")
        self.call("ann", "AdminService/SetStanding", name="cy", standing="STANDING_DISABLED")
        self.call("ann", "AdminService/SetChatName", name="Our team")
        self.call("ann", "AdminService/SetDefaultRoom", roomId=self.ids["kitchen"])
        self.ids["bot"] = self.call("ann", "IntegrationService/CreateBot", name="ci")["position"]
