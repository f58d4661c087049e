#!/usr/bin/env python3
"""Measures how a cluster's costs change as it fills, while 64 clients send messages of 200 bytes to three nodes.

    growth.py BUILD [--messages N] [--step-seconds S] [--svg FILE]
    growth.py BUILD --minutes M [--readers N]

After every million messages, prints the sends per second, their p99, and the largest log, state and memory among those
three nodes. Halfway through, a fourth node joins. The output says how long that takes, how much the node receives, and
how the sends are affected. At the end, each node is restarted. --svg plots the figures against the number of messages.

With --minutes, only the load runs, for that long, and twelve lines are printed along the way. --readers adds clients
that read. The last lines give the peak and the trend of a node's memory, and the peak sizes of SQLite's WAL files. The
exit code is 1 if the memory exceeds 200 MB or keeps rising, or if the state's WAL exceeds its bound.
"""
import argparse
import contextlib
import re
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Self

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests/support"))
from local_cluster import Cluster, memory_mib  # noqa: E402

Figures = dict[str, float]  # The measurements of one step (an interval of --step-seconds), by name.

MIB = 1 << 20
MILLION = 1_000_000
JOINING_NODE = 4
COMPARED_STEPS = 12
PRINTED_LINES = 12
MAX_MEMORY_MIB = 200 * MILLION / MIB
# The limit allows for some growth, because a node keeps 1 MiB of page checksums for each GiB of its state.
MAX_TREND_MIB_PER_HOUR = 20
MAX_STATE_WAL_MIB = 128 + 32  # The size of SQLite's WAL that forces a checkpoint, plus one large transaction.
CHARTS = [("log_mib", "log, MiB"), ("state_mib", "state, MiB"), ("memory_mib", "memory, MiB"), ("p99_ms", "p99, ms")]


class Load:
    """Runs parley_load until the end of the `with` block."""

    def __init__(self, cluster: Cluster, step_s: int) -> None:
        servers = cluster.client_addresses()
        self.step_s = step_s
        self.process = subprocess.Popen(
            [
                cluster.build / "parley_load",
                "--servers",
                servers,
                "--clients",
                "64",
                "--seconds",
                str(step_s),
                "--repeats",
                "1000000",
            ],
            stdout=subprocess.PIPE,
            text=True,
        )

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.communicate()

    def step(self) -> Figures:
        """Waits for the next step of the load, and returns its sends per second and its p99."""
        assert self.process.stdout
        line = self.process.stdout.readline()
        found = re.search(r"(\d+) sends/s.*p99 +([\d.]+)", line)
        assert found, f"unexpected output of parley_load: {line}"
        return {"rate": int(found[1]), "p99_ms": float(found[2])}


def size_mib(folder: Path, excluding: str = "-") -> float:
    """Returns the size of the folder without its sub-folder `excluding`. Files may be deleted during the scan."""
    sizes = []
    for file in folder.rglob("*"):
        if excluding not in file.relative_to(folder).parts:
            try:
                sizes.append(file.stat().st_size if file.is_file() else 0)
            except FileNotFoundError:
                continue
    return sum(sizes) / MIB


def received_mib(process: subprocess.Popen[bytes]) -> float:
    """Returns how much the process has received on the TCP connections that are still open."""
    lines = subprocess.run(["ss", "-tinpOH"], check=True, capture_output=True, text=True).stdout.splitlines()
    own = [line for line in lines if f"pid={process.pid}," in line]
    return sum(int(count) for line in own for count in re.findall(r"bytes_received:(\d+)", line)) / MIB


def resource_usage(cluster: Cluster) -> Figures:
    folders = [cluster.data_folder(node) for node in cluster.ids]
    return {
        "log_mib": max(size_mib(folder / "log") for folder in folders),
        "state_mib": max(size_mib(folder, excluding="log") for folder in folders),
        "memory_mib": max(memory_mib(cluster.running[node].pid, "VmRSS") for node in cluster.ids),
    }


def start(cluster: Cluster, node: int) -> tuple[float, float]:
    """Starts a node.

    Returns the seconds until it is ready (it votes and has a leader), and the MiB that it received.
    """
    started = time.monotonic()
    cluster.start_node(node, timeout_s=1_800)
    return time.monotonic() - started, received_mib(cluster.running[node])


def describe(steps: list[Figures]) -> str:
    return (
        f"{statistics.median(step['rate'] for step in steps):,.0f} sends/s, "
        f"p99 {statistics.median(step['p99_ms'] for step in steps):.1f} ms"
    )


def fill(cluster: Cluster, messages: int, step_s: int) -> list[Figures]:
    """Sends at least `messages` messages, and adds a node halfway. Returns the figures of every step."""
    steps = [{"messages": 0, "p99_ms": 0.0} | resource_usage(cluster)]
    joining, first, last = None, 0, 0
    with Load(cluster, step_s) as load, ThreadPoolExecutor(1) as helper:
        while steps[-1]["messages"] < messages or last == 0 or len(steps) < last + COMPARED_STEPS:
            if joining is None and steps[-1]["messages"] >= messages / 2:
                joining, first = helper.submit(start, cluster, JOINING_NODE), len(steps)
            step = load.step()
            before = steps[-1]["messages"]
            steps.append({"messages": before + step["rate"] * step_s} | step | resource_usage(cluster))
            if steps[-1]["messages"] // MILLION > before // MILLION:
                print(
                    "{messages:>11,} messages  log {log_mib:4.0f}  state {state_mib:5.0f}  memory {memory_mib:4.0f} MiB"
                    "  p99 {p99_ms:5.1f} ms  {rate:6,} sends/s".format(**steps[-1]),
                    flush=True,
                )
            if joining and joining.done() and last == 0:
                last = len(steps)
                print(
                    "a fourth node joined: it voted after {:.1f} s, and received {:.0f} MiB".format(*joining.result()),
                    flush=True,
                )
    print(
        f"others, before: {describe(steps[max(1, first - COMPARED_STEPS):first])}; "
        f"meanwhile: {describe(steps[first:last])}; then: {describe(steps[last:last + COMPARED_STEPS])}",
        flush=True,
    )
    return steps


@contextlib.contextmanager
def reading(cluster: Cluster, clients: int) -> Iterator[None]:
    """Runs clients that read the newest messages of their conversations, until the end of the `with` block."""
    with subprocess.Popen(
        [
            cluster.build / "parley",
            "--servers",
            cluster.client_addresses(),
            "bench",
            "read",
            "--clients",
            str(clients),
            "--seconds",
            "86400",
        ],
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
    ) as process:
        try:
            yield
            assert process.poll() is None, "the readers have stopped early"
        finally:
            process.kill()


@contextlib.contextmanager
def watching_wal_sizes(cluster: Cluster) -> Iterator[Figures]:
    """Yields the largest sizes so far, in MiB, of SQLite's WAL files for any node's state and search index.

    A node shrinks a large WAL at once, so the sizes are sampled far more often than the other figures.
    """
    peaks = {"state": 0.0, "search": 0.0}
    stop = threading.Event()

    def sample() -> None:
        while not stop.wait(0.1):
            for name in peaks:
                for file in cluster.folder.glob(f"n*/{name}*.db-wal"):
                    with contextlib.suppress(FileNotFoundError):
                        peaks[name] = max(peaks[name], file.stat().st_size / MIB)

    with ThreadPoolExecutor(1) as pool:
        sampler = pool.submit(sample)
        try:
            yield peaks
        finally:
            stop.set()
        sampler.result()


def run_for_minutes(cluster: Cluster, minutes: float, step_s: int, readers: int) -> bool:
    """Returns whether the nodes' memory and SQLite's WAL for the state have stayed within their limits."""
    steps: list[Figures] = []
    steps_per_line = max(1, round(minutes * 60 / step_s / PRINTED_LINES))
    with Load(cluster, step_s) as load, reading(
        cluster, readers
    ) if readers else contextlib.nullcontext(), watching_wal_sizes(cluster) as wal_mib:
        for _ in range(PRINTED_LINES):
            latest = [load.step() | resource_usage(cluster) for _ in range(steps_per_line)]
            steps += latest
            memory, log = (max(step[key] for step in latest) for key in ("memory_mib", "log_mib"))
            print(
                f"minute {len(steps) * step_s / 60:5.1f}: {sum(step['rate'] for step in steps) * step_s:>11,} "
                f"messages; at most: memory {memory:.0f} MiB, log {log:.0f} MiB, WAL {wal_mib['state']:.0f} MiB; "
                f"{describe(latest)}",
                flush=True,
            )
    peak = max(memory_mib(process.pid) for process in cluster.running.values())
    # The caches fill during the first half, so only the second half shows whether the memory keeps rising.
    settled = [step["memory_mib"] for step in steps[len(steps) // 2 :]]
    trend = statistics.linear_regression([number * step_s / 3_600 for number in range(len(settled))], settled).slope
    print(
        f"memory of a node: peak {peak} MiB (limit {MAX_MEMORY_MIB:.0f}), "
        f"trend in the second half {trend:+.1f} MiB an hour (limit {MAX_TREND_MIB_PER_HOUR})"
    )
    print(
        f"WAL: peak {wal_mib['state']:.0f} MiB for the state (limit {MAX_STATE_WAL_MIB}), "
        f"{wal_mib['search']:.0f} MiB for the search index"
    )
    return peak <= MAX_MEMORY_MIB and trend <= MAX_TREND_MIB_PER_HOUR and wal_mib["state"] <= MAX_STATE_WAL_MIB


def draw(steps: list[Figures], file: Path) -> None:
    """Writes an SVG with one small chart per figure. Each chart has its own scale, which starts at 0."""
    width, height, gap = 320, 130, 60
    parts = [
        f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {2 * (width + gap)} {2 * (height + gap)}" '
        'font-family="sans-serif" font-size="12" fill="#555">',
        '<rect width="100%" height="100%" fill="#fff"/>',
    ]
    total_messages = steps[-1]["messages"]
    for number, (key, title) in enumerate(CHARTS):
        left, top = 45 + number % 2 * (width + gap), 25 + number // 2 * (height + gap)
        highest = max(step[key] for step in steps) or 1
        points = " ".join(
            f"{left + width * step['messages'] / total_messages:.1f},{top + height * (1 - step[key] / highest):.1f}"
            for step in steps
        )
        parts += [
            f'<text x="{left}" y="{top - 8}" font-weight="bold">{title}</text>',
            f'<text x="{left - 5}" y="{top + 8}" text-anchor="end">{highest:,.0f}</text>',
            f'<text x="{left - 5}" y="{top + height}" text-anchor="end">0</text>',
            f'<text x="{left + width}" y="{top + height + 15}" text-anchor="end">'
            f"{total_messages / 1e6:.1f} million messages</text>",
            f'<path d="M{left},{top}v{height}h{width}" fill="none" stroke="#bbb"/>',
            f'<polyline points="{points}" fill="none" stroke="#2563eb" stroke-width="1.5"/>',
        ]
    file.write_text("\n".join([*parts, "</svg>"]) + "\n")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=Path)
    parser.add_argument("--messages", type=int, default=10 * MILLION)
    parser.add_argument("--step-seconds", type=int, default=10)
    parser.add_argument("--minutes", type=float)
    parser.add_argument("--readers", type=int, default=0)
    parser.add_argument("--svg", type=Path)
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="parley-growth-") as folder, Cluster(
        arguments.build.resolve(), folder, 3
    ) as cluster:
        cluster.start()
        if arguments.minutes:
            return 0 if run_for_minutes(cluster, arguments.minutes, arguments.step_seconds, arguments.readers) else 1
        steps = fill(cluster, arguments.messages, arguments.step_seconds)
        for node in list(cluster.running):
            cluster.stop_node(node)
            print(f"node {node}, restarted: ready after {start(cluster, node)[0]:.2f} s", flush=True)
        if arguments.svg:
            draw(steps, arguments.svg)
    return 0


if __name__ == "__main__":
    sys.exit(main())
