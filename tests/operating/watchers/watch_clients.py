"""Controls the program watch_clients (bench/watch_clients), which holds many watches."""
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
    destination: str  # The id of the room whose messages the watch expects, or the account's name for direct messages.


def create_rooms(cluster: Cluster, users: list[User], room_size: int) -> list[Member]:
    """Divides the users into rooms of `room_size` members each."""
    members: list[Member] = []
    for first in range(0, len(users), room_size):
        room = create_room(cluster, f"room {first}", users[first : first + room_size])
        members += [Member(user.token, room) for user in users[first : first + room_size]]
    return members


class WatchClients:
    """Watches that start at `node`, and resume at the other nodes if it fails.

    The end of a `with` block closes them.
    """

    def __init__(self, cluster: Cluster, node: int, connections: int, http1: bool = False) -> None:
        ports = [cluster.http[node]] + [port for other, port in cluster.http.items() if other != node]
        command = [
            str(BUILD / "watch_clients"),
            "--ports",
            ",".join(map(str, ports)),
            "--connections",
            str(connections),
        ]
        command += (["--tls"] if cluster.tls else []) + (["--http1"] if http1 else [])
        self.process = subprocess.Popen(command, text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.cluster = cluster
        self.watches: Counter[str] = Counter()  # The number of watches for each destination.
        self.sent: Counter[str] = Counter()  # The number of messages sent to each destination.
        self.senders: dict[str, str] = {}  # The token of one member of each destination.

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.communicate(timeout=TIMEOUT_S)

    def open(self, members: list[Member]) -> None:
        """Opens a watch for each member, and waits until all are served."""
        for member in members:
            self.watches[member.destination] += 1
            self.senders.setdefault(member.destination, member.token)
            print("watch", member.token, member.destination, file=self.process.stdin)
        self.wait()

    def send(self, destination: str, node: int, token: str = "") -> None:
        """Sends as the owner of `token`, or as one of the destination's members.

        Sends to one destination must not overlap.
        """
        self.sent[destination] += 1
        fields = {
            "roomId" if destination.isdigit() else "recipient": destination,
            "body": f"{self.sent[destination]} {destination} ".ljust(BODY_BYTES, "x"),
        }
        write(self.cluster, "MessageService/SendMessage", token or self.senders[destination], node, **fields)

    def wait(self, heartbeats: int = 0) -> Any:
        """Waits until every watch has received each message for its destination exactly once, and the watches have
        together received `heartbeats` further heartbeats. Returns the program's totals.
        """
        assert self.process.stdout
        messages = sum(count * self.watches[destination] for destination, count in self.sent.items())
        print("wait", messages, heartbeats, file=self.process.stdin, flush=True)
        totals = json.loads(self.process.stdout.readline())
        expected = {"served": self.watches.total(), "messages": messages, "missed": 0, "repeated": 0, "unexpected": 0}
        assert expected.items() <= totals.items(), f"expected {expected}, but the clients report {totals}"
        return totals
