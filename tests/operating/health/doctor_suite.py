#!/usr/bin/env python3
"""Tests what `parley cluster doctor` reports about stopped, removed and joining nodes, and about proxies."""
import socket
import unittest

from fixtures import Cluster, ProgramTest, free_port, inbox, register, wait_until
from stub_http_server import serve_http

# A part of this name exceeds 63 characters, so its lookup fails without asking a name server.
UNRESOLVABLE_HOST = "a" * 64 + ".invalid"


class Doctor(ProgramTest):
    def start_cluster(self, count: int) -> Cluster:
        """Starts a cluster, and waits until every node has applied a write."""
        cluster = self.cluster(count)
        cluster.start()
        token = register(cluster)
        for node in cluster.ids:
            inbox(cluster, token, node)
        return cluster

    def test_on_joining_node_reports_duplicate_id(self) -> None:
        cluster = self.start_cluster(1)
        cluster.start_node(2)
        cluster.flags[3] = ["--id", "2"]
        cluster.launch(3)
        cluster.wait_for_log(3, "listening: ")
        doctor = ("cluster", "doctor", "--data", "n3")
        wait_until(lambda: "already has a node 2" in self.parley(*doctor, code=1), "the cluster has responded")
        output = self.parley(*doctor, code=1)
        self.assertNotIn("--recover-alone", output)
        self.assertIn("the same --id", output)

    def test_does_not_count_a_lost_member_whose_address_a_new_node_has_taken(self) -> None:
        cluster = self.start_cluster(3)
        cluster.kill_node(3)
        for ports in (cluster.client, cluster.peer, cluster.http):
            ports[4] = ports[3]
        unresolvable = f"{UNRESOLVABLE_HOST}:8080"
        cluster.flags[4] = ["--advertise-http", f"http://{unresolvable}"]
        cluster.start_node(4)

        def doctor() -> str:
            return self.parley("cluster", "doctor", "--data", "n1", code=None)

        finding = f"node 3 does not respond at --peer 127.0.0.1:{cluster.peer[3]}, which node 4 now uses"
        wait_until(lambda: finding in doctor(), "the doctor reports node 3")
        wait_until(lambda: "parley cluster remove 3" in doctor(), "the doctor advises removing node 3")
        wait_until(
            lambda: f"--http {unresolvable} (the host name cannot be resolved)" in doctor(),
            "the doctor names the cause",
        )

    def test_reports_an_address_that_leads_to_a_removed_machine(self) -> None:
        cluster = self.start_cluster(1)
        cluster.start_node(2)
        cluster.stop_node(2)
        self.parley("cluster", "remove", 2, "--force", "--data", "n1")
        cluster.stop_node(1)
        # Node 1 gets a new peer port, so that node 2 cannot find out that it was removed.
        cluster.peer[1] = free_port()
        client, web = (f"127.0.0.2:{ports[2]}" for ports in (cluster.client, cluster.http))
        cluster.flags = {1: ["--advertise-http", f"http://{web}"], 2: ["--client", client, "--http", web]}
        cluster.start_node(1)

        def doctor(node: int) -> str:
            return self.parley("cluster", "doctor", "--data", f"n{node}", code=1)

        self.assertIn(f"--advertise-http {web} of node 1 does not respond, and its host 127.0.0.2", doctor(1))
        # launch() would pass node 1's new peer port to node 2, so substitute an unused port.
        new_port, cluster.peer[1] = cluster.peer[1], free_port()
        cluster.log_file(2).unlink()
        cluster.launch(2)
        cluster.wait_for_log(2, "ready:")
        self.assertIn(f"--advertise-http {web} of node 1 leads through 127.0.0.2 to node 2", doctor(1))
        self.assertIn("the node on this machine is no longer a member", doctor(2))

        cluster.stop_node(1)
        cluster.peer[1], cluster.flags[1] = new_port, ["--advertise-client", client]
        cluster.start_node(1)
        output = doctor(1)
        self.assertIn(f"--advertise-client {client} of node 1 leads through 127.0.0.2 to node 2", output)
        self.assertNotIn("node 1 reports", output)

    def test_connects_only_once_to_a_shared_web_address_and_reports_its_silence(self) -> None:
        # Simultaneous probes can overflow a proxy's listen queue, and the proxy then seems to be down.
        proxy = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        cluster = self.cluster(3)
        cluster.flags = {
            node: ["--advertise-http", f"http://127.0.0.1:{proxy.getsockname()[1]}"] for node in cluster.ids
        }
        cluster.start()
        # The proxy never sends a response, like one that waits for a node to become ready.
        output = self.parley("cluster", "doctor", "--data", "n1", code=1)
        self.assertRegex(output, r"--advertise-http \S+ of nodes [123, ]+ does not respond")
        proxy.setblocking(False)
        proxy.accept()[0].close()
        self.assertRaises(BlockingIOError, proxy.accept)

    def test_does_not_blame_running_nodes_for_a_shared_web_address_on_a_stopped_node(self) -> None:
        cluster = self.cluster(3)
        web = f"127.0.0.1:{cluster.http[3]}"
        cluster.flags = {node: ["--advertise-http", f"http://{web}"] for node in cluster.ids}
        cluster.start()
        finding = f"--advertise-http {web} of nodes 1, 2, 3 does not respond"
        wait_until(
            lambda: self.parley("cluster", "status", "--data", "n1", "--json").count(web) == 3,
            "all nodes have announced the web address",
        )
        cluster.stop_node(3)
        output = self.parley("cluster", "doctor", "--data", "n1", code=1)
        self.assertIn(finding, output)
        self.assertNotRegex(output, "node [12] does not respond")
        self.assertNotIn("3 of 3", output, "node 3 has only just stopped, but must not count as working")

    def test_counts_none_of_the_nodes_that_have_just_stopped(self) -> None:
        cluster = self.start_cluster(3)
        cluster.stop_node(2)
        cluster.stop_node(3)
        self.assertIn("reachable voters: 1 of 3", self.parley("cluster", "doctor", "--data", "n1", code=1))

    def test_reports_a_proxy_that_reaches_no_node(self) -> None:
        port = self.enterContext(serve_http(lambda path: (status if path == "/chat/healthz" else 404, b"")))
        web = f"127.0.0.1:{port}"
        cluster = self.cluster(1)
        cluster.flags[1] = ["--advertise-http", f"http://{web}/chat/"]
        cluster.start()
        for status in (502, 503, 504):
            self.assertIn(
                f"--advertise-http {web} of node 1 responds with HTTP status {status}",
                self.parley("cluster", "doctor", "--data", "n1", code=1),
            )
        # A proxy may ask for a login of its own, or block the path. Neither means that the chat is down.
        for status in (401, 403, 404):
            self.assertRegex(self.parley("cluster", "doctor", "--data", "n1"), "ok +ports")

    def test_warns_of_unencrypted_connections_only_if_the_local_proxy_has_no_tls(self) -> None:
        cluster = self.cluster(1)
        cluster.start()
        admin = register(cluster)
        warning = "accepts unencrypted connections"
        for scheme in ("https", "http"):
            with self.subTest(scheme):
                cluster.stop_node(1)
                cluster.flags[1] = ["--advertise-http", f"{scheme}://{UNRESOLVABLE_HOST}"]
                cluster.start_node(1)
                doctor = self.parley("cluster", "doctor", "--data", "n1", code=1)
                self.assertEqual(warning in doctor, scheme == "http", doctor)
                self.assertEqual(warning in str(cluster.call("OperationsService/GetHealth", admin)), scheme == "http")


if __name__ == "__main__":
    unittest.main()
