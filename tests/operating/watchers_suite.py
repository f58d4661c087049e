"""Tests many watches on one node. `./dev soak watchers` measures the same at full size."""
import contextlib
import os
import resource
import socket
import time
import unittest
from collections.abc import Callable

from fixtures import BUILD, TIMEOUT_S, Cost, CostCounters, ProgramTest, needs_cost_counters, register, wait_until
from room_workload import post, start_with_users
from watchers.watch_clients import WatchClients, create_rooms


def prevent_preemption_on_wakeup(pid: int) -> None:
    """Makes each thread of a process keep running when it wakes another thread of that process.

    The threads then share one core under the SCHED_BATCH policy, with which a thread that wakes up waits for its turn.
    """
    one_core = {min(os.sched_getaffinity(pid))}
    for thread in map(int, os.listdir(f"/proc/{pid}/task")):
        with contextlib.suppress(ProcessLookupError):  # The thread has ended since it was listed.
            os.sched_setaffinity(thread, one_core)
            os.sched_setscheduler(thread, os.SCHED_BATCH, os.sched_param(0))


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
        # The node's watch thread queues heartbeats one by one, and its network thread writes whatever is queued when it
        # runs. If the network thread ran after each heartbeat, the writes would depend on the kernel's scheduling.
        prevent_preemption_on_wakeup(cluster.running[1].pid)
        connections = len(members) // 10
        with WatchClients(cluster, 1, connections) as clients:
            # Open the watches in ten rounds, one per connection in each round. The rounds are more than one tick of the
            # node's HeartbeatSchedule apart, so a connection's heartbeats coincide only if the node groups them.
            for first in range(0, len(members), connections):
                clients.open(members[first : first + connections])
                time.sleep(0.03)
            heartbeat = min(cost_per_watch(lambda: clients.wait(heartbeats=len(members))) for _ in range(2))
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
        # The figures in `heartbeat` include the node's background activity during one interval of two seconds.
        self.assertLess(heartbeat.allocations, 8)
        self.assertLess(heartbeat.socket_calls, 0.8)
        # Ten watches share a connection, so their heartbeats need 0.1 writes per watch. An HTTP/2 PING can add 0.1.
        self.assertAlmostEqual(heartbeat.socket_writes, 0.15, delta=0.1)


if __name__ == "__main__":
    unittest.main()
