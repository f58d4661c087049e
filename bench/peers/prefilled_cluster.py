"""A cluster of Parley with a past: 100,000 accounts, each with a conversation of 100 messages."""
import contextlib
import json
import sqlite3
import urllib.request
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import clusters

ACCOUNTS = 100_000
MESSAGES_EACH = 100
ACCOUNTS_IN_A_CALL = 10
FIRST_ID = 1 << 40  # beyond every position


def call(cluster: clusters.Cluster, method: str, request: object, token: str = "") -> str:
    headers = {"Content-Type": "application/json"} | ({"Authorization": f"Bearer {token}"} if token else {})
    post = urllib.request.Request(f"http://{cluster.servers[0]}/parley.v1.{method}", json.dumps(request).encode(), headers)
    with urllib.request.urlopen(post, timeout=60) as answer:
        return str(answer.read().decode())


def add_accounts(state: Path) -> None:
    """Not through the API, where each costs a hash of a password: an hour for all. The node counts its rows anew."""
    with contextlib.closing(sqlite3.connect(state)) as db, db:
        db.executemany("INSERT INTO account VALUES (?, ?, 1, 0, 1, ?)",
                       ((FIRST_ID + number, f"past-{number}", "x" * 97) for number in range(ACCOUNTS)))
        db.execute("UPDATE state SET hash_version = 0, hash_position = 0")


def add_messages(cluster: clusters.Cluster, token: str) -> None:
    def send(first: int) -> None:
        messages = [{"recipient": f"past-{first + i}", "body": "x" * 200} for i in range(ACCOUNTS_IN_A_CALL)] * MESSAGES_EACH
        answer = call(cluster, "MessageService/SendMessages", {"messages": messages}, token)
        assert '"failure"' not in answer, "a message of the past was not sent"
        if first % (ACCOUNTS // 10) == 0:
            print(f"{first * MESSAGES_EACH:,} messages", flush=True)

    with ThreadPoolExecutor(3) as senders:
        list(senders.map(send, range(0, ACCOUNTS, ACCOUNTS_IN_A_CALL)))


@contextlib.contextmanager
def parley(program: Path, folder: Path, count: int) -> Iterator[clusters.Cluster]:
    with clusters.parley(program, folder, count) as cluster:
        made = call(cluster, "AccountService/CreateAccount", {"name": "past", "password": "not a secret, a load test"})
    for state in folder.glob("*/state.db"):
        add_accounts(state)
    with clusters.parley(program, folder, count) as cluster:
        add_messages(cluster, json.loads(made)["token"])
    with clusters.parley(program, folder, count) as cluster:  # nothing is left of it in memory
        yield cluster
