#!/usr/bin/env python3
"""Measures `parley cluster export` on a chat with N / 10 and then with N messages, while a client keeps sending.

    export_soak.py N

Fails if an export lacks a message, or if the larger export needs more than 1.2 times the memory.
"""
import json
import random
import re
import subprocess
import sys
import time
import unittest

from fixtures import BUILD, ProgramTest, register, send, sending_in_background

MESSAGES = int(sys.argv.pop())


class LargeExport(ProgramTest):
    def run_measured(self, *arguments: str) -> tuple[dict, float, float]:
        """Runs parley, and returns its JSON output, its CPU time in seconds and its peak memory in MiB."""
        # The peak memory of a direct child would include this process's own memory, so GNU time starts the program.
        done = subprocess.run(
            ["time", "-f", "%U %S %M", BUILD / "parley", "--json", *arguments],
            cwd=self.folder,
            capture_output=True,
            text=True,
            check=True,
        )
        user_s, system_s, peak_kib = map(float, done.stderr.split())
        return json.loads(done.stdout), user_s + system_s, peak_kib / 1_024

    def test_export_is_complete_and_its_memory_does_not_grow_with_the_chat(self) -> None:
        cluster = self.cluster(1)
        cluster.start()
        token = register(cluster)
        rng = random.Random(1)
        latencies_s, peaks_mib, sent = [], [], 0

        def timed_send(body: str) -> None:
            sent_at = time.monotonic()
            send(cluster, token, [body])
            latencies_s.append(time.monotonic() - sent_at)

        for size in (MESSAGES // 10, MESSAGES):
            while sent < size:
                send(cluster, token, [rng.randbytes(100).hex() for _ in range(1_000)])
                sent += 1_000
            latencies_s.clear()
            with sending_in_background(timed_send):
                started = time.monotonic()
                summary, cpu_s, peak_mib = self.run_measured("cluster", "export", f"export-{size}", "--data", "n1")
                elapsed_s = time.monotonic() - started
            self.assertGreaterEqual(summary["messages"], sent)
            # The total includes the background sender's messages. To check the exact number of the other messages,
            # count the bodies that consist of 200 hexadecimal digits.
            with (self.folder / summary["folder"] / "messages.jsonl").open("rb") as lines:
                self.assertEqual(sum(bool(re.search(rb'"[0-9a-f]{200}"', line)) for line in lines), sent)
            self.assertEqual(
                self.run_measured("import", "--dry-run", summary["folder"])[0]["counts"]["messages"],
                summary["messages"],
            )
            size_mb = (self.folder / summary["folder"] / "messages.jsonl").stat().st_size / 1e6
            print(
                f"{sent:,} messages: {elapsed_s:.1f} s, {1e6 * cpu_s / sent:.1f} µs of CPU each, "
                f"{peak_mib:.0f} MiB of memory, "
                f"{size_mb:.0f} MB on disk; the slowest send meanwhile took {max(latencies_s) * 1_000:.0f} ms",
                flush=True,
            )
            peaks_mib.append(peak_mib)
        self.assertLessEqual(peaks_mib[1], 1.2 * peaks_mib[0], "the memory grows with the number of messages")


if __name__ == "__main__":
    unittest.main()
