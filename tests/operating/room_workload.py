"""Many people in rooms, each with a watch, who check what they are told against what was acknowledged."""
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
from collections.abc import Callable
from typing import Any

from ground import PATIENCE_S, Cluster, begin, end, register, request_id, wait_until, write

FIRST_ID = 1 << 40  # beyond every position


@dataclasses.dataclass(eq=False)
class Person:
    id: int
    name: str
    token: str
    node: int
    position: int = 0
    read: dict[str, int] = dataclasses.field(default_factory=dict)  # by each of its rooms


def settle(cluster: Cluster, count: int) -> list[Person]:
    """Starts the cluster. Not through the API, where each costs the hash of a password; the nodes count their rows anew."""
    cluster.start()
    admin = register(cluster)
    for node in cluster.ids:
        write(cluster, "AccountService/SetProfile", admin, node)
        cluster.call("AccountService/GetAccount", admin, node, name="ann")
    cluster.stop()
    secrets = {FIRST_ID + number: os.urandom(32) for number in range(count)}
    for node in cluster.ids:
        with contextlib.closing(sqlite3.connect(cluster.folder / f"n{node}/state.db")) as db, db:
            db.executemany("INSERT INTO account VALUES (?, ?, 1, 0, 1, 'x')", ((each, f"p{each - FIRST_ID}") for each in secrets))
            db.executemany("INSERT INTO session VALUES (?, ?, ?, 0, 2592000000)",
                           ((each, hashlib.sha256(secret).digest(), each) for each, secret in secrets.items()))
            db.execute("UPDATE state SET hash_version = 0, hash_position = 0")
            key = hashlib.blake2b(b"parley token key 1" + db.execute("SELECT seed FROM state").fetchone()[0], digest_size=32).digest()
    cluster.start()

    def token(secret: bytes) -> str:
        return base64.urlsafe_b64encode(secret + hashlib.blake2b(secret, digest_size=16, key=key).digest()[:8]).decode().rstrip("=")
    return [Person(each, f"p{each - FIRST_ID}", token(secret), 1 + each % len(cluster.ids)) for each, secret in secrets.items()]


def make_room(cluster: Cluster, name: str, members: list[Person]) -> str:
    room = str(write(cluster, "RoomService/CreateRoom", members[0].token, name=name)["roomId"])
    for first in range(1, len(members), 200):
        write(cluster, "RoomService/ChangeMembers", members[0].token, roomId=room, change="MEMBER_CHANGE_ADD",
              accountIds=[each.id for each in members[first:first + 200]])
    for each in members:
        each.read[room] = 0
    return room


def post(method: str, token: str, fields: Any) -> bytes:
    """As HTTP/1.0, whose answers have no chunks."""
    body, kind = json.dumps(fields).encode(), "json"
    if method.endswith("/Watch"):
        body, kind = len(body).to_bytes(5) + body, "connect+json"
    return (f"POST /parley.v1.{method} HTTP/1.0\r\nHost: 127.0.0.1\r\nAuthorization: Bearer {token}\r\n"
            f"Content-Type: application/{kind}\r\nContent-Length: {len(body)}\r\n\r\n").encode() + body


class Town:
    def __init__(self, cluster: Cluster, people: int, rooms: int, seed: int) -> None:
        self.cluster = cluster
        self.random = random.Random(seed)
        self.people = settle(cluster, people)
        self.members = {}
        for number in range(rooms):
            members = self.random.sample(self.people, max(3, people // (number + 1)))
            self.members[make_room(cluster, f"room {number}", members)] = members
        self.said: dict[str, list[tuple[int, Person, Person]]] = defaultdict(list)  # by room: id, sender, who is mentioned
        self.done: dict[str, list[tuple[int, str]]] = defaultdict(list)  # by room: position, kind
        self.heard: dict[Person, list[tuple[int, str]]] = defaultdict(list)
        self.bodies: dict[int, str] = {}
        self.reactions: dict[int, set[Person]] = defaultdict(set)
        self.kills = 0

    async def talk(self, who: Person, request: Callable[[], bytes], listen: Callable[[asyncio.StreamReader], Any]) -> Any:
        """At one node after the other, until `listen` has an answer."""
        for turn in itertools.count(who.node):
            with contextlib.suppress(OSError, asyncio.IncompleteReadError):
                reader, writer = await asyncio.open_connection("127.0.0.1", self.cluster.http[1 + turn % len(self.cluster.ids)])
                with contextlib.closing(writer):
                    writer.write(request())
                    await reader.readuntil(b"\r\n\r\n")
                    if answer := await listen(reader):
                        return answer
            await asyncio.sleep(0.05)

    async def write(self, who: Person, method: str, **fields: Any) -> int:
        async def listen(reader: asyncio.StreamReader) -> Any:
            answer = json.loads(await reader.read() or '{"code": "unavailable"}')
            assert answer.get("code") in (None, "unavailable", "deadline_exceeded"), answer
            return answer.get("position")
        request = post(method, who.token, fields | {"requestId": request_id()})
        return int(await asyncio.wait_for(self.talk(who, lambda: request, listen), PATIENCE_S))

    async def watch(self, who: Person) -> None:
        async def listen(reader: asyncio.StreamReader) -> None:
            while (head := await reader.readexactly(5))[0] == 0:
                event = json.loads(await reader.readexactly(int.from_bytes(head)))
                who.position = int(event["position"])
                if "message" in event or "messageChanged" in event or "resync" in event:
                    self.heard[who].append((who.position, event.get("messageChanged", {}).get("change", "sent")))
        await self.talk(who, lambda: post("MessageService/Watch", who.token, {"afterPosition": who.position, "allEvents": True}), listen)

    async def act(self, who: Person) -> None:
        room = self.random.choice(list(who.read))
        named = self.random.choice(self.members[room])
        body = f"@{named.name} {self.random.random()}"
        what = self.random.choice(("send", "send", "edit", "react", "read"))
        recent = [each for each, sender, _ in self.said[room][-20:] if what != "edit" or (sender is who and self.bodies[each][0] == "@")]
        if what == "send" or not recent:
            message = await self.write(who, "MessageService/SendMessage", roomId=room, body=body)
            self.bodies[message] = body
            self.said[room].append((message, who, named))
            self.done[room].append((message, "sent"))
            return
        message = self.random.choice(recent)
        if what == "edit":
            self.bodies[message] = f"edited {body}"
            position = await self.write(who, "MessageService/EditMessage", messageId=message, body=self.bodies[message])
            self.done[room].append((position, "MESSAGE_CHANGE_EDITED"))
        elif what == "react":
            removes = who in self.reactions[message]
            self.reactions[message] ^= {who}
            position = await self.write(who, "MessageService/React", messageId=message, emoji="👍", remove=removes)
            self.done[room].append((position, "MESSAGE_CHANGE_UNREACTED" if removes else "MESSAGE_CHANGE_REACTED"))
        else:
            await self.write(who, "RoomService/MarkRoomRead", roomId=room, upTo=message)
            who.read[room] = max(who.read[room], message)

    def kill_leaders(self, seconds: float, every_s: float) -> None:
        until = time.monotonic() + seconds
        while time.monotonic() < until:
            time.sleep(every_s)
            leader = wait_until(self.cluster.leader, "all follow one leader")
            end(self.cluster, leader, kill=True)
            begin(self.cluster, leader)
            self.kills += 1

    async def live(self, seconds: float, kill_every_s: float, pause_s: float) -> None:
        async def chatter(who: Person) -> None:
            while not killer.done():
                await asyncio.sleep(self.random.uniform(0, 2 * pause_s))
                await self.act(who)
        watches = [asyncio.create_task(self.watch(each)) for each in self.people]
        killer = asyncio.create_task(asyncio.to_thread(self.kill_leaders, seconds, kill_every_s))
        await asyncio.gather(killer, *map(chatter, self.people))
        last = await self.write(self.people[0], "AccountService/SetProfile", about="the end")
        await asyncio.to_thread(wait_until, lambda: all(each.position >= last for each in self.people), "all have heard the end")
        for watch in watches:
            watch.cancel()

    def check(self) -> str:
        for room, members in self.members.items():
            shown = [(int(each["id"]), each["body"], sum(one["count"] for one in each["details"]["reactions"])) for each in self.cluster.pages(
                "MessageService/ListMessages", "messages", members[0].token, members[0].node, conversationId=room, pageSize=500)]
            self.said[room].sort()
            assert shown == [(each, self.bodies[each], len(self.reactions[each])) for each, _, _ in self.said[room]], f"room {room}"
        for who in self.people:
            assert self.heard[who] == sorted(each for room in who.read for each in self.done[room]), f"{who.name} heard other events"
            rooms = list(self.cluster.pages("RoomService/ListRooms", "rooms", who.token, who.node, joinedOnly=True))
            assert [room["id"] for room in rooms] == list(who.read)
            for room in rooms:
                new = [(sender is not who, named is who) for each, sender, named in self.said[room["id"]] if each > who.read[room["id"]]]
                counts = (sum(other for other, _ in new[-1_000:]), sum(map(all, new)))
                assert (room["seat"]["unreadCount"], room["seat"]["mentionCount"]) == counts, (who.name, room, counts)
        return (f"{sum(map(len, self.done.values())):,} messages, edits and reactions, told {sum(map(len, self.heard.values())):,} times, "
                f"{self.kills} leaders killed: none missed, doubled or reordered; all counts agree")
