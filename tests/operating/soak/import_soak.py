#!/usr/bin/env python3
"""Measures `parley import --dry-run` on generated exports with N / 10 and N messages.

    import_soak.py [N]

Fails if a count is wrong, or if the larger export needs more than 1.2 times the memory.
"""
import json
import random
import subprocess
import sys
import tempfile
from pathlib import Path

from fixtures import BUILD

ROOMS = [f"room-{number}" for number in range(50)]
USERS = [f"user-{number}" for number in range(200)]


def generated_messages(count):
    """Yields the author, the time in seconds and the 200 bytes of text of each message, in random order of time."""
    rng = random.Random(1)
    for second in rng.sample(range(1_600_000_000, 1_700_000_000), count):
        yield rng.choice(USERS), second, rng.randbytes(86).hex(" ", 3)


def write_slack(folder, count):
    (folder / "users.json").write_text(json.dumps([{"id": user, "name": user} for user in USERS]))
    (folder / "channels.json").write_text(json.dumps([{"id": room, "name": room, "members": USERS} for room in ROOMS]))
    day = json.dumps([{"user": user, "ts": f"{second}.000100", "text": text}
                      for user, second, text in generated_messages(count // len(ROOMS))])
    for room in ROOMS:
        (folder / room).mkdir()
        (folder / room / "2024-01-01.json").write_text(day)


def write_mattermost(folder, count):
    with (folder / "import.jsonl").open("w") as file:
        def write(kind, content):
            print(json.dumps({"type": kind, kind: content}), file=file)

        write("version", 1)
        for room in ROOMS:
            write("channel", {"team": "team", "name": room, "type": "O"})
        for user in USERS:
            write("user", {"username": user})
        for user, second, text in generated_messages(count):
            write("post", {"team": "team", "channel": ROOMS[second % len(ROOMS)], "user": user, "create_at": second * 1_000, "message": text})


def measure(write_export, count):
    """Returns the CPU time per message in microseconds, and the peak memory in MiB."""
    count -= count % len(ROOMS)
    with tempfile.TemporaryDirectory(prefix="parley-import-") as folder:
        write_export(Path(folder), count)
        # The peak memory of a direct child would include this process's own memory, so GNU time starts the program.
        done = subprocess.run(["time", "-f", "%U %S %M", BUILD / "parley", "--json", "import", "--dry-run", folder],
                              capture_output=True, text=True, check=True)
    assert json.loads(done.stdout)["counts"]["messages"] == count, done.stdout
    user_s, system_s, peak_kib = map(float, done.stderr.split())
    return 1e6 * (user_s + system_s) / count, peak_kib / 1_024


def main():
    count = int(sys.argv[1]) if len(sys.argv) > 1 else 1_000_000
    for name, write_export in (("Slack", write_slack), ("Mattermost", write_mattermost)):
        (small_us, small_mib), (large_us, large_mib) = measure(write_export, count // 10), measure(write_export, count)
        print(f"{name}, {count:,} messages: {large_us:.0f} µs of CPU each and {large_mib:.0f} MiB; relative to a tenth of the "
              f"messages: {large_us / small_us:.2f} times the CPU each and {large_mib / small_mib:.2f} times the memory", flush=True)
        assert large_mib <= 1.2 * small_mib, "the memory grows with the number of messages"


if __name__ == "__main__":
    main()
