#!/usr/bin/env python3
"""Runs every shell block of docs/operating.md unchanged, on the machines that the block's first comment names."""
import json
import re
import shutil
import unittest

from fixtures import PASSWORD, ROOT, ProgramTest, sending_in_background
from machines import Machine, Namespace, prepare_base_image

MANUAL = (ROOT / "docs/operating.md").read_text()
STEPS = dict(re.findall(r"^```sh\n# (.*?)\n(.*?)^```", MANUAL, re.MULTILINE | re.DOTALL))
DNS_RECORDS = re.findall(r"^chat\.example\.org\. \d+ IN A (\S+)", MANUAL, re.MULTILINE)
DOCTOR = "parley cluster doctor --data /var/lib/parley"
LAPTOP, PROXY = 50, 60


class Manual(ProgramTest):
    def step(self, comment: str, *machines: Machine, **variables: str) -> str:
        """Runs the manual's shell block that starts with `comment` on each machine, and returns the output."""
        print(f"{[machine.number for machine in machines]}: {comment}", flush=True)
        self.steps_run.add_node(comment)
        return "".join(machine.sh(STEPS[comment], **variables) for machine in machines)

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
            code = self.step("on the first machine, for each other one", self.nodes[1])
            self.step("on the other one, with that code in CODE", node, CODE=code.strip())

    def expect_all_vote(self) -> None:
        self.nodes[1].retry(f"{DOCTOR} && {DOCTOR} | grep 'at work: {len(self.nodes)} of {len(self.nodes)}'")

    def inbox(self) -> list[str]:
        return [json.loads(line)["body"] for line in self.laptop.sh("parley --json --timeout 60 inbox").splitlines()]

    def test_install_upgrade_replace_restore_and_proxy_as_the_manual_says(self) -> None:
        self.steps_run: set[str] = set()
        self.nodes: dict[int, Machine] = {}
        prepare_base_image(self.build_package(), ["caddy", "curl", "keepalived", "nginx"])
        self.switch = self.enterContext(Namespace("switch"))
        self.switch.ip("link add switch up type bridge")
        for number in range(1, 6):
            self.add_node(number)
        self.expect_all_vote()
        print(self.nodes[2].sh(f"{DOCTOR}; systemctl status parleyd; systemd-analyze security parleyd | tail -n 1"))
        self.laptop = self.boot(LAPTOP)
        shutil.copytree(self.nodes[1].root / "etc/parley/tls", self.folder / "tls")
        shutil.copy(self.folder / "tls/authority.crt", self.laptop.root / "root")
        link, = re.findall(r"^https://chat.example.org/#/invite/\w+", self.step("on any machine, to let only the invited in", self.nodes[2]), re.MULTILINE)
        register_command, = re.findall("^parley --servers.*", MANUAL, re.MULTILINE)
        self.laptop.sh(f"apt-get install -y ./parley_*.deb curl; echo {PASSWORD} | {register_command} --password-stdin", LINK=link)
        with sending_in_background(lambda body: self.laptop.sh(f"parley --timeout 60 send alice {body}; sleep 0.5")) as acknowledged:
            self.upgrade()
            self.nodes.pop(3).close()
            self.nodes[1].retry("journalctl -u parleyd -n 3 | grep 'connection to node 3 lost'")
            self.step("on any machine, when the third is gone", self.nodes[2])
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
        self.assertEqual(self.steps_run, set(STEPS))

    def upgrade(self) -> None:
        newer = self.build_package("-D", "CPACK_DEBIAN_PACKAGE_RELEASE=1")
        for node in self.nodes.values():
            before = node.sh("rm parley_*.deb; systemctl show -P MainPID parleyd")
            shutil.copy(newer, node.root / "root")
            self.step("on one machine after the other, with the new package", node)
            self.assertNotEqual(node.sh("systemctl show -P MainPID parleyd"), before)

    def back_up_and_restore(self) -> None:
        self.step("on any machine, while people chat", self.nodes[4])
        self.nodes[4].sh("sleep 1")  # The name of a backup holds the time in seconds, so the second one must be later.
        self.step("on any machine, while people chat", self.nodes[4])
        self.laptop.sh("parley send alice after the backup")
        _, backup = sorted(self.nodes[4].root.glob("var/backups/parley-*.backup"))
        shutil.copy(backup, self.nodes[1].root / "var/backups")
        self.step("on every machine, before a restore", *self.nodes.values())
        self.step("on the first machine, with the path of the backup in BACKUP", self.nodes[1], BACKUP=f"/var/backups/{backup.name}")
        self.step("on every machine, after a restore; all but the first have `join`, and none has `cluster`", *self.nodes.values())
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
        self.step("on the proxy, for nginx, which passes on the page but not gRPC", proxy)
        self.expect_failover("TERM", "STOP")
        self.point_name_at(self.laptop, "192.0.2.100")
        self.step("on every machine, where the name leads to the floating address 192.0.2.100", *self.nodes.values())
        self.expect_failover("TERM", "STOP")


if __name__ == "__main__":
    unittest.main()
