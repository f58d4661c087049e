#!/usr/bin/python3
"""Builds the bots in examples/ as their READMEs say, and tests them across a killed node and their own restart."""
import json
import re
import shutil
import subprocess
import sys
import unittest
from collections import Counter
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "operating"))
from fixtures import ROOT, wait_until  # noqa: E402
from integration_fixture import IntegrationTest  # noqa: E402

LANGUAGES = ("python", "typescript")


class ExampleBot:
    """One example, in a copy of its folder. `environment` must contain the bot's token."""

    def __init__(self, folder: Path, environment: dict[str, str]) -> None:
        self.folder = folder
        self.environment = environment
        self.name = f"{folder.name}-bot"
        self.position_file = folder / "position"
        self.log_file = folder / "log"
        self.build_script, run_script = re.findall(
            r"^```sh\n(.*?)^```", (folder / "README.md").read_text(), re.MULTILINE | re.DOTALL
        )
        # The README's last command starts the bot. The test replaces its URLs.
        self.command = [word for word in run_script.splitlines()[-1].split() if "://" not in word]
        self.process: subprocess.Popen[bytes] | None = None

    def start(self, urls: list[str]) -> None:
        with self.log_file.open("ab") as log:
            self.process = subprocess.Popen(
                [*self.command, *urls], cwd=self.folder, env=self.environment, stdout=log, stderr=log
            )

    def kill(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()

    def position(self) -> int:
        """Returns the position that the running bot has saved, or 0."""
        assert self.process and self.process.poll() is None, self.log_file.read_text()
        return int(self.position_file.read_text().split()[1]) if self.position_file.exists() else 0


class ExampleBots(IntegrationTest):
    def build_bot(self, language: str) -> ExampleBot:
        folder = self.folder / "examples" / language
        shutil.copytree(ROOT / "examples" / language, folder, ignore=shutil.ignore_patterns("node_modules", "position"))
        (folder / "node_modules").symlink_to(ROOT / "web/node_modules")  # Stands in for `npm install`.
        bot = self.write("IntegrationService/CreateBot", self.ann, name=language)["bot"]["id"]
        for room in self.rooms:
            self.write("IntegrationService/SetBotRoom", self.ann, botId=bot, roomId=room)
        token = self.call("IntegrationService/CreateBotToken", self.ann, botId=bot)["token"]
        example = ExampleBot(folder, self.client_environment() | {"PARLEY_TOKEN": token})
        # npm_config_update_notifier=false keeps npm from asking its registry for a newer version of itself.
        self.run_client(
            "env", f"--chdir={folder}", "npm_config_update_notifier=false", "sh", "-ec", example.build_script
        )
        self.addCleanup(example.kill)
        return example

    def ping(self, count: int) -> list[int]:
        return [self.send(self.ann, "ping", roomId=self.rooms[0]) for _ in range(count)]

    def answered(self, bot: ExampleBot, **conversation: object) -> Counter[int]:
        """Counts the bot's answers to each message."""
        return Counter(
            int(message["details"]["replyTo"]["messageId"])
            for message in self.messages(**conversation)
            if (message["sender"], message["body"]) == (bot.name, "pong")
        )

    def test_each_ping_is_answered_once_across_a_killed_node_and_a_restart(self) -> None:
        self.start_chat(3)
        self.rooms = [self.create_room("ops"), self.create_room("old")]
        (self.folder / "proto").symlink_to(ROOT / "proto")
        bots = [self.build_bot(language) for language in LANGUAGES]
        leader = wait_until(self.nodes.leader, "all nodes follow one leader")
        urls = [
            f"https://127.0.0.1:{self.nodes.client[node]}"
            for node in sorted(self.nodes.ids, key=lambda node: node != leader)
        ]
        for bot in bots:
            bot.start(urls)
        wait_until(lambda: all(bot.position() for bot in bots), "the bots watch the leader")
        first_positions = [bot.position_file.read_text() for bot in bots]

        pings = self.ping(5)
        self.nodes.kill_node(leader)
        pings += self.ping(5)
        wait_until(lambda: all(bot.position() >= pings[-1] for bot in bots), "the bots continue at another node")

        # Restore each bot's first saved position, so that the bot handles the same pings again. The same would happen
        # if a bot crashed just before saving its position.
        for bot, position in zip(bots, first_positions):
            bot.kill()
            bot.position_file.write_text(position)
        self.send(self.ann, "ping", roomId=self.rooms[1])
        self.write("RoomService/UpdateRoom", self.ann, roomId=self.rooms[1], archived=True)
        self.send(self.ann, "no ping", roomId=self.rooms[0])
        direct_pings = [self.send(self.ann, " Ping ", recipient=bot.name) for bot in bots]
        pings += self.ping(2)
        for bot in bots:
            bot.start(urls)
        wait_until(lambda: all(bot.position() >= pings[-1] for bot in bots), "the bots catch up")
        for bot, direct_ping in zip(bots, direct_pings):
            self.assertEqual(self.answered(bot, conversationId=self.rooms[0]), Counter(pings), bot.name)
            self.assertEqual(self.answered(bot, peer=bot.name), Counter([direct_ping]), bot.name)
            self.assertEqual(
                bot.log_file.read_text().count("cannot answer"), 1, "only the ping in the archived room has no answer"
            )

    def test_typescript_example_asks_for_the_packages_that_it_is_tested_with(self) -> None:
        example, tested = (
            {**package["dependencies"], **package["devDependencies"]}
            for package in (
                json.loads((ROOT / folder / "package.json").read_text()) for folder in ("examples/typescript", "web")
            )
        )
        # The web app installs the compiler under an alias, for the reason given in docs/web.md.
        tested["typescript"] = tested["@typescript/native"].removeprefix("npm:typescript@")
        self.assertEqual(example, {name: tested[name] for name in example})


if __name__ == "__main__":
    unittest.main()
