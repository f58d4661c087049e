"""What the tests of this folder stand on: a folder, the programs, clusters with and without TLS, people who talk."""
import contextlib
import http.client
import json
import os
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
sys.path.insert(0, str(ROOT / "tests/released"))
from nodes import PATIENCE_S, Cluster, Refused, free_port, wait_until  # noqa: E402, F401

BUILD = Path(os.environ["PARLEY_BINARY_DIR"])
PASSWORD = "correct horse battery"
NEW_KEY = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes")
NOBODY = 65534  # the id of a user and a group that stand in for the service's

needs_root = unittest.skipUnless(os.geteuid() == 0, "needs root")


def request_id() -> str:
    random = uuid.uuid4().hex
    return str(uuid.UUID(f"{time.time_ns() // 1_000_000:012x}7{random[13:]}"))


def patiently(action: Callable[[], Any]) -> Any:
    """Again while nodes are away or elect."""
    def attempt() -> list[Any]:
        try:
            return [action()]
        except Refused as refusal:
            if refusal.code not in ("unavailable", "deadline_exceeded"):
                raise
        except ssl.SSLCertVerificationError:
            raise
        except (OSError, http.client.HTTPException):
            pass
        return []
    return wait_until(attempt, "an answer")[0]


def write(cluster: Cluster, method: str, token: str = "", node: int = 1, **fields: Any) -> Any:
    once = request_id()
    return patiently(lambda: cluster.call(method, token, node, requestId=once, **fields))


def register(cluster: Cluster, name: str = "ann") -> str:
    return str(write(cluster, "AccountService/CreateAccount", name=name, password=PASSWORD)["token"])


class Visitor:
    """One connection to a node, from an address of loopback."""

    def __init__(self, cluster: Cluster, node: int, address: str, **headers: str) -> None:
        self.line = http.client.HTTPConnection("127.0.0.1", cluster.http[node], PATIENCE_S, (address, 0))
        self.headers = {"Content-Type": "application/json"} | {name.replace("_", "-"): value for name, value in headers.items()}

    def log_in(self, name: str, password: str) -> Any:
        self.line.request("POST", "/parley.v1.AccountService/LogIn", json.dumps({"name": name, "password": password}), self.headers)
        return json.load(self.line.getresponse())

    def close(self) -> None:
        self.line.close()


def send(cluster: Cluster, token: str, bodies: list[str], recipient: str = "ann", node: int = 1) -> None:
    messages = [{"recipient": recipient, "body": body, "requestId": request_id()} for body in bodies]
    wait_until(lambda: all(int(result["position"]) for result in patiently(
        lambda: cluster.call("MessageService/SendMessages", token, node, messages=messages))["results"]), "all are sent")


def inbox(cluster: Cluster, token: str, node: int = 1) -> list[str]:
    return list(patiently(lambda: [each["body"] for each in cluster.pages(
        "MessageService/ListMessages", "messages", token, node, pageSize=500)]))


@contextlib.contextmanager
def talking(say: Callable[[str], Any]) -> Iterator[list[str]]:
    """One message after the other; yields those that are acknowledged."""
    said: list[str] = []
    over = threading.Event()

    def talk() -> None:
        while not over.wait(0.02):
            say(f"talk {len(said)}")
            said.append(f"talk {len(said)}")

    with ThreadPoolExecutor(1) as pool:
        talker = pool.submit(talk)
        try:
            wait_until(lambda: said or talker.done(), "the first message")
            yield said
        finally:
            over.set()
        talker.result()


def end(cluster: Cluster, node: int, kill: bool = False) -> None:
    process = cluster.running.pop(node)
    (process.kill if kill else process.terminate)()
    assert process.wait(PATIENCE_S) == (-9 if kill else 0), f"node {node} ended with {process.returncode}"


def begin(cluster: Cluster, node: int) -> None:
    cluster.launch(node)
    wait_until(lambda: cluster.is_ready(node), f"node {node} is ready")


def memory_mib(pid: int, kind: str = "VmHWM") -> int:
    return int(Path(f"/proc/{pid}/status").read_text().split(f"{kind}:")[1].split()[0]) >> 10


def logged(cluster: Cluster, node: int, words: str) -> None:
    try:
        wait_until(lambda: words in cluster.log_file(node).read_text(), f"node {node} logs: {words}", 30)
    except AssertionError as failure:
        failure.add_note(cluster.log_file(node).read_text())
        raise


class Ground(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def command(self, *words: object, code: int | None = 0, stdin: str = "") -> str:
        """In the folder. Its output; where it is to fail, its complaints too."""
        done = subprocess.run([str(word) for word in words], cwd=self.folder, input=stdin, capture_output=True, text=True,
                              env=os.environ | {"XDG_CONFIG_HOME": str(self.folder), "HOME": str(self.folder)}, timeout=PATIENCE_S)
        if code is not None:
            self.assertEqual(done.returncode, code, f"{words}\n{done.stdout}{done.stderr}")
        return done.stdout + (done.stderr if code else "")

    def parley(self, *words: object, code: int | None = 0) -> str:
        return self.command(BUILD / "parley", "--password-stdin", *words, code=code, stdin=PASSWORD + "\n")

    def cluster(self, count: int, name: str = ".", tls: bool = False) -> Cluster:
        """Not started. With TLS all share the folder `tls`."""
        (self.folder / name).mkdir(exist_ok=True)
        cluster = self.enterContext(Cluster(BUILD, self.folder / name, count))
        if tls:
            self.parley("cluster", "init-tls", cluster.folder / "tls", "--domain", "example.org")
            cluster.flags = {node: ["--tls", cluster.folder / "tls"] for node in cluster.ids}
            cluster.tls = ssl.create_default_context(cafile=cluster.folder / "tls/authority.crt")
            cluster.tls.verify_flags |= ssl.VERIFY_X509_STRICT
        return cluster

    def certify(self, name: str, authority: str, subject: str, days: int = 30, hosts: str = "IP:127.0.0.1",
                *extensions: str) -> tuple[Path, Path]:
        """By OpenSSL's own command: the certificate's file and the key's."""
        request = self.command("openssl", "req", *NEW_KEY, "-keyout", f"{name}.key", "-subj", f"/CN={subject}",
                               *(word for each in (f"subjectAltName={hosts}", *extensions) for word in ("-addext", each)))
        self.command("openssl", "x509", "-req", "-CA", f"{authority}/authority.crt", "-CAkey", f"{authority}/authority.key",
                     "-copy_extensions", "copy", "-days", days, "-out", f"{name}.crt", stdin=request)
        return self.folder / f"{name}.crt", self.folder / f"{name}.key"

    def pack(self, *options: str) -> Path:
        folder = Path(tempfile.mkdtemp(dir=self.folder))
        self.command("cpack", "--config", BUILD / "CPackConfig.cmake", "-B", folder, *options)
        return next(folder.glob("parley_*.deb"))


class Team(Ground):
    """Three nodes, not started, and people with a profile each."""

    def setUp(self) -> None:
        super().setUp()
        self.nodes = self.cluster(3)

    def as_person(self, who: str) -> list[str]:
        servers = ",".join(f"127.0.0.1:{port}" for port in self.nodes.client.values())
        return [str(BUILD / "parley"), "--password-stdin", "--servers", servers, "--timeout", "60", "--profile", who]

    def by(self, who: str, *words: object, code: int = 0, password: str = PASSWORD) -> str:
        return self.command(*self.as_person(who), *words, code=code, stdin=password + "\n")

    def token(self, who: str) -> str:
        return str(tomllib.loads((self.folder / f"parley/{who}.toml").read_text())["token"])

    def rows(self, who: str, *words: object) -> list[Any]:
        return [json.loads(line) for line in self.by(who, "--json", *words).splitlines()]
