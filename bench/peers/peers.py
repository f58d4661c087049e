#!/usr/bin/env python3
"""Parley beside etcd and RabbitMQ, on this machine: durable writes of 200 bytes, by the same clients.

    peers.py [BUILD] [--only etcd] [--parleyd PATH]... [--loads leader,spread,single,many] [--json FILE]

All clusters run all the time, and are loaded in turns. Every second round goes backwards, so that whoever comes first is
not always the same. Prints the medians of the rounds, and the median, least and most of the ratios within a round: trust
those on a noisy machine, and let it take more and shorter turns. CPU is that of all nodes for one write, and
beside it that of the clients, which share the machine. plots.py draws what --json has written.

Two builds of Parley are compared by naming both; the ratio is the later one's to the first:

    peers.py --only parley --parleyd OLD/parleyd --parleyd build/release/parleyd"""
import argparse
import json
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Callable
from contextlib import AbstractContextManager, ExitStack
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Self

import clusters
import filled

ROOT = Path(__file__).resolve().parents[2]
PEERS = {"etcd": clusters.etcd, "rabbitmq": clusters.rabbitmq}
SHOWN = {"operations_per_s": "operations/s", "p50_ms": "p50, ms", "p99_ms": "p99, ms", "cpu_us": "CPU, µs",
         "clients_cpu_us": "clients' CPU, µs"}
DIGITS = {"operations_per_s": 0, "p50_ms": 2, "p99_ms": 1, "cpu_us": 0, "clients_cpu_us": 0}

Figures = dict[str, float]  # by the names of SHOWN; "cpu_us/leader/apply" and so on: by role and thread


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
    spread: bool  # over all nodes; else all at the leader
    writes_per_call: int = 1  # a peer has a client for each of them


def loads(clients: int) -> dict[str, Load]:
    return {"leader": Load(f"{clients} clients at the leader", clients, False),
            "spread": Load(f"{clients} clients spread over the nodes", clients, True),
            "single": Load("1 client at the leader", 1, False),
            "many": Load("1,024 at once; Parley: 128 a call", 8, False, 128)} | {
            str(count): Load(f"{count} clients at the leader", count, False) for count in (4, 16, 256, 1024)}


def contestants(programs: list[Path], peers: list[str], folder: Path) -> list[Contestant]:
    """Parley's programs are copied: somebody may build anew meanwhile."""
    found = []
    for number, program in enumerate(programs, 1):
        copy = folder / f"parleyd-{number}"
        shutil.copy(program, copy)
        name = "parley" if len(programs) == 1 else f"parley {number}"
        found.append(Contestant(name, "parley", str(program), partial(clusters.parley, copy)))
    return found + [Contestant(peer, peer, peer, PEERS[peer]) for peer in peers]


class Loader:
    """The clients of one cluster. Nothing is in flight between two loads."""

    def __init__(self, program: Path, contestant: Contestant, cluster: clusters.Cluster, arguments: argparse.Namespace) -> None:
        self.name = contestant.name
        self.product = contestant.product
        self.cluster = cluster
        self.process = subprocess.Popen(
            [program, "--product", contestant.product, "--servers", ",".join(cluster.servers),
             "--processes", ",".join(map(str, cluster.processes)), "--accounts", str(arguments.clients),
             "--seconds", str(arguments.seconds), "--warmup-seconds", str(arguments.warmup_seconds)],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def __enter__(self) -> Self:
        self.answer()  # it is ready
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.communicate()

    def answer(self) -> str:
        assert self.process.stdout
        if line := self.process.stdout.readline():
            return line
        raise ChildProcessError(f"the load on {self.name} has ended with code {self.process.wait()}")

    def measure(self, load: Load, nodes: int) -> Figures:
        assert self.process.stdin
        writes = load.writes_per_call if self.product == "parley" else 1
        before = self.cluster.cpu_by_thread()
        self.process.stdin.write(f"{load.clients * load.writes_per_call // writes} {nodes if load.spread else 1} {writes}\n")
        self.process.stdin.flush()
        figures: Figures = json.loads(self.answer())
        spent = self.cluster.cpu_by_thread() - before
        return figures | {f"cpu_us/{part}": figures["cpu_us"] * ticks / spent.total() for part, ticks in spent.items()}


def pairs(all_of_them: list[Contestant]) -> list[tuple[str, str]]:
    """Whose figures are divided by whose: each Parley's by each peer's, and by the first Parley's."""
    parleys = [one.name for one in all_of_them if one.product == "parley"]
    peers = [one.name for one in all_of_them if one.product != "parley"]
    return [(one, parleys[0]) for one in parleys[1:]] + [(one, peer) for peer in peers for one in parleys]


def ratios(rounds: dict[str, list[Figures]], one: str, other: str) -> dict[str, list[float]]:
    """Of each figure, round by round."""
    return {key: [a[key] / b[key] for a, b in zip(rounds[one], rounds[other], strict=True)] for key in SHOWN}


def describe(values: list[float]) -> str:
    return f"{statistics.median(values):.2f} ({min(values):.2f}-{max(values):.2f})"


def conclude(load: Load, rounds: dict[str, list[Figures]], compared: list[tuple[str, str]]) -> dict[str, object]:
    """Prints what came out of one load, and returns it."""
    print(f"\n{load.title:34}" + "".join(f"{heading:>20}" for heading in SHOWN.values()))
    medians = {name: {key: statistics.median(figures[key] for figures in own) for key in SHOWN}
               for name, own in rounds.items()}
    for name, of_name in medians.items():
        print(f"  {name:32}" + "".join(f"{of_name[key]:20,.{digits}f}" for key, digits in DIGITS.items()))
    quotients = {f"{one} / {other}": ratios(rounds, one, other) for one, other in compared}
    for name, of_pair in quotients.items():
        print(f"  {name:32}" + "".join(f"{describe(values):>20}" for values in of_pair.values()))
    return {"clients": load.clients, "spread": load.spread, "rounds": rounds, "medians": medians, "ratios": quotients}


def measure(loaders: list[Loader], chosen: list[Load], arguments: argparse.Namespace) -> list[dict[str, list[Figures]]]:
    """By load, contestant and round. Who is compared takes turns, so that a noise of the machine meets all."""
    found: list[dict[str, list[Figures]]] = [{loader.name: [] for loader in loaders} for _ in chosen]
    for number in range(arguments.rounds):
        for load, rounds in zip(chosen, found, strict=True):
            for loader in loaders if number % 2 == 0 else reversed(loaders):
                rounds[loader.name].append(loader.measure(load, arguments.nodes))
            rates = (f"{name} {own[-1]['operations_per_s']:,.0f}/s" for name, own in rounds.items())
            print(f"round {number + 1} of {arguments.rounds}, {load.title}: {', '.join(rates)}", flush=True)
    return found


def run(arguments: argparse.Namespace, folder: Path) -> dict[str, object]:
    program = folder / "peer_load"
    shutil.copy(arguments.build / "peer_load", program)
    everyone = contestants(arguments.parleyd or [arguments.build / "parleyd"], arguments.peers, folder)
    if arguments.filled:
        everyone.append(Contestant("filled", "parley", everyone[0].program, partial(filled.parley, folder / "parleyd-1")))
    chosen = [loads(arguments.clients)[name] for name in arguments.loads]
    with ExitStack() as running:
        loaders = []
        for number, one in enumerate(everyone):
            print(f"{one.name}: {one.program}", flush=True)
            (data := folder / f"cluster-{number}").mkdir()
            cluster = running.enter_context(one.start(data, arguments.nodes))
            loaders.append(running.enter_context(Loader(program, one, cluster, arguments)))
        found = measure(loaders, chosen, arguments)
    compared = pairs(everyone)
    return {"nodes": arguments.nodes, "seconds": arguments.seconds, "contestants": {one.name: one.program for one in everyone},
            "loads": {name: conclude(load, rounds, compared)
                      for name, load, rounds in zip(arguments.loads, chosen, found, strict=True)}}


def end(number: int, _: object) -> None:
    """Everything that was started ends, and its folders go. Once is enough."""
    for ending in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(ending, signal.SIG_IGN)
    sys.exit(128 + number)


def positive(text: str) -> int:
    if (number := int(text)) < 1:
        raise ValueError
    return number


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=Path, nargs="?", default=ROOT / "build/release",
                        help="has peer_load, and parleyd unless --parleyd names one (default: build/release)")
    parser.add_argument("--parleyd", type=Path, action="append", metavar="PATH", help="compare this one; may be given several times")
    parser.add_argument("--only", choices=[*PEERS, "parley"], help="beside Parley only this one; parley: none")
    parser.add_argument("--filled", action="store_true",
                        help="also a Parley with 100,000 accounts and 10 million messages (ten minutes, 4 GB a node)")
    parser.add_argument("--nodes", type=int, choices=[3, 5], default=3)
    parser.add_argument("--clients", type=positive, default=64, metavar="N",
                        help="each with one operation in flight (default 64)")
    parser.add_argument("--loads", type=lambda text: text.split(","), default=list(loads(1))[:4], metavar="LOAD,...",
                        help=f"of {','.join(loads(1))} (default: the first four)")
    parser.add_argument("--rounds", type=positive, default=5, metavar="N", help="default 5")
    parser.add_argument("--seconds", type=positive, default=8, metavar="S", help="of each turn (default 8)")
    parser.add_argument("--warmup-seconds", type=positive, default=2, metavar="S", help="before them, not counted (default 2)")
    parser.add_argument("--json", type=Path, metavar="FILE", help="all figures of all rounds")
    arguments = parser.parse_args()
    if unknown := set(arguments.loads) - set(loads(1)):
        parser.error(f"no load {', '.join(sorted(unknown))}")
    arguments.peers = [peer for peer in PEERS if arguments.only in (None, peer)]
    if wanting := [text for peer in arguments.peers if (text := clusters.missing(peer))]:
        parser.error("\n".join(wanting))
    for file in [arguments.build / "peer_load", *(arguments.parleyd or [arguments.build / "parleyd"])]:
        if not file.is_file():
            parser.error(f"there is no {file}: ninja -C build/release peer_load parleyd")
    return arguments


def main() -> None:
    arguments = parse()
    for ending in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(ending, end)
    try:
        with tempfile.TemporaryDirectory(prefix="parley-peers-") as folder:
            found = run(arguments, Path(folder))
    except (ChildProcessError, AssertionError) as error:
        sys.exit(f"peers.py: {error}")
    if arguments.json:
        arguments.json.write_text(json.dumps(found, indent=1) + "\n")


if __name__ == "__main__":
    main()
