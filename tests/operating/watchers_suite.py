"""Tests many watches on one node. `./dev soak watchers` measures the same at full size."""
import resource
import socket
import unittest
from collections.abc import Callable

from fixtures import BUILD, TIMEOUT_S, Cost, CostCounters, ProgramTest, needs_cost_counters, register, wait_until
from room_workload import post, start_with_users
from watchers.watch_clients import WatchClients, create_rooms

# The budget per watch for one heartbeat interval, including the node's background activity in those two seconds. Ten
# watches share a connection, so their heartbeats need only 0.1 socket writes per watch. One write per watch would add
# at least 0.9 socket calls, and so exceed the budget.
HEARTBEAT_ALLOCATIONS = 8
HEARTBEAT_SOCKET_CALLS = 0.8


class Watchers(ProgramTest):
    def setUp(self) -> None:
        super().setUp()
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)

    def test_watches_over_http2_resume_after_their_node_is_killed(self) -> None:
        cluster = self.cluster(3)
        members = create_rooms(cluster, start_with_users(cluster, 600), 300)
        leader = wait_until(cluster.leader, "all follow one leader")
        follower = next(node for node in cluster.ids if node != leader)
        with WatchClients(cluster, follower, connections=200) as clients:
            clients.open(members)
            clients.send(members[0].destination, leader)
            cluster.kill_node(follower)
            for member in members[::100]:
                clients.send(member.destination, leader)
            self.assertGreaterEqual(clients.wait()["failed_connections"], 200)

    def test_deadlines_expire_on_more_connections_than_one_tick_checks(self) -> None:
        cluster = self.cluster(1)
        cluster.start()
        request = post("MessageService/Watch", register(cluster), {}).replace(
            b"\r\n", b"\r\nConnect-Timeout-Ms: 1000\r\n", 1
        )
        connections = [
            self.enterContext(socket.create_connection(("127.0.0.1", cluster.http[1]), TIMEOUT_S)) for _ in range(1_200)
        ]
        # Only the last 50 watches have a deadline. One tick of the listener's timer checks 500 connections, so the
        # node finds these deadlines only if each tick continues where the previous one stopped.
        for connection in connections:
            connection.sendall(
                request if connection in connections[-50:] else request.replace(b"Connect-Timeout-Ms", b"X-Unused")
            )
        for connection in connections[-50:]:
            received = bytearray()
            wait_until(
                lambda: received.extend(connection.recv(65_536)) or b"deadline_exceeded" in received, "the watch ends"
            )

    @needs_cost_counters
    def test_opening_delivery_and_heartbeats_stay_within_allocation_and_syscall_budget(self) -> None:
        cluster = self.cluster(1)
        members = create_rooms(cluster, start_with_users(cluster, 900), 900)
        cluster.stop()
        counters = CostCounters(BUILD, self.folder / "counters")
        with counters.attach_to_new_processes():
            cluster.start()

        def cost_per_watch(action: Callable[[], object]) -> Cost:
            before = counters.total()
            action()
            return counters.average_since(before, len(members))

        with WatchClients(cluster, 1, connections=len(members)) as clients:
            opening = cost_per_watch(lambda: clients.open(members))
            # Take the cheapest of ten sends, because a heartbeat during a send adds to the measured cost.
            delivery = min(
                cost_per_watch(lambda: (clients.send(members[0].destination, 1), clients.wait())) for _ in range(10)
            )
        with WatchClients(cluster, 1, connections=len(members) // 10) as clients:
            clients.open(members)
            # If the network thread wakes up while the watch thread has queued only some of a connection's
            # heartbeats, those heartbeats take several writes. A busy machine makes this frequent for a few seconds.
            # So measure up to ten heartbeat intervals, and stop at the first one that is within the budget.
            for _ in range(10):
                heartbeat = cost_per_watch(lambda: clients.wait(heartbeats=len(members)))
                if heartbeat.allocations < HEARTBEAT_ALLOCATIONS and heartbeat.socket_calls < HEARTBEAT_SOCKET_CALLS:
                    break
        print(
            "allocations and socket calls per watch: opening {:.1f}, {:.1f}; one event {:.1f}, {:.1f}; "
            "one heartbeat with ten watches on a connection {:.1f}, {:.2f}".format(
                *opening[:2], *delivery[:2], *heartbeat[:2]
            )
        )
        self.assertLess(opening.allocations, 138)
        self.assertLess(opening.socket_calls, 6)
        self.assertLess(delivery.allocations, 5.5)
        self.assertLess(delivery.socket_calls, 1.3)
        self.assertGreaterEqual(delivery.socket_calls, 1)
        self.assertLess(heartbeat.allocations, HEARTBEAT_ALLOCATIONS)
        self.assertLess(heartbeat.socket_calls, HEARTBEAT_SOCKET_CALLS)


if __name__ == "__main__":
    unittest.main()
