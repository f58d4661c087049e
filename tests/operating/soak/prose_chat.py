"""A single node with users, rooms and any number of prose messages, for measurements that depend on the amount
of data.
"""
from collections.abc import Callable
from typing import Any

from fixtures import TIMEOUT_S, Cluster, request_id, wait_until
from prose import Prose
from room_workload import User, create_room, send_all, start_with_users

USERS = 20
ROOMS = 500
SHARED_ROOMS = 40
MESSAGES_PER_CALL = 1_000


class ProseChat:
    """All users are members of the first 40 rooms.

    `owner` owns all 500 rooms, and `member` is one of the other users.
    """

    def __init__(self, node: Cluster) -> None:
        self.node = node
        self.prose = Prose()
        self.users = start_with_users(node, USERS)
        self.owner, self.member = self.users[:2]
        self.rooms = [
            create_room(node, f"r{number}", self.users if number < SHARED_ROOMS else [self.owner])
            for number in range(ROOMS)
        ]

    def new_messages(self, sender: User, count: int) -> list[dict[str, str]]:
        """Returns the requests for messages of 200 bytes to random rooms of the sender."""
        rooms = self.prose.random.choices(list(sender.read_positions), k=count)
        return [{"roomId": room, "body": self.prose.body(), "requestId": request_id()} for room in rooms]

    def fill(self, messages: int) -> None:
        for call, sent in enumerate(range(0, messages, MESSAGES_PER_CALL)):
            sender = self.users[call % USERS]
            send_all(self.node, sender, self.new_messages(sender, min(MESSAGES_PER_CALL, messages - sent)))

    def search(self, query: str, user: User | None = None, **fields: Any) -> Any:
        return self.node.call("MessageService/SearchMessages", (user or self.member).token, query=query, **fields)

    def wait_for_index(self) -> None:
        wait_until(
            lambda: not self.search("the", pageSize=1)["incomplete"], "the search index is complete", 30 * TIMEOUT_S
        )

    def cpu_ms(self, action: Callable[[], Any]) -> float:
        """Returns the CPU time that the node uses while `action` runs."""
        before = self.node.cpu_seconds()
        action()
        return 1_000 * (self.node.cpu_seconds() - before)
