"""Measures searches, a rebuild of the search index and a purge, on a single node with prose messages of 200 bytes.

    search_soak.py [MESSAGES] [--json FILE]

The time of a search is the node's CPU time, as the median of five. If PARLEY_BASELINE names the folder of another build,
that build is first measured on the same data, and the test fails unless both builds return the same hits.
"""
import argparse
import json
import os
import statistics
import sys
import tempfile
import time
from pathlib import Path

from fixtures import BUILD, TIMEOUT_S, Cluster, wait_until, write
from prose_chat import ProseChat
from room_workload import send_all

Figures = dict[str, float]


def queries(words: list[str]) -> list[str]:
    """`words` is the vocabulary, with the most frequent word first.

    The slowest queries combine common words in a way that few messages do, because no full page ends those searches early.
    """
    rare = words[40_000]
    common_prefixes = " ".join(word[:3] + "*" for word in ("that", "with", "this", "have", "from"))
    return ["the", rare, "0absent", f"and {words[500]}", "with that this have from they", f"{words[100]} from:p3 in:r7", "to before:2999-01-01",
            "the*", words[200][:3] + "*", f"the* {rare}", common_prefixes,
            '"of the"', '"the of and to a"', '"that with"', '"with that the"', '"about would"', '"the that the that"', f'"the {rare}"', '"they with the"*']


def measure_rebuild(chat: ProseChat, marker: str) -> Figures:
    """Starts the node without its index, and sends the word `marker` again and again until the index is complete."""
    for file in chat.node.data_folder(1).glob("search.db*"):
        file.unlink()
    chat.node.start()
    sends_s = []

    def is_complete() -> bool:
        started = time.monotonic()
        send_all(chat.node, chat.owner, [{"roomId": chat.rooms[0], "body": marker}])
        sends_s.append(time.monotonic() - started)
        return not chat.search("the", pageSize=1)["incomplete"]
    cpu_ms = chat.cpu_ms(lambda: wait_until(is_complete, "the search index is complete", 30 * TIMEOUT_S))
    assert len(list(chat.node.pages("MessageService/SearchMessages", "hits", chat.member.token, query=marker))) == len(sends_s)
    return {"rebuild, s of CPU": cpu_ms / 1_000, "slowest send during the rebuild, ms": 1_000 * max(sends_s),
            "size of the index, MiB": (chat.node.data_folder(1) / "search.db").stat().st_size / (1 << 20)}


def measure_searches(chat: ProseChat) -> tuple[Figures, dict[str, list[str]]]:
    """Returns the time and the first page of hits of each search."""
    times, hits = {}, {}
    for query in queries(chat.prose.words):
        for user in (chat.member, chat.owner):
            name = f"{query} in {len(user.read_positions)} rooms, ms"
            hits[name] = [hit["message"]["id"] for hit in chat.search(query, user).get("hits", [])]
            times[name] = statistics.median(chat.cpu_ms(lambda: chat.search(query, user)) for _ in range(5))
    return times, hits


def measure_purge(chat: ProseChat, message: str) -> Figures:
    def purge() -> None:
        write(chat.node, "MessageService/RetractMessage", chat.owner.token, messageId=message)
        # The first search makes the index notice the retraction, and the second one waits for the purge.
        for _ in range(2):
            chat.search("the", pageSize=1)
    return {"purge of one shard, ms": chat.cpu_ms(purge)}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("messages", type=int, nargs="?", default=1_000_000)
    parser.add_argument("--json", type=Path, metavar="FILE", help="write the figures to this file")
    arguments = parser.parse_args()
    baseline = os.environ.get("PARLEY_BASELINE")
    builds = ({"baseline": Path(baseline)} if baseline else {}) | {"this build": BUILD}
    figures, hits = {}, {}
    # The first build writes the data, because an older build may be unable to read that of a newer one.
    with tempfile.TemporaryDirectory() as folder, Cluster(baseline or BUILD, folder, 1) as node:
        chat = ProseChat(node)
        to_retract = [write(node, "MessageService/SendMessage", chat.owner.token, roomId=chat.rooms[0], body="0first")["position"] for _ in builds]
        chat.fill(arguments.messages)
        for number, (name, build) in enumerate(builds.items()):
            node.stop()
            node.build = build
            rebuild = measure_rebuild(chat, f"{number}meanwhile")
            times, hits[name] = measure_searches(chat)
            figures[name] = rebuild | measure_purge(chat, to_retract[number]) | times
    print(" " * 55 + "".join(f"{name:>12}" for name in builds))
    for row in figures["this build"]:
        print(f"{row:55}" + "".join(f"{figures[name][row]:12.1f}" for name in builds))
    if arguments.json:
        arguments.json.write_text(json.dumps({"comparisons": [], "figures": figures}, indent=1) + "\n")
    different = [search for search, found in hits.get("baseline", {}).items() if found != hits["this build"][search]]
    if different:
        print(f"FAILED: the builds return different hits for {different}")
    return 1 if different else 0


if __name__ == "__main__":
    sys.exit(main())
