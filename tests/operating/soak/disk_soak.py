"""Measures how much of a node's disk a message of 200 bytes takes, with its search index.

    disk_soak.py [MESSAGES] [--json FILE]

Fails if a message permanently takes more than 400 bytes. That total leaves out the stored results, which expire after
24 hours, and the log and SQLite's WAL, whose sizes are bounded.
"""
import argparse
import contextlib
import json
import sqlite3
import sys
import tempfile
from pathlib import Path

from fixtures import BUILD, Cluster
from prose import BODY_BYTES
from prose_chat import ProseChat

MAX_BYTES_PER_MESSAGE = 400
TOTAL = "total without stored results"


def size_bytes(folder: Path, *patterns: str) -> int:
    return sum(file.stat().st_size for pattern in patterns for file in folder.glob(pattern) if file.is_file())


def measure(folder: Path) -> dict[str, int]:
    """Returns the bytes of each part of a stopped node's data folder."""
    bounded = {
        "log (bounded)": size_bytes(folder, "log/**/*"),
        "WAL of the state (bounded)": size_bytes(folder, "state.db-wal"),
    }
    checksums = size_bytes(folder, "state.db-sums")
    with contextlib.closing(sqlite3.connect(folder / "state.db")) as db:
        tables = dict(db.execute("SELECT name, pgsize FROM dbstat WHERE aggregate = TRUE"))
        (state,) = db.execute("SELECT page_count * page_size FROM pragma_page_count, pragma_page_size").fetchone()
    parts = {"message rows": tables["message"], "lane index": tables["message_by_lane"]}
    parts["rest of the state, with free pages and checksums"] = (
        state + checksums - sum(parts.values()) - tables["result"]
    )
    parts["search index"] = size_bytes(folder, "search.db*")
    total = sum(parts.values())
    return (
        parts
        | {TOTAL: total, "stored results": tables["result"], "total with stored results": total + tables["result"]}
        | bounded
    )


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("messages", type=int, nargs="?", default=1_000_000)
    parser.add_argument("--json", type=Path, metavar="FILE", help="write the bytes per message to this file")
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder, Cluster(BUILD, folder, 1) as node:
        chat = ProseChat(node)
        chat.fill(arguments.messages)
        chat.wait_for_index()
        node.stop()
        parts = measure(node.data_folder(1))
    per_message = {name: size / arguments.messages for name, size in parts.items()}
    for name, size in parts.items():
        print(f"{name:50} {per_message[name]:6.1f} bytes per message {size / (1 << 20):9.1f} MiB")
    if arguments.json:
        comparison = {
            "name": "Disk space per message, with its search index",
            "unit": "bytes",
            "values": [per_message[TOTAL]],
            "baseline": "the message's text",
            "baseline_values": [BODY_BYTES],
        }
        arguments.json.write_text(
            json.dumps({"comparisons": [comparison], "bytes_per_message": per_message}, indent=1) + "\n"
        )
    if per_message[TOTAL] > MAX_BYTES_PER_MESSAGE:
        print(f"FAILED: the {TOTAL} exceeds {MAX_BYTES_PER_MESSAGE} bytes per message")
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
