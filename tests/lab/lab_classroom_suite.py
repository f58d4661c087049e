#!/usr/bin/env python3
"""Checks that the commands of docs/lab/classroom.md print what the page shows, and tests servers on several machines.

Every machine is a new network namespace, so the page's addresses and the default ports work unchanged.
"""
import re
import unittest

from lab_cluster import LAB, PATIENT, wait_until

import tutorial_suite  # lab_cluster has added its folder to the path.
from tutorial_suite import Step

# Matches the line that a server logs once it has started and caught up, if the server runs the protocol "bully" or
# "write-to-all" (see docs/lab/designs.md).
HAS_CAUGHT_UP = "becomes the leader|follows server|keeps its own data|replaces its data"


class Classroom(tutorial_suite.FailoverDemo):
    """Inherits connect_machines(), which sets up three machines on one network, from the test of the failover demo."""

    def setUp(self):
        super().setUp()
        self.shells = {}

    def open_shell(self, name):
        shell = self.shells[name] = super().open_shell(name)
        # Put a wrapper on the PATH that runs parley-lab with a long call timeout. On a busy machine the default timeout
        # could expire, and the output would then differ from docs/lab/classroom.md.
        wrapper = self.folder / name / "bin/parley-lab"
        wrapper.parent.mkdir()
        wrapper.write_text(f'#!/bin/bash\nexec "{LAB}" "$1" {" ".join(PATIENT)} "${{@:2}}"\n')
        wrapper.chmod(0o755)
        shell.run('PATH="$HOME/bin:$PATH"')
        return shell

    def run_step(self, shell, step):
        log = re.search(r"serve .*>(\S+) &", step.command, re.DOTALL)
        if log:
            shell.run(f"rm -f {log[1]}")
        if step.command.startswith("grep"):  # Retry, because a server logs an event with a short delay.
            wait_until(lambda: tutorial_suite.is_as_documented(step, shell.run(f"{step.command} || true")), step.output)
        else:
            super().run_step(shell, step)
        if log:
            wait_until(
                lambda: re.search(HAS_CAUGHT_UP, shell.run(f"touch {log[1]}; cat {log[1]}")),
                f"{step.command} has started",
            )
        for pid in re.findall(r"\$\w+", step.command) if step.command.startswith("kill") else []:
            shell.run(f"wait {pid} || true")

    def test_commands_do_what_the_page_shows(self):
        machines = self.connect_machines()
        places = {f"on machine {number}": [machine] for number, machine in machines.items()}
        places |= {"on every machine": list(machines.values()), "": [self.open_shell("laptop")]}
        steps = list(tutorial_suite.read_steps("docs/lab/classroom.md"))
        self.assertGreater(len(steps), 20)
        for step in steps:
            for machine in places[step.place]:
                self.run_step(machine, step)

    def test_a_server_on_another_machine_joins_only_with_an_address_that_it_listens_on(self):
        machines = self.connect_machines()
        serve = "parley-lab serve --protocol write-to-all"
        self.run_step(machines[1], Step("", f"{serve} --id 1 --servers 192.0.2.1:7601 --listen 0.0.0.0 >1.log &", ""))
        join = f"{serve} --id 2 --join 192.0.2.1:7601"
        self.assertIn("with --address", machines[2].run(f"! {join}"))
        self.assertIn("add --listen 0.0.0.0", machines[2].run(f"! {join} --address 192.0.2.2:7601"))
        self.run_step(machines[2], Step("", f"{join} --address 192.0.2.2:7601 --listen 0.0.0.0 >2.log &", ""))
        client = "parley-lab client --protocol write-to-all --servers"
        machines[3].run(f"{client} 1=192.0.2.1:7601 create-account erin secret")
        wait_until(
            lambda: machines[3].run(f"{client} 2=192.0.2.2:7601 accounts") == "erin\n", "server 2 has the account"
        )

    def test_a_partition_makes_two_leaders_until_it_heals(self):
        machines = self.connect_machines()
        # These servers bypass the wrapper from open_shell(), which lengthens the call timeout. A server detects a
        # partition only when a call times out, so this test needs the short default timeout.
        for machine in machines.values():
            machine.run(
                f"'{LAB}' serve --protocol bully --id $N --listen 0.0.0.0 "
                "--servers 192.0.2.1:7601,192.0.2.2:7601,192.0.2.3:7601 >server.log &"
            )

        def wait_for_role(server, role):
            last_role = "grep -s -e 'the leader' -e follows server.log | tail -n 1"
            wait_until(lambda: role in machines[server].run(last_role), f"the last role of server {server} is: {role}")

        wait_for_role(1, "follows server 3")
        self.shells["switch"].run("ip link set port1 nomaster")
        wait_for_role(1, "the leader")
        wait_for_role(3, "the leader")
        self.shells["switch"].run("ip link set port1 master br0")
        wait_for_role(1, "follows server 3")


if __name__ == "__main__":
    unittest.main()
