#!/usr/bin/env python3
"""Compares Parley with etcd and RabbitMQ on this machine, with durable writes of 200 bytes from the same clients.

    peers.py [BUILD] [--only etcd] [--parleyd PATH]... [--loads leader,spread,single,many,read] [--json FILE]

All clusters run the whole time, and each round loads one after the other. Every second round uses the reverse order, so
that no cluster is always first. After each load, the benchmark waits until that cluster is idle. "later CPU" is the
time that the nodes spend meanwhile, for each operation. Parley uses it to index the new messages for search.

The output has each system's medians over the rounds. It also has the median, minimum and maximum of the ratios between
systems within a round. On a noisy machine, rely on the ratios, and use more and shorter rounds. "CPU" is the time that
all nodes spend on one operation. The clients' CPU time is shown too, because they share the machine. plots.py and
../plot_ratios.py draw the figures that --json writes.

The loads "read" and "read-spread" are linearizable reads of 20 such values: Parley lists a conversation's newest
messages, and etcd reads a range of keys. If the matching load of writes ("leader" or "spread") runs too, the output
also has each system's ratio of reads to writes.

Each load is measured separately with two implementations of the gRPC client. In each comparison, Parley and etcd use
the same one. The "lean" client is built directly on libnghttp2, and leaves most of the CPU time to the nodes. The
"stock" client is gRPC's own for C++. In the JSON, "loads_by_grpc_client" has the figures for each implementation, and
"loads" repeats those for the first.

To compare two builds of Parley, name both. The ratio is that of the later build to the first:

    peers.py --only parley --parleyd OLD/parleyd --parleyd build/release/parleyd
"""
import argparse
import json
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from contextlib import AbstractContextManager, ExitStack
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import Self

import clusters
import prefilled_cluster

ROOT = Path(__file__).resolve().parents[2]
PEERS = {"etcd": clusters.etcd, "rabbitmq": clusters.rabbitmq}
GRPC_CLIENTS = ["lean", "stock"]
# For this long after a session has made an ordinary (not bulk) read or write, a Parley node throttles the bulk sends of
# other sessions to about 32 messages at a time (src/service/limits/recent_callers.h). Before it measures bulk sends,
# the benchmark therefore waits until any throttling that an earlier load caused has ended.
BULK_THROTTLE_S = 10
COLUMNS = {
    "operations_per_s": "operations/s",
    "p50_ms": "p50, ms",
    "p99_ms": "p99, ms",
    "cpu_us": "CPU, µs",
    "clients_cpu_us": "clients' CPU, µs",
    "later_cpu_us": "later CPU, µs",
}
# The later CPU time gets no ratio, because it is often zero.
COMPARED_COLUMNS = [key for key in COLUMNS if key != "later_cpu_us"]
DIGITS = {"operations_per_s": 0, "p50_ms": 2, "p99_ms": 1, "cpu_us": 1, "clients_cpu_us": 1, "later_cpu_us": 1}

# The keys are those of COLUMNS, and keys such as "cpu_us/leader/apply" for the CPU time by role and thread.
Figures = dict[str, float]
Rounds = dict[str, list[Figures]]  # The figures of one load, by contestant and round.
LoadKey = tuple[str, str]  # The names of a gRPC client and of a load.


@dataclass(frozen=True)
class Contestant:
    name: str
    product: str
    program: str
    start: Callable[[Path, int], AbstractContextManager[clusters.Cluster]]


@dataclass(frozen=True)
class Load:
    title: str
    clients: int
    spread: bool  # Whether the clients are spread over all nodes, or all use the leader.
    # The number of writes that a client of Parley sends in one call. The other systems get one write in each call. For
    # those systems, `clients` is multiplied by this number, so that all systems have equally many writes in flight.
    writes_per_call: int = 1
    reads_beside: str = ""  # For a load of reads, the name of the load of writes that it is compared with.
    grpc_client: str = "lean"


def loads(clients: int) -> dict[str, Load]:
    return {
        "leader": Load(f"{clients} clients at the leader", clients, False),
        "spread": Load(f"{clients} clients spread over the nodes", clients, True),
        "single": Load("1 client at the leader", 1, False),
        "many": Load("8 clients with 128 sends in a call, or 1,024 single writes", 8, False, 128),
        "read": Load(f"{clients} readers at the leader", clients, False, reads_beside="leader"),
        "read-spread": Load(f"{clients} readers spread over the nodes", clients, True, reads_beside="spread"),
    } | {str(count): Load(f"{count} clients at the leader", count, False) for count in (4, 16, 256, 1024)}


def contestants(programs: list[Path], peers: list[str], folder: Path) -> list[Contestant]:
    """Copies each parleyd into `folder`, so that a rebuild during the benchmark does not affect it."""
    found = []
    for number, program in enumerate(programs, 1):
        (copy := folder / f"build-{number}").mkdir()
        shutil.copy(program, copy / "parleyd")
        name = "parley" if len(programs) == 1 else f"parley {number}"
        found.append(Contestant(name, "parley", str(program), partial(clusters.parley, copy)))
    return found + [Contestant(peer, peer, peer, PEERS[peer]) for peer in peers]


class LoadGenerator:
    """The process that runs the clients of one cluster. No request is in flight between two measurements."""

    def __init__(
        self, program: Path, contestant: Contestant, cluster: clusters.Cluster, arguments: argparse.Namespace
    ) -> None:
        self.name = contestant.name
        self.product = contestant.product
        self.cluster = cluster
        self.bulk_throttled_until = 0.0
        self.process = subprocess.Popen(
            [
                program,
                "--product",
                contestant.product,
                "--servers",
                ",".join(cluster.servers),
                "--processes",
                ",".join(map(str, cluster.processes)),
                "--accounts",
                str(arguments.clients),
                "--seconds",
                str(arguments.seconds),
                "--warmup-seconds",
                str(arguments.warmup_seconds),
            ],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
        )

    def __enter__(self) -> Self:
        self.read_line()  # The first line means that the clients are ready.
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.communicate()

    def read_line(self) -> str:
        assert self.process.stdout
        if line := self.process.stdout.readline():
            return line
        raise ChildProcessError(f"the load on {self.name} exited with code {self.process.wait()}")

    def supports(self, load: Load) -> bool:
        return self.product != "rabbitmq" or not load.reads_beside

    def measure(self, load: Load, nodes: int) -> Figures:
        assert self.process.stdin
        writes = load.writes_per_call if self.product == "parley" else 1
        if writes > 1:
            time.sleep(max(0, self.bulk_throttled_until - time.monotonic()))
        before = self.cluster.cpu_by_thread()
        options = (" read" if load.reads_beside else "") + (" stock" if load.grpc_client == "stock" else "")
        self.process.stdin.write(
            f"{load.clients * load.writes_per_call // writes} {nodes if load.spread else 1} {writes}{options}\n"
        )
        self.process.stdin.flush()
        figures: Figures = json.loads(self.read_line())
        if writes == 1:
            self.bulk_throttled_until = time.monotonic() + BULK_THROTTLE_S
        spent = self.cluster.cpu_by_thread() - before
        return figures | {f"cpu_us/{part}": figures["cpu_us"] * ticks / spent.total() for part, ticks in spent.items()}


def pairs(everyone: list[Contestant]) -> list[tuple[str, str]]:
    """Returns the numerator and denominator of each ratio. Each later Parley build is compared with the first build,
    and every build with etcd and RabbitMQ, if they run.
    """
    parleys = [contestant.name for contestant in everyone if contestant.product == "parley"]
    peers = [contestant.name for contestant in everyone if contestant.product != "parley"]
    return [(parley, parleys[0]) for parley in parleys[1:]] + [(parley, peer) for peer in peers for parley in parleys]


def ratios(one: list[Figures], other: list[Figures]) -> dict[str, list[float]]:
    """Returns the ratio of each figure in each round."""
    return {key: [a[key] / b[key] for a, b in zip(one, other, strict=True)] for key in COMPARED_COLUMNS}


def describe(values: list[float]) -> str:
    return f"{statistics.median(values):.2f} ({min(values):.2f}-{max(values):.2f})"


def report_load(load: Load, rounds: Rounds, writes: Rounds, compared: list[tuple[str, str]]) -> dict[str, object]:
    """Prints the results of one load, and returns them. For a load of reads, `writes` may hold the matching writes."""
    print(
        f"\n{load.title}, with the {load.grpc_client} client\n{'':34}"
        + "".join(f"{heading:>20}" for heading in COLUMNS.values())
    )
    medians = {
        name: {key: statistics.median(figures[key] for figures in own) for key in COLUMNS}
        for name, own in rounds.items()
    }
    for name, of_name in medians.items():
        print(f"  {name:32}" + "".join(f"{of_name[key]:20,.{digits}f}" for key, digits in DIGITS.items()))
    quotients = {
        f"{name} / {other}": ratios(rounds[name], rounds[other])
        for name, other in compared
        if {name, other} <= set(rounds)
    }
    quotients |= {f"{name} reads / writes": ratios(own, writes[name]) for name, own in rounds.items() if writes}
    for name, of_pair in quotients.items():
        print(f"  {name:32}" + "".join(f"{describe(values):>20}" for values in of_pair.values()))
    return {"clients": load.clients, "spread": load.spread, "rounds": rounds, "medians": medians, "ratios": quotients}


def comparisons(
    chosen: dict[LoadKey, Load], found: dict[LoadKey, Rounds], compared: list[tuple[str, str]]
) -> list[dict[str, object]]:
    """Returns the rate and the CPU time of each load beside those of its baseline, in the form that
    bench/plot_ratios.py reads.
    """
    return [
        {
            "name": f"{label}: {load.title} ({load.grpc_client} client)",
            "unit": unit,
            "values": [figures[column] for figures in found[key][name]],
            "baseline": other,
            "baseline_values": [figures[column] for figures in found[key][other]],
        }
        for key, load in chosen.items()
        for name, other in compared
        if {name, other} <= set(found[key])
        for column, label, unit in (("operations_per_s", "Throughput", "operations/s"), ("cpu_us", "CPU", "µs"))
    ]


def measure_until_idle(generator: LoadGenerator, load: Load, arguments: argparse.Namespace) -> Figures:
    """Measures one load, and then the background work that it leaves, which would otherwise slow the next
    contestant.
    """
    figures = generator.measure(load, arguments.nodes)
    operations = figures["operations_per_s"] * (arguments.warmup_seconds + arguments.seconds)
    return figures | {"later_cpu_us": generator.cluster.wait_until_idle() * 1e6 / operations}


def measure(
    generators: list[LoadGenerator], chosen: dict[LoadKey, Load], arguments: argparse.Namespace
) -> dict[LoadKey, Rounds]:
    """Returns the figures by load, contestant and round. The contestants alternate, so that noise affects all alike."""
    found: dict[LoadKey, Rounds] = {key: {} for key in chosen}
    for number in range(arguments.rounds):
        for load, rounds in zip(chosen.values(), found.values(), strict=True):
            for generator in generators if number % 2 == 0 else reversed(generators):
                if generator.supports(load):
                    rounds.setdefault(generator.name, []).append(measure_until_idle(generator, load, arguments))
            rates = (f"{name} {own[-1]['operations_per_s']:,.0f}/s" for name, own in rounds.items())
            print(
                f"round {number + 1} of {arguments.rounds}, {load.title}, "
                f"{load.grpc_client} client: {', '.join(rates)}",
                flush=True,
            )
    return found


def run(arguments: argparse.Namespace, folder: Path) -> dict[str, object]:
    program = folder / "peer_load"
    shutil.copy(arguments.build / "peer_load", program)
    everyone = contestants(arguments.parleyd or [arguments.build / "parleyd"], arguments.peers, folder)
    if arguments.filled:
        everyone.append(
            Contestant("filled", "parley", everyone[0].program, partial(prefilled_cluster.parley, folder / "build-1"))
        )
    chosen = {
        (client, name): replace(loads(arguments.clients)[name], grpc_client=client)
        for client in arguments.grpc_clients
        for name in arguments.loads
    }
    with ExitStack() as running:
        generators = []
        for number, contestant in enumerate(everyone):
            print(f"{contestant.name}: {contestant.program}", flush=True)
            (data := folder / f"cluster-{number}").mkdir()
            cluster = running.enter_context(contestant.start(data, arguments.nodes))
            generators.append(running.enter_context(LoadGenerator(program, contestant, cluster, arguments)))
        for generator in generators:
            generator.cluster.wait_until_idle()
        found = measure(generators, chosen, arguments)
    reports: dict[str, dict[str, object]] = {client: {} for client in arguments.grpc_clients}
    for (client, name), load in chosen.items():
        reports[client][name] = report_load(
            load, found[client, name], found.get((client, load.reads_beside), {}), pairs(everyone)
        )
    return {
        "nodes": arguments.nodes,
        "seconds": arguments.seconds,
        "contestants": {contestant.name: contestant.program for contestant in everyone},
        "loads": reports[arguments.grpc_clients[0]],
        "loads_by_grpc_client": reports,
        "comparisons": comparisons(chosen, found, pairs(everyone)),
    }


def exit_on_signal(number: int, _: object) -> None:
    """Exits through SystemExit, which stops all processes and deletes their folders.

    Ignores further signals meanwhile.
    """
    for signal_number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(signal_number, signal.SIG_IGN)
    sys.exit(128 + number)


def positive(text: str) -> int:
    if (number := int(text)) < 1:
        raise ValueError
    return number


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument(
        "build",
        type=Path,
        nargs="?",
        default=ROOT / "build/release",
        help="the folder with peer_load and, unless --parleyd is given, parleyd (default: build/release)",
    )
    parser.add_argument(
        "--parleyd", type=Path, action="append", metavar="PATH", help="a parleyd to measure; may be repeated"
    )
    parser.add_argument("--only", choices=[*PEERS, "parley"], help="compare Parley only with this system, or with none")
    parser.add_argument(
        "--filled",
        action="store_true",
        help="also measure a Parley cluster with 100,000 accounts and 10 million messages (4 GB per node)",
    )
    parser.add_argument("--nodes", type=int, choices=[3, 5], default=3)
    parser.add_argument(
        "--clients",
        type=positive,
        default=64,
        metavar="N",
        help="the number of clients, each with one operation in flight (default 64)",
    )
    parser.add_argument(
        "--loads",
        type=lambda text: text.split(","),
        default=list(loads(1))[:4],
        metavar="LOAD,...",
        help=f"the loads to run, out of {','.join(loads(1))} (default: the first four)",
    )
    parser.add_argument(
        "--grpc-clients",
        type=lambda text: text.split(","),
        default=GRPC_CLIENTS,
        metavar="CLIENT,...",
        help=f"the gRPC clients to run each load with, out of {','.join(GRPC_CLIENTS)} (default: both)",
    )
    parser.add_argument("--rounds", type=positive, default=5, metavar="N", help="the number of rounds (default 5)")
    parser.add_argument(
        "--seconds", type=positive, default=8, metavar="S", help="the duration of each measurement (default 8)"
    )
    parser.add_argument(
        "--warmup-seconds",
        type=positive,
        default=2,
        metavar="S",
        help="the uncounted load before each measurement (default 2)",
    )
    parser.add_argument("--json", type=Path, metavar="FILE", help="write the figures of all rounds to this file")
    arguments = parser.parse_args()
    if unknown := set(arguments.loads) - set(loads(1)):
        parser.error(f"unknown load: {', '.join(sorted(unknown))}")
    if unknown := set(arguments.grpc_clients) - set(GRPC_CLIENTS):
        parser.error(f"unknown gRPC client: {', '.join(sorted(unknown))}")
    arguments.peers = [peer for peer in PEERS if arguments.only in (None, peer)]
    if instructions := [text for peer in arguments.peers if (text := clusters.install_instructions(peer))]:
        parser.error("\n".join(instructions))
    for file in [arguments.build / "peer_load", *(arguments.parleyd or [arguments.build / "parleyd"])]:
        if not file.is_file():
            parser.error(f"{file} does not exist; build it with: ninja -C build/release peer_load parleyd")
    return arguments


def main() -> None:
    arguments = parse_arguments()
    for signal_number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(signal_number, exit_on_signal)
    try:
        with tempfile.TemporaryDirectory(prefix="parley-peers-") as folder:
            found = run(arguments, Path(folder))
    except (ChildProcessError, AssertionError) as error:
        sys.exit(f"peers.py: {error}")
    if arguments.json:
        arguments.json.write_text(json.dumps(found, indent=1) + "\n")


if __name__ == "__main__":
    main()
