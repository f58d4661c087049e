#!/usr/bin/python3
"""Draws each measurement's ratio to its baseline, with one dot for each round and a bar for the median.

    plot_ratios.py docs/images/ratios.svg RESULTS.json...

The benchmarks write these files when they are given the option --json. Each file has a list named "comparisons":

    {"comparisons": [{"name": "Upload of a 200 MB file", "unit": "MB/s", "values": [81, 79, 85],
                      "baseline": "hashing and syncing three copies", "baseline_values": [100, 98, 104]}]}

The two lists of a comparison have one number for each round. This script needs Debian's package python3-matplotlib.
"""
import argparse
import json
import math
import statistics
from dataclasses import dataclass
from pathlib import Path

import matplotlib
from matplotlib.axes import Axes
from matplotlib.figure import Figure

COLOUR = "#2563eb"
INCHES_PER_ROW = 0.42


@dataclass(frozen=True)
class Comparison:
    name: str
    unit: str
    baseline: str
    ratios: list[float]

    @property
    def is_rate(self) -> bool:
        """Whether a higher value is better. All other units are costs, such as a time or an amount of memory."""
        return self.unit.endswith("/s")


def read_comparisons(file: Path) -> list[Comparison]:
    return [
        Comparison(
            entry["name"],
            entry["unit"],
            entry["baseline"],
            [value / baseline for value, baseline in zip(entry["values"], entry["baseline_values"], strict=True)],
        )
        for entry in json.loads(file.read_text())["comparisons"]
    ]


def draw(axes: Axes, title: str, comparisons: list[Comparison]) -> None:
    for row, comparison in enumerate(comparisons):
        median = statistics.median(comparison.ratios)
        axes.plot(comparison.ratios, [row] * len(comparison.ratios), "o", color=COLOUR, alpha=0.4, markersize=5)
        axes.plot([median], [row], "|", color="black", markersize=14, markeredgewidth=2)
        axes.text(1.02, row, f"{median:.2f}", transform=axes.get_yaxis_transform(), verticalalignment="center")
    axes.set_yticks(
        range(len(comparisons)), [f"{comparison.name}\nbaseline: {comparison.baseline}" for comparison in comparisons]
    )
    axes.set_ylim(len(comparisons) - 0.5, -0.5)

    # The axis is logarithmic, so that half of the baseline and twice the baseline are equally far from 1.
    exponents = [0.0, *(math.log2(ratio) for comparison in comparisons for ratio in comparison.ratios)]
    ticks = [2.0**exponent for exponent in range(math.floor(min(exponents)), math.ceil(max(exponents)) + 1)]
    axes.set_xscale("log", base=2)
    axes.set_xticks(ticks, [f"{tick:.3g}" for tick in ticks])
    axes.axvline(1, color="#555", linewidth=1)
    axes.grid(axis="x", color="#ddd")
    axes.set_title(title, loc="right", fontweight="bold")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("image", type=Path, help="the file to write; its extension selects the format")
    parser.add_argument("results", type=Path, nargs="+")
    arguments = parser.parse_args()
    comparisons = [comparison for file in arguments.results for comparison in read_comparisons(file)]
    panels = {
        title: rows
        for title, rows in {
            "Rate relative to the baseline (higher is better)": [
                comparison for comparison in comparisons if comparison.is_rate
            ],
            "Cost relative to the baseline (lower is better)": [
                comparison for comparison in comparisons if not comparison.is_rate
            ],
        }.items()
        if rows
    }
    if not panels:
        parser.error("the files contain no comparisons")

    # With a fixed salt and no date, the same results always give the same SVG file.
    matplotlib.rcParams.update({"font.size": 8, "svg.fonttype": "none", "svg.hashsalt": "parley"})
    figure = Figure(figsize=(9, INCHES_PER_ROW * len(comparisons) + 0.7 * len(panels)), layout="constrained")
    grid = figure.add_gridspec(len(panels), height_ratios=[len(rows) for rows in panels.values()])
    for number, (title, rows) in enumerate(panels.items()):
        draw(figure.add_subplot(grid[number]), title, rows)
    figure.savefig(arguments.image, metadata={"Date": None})


if __name__ == "__main__":
    main()
