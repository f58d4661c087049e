"""Base classes and helpers for the tests in this folder, which use the built programs as an operator or a
user would.
"""
import contextlib
import http.client
import json
import os
import shutil
import ssl
import subprocess
import sys
import tempfile
import threading
import time
import tomllib
import unittest
import uuid
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/support"))
from cost_counters import Cost, CostCounters, counting_library  # noqa: E402, F401
from delayed_link import DelayedLink  # noqa: E402, F401
from local_cluster import TIMEOUT_S, Cluster, Refused, free_port, memory_mib, wait_until  # noqa: E402, F401

BUILD = Path(os.environ["PARLEY_BINARY_DIR"])
PASSWORD = "correct horse battery"
NEW_KEY_OPTIONS = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes")
SERVICE_UID = 65534  # The user id and group id that stand in for those of the parley service.

needs_root = unittest.skipUnless(os.geteuid() == 0, "needs root")
needs_cost_counters = unittest.skipUnless(counting_library(BUILD).exists(), "sanitizers change the counts")


def request_id() -> str:
    """Returns a new version 7 UUID."""
    random = uuid.uuid4().hex
    return str(uuid.UUID(f"{time.time_ns() // 1_000_000:012x}7{random[13:]}"))


def retry_while_unavailable(action: Callable[[], Any]) -> Any:
    """Calls `action` until it succeeds, or until wait_until() times out. Retries only the errors that a stopped node or
    an election causes.
    """

    def attempt() -> list[Any]:
        try:
            return [action()]
        except Refused as error:
            if error.code not in ("unavailable", "deadline_exceeded"):
                raise
        except ssl.SSLCertVerificationError:
            raise
        except (OSError, http.client.HTTPException):
            pass
        return []

    return wait_until(attempt, "an answer")[0]


def write(cluster: Cluster, method: str, token: str = "", node: int = 1, **fields: Any) -> Any:
    """Calls a method that writes. All retries use the same request id, so the write takes effect once."""
    write_id = request_id()
    return retry_while_unavailable(lambda: cluster.call(method, token, node, requestId=write_id, **fields))


def register(cluster: Cluster, name: str = "ann") -> str:
    """Creates an account and returns its token."""
    return str(write(cluster, "AccountService/CreateAccount", name=name, password=PASSWORD)["token"])


class LoginClient:
    """One HTTP connection to a node, from a chosen loopback address."""

    def __init__(self, cluster: Cluster, node: int, address: str, **headers: str) -> None:
        self.connection = http.client.HTTPConnection("127.0.0.1", cluster.http[node], TIMEOUT_S, (address, 0))
        self.headers = {"Content-Type": "application/json"} | {
            name.replace("_", "-"): value for name, value in headers.items()
        }

    def log_in(self, name: str, password: str) -> Any:
        self.connection.request(
            "POST", "/parley.v1.AccountService/LogIn", json.dumps({"name": name, "password": password}), self.headers
        )
        return json.load(self.connection.getresponse())

    def close(self) -> None:
        self.connection.close()


def send(cluster: Cluster, token: str, bodies: list[str], recipient: str = "ann", node: int = 1) -> None:
    """Sends the messages in one call, and retries until all are acknowledged."""
    messages = [{"recipient": recipient, "body": body, "requestId": request_id()} for body in bodies]
    wait_until(
        lambda: all(
            int(result["position"])
            for result in retry_while_unavailable(
                lambda: cluster.call("MessageService/SendMessages", token, node, messages=messages)
            )["results"]
        ),
        "all are sent",
    )


def restore_without_log(cluster: Cluster) -> None:
    """Stops a cluster of one node, and replaces the node's data folder with a restored backup of that folder.

    The restored log lacks the earlier entries, so a node that joins later needs a snapshot.
    """

    def run(*command: str | Path) -> None:
        subprocess.run(command, check=True, stdout=subprocess.DEVNULL, timeout=10 * TIMEOUT_S)

    data, backup = cluster.data_folder(1), cluster.folder / "backup"
    run(BUILD / "parley", "cluster", "backup", backup, "--data", data)
    cluster.stop()
    shutil.rmtree(data)
    run(BUILD / "parleyd", "--data", data, "--restore", backup)


def inbox(cluster: Cluster, token: str, node: int = 1) -> list[str]:
    """Returns the bodies of all messages in the account's inbox."""
    return list(
        retry_while_unavailable(
            lambda: [
                message["body"]
                for message in cluster.pages("MessageService/ListMessages", "messages", token, node, pageSize=500)
            ]
        )
    )


@contextlib.contextmanager
def sending_in_background(send_one: Callable[[str], Any]) -> Iterator[list[str]]:
    """Calls `send_one` again and again during the block, each time with a new message body and after a pause of 20 ms.
    Yields the growing list of acknowledged bodies.
    """
    acknowledged: list[str] = []
    stop = threading.Event()

    def send_until_stopped() -> None:
        while not stop.wait(0.02):
            send_one(f"talk {len(acknowledged)}")
            acknowledged.append(f"talk {len(acknowledged)}")

    with ThreadPoolExecutor(1) as pool:
        sender = pool.submit(send_until_stopped)
        try:
            wait_until(lambda: acknowledged or sender.done(), "the first message")
            yield acknowledged
        finally:
            stop.set()
        sender.result()


class ProgramTest(unittest.TestCase):
    """A test with a temporary folder, in which it can run programs and create clusters."""

    program_timeout_s: float = TIMEOUT_S  # The time limit for each program that run_program() runs.

    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def command(self, *arguments: object, code: int | None = 0, stdin: str = "") -> str:
        """Runs a program in the test's folder, and checks its exit code unless `code` is None.

        Returns its stdout, followed by its stderr if `code` expects a failure.
        """
        return self.checked_output(self.run_program(*arguments, stdin=stdin), code)

    def run_program(self, *arguments: object, stdin: str = "") -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            [str(word) for word in arguments],
            cwd=self.folder,
            input=stdin,
            capture_output=True,
            text=True,
            env=os.environ | {"XDG_CONFIG_HOME": str(self.folder), "HOME": str(self.folder)},
            timeout=self.program_timeout_s,
        )

    def checked_output(self, done: subprocess.CompletedProcess[str], code: int | None) -> str:
        if code is not None:
            self.assertEqual(done.returncode, code, f"{done.args}\n{done.stdout}{done.stderr}")
        return done.stdout + (done.stderr if code else "")

    def parley_despite_elections(self, *arguments: object, code: int = 0) -> str:
        """Like parley(), for a command that is safe to repeat. An election can make a command end as unavailable (exit
        code 3) or with an unknown outcome (4), so the command gets three attempts.
        """
        for _ in range(3):
            done = self.run_program(BUILD / "parley", *arguments)
            if done.returncode not in (3, 4):
                break
        return self.checked_output(done, code)

    def remove_node(self, node: int, *flags: object) -> str:
        """Runs `cluster remove --force` at node 1. The leader rightly refuses while a voter that the remaining majority
        needs is stalled, which can happen on a busy machine, so the command is retried after that refusal. Returns the
        command's stdout and stderr.
        """

        def attempt() -> subprocess.CompletedProcess[str] | None:
            done = self.run_program(
                BUILD / "parley", "--timeout", 60, "cluster", "remove", "--force", "--data", "n1", node, *flags
            )
            return None if "would have no majority" in done.stderr else done

        removal = wait_until(attempt, "the remaining voters respond")
        return self.checked_output(removal, 0) + removal.stderr

    def parley(self, *arguments: object, code: int | None = 0) -> str:
        return self.command(BUILD / "parley", "--password-stdin", *arguments, code=code, stdin=PASSWORD + "\n")

    def cluster(self, count: int, name: str = ".", tls: bool = False) -> Cluster:
        """Creates a cluster in the sub-folder `name`, without starting it.

        With TLS, all nodes share one folder `tls`.
        """
        (self.folder / name).mkdir(exist_ok=True)
        cluster = self.enterContext(Cluster(BUILD, self.folder / name, count))
        if tls:
            self.parley("cluster", "init-tls", cluster.folder / "tls", "--domain", "example.org")
            cluster.flags = {node: ["--tls", cluster.folder / "tls"] for node in cluster.ids}
            cluster.tls = ssl.create_default_context(cafile=cluster.folder / "tls/authority.crt")
            cluster.tls.verify_flags |= ssl.VERIFY_X509_STRICT
        return cluster

    def wait_for_client_addresses(self, cluster: Cluster, node: int) -> None:
        """Waits until the node has applied the log entries in which all members announce their client addresses."""

        def are_known() -> bool:
            status = json.loads(
                self.parley("--json", "cluster", "status", "--data", cluster.data_folder(node), code=None)
            )
            return all(member.get("clientAddr") for member in status.get("nodes", [{}]))

        wait_until(are_known, f"node {node} knows all client addresses")

    def issue_certificate(
        self, name: str, ca_folder: str, subject: str, days: int = 30, hosts: str = "IP:127.0.0.1", *extensions: str
    ) -> tuple[Path, Path]:
        """Issues a certificate with the openssl program, signed by the CA in `ca_folder`. Returns the certificate and
        key files.
        """
        request = self.command(
            "openssl",
            "req",
            *NEW_KEY_OPTIONS,
            "-keyout",
            f"{name}.key",
            "-subj",
            f"/CN={subject}",
            *(word for extension in (f"subjectAltName={hosts}", *extensions) for word in ("-addext", extension)),
        )
        self.command(
            "openssl",
            "x509",
            "-req",
            "-CA",
            f"{ca_folder}/authority.crt",
            "-CAkey",
            f"{ca_folder}/authority.key",
            "-copy_extensions",
            "copy",
            "-days",
            days,
            "-out",
            f"{name}.crt",
            stdin=request,
        )
        return self.folder / f"{name}.crt", self.folder / f"{name}.key"

    def build_package(self, *options: str) -> Path:
        """Builds the Debian package and returns its path."""
        folder = Path(tempfile.mkdtemp(dir=self.folder))
        self.command("cpack", "--config", BUILD / "CPackConfig.cmake", "-B", folder, *options)
        return next(folder.glob("parley_*.deb"))


class CliTest(ProgramTest):
    """A test that runs the CLI as several users, each with a profile. Its cluster of three nodes is not started yet."""

    def setUp(self) -> None:
        super().setUp()
        self.nodes = self.cluster(3)

    def cli_command(self, user: str) -> list[str]:
        servers = self.nodes.client_addresses()
        return [str(BUILD / "parley"), "--password-stdin", "--servers", servers, "--timeout", "60", "--profile", user]

    def run_as(self, user: str, *arguments: object, code: int = 0, password: str = PASSWORD) -> str:
        """Runs the CLI with the user's profile."""
        return self.command(*self.cli_command(user), *arguments, code=code, stdin=password + "\n")

    def token(self, user: str) -> str:
        return str(tomllib.loads((self.folder / f"parley/{user}.toml").read_text())["token"])

    def json_rows(self, user: str, *arguments: object) -> list[Any]:
        """Runs the CLI with --json and the user's profile, and returns the parsed lines."""
        return [json.loads(line) for line in self.run_as(user, "--json", *arguments).splitlines()]
