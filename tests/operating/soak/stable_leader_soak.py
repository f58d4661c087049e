#!/usr/bin/env python3
"""Checks that three nodes on one disk keep their leader while many clients send.

    stable_leader_soak.py [SECONDS [CLIENTS]]
"""
import json
import re
import subprocess
import sys
import tempfile
from pathlib import Path

from fixtures import BUILD, TIMEOUT_S, Cluster, wait_until

EVENTS = re.compile(r"warning|error|leads|no leader|lost")


def terms(cluster: Cluster) -> list[int]:
    return [int(cluster.metric(node, "parley_term")) for node in cluster.ids]


def main(seconds: int = 600, clients: int = 64) -> int:
    # The test needs a real disk, on which a sync can stall. /tmp may be in memory, so use the build tree.
    with tempfile.TemporaryDirectory(dir=BUILD) as folder, Cluster(BUILD, Path(folder), 3) as cluster:
        cluster.start()
        wait_until(cluster.leader, "all nodes follow one leader")
        first_term = max(terms(cluster))
        logged_before = {node: cluster.log_file(node).stat().st_size for node in cluster.ids}
        servers = cluster.client_addresses()
        bench = subprocess.run(
            [
                BUILD / "parley",
                "--json",
                "--servers",
                servers,
                "--timeout",
                "60",
                "bench",
                "send",
                "--clients",
                str(clients),
                "--seconds",
                str(seconds),
            ],
            env={"HOME": folder},
            stdout=subprocess.PIPE,
            text=True,
            check=True,
            timeout=seconds + 5 * TIMEOUT_S,
        )
        wait_until(cluster.leader, "all nodes follow one leader")
        elections = max(terms(cluster)) - first_term
        events = sorted(
            f"{line} [node {node}]"
            for node in cluster.ids
            for line in cluster.log_file(node).read_bytes()[logged_before[node] :].decode().splitlines()
            if EVENTS.search(line)
        )
    report = json.loads(bench.stdout.splitlines()[-1])
    print(*events, sep="\n")
    print(
        f"{clients} clients for {seconds} s: {report['acknowledged_per_s']:.0f} sends/s, "
        f"p99 {report['p99_ms']:.1f} ms, longest gap {report['longest_gap_ms']:.0f} ms, "
        f"{sum('disk is stalled' in line for line in events)} disk stalls, {elections} elections"
    )
    return 1 if elections else 0


if __name__ == "__main__":
    sys.exit(main(*map(int, sys.argv[1:])))
