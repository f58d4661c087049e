"""Checks that operations cost at most 1.2 times as much CPU time and memory when a node holds ten times the data.

    scale_soak.py [MESSAGES] [--json FILE]

The test starts two clusters of one node each. One holds MESSAGES messages of 200 bytes of prose, and one small file for
every 20 messages. The other holds ten times as many of both. Each operation is measured six times, and each time gives
a pair of figures, one for each node. The first pair is a warm-up, and the result is the median ratio of the other five
pairs. The CPU time of a send includes indexing it for search. The memory is the node's resident memory after the
operation. MESSAGES must be large enough to fill a node's caches, or else the larger node uses more memory for that
reason alone.

One operation searches for a word that no message contains. It checks that a search skips the shards of the search index
that lack the word. This search loads the term filters of all shards, so the measured memory includes those filters.
"""
import argparse
import base64
import contextlib
import json
import os
import socket
import statistics
import sys
import tempfile
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from fixtures import BUILD, TIMEOUT_S, Cluster, memory_mib, write
from prose_chat import SHARED_ROOMS, ProseChat
from room_workload import post, send_all

FACTOR = 10
MAX_RATIO = 1.2
PAIRS = 5
BATCH_MESSAGES = 100
FILE_BYTES = 2_000
MESSAGES_PER_FILE = 20
MISSED_MESSAGES = 20
UNITS = {"CPU time": "µs", "memory": "MiB"}

Sample = dict[str, float]  # The CPU time of one operation, and the node's memory afterwards.


class Operations:
    def __init__(self, chat: ProseChat) -> None:
        self.chat = chat
        self.node = chat.node
        self.token = chat.member.token
        self.files: list[str] = []
        self.resume_position: int | None = None

    def send(self) -> None:
        self.node.call("MessageService/SendMessage", self.token, **self.chat.new_messages(self.chat.member, 1)[0])

    def send_batch(self) -> None:
        send_all(self.node, self.chat.member, self.chat.new_messages(self.chat.member, BATCH_MESSAGES))

    def read_newest(self) -> None:
        room = self.chat.prose.random.choice(self.chat.rooms[:SHARED_ROOMS])
        page = self.node.call(
            "MessageService/ListMessages", self.token, conversationId=room, newestFirst=True, pageSize=20
        )
        assert len(page["messages"]) == 20

    def resume_watch(self) -> None:
        """Opens a watch that has missed some messages, and reads them. The first call sends those messages."""
        if self.resume_position is None:
            sent = self.node.call(
                "MessageService/SendMessages",
                self.token,
                messages=self.chat.new_messages(self.chat.member, MISSED_MESSAGES),
            )
            self.resume_position = min(int(result["position"]) for result in sent["results"]) - 1
        with socket.create_connection(("127.0.0.1", self.node.http[1]), TIMEOUT_S) as connection, connection.makefile(
            "rb"
        ) as response:
            connection.sendall(
                post("MessageService/Watch", self.token, {"afterPosition": self.resume_position, "allEvents": True})
            )
            while response.readline().strip():
                pass  # This skips the headers.
            received = 0
            while received < MISSED_MESSAGES:
                flags, *length = response.read(5)
                assert flags == 0, "the watch has ended"
                received += "message" in json.loads(response.read(int.from_bytes(length)))

    def upload(self) -> None:
        """Creates a file, writes it, and sends it in a message."""
        file = write(self.node, "FileService/CreateFile", self.token, name="a.bin", sizeBytes=FILE_BYTES)["fileId"]
        self.node.call(
            "FileService/WriteFile", self.token, fileId=file, data=base64.b64encode(os.urandom(FILE_BYTES)).decode()
        )
        write(self.node, "MessageService/SendMessage", self.token, roomId=self.chat.rooms[0], fileIds=[file])
        self.files.append(file)

    def download(self) -> None:
        file = self.chat.prose.random.choice(self.files)
        status, _, body = self.node.request(
            1, "GET", f"/files/{file}", headers={"Authorization": f"Bearer {self.token}"}
        )
        assert (status, len(body)) == (200, FILE_BYTES)

    def search_common_word(self) -> None:
        assert len(self.chat.search(self.chat.prose.random.choice(self.chat.prose.words[:100]))["hits"]) == 50

    def search_absent_word(self) -> None:
        assert not self.chat.search("0absent").get("hits")


# Each operation, with the number of times that it runs for one sample.
OPERATIONS = {
    "send": (Operations.send, 500),
    f"batch of {BATCH_MESSAGES} sends": (Operations.send_batch, 20),
    "read of the newest 20": (Operations.read_newest, 500),
    f"watch that replays {MISSED_MESSAGES}": (Operations.resume_watch, 200),
    "small upload": (Operations.upload, 100),
    "small download": (Operations.download, 500),
    "search for a common word": (Operations.search_common_word, 50),
    "search without a hit": (Operations.search_absent_word, 50),
}


def prepare(node: Cluster, messages: int) -> Operations:
    chat = ProseChat(node)
    chat.fill(messages)
    operations = Operations(chat)
    with ThreadPoolExecutor(16) as pool:
        list(pool.map(Operations.upload, [operations] * (messages // MESSAGES_PER_FILE)))
    chat.wait_for_index()
    # Restart the node, so that filling it leaves nothing in its memory.
    node.stop()
    node.start()
    chat.prose.random.seed(0)  # From here on, both nodes get the same texts and search words.
    print(f"a node holds {messages:,} messages and {len(operations.files):,} files", flush=True)
    return operations


def measure_pair(sides: list[Operations], operation: Callable[[Operations], None], times: int) -> list[Sample]:
    """Returns one sample for each node.

    The calls alternate, so that changes in the machine's speed affect both nodes alike.
    """
    cpu_before_s = [side.node.cpu_seconds() for side in sides]
    for _ in range(times):
        for side in sides:
            operation(side)
    for side in sides:
        side.chat.wait_for_index()
    return [
        {
            "CPU time": 1e6 * (side.node.cpu_seconds() - before_s) / times,
            "memory": memory_mib(side.node.running[1].pid, "VmRSS"),
        }
        for side, before_s in zip(sides, cpu_before_s)
    ]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("messages", type=int, nargs="?", default=200_000)
    parser.add_argument("--json", type=Path, metavar="FILE", help="write the figures to this file")
    arguments = parser.parse_args()
    comparisons, too_high = [], []
    with contextlib.ExitStack() as stack:
        nodes = [
            stack.enter_context(Cluster(BUILD, stack.enter_context(tempfile.TemporaryDirectory()), 1)) for _ in range(2)
        ]
        small, large = prepare(nodes[0], arguments.messages), prepare(nodes[1], FACTOR * arguments.messages)
        for name in OPERATIONS:
            pairs = [measure_pair([small, large], *OPERATIONS[name]) for _ in range(1 + PAIRS)][1:]
            for figure, unit in UNITS.items():
                at_small, at_large = ([pair[side][figure] for pair in pairs] for side in range(2))
                ratio = statistics.median(second / first for first, second in zip(at_small, at_large))
                title = f"{name}, {figure}"
                print(
                    f"{title:36} {statistics.median(at_small):7.0f} and {statistics.median(at_large):7.0f} {unit:3}  "
                    f"ratio {ratio:.2f}",
                    flush=True,
                )
                comparisons.append(
                    {
                        "name": f"{title}, with {FACTOR * arguments.messages:,} messages",
                        "unit": unit,
                        "values": at_large,
                        "baseline": f"with {arguments.messages:,} messages",
                        "baseline_values": at_small,
                    }
                )
                if ratio > MAX_RATIO:
                    too_high.append(f"{title} ({ratio:.2f})")
    if arguments.json:
        arguments.json.write_text(json.dumps({"comparisons": comparisons}, indent=1) + "\n")
    if too_high:
        print(f"FAILED: the ratio exceeds {MAX_RATIO} for {'; '.join(too_high)}")
    return 1 if too_high else 0


if __name__ == "__main__":
    sys.exit(main())
