"""Clusters of Parley and of what it is measured beside: a process a node, on free ports of the loopback.

All answer a write when a majority has it on disk, and end with their `with`."""
import contextlib
import os
import re
import shutil
import subprocess
import sys
import urllib.request
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Self

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests/released"))
from nodes import free_port, wait_until  # noqa: E402

LOG_END_BYTES = 2_000
START_PATIENCE_S = 600
RABBITMQ = Path("/usr/lib/rabbitmq/bin")  # those in the path want to run as a user of their own


@dataclass(frozen=True)
class Cluster:
    """One that takes writes."""
    servers: list[str]  # HOST:PORT for clients, the leader first
    processes: list[int]  # in the same order

    def cpu_by_thread(self) -> Counter[str]:
        """Ticks so far, by "leader/NAME" and "followers/NAME". Threads that have ended are named "ended"."""
        ticks: Counter[str] = Counter()
        for process in self.processes:
            role = "leader" if process == self.processes[0] else "followers"
            ticks[f"{role}/ended"] += name_and_ticks(Path(f"/proc/{process}"))[1]
            for name, own in map(name_and_ticks, Path(f"/proc/{process}/task").glob("*")):
                ticks[f"{role}/{name}"] += own
                ticks[f"{role}/ended"] -= own
        return ticks


def name_and_ticks(task: Path) -> tuple[str, int]:
    try:
        name, _, rest = (task / "stat").read_text().partition("(")[2].rpartition(")")
    except OSError:
        return "ended", 0
    return name, sum(map(int, rest.split()[11:13]))


class Processes:
    """Ends them all. What they say is in files, whose ends are shown where something failed."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.running: dict[str, subprocess.Popen[bytes]] = {}

    def __enter__(self) -> Self:
        return self

    def __exit__(self, failure: type[BaseException] | None, *_: object) -> None:
        for process in self.running.values():
            process.kill()
        for process in self.running.values():
            process.wait()
        if failure and issubclass(failure, Exception):  # not where a person ended it
            for name in self.running:
                said = self.log_file(name).read_bytes()[-LOG_END_BYTES:].decode(errors="replace")
                print(f"---- {name}:\n{said}", file=sys.stderr)

    def log_file(self, name: str) -> Path:
        return self.folder / f"{name}.log"

    def start(self, name: str, command: Sequence[str | Path], environment: Mapping[str, str] | None = None) -> None:
        with self.log_file(name).open("ab") as log:
            self.running[name] = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=environment,
                                                  cwd=self.folder)  # Erlang leaves crash dumps where it runs

    def check(self) -> None:
        for name, process in self.running.items():
            if process.poll() is not None:
                raise ChildProcessError(f"{name} has ended with code {process.returncode}")

    def says(self, name: str, words: bytes) -> bool:
        self.check()
        return words in self.log_file(name).read_bytes()

    def get(self, port: int, path: str) -> str:
        """A page of one of them; nothing while it has none."""
        self.check()
        with contextlib.suppress(OSError), urllib.request.urlopen(f"http://127.0.0.1:{port}{path}", timeout=5) as answer:
            return str(answer.read().decode())
        return ""

    def ids(self) -> list[int]:
        return [process.pid for process in self.running.values()]


def leader_first(ports: Sequence[int], leader: int, processes: Sequence[int]) -> Cluster:
    nodes = sorted(zip(ports, processes, strict=True), key=lambda node: node[0] != leader)
    return Cluster([f"127.0.0.1:{port}" for port, _ in nodes], [process for _, process in nodes])


@contextlib.contextmanager
def parley(program: Path, folder: Path, count: int) -> Iterator[Cluster]:
    client, peer, http = ([free_port() for _ in range(count)] for _ in range(3))
    members = ",".join(f"{i + 1}=127.0.0.1:{port}" for i, port in enumerate(peer))
    with Processes(folder) as nodes:
        for i in range(count):
            nodes.start(f"parley-{i + 1}", [
                program, "--id", str(i + 1), "--data", folder / f"parley-{i + 1}", "--cluster", members,
                "--client", f"127.0.0.1:{client[i]}", "--peer", f"127.0.0.1:{peer[i]}", "--http", f"127.0.0.1:{http[i]}"])

        def leader() -> int:
            """Its port, once all are ready and follow it."""
            if not all(nodes.get(port, "/readyz") for port in http):
                return 0
            known = {found[1] for port in http
                     if (found := re.search(r"^parley_leader_id (\d+)", nodes.get(port, "/metrics"), re.MULTILINE))}
            return client[int(known.pop()) - 1] if len(known) == 1 and known != {"0"} else 0

        yield leader_first(client, wait_until(leader, "Parley has a leader", START_PATIENCE_S), nodes.ids())


@contextlib.contextmanager
def etcd(folder: Path, count: int) -> Iterator[Cluster]:
    client, peer = ([free_port() for _ in range(count)] for _ in range(2))
    members = ",".join(f"etcd-{i + 1}=http://127.0.0.1:{port}" for i, port in enumerate(peer))
    with Processes(folder) as nodes:
        for i in range(count):
            name, for_clients, for_peers = f"etcd-{i + 1}", f"http://127.0.0.1:{client[i]}", f"http://127.0.0.1:{peer[i]}"
            nodes.start(name, [
                "etcd", "--name", name, "--data-dir", folder / name, "--initial-cluster", members, "--logger", "zap",
                "--listen-client-urls", for_clients, "--advertise-client-urls", for_clients,
                "--listen-peer-urls", for_peers, "--initial-advertise-peer-urls", for_peers])

        def leader() -> int:
            """Its port, once all are healthy."""
            if not all('"true"' in nodes.get(port, "/health") for port in client):
                return 0
            return next((port for port in client if "\netcd_server_is_leader 1\n" in nodes.get(port, "/metrics")), 0)

        yield leader_first(client, wait_until(leader, "etcd has a leader", START_PATIENCE_S), nodes.ids())


@contextlib.contextmanager
def rabbitmq(folder: Path, count: int) -> Iterator[Cluster]:
    """Its nodes find each other through a name service, which is a process of its own, and not of the nodes' CPU time."""
    names = [f"rabbit-{i + 1}@localhost" for i in range(count)]
    client = [free_port() for _ in names]
    (cookie := folder / ".erlang.cookie").write_text("loopback")
    cookie.chmod(0o400)
    (folder / "enabled_plugins").write_text("[].")
    (folder / "rabbitmq.conf").write_text("cluster_formation.peer_discovery_backend = classic_config\n" + "".join(
        f"cluster_formation.classic_config.nodes.{i + 1} = {name}\n" for i, name in enumerate(names)))
    on_loopback = "-kernel inet_dist_use_interface {127,0,0,1}"
    shared = {
        "PATH": os.environ["PATH"], "HOME": str(folder), "ERL_EPMD_PORT": str(free_port()), "ERL_EPMD_ADDRESS": "127.0.0.1",
        "RABBITMQ_CONF_ENV_FILE": "/dev/null", "RABBITMQ_CONFIG_FILE": str(folder / "rabbitmq.conf"),
        "RABBITMQ_ENABLED_PLUGINS_FILE": str(folder / "enabled_plugins"), "RABBITMQ_MNESIA_BASE": str(folder),
        "RABBITMQ_LOG_BASE": str(folder), "RABBITMQ_LOGS": "-", "RABBITMQ_NODE_IP_ADDRESS": "127.0.0.1",
        "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS": on_loopback, "RABBITMQ_CTL_ERL_ARGS": on_loopback,
        "RUNNING_UNDER_SYSTEMD": "true"}  # the process that was started is the node, with no shell around it
    with Processes(folder) as others, Processes(folder) as nodes:
        others.start("epmd", ["epmd"], shared)
        for name, port in zip(names, client, strict=True):
            nodes.start(name, [RABBITMQ / "rabbitmq-server"], shared | {
                "RABBITMQ_NODENAME": name, "RABBITMQ_NODE_PORT": str(port), "RABBITMQ_DIST_PORT": str(free_port())})

        wait_until(lambda: all(nodes.says(name, b"Server startup complete") for name in names), "RabbitMQ runs", START_PATIENCE_S)
        met = subprocess.run([RABBITMQ / "rabbitmqctl", "--node", names[0], "await_online_nodes", str(count), "--timeout", "60"],
                             env=shared, cwd=folder, capture_output=True, text=True, check=False)
        if met.returncode != 0:
            raise ChildProcessError(f"RabbitMQ's nodes have not met: {met.stdout}{met.stderr}")
        yield Cluster([f"127.0.0.1:{port}" for port in client], nodes.ids())  # the queue's leader will be the first


# What each peer needs: a program, and Debian's package and service of it.
NEEDED = {"etcd": ("etcd", "etcd-server", "etcd"),
          "rabbitmq": (str(RABBITMQ / "rabbitmq-server"), "rabbitmq-server librabbitmq-dev", "rabbitmq-server epmd.socket epmd")}


def missing(peer: str) -> str:
    """How to install what it needs; nothing if all is there."""
    program, packages, services = NEEDED[peer]
    if shutil.which(program):
        return ""
    return f"{peer} is missing: apt-get install {packages}; it also starts services: systemctl disable --now {services}"
