"""Measures many watches on one follower of three nodes. Each watch belongs to a different account.

Each round opens the watches over HTTP/2, and measures the node's memory and the time until a message reaches all members
of a room. It then kills the node, and measures the time until all watches have resumed at the other two. The run fails
if a watch misses a message or receives one twice, or if there is an election.
"""
import argparse
import os
import resource
import statistics
import subprocess
import sys
import time
import unittest
from pathlib import Path

from fixtures import BUILD, Cluster, ProgramTest, memory_mib, wait_until
from room_workload import start_with_users
from watchers.watch_clients import Member, WatchClients, create_rooms

HEARTBEAT_INTERVAL_S = 2
# The sends of a round are spread over one heartbeat interval, so that some of them coincide with heartbeats.
SENDS = 15
SENDS_AFTER_KILL = 20
SPARE_DESCRIPTORS = 600

Figures = dict[str, float]


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev soak watchers", description=__doc__)
    parser.add_argument("--connections", type=int, default=15_000)
    parser.add_argument("--streams", type=int, default=50_000)
    parser.add_argument("--room", type=int, default=5_000, help="the number of members in each room")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--tls", action="store_true")
    arguments = parser.parse_args()
    if not arguments.room <= arguments.connections <= arguments.streams:
        parser.error("--room must not exceed --connections, which must not exceed --streams")
    return arguments


def ms_since(started_ns: int, ended_ns: int) -> float:
    return (ended_ns - started_ns) / 1e6


def cpu_s(pid: int) -> float:
    return sum(map(int, Path(f"/proc/{pid}/stat").read_text().split()[13:15])) / os.sysconf("SC_CLK_TCK")


def longest_stall_ms(cluster: Cluster, nodes: list[int]) -> float:
    return 1_000 * max(cluster.metric(node, "parley_loop_longest_stall_seconds") for node in nodes)


def measure_bare_sockets(connections: int) -> float:
    return int(subprocess.check_output([BUILD / "watch_clients", "--baseline", "--connections", str(connections)])) / 1e6


def measure_opening(clients: WatchClients, node: int, members: list[Member], connections: int) -> Figures:
    pid = clients.cluster.running[node].pid
    figures: Figures = {"memory without watches, MiB": memory_mib(pid, "VmRSS")}
    started_ns = time.monotonic_ns()
    clients.open(members[:connections])
    figures["memory with one watch on each connection, MiB"] = memory_mib(pid, "VmRSS")
    clients.open(members[connections:])
    figures["time to open all watches, ms"] = ms_since(started_ns, time.monotonic_ns())
    before_s = cpu_s(pid)
    time.sleep(HEARTBEAT_INTERVAL_S)
    figures["the node's CPU with idle watches, % of a core"] = 100 * (cpu_s(pid) - before_s) / HEARTBEAT_INTERVAL_S
    return figures


def measure_fan_out(clients: WatchClients, room: str, leader: int) -> Figures:
    times_ms = []
    for _ in range(SENDS):
        time.sleep(HEARTBEAT_INTERVAL_S / SENDS)
        started_ns = time.monotonic_ns()
        clients.send(room, leader)
        times_ms.append(ms_since(started_ns, clients.wait()["last_message_ns"]))
    return {"from a send to the room's last watcher, median, ms": statistics.median(times_ms),
            "from a send to the room's last watcher, longest, ms": max(times_ms)}


def measure_kill(clients: WatchClients, node: int, leader: int) -> Figures:
    """Sends to every room while the watches reconnect, so that each watch has missed events to replay."""
    killed_ns = time.monotonic_ns()
    clients.cluster.running[node].kill()
    rooms = list(clients.watches)
    sends_ms = []
    for number in range(max(SENDS_AFTER_KILL, len(rooms))):
        started_ns = time.monotonic_ns()
        clients.send(rooms[number % len(rooms)], leader)
        sends_ms.append(ms_since(started_ns, time.monotonic_ns()))
        time.sleep(0.05)
    totals = clients.wait()
    clients.cluster.kill_node(node)
    return {"from the kill until all watches have resumed, ms": ms_since(killed_ns, totals["last_served_ns"]),
            "from the kill until all watches have every message, ms": ms_since(killed_ns, totals["last_message_ns"]),
            "longest send meanwhile, ms": max(sends_ms),
            "longest stall of consensus on the other nodes, ms": longest_stall_ms(clients.cluster, list(clients.cluster.running))}


def measure_round(cluster: Cluster, node: int, leader: int, members: list[Member]) -> Figures:
    bare_ms = measure_bare_sockets(ARGUMENTS.room)
    with WatchClients(cluster, node, ARGUMENTS.connections) as clients:
        figures = measure_opening(clients, node, members, ARGUMENTS.connections)
        figures |= measure_fan_out(clients, members[0].room, leader)
        figures["the same over bare sockets, median, ms"] = bare_ms
        figures["peak memory with all watches, MiB"] = memory_mib(cluster.running[node].pid)
        figures["longest stall of consensus on the node, ms"] = longest_stall_ms(cluster, [node])
        return figures | measure_kill(clients, node, leader)


class Watchers(ProgramTest):
    def test_many_watches_on_one_node(self) -> None:
        limit = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        self.assertGreater(limit, max(ARGUMENTS.connections, 2 * ARGUMENTS.room) + SPARE_DESCRIPTORS, "raise ulimit -Hn")
        resource.setrlimit(resource.RLIMIT_NOFILE, (limit, limit))
        cluster = self.cluster(3, tls=ARGUMENTS.tls)
        members = create_rooms(cluster, start_with_users(cluster, ARGUMENTS.streams), ARGUMENTS.room)
        leader = wait_until(cluster.leader, "all follow one leader")
        term = cluster.metric(leader, "parley_term")
        follower = next(node for node in cluster.ids if node != leader)
        rounds: list[Figures] = []
        while len(rounds) < ARGUMENTS.rounds:
            if rounds:
                cluster.start_node(follower)
            rounds.append(measure_round(cluster, follower, leader, members))
            self.assertEqual([cluster.metric(node, "parley_term") for node in cluster.running], [term, term], "an election")
        print(f"\n{ARGUMENTS.streams:,} watches on {ARGUMENTS.connections:,} connections, in rooms of {ARGUMENTS.room:,}: "
              "no message was missed or repeated, and there was no election. Medians, and then each round:")
        for name in rounds[0]:
            values = [figures[name] for figures in rounds]
            print(f"{name}: {statistics.median(values):,.0f} ({', '.join(f'{value:.0f}' for value in values)})")


if __name__ == "__main__":
    ARGUMENTS = parse_arguments()
    unittest.main(argv=sys.argv[:1])
