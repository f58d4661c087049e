"""Rooms at full size. `town`, `large` or `search` as an argument runs only that."""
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

from ground import PATIENCE_S, Cluster, Ground, wait_until
from town import Person, Town, make_room, post, settle


def took_ms(action: Callable[[], Any], times: int = 5) -> float:
    """The median."""
    def once() -> float:
        began = time.monotonic()
        action()
        return 1_000 * (time.monotonic() - began)
    return statistics.median(once() for _ in range(times))


def cpu_s(cluster: Cluster) -> float:
    ticks = (Path(f"/proc/{node.pid}/stat").read_text().split()[13:15] for node in cluster.running.values())
    return sum(map(int, itertools.chain(*ticks))) / os.sysconf("SC_CLK_TCK")


def send_all(cluster: Cluster, who: Person, messages: list[Any]) -> None:
    assert all(int(each["position"]) for each in cluster.call("MessageService/SendMessages", who.token, messages=messages)["results"])


class Rooms(Ground):
    def test_town(self) -> None:
        seed = int(os.environ.get("PARLEY_SEED", random.randrange(1_000_000)))
        print(f"\nseed {seed}")
        town = Town(self.cluster(3), people=300, rooms=40, seed=seed)
        asyncio.run(town.live(seconds=600, kill_every_s=10, pause_s=10))
        print(town.check())

    def test_large(self) -> None:
        cluster = self.cluster(3)
        people = settle(cluster, 5_000)
        one, other = people[:2]
        room = make_room(cluster, "all", people)
        small = [make_room(cluster, f"room {number}", [one, other]) for number in range(499)]
        for _ in range(20):
            send_all(cluster, other, [{"roomId": each, "body": "x" * 200} for each in small])

        def cost_s(**to: str) -> float:
            before = cpu_s(cluster)
            for _ in range(100):
                send_all(cluster, one, [to | {"body": "x" * 200}] * 128)
            return cpu_s(cluster) - before
        ratios = sorted(cost_s(roomId=room) / cost_s(recipient=other.name) for _ in range(7))
        print(f"\nCPU of a send to 5,000 by somebody in 500 rooms: {ratios[3]:.2f} of a direct one ({ratios[0]:.2f} to {ratios[-1]:.2f})")
        last = cluster.call("RoomService/GetRoom", one.token, roomId=room)["room"]["seat"]["lastMessage"]["messageId"]
        for method, fields in (("RoomService/ListRooms", {"pageSize": 500}), ("MessageService/ListMessages", {"conversationId": room}),
                               ("RoomService/ListMembers", {"roomId": room, "pageSize": 500}), ("MessageService/GetMessage", {"messageId": last})):
            print(f"{method} {fields}: {took_ms(lambda: cluster.call(method, one.token, **fields)):.1f} ms")
        self.fan_out(cluster, people, room)

    def fan_out(self, cluster: Cluster, people: list[Person], room: str) -> None:
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
        poll = self.enterContext(select.epoll())
        for who in people:
            line = self.enterContext(socket.create_connection(("127.0.0.1", cluster.http[who.node])))
            line.sendall(post("MessageService/Watch", who.token, {"allEvents": True}))
            poll.register(line, select.EPOLLIN)

        def all_hear(word: bytes) -> None:
            heard: set[int] = set()
            until = time.monotonic() + PATIENCE_S
            while len(heard) < len(people):
                self.assertLess(time.monotonic(), until)
                heard.update(file for file, _ in poll.poll(1) if word in os.read(file, 65_536))

        def call_out() -> None:
            send_all(cluster, people[0], [{"roomId": room, "body": "x" * 200}])
            all_hear(b'"body"')
        all_hear(b"heartbeat")
        print(f"from the send to the last of 5,000 watchers: {took_ms(call_out, 21):.0f} ms")

    def test_search(self) -> None:
        cluster = self.cluster(1)
        people = settle(cluster, 20)
        rooms = [make_room(cluster, f"r{number}", people if number < 40 else people[:1]) for number in range(500)]
        words = [f"w{rank}" for rank in range(1, 50_001)]
        weights = list(itertools.accumulate(1 / rank for rank in range(1, 50_001)))  # as in a language
        for who in people * 50:
            send_all(cluster, who, [{"roomId": random.choice(list(who.read)), "body": " ".join(random.choices(words, cum_weights=weights, k=15))}
                                    for _ in range(1_000)])

        def search(query: str, who: Person = people[1]) -> Any:
            return cluster.call("MessageService/SearchMessages", who.token, query=query)

        def is_complete() -> bool:
            sends_ms.append(took_ms(lambda: send_all(cluster, people[0], [{"roomId": rooms[0], "body": "meanwhile"}]), 1))
            return not search("w1")["incomplete"]
        sends_ms: list[float] = []
        search("w1")
        (self.folder / "n1/search.db").unlink()
        rebuilt_ms = took_ms(lambda: wait_until(is_complete, "the index is complete", 600), 1)
        print(f"\nrebuilt in {rebuilt_ms / 1_000:.0f} s, {(self.folder / 'n1/search.db').stat().st_size >> 20} MiB; the longest send meanwhile {max(sends_ms):.0f} ms")
        self.assertEqual(len(list(cluster.pages("MessageService/SearchMessages", "hits", people[1].token, query="meanwhile"))), len(sends_ms))
        for query in ("w1", "w40000", "absent", "w3 w500", '"w1 w2"', '"w1 w2 w3 w4"', "w12*", "w123*", '"w100 w101 w1"', "w100 from:p3 in:r7", "w5 before:2999-01-01"):
            print(f"{query}: " + ", ".join(f"{took_ms(lambda: search(query, who)):.0f} ms in {len(who.read)} rooms" for who in people[1::-1]))


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *(f"Rooms.test_{name}" for name in sys.argv[1:])])
