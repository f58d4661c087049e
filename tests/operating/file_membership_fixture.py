"""A base class for tests with many small files, with the steps by which an operator changes the cluster's members."""
import base64
import contextlib
import hashlib
import http.client
import json
import shutil
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from fixtures import TIMEOUT_S, ProgramTest, Refused, register, request_id, retry_while_unavailable, wait_until

CONNECTIONS = 4
FILES_PER_MESSAGE = 10


class FileMembershipTest(ProgramTest):
    def start_with_files(self, nodes: int, files: int) -> None:
        self.nodes = self.cluster(nodes)
        self.nodes.start()
        self.token = register(self.nodes)
        self.files: dict[str, bytes] = {}
        self.send_files(files)

    def call(self, connection: http.client.HTTPConnection, method: str, **fields: Any) -> Any:
        """Like Cluster.call, but on a connection that stays open."""

        def attempt() -> Any:
            connection.request(
                "POST",
                f"/parley.v1.{method}",
                json.dumps(fields),
                {"Content-Type": "application/json", "Authorization": f"Bearer {self.token}"},
            )
            response = connection.getresponse()
            body = json.load(response)
            if response.status != 200:
                raise Refused(response.status, body)
            return body

        return retry_while_unavailable(attempt)

    def connect(self, node: int) -> contextlib.closing[http.client.HTTPConnection]:
        return contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.nodes.http[node], timeout=TIMEOUT_S))

    def send_files(self, count: int) -> None:
        def send_message(first: int) -> dict[str, bytes]:
            sent = {}
            with self.connect(min(self.nodes.running)) as connection:
                for number in range(first, first + FILES_PER_MESSAGE):
                    content = f"This is file {number}.\n".encode() * 50
                    file = self.call(
                        connection,
                        "FileService/CreateFile",
                        requestId=request_id(),
                        name=f"{number}.txt",
                        sizeBytes=len(content),
                    )["fileId"]
                    self.call(connection, "FileService/WriteFile", fileId=file, data=base64.b64encode(content).decode())
                    sent[file] = content
                self.call(
                    connection,
                    "MessageService/SendMessage",
                    requestId=request_id(),
                    recipient="ann",
                    fileIds=list(sent),
                )
            return sent

        with ThreadPoolExecutor(2 * CONNECTIONS) as pool:
            for sent in pool.map(send_message, range(len(self.files), len(self.files) + count, FILES_PER_MESSAGE)):
                self.files |= sent

    def missing_on_disk(self, node: int) -> int:
        """Returns how many of the files have no blob on the node's disk."""
        wanted = {hashlib.blake2b(content, digest_size=32).hexdigest() for content in self.files.values()}
        return len(wanted - {path.name for path in self.folder.glob(f"n{node}/blobs/??/*")})

    def start_until_ready(self, *nodes: int) -> None:
        """Launches the nodes and waits only for /readyz. Checks that they hold all files at that moment."""
        for node in nodes:
            self.nodes.launch(node)
        self.wait_until_all_are_ready()
        self.assertEqual({node: self.missing_on_disk(node) for node in nodes}, dict.fromkeys(nodes, 0))

    def wait_until_all_are_ready(self) -> None:
        wait_until(lambda: all(map(self.nodes.is_ready, self.nodes.running)), "all nodes are ready", 10 * TIMEOUT_S)

    def wipe(self, node: int) -> None:
        self.nodes.kill_node(node)
        shutil.rmtree(self.folder / f"n{node}")

    def cluster_command(self, *arguments: object, code: int | None = 0) -> str:
        """Runs `parley cluster …` on the admin socket of a running node."""
        return self.parley("--timeout", 30, "cluster", *arguments, "--data", f"n{min(self.nodes.running)}", code=code)

    def replace(self, node: int) -> None:
        """Runs `parley cluster replace`. It retries because the leader takes a moment to notice that the node has
        stopped.
        """
        wait_until(
            lambda: "can now be replaced" in self.cluster_command("replace", node, code=None),
            f"node {node} is replaced",
        )

    def assert_all_files_open(self) -> None:
        def read_share(node: int, first: int) -> None:
            with self.connect(node) as connection:
                for file, content in list(self.files.items())[first::CONNECTIONS]:
                    self.assertEqual(
                        base64.b64decode(self.call(connection, "FileService/ReadFile", fileId=file)["data"]), content
                    )

        with ThreadPoolExecutor(CONNECTIONS) as pool:
            for reading in [
                pool.submit(read_share, node, first) for node in self.nodes.running for first in range(CONNECTIONS)
            ]:
                reading.result()

    def assert_files_survive_killing(self, *minority: int) -> None:
        for node in minority:
            self.nodes.kill_node(node)
        self.assert_all_files_open()
        self.start_until_ready(*minority)
