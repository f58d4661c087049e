#!/usr/bin/env python3
"""Backs up a large chat while messages are being sent, and restores it. A backup with one flipped bit must be rejected.

    backup_soak.py MESSAGES
"""
import json
import random
import sys
import time
import unittest

from fixtures import BUILD, ProgramTest, inbox, register, send, sending_in_background

MESSAGES = int(sys.argv.pop())


class LargeBackup(ProgramTest):
    def test_large_backup_is_restored_unless_damaged(self) -> None:
        old, new = self.cluster(1), self.cluster(1, "new")
        old.start()
        ann, ben = register(old), register(old, "ben")
        rng = random.Random(1)
        for _ in range(MESSAGES // 1_000):
            send(old, ann, [rng.randbytes(100).hex() for _ in range(1_000)], "ben")
        latencies_s = []

        def timed_send(body: str) -> None:
            sent_at = time.monotonic()
            send(old, ann, [body])
            latencies_s.append(time.monotonic() - sent_at)

        with sending_in_background(timed_send):
            started = time.monotonic()
            backup = json.loads(self.parley("--json", "cluster", "backup", "file", "--data", "n1"))
            backed_up = time.monotonic()
        self.assertIn(backup["stateHash"], self.command(BUILD / "parleyd", "--data", "new/n1", "--restore", "file"))
        file = bytearray((self.folder / "file").read_bytes())
        print(
            f"{MESSAGES:,} messages: {len(file) >> 20} MiB in {backed_up - started:.1f} s, "
            f"the longest send meanwhile {max(latencies_s) * 1_000:.0f} ms; "
            f"restored in {time.monotonic() - backed_up:.1f} s with state hash {backup['stateHash']}"
        )
        new.start()
        self.assertTrue(inbox(new, ben) == inbox(old, ben))
        file[rng.randrange(len(file))] ^= 1
        (self.folder / "file").write_bytes(file)
        self.assertIn("damaged", self.command(BUILD / "parleyd", "--data", "never", "--restore", "file", code=1))


if __name__ == "__main__":
    unittest.main()
