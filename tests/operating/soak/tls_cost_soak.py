"""Compares the throughput and the CPU time of sends with and without TLS.

    tls_cost_soak.py [SECONDS]

Each of five pairs runs `parley bench send` for SECONDS on two new clusters of three nodes, one after the other. One
cluster uses TLS for its clients and between its nodes. The 64 clients are spread over the nodes.
"""
import argparse
import json
import statistics
import sys
import unittest

from fixtures import ProgramTest, wait_until

PARSER = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
PARSER.add_argument("seconds", type=int, nargs="?", default=5)
OPTIONS = PARSER.parse_args()
PAIRS = 5
# The keys of the benchmark's report that are compared, with their titles.
FIGURES = {"acknowledged_per_s": "sends per second", "cpu_us_per_ack": "CPU per send, µs"}


class TlsCostSoak(ProgramTest):
    def measure(self, name: str, tls: bool) -> dict[str, float]:
        cluster = self.cluster(3, name, tls)
        cluster.start()
        wait_until(cluster.leader, "all nodes follow one leader")
        servers = ",".join(f"localhost:{port}" for port in cluster.client.values())
        authority = ["--authority", cluster.folder / "tls/authority.crt"] if tls else []
        output = self.parley(
            "--json",
            "--servers",
            servers,
            *authority,
            "--timeout",
            60,
            "bench",
            "send",
            "--seconds",
            OPTIONS.seconds,
            "--warmup",
            1,
        )
        # The benchmark ends by deleting its accounts, and the nodes are now deleting those accounts' messages. Kill the
        # nodes, so that this work does not slow down the next measurement.
        for node in cluster.ids:
            cluster.kill_node(node)
        report = json.loads(output.splitlines()[-1])
        self.assertEqual(report["errors"], 0)
        return {key: float(report[key]) for key in FIGURES}

    def test_cost_of_tls(self) -> None:
        pairs = [
            (self.measure(f"plain-{number}", tls=False), self.measure(f"tls-{number}", tls=True))
            for number in range(PAIRS)
        ]
        for key, title in FIGURES.items():
            plain, encrypted = ([pair[side][key] for pair in pairs] for side in range(2))
            ratios = [second / first for first, second in zip(plain, encrypted)]
            print(
                f"{title}: {statistics.median(plain):,.0f} without TLS "
                f"and {statistics.median(encrypted):,.0f} with it, "
                f"ratio {statistics.median(ratios):.2f} (from {min(ratios):.2f} to {max(ratios):.2f})"
            )


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
