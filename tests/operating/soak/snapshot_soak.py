#!/usr/bin/env python3
"""Measures how fast a fourth node downloads the state of a cluster, and how that affects other clients' sends.

Each transfer is paired with a baseline under the same conditions: the same file is sent over loopback, hashed with
SHA-256, written and synced. A transfer is timed from the start of the sender's copy until the new node opens the state.

quiet: no client sends. steady: clients send 1,000 messages a second. busy: 64 clients send as fast as they can.
20ms, 80ms: like quiet, with that round-trip time to the new node. Without an argument, all parts run.

The chat is created once, and is kept in build/soak-data for later runs.
"""
import argparse
import contextlib
import hashlib
import json
import os
import random
import re
import shutil
import socket
import statistics
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from fixtures import (
    BUILD,
    PASSWORD,
    ROOT,
    TIMEOUT_S,
    Cluster,
    DelayedLink,
    free_port,
    memory_mib,
    register,
    restore_without_log,
    send,
    wait_until,
)

Figures = dict[str, float]  # The measurements of one transfer and its baseline, by name.

MEMBERS = (1, 2, 3)
PHASES = ("copy", "transfer", "verify", "install")
LOADS = {"steady": ["--rate", "1000"], "busy": []}  # The options of `parley bench send`.
ROUND_TRIPS_S = {"20ms": 0.02, "80ms": 0.08}
USUAL_S = 2  # Under load, the usual speed of sends is measured for this long before and after each transfer.
PARTS = ["quiet", *ROUND_TRIPS_S, *LOADS]


def run(*command: object) -> None:
    subprocess.run([str(word) for word in command], check=True, stdout=subprocess.DEVNULL, timeout=10 * TIMEOUT_S)


def wait_for_search_index(cluster: Cluster, node: int) -> None:
    """Waits until the node's search index is complete, so that building it does not disturb the measurements."""
    token = cluster.call("AccountService/LogIn", node=node, name="ann", password=PASSWORD)["token"]
    wait_until(
        lambda: not cluster.call("MessageService/SearchMessages", token, node, query="any").get("incomplete"),
        "the search index is complete",
        10 * TIMEOUT_S,
    )


def prepared_folder(messages: int) -> Path:
    """Returns the data folder of a single node that holds the chat, and creates that folder if it is missing.

    The node is restored from a backup. Its log therefore lacks the messages, and every other node needs a snapshot.
    """
    prepared = ROOT / f"build/soak-data/snapshot-{messages}"
    if prepared.exists():
        return prepared
    prepared.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=prepared.parent) as folder, Cluster(BUILD, folder, 1) as cluster:
        cluster.start()
        token, rng = register(cluster), random.Random(1)
        register(cluster, "ben")
        for _ in range(messages // 1_000):
            send(cluster, token, [rng.randbytes(100).hex() for _ in range(1_000)], "ben")
        restore_without_log(cluster)
        cluster.start()
        wait_for_search_index(cluster, 1)
        cluster.stop()
        cluster.data_folder(1).rename(prepared)
    return prepared


def start_members(cluster: Cluster, prepared: Path) -> None:
    shutil.copytree(prepared, cluster.data_folder(1))
    cluster.start()
    for node in MEMBERS[1:]:
        cluster.data_folder(node).mkdir(mode=0o700)
        shutil.copy(prepared / "search.db", cluster.data_folder(node))
        cluster.launch(node)
    for node in MEMBERS:
        wait_until(lambda: cluster.is_ready(node), f"node {node} is ready")
    for node in MEMBERS:
        wait_for_search_index(cluster, node)
    os.sync()


def replace_leader(cluster: Cluster) -> int:
    """Restarts the leader, so that it cannot reuse the snapshot of an earlier transfer. Returns the next leader."""
    old = wait_until(cluster.leader, "a leader is known")
    cluster.stop_node(old)
    cluster.start_node(old)
    return int(wait_until(cluster.leader, "a leader is known"))


def time_when(condition: Callable[[], object], interval_s: float) -> float:
    """Polls the condition, and returns the time at which it became true."""
    give_up_at = time.monotonic() + 10 * TIMEOUT_S
    while not condition():
        assert time.monotonic() < give_up_at, "the transfer is stuck"
        time.sleep(interval_s)
    return time.monotonic()


def send_totals(cluster: Cluster) -> list[float]:
    """Returns the current time, the number of SendMessage calls that the members have answered, and the sum of their
    latencies in seconds.
    """
    text = b"".join(cluster.request(node, "GET", "/metrics")[2] for node in MEMBERS).decode()
    return [
        time.monotonic(),
        *(
            sum(map(float, re.findall(rf'duration_seconds_{total}\{{method="[^"]*SendMessage"\}} (\S+)', text)))
            for total in ("count", "sum")
        ),
    ]


def sends_between(before: list[float], after: list[float], name: str) -> Figures:
    elapsed_s, sends, latency_s = (end - start for start, end in zip(before, after))
    return {f"{name} rate": sends / elapsed_s, f"{name} latency": 1_000 * latency_s / max(sends, 1)}


def usual_sends(cluster: Cluster) -> Figures:
    """Measures the sends while no snapshot is being transferred."""
    before = send_totals(cluster)
    time.sleep(USUAL_S)
    return sends_between(before, send_totals(cluster), "usual")


def time_transfer(cluster: Cluster, leader: int, node: int, has_load: bool) -> tuple[Path, Figures]:
    """Follows the transfer to a node that has just been launched. Returns the leader's snapshot, and the figures."""
    sender, receiver = cluster.data_folder(leader), cluster.data_folder(node)

    def is_received(size_bytes: int) -> bool:
        try:
            return (receiver / "incoming.db").stat().st_size >= size_bytes
        except FileNotFoundError:
            return (receiver / "state-2.db").exists()

    interval_s = 0.02 if has_load else 0.005  # Frequent polling would itself delay the sends.
    times = [time_when(lambda: any(sender.glob("copy-*.db")), interval_s)]
    snapshot = next(sender.glob("copy-*.db"))
    ends: list[Callable[[], object]] = [
        lambda: is_received(0),
        lambda: is_received(snapshot.stat().st_size),
        (receiver / "state-2.db").exists,
        lambda: cluster.metric(node, "parley_applied_index") > 0,
    ]
    totals = [send_totals(cluster)] if has_load else []
    for has_ended in ends:
        times.append(time_when(has_ended, interval_s))
        if has_load:
            totals.append(send_totals(cluster))
    size_mb = snapshot.stat().st_size / 1e6
    figures = {phase: end - start for phase, start, end in zip(PHASES, times, times[1:])}
    for phase, before, after in zip(PHASES, totals, totals[1:]):
        figures |= sends_between(before, after, phase)
    if has_load:
        figures |= sends_between(totals[0], totals[-1], "snapshot")
    return snapshot, figures | {"MB": size_mb, "speed": size_mb / (times[-1] - times[0])}


def time_baseline(source: Path, target: Path) -> float:
    """Copies, hashes and syncs the file over loopback. Returns the speed in MB/s."""

    def send_file(address: tuple[str, int]) -> None:
        with socket.create_connection(address) as connection, source.open("rb") as file:
            connection.sendfile(file)

    started = time.monotonic()
    with socket.create_server(("127.0.0.1", 0)) as server, ThreadPoolExecutor(1) as pool, target.open("wb", 0) as file:
        sender = pool.submit(send_file, server.getsockname())
        digest, buffer = hashlib.sha256(), memoryview(bytearray(1 << 20))
        with server.accept()[0] as connection:
            while size := connection.recv_into(buffer, len(buffer), socket.MSG_WAITALL):
                digest.update(buffer[:size])
                file.write(buffer[:size])
        sender.result()
        os.fsync(file.fileno())
        return file.tell() / 1e6 / (time.monotonic() - started)


def measure_pair(cluster: Cluster, node: int, part: str, new_node_build: Path) -> Figures:
    leader = replace_leader(cluster)
    figures: Figures = {}
    if part in LOADS:
        time.sleep(0.5)  # The clients reconnect during this pause.
        figures = usual_sends(cluster)
    with contextlib.ExitStack() as stack:
        if part in ROUND_TRIPS_S:
            # The link delays only the direction in which the pieces travel, so its delay is the whole round-trip time.
            cluster.peer[node] = free_port()
            link = stack.enter_context(DelayedLink(cluster.peer[node], ROUND_TRIPS_S[part]))
            cluster.flags[node] = ["--advertise-peer", link.address]
        cluster.build = new_node_build
        cluster.launch(node)
        cluster.build = BUILD
        snapshot, transfer = time_transfer(cluster, leader, node, part in LOADS)
        transfer |= {
            "sender memory": memory_mib(cluster.running[leader].pid),
            "receiver memory": memory_mib(cluster.running[node].pid),
        }
        cluster.kill_node(node)
    if part in LOADS:
        figures = {name: (figures[name] + later) / 2 for name, later in usual_sends(cluster).items()}
    before = send_totals(cluster)
    figures |= transfer | {"baseline": time_baseline(snapshot, cluster.data_folder(node) / "baseline")}
    figures |= sends_between(before, send_totals(cluster), "baseline")
    run(BUILD / "parley", "cluster", "remove", node, "--force", "--data", cluster.data_folder(leader))
    shutil.rmtree(cluster.data_folder(node))
    return figures


@contextlib.contextmanager
def sending(cluster: Cluster, options: list[str]) -> Iterator[None]:
    servers = ",".join(f"127.0.0.1:{cluster.client[node]}" for node in MEMBERS)
    sent_before = send_totals(cluster)[1]
    with subprocess.Popen(
        [BUILD / "parley", "--servers", servers, "bench", "send", "--seconds", "3600", *options],
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
    ) as load:
        try:
            wait_until(lambda: send_totals(cluster)[1] > sent_before, "the clients send")
            yield
        finally:
            load.kill()


def report(part: str, pairs: list[Figures]) -> None:
    def median(name: str, relative_to: str = "") -> float:
        return statistics.median(pair[name] / pair.get(relative_to, 1) for pair in pairs)

    print(
        f"{part}: {median('MB'):.0f} MB at {median('speed'):.0f} MB/s, baseline {median('baseline'):.0f} MB/s, "
        f"ratio {median('speed', 'baseline'):.2f}; " + ", ".join(f"{phase} {median(phase):.2f} s" for phase in PHASES),
        flush=True,
    )
    print(
        f"  peak memory: {median('sender memory'):.0f} MiB at the sender, "
        f"{median('receiver memory'):.0f} MiB at the new node",
        flush=True,
    )
    if part in LOADS:
        print(
            f"  usually {median('usual rate'):,.0f} sends/s, "
            f"with a mean latency of {median('usual latency'):.2f} ms in the node"
        )
        for name, title in (("snapshot", "all phases"), *zip(PHASES[:3], PHASES), ("baseline", "baseline")):
            print(
                f"  {title}: {median(f'{name} rate', 'usual rate'):.2f} times the rate, "
                f"{median(f'{name} latency', 'usual latency'):.2f} times the latency",
                flush=True,
            )


def comparisons(part: str, pairs: list[Figures]) -> list[dict[str, object]]:
    """Returns each measurement of the part beside its baseline, in the form from which the plots are drawn."""

    def compare(name: str, unit: str, key: str, baseline: str, baseline_key: str) -> dict[str, object]:
        return {
            "name": f"{name} ({part})",
            "unit": unit,
            "values": [pair[key] for pair in pairs],
            "baseline": baseline,
            "baseline_values": [pair[baseline_key] for pair in pairs],
        }

    found = [
        compare("A new node takes the state", "MB/s", "speed", "copying, hashing and syncing the file", "baseline")
    ]
    if part in LOADS:
        found.append(compare("Sends during a snapshot", "sends/s", "snapshot rate", "no snapshot", "usual rate"))
        found.append(
            compare("Latency of sends during a snapshot", "ms", "snapshot latency", "no snapshot", "usual latency")
        )
    return found


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("parts", nargs="*", metavar="PART")
    parser.add_argument("--pairs", type=int, default=5)
    parser.add_argument("--messages", type=int, default=300_000)
    parser.add_argument(
        "--new-node-build",
        type=Path,
        default=BUILD,
        help="the folder of the new node's parleyd, such as an older release",
    )
    parser.add_argument("--json", type=Path, metavar="FILE", help="write the figures of all pairs to this file")
    arguments = parser.parse_args()
    if not set(arguments.parts) <= set(PARTS):
        parser.error(f"the parts are {', '.join(PARTS)}")
    prepared = prepared_folder(arguments.messages)
    found: dict[str, list[Figures]] = {}
    with tempfile.TemporaryDirectory(prefix="parley-snapshot-") as folder, Cluster(BUILD, folder, 1) as cluster:
        start_members(cluster, prepared)
        for number, part in enumerate(arguments.parts or PARTS):
            first_node = len(MEMBERS) + 1 + number * arguments.pairs
            with sending(cluster, LOADS[part]) if part in LOADS else contextlib.nullcontext():
                found[part] = [
                    measure_pair(cluster, node, part, arguments.new_node_build)
                    for node in range(first_node, first_node + arguments.pairs)
                ]
            report(part, found[part])
    if arguments.json:
        compared = [comparison for part, pairs in found.items() for comparison in comparisons(part, pairs)]
        arguments.json.write_text(json.dumps({"comparisons": compared, "pairs": found}, indent=1) + "\n")


if __name__ == "__main__":
    main()
