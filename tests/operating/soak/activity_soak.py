"""Tests and measures activity and threads at full size.

    activity_soak.py [counts | lists | replies]

counts: 300 users chat in 40 rooms with threads for ten minutes, while leaders are killed.
lists: the cost of Activity and of the room list, in a chat of the usual size and in one of ten times that size.
replies: the cost of a reply in a thread.

Without an argument, all three parts run.
"""
import asyncio
import os
import random
import statistics
import sys
import unittest
from collections.abc import Callable
from typing import Any

from activity_workload import ActivityWorkload
from fixtures import Cluster, ProgramTest, write
from room_workload import create_room, send_all, start_with_users


def cpu_ms(node: Cluster, action: Callable[[], Any], times: int) -> float:
    """Returns the node's CPU time for one run of `action`."""
    before = node.cpu_seconds()
    for _ in range(times):
        action()
    return 1_000 * (node.cpu_seconds() - before) / times


class Activity(ProgramTest):
    def test_counts_equal_the_model(self) -> None:
        seed = int(os.environ.get("PARLEY_SEED", random.randrange(1_000_000)))
        print(f"\nseed {seed}")
        workload = ActivityWorkload(self.cluster(3), users=300, rooms=40, seed=seed)
        asyncio.run(workload.run(seconds=600, kill_every_s=10, pause_s=10))
        print(workload.check())

    def measure_lists(self, scale: int) -> dict[str, float]:
        """Returns the CPU time for each listed element, with `scale` times 200 users, 60 rooms and 20,000 messages."""
        node = self.cluster(1, f"scale-{scale}")
        reader, sender, *others = start_with_users(node, 200 * scale)
        rooms = [
            create_room(node, f"room {number}", [sender, *(others if number == 0 else ())])
            for number in range(60 * scale)
        ]
        for room in rooms:
            write(node, "RoomService/JoinRoom", reader.token, roomId=room)
        for _ in range(20 * scale):
            # Every 20th message mentions the reader.
            send_all(
                node,
                sender,
                [
                    {"roomId": random.choice(rooms), "body": f"@{reader.name if at % 20 == 0 else 'nobody'} hello"}
                    for at in range(1_000)
                ],
            )
        node.call("MessageService/SearchMessages", sender.token, query="hello")

        def activity() -> int:
            return len(node.call("ActivityService/ListActivity", reader.token, pageSize=50)["items"])

        def room_list() -> int:
            return len(
                list(
                    node.pages(
                        "RoomService/ListRooms",
                        "rooms",
                        reader.token,
                        joinedOnly=True,
                        hideThreadReplies=True,
                        pageSize=500,
                    )
                )
            )

        costs = {
            name: min(cpu_ms(node, action, 30) for _ in range(7)) / action()
            for name, action in (("Activity", activity), ("room list", room_list))
        }
        node.stop()
        return costs

    def test_cost_of_lists(self) -> None:
        usual, large = self.measure_lists(1), self.measure_lists(10)
        for name in usual:
            print(
                f"\n{name}: {1_000 * usual[name]:.0f} µs of CPU for each element shown, "
                f"and {large[name] / usual[name]:.2f} times that at ten times the size"
            )

    def test_cost_of_a_thread_reply(self) -> None:
        node = self.cluster(1)
        sender, *followers = users = start_with_users(node, 300)
        room = create_room(node, "all", users)
        thread = write(node, "MessageService/SendMessage", sender.token, roomId=room, body="first")["position"]
        for follower in followers:
            write(node, "ActivityService/FollowThread", follower.token, threadId=thread)

        def cost_ms(**fields: str) -> float:
            return cpu_ms(
                node,
                lambda: write(node, "MessageService/SendMessage", sender.token, roomId=room, body="x" * 200, **fields),
                1_000,
            )

        ratios = [cost_ms(threadId=thread) / cost_ms() for _ in range(7)]
        print(
            f"\nCPU of a reply in a thread with 300 followers: {statistics.median(ratios):.2f} of a send "
            f"({min(ratios):.2f} to {max(ratios):.2f})"
        )


PARTS = {
    "counts": Activity.test_counts_equal_the_model,
    "lists": Activity.test_cost_of_lists,
    "replies": Activity.test_cost_of_a_thread_reply,
}

if __name__ == "__main__":
    if not set(sys.argv[1:]) <= set(PARTS):
        sys.exit(__doc__)
    unittest.main(argv=[sys.argv[0], *(PARTS[name].__qualname__ for name in sys.argv[1:])])
