"""Tests and measures rooms at full size.

    rooms_soak.py [town | large | search]

town: 300 users chat in 40 rooms while leaders are killed. large: a room with 5,000 members. search: a million messages.
Without an argument, all three parts run.
"""
import asyncio
import itertools
import os
import random
import resource
import select
import socket
import statistics
import sys
import time
import unittest
from collections.abc import Callable
from pathlib import Path
from typing import Any

from fixtures import TIMEOUT_S, Cluster, ProgramTest, wait_until
from room_workload import RoomWorkload, User, create_room, post, send_all, start_with_users


def median_ms(action: Callable[[], Any], times: int = 5) -> float:
    def once() -> float:
        started = time.monotonic()
        action()
        return 1_000 * (time.monotonic() - started)
    return statistics.median(once() for _ in range(times))


def cpu_s(cluster: Cluster) -> float:
    ticks = (Path(f"/proc/{node.pid}/stat").read_text().split()[13:15] for node in cluster.running.values())
    return sum(map(int, itertools.chain(*ticks))) / os.sysconf("SC_CLK_TCK")


class Rooms(ProgramTest):
    def test_random_chat_while_leaders_are_killed(self) -> None:
        seed = int(os.environ.get("PARLEY_SEED", random.randrange(1_000_000)))
        print(f"\nseed {seed}")
        workload = RoomWorkload(self.cluster(3), users=300, rooms=40, seed=seed)
        asyncio.run(workload.run(seconds=600, kill_every_s=10, pause_s=10))
        print(workload.check())

    def test_room_with_5000_members(self) -> None:
        cluster = self.cluster(3)
        users = start_with_users(cluster, 5_000)
        sender, other = users[:2]
        room = create_room(cluster, "all", users)
        small = [create_room(cluster, f"room {number}", [sender, other]) for number in range(499)]
        for _ in range(20):
            send_all(cluster, other, [{"roomId": each, "body": "x" * 200} for each in small])

        def cost_s(**to: str) -> float:
            before = cpu_s(cluster)
            for _ in range(100):
                send_all(cluster, sender, [to | {"body": "x" * 200}] * 128)
            return cpu_s(cluster) - before
        ratios = sorted(cost_s(roomId=room) / cost_s(recipient=other.name) for _ in range(7))
        print(f"\nCPU of a send to 5,000 by a user in 500 rooms: {ratios[3]:.2f} of a direct one ({ratios[0]:.2f} to {ratios[-1]:.2f})")
        last = cluster.call("RoomService/GetRoom", sender.token, roomId=room)["room"]["seat"]["lastMessage"]["messageId"]
        for method, fields in (("RoomService/ListRooms", {"pageSize": 500}), ("MessageService/ListMessages", {"conversationId": room}),
                               ("RoomService/ListMembers", {"roomId": room, "pageSize": 500}), ("MessageService/GetMessage", {"messageId": last})):
            print(f"{method} {fields}: {median_ms(lambda: cluster.call(method, sender.token, **fields)):.1f} ms")
        self.measure_fan_out(cluster, users, room)

    def measure_fan_out(self, cluster: Cluster, users: list[User], room: str) -> None:
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
        poll = self.enterContext(select.epoll())
        for user in users:
            connection = self.enterContext(socket.create_connection(("127.0.0.1", cluster.http[user.node])))
            connection.sendall(post("MessageService/Watch", user.token, {"allEvents": True}))
            poll.register(connection, select.EPOLLIN)

        def wait_until_all_receive(word: bytes) -> None:
            received: set[int] = set()
            until = time.monotonic() + TIMEOUT_S
            while len(received) < len(users):
                self.assertLess(time.monotonic(), until)
                received.update(file for file, _ in poll.poll(1) if word in os.read(file, 65_536))

        def send_to_all() -> None:
            send_all(cluster, users[0], [{"roomId": room, "body": "x" * 200}])
            wait_until_all_receive(b'"body"')
        wait_until_all_receive(b"heartbeat")
        print(f"from the send to the last of 5,000 watchers: {median_ms(send_to_all, 21):.0f} ms")

    def test_search_in_a_million_messages(self) -> None:
        cluster = self.cluster(1)
        users = start_with_users(cluster, 20)
        rooms = [create_room(cluster, f"r{number}", users if number < 40 else users[:1]) for number in range(500)]
        words = [f"w{rank}" for rank in range(1, 50_001)]
        # Word frequencies follow Zipf's law, as in a natural language.
        weights = list(itertools.accumulate(1 / rank for rank in range(1, 50_001)))
        for user in users * 50:
            send_all(cluster, user, [{"roomId": random.choice(list(user.read_positions)), "body": " ".join(random.choices(words, cum_weights=weights, k=15))}
                                     for _ in range(1_000)])

        def search(query: str, user: User = users[1]) -> Any:
            return cluster.call("MessageService/SearchMessages", user.token, query=query)

        def is_complete() -> bool:
            sends_ms.append(median_ms(lambda: send_all(cluster, users[0], [{"roomId": rooms[0], "body": "meanwhile"}]), 1))
            return not search("w1")["incomplete"]
        sends_ms: list[float] = []
        search("w1")
        (self.folder / "n1/search.db").unlink()
        rebuilt_ms = median_ms(lambda: wait_until(is_complete, "the index is complete", 600), 1)
        print(f"\nrebuilt in {rebuilt_ms / 1_000:.0f} s, {(self.folder / 'n1/search.db').stat().st_size >> 20} MiB; the longest send meanwhile {max(sends_ms):.0f} ms")
        self.assertEqual(len(list(cluster.pages("MessageService/SearchMessages", "hits", users[1].token, query="meanwhile"))), len(sends_ms))
        for query in ("w1", "w40000", "absent", "w3 w500", '"w1 w2"', '"w1 w2 w3 w4"', "w12*", "w123*", '"w100 w101 w1"', "w100 from:p3 in:r7", "w5 before:2999-01-01"):
            print(f"{query}: " + ", ".join(f"{median_ms(lambda: search(query, user)):.0f} ms in {len(user.read_positions)} rooms" for user in users[1::-1]))


PARTS = {"town": Rooms.test_random_chat_while_leaders_are_killed, "large": Rooms.test_room_with_5000_members,
         "search": Rooms.test_search_in_a_million_messages}

if __name__ == "__main__":
    if not set(sys.argv[1:]) <= set(PARTS):
        sys.exit(__doc__)
    unittest.main(argv=[sys.argv[0], *(PARTS[name].__qualname__ for name in sys.argv[1:])])
