#!/usr/bin/env python3
"""Erases a person, deletes a room and expires all messages in chats of N / 10 and N messages on three nodes.

    erasure_soak.py N

Prints how long each step takes, and how long another user's sends take meanwhile. Checks the number of remaining
messages after each step, and finally that the nodes' states are equal.
"""
import contextlib
import sqlite3
import subprocess
import sys
import time
import unittest

from fixtures import BUILD, ProgramTest, register, send, sending_in_background, wait_until
from generated_export import ROOMS, USERS, generated_messages, write_slack

MESSAGES = int(sys.argv.pop(1))


class Erasure(ProgramTest):
    def query(self, sql):
        with contextlib.closing(sqlite3.connect(f"file:{self.data}/state.db?mode=ro", uri=True)) as state:
            return state.execute(sql).fetchone()[0]

    def measure(self, command, remaining):
        latencies_ms = []

        def timed_send(body):
            sent_at = time.monotonic()
            send(self.nodes, self.token, [body])
            latencies_ms.append(1_000 * (time.monotonic() - sent_at))

        def is_finished():
            self.nodes.call(
                "AccountService/GetRegistration", "", self.leader
            )  # A read makes the node commit its state.
            return self.query(
                "SELECT NOT EXISTS (SELECT 1 FROM task) AND "
                "NOT EXISTS (SELECT 1 FROM retention_clock WHERE next_pass_ms <= at_ms)"
            )

        started = time.monotonic()
        with sending_in_background(timed_send):
            self.parley("admin", "--data", self.data, *command.split(), "--yes")
            wait_until(lambda: latencies_ms and is_finished(), "the erasure has finished", 3_600)
        print(
            f"  {command}: {time.monotonic() - started:.1f} s; another user's sends meanwhile: "
            f"p99 {sorted(latencies_ms)[len(latencies_ms) * 99 // 100]:.0f} ms, slowest {max(latencies_ms):.0f} ms",
            flush=True,
        )
        self.assertEqual(self.query("SELECT count(*) FROM message WHERE length(body) > 100"), remaining)

    def test_erasure_at_two_sizes(self):
        for count in (MESSAGES // 10, MESSAGES):
            print(f"{count:,} messages")
            self.nodes = self.cluster(3, f"cluster-{count}")
            self.nodes.start()
            self.token = register(self.nodes)
            self.leader = wait_until(self.nodes.leader, "a leader")
            self.data = self.nodes.data_folder(self.leader)
            subprocess.run(
                [BUILD / "parley", "import", write_slack(self.folder / f"export-{count}", count), "--data", self.data],
                capture_output=True,
                check=True,
            )
            kept = [sum(user != USERS[0] for _, user, _ in generated_messages(room, count)) for room in ROOMS]
            self.measure(f"erase {USERS[0]} --with-messages", sum(kept))
            self.measure(f"delete-room {ROOMS[0]}", sum(kept[1:]))
            self.measure("retention 30", 0)
            self.parley("--timeout", 60, "cluster", "verify", "--data", self.data)
            self.nodes.stop()


if __name__ == "__main__":
    unittest.main()
