#!/usr/bin/env python3
"""Issues and renews certificates from pebble on three nodes behind several DNS records, while nodes and pebble fail.

    acme_soak.py [TEST…]
"""
import itertools
import time
import unittest

from acme_fixture import AcmeTest
from fixtures import BUILD, TIMEOUT_S, inbox, register, send, wait_until

LIFETIME_S = 15
MOMENTS = ("before", "after")
ORDER_REQUESTS = ("directory", "nonce", "new order", "order", "authorization", "challenge", "finalize", "certificate")


class AcmeSoak(AcmeTest):
    def launch_stopped_nodes(self):
        for node in self.nodes.ids:
            if node not in self.nodes.running:
                self.nodes.launch(node)

    def assert_one_certificate_per_renewal(self):
        """Checks the times between certificates. A renewal is due after two thirds of a lifetime, so a certificate
        that comes sooner is a duplicate.
        """
        times = list(self.pebble.issued().values())
        self.assertGreater(len(times), 1)
        for earlier, later in itertools.pairwise(times):
            self.assertGreaterEqual(later - earlier, LIFETIME_S * 2 / 3 - 1, times)

    def test_issuance_with_the_leader_killed_at_each_request(self):
        self.start_servers()
        for number, (request, moment) in enumerate(itertools.product(("new account", *ORDER_REQUESTS), MOMENTS), 1):
            with self.new_cluster(3, f"cluster{number}"):
                killed = self.kill_leader_at(moment, request)
                self.launch_stopped_nodes()
                self.assertTrue(killed.wait(TIMEOUT_S))
                self.wait_for_certificate(number)
                self.launch_stopped_nodes()
                self.wait_for_certificate(number)
                self.assertEqual(len(self.pebble.issued()), number)
            print(f"issuance, leader killed {moment} the request '{request}': one certificate", flush=True)

    def test_renewal_with_the_leader_killed_at_each_request(self):
        self.start_servers(LIFETIME_S)
        self.enterContext(self.new_cluster(3))
        self.nodes.start()
        self.wait_for_certificate(1)
        for request, moment in itertools.product(ORDER_REQUESTS, MOMENTS):
            issued = len(self.pebble.issued())
            self.assertTrue(self.kill_leader_at(moment, request).wait(TIMEOUT_S))
            self.wait_for_certificate(issued + 1)
            self.launch_stopped_nodes()
            self.wait_for_certificate(issued + 1)
            self.assert_one_certificate_per_renewal()
            print(f"renewal, leader killed {moment} the request '{request}': one certificate", flush=True)

    def test_issuance_and_renewal_with_a_dead_node_in_dns(self):
        """During every second ACME order, DNS lists the dead node first, which makes the order's validation fail.

        Each certificate therefore needs a second order.
        """
        self.start_servers(LIFETIME_S)
        self.enterContext(self.new_cluster(3))
        orders = []
        self.dns_records = lambda: [self.nodes.address(node) for node in ((3, 1, 2) if len(orders) % 2 else (2, 1, 3))]
        self.proxy.intercept = lambda *_: True
        self.nodes.start()
        self.nodes.kill_node(3)
        self.proxy.intercept = lambda *event: event == ("after", "new order") and bool(orders.append(event))
        self.wait_for_certificate(3)
        self.assert_one_certificate_per_renewal()
        self.assertIn("Node 3 does not respond", "".join(self.nodes.log_file(node).read_text() for node in (1, 2)))

    def test_retries_back_off_and_the_certificate_stays_while_the_server_is_down(self):
        self.start_servers(LIFETIME_S)
        self.enterContext(self.new_cluster(3))
        self.nodes.start()
        token = register(self.nodes)
        attempts = []
        self.wait_for_certificate(1)
        self.proxy.intercept = lambda *_: not attempts.append(time.monotonic())
        self.wait_for_error(1, "Check that the ACME server is up")
        attempts[:] = attempts[-1:]
        wait_until(lambda: len(attempts) >= 2, "a retry")
        issued = len(self.pebble.issued())
        # Kill the leader. The change of leader must not shorten the back-off before the next retry. Sleep first, so
        # that the leader has time to record the failed attempt.
        time.sleep(1)
        self.nodes.kill_node(wait_until(self.nodes.running_leader, "a leader"))
        wait_until(lambda: len(attempts) >= 4, "two more retries")
        waits = [later - earlier for earlier, later in itertools.pairwise(attempts)]
        print("seconds between retries:", *(f"{wait:.1f}" for wait in waits), flush=True)
        for wait, least_s in zip(waits, (2, 4, 8)):
            self.assertGreater(wait, least_s - 1)
        self.wait_for_certificate(issued)
        survivor = min(self.nodes.running)
        send(self.nodes, token, ["still here"], node=survivor)
        self.assertEqual(inbox(self.nodes, token, survivor), ["still here"])

        self.proxy.intercept = lambda *_: False
        self.wait_for_certificate(issued + 1, 2 * TIMEOUT_S)
        self.assert_one_certificate_per_renewal()

    def test_a_server_that_has_lost_the_account(self):
        self.start_servers(LIFETIME_S)
        self.enterContext(self.new_cluster(3))
        self.nodes.start()
        self.wait_for_certificate(1)
        self.pebble.__exit__()
        issued = len(self.pebble.issued())
        self.pebble.__enter__()
        self.wait_for_certificate(issued + 1)

    def test_a_ca_rotation_replaces_and_revokes_the_certificate(self):
        self.start_servers()
        self.enterContext(self.new_cluster(3))
        accepted = []
        self.proxy.intercept = lambda moment, request: moment == "after" and bool(accepted.append(request))
        self.nodes.start()
        self.wait_for_certificate(1)
        self.nodes.operate(1, "StartCaRotation")
        self.wait_for_certificate(2)
        old, new = self.pebble.issued()
        wait_until(
            lambda: self.pebble.is_revoked(old) and "account" in accepted,
            "the revocation, and the account's deactivation",
        )
        self.assertFalse(self.pebble.is_revoked(new))
        self.assertEqual(accepted.count("new account"), 2)

    def test_a_restored_cluster_orders_only_after_its_confirmation(self):
        self.start_servers()
        with self.new_cluster(1, "original"):
            self.nodes.start()
            self.wait_for_certificate(1)
            self.parley("cluster", "backup", "saved.backup", "--data", self.nodes.data_folder(1))
        requests = []
        self.proxy.intercept = lambda *event: bool(requests.append(event))
        with self.new_cluster(1, "restored"):
            self.command(BUILD / "parleyd", "--data", self.nodes.data_folder(1), "--restore", "saved.backup")
            self.nodes.start()
            self.wait_for_error(1, "parley cluster confirm-restore")
            self.assertEqual(requests, [])
            self.nodes.operate(1, "ConfirmRestore")
            self.wait_for_certificate(2)


if __name__ == "__main__":
    unittest.main()
