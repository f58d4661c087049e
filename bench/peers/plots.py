#!/usr/bin/env python3
"""Draws latency against throughput, and the CPU time of a send by component.

    peers.py --only etcd --grpc-clients stock --loads single,16,leader,256,spread,many \
        --seconds 3 --warmup-seconds 1 --json FIGURES
    plots.py FIGURES docs/images/sends.svg
"""
import argparse
import json
import math
import statistics
from pathlib import Path
from typing import Any

Loads = dict[str, Any]  # The object "loads" in the JSON that peers.py writes.

PRODUCTS = {"parley": ("Parley", "#2563eb"), "etcd": ("etcd", "#c2410c"), "rabbitmq": ("RabbitMQ", "#15803d")}
# The components into which the chart divides the CPU time. Each has a label, a colour and the names of its threads. The
# names "…/ended" stand for threads that exited during the measurement, which are the ones that checkpoint the state.
# The last component includes all remaining threads.
PARTS: list[tuple[str, str, list[str]]] = [
    ("leader: calls, consensus", "#1e3a8a", ["leader/gateway"]),
    ("followers: calls, consensus", "#60a5fa", ["followers/gateway"]),
    ("states", "#f59e0b", ["leader/apply", "followers/apply", "leader/ended", "followers/ended"]),
    ("logs, and the rest", "#a855f7", []),
]
BARS = {"leader": "at the leader", "spread": "spread over the nodes", "many": "128 sends in a call"}
TOP, HEIGHT, WIDTH = 35, 220, 320


def text(x: float, y: float, content: str, attributes: str = "") -> str:
    return f'<text x="{x:.1f}" y="{y:.1f}" {attributes}>{content}</text>'


def curves(loads: Loads, left: int) -> list[str]:
    steps = sorted(
        (load for name, load in loads.items() if name not in ("spread", "many", "read", "read-spread")),
        key=lambda load: load["clients"],
    )
    max_rate = max(figures["operations_per_s"] for load in steps for figures in load["medians"].values())
    grid = math.ceil(max_rate / 4_000) * 1_000

    def position(rate: float, p99_ms: float) -> tuple[float, float]:
        return left + WIDTH * rate / (4 * grid), TOP + HEIGHT * (1 - math.log10(max(p99_ms, 1)) / 3)

    clients = ", ".join(str(load["clients"]) for load in steps)
    elements = [
        text(left, TOP - 15, f"p99 in ms, with {clients} clients", 'font-weight="bold"'),
        text(left + WIDTH / 2, TOP + HEIGHT + 34, "durable writes a second", 'text-anchor="middle"'),
    ]
    for ms in (1, 10, 100, 1_000):
        y = position(0, ms)[1]
        elements += [
            f'<path d="M{left},{y:.1f}h{WIDTH}" stroke="#ddd"/>',
            text(left - 5, y + 4, f"{ms:,}", 'text-anchor="end"'),
        ]
    elements += [
        text(position(i * grid, 1)[0], TOP + HEIGHT + 16, f"{i * grid:,}", 'text-anchor="middle"') for i in range(5)
    ]
    for row, product in enumerate(name for name in PRODUCTS if name in steps[0]["medians"]):
        name, colour = PRODUCTS[product]
        points = [
            position(load["medians"][product]["operations_per_s"], load["medians"][product]["p99_ms"]) for load in steps
        ]
        line = " ".join(f"{x:.1f},{y:.1f}" for x, y in points)
        elements += [
            f'<polyline points="{line}" fill="none" stroke="{colour}" stroke-width="1.5"/>',
            *(f'<circle cx="{x:.1f}" cy="{y:.1f}" r="3" fill="{colour}"/>' for x, y in points),
            text(left + 8, TOP + 18 + 16 * row, name, f'fill="{colour}"'),
        ]
    return elements


def costs(loads: Loads, left: int) -> list[str]:
    shown = {title: loads[name] for name, title in BARS.items() if name in loads}
    scale = WIDTH / max(load["medians"]["parley"]["cpu_us"] for load in shown.values())
    elements = [text(left, TOP - 15, "CPU of all nodes for a send, µs", 'font-weight="bold"')]
    for row, (title, load) in enumerate(shown.items()):
        total, x, y = load["medians"]["parley"]["cpu_us"], float(left), TOP + 20 + 55 * row
        shares = [
            statistics.mean(
                sum(figures.get(f"cpu_us/{thread}", 0) for thread in threads) / figures["cpu_us"]
                for figures in load["rounds"]["parley"]
            )
            for _, _, threads in PARTS[:-1]
        ]
        elements.append(text(left, y - 6, f"{title}: {total:.0f}"))
        for (_, colour, _), share in zip(PARTS, [*shares, 1 - sum(shares)], strict=True):
            width = share * total * scale
            elements.append(f'<rect x="{x:.1f}" y="{y}" width="{width:.1f}" height="24" fill="{colour}"/>')
            if width > 18:
                elements.append(text(x + width / 2, y + 16, f"{share * total:.0f}", 'text-anchor="middle" fill="#fff"'))
            x += width
    for row, (name, colour, _) in enumerate(PARTS):
        y = TOP + 185 + 18 * row
        elements += [
            f'<rect x="{left}" y="{y - 10}" width="11" height="11" fill="{colour}"/>',
            text(left + 17, y, name),
        ]
    return elements


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("figures", type=Path)
    parser.add_argument("svg", type=Path)
    arguments = parser.parse_args()
    loads = json.loads(arguments.figures.read_text())["loads"]
    if "parley" not in loads.get("leader", {}).get("medians", {}):
        parser.error("the figures must be from a single Parley build and include the load 'leader'")
    arguments.svg.write_text(
        "\n".join(
            [
                '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 760 300" '
                'font-family="sans-serif" font-size="12" fill="#555">',
                '<rect width="100%" height="100%" fill="#fff"/>',
                *curves(loads, 45),
                *costs(loads, 425),
                "</svg>\n",
            ]
        )
    )


if __name__ == "__main__":
    main()
