"""Compares the throughput and the CPU time of sends with and without TLS.

    tls_cost_soak.py [SECONDS]

Each of five pairs runs `parley bench send` for SECONDS on two new clusters of three nodes, one after the other. One
cluster uses TLS for its clients and between its nodes. The 64 clients are spread over the nodes.
"""
import argparse
import statistics
import sys
import unittest

from send_benchmark import SendBenchmarkTest

PARSER = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
PARSER.add_argument("seconds", type=int, nargs="?", default=5)
OPTIONS = PARSER.parse_args()
PAIRS = 5
# The keys of the benchmark's report that are compared, with their titles.
FIGURES = {"acknowledged_per_s": "sends per second", "cpu_us_per_ack": "CPU per send, µs"}


class TlsCostSoak(SendBenchmarkTest):
    def measure(self, name: str, tls: bool) -> dict[str, float]:
        report = self.benchmark_sends(self.cluster(3, name, tls), OPTIONS.seconds)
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
