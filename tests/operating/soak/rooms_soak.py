"""Tests and measures rooms at full size.

    rooms_soak.py [town | large]

town: 300 users chat in 40 rooms while leaders are killed. large: a room with 5,000 members.
Without an argument, both parts run.
"""
import asyncio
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
from typing import Any

from fixtures import TIMEOUT_S, Cluster, ProgramTest
from room_workload import RoomWorkload, User, create_room, post, send_all, start_with_users


def median_ms(action: Callable[[], Any], times: int = 5) -> float:
    def once() -> float:
        started = time.monotonic()
        action()
        return 1_000 * (time.monotonic() - started)

    return statistics.median(once() for _ in range(times))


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
            send_all(cluster, other, [{"roomId": room_id, "body": "x" * 200} for room_id in small])

        def cost_s(**to: str) -> float:
            before = cluster.cpu_seconds()
            for _ in range(100):
                send_all(cluster, sender, [to | {"body": "x" * 200}] * 128)
            return cluster.cpu_seconds() - before

        ratios = sorted(cost_s(roomId=room) / cost_s(recipient=other.name) for _ in range(7))
        print(
            f"\nCPU of a send to 5,000 by a user in 500 rooms: {ratios[3]:.2f} of a direct one "
            f"({ratios[0]:.2f} to {ratios[-1]:.2f})"
        )
        last = cluster.call("RoomService/GetRoom", sender.token, roomId=room)["room"]["seat"]["lastMessage"][
            "messageId"
        ]
        for method, fields in (
            ("RoomService/ListRooms", {"pageSize": 500}),
            ("MessageService/ListMessages", {"conversationId": room}),
            ("RoomService/ListMembers", {"roomId": room, "pageSize": 500}),
            ("MessageService/GetMessage", {"messageId": last}),
        ):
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


PARTS = {"town": Rooms.test_random_chat_while_leaders_are_killed, "large": Rooms.test_room_with_5000_members}

if __name__ == "__main__":
    if not set(sys.argv[1:]) <= set(PARTS):
        sys.exit(__doc__)
    unittest.main(argv=[sys.argv[0], *(PARTS[name].__qualname__ for name in sys.argv[1:])])
