"""A cluster with many small files, and the steps by which an operator changes its members."""
import base64
import contextlib
import hashlib
import http.client
import json
import shutil
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from ground import PATIENCE_S, Ground, Refused, end, patiently, register, request_id, wait_until

CONNECTIONS = 4
FILES_IN_A_MESSAGE = 10


class ManyFiles(Ground):
    def start_with_files(self, nodes: int, files: int) -> None:
        self.nodes = self.cluster(nodes)
        self.nodes.start()
        self.token = register(self.nodes)
        self.files: dict[str, bytes] = {}
        self.send_files(files)

    def call(self, line: http.client.HTTPConnection, method: str, **fields: Any) -> Any:
        """Like Cluster.call, but on a connection that stays open."""
        def attempt() -> Any:
            line.request("POST", f"/parley.v1.{method}", json.dumps(fields),
                         {"Content-Type": "application/json", "Authorization": f"Bearer {self.token}"})
            answer = line.getresponse()
            body = json.load(answer)
            if answer.status != 200:
                raise Refused(answer.status, body)
            return body
        return patiently(attempt)

    def connect(self, node: int) -> contextlib.closing[http.client.HTTPConnection]:
        return contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.nodes.http[node], timeout=PATIENCE_S))

    def send_files(self, count: int) -> None:
        def send_message(first: int) -> dict[str, bytes]:
            sent = {}
            with self.connect(min(self.nodes.running)) as line:
                for number in range(first, first + FILES_IN_A_MESSAGE):
                    content = f"This is file {number}.\n".encode() * 50
                    file = self.call(line, "FileService/CreateFile", requestId=request_id(), name=f"{number}.txt", sizeBytes=len(content))["fileId"]
                    self.call(line, "FileService/WriteFile", fileId=file, data=base64.b64encode(content).decode())
                    sent[file] = content
                self.call(line, "MessageService/SendMessage", requestId=request_id(), recipient="ann", fileIds=list(sent))
            return sent

        with ThreadPoolExecutor(2 * CONNECTIONS) as pool:
            for sent in pool.map(send_message, range(len(self.files), len(self.files) + count, FILES_IN_A_MESSAGE)):
                self.files |= sent

    def missing_on_disk(self, node: int) -> int:
        wanted = {hashlib.blake2b(content, digest_size=32).hexdigest() for content in self.files.values()}
        return len(wanted - {path.name for path in self.folder.glob(f"n{node}/blobs/??/*")})

    def start_until_ready(self, *nodes: int) -> None:
        """Waits for /readyz alone, and checks that the nodes have all files at that moment."""
        for node in nodes:
            self.nodes.launch(node)
        self.wait_until_all_are_ready()
        self.assertEqual({node: self.missing_on_disk(node) for node in nodes}, dict.fromkeys(nodes, 0))

    def wait_until_all_are_ready(self) -> None:
        wait_until(lambda: all(map(self.nodes.is_ready, self.nodes.running)), "all nodes are ready", 10 * PATIENCE_S)

    def wipe(self, node: int) -> None:
        end(self.nodes, node, kill=True)
        shutil.rmtree(self.folder / f"n{node}")

    def operate(self, *words: object, code: int | None = 0) -> str:
        return self.parley("--timeout", 30, "cluster", *words, "--data", f"n{min(self.nodes.running)}", code=code)

    def replace(self, node: int) -> None:
        """The leader takes a moment to notice that the node has stopped."""
        wait_until(lambda: "is out" in self.operate("replace", node, code=None), f"node {node} is replaced")

    def assert_all_files_open(self) -> None:
        def read_share(node: int, first: int) -> None:
            with self.connect(node) as line:
                for file, content in list(self.files.items())[first::CONNECTIONS]:
                    self.assertEqual(base64.b64decode(self.call(line, "FileService/ReadFile", fileId=file)["data"]), content)

        with ThreadPoolExecutor(CONNECTIONS) as pool:
            for reading in [pool.submit(read_share, node, first) for node in self.nodes.running for first in range(CONNECTIONS)]:
                reading.result()

    def assert_files_survive_killing(self, *minority: int) -> None:
        for node in minority:
            end(self.nodes, node, kill=True)
        self.assert_all_files_open()
        self.start_until_ready(*minority)
