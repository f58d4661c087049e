#!/usr/bin/env python3
"""Measures sends and linearizable reads on three nodes that are far apart, and counts the elections meanwhile.

The nodes run on this machine with the default timeouts. A relay delays the traffic between each two nodes by the chosen
round-trip time, and with 0 ms there is no relay. The clients are next to their nodes, so their traffic is not delayed.
"""
import argparse
import json
import re
import tempfile
from contextlib import ExitStack
from functools import partial
from pathlib import Path

import clusters
from clusters import DelayedLink, free_port, wait_until
from peers import ROOT, Contestant, Figures, Load, LoadGenerator, positive

NODES = (1, 2, 3)
CLIENTS = 64
SEND = Load("send", 1, False)
READ = Load("read", 1, False, reads_beside="send")


class DistantCluster:
    """Three nodes that know each other only by the addresses of their relays. They stop when `stack` is closed."""

    def __init__(self, parleyd: Path, round_trip_ms: int, stack: ExitStack) -> None:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="parley-distance-")))
        self.client, self.http, peer = ({node: free_port() for node in NODES} for _ in range(3))
        # A relay delays only the bytes that travel to its node. A node sends only on the connections that it has
        # opened. So a message from node 1 to node 2 is delayed by node 2's relay, and the reply, which uses another
        # connection, is delayed by node 1's relay. Each relay therefore adds half of the round-trip time.
        advertised = {
            node: stack.enter_context(DelayedLink(port, round_trip_ms / 2_000)).address
            if round_trip_ms
            else f"127.0.0.1:{port}"
            for node, port in peer.items()
        }
        self.processes = stack.enter_context(clusters.Processes(folder))
        for node in NODES:
            self.processes.start(
                f"node-{node}",
                [
                    parleyd,
                    "--id",
                    str(node),
                    "--data",
                    folder / str(node),
                    "--peer",
                    f"127.0.0.1:{peer[node]}",
                    "--advertise-peer",
                    advertised[node],
                    "--cluster",
                    ",".join(f"{i}={advertised[i]}" for i in NODES),
                    "--client",
                    f"127.0.0.1:{self.client[node]}",
                    "--http",
                    f"127.0.0.1:{self.http[node]}",
                ],
            )
        wait_until(
            lambda: all(self.processes.get(port, "/readyz") for port in self.http.values()), "all nodes are ready"
        )

    def highest(self, metric: str) -> int:
        text = "".join(self.processes.get(port, "/metrics") for port in self.http.values())
        return max(map(int, re.findall(rf"^{metric} (\d+)", text, re.MULTILINE)))

    def starting_with(self, node: int) -> clusters.Cluster:
        return clusters.leader_first(list(self.client.values()), self.client[node], self.processes.ids())


def measure(round_trip_ms: int, arguments: argparse.Namespace) -> dict[str, object]:
    """Prints and returns the figures for one round-trip time."""
    found: dict[str, Figures] = {}
    parley = Contestant("parley", "parley", "parleyd", partial(clusters.parley, arguments.build))
    with ExitStack() as stack:
        cluster = DistantCluster(arguments.build.resolve() / "parleyd", round_trip_ms, stack)
        leader = wait_until(lambda: cluster.highest("parley_leader_id"), "a leader is known")
        first_term = cluster.highest("parley_term")
        for place, node in (("the leader", leader), ("a follower", leader % len(NODES) + 1)):
            generator = stack.enter_context(
                LoadGenerator(arguments.build / "peer_load", parley, cluster.starting_with(node), arguments)
            )
            for load in (SEND, READ):
                found[f"1 client, {load.title} at {place}"] = generator.measure(load, len(NODES))
        found[f"{CLIENTS} clients, sends at all nodes"] = generator.measure(Load("send", CLIENTS, True), len(NODES))
        elections = cluster.highest("parley_term") - first_term
    print(f"{f'{round_trip_ms} ms, {elections} elections':36}{'operations/s':>14}{'p50, ms':>10}{'p99, ms':>10}")
    for name, figures in found.items():
        print(
            f"  {name:34}{figures['operations_per_s']:14,.0f}{figures['p50_ms']:10.1f}{figures['p99_ms']:10.1f}",
            flush=True,
        )
    return {"round_trip_ms": round_trip_ms, "elections": elections, "loads": found}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument(
        "round_trips_ms",
        type=int,
        nargs="*",
        default=[0, 20, 80],
        metavar="MS",
        help="the round-trip times between the nodes (default: 0, 20 and 80)",
    )
    parser.add_argument(
        "--build", type=Path, default=ROOT / "build/release", help="the folder with parleyd and peer_load"
    )
    parser.add_argument(
        "--seconds", type=positive, default=20, metavar="S", help="the duration of each load (default 20)"
    )
    parser.add_argument(
        "--warmup-seconds", type=int, default=1, metavar="S", help="the uncounted time before each load (default 1)"
    )
    parser.add_argument("--json", type=Path, metavar="FILE", help="write the figures to this file")
    parser.set_defaults(clients=8)  # The number of accounts that the clients share.
    arguments = parser.parse_args()
    found = [measure(round_trip_ms, arguments) for round_trip_ms in arguments.round_trips_ms]
    if arguments.json:
        arguments.json.write_text(json.dumps({"comparisons": [], "round_trips": found}, indent=1) + "\n")


if __name__ == "__main__":
    main()
