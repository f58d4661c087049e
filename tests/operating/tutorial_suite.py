#!/usr/bin/env python3
"""Runs the commands of docs/tutorial.md and docs/failover-demo.md, and compares their output with the pages.

Every machine is a new network namespace, so the pages' addresses and ports work unchanged.
"""
import os
import re
import select
import shutil
import signal
import subprocess
import unittest
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from fixtures import BUILD, ROOT, TIMEOUT_S, ProgramTest, needs_root, wait_until

NEW_NETWORK = ["unshare", "--net"]


@dataclass
class Step:
    place: str  # The comment in the first line of the block, such as "on machine 1". May be empty.
    command: str
    output: str  # The output that the page shows.


def read_steps(page: str) -> Iterator[Step]:
    """Yields the commands of all code blocks. A command starts with "$ ", and a trailing backslash continues it."""
    for place, block in re.findall(r"^```\n(?:# (.*)\n)?((?:.*\n)*?)```$", (ROOT / page).read_text(), re.MULTILINE):
        assert block.startswith("$ "), f"{page} has a block that does not start with a command:\n{block}"
        for command, output in re.findall(r"^\$ ((?:.*\\\n)*.*)\n((?:(?!\$ ).*\n)*)", block, re.MULTILINE):
            yield Step(place, command, output)


def normalized_lines(text: str) -> list[str]:
    """Removes what differs between runs: numbers other than exit codes, alignment, and the client's retry notices."""
    lines = [" ".join(line.split()) for line in text.splitlines() if line.strip() and "retrying" not in line]
    return [line if line.startswith("exit code") else re.sub(r"\d+", "0", line) for line in lines]


def is_as_documented(step: Step, printed: str) -> bool:
    """Returns whether `printed` matches the output that the page shows.

    A "…" within a line matches any text of that line. At the end of a line, it may also match further lines.
    """
    documented, actual = normalized_lines(step.output), normalized_lines(printed)
    if step.command.endswith("cluster status"):  # Ignore the order of the rows, because any node may be the leader.
        documented, actual = sorted(documented), sorted(actual)
    pattern = "".join(
        re.escape(line).replace("…", ".*") + "\n" + (r"(?:.*\n)*" if line.endswith("…") else "") for line in documented
    )
    return re.fullmatch(pattern, "".join(f"{line}\n" for line in actual)) is not None


class Shell:
    """A bash process that runs one command at a time. When it exits, it kills the processes that it started."""

    END = b"end of the command, with exit code "

    def __init__(self, prefix: list[str], home: Path) -> None:
        home.mkdir(exist_ok=True)
        environment = {"HOME": str(home), "PATH": f"{BUILD}:{os.environ['PATH']}:/usr/sbin", "LANG": "C.UTF-8"}
        self.process = subprocess.Popen(
            [*prefix, "bash"],
            cwd=home,
            env=environment,
            start_new_session=True,
            bufsize=0,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
        )
        # `kill 0` signals the shell's whole process group, so the trap kills all processes that the shell started.
        self.run("trap 'kill -KILL 0' EXIT; shopt -s expand_aliases; ip link set lo up")

    def close(self) -> None:
        with self.process:
            os.killpg(self.process.pid, signal.SIGKILL)

    def run(self, command: str) -> str:
        """Runs the command, checks that it succeeds, and returns its stdout and stderr."""
        assert self.process.stdin and self.process.stdout
        self.process.stdin.write(b"{ %s\n} </dev/null 2>&1; echo %s$?\n" % (command.encode(), self.END))
        received = b""
        while not (self.END in received and received.endswith(b"\n")):
            assert select.select([self.process.stdout], [], [], TIMEOUT_S)[
                0
            ], f"{command}\nhangs after printing: {received!r}"
            data = self.process.stdout.read(65_536)
            assert data, f"{command}\nended the shell after printing: {received!r}"
            received += data
        output, _, code = received.partition(self.END)
        assert int(code) == 0, f"{command}\nexited with code {int(code)}:\n{output.decode()}"
        # Drop the shell's own notice about a background process that was killed.
        return re.sub(r"^bash: line \d+: +\d+ Killed .*\n", "", output.decode(), flags=re.MULTILINE)


class PageTest(ProgramTest):
    def open_shell(self, name: str) -> Shell:
        shell = Shell(NEW_NETWORK, self.folder / name)
        self.addCleanup(shell.close)
        return shell

    def run_step(self, shell: Shell, step: Step) -> None:
        # On a busy machine, an unexpected election can change the output of the two commands below. They are safe to
        # repeat, so retry them until their output is as documented.
        if step.command.endswith("cluster status") or "cluster transfer" in step.command:
            wait_until(
                lambda: is_as_documented(step, shell.run(step.command)), f"{step.command} prints:\n{step.output}"
            )
            return
        printed = shell.run(step.command)
        self.assertTrue(
            is_as_documented(step, printed), f"{step.command}\nthe page shows:\n{step.output}but it printed:\n{printed}"
        )


@needs_root
class Tutorial(PageTest):
    """`shell` is the tutorial's second terminal. The first terminal is a background job of that shell."""

    def setUp(self) -> None:
        super().setUp()
        self.shell = self.open_shell("clone")
        self.clone = self.folder / "clone"
        self.first_terminal = self.folder / "first terminal"
        # Create a minimal clone that links to the programs that are already built, so that `./dev run` has nothing to
        # compile.
        shutil.copy(ROOT / "dev", self.clone)
        shutil.copytree(ROOT / "scripts", self.clone / "scripts")
        (self.clone / "build/release").mkdir(parents=True)
        (self.clone / "build/release/build.ninja").write_text("build parley: phony\nbuild parleyd: phony\n")
        for program in ("parley", "parleyd"):
            (self.clone / "build/release" / program).symlink_to(BUILD / program)

    def start_cluster(self, step: Step) -> None:
        if self.first_terminal.exists():
            self.shell.run("kill -INT $!; wait $!; [[ $? == 130 ]]")  # Stop the cluster, as Ctrl-C does.
        self.first_terminal.write_text("")
        # A shell without a terminal makes its background jobs ignore SIGINT, which `env` undoes.
        self.shell.run(f"env --default-signal=INT {step.command} >'{self.first_terminal}' 2>&1 &")
        wait_until(
            lambda: re.search("^(Ctrl-C stops|dev: )", self.first_terminal.read_text(), re.MULTILINE),
            "./dev run has started",
        )
        printed = self.first_terminal.read_text()
        self.assertTrue(
            is_as_documented(step, printed), f"the page shows:\n{step.output}but ./dev run printed:\n{printed}"
        )
        for alias in re.findall(r"^ +(alias .*)$", printed, re.MULTILINE):
            self.shell.run(alias)

    def leader_pid(self) -> str:
        leader = wait_until(
            lambda: re.findall(r"^ +(\d) +leader ", self.shell.run("alice cluster status"), re.MULTILINE), "a leader"
        )[0]
        return str(re.findall(rf"^node {leader} .* process (\d+)$", self.first_terminal.read_text(), re.MULTILINE)[0])

    def test_commands_do_what_the_page_shows(self) -> None:
        steps = list(read_steps("docs/tutorial.md"))
        self.assertIn("kill -9 LEADER_PID", [step.command for step in steps])
        for step in steps:
            if step.command == "./dev run":
                self.start_cluster(step)
                continue
            if "LEADER_PID" in step.command:
                step.command = step.command.replace("LEADER_PID", self.leader_pid())
            self.run_step(self.shell, step)


@needs_root
class FailoverDemo(PageTest):
    def connect_machines(self) -> dict[int, Shell]:
        switch = self.open_shell("switch")
        switch.run("ip link add br0 type bridge && ip link set br0 up")
        machines = {number: self.open_shell(f"machine {number}") for number in (1, 2, 3)}
        for number, machine in machines.items():
            switch.run(
                f"ip link add port{number} type veth peer name eth0 netns {machine.process.pid} && "
                f"ip link set port{number} master br0 up"
            )
            machine.run(f"N={number} && ip address add 192.0.2.$N/24 dev eth0 && ip link set eth0 up")
        return machines

    def test_commands_do_what_the_page_shows(self) -> None:
        machines = self.connect_machines()
        places = {f"on machine {number}": [machine] for number, machine in machines.items()}
        places["on every machine"] = list(machines.values())
        steps = list(read_steps("docs/failover-demo.md"))
        self.assertIn("kill -9 $!", [step.command for step in steps])
        for step in steps:
            for machine in places[step.place]:
                self.run_step(machine, step)


if __name__ == "__main__":
    unittest.main()
