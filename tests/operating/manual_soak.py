#!/usr/bin/env python3
"""Runs every shell block in docs/operate unchanged, on the machines that the block's first comment names.

The exception is docs/operate/containers.md, whose commands containers_soak.py runs.
"""
import json
import re
import shutil
import subprocess
import unittest
from collections.abc import Iterable
from pathlib import Path

from fixtures import PASSWORD, ROOT, ProgramTest, sending_in_background
from machines import Machine, Namespace, prepare_base_image
from manual import PAGES, shell_blocks

DNS_RECORDS = re.findall(r"^chat\.example\.org\. \d+ IN A (\S+)", PAGES["one-address"], re.MULTILINE)
DOCTOR = "parley cluster doctor --data /var/lib/parley"
INVITATION_LINK = re.compile(r"^https://chat.example.org/#/invite/\w+", re.MULTILINE)
# The machines have no terminal, so this shell function answers the password prompt of `parley`.
TYPE_PASSWORD = f'parley() {{ echo {PASSWORD} | command parley --password-stdin "$@"; }}\n'
LAPTOP, PROXY = 50, 60


class Manual(ProgramTest):
    def load_steps(self, pages: Iterable[str]) -> None:
        """Reads the shell blocks of these pages. The test must run every one of them."""
        self.steps = shell_blocks(pages)
        self.steps_run: set[str] = set()

    def prepare_machines(self, package: Path) -> None:
        prepare_base_image(package, ["caddy", "curl", "keepalived", "nginx"])
        self.switch = self.enterContext(Namespace("switch"))
        self.switch.ip("link add switch up type bridge")

    def step(self, comment: str, *machines: Machine, prelude: str = "", **variables: str) -> str:
        """Runs the manual's shell block that starts with `comment` on each machine, and returns the output."""
        print(f"{[machine.number for machine in machines]}: {comment}", flush=True)
        self.steps_run.add(comment)
        return "".join(machine.sh(prelude + self.steps[comment], **variables) for machine in machines)

    def step_on_host(self, comment: str) -> None:
        """Runs a shell block in the top folder of this source tree."""
        self.steps_run.add(comment)
        subprocess.run(["sh", "-ec", self.steps[comment]], cwd=ROOT, check=True)

    def boot(self, number: int) -> Machine:
        machine = self.enterContext(Machine(number))
        machine.boot(self.switch, self.folder / str(number))
        self.point_name_at(machine, *DNS_RECORDS)
        return machine

    def point_name_at(self, machine: Machine, *addresses: str) -> None:
        """Makes chat.example.org resolve to these addresses on the machine."""
        (machine.root / "etc/hosts").write_text("127.0.0.1 localhost\n" + "".join(f"{each} chat.example.org\n" for each in addresses))

    def add_node(self, number: int) -> None:
        node = self.nodes[number] = self.boot(number)
        self.step("on every machine", node)
        if number == 1:
            self.step("on the first machine", node)
        else:
            code = self.step("on the first machine, once for each other machine", self.nodes[1])
            self.step("on the other machine, with the join token in CODE", node, CODE=code.strip())

    def expect_all_vote(self) -> None:
        self.nodes[1].retry(f"{DOCTOR} && {DOCTOR} | grep 'working voters: {len(self.nodes)} of {len(self.nodes)}'")

    def inbox(self) -> list[str]:
        return [json.loads(line)["body"] for line in self.laptop.sh("parley --json --timeout 60 inbox").splitlines()]

    def test_one_server_from_source_code_to_the_first_message(self) -> None:
        self.load_steps(["one-server"])
        self.step_on_host("in the top folder of Parley's source code")
        package, = ROOT.glob("build/package/parley_*.deb")
        self.prepare_machines(package)
        for number, start in enumerate(["on the server, to start it now and at every boot", "on a server without systemd"], 1):
            server = self.boot(number)
            self.step("on the server, in the folder with the package", server)
            self.step("on the server, to configure it", server)
            self.step(start, server)
            link, = INVITATION_LINK.findall(self.step("on the server, to require invitations", server))
            self.assertIn("alice -> alice: Hello, world",
                          self.step("on the server, with the invitation link in LINK", server, prelude=TYPE_PASSWORD, LINK=link))
            findings = re.findall(r"^(warning|wrong) +(\w+)", self.step("on the server, to check it", server), re.MULTILINE)
            # The disk's speed and free space depend on the machine that runs the test.
            self.assertEqual([each for each in findings if each[1] != "disk"], [("warning", "majority")])
        self.assertEqual(self.steps_run, set(self.steps))

    def test_install_upgrade_replace_restore_and_proxy_as_the_manual_says(self) -> None:
        self.load_steps(PAGES.keys() - {"one-server", "containers"})
        self.nodes: dict[int, Machine] = {}
        self.prepare_machines(self.build_package())
        for number in range(1, 6):
            self.add_node(number)
        self.expect_all_vote()
        print(self.step("on any machine, to check the cluster", self.nodes[2]))
        print(self.nodes[2].sh("systemctl status parleyd; systemd-analyze security parleyd | tail -n 1"))
        self.laptop = self.boot(LAPTOP)
        shutil.copytree(self.nodes[1].root / "etc/parley/tls", self.folder / "tls")
        shutil.copy(self.folder / "tls/authority.crt", self.laptop.root / "root")
        link, = INVITATION_LINK.findall(self.step("on any machine, to require invitations", self.nodes[2]))
        self.laptop.sh("apt-get install -y ./parley_*.deb curl")
        self.step("on a user's computer, with an invitation link in LINK", self.laptop, prelude=TYPE_PASSWORD, LINK=link)
        with sending_in_background(lambda body: self.laptop.sh(f"parley --timeout 60 send alice {body}; sleep 0.5")) as acknowledged:
            self.upgrade()
            self.nodes.pop(3).close()
            self.nodes[1].retry("journalctl -u parleyd -n 3 | grep 'connection to node 3 lost'")
            self.step("on any machine, when machine 3 is gone for good", self.nodes[2])
            self.add_node(3)
            self.add_node(6)
            self.expect_all_vote()
        self.assertEqual(self.inbox(), acknowledged)
        self.back_up_and_restore()
        self.assertEqual(self.inbox(), acknowledged)
        print(f"{len(acknowledged)} messages, each once and in order")
        self.nodes[1].sh("parley cluster remove 6 --data /var/lib/parley")
        self.assertIn("/var/lib/parley is kept", self.nodes.pop(6).sh("apt-get purge -y parley"))
        self.check_single_address_setups()
        self.assertEqual(self.steps_run, set(self.steps))

    def upgrade(self) -> None:
        newer = self.build_package("-D", "CPACK_DEBIAN_PACKAGE_RELEASE=1")
        for node in self.nodes.values():
            before = node.sh("rm parley_*.deb; systemctl show -P MainPID parleyd")
            shutil.copy(newer, node.root / "root")
            self.step("on one machine after the other, with the new package", node)
            self.assertNotEqual(node.sh("systemctl show -P MainPID parleyd"), before)

    def back_up_and_restore(self) -> None:
        self.step("on any machine, while users chat", self.nodes[4])
        self.nodes[4].sh("sleep 1")  # The name of a backup holds the time in seconds, so the second one must be later.
        self.step("on any machine, while users chat", self.nodes[4])
        self.laptop.sh("parley send alice after the backup")
        _, backup = sorted(self.nodes[4].root.glob("var/backups/parley-*.backup"))
        shutil.copy(backup, self.nodes[1].root / "var/backups")
        self.step("on every machine, before a restore", *self.nodes.values())
        self.step("on the first machine, with the path of the backup in BACKUP", self.nodes[1], BACKUP=f"/var/backups/{backup.name}")
        self.step("on every machine, after a restore", *self.nodes.values())
        self.expect_all_vote()

    def expect_failover(self, *signals: str) -> None:
        """For each signal, sends it to the node that served the last call, and waits until ten calls in a row succeed."""
        get_status = ("curl -fsS --max-time 3 --cacert authority.crt -H 'Origin: https://chat.example.org' --json {} --oauth2-bearer "
                      "$(grep ^token .config/parley/default.toml | cut -d\\' -f2) https://chat.example.org/parley.v1.ClusterService/GetStatus")
        for signal in signals:
            node = self.nodes[json.loads(self.laptop.retry(get_status))["nodeId"]]
            node.sh(f"systemctl kill -s {signal} parleyd")
            self.laptop.retry(" && ".join([get_status] * 10))
            node.sh("systemctl restart parleyd")
            self.expect_all_vote()

    def check_single_address_setups(self) -> None:
        self.expect_failover("TERM")
        proxy = self.boot(PROXY)
        (proxy.root / "etc/ssl").mkdir(exist_ok=True)
        for file in (*self.issue_certificate("chat", "tls", "chat", hosts="DNS:chat.example.org"), self.folder / "tls/authority.crt"):
            shutil.copy(file, proxy.root / "etc/ssl")
        self.point_name_at(self.laptop, f"192.0.2.{PROXY}")
        self.step("on the proxy, for Caddy", proxy)
        self.expect_failover("TERM", "STOP")
        self.assertTrue(self.inbox())
        proxy.sh("systemctl stop caddy")
        self.step("on the proxy, for nginx", proxy)
        self.expect_failover("TERM", "STOP")
        self.point_name_at(self.laptop, "192.0.2.100")
        self.step("on every machine, to share the floating address 192.0.2.100", *self.nodes.values())
        self.expect_failover("TERM", "STOP")


if __name__ == "__main__":
    unittest.main()
