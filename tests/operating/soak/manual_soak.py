#!/usr/bin/env python3
"""Runs every shell block in docs/operate unchanged, on the machines that the block's first comment names.

The exception is docs/operate/containers.md, whose commands containers_soak.py runs.
"""
import json
import re
import shutil
import unittest

from fixtures import ROOT, sending_in_background
from machines import Machine
from manual import PAGES
from manual_fixture import DOCTOR, INVITATION_LINK, LAPTOP, PROXY, TYPE_PASSWORD, ManualTest

# The pages whose commands run on a cluster that was set up by hand, and that uses only its private CA.
BY_HAND_PAGES = {"by-hand", "certificates", "one-address", "reverse-proxy"}


class OneServer(ManualTest):
    def test_from_source_code_to_the_first_message(self) -> None:
        self.load_steps(["one-server"])
        self.step_on_host("in the top folder of Parley's source code")
        (package,) = ROOT.glob("build/package/parley_*.deb")
        self.command("lintian", "--fail-on", "error", package)
        self.prepare_machines(package)
        self.start_acme_server()
        self.check_public_server(self.boot(1))
        self.check_server_without_systemd(self.boot(2))
        self.assertEqual(self.steps_run, set(self.steps))

    def check_public_server(self, server: Machine) -> None:
        output = self.step("on the server, in the folder with the package", server)
        self.assertIn("Issued through ACME", output)
        (link,) = INVITATION_LINK.findall(output)
        self.assertIn(
            "ERR_CERT_AUTHORITY_INVALID", self.open_in_chromium(self.acme, link, "192.0.2.1", trusts_pebble=False)
        )
        self.assertIn('type="password"', self.open_in_chromium(self.acme, link, "192.0.2.1"))
        self.assertEqual(
            self.acme.sh("curl -s -w '%{redirect_url}' -o /dev/null http://chat.example.org/"),
            "https://chat.example.org/",
        )
        self.assertEqual(server.sh("systemctl is-enabled parleyd"), "enabled\n")
        self.assertIn("the settings are unchanged", server.sh("parley setup --domain chat.example.org"))
        self.chat_and_check(server, link)
        # The systemd unit must let the node write to a folder that the operator chooses later.
        server.sh("parley setup --backup-to '/srv/my backups' --encrypt-backups && parley cluster backups now")
        self.assertTrue(list((server.root / "srv/my backups").iterdir()))

    def check_server_without_systemd(self, server: Machine) -> None:
        # Programs detect systemd by this folder, which a plain container lacks.
        server.sh("mv /run/systemd/system /run/systemd/hidden")
        output = self.step("on a server without a public name, in the folder with the package", server)
        self.assertIn("Without systemd", output)
        self.assertEqual(server.sh("stat -c %U /proc/$(grep -lx parleyd /proc/*/comm | cut -d/ -f3)"), "parley\n")
        self.chat_and_check(server, *INVITATION_LINK.findall(output))

    def chat_and_check(self, server: Machine, link: str) -> None:
        self.assertIn(
            "alice -> alice: Hello, world",
            self.step("on the server, with the admin's link in LINK", server, prelude=TYPE_PASSWORD, LINK=link),
        )
        server.retry(f"{DOCTOR} | grep '^ok *backups'")
        findings = re.findall(r"^(warning|wrong) +(\w+)", self.step("on the server, to check it", server), re.MULTILINE)
        # Ignore findings about the disk, because its speed and free space depend on the machine that runs the test.
        self.assertEqual(
            [finding for finding in findings if finding[1] != "disk"], [("warning", "majority"), ("warning", "backups")]
        )


class Cluster(ManualTest):
    def test_grow_upgrade_replace_and_restore(self) -> None:
        self.load_steps(PAGES.keys() - BY_HAND_PAGES - {"one-server", "containers"})
        self.prepare_machines(self.build_package())
        self.start_acme_server()
        self.nodes[1] = self.boot(1)
        (link,) = INVITATION_LINK.findall(
            self.step("on the first machine, in the folder with the package", self.nodes[1])
        )
        self.assertIn("until a third joins", self.add_machine(2, self.invite(self.nodes[1])))
        self.assertIn("node 3, a full member", self.add_machine(3, self.invite(self.nodes[2])))
        self.expect_all_vote()
        print(self.step("on any member, to check the cluster", self.nodes[2]))
        print(self.nodes[2].sh("systemd-analyze security parleyd | tail -n 1"))
        self.laptop = self.boot(LAPTOP)
        self.point_name_at(self.laptop, "192.0.2.1", "192.0.2.2", "192.0.2.3")
        self.assertIn('type="password"', self.open_in_chromium(self.laptop, link, "192.0.2.3"))
        shutil.copy(self.folder / "pebble-root.crt", self.laptop.root / "root")
        self.laptop.sh(
            f"apt-get install -y ./parley_*.deb\n{TYPE_PASSWORD}"
            f"parley --servers chat.example.org:443 --authority pebble-root.crt register alice --invitation '{link}'"
        )
        with sending_in_background(
            lambda body: self.laptop.sh(f"parley --timeout 60 send alice {body}; sleep 0.5")
        ) as acknowledged:
            self.upgrade()
            self.replace_third_machine()
            self.nodes[2].sh("parley cluster rotate-ca")
        self.assertEqual(self.inbox(self.laptop), acknowledged)
        self.restore_backup_file()
        self.assertEqual(self.inbox(self.laptop), acknowledged)
        self.restore_scheduled_backup()
        self.assertEqual(self.inbox(self.laptop), acknowledged)
        print(f"{len(acknowledged)} messages, each once and in order")
        self.assertIn("/var/lib/parley was kept", self.nodes.pop(3).sh("apt-get purge -y parley"))
        self.assertEqual(self.steps_run, set(self.steps))

    def invite(self, member: Machine) -> str:
        return self.step("on any member, once for each new machine", member).split()[-1]

    def add_machine(self, number: int, code: str) -> str:
        self.nodes[number] = self.boot(number)
        return self.step("on the new machine, with the end of the join line in CODE", self.nodes[number], CODE=code)

    def upgrade(self) -> None:
        newer = self.build_package("-D", "CPACK_DEBIAN_PACKAGE_RELEASE=1")
        for node in self.nodes.values():
            before = node.sh("rm parley_*.deb; systemctl show -P MainPID parleyd")
            shutil.copy(newer, node.root / "root")
            self.step("on one machine after the other, with the new package", node)
            self.assertNotEqual(node.sh("systemctl show -P MainPID parleyd"), before)
        self.expect_all_vote()

    def replace_third_machine(self) -> None:
        self.nodes.pop(3).close()
        self.nodes[2].retry(f"{DOCTOR} | grep 'working voters: 2 of 3'")
        code = self.step("on any machine, when machine 3 is gone for good", self.nodes[2]).split()[-1]
        self.assertIn("node 3, a full member", self.add_machine(3, code))
        self.expect_all_vote()

    def restore_backup_file(self) -> None:
        self.step("on any machine, while users chat", self.nodes[2])
        self.laptop.sh("parley send alice after the backup")
        (backup,) = self.nodes[2].root.glob("var/backups/parley-*.backup")
        shutil.copy(backup, self.nodes[1].root / "var/backups")
        self.step("on every machine, before a restore", *self.nodes.values())
        self.step(
            "on the first machine, with the path of the backup in BACKUP",
            self.nodes[1],
            BACKUP=f"/var/backups/{backup.name}",
        )
        self.step("on every machine, after a restore", *self.nodes.values())
        self.nodes[1].retry("parley cluster confirm-restore")
        self.expect_all_vote()

    def restore_scheduled_backup(self) -> None:
        """Simulates the loss of the first machine, and restores the newest scheduled backup on a fresh machine with the
        same address.
        """
        maker = json.loads(self.nodes[1].sh("parley --json cluster backups now"))["lastGoodNodeId"]
        shutil.copytree(self.nodes[maker].root / "var/backups/parley", self.folder / "copied-backups")
        self.laptop.sh("parley send alice after the backup")
        self.nodes.pop(1).close()
        self.nodes[1] = self.boot(1)
        self.nodes[1].sh("apt-get install -y ./parley_*.deb")
        shutil.copytree(self.folder / "copied-backups", self.nodes[1].root / "var/backups/parley", dirs_exist_ok=True)
        self.assertIn(
            "Issued through ACME", self.step("on the first machine, to restore the newest backup", self.nodes[1])
        )
        for number in (2, 3):
            code = self.invite(self.nodes[1])
            # The fresh machine has the lost machine's IP address, which this machine's ARP cache could still map to the
            # old hardware address. Create such a stale entry. `parley setup` must then keep waiting until Linux
            # replaces the entry.
            self.nodes[number].ip("neighbour replace 192.0.2.1 dev eth0 lladdr 02:00:00:00:00:01 nud stale")
            self.nodes[number].sh(f"parley setup --join {code} --start-over")
        self.expect_all_vote()
        self.nodes[1].sh("parley cluster backups now")


class ByHand(ManualTest):
    def test_five_machines_behind_one_address(self) -> None:
        self.load_steps(BY_HAND_PAGES)
        self.prepare_machines(self.build_package())
        for number in range(1, 6):
            self.add_node(number)
        self.expect_all_vote()
        print(self.step("on any machine, to check the cluster", self.nodes[2]))
        self.laptop = self.boot(LAPTOP)
        shutil.copytree(self.nodes[1].root / "etc/parley/tls", self.folder / "tls")
        shutil.copy(self.folder / "tls/authority.crt", self.laptop.root / "root")
        (link,) = INVITATION_LINK.findall(self.step("on any machine, to require invitations", self.nodes[2]))
        self.laptop.sh("apt-get install -y ./parley_*.deb curl")
        self.step(
            "on a user's computer, with an invitation link in LINK", self.laptop, prelude=TYPE_PASSWORD, LINK=link
        )
        self.laptop.sh("parley send alice Hello")
        self.check_single_address_setups()
        self.assertEqual(self.steps_run, set(self.steps))

    def add_node(self, number: int) -> None:
        node = self.nodes[number] = self.boot(number)
        self.step("on every machine", node)
        if number == 1:
            self.step("on the first machine", node)
        else:
            code = self.step("on the first machine, once for each other machine", self.nodes[1])
            self.step("on the other machine, with the join token in CODE", node, CODE=code.strip())

    def expect_failover(self, *signals: str) -> None:
        """For each signal: sends it to the node that currently serves the laptop, waits until ten calls in a row
        succeed, and restarts that node.
        """
        get_status = (
            "curl -fsS --max-time 3 --cacert authority.crt -H 'Origin: https://chat.example.org' "
            "--json {} --oauth2-bearer $(grep ^token .config/parley/default.toml | cut -d\\' -f2) "
            "https://chat.example.org/parley.v1.ClusterService/GetStatus"
        )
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
        for file in (
            *self.issue_certificate("chat", "tls", "chat", hosts="DNS:chat.example.org"),
            self.folder / "tls/authority.crt",
        ):
            shutil.copy(file, proxy.root / "etc/ssl")
        self.point_name_at(self.laptop, f"192.0.2.{PROXY}")
        self.step("on the proxy, for Caddy", proxy)
        self.expect_failover("TERM", "STOP")
        self.assertTrue(self.inbox(self.laptop))
        proxy.sh("systemctl stop caddy")
        self.step("on the proxy, for nginx", proxy)
        self.expect_failover("TERM", "STOP")
        self.point_name_at(self.laptop, "192.0.2.100")
        self.step("on every machine, to share the floating address 192.0.2.100", *self.nodes.values())
        self.expect_failover("TERM", "STOP")


if __name__ == "__main__":
    unittest.main()
