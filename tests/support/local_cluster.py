"""Runs parleyd processes on loopback, for the Python suites and the benchmarks.

The launcher itself is tests/released/nodes.py. The suites in that folder check the behavior of released versions, so
the folder must not change. This module extends the launcher, and is the only file outside that folder to import it.
"""
import ctypes
import sys
import time
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "released"))
import nodes  # noqa: E402
from nodes import Refused, free_port, wait_until  # noqa: E402

__all__ = ["TIMEOUT_S", "Cluster", "Refused", "free_port", "memory_mib", "wait_until"]

# The default timeout for waits. It is generous because the machine may be busy.
TIMEOUT_S = nodes.PATIENCE_S


class Cluster(nodes.Cluster):
    """Nodes 1 to `count`, with their data in `folder`/n1 and so on. The end of a `with` block kills them."""

    def data_folder(self, node: int) -> Path:
        return self.folder / f"n{node}"

    def client_addresses(self) -> str:
        """Returns the value for a client's --servers flag."""
        return ",".join(f"127.0.0.1:{port}" for port in self.client.values())

    def start_node(self, node: int, timeout_s: float = TIMEOUT_S) -> None:
        """Launches the node and waits until it is ready."""
        self.launch(node)
        wait_until(lambda: self.is_ready(node), f"node {node} is ready", timeout_s)

    def stop_node(self, node: int) -> None:
        """Sends SIGTERM and expects a clean exit."""
        process = self.running.pop(node)
        process.terminate()
        assert process.wait(TIMEOUT_S) == 0, f"node {node} exited with {process.returncode}"

    def kill_node(self, node: int) -> None:
        """Sends SIGKILL and expects that the node was still running."""
        process = self.running.pop(node)
        process.kill()
        assert process.wait(TIMEOUT_S) == -9, f"node {node} exited with {process.returncode}"

    def wait_for_log(self, node: int, text: str) -> None:
        try:
            wait_until(lambda: text in self.log_file(node).read_text(), f"node {node} logs: {text}", 30)
        except AssertionError as failure:
            failure.add_note(self.log_file(node).read_text())
            raise

    def cpu_seconds(self) -> float:
        """Returns the CPU time that all running nodes together have used."""
        return sum(process_cpu_seconds(process.pid) for process in self.running.values())

    def metric(self, node: int, name: str) -> float:
        """Returns a value from the node's /metrics. `name` includes the labels, if there are any."""
        lines = self.request(node, "GET", "/metrics")[2].decode().splitlines()
        return next(float(line.split()[1]) for line in lines if line.startswith(f"{name} "))


def process_cpu_seconds(pid: int) -> float:
    """Returns a process's CPU time from its precise clock, which also counts the threads that have ended."""
    clock = ctypes.c_int()
    assert ctypes.CDLL(None).clock_getcpuclockid(pid, ctypes.byref(clock)) == 0
    return time.clock_gettime(clock.value)


def memory_mib(pid: int, field: str = "VmHWM") -> int:
    """Returns a process's peak resident memory, or another field of /proc/PID/status."""
    return int(Path(f"/proc/{pid}/status").read_text().split(f"{field}:")[1].split()[0]) >> 10
