"""A random chat workload: many users in many rooms, each with a watch, while leaders are killed.

At the end, the events that each watch received, and the state, are compared with the acknowledged writes.
"""
import asyncio
import base64
import contextlib
import dataclasses
import hashlib
import itertools
import json
import os
import random
import sqlite3
import time
from collections import defaultdict
from collections.abc import Callable, Iterator
from typing import Any

from fixtures import TIMEOUT_S, Cluster, register, request_id, wait_until, write

# The first id of the accounts that are inserted directly into the database. It is higher than any log position, so that
# these ids cannot collide with those that the cluster assigns.
FIRST_ID = 1 << 40


@dataclasses.dataclass(eq=False)
class User:
    id: int
    name: str
    token: str
    node: int
    position: int = 0  # The position of the last event that this user's watch received.
    read_positions: dict[str, int] = dataclasses.field(
        default_factory=dict
    )  # The read position in each of the user's rooms.


def start_with_users(cluster: Cluster, count: int) -> list[User]:
    """Starts the cluster with `count` logged-in users.

    The accounts and sessions are inserted directly into each node's database, because the API would hash a password for
    each. The state hash is reset, so the nodes compute it again.
    """
    cluster.start()
    admin = register(cluster)
    for node in cluster.ids:
        write(cluster, "AccountService/SetProfile", admin, node)
        cluster.call("AccountService/GetAccount", admin, node, name="ann")
    cluster.stop()
    secrets = {FIRST_ID + number: os.urandom(32) for number in range(count)}
    for node in cluster.ids:
        with contextlib.closing(sqlite3.connect(cluster.folder / f"n{node}/state.db")) as db, db:
            db.executemany(
                "INSERT INTO account VALUES (?, ?, 1, 0, 1, 'x')",
                ((account_id, f"p{account_id - FIRST_ID}") for account_id in secrets),
            )
            db.executemany(
                "INSERT INTO session VALUES (?, ?, ?, 0, 2592000000)",
                ((account_id, hashlib.sha256(secret).digest(), account_id) for account_id, secret in secrets.items()),
            )
            db.execute("UPDATE state SET hash_version = 0, hash_position = 0")
            key = hashlib.blake2b(
                b"parley token key 1" + db.execute("SELECT seed FROM state").fetchone()[0], digest_size=32
            ).digest()
    cluster.start()

    def token(secret: bytes) -> str:
        return (
            base64.urlsafe_b64encode(secret + hashlib.blake2b(secret, digest_size=16, key=key).digest()[:8])
            .decode()
            .rstrip("=")
        )

    return [
        User(account_id, f"p{account_id - FIRST_ID}", token(secret), 1 + account_id % len(cluster.ids))
        for account_id, secret in secrets.items()
    ]


def create_room(cluster: Cluster, name: str, members: list[User]) -> str:
    room = str(write(cluster, "RoomService/CreateRoom", members[0].token, name=name)["roomId"])
    for first in range(1, len(members), 200):
        write(
            cluster,
            "RoomService/ChangeMembers",
            members[0].token,
            roomId=room,
            change="MEMBER_CHANGE_ADD",
            accountIds=[member.id for member in members[first : first + 200]],
        )
    for member in members:
        member.read_positions[room] = 0
    return room


def send_all(cluster: Cluster, user: User, messages: list[Any]) -> None:
    assert all(
        int(result["position"])
        for result in cluster.call("MessageService/SendMessages", user.token, messages=messages)["results"]
    )


def post(method: str, token: str, fields: Any) -> bytes:
    """Builds an HTTP/1.0 request. That version keeps the response free of chunked encoding."""
    body, kind = json.dumps(fields).encode(), "json"
    if method.endswith("/Watch"):
        body, kind = len(body).to_bytes(5) + body, "connect+json"
    return (
        f"POST /parley.v1.{method} HTTP/1.0\r\nHost: 127.0.0.1\r\nAuthorization: Bearer {token}\r\n"
        f"Content-Type: application/{kind}\r\nContent-Length: {len(body)}\r\n\r\n"
    ).encode() + body


class RoomWorkload:
    def __init__(self, cluster: Cluster, users: int, rooms: int, seed: int) -> None:
        self.cluster = cluster
        self.random = random.Random(seed)
        self.users = start_with_users(cluster, users)
        self.members = {}
        for number in range(rooms):
            members = self.random.sample(self.users, max(3, users // (number + 1)))
            self.members[create_room(cluster, f"room {number}", members)] = members
        # By room: the id and the sender of each message.
        self.messages: dict[str, list[tuple[int, User]]] = defaultdict(list)
        # By room: the position and the kind of each event that a watch should receive.
        self.expected_events: dict[str, list[tuple[int, str]]] = defaultdict(list)
        # By user: the position and the kind of each event that the watch did receive.
        self.received_events: dict[User, list[tuple[int, str]]] = defaultdict(list)
        self.bodies: dict[int, str] = {}
        self.reactions: dict[int, set[User]] = defaultdict(set)
        self.kills = 0

    async def call_any_node(
        self, user: User, request: Callable[[], bytes], read_response: Callable[[asyncio.StreamReader], Any]
    ) -> Any:
        """Sends the request to one node after another, until `read_response` returns a result."""
        for attempt in itertools.count(user.node):
            with contextlib.suppress(OSError, asyncio.IncompleteReadError):
                reader, writer = await asyncio.open_connection(
                    "127.0.0.1", self.cluster.http[1 + attempt % len(self.cluster.ids)]
                )
                with contextlib.closing(writer):
                    writer.write(request())
                    await reader.readuntil(b"\r\n\r\n")
                    if response := await read_response(reader):
                        return response
            await asyncio.sleep(0.05)

    async def write(self, user: User, method: str, **fields: Any) -> int:
        async def read_response(reader: asyncio.StreamReader) -> Any:
            response = json.loads(await reader.read() or '{"code": "unavailable"}')
            assert response.get("code") in (None, "unavailable", "deadline_exceeded"), response
            return response.get("position")

        request = post(method, user.token, fields | {"requestId": request_id()})
        return int(await asyncio.wait_for(self.call_any_node(user, lambda: request, read_response), TIMEOUT_S))

    async def watch(self, user: User) -> None:
        async def read_response(reader: asyncio.StreamReader) -> None:
            while (head := await reader.readexactly(5))[0] == 0:
                event = json.loads(await reader.readexactly(int.from_bytes(head)))
                user.position = int(event["position"])
                if "message" in event or "messageChanged" in event or "resync" in event:
                    self.received_events[user].append(
                        (user.position, event.get("messageChanged", {}).get("change", "sent"))
                    )

        await self.call_any_node(
            user,
            lambda: post("MessageService/Watch", user.token, {"afterPosition": user.position, "allEvents": True}),
            read_response,
        )

    async def do_random_action(self, user: User) -> None:
        """Sends, edits, reacts to or reads a message in one of the user's rooms."""
        room = self.random.choice(list(user.read_positions))
        mentioned = self.random.choice(self.members[room])
        body = f"@{mentioned.name} {self.random.random()}"
        action = self.random.choice(("send", "send", "edit", "react", "read"))
        recent = [
            message_id
            for message_id, sender in self.messages[room][-20:]
            if action != "edit" or (sender is user and self.bodies[message_id][0] == "@")
        ]
        if action == "send" or not recent:
            message = await self.write(user, "MessageService/SendMessage", roomId=room, body=body)
            self.bodies[message] = body
            self.messages[room].append((message, user))
            self.expected_events[room].append((message, "sent"))
            return
        message = self.random.choice(recent)
        if action == "edit":
            self.bodies[message] = f"edited {body}"
            position = await self.write(
                user, "MessageService/EditMessage", messageId=message, body=self.bodies[message]
            )
            self.expected_events[room].append((position, "MESSAGE_CHANGE_EDITED"))
        elif action == "react":
            removes = user in self.reactions[message]
            self.reactions[message] ^= {user}
            position = await self.write(user, "MessageService/React", messageId=message, emoji="👍", remove=removes)
            self.expected_events[room].append(
                (position, "MESSAGE_CHANGE_UNREACTED" if removes else "MESSAGE_CHANGE_REACTED")
            )
        else:
            await self.write(user, "RoomService/MarkRoomRead", roomId=room, upTo=message)
            user.read_positions[room] = max(user.read_positions[room], message)

    def kill_leaders(self, seconds: float, every_s: float) -> None:
        until = time.monotonic() + seconds
        while time.monotonic() < until:
            time.sleep(every_s)
            leader = wait_until(self.cluster.leader, "all follow one leader")
            self.cluster.kill_node(leader)
            self.cluster.start_node(leader)
            self.kills += 1

    async def run(self, seconds: float, kill_every_s: float, pause_s: float) -> None:
        async def keep_acting(user: User) -> None:
            while not killer.done():
                await asyncio.sleep(self.random.uniform(0, 2 * pause_s))
                await self.do_random_action(user)

        watches = [asyncio.create_task(self.watch(user)) for user in self.users]
        killer = asyncio.create_task(asyncio.to_thread(self.kill_leaders, seconds, kill_every_s))
        await asyncio.gather(killer, *map(keep_acting, self.users))
        last = await self.write(self.users[0], "AccountService/SetProfile", about="the end")
        await asyncio.to_thread(
            wait_until,
            lambda: all(user.position >= last for user in self.users),
            "every watch has received the last event",
        )
        for watch in watches:
            watch.cancel()

    def list_messages(self, room: str) -> Iterator[Any]:
        """Yields all messages of the room, as its first member reads them."""
        reader = self.members[room][0]
        yield from self.cluster.pages(
            "MessageService/ListMessages", "messages", reader.token, reader.node, conversationId=room, pageSize=500
        )

    def check(self) -> str:
        """Checks every room's messages, and every user's events and unread counts. Returns a summary."""
        for room in self.members:
            listed = [
                (
                    int(message["id"]),
                    message["body"],
                    sum(reaction["count"] for reaction in message["details"]["reactions"]),
                )
                for message in self.list_messages(room)
            ]
            self.messages[room].sort()
            assert listed == [
                (message_id, self.bodies[message_id], len(self.reactions[message_id]))
                for message_id, _ in self.messages[room]
            ], f"room {room}"
        for user in self.users:
            assert self.received_events[user] == sorted(
                event for room in user.read_positions for event in self.expected_events[room]
            ), f"{user.name} received other events"
            rooms = list(self.cluster.pages("RoomService/ListRooms", "rooms", user.token, user.node, joinedOnly=True))
            assert [room["id"] for room in rooms] == list(user.read_positions)
            for room in rooms:
                new = [
                    (sender is not user, f"@{user.name} " in self.bodies[message_id])
                    for message_id, sender in self.messages[room["id"]]
                    if message_id > user.read_positions[room["id"]]
                ]
                counts = (sum(other for other, _ in new[-1_000:]), sum(map(all, new)))
                assert (room["seat"]["unreadCount"], room["seat"]["mentionCount"]) == counts, (user.name, room, counts)
        return (
            f"{sum(map(len, self.expected_events.values())):,} messages, edits and reactions, "
            f"delivered {sum(map(len, self.received_events.values())):,} times, "
            f"{self.kills} leaders killed: none missed, duplicated or reordered; all counts agree"
        )
