"""Measures searches, a rebuild of the search index and a purge, on a single node with prose messages of 200 bytes.

    search_soak.py [MESSAGES] [--json FILE]

A second node holds 2,000 messages of 16 KB, in which the test searches for phrases.

The time of a search is the node's CPU time for the first 50 hits, as the median of five. If PARLEY_BASELINE names the
folder of another build, that build is first measured on the same data, and the test fails unless both builds return the
same hits.
"""
import argparse
import itertools
import json
import os
import statistics
import sys
import tempfile
import time
from pathlib import Path

from fixtures import BUILD, TIMEOUT_S, Cluster, request_id, wait_until, write
from prose_chat import ProseChat
from room_workload import User, send_all

HITS = 50
QUIET_ROOM = 39
LONG_MESSAGES = 2_000
LONG_MESSAGES_PER_CALL = 20
PARAGRAPHS_PER_LONG_MESSAGE = 78

Figures = dict[str, float]
Hits = dict[str, list[str]]


def queries(words: list[str]) -> list[str]:
    """Returns the queries to measure. `words` is the vocabulary, with the most frequent word first.

    The slowest queries have common words but few hits. Such a search does not fill a page, so it cannot end early.
    """
    rare = words[40_000]
    common_prefixes = " ".join(word[:3] + "*" for word in ("that", "with", "this", "have", "from"))
    return [
        "the",
        rare,
        "0absent",
        f"and {words[500]}",
        "with that this have from they",
        f"{words[100]} from:p3 in:r7",
        "to before:2999-01-01",
        "the*",
        words[200][:3] + "*",
        f"the* {rare}",
        "con* pro*",
        f"the* in:r{QUIET_ROOM}",
        common_prefixes,
        '"of the"',
        '"the of and to a"',
        '"that with"',
        '"with that the"',
        '"about would"',
        '"the that the that"',
        f'"the {rare}"',
        '"they with the"*',
    ]


def index_mib(node: Cluster) -> float:
    return (node.data_folder(1) / "search.db").stat().st_size / (1 << 20)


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
    assert len(list(chat.node.pages("MessageService/SearchMessages", "hits", chat.member.token, query=marker))) == len(
        sends_s
    )
    return {
        "rebuild, s of CPU": cpu_ms / 1_000,
        "slowest send during the rebuild, ms": 1_000 * max(sends_s),
        "size of the index, MiB": index_mib(chat.node),
    }


def first_hits(chat: ProseChat, query: str, user: User) -> list[str]:
    """Returns the message ids of the first hits. Follows the page tokens, because a search that runs out of time
    returns a short page.
    """
    hits = chat.node.pages("MessageService/SearchMessages", "hits", user.token, query=query, pageSize=HITS)
    return [hit["message"]["id"] for hit in itertools.islice(hits, HITS)]


def measure_searches(chat: ProseChat, searches: dict[str, tuple[str, User]]) -> tuple[Figures, Hits]:
    """Returns the time and the first hits of each named search."""
    times, hits = {}, {}
    for name, (query, user) in searches.items():
        hits[name] = first_hits(chat, query, user)
        times[f"{name}, ms"] = statistics.median(chat.cpu_ms(lambda: first_hits(chat, query, user)) for _ in range(5))
    return times, hits


def measure_long_messages(build: Path) -> tuple[Figures, Hits]:
    """Measures searches for phrases on a new node with long messages.

    Nearly every message has the words of these phrases, and has non-ASCII characters, which are slow to split into
    words.
    """
    with tempfile.TemporaryDirectory() as folder, Cluster(build, folder, 1) as node:
        chat = ProseChat(node)
        for _ in range(LONG_MESSAGES // LONG_MESSAGES_PER_CALL):
            bodies = [
                " — ".join(chat.prose.body() for _ in range(PARAGRAPHS_PER_LONG_MESSAGE))
                for _ in range(LONG_MESSAGES_PER_CALL)
            ]
            send_all(
                node,
                chat.member,
                [{"roomId": chat.rooms[0], "body": body, "requestId": request_id()} for body in bodies],
            )
        chat.wait_for_index()
        phrases = ['"about would"', '"with that this"', '"they with the"*', '"the the the the the the"']
        times, hits = measure_searches(
            chat, {f"{phrase} in long messages": (phrase, chat.member) for phrase in phrases}
        )
        node.stop()
        return times | {"size of the index of long messages, MiB": index_mib(node)}, hits


def word_to_purge(build_number: int) -> str:
    return f"{build_number}wasretracted{build_number}"


def measure_purge(chat: ProseChat, message: str, word: str) -> Figures:
    """Retracts the only message that contains `word`, and measures until that word has left the index's files."""

    def is_in_index() -> bool:
        # The index stores its words in sorted order, and omits the prefix that a word shares with the word before it.
        # The files may therefore contain only the ending of `word`.
        return any(word[2:].encode() in file.read_bytes() for file in chat.node.data_folder(1).glob("search.db*"))

    def purge() -> None:
        write(chat.node, "MessageService/RetractMessage", chat.owner.token, messageId=message)
        # The first search makes the index notice the retraction, and the second one waits for the purge.
        for _ in range(2):
            chat.search("the", pageSize=1)
        wait_until(lambda: not is_in_index(), "the retracted word is purged")

    assert is_in_index(), f"the index lacks {word} before the purge"
    return {"purge of one shard, ms": chat.cpu_ms(purge)}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("messages", type=int, nargs="?", default=1_000_000)
    parser.add_argument("--json", type=Path, metavar="FILE", help="write the figures to this file")
    arguments = parser.parse_args()
    baseline = os.environ.get("PARLEY_BASELINE")
    builds = ({"baseline": Path(baseline)} if baseline else {}) | {"this build": BUILD}
    figures, hits = {}, {}
    # The baseline build, if any, writes the data, because an older build may be unable to read a newer build's data.
    with tempfile.TemporaryDirectory() as folder, Cluster(baseline or BUILD, folder, 1) as node:
        chat = ProseChat(node)
        to_retract = [
            write(
                node, "MessageService/SendMessage", chat.owner.token, roomId=chat.rooms[0], body=word_to_purge(number)
            )["position"]
            for number in range(len(builds))
        ]
        searches = {
            f"{query} in {len(user.read_positions)} rooms": (query, user)
            for query in queries(chat.prose.words)
            for user in (chat.member, chat.owner)
        }
        # One room stays quiet, so that a search in it finds less than a page of hits and must consider every shard.
        send_all(node, chat.owner, [{"roomId": chat.rooms[QUIET_ROOM], "body": "there"}])
        for user in chat.users:
            del user.read_positions[chat.rooms[QUIET_ROOM]]
        chat.fill(arguments.messages)
        for number, (name, build) in enumerate(builds.items()):
            node.stop()
            node.build = build
            rebuild = measure_rebuild(chat, f"{number}meanwhile")
            times, hits[name] = measure_searches(chat, searches)
            figures[name] = rebuild | measure_purge(chat, to_retract[number], word_to_purge(number)) | times
    for name, build in builds.items():
        long_figures, long_hits = measure_long_messages(build)
        figures[name] |= long_figures
        hits[name] |= long_hits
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
