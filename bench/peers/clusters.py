"""Starts clusters of Parley and of the systems that it is compared with, as one process per node on loopback.

Every system acknowledges a write once a majority has it on disk. A cluster stops at the end of its `with` block.
"""
import contextlib
import os
import shutil
import subprocess
import sys
import time
import urllib.request
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Self

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests/support"))
import local_cluster  # noqa: E402
from delayed_link import DelayedLink  # noqa: E402, F401
from local_cluster import free_port, wait_until  # noqa: E402

LOG_TAIL_BYTES = 2_000
START_TIMEOUT_S = 600
# A cluster is idle once its CPU use has stayed below IDLE_SHARE_OF_CORE for IDLE_PERIOD_S. A Parley node starts to
# index new messages for search up to 2 seconds after a load has ended, so the period must be longer than that.
IDLE_PERIOD_S = 2.5
IDLE_SHARE_OF_CORE = 0.2
IDLE_SAMPLE_S = 0.5
IDLE_TIMEOUT_S = 1_800
RABBITMQ = Path("/usr/lib/rabbitmq/bin")  # The wrappers in PATH insist on running as the user rabbitmq.


@dataclass(frozen=True)
class Cluster:
    """A running cluster that accepts writes."""

    servers: list[str]  # The HOST:PORT of each node for clients, the leader first.
    processes: list[int]  # The process ids, in the same order.

    def cpu_by_thread(self) -> Counter[str]:
        """Returns the CPU ticks so far, keyed by "leader/THREAD" and "followers/THREAD".

        Threads that have exited are counted under the name "ended".
        """
        ticks: Counter[str] = Counter()
        for process in self.processes:
            role = "leader" if process == self.processes[0] else "followers"
            ticks[f"{role}/ended"] += name_and_ticks(Path(f"/proc/{process}"))[1]
            for name, own in map(name_and_ticks, Path(f"/proc/{process}/task").glob("*")):
                ticks[f"{role}/{name}"] += own
                ticks[f"{role}/ended"] -= own
        return ticks

    def wait_until_idle(self) -> float:
        """Waits until the nodes have finished their background work, and returns that work's CPU time in seconds."""
        deadline = time.monotonic() + IDLE_TIMEOUT_S
        busy_since = time.monotonic()
        work_s = 0.0
        ticks = self.cpu_by_thread().total()
        while time.monotonic() < busy_since + IDLE_PERIOD_S:
            assert time.monotonic() < deadline, f"the cluster is still busy {IDLE_TIMEOUT_S} s after its load ended"
            time.sleep(IDLE_SAMPLE_S)
            before, ticks = ticks, self.cpu_by_thread().total()
            spent_s = (ticks - before) / os.sysconf("SC_CLK_TCK")
            if spent_s > IDLE_SHARE_OF_CORE * IDLE_SAMPLE_S:
                busy_since = time.monotonic()
                work_s += spent_s
        return work_s


def name_and_ticks(task: Path) -> tuple[str, int]:
    try:
        name, _, rest = (task / "stat").read_text().partition("(")[2].rpartition(")")
    except OSError:
        return "ended", 0
    return name, sum(map(int, rest.split()[11:13]))


class Processes:
    """A group of processes with a log file each. The end of a `with` block kills them, and prints the logs after an
    error.
    """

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
        if failure and issubclass(failure, Exception):  # Ctrl-C and other signals are not errors.
            for name in self.running:
                output = self.log_file(name).read_bytes()[-LOG_TAIL_BYTES:].decode(errors="replace")
                print(f"---- {name}:\n{output}", file=sys.stderr)

    def log_file(self, name: str) -> Path:
        return self.folder / f"{name}.log"

    def start(self, name: str, command: Sequence[str | Path], environment: Mapping[str, str] | None = None) -> None:
        with self.log_file(name).open("ab") as log:
            self.running[name] = subprocess.Popen(
                command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=environment, cwd=self.folder
            )  # Erlang writes crash dumps to its working directory.

    def check_running(self) -> None:
        for name, process in self.running.items():
            if process.poll() is not None:
                raise ChildProcessError(f"{name} exited with code {process.returncode}")

    def has_logged(self, name: str, text: bytes) -> bool:
        self.check_running()
        return text in self.log_file(name).read_bytes()

    def get(self, port: int, path: str) -> str:
        """Returns the body of an HTTP GET on the port, or "" if the request fails."""
        self.check_running()
        with contextlib.suppress(OSError), urllib.request.urlopen(
            f"http://127.0.0.1:{port}{path}", timeout=5
        ) as response:
            return str(response.read().decode())
        return ""

    def ids(self) -> list[int]:
        return [process.pid for process in self.running.values()]


def leader_first(ports: Sequence[int], leader: int, processes: Sequence[int]) -> Cluster:
    nodes = sorted(zip(ports, processes, strict=True), key=lambda node: node[0] != leader)
    return Cluster([f"127.0.0.1:{port}" for port, _ in nodes], [process for _, process in nodes])


@contextlib.contextmanager
def parley(build: Path, folder: Path, count: int) -> Iterator[Cluster]:
    """Runs a Parley cluster of `count` nodes. `build` is the folder that holds parleyd."""
    with local_cluster.Cluster(build, folder, count) as nodes:
        for node in nodes.ids:
            nodes.launch(node)
        leader = wait_until(
            lambda: all(map(nodes.is_ready, nodes.ids)) and nodes.leader(), "Parley has a leader", START_TIMEOUT_S
        )
        yield leader_first(
            list(nodes.client.values()), nodes.client[leader], [process.pid for process in nodes.running.values()]
        )


@contextlib.contextmanager
def etcd(folder: Path, count: int) -> Iterator[Cluster]:
    client, peer = ([free_port() for _ in range(count)] for _ in range(2))
    members = ",".join(f"etcd-{i + 1}=http://127.0.0.1:{port}" for i, port in enumerate(peer))
    with Processes(folder) as nodes:
        for i in range(count):
            name, for_clients, for_peers = (
                f"etcd-{i + 1}",
                f"http://127.0.0.1:{client[i]}",
                f"http://127.0.0.1:{peer[i]}",
            )
            nodes.start(
                name,
                [
                    "etcd",
                    "--name",
                    name,
                    "--data-dir",
                    folder / name,
                    "--initial-cluster",
                    members,
                    "--logger",
                    "zap",
                    "--listen-client-urls",
                    for_clients,
                    "--advertise-client-urls",
                    for_clients,
                    "--listen-peer-urls",
                    for_peers,
                    "--initial-advertise-peer-urls",
                    for_peers,
                ],
            )

        def leader() -> int:
            """Returns the leader's client port once all nodes are healthy, or else 0."""
            if not all('"true"' in nodes.get(port, "/health") for port in client):
                return 0
            return next((port for port in client if "\netcd_server_is_leader 1\n" in nodes.get(port, "/metrics")), 0)

        yield leader_first(client, wait_until(leader, "etcd has a leader", START_TIMEOUT_S), nodes.ids())


@contextlib.contextmanager
def rabbitmq(folder: Path, count: int) -> Iterator[Cluster]:
    """Runs a RabbitMQ cluster.

    Its nodes find each other through the name service epmd, whose CPU time is not counted.
    """
    names = [f"rabbit-{i + 1}@localhost" for i in range(count)]
    client = [free_port() for _ in names]
    (cookie := folder / ".erlang.cookie").write_text("loopback")
    cookie.chmod(0o400)
    (folder / "enabled_plugins").write_text("[].")
    (folder / "rabbitmq.conf").write_text(
        "cluster_formation.peer_discovery_backend = classic_config\n"
        + "".join(f"cluster_formation.classic_config.nodes.{i + 1} = {name}\n" for i, name in enumerate(names))
    )
    on_loopback = "-kernel inet_dist_use_interface {127,0,0,1}"
    shared = {
        "PATH": os.environ["PATH"],
        "HOME": str(folder),
        "ERL_EPMD_PORT": str(free_port()),
        "ERL_EPMD_ADDRESS": "127.0.0.1",
        "RABBITMQ_CONF_ENV_FILE": "/dev/null",
        "RABBITMQ_CONFIG_FILE": str(folder / "rabbitmq.conf"),
        "RABBITMQ_ENABLED_PLUGINS_FILE": str(folder / "enabled_plugins"),
        "RABBITMQ_MNESIA_BASE": str(folder),
        "RABBITMQ_LOG_BASE": str(folder),
        "RABBITMQ_LOGS": "-",
        "RABBITMQ_NODE_IP_ADDRESS": "127.0.0.1",
        "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS": on_loopback,
        "RABBITMQ_CTL_ERL_ARGS": on_loopback,
        # This makes the start script exec the node, so that the process id is the node's and not a shell's.
        "RUNNING_UNDER_SYSTEMD": "true",
    }
    with Processes(folder) as others, Processes(folder) as nodes:
        others.start("epmd", ["epmd"], shared)
        for name, port in zip(names, client, strict=True):
            nodes.start(
                name,
                [RABBITMQ / "rabbitmq-server"],
                shared
                | {"RABBITMQ_NODENAME": name, "RABBITMQ_NODE_PORT": str(port), "RABBITMQ_DIST_PORT": str(free_port())},
            )

        wait_until(
            lambda: all(nodes.has_logged(name, b"Server startup complete") for name in names),
            "RabbitMQ runs",
            START_TIMEOUT_S,
        )
        result = subprocess.run(
            [RABBITMQ / "rabbitmqctl", "--node", names[0], "await_online_nodes", str(count), "--timeout", "60"],
            env=shared,
            cwd=folder,
            capture_output=True,
            text=True,
            check=False,
        )
        if result.returncode != 0:
            raise ChildProcessError(f"RabbitMQ's nodes did not form a cluster: {result.stdout}{result.stderr}")
        # Cluster.servers must list the leader first. The first node will be the queue's leader, because the load
        # generator creates the queue on that node.
        yield Cluster([f"127.0.0.1:{port}" for port in client], nodes.ids())


# For each system: the program that must exist, the Debian packages that provide it, and the services that they start.
REQUIREMENTS = {
    "etcd": ("etcd", "etcd-server", "etcd"),
    "rabbitmq": (
        str(RABBITMQ / "rabbitmq-server"),
        "rabbitmq-server librabbitmq-dev",
        "rabbitmq-server epmd.socket epmd",
    ),
}


def install_instructions(peer: str) -> str:
    """Returns instructions for installing the system, or "" if it is installed."""
    program, packages, services = REQUIREMENTS[peer]
    if shutil.which(program):
        return ""
    return f"{peer} is missing: apt-get install {packages}; it also starts services: systemctl disable --now {services}"
