#!/usr/bin/env python3
"""Tests the command line of parley-lab, and the sub-commands that need no server."""
import json
import re
import shutil
import subprocess
import unittest
import urllib.request
from xml.etree import ElementTree

from lab_cluster import LAB, ROOT, TIMEOUT_S, LabTest, free_port

COMMANDS = ("page", "compare", "search", "replay", "check-raft", "serve", "client")
SPLIT_BRAIN = ROOT / "src/lab/counterexamples/split-brain.json"


class CommandLine(LabTest):
    def test_help_explains_every_command(self):
        overview = self.command(LAB, "--help")
        self.assertIn("for teaching", overview)
        for name in COMMANDS:
            self.assertRegex(overview, rf"\n  {name} +[A-Z]")
            self.assertIn(f"Usage: parley-lab {name}", self.command(LAB, name, "--help"))

    def test_a_bad_flag_is_named_and_nothing_is_created(self):
        one, two = (f"localhost:{free_port()}" for _ in range(2))
        serve = "serve --protocol bully --id 1"
        client = f"client --protocol bully --servers {one}"
        for line, error in {
            "comparee": "did you mean compare?",
            "compare --schedule 5": "did you mean --schedules?",
            "compare --schedules 0": "--schedules",
            "compare --schedules many": "--schedules",
            "compare --seed -1": "--seed",
            "compare --threads 100000": "--threads",
            "compare --protocol paxos": 'no protocol "paxos"; use one of bully, write-to-all, raft',
            "search": "--output is required",
            "search --output out --promise speed": 'no promise "speed"; use one of nothing-lost',
            "replay": "FILE is required",
            "page --port 70000": "--port",
            "check-raft --terms none": "--terms",
            "check-raft --terms -1": "from 1 to 8",
            "check-raft --terms 99": "from 1 to 8",
            "check-raft --preset huge": 'no preset "huge"',
            "client messages": "--protocol is required",
            "serve --id 1": "--protocol is required",
            "serve --protocol bully": "--id is required",
            f"serve --protocol bully --id 4 --servers {one}": "server 4 is not among the servers",
            f"{serve} --servers 1=localhost": "the port is missing",
            f"{serve} --servers 1={one},1={two}": "two servers have the id 1",
            f"{serve} --servers {one},{one}": "two servers have the address",
            f"{serve} --servers one={one}": "must be a number from 1 to 99",
            f"{serve} --servers 1=0.0.0.0:{free_port()}": "not the address of a machine",
            f"{serve} --servers ,": "the list is empty",
            f"{serve} --listen 127.0.0.1:1": "not an IP address",
            f"{serve} --join {one}": "--join needs --protocol write-to-all",
            f"{serve} --join {one} --servers {two}": "cannot be combined",
            f"{serve} --address {one} --servers {two}": "requires --join",
            f"{client} --user alice messages": "--user requires --password",
            f"{client} send bob": "send RECIPIENT TEXT",
            f"{client} messages now": "write the command as: messages",
            f"{client} dance": "use one of create-account, login",
        }.items():
            with self.subTest(line):
                self.assertIn(error, self.command(LAB, *line.split(), code=2))
        self.assertEqual(list(self.folder.iterdir()), [])


class Replay(LabTest):
    def test_describes_a_trace_under_its_own_protocol_and_under_another(self):
        (self.folder / "saved.json").write_bytes(SPLIT_BRAIN.read_text().replace("\n", "\r\n").encode("utf-8-sig"))
        printed = self.command(LAB, "replay", "saved.json", "--svg", "run.svg")
        self.assertRegex(
            printed, r"(?s)Split brain.*\n +2\. Alice.*Lunch at noon.*\nBroken promise: nothing-lost, which says"
        )
        self.assertEqual(ElementTree.parse(self.folder / "run.svg").getroot().tag, "{http://www.w3.org/2000/svg}svg")
        self.assertTrue(
            self.command(LAB, "replay", "saved.json", "--protocol", "raft").endswith("No promise was broken.\n")
        )

    def test_a_bad_file_is_named_with_the_cause(self):
        for text, error in {
            "": "empty",
            '{"protocol": "bully",\n "steps": [,]}': "line 2",
            '{"protocol": "paxos", "steps": []}': "paxos",
            '{"protocol": "bully"}': "steps",
            '{"protocol": "bully", "steps": [{"action": "crash", "server": 4}]}': "step 1",
            " " * 100_000 + "{}": "limit",
        }.items():
            with self.subTest(error):
                (self.folder / "bad.json").write_text(text)
                self.assertRegex(self.command(LAB, "replay", "bad.json", code=2), f"(?i)^parley-lab: bad.json.*{error}")
        self.assertIn("absent.json", self.command(LAB, "replay", "absent.json", code=2))
        self.assertIn("folder", self.command(LAB, "replay", ".", code=2))
        self.assertIn("absent/run.svg", self.command(LAB, "replay", SPLIT_BRAIN, "--svg", "absent/run.svg", code=2))
        (self.folder / "link.svg").symlink_to("bad.json")
        self.assertIn("not a regular file", self.command(LAB, "replay", SPLIT_BRAIN, "--svg", "link.svg", code=2))


class Experiments(LabTest):
    def test_compare_prints_a_table_or_json_and_can_check_the_promises(self):
        compare = (LAB, "compare", "--schedules", 30)
        self.assertRegex(self.command(*compare), "(?s)30 schedules.*bully.*write-to-all.*raft")
        self.assertEqual(
            json.loads(self.command(*compare, "--protocol", "raft", "--seed", 7, "--json", "--check"))["seed"], 7
        )
        self.assertIn("broke a promise", self.command(*compare, "--protocol", "write-to-all", "--check", code=1))

    def test_search_saves_a_trace_that_replays(self):
        printed = self.command(
            LAB,
            "search",
            "--protocol",
            "write-to-all",
            "--promise",
            "one-order",
            "--steps",
            2,
            "--schedules",
            30,
            "--output",
            "new/traces",
        )
        self.assertEqual(printed.partition(":")[0], "new/traces/write-to-all-one-order.json")
        self.assertIn("Broken promise", self.command(LAB, "replay", "new/traces/write-to-all-one-order.json"))

    def test_check_raft_reports_its_states_or_its_limit(self):
        self.assertRegex(
            self.command(LAB, "check-raft", "--terms", 1, "--commands", 1), r"(?s)terms=1 commands=1.*states"
        )
        self.assertRegex(
            self.command(LAB, "check-raft", "--terms", 2, "--max-states", 10, code=2),
            r"counts as 60 states, because .* raise --max-states",
        )

    def test_the_page_is_the_default_command(self):
        with subprocess.Popen([LAB], stdout=subprocess.PIPE, text=True, env={}) as page:
            try:
                url, port = re.search(r"(http://127\.0\.0\.1:(\d+)/)", page.stdout.readline()).groups()
                with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(
                    url, timeout=TIMEOUT_S
                ) as response:
                    self.assertIn(b"<html", response.read())
                self.assertIn("in use", self.command(LAB, "--port", port, "--no-browser", code=2))
            finally:
                page.terminate()
        self.assertEqual(page.returncode, 0)


class DevScript(LabTest):
    def test_runs_the_program_in_the_callers_folder(self):
        # Set up a minimal checkout with the `dev` script, the program and an empty Ninja target, so that the script has
        # nothing to build.
        clone = self.folder / "clone"
        shutil.copytree(ROOT / "scripts", clone / "scripts")
        shutil.copy(ROOT / "dev", clone)
        (clone / "build/release").mkdir(parents=True)
        (clone / "build/release/build.ninja").write_text("build parley-lab: phony\n")
        (clone / "build/release/parley-lab").symlink_to(LAB)
        self.assertEqual(json.loads(self.command(clone / "dev", "lab", "--schedules", 6, "--json"))["schedules"], 6)
        shutil.copy(SPLIT_BRAIN, self.folder)
        self.assertIn("Broken promise", self.command(clone / "dev", "lab", "replay", SPLIT_BRAIN.name))


if __name__ == "__main__":
    unittest.main()
