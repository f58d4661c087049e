"""Compares the CPU time of a send in this build with that in another build.

    send_cost_soak.py BASELINE [PAIRS]

BASELINE is the folder that contains the other build's parleyd. Each pair runs `parley bench send` with 64 clients on
two new clusters of three nodes, one of each build, one after the other. Even two runs of the same build differ by a few
percent, so a single pair cannot show a small change. The test therefore computes a confidence interval from many pairs.
It passes only if the whole interval is below 1.03 times the baseline's cost.
"""
import argparse
import math
import statistics
import sys
import unittest
from pathlib import Path

from fixtures import BUILD
from send_benchmark import SendBenchmarkTest

PARSER = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
PARSER.add_argument("baseline", type=Path)
PARSER.add_argument("pairs", type=int, nargs="?", default=60)
OPTIONS = PARSER.parse_args()
FEWEST_PAIRS = 20
if OPTIONS.pairs < FEWEST_PAIRS:
    PARSER.error(f"the confidence interval needs at least {FEWEST_PAIRS} pairs")

RUN_S = 2
ALLOWED_RATIO = 1.03
# The critical value of Student's t for a two-sided 95% interval with 19 degrees of freedom (FEWEST_PAIRS - 1). With
# more pairs, the interval is slightly wider than necessary.
T_CRITICAL = 2.093


def geometric_mean_with_interval(ratios: list[float]) -> tuple[float, float, float]:
    """Returns the geometric mean of the ratios, and the lower and upper end of its 95% confidence interval."""
    logarithms = [math.log(ratio) for ratio in ratios]
    mean = statistics.fmean(logarithms)
    margin = T_CRITICAL * statistics.stdev(logarithms) / math.sqrt(len(ratios))
    return math.exp(mean), math.exp(mean - margin), math.exp(mean + margin)


class SendCostSoak(SendBenchmarkTest):
    def measure_pair(self, number: int) -> float:
        """Returns the ratio of this build's CPU time per send to the baseline's."""
        builds = {"baseline": OPTIONS.baseline, "current": BUILD}
        costs_us = {}
        # The builds take turns at running first, so that a gradual change in the machine's speed favors neither.
        for name in sorted(builds, reverse=number % 2 == 0):
            cluster = self.cluster(3, f"{name}-{number}")
            cluster.build = builds[name]
            costs_us[name] = self.benchmark_sends(cluster, RUN_S)["cpu_us_per_ack"]
        print(
            f"pair {number}: {costs_us['baseline']:.1f} µs in the baseline, {costs_us['current']:.1f} µs in this build",
            flush=True,
        )
        return costs_us["current"] / costs_us["baseline"]

    def test_a_send_costs_at_most_3_percent_more_than_in_the_baseline(self) -> None:
        ratios = [self.measure_pair(number) for number in range(1, OPTIONS.pairs + 1)]
        mean, lower, upper = geometric_mean_with_interval(ratios)
        print(f"CPU per send, relative to the baseline: {mean:.3f} (95% confidence: {lower:.3f} to {upper:.3f})")
        self.assertLessEqual(lower, ALLOWED_RATIO, "a send costs over 3% more CPU time than in the baseline")
        self.assertLessEqual(upper, ALLOWED_RATIO, "inconclusive: the interval includes 1.03; repeat with more pairs")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
