"""A Parley cluster that already holds 100,000 accounts, each with a conversation of 100 messages."""
import contextlib
import json
import sqlite3
import urllib.request
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import clusters

ACCOUNTS = 100_000
MESSAGES_PER_ACCOUNT = 100
ACCOUNTS_PER_CALL = 10
FIRST_ID = 1 << 40  # Higher than any log position, so that the ids cannot collide with real ones.


def call(cluster: clusters.Cluster, method: str, request: object, token: str = "") -> str:
    headers = {"Content-Type": "application/json"} | ({"Authorization": f"Bearer {token}"} if token else {})
    post = urllib.request.Request(
        f"http://{cluster.servers[0]}/parley.v1.{method}", json.dumps(request).encode(), headers
    )
    with urllib.request.urlopen(post, timeout=60) as response:
        return str(response.read().decode())


def add_accounts(state: Path) -> None:
    """Inserts the accounts directly into a node's database, because the API would hash a password for each.

    The state hash is reset, so the node computes it again.
    """
    with contextlib.closing(sqlite3.connect(state)) as db, db:
        db.executemany(
            "INSERT INTO account VALUES (?, ?, 1, 0, 1, ?)",
            ((FIRST_ID + number, f"past-{number}", "x" * 97) for number in range(ACCOUNTS)),
        )
        db.execute("UPDATE state SET hash_version = 0, hash_position = 0")


def add_messages(cluster: clusters.Cluster, token: str) -> None:
    def send(first: int) -> None:
        messages = [
            {"recipient": f"past-{first + i}", "body": "x" * 200} for i in range(ACCOUNTS_PER_CALL)
        ] * MESSAGES_PER_ACCOUNT
        response = call(cluster, "MessageService/SendMessages", {"messages": messages}, token)
        assert '"failure"' not in response, "a message could not be sent"
        if first % (ACCOUNTS // 10) == 0:
            print(f"{first * MESSAGES_PER_ACCOUNT:,} messages", flush=True)

    with ThreadPoolExecutor(3) as senders:
        list(senders.map(send, range(0, ACCOUNTS, ACCOUNTS_PER_CALL)))


@contextlib.contextmanager
def parley(build: Path, folder: Path, count: int) -> Iterator[clusters.Cluster]:
    with clusters.parley(build, folder, count) as cluster:
        account = call(
            cluster, "AccountService/CreateAccount", {"name": "past", "password": "not a secret, a load test"}
        )
    for state in folder.glob("*/state.db"):
        add_accounts(state)
    with clusters.parley(build, folder, count) as cluster:
        add_messages(cluster, json.loads(account)["token"])
    # Restart the nodes, so that filling them leaves nothing in their memory.
    with clusters.parley(build, folder, count) as cluster:
        yield cluster
