#!/usr/bin/env python3
"""backup_soak.py MESSAGES: so many are backed up while somebody talks, and restored; with one flipped bit they are not."""
import json
import random
import sys
import time
import unittest

from ground import BUILD, Ground, inbox, register, send, talking

MESSAGES = int(sys.argv.pop())


class LargeBackup(Ground):
    def test_it_is_restored(self) -> None:
        old, new = self.cluster(1), self.cluster(1, "new")
        old.start()
        ann, ben = register(old), register(old, "ben")
        chance = random.Random(1)
        for _ in range(MESSAGES // 1_000):
            send(old, ann, [chance.randbytes(100).hex() for _ in range(1_000)], "ben")
        took_s = []

        def say(body: str) -> None:
            asked = time.monotonic()
            send(old, ann, [body])
            took_s.append(time.monotonic() - asked)

        with talking(say):
            began = time.monotonic()
            made = json.loads(self.parley("--json", "cluster", "backup", "file", "--data", "n1"))
            backed_up = time.monotonic()
        self.assertIn(made["stateHash"], self.command(BUILD / "parleyd", "--data", "new/n1", "--restore", "file"))
        file = bytearray((self.folder / "file").read_bytes())
        print(f"{MESSAGES:,} messages: {len(file) >> 20} MiB in {backed_up - began:.1f} s, the longest send meanwhile "
              f"{max(took_s) * 1_000:.0f} ms; restored in {time.monotonic() - backed_up:.1f} s with state hash {made['stateHash']}")
        new.start()
        self.assertTrue(inbox(new, ben) == inbox(old, ben))
        file[chance.randrange(len(file))] ^= 1
        (self.folder / "file").write_bytes(file)
        self.assertIn("damaged", self.command(BUILD / "parleyd", "--data", "never", "--restore", "file", code=1))


if __name__ == "__main__":
    unittest.main()
