"""Controls the program watch_clients (bench/watch_clients), which holds many watches over HTTP/2."""
import dataclasses
import json
import subprocess
from collections import Counter
from typing import Any, Self

from fixtures import BUILD, TIMEOUT_S, Cluster, write
from room_workload import User, create_room

BODY_BYTES = 200


@dataclasses.dataclass(frozen=True)
class Member:
    token: str
    room: str


def create_rooms(cluster: Cluster, users: list[User], room_size: int) -> list[Member]:
    """Divides the users into rooms of `room_size` members each."""
    members: list[Member] = []
    for first in range(0, len(users), room_size):
        room = create_room(cluster, f"room {first}", users[first:first + room_size])
        members += [Member(user.token, room) for user in users[first:first + room_size]]
    return members


class WatchClients:
    """Watches that start at `node`, and resume at the other nodes if it fails. The end of a `with` block closes them."""

    def __init__(self, cluster: Cluster, node: int, connections: int) -> None:
        ports = [cluster.http[node]] + [port for other, port in cluster.http.items() if other != node]
        command = [str(BUILD / "watch_clients"), "--ports", ",".join(map(str, ports)), "--connections", str(connections)]
        self.process = subprocess.Popen(command + (["--tls"] if cluster.tls else []), text=True,
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.cluster = cluster
        self.watches: Counter[str] = Counter()  # The number of watches in each room.
        self.sent: Counter[str] = Counter()  # The number of messages sent to each room.
        self.senders: dict[str, str] = {}  # The token of one member of each room.

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.communicate(timeout=TIMEOUT_S)

    def open(self, members: list[Member]) -> None:
        """Opens a watch for each member, and waits until all are served. Their rooms must have no messages yet."""
        for member in members:
            self.watches[member.room] += 1
            self.senders.setdefault(member.room, member.token)
            print("watch", member.token, member.room, file=self.process.stdin)
        self.wait()

    def send(self, room: str, node: int) -> None:
        self.sent[room] += 1
        write(self.cluster, "MessageService/SendMessage", self.senders[room], node, roomId=room,
              body=str(self.sent[room]).ljust(BODY_BYTES, "x"))

    def wait(self) -> Any:
        """Waits until every watch has received each message of its room exactly once. Returns the program's totals."""
        assert self.process.stdout
        messages = sum(count * self.watches[room] for room, count in self.sent.items())
        print("wait", messages, file=self.process.stdin, flush=True)
        totals = json.loads(self.process.stdout.readline())
        expected = {"served": self.watches.total(), "messages": messages, "missed": 0, "repeated": 0, "unexpected": 0}
        assert expected.items() <= totals.items(), f"expected {expected}, but the clients report {totals}"
        return totals
