"""Runs `parley-lab serve` and `parley-lab client` on loopback, for the lab's process suites."""
import json
import os
import signal
import subprocess
import sys
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "operating"))
from fixtures import BUILD, ROOT, ProgramTest, free_port  # noqa: E402
from fixtures import wait_until as wait_until_deadline  # noqa: E402

__all__ = ["LAB", "ROOT", "TIMEOUT_S", "LabCluster", "LabTest", "OpenClient", "free_port", "wait_until"]

LAB = BUILD / "parley-lab"
TIMEOUT_S = 30
# Flags for a long call timeout. On a busy machine, the default timeout would make live servers look dead. A call to a
# killed server still fails at once.
PATIENT = ("--call-timeout-ms", "20000")


def wait_until(condition: Any, what: str) -> Any:
    return wait_until_deadline(condition, what, TIMEOUT_S)


class OpenClient:
    """A client process that keeps running, and executes one line at a time."""

    def __init__(self, command: list[str], stderr: Any = subprocess.DEVNULL) -> None:
        self.process = subprocess.Popen(
            command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=stderr, text=True
        )

    def __enter__(self) -> "OpenClient":
        return self

    def __exit__(self, *_: object) -> None:
        with self.process:
            self.process.kill()

    def run(self, line: str) -> Any:
        print(line, file=self.process.stdin, flush=True)
        assert self.process.stdout
        return json.loads(self.process.stdout.readline())


class LabCluster:
    """Servers 1 to 3 of one protocol. The end of a `with` block kills them."""

    def __init__(self, protocol: str, folder: Path) -> None:
        self.protocol = protocol
        self.folder = folder
        self.ports = {server: free_port() for server in (1, 2, 3)}
        self.running: dict[int, subprocess.Popen[bytes]] = {}

    def __enter__(self) -> "LabCluster":
        return self

    def __exit__(self, *_: object) -> None:
        for process in self.running.values():
            process.kill()
            process.wait()

    def address(self, server: int) -> str:
        return f"127.0.0.1:{self.ports[server]}"

    def server_list(self, *servers: int) -> str:
        """Returns a value for --servers. The default is servers 1 to 3."""
        return ",".join(f"{server}={self.address(server)}" for server in servers or (1, 2, 3))

    def data_folder(self, server: int) -> Path:
        return self.folder / f"{self.protocol}-{server}"

    def log(self, server: int) -> str:
        """Returns the output of the server's latest process."""
        return self.data_folder(server).with_suffix(".log").read_text()

    def wait_for_log(self, server: int, text: str) -> None:
        def is_logged() -> bool:
            assert self.running[server].poll() is None, f"server {server} has exited"
            return text in self.log(server)

        try:
            wait_until(is_logged, f"server {server} logs: {text}")
        except AssertionError as failure:
            failure.add_note(self.log(server))
            raise

    def launch(self, server: int, *flags: str) -> None:
        """Starts a server, and waits until it listens."""
        if "--join" not in flags and "--servers" not in flags:
            flags += ("--servers", self.server_list())
        if PATIENT[0] not in flags:
            flags += PATIENT
        with self.data_folder(server).with_suffix(".log").open("w") as log:
            self.running[server] = subprocess.Popen(
                [
                    LAB,
                    "serve",
                    "--protocol",
                    self.protocol,
                    "--id",
                    str(server),
                    "--data",
                    self.data_folder(server),
                    *flags,
                ],
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )
        self.wait_for_log(server, " is ready on ")

    def start(self, *servers: int, flags: tuple[str, ...] = ()) -> None:
        """Starts the servers in order. Each has caught up before the next one starts."""
        for server in servers:
            self.launch(server, *flags)
            self.wait_until_settled(server)

    def wait_until_settled(self, server: int) -> None:
        """Waits until the server has caught up with the other live servers. In the protocols bully and write-to-all,
        a server answers no request before then.
        """
        wait_until(lambda: self.ask("accounts", via=(server,))["outcome"] == "done", f"server {server} answers")

    def kill(self, *servers: int) -> None:
        for server in servers:
            process = self.running.pop(server)
            process.kill()
            assert process.wait(TIMEOUT_S) == -signal.SIGKILL, f"server {server} had exited:\n{self.log(server)}"

    def freeze(self, server: int) -> None:
        self.running[server].send_signal(signal.SIGSTOP)
        os.waitpid(self.running[server].pid, os.WUNTRACED)

    def thaw(self, server: int) -> None:
        self.running[server].send_signal(signal.SIGCONT)

    def client_command(self, *servers: int, timeout: tuple[str, ...] = PATIENT) -> list[str]:
        return [str(LAB), "client", "--protocol", self.protocol, "--servers", self.server_list(*servers), *timeout]

    def ask(self, *words: str, user: str = "", via: tuple[int, ...] = ()) -> Any:
        """Runs one command in a new client, and returns its JSON. The client knows only the servers `via`, by default 1
        to 3. Each user's password is USER-secret.
        """
        account = ["--user", user, "--password", f"{user}-secret"] if user else []
        done = subprocess.run(
            [*self.client_command(*via), "--json", *account, *words], capture_output=True, text=True, timeout=TIMEOUT_S
        )
        result = json.loads(done.stdout)
        code = ["done", "refused", "usage", "unavailable", "unknown"].index(result["outcome"])
        assert done.returncode == code, f"exit code {done.returncode} with {result}"
        return result

    def wait_for_texts(self, user: str, expected: list[str], *servers: int) -> None:
        """Waits until each of the servers lists exactly these messages when it is queried directly. The wait is needed
        because a write can reach the other servers after it was acknowledged.
        """
        for server in servers:
            wait_until(lambda: self.texts(user, via=(server,)) == expected, f"server {server} lists {expected}")

    def texts(self, user: str, via: tuple[int, ...] = ()) -> list[str]:
        result = self.ask("messages", user=user, via=via)
        assert result["outcome"] in ("done", "refused"), result
        return [message["text"] for message in result["messages"]]


class LabTest(ProgramTest):
    protocol = "bully"

    def new_cluster(self, protocol: str = "") -> LabCluster:
        """Returns a cluster in which no server is running yet."""
        return self.enterContext(LabCluster(protocol or self.protocol, self.folder))

    def chat_cluster(self, protocol: str = "", server_flags: tuple[str, ...] = ()) -> LabCluster:
        """Returns a running cluster with the accounts alice and bob."""
        cluster = self.new_cluster(protocol)
        cluster.start(1, 2, 3, flags=server_flags)
        for user in ("alice", "bob"):
            self.done(cluster.ask("create-account", user, f"{user}-secret"))
        return cluster

    def done(self, result: Any) -> Any:
        self.assertEqual(result["outcome"], "done", result)
        return result

    def assert_refused(self, result: Any, refusal: str) -> None:
        self.assertEqual((result["outcome"], result.get("refusal")), ("refused", refusal), result)
