"""Generates large exports, and imports one while processes are killed."""
import json
import random
import subprocess
from collections import defaultdict
from datetime import date, timedelta

from fixtures import BUILD, ProgramTest, register, retry_while_unavailable, wait_until

ROOMS = [f"room-{number}" for number in range(50)]
USERS = [f"user-{number}" for number in range(200)]
MESSAGES_PER_DAY_FILE = 50  # A real Slack export consists of many small files, one for each channel and day.


def generated_messages(room, count):
    """Returns one room's messages in an export of `count` messages, not sorted by time. Each message is a tuple of the
    time in seconds, the author and 200 bytes of text.
    """
    rng = random.Random(room)
    return [
        (second, rng.choice(USERS), rng.randbytes(86).hex(" ", 3))
        for second in rng.sample(range(1_600_000_000, 1_700_000_000), count // len(ROOMS))
    ]


def write_slack(folder, count):
    folder.mkdir()
    (folder / "users.json").write_text(json.dumps([{"id": user, "name": user} for user in USERS]))
    (folder / "channels.json").write_text(json.dumps([{"id": room, "name": room, "members": USERS} for room in ROOMS]))
    for room in ROOMS:
        (folder / room).mkdir()
        messages = [
            {"user": user, "ts": f"{second}.000100", "text": text}
            for second, user, text in generated_messages(room, count)
        ]
        for day, start in enumerate(range(0, len(messages), MESSAGES_PER_DAY_FILE)):
            name = f"{date(2020, 1, 1) + timedelta(day)}.json"
            (folder / room / name).write_text(json.dumps(messages[start : start + MESSAGES_PER_DAY_FILE]))
    return folder


def write_mattermost(folder, count):
    folder.mkdir()
    with (folder / "import.jsonl").open("w") as file:

        def write(kind, content):
            print(json.dumps({"type": kind, kind: content}), file=file)

        write("version", 1)
        for room in ROOMS:
            write("channel", {"team": "team", "name": room, "type": "O"})
        for user in USERS:
            write(
                "user", {"username": user, "teams": [{"name": "team", "channels": [{"name": room} for room in ROOMS]}]}
            )
        for room in ROOMS:
            for second, user, text in generated_messages(room, count):
                write(
                    "post",
                    {"team": "team", "channel": room, "user": user, "create_at": second * 1_000, "message": text},
                )
    return folder


class ImportWithKills(ProgramTest):
    def import_with_kills(self, count, rounds):
        """Imports `count` messages into three nodes. Each round kills the leader, which the importer must survive, and
        then the importer. Checks that every room ends up with exactly its messages, in order.
        """
        export = write_slack(self.folder / "slack", count)
        cluster = self.cluster(3)
        cluster.start()
        token = register(cluster, USERS[0])
        step = count // (2 * rounds + 2)

        def start_importer(node):
            process = subprocess.Popen(
                [BUILD / "parley", "import", export, "--link", USERS[0], "--data", cluster.data_folder(node)],
                stdout=subprocess.DEVNULL,
            )
            self.addCleanup(process.wait)
            self.addCleanup(process.kill)
            return process

        def applied(node):
            return int(
                retry_while_unavailable(lambda: cluster.call("ClusterService/GetStatus", token, node))["appliedIndex"]
            )

        def wait_for_progress(node, importer):
            goal = applied(node) + step
            wait_until(lambda: applied(node) >= goal or importer.poll() is not None, "the import goes on", 600)
            self.assertIsNone(importer.poll(), "the importer ended before all kills")

        for number in range(rounds):
            leader = wait_until(cluster.leader, "a leader")
            follower = leader % 3 + 1
            # In every second round, the importer's own node is the one that dies.
            is_at_leader = number % 2 == 1
            importer = start_importer(leader if is_at_leader else follower)
            wait_for_progress(follower, importer)
            cluster.kill_node(leader)
            cluster.launch(leader)
            wait_for_progress(follower, importer)
            importer.kill()
            wait_until(lambda: cluster.is_ready(leader), "the killed node is back")
        self.assertEqual(start_importer(1).wait(1_200), 0)

        def run_cluster_command(*arguments):
            # With a million messages, these commands take longer than the default timeouts allow.
            return subprocess.run(
                [BUILD / "parley", "--timeout", "60", "cluster", *arguments, "--data", cluster.data_folder(1)],
                stdout=subprocess.PIPE,
                text=True,
                check=True,
                timeout=600,
            ).stdout

        self.assertEqual(run_cluster_command("verify").count("identical"), 3)
        run_cluster_command("export", self.folder / "out", "--require-majority")
        names, stored = {}, defaultdict(list)
        for kind in ("people", "conversations", "messages"):
            with (self.folder / f"out/{kind}.jsonl").open() as file:
                for record in map(json.loads, file):
                    if kind == "messages":
                        stored[names[record["conversationId"]]].append((names[record["authorId"]], record["text"]))
                    else:
                        names[record["id"]] = record["name"]
        self.assertCountEqual(names.values(), USERS + ROOMS)
        for room in ROOMS:
            self.assertTrue(stored[room] == [message[1:] for message in sorted(generated_messages(room, count))], room)
