"""Measures many watches on one follower of three nodes. Each watch belongs to a different account.

Each round opens the watches over HTTP/2, and measures the node's memory and the time until a message reaches all
members of a room. It then kills the node, and measures the time until all watches have resumed at the other two. The
run fails if a watch misses a message or receives one twice, or if there is an election.
"""
import argparse
import json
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
SENDS = 15  # The number of sends in a round. They are spread over one heartbeat interval.
SENDS_AFTER_KILL = 20
SPARE_DESCRIPTORS = 600
FAN_OUT = "from a send to the room's last watcher, median, ms"
BARE_FAN_OUT = "bare sockets: from the first write to the last read, ms"

Figures = dict[str, float]


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev soak watchers", description=__doc__)
    parser.add_argument("--connections", type=int, default=15_000)
    parser.add_argument("--streams", type=int, default=50_000)
    parser.add_argument("--room", type=int, default=5_000, help="the number of members in each room")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--tls", action="store_true")
    parser.add_argument("--json", type=Path, metavar="FILE", help="also write the figures of each round to this file")
    arguments = parser.parse_args()
    if not arguments.room <= arguments.connections <= arguments.streams:
        parser.error("--room must not exceed --connections, which must not exceed --streams")
    return arguments


def ms_since(started_ns: int, ended_ns: int) -> float:
    return (ended_ns - started_ns) / 1e6


def cpu_ms(pid: int) -> float:
    """Returns the CPU time that a process has used.

    The expression builds the clock's id as clock_getcpuclockid() does.
    """
    return time.clock_gettime_ns(~pid << 3 | 2) / 1e6


def longest_stall_ms(cluster: Cluster, nodes: list[int]) -> float:
    return 1_000 * max(cluster.metric(node, "parley_loop_longest_stall_seconds") for node in nodes)


def measure_bare_sockets(connections: int) -> Figures:
    times = json.loads(
        subprocess.check_output([BUILD / "watch_clients", "--baseline", "--connections", str(connections)])
    )
    return {
        BARE_FAN_OUT: times["elapsed_ns"] / 1e6,
        "bare sockets: the writer's CPU, ms": times["writer_cpu_ns"] / 1e6,
        "bare sockets: the reader's CPU, ms": times["reader_cpu_ns"] / 1e6,
    }


def measure_opening(clients: WatchClients, node: int, members: list[Member], connections: int) -> Figures:
    pid = clients.cluster.running[node].pid
    figures: Figures = {"memory without watches, MiB": memory_mib(pid, "VmRSS")}
    started_ns = time.monotonic_ns()
    clients.open(members[:connections])
    figures["memory with one watch on each connection, MiB"] = memory_mib(pid, "VmRSS")
    clients.open(members[connections:])
    figures["time to open all watches, ms"] = ms_since(started_ns, time.monotonic_ns())
    return figures


class CpuMeter:
    """Measures the CPU time that some processes use from this object's creation on."""

    def __init__(self, *pids: int) -> None:
        self.before_ms = {pid: cpu_ms(pid) for pid in pids}
        self.started_ns = time.monotonic_ns()

    def used_ms(self, idle_share: float = 0) -> float:
        """Returns the CPU time used so far, minus `idle_share`: the share of a core that the processes would have used
        anyway.
        """
        used_ms = sum(cpu_ms(pid) - before_ms for pid, before_ms in self.before_ms.items())
        return used_ms - idle_share * ms_since(self.started_ns, time.monotonic_ns())

    def share_of_core(self) -> float:
        return self.used_ms() / ms_since(self.started_ns, time.monotonic_ns())


def measure_fan_out(clients: WatchClients, node: int, room: str, leader: int) -> Figures:
    pids = clients.cluster.running[node].pid, clients.process.pid
    idle = [CpuMeter(pid) for pid in pids]
    time.sleep(HEARTBEAT_INTERVAL_S)
    node_idle_share, clients_idle_share = (meter.share_of_core() for meter in idle)
    node_cpu, clients_cpu = (CpuMeter(pid) for pid in pids)
    times_ms, spans_ms = [], []
    for _ in range(SENDS):
        time.sleep(HEARTBEAT_INTERVAL_S / SENDS)
        started_ns = time.monotonic_ns()
        clients.send(room, leader)
        totals = clients.wait()
        times_ms.append(ms_since(started_ns, totals["last_message_ns"]))
        spans_ms.append(ms_since(totals["first_message_ns"], totals["last_message_ns"]))
    return {
        "the node's CPU with idle watches, % of a core": 100 * node_idle_share,
        FAN_OUT: statistics.median(times_ms),
        "from a send to the room's last watcher, longest, ms": max(times_ms),
        "from the room's first watcher to its last, median, ms": statistics.median(spans_ms),
        "the node's CPU for one send, ms": node_cpu.used_ms(node_idle_share) / SENDS,
        "the clients' CPU for one send, ms": clients_cpu.used_ms(clients_idle_share) / SENDS,
    }


def measure_kill(clients: WatchClients, node: int, leader: int) -> Figures:
    """Kills the node, and measures how its watches resume at the other nodes.

    Sends to every room while the watches reconnect, so that the other nodes must replay missed events.
    """
    nodes_cpu = CpuMeter(*(process.pid for other, process in clients.cluster.running.items() if other != node))
    clients_cpu = CpuMeter(clients.process.pid)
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
    return {
        "from the kill until all watches have resumed, ms": ms_since(killed_ns, totals["last_served_ns"]),
        "from the kill until all watches have every message, ms": ms_since(killed_ns, totals["last_message_ns"]),
        "the other nodes' CPU meanwhile, ms": nodes_cpu.used_ms(),
        "the clients' CPU meanwhile, ms": clients_cpu.used_ms(),
        "longest send meanwhile, ms": max(sends_ms),
        "longest stall of consensus on the other nodes, ms": longest_stall_ms(
            clients.cluster, list(clients.cluster.running)
        ),
    }


def measure_round(cluster: Cluster, node: int, leader: int, members: list[Member]) -> Figures:
    bare = measure_bare_sockets(ARGUMENTS.room)
    with WatchClients(cluster, node, ARGUMENTS.connections) as clients:
        figures = measure_opening(clients, node, members, ARGUMENTS.connections)
        figures |= measure_fan_out(clients, node, members[0].destination, leader) | bare
        figures["peak memory with all watches, MiB"] = memory_mib(cluster.running[node].pid)
        figures["longest stall of consensus on the node, ms"] = longest_stall_ms(cluster, [node])
        return figures | measure_kill(clients, node, leader)


def write_json(file: Path, rounds: list[Figures]) -> None:
    fan_out = {
        "name": f"From a send to the last of {ARGUMENTS.room:,} watchers" + (", with TLS" if ARGUMENTS.tls else ""),
        "unit": "ms",
        "values": [figures[FAN_OUT] for figures in rounds],
        "baseline": "bare sockets without TLS",
        "baseline_values": [figures[BARE_FAN_OUT] for figures in rounds],
    }
    options = {name: getattr(ARGUMENTS, name) for name in ("connections", "streams", "room", "tls")}
    file.write_text(json.dumps({"comparisons": [fan_out], "rounds": rounds} | options, indent=2) + "\n")


class Watchers(ProgramTest):
    def test_many_watches_on_one_node(self) -> None:
        limit = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        self.assertGreater(
            limit, max(ARGUMENTS.connections, 2 * ARGUMENTS.room) + SPARE_DESCRIPTORS, "raise ulimit -Hn"
        )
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
            self.assertEqual(
                [cluster.metric(node, "parley_term") for node in cluster.running], [term, term], "an election"
            )
            if ARGUMENTS.json:
                write_json(ARGUMENTS.json, rounds)
        print(
            f"\n{ARGUMENTS.streams:,} watches on {ARGUMENTS.connections:,} connections, "
            f"in rooms of {ARGUMENTS.room:,}: "
            "no message was missed or repeated, and there was no election. Medians, and then each round:"
        )
        for name in rounds[0]:
            values = [figures[name] for figures in rounds]
            print(f"{name}: {statistics.median(values):,.0f} ({', '.join(f'{value:.0f}' for value in values)})")


if __name__ == "__main__":
    ARGUMENTS = parse_arguments()
    unittest.main(argv=sys.argv[:1])
