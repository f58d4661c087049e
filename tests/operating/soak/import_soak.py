#!/usr/bin/env python3
"""Imports generated exports with N messages into three nodes.

    import_soak.py N [Speed | Kills]

The test Speed compares the import's rate with the rate of batched sends, and the importer's peak memory for N messages
with its peak for N / 10. The test Kills sends SIGKILL to the importer and the leader ten times each, and then checks
every message.
"""
import contextlib
import http.client
import itertools
import json
import random
import shutil
import statistics
import subprocess
import sys
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from fixtures import BUILD, ROOT, TIMEOUT_S, ProgramTest, register, send, sending_in_background, wait_until
from generated_export import ROOMS, USERS, ImportWithKills, write_mattermost, write_slack

MESSAGES = int(sys.argv.pop(1))
# The batched sends have the same shape as those in docs/performance.md.
CLIENTS, BATCH, ACCOUNTS = 8, 128, 64
# A shared machine's speed can change by half within minutes, so the test computes the ratio of the import rate to the
# send rate in several rounds, and checks the median.
ROUNDS = 3


def encoded_batch(number, recipients):
    """Returns a binary SendMessagesRequest. It has no request ids, so every repetition sends new messages."""
    rng = random.Random(number)
    text = "".join(
        f'messages {{ recipient: "{rng.choice(recipients)}" body: "{rng.randbytes(100).hex()}" }}' for _ in range(BATCH)
    )
    return subprocess.run(
        ["protoc", "--encode=parley.v1.SendMessagesRequest", "parley/v1/api.proto"],
        cwd=ROOT / "proto",
        input=text.encode(),
        capture_output=True,
        check=True,
    ).stdout


class Speed(ProgramTest):
    @contextlib.contextmanager
    def new_chat(self):
        """Yields a new cluster, its leader and a user's token."""
        cluster = self.cluster(3, "cluster")
        cluster.start()
        yield cluster, wait_until(cluster.leader, "a leader"), register(cluster)
        cluster.stop()
        shutil.rmtree(cluster.folder)

    def batched_sends_per_second(self, accounts):
        calls = MESSAGES // (CLIENTS * BATCH)
        batches = [encoded_batch(number, USERS[:accounts]) for number in range(CLIENTS)]
        with self.new_chat() as (cluster, leader, _):
            tokens = [register(cluster, name) for name in USERS[:accounts]]

            def send_batches(batch, token):
                headers = {"Content-Type": "application/proto", "Authorization": f"Bearer {token}"}
                with contextlib.closing(
                    http.client.HTTPConnection("127.0.0.1", cluster.http[leader], TIMEOUT_S)
                ) as connection:
                    for _ in range(calls):
                        connection.request("POST", "/parley.v1.MessageService/SendMessages", batch, headers)
                        response = connection.getresponse()
                        self.assertEqual(response.status, 200, response.read())

            started = time.monotonic()
            with ThreadPoolExecutor(CLIENTS) as pool:
                list(pool.map(send_batches, batches, itertools.cycle(tokens)))
            return calls * CLIENTS * BATCH / (time.monotonic() - started)

    def measure_import(self, export, count):
        """Returns the messages per second from the command's start to its end, and its peak memory in MiB."""
        latencies_ms = []
        with self.new_chat() as (cluster, leader, token):

            def timed_send(body):
                sent_at = time.monotonic()
                send(cluster, token, [body])
                latencies_ms.append(1_000 * (time.monotonic() - sent_at))

            with sending_in_background(timed_send):
                # Measure the importer's peak memory with GNU time. If Python started the importer directly, the
                # importer's process would begin as a fork of this Python process, so the reported peak would include
                # Python's memory.
                done = subprocess.run(
                    [
                        "time",
                        "-f",
                        "%e %M",
                        BUILD / "parley",
                        "--json",
                        "import",
                        export,
                        "--data",
                        cluster.data_folder(leader),
                    ],
                    capture_output=True,
                    text=True,
                    check=True,
                )
        self.assertEqual(json.loads(done.stdout)["counts"]["messages"], count - count % len(ROOMS))
        elapsed_s, peak_kib = map(float, done.stderr.split())
        print(
            f"  {count:,} messages: {elapsed_s:.1f} s and {peak_kib / 1_024:.0f} MiB; another user's sends meanwhile: "
            f"p99 {sorted(latencies_ms)[len(latencies_ms) * 99 // 100]:.0f} ms, slowest {max(latencies_ms):.0f} ms",
            flush=True,
        )
        return count / elapsed_s, peak_kib / 1_024

    def measure_round(self, export):
        """Imports the export between two runs of batched sends. Returns the importer's peak memory in MiB, and its rate
        relative to sends to many accounts and to sends into a single conversation.
        """
        to_many = self.batched_sends_per_second(ACCOUNTS)
        rate, peak_mib = self.measure_import(export, MESSAGES)
        to_one = self.batched_sends_per_second(1)
        print(
            f"  {rate:,.0f} messages/s, which is {rate / to_many:.2f} times the {to_many:,.0f} batched sends/s, and "
            f"{rate / to_one:.2f} times the {to_one:,.0f} into a single conversation",
            flush=True,
        )
        return peak_mib, rate / to_many, rate / to_one

    def test_import_has_half_the_rate_of_batched_sends_in_constant_memory(self):
        for name, write_export in (("Slack", write_slack), ("Mattermost", write_mattermost)):
            with self.subTest(name):
                print(name)
                small_export = write_export(self.folder / f"small_{name}", MESSAGES // 10)
                _, small_mib = self.measure_import(small_export, MESSAGES // 10)
                export = write_export(self.folder / name, MESSAGES)
                peaks_mib, *ratios = zip(*(self.measure_round(export) for _ in range(ROUNDS)))
                shutil.rmtree(export)
                to_many, to_one = map(statistics.median, ratios)
                print(
                    f"  medians: {to_many:.2f} times the batched sends, "
                    f"and {to_one:.2f} times those into a single conversation"
                )
                self.assertLessEqual(max(peaks_mib), 1.2 * small_mib, "the memory grows with the number of messages")
                self.assertGreaterEqual(min(to_many, to_one), 0.5)


class Kills(ImportWithKills):
    def test_every_message_arrives_once(self):
        self.import_with_kills(MESSAGES, rounds=10)


if __name__ == "__main__":
    unittest.main()
