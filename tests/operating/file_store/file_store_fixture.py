"""The base class of the tests of the file store, with a mock or a real S3 server."""
import base64
import random
from collections.abc import Iterable
from typing import Any

from fixtures import ProgramTest, register, request_id, retry_while_unavailable, wait_until

CHUNK_BYTES = 256 * 1024


class FileStoreTest(ProgramTest):
    """A subclass sets `store_flags` to the flags that name the store. `files` holds the contents of all uploaded files
    by their ids.
    """

    store_flags: list[str]

    def start_cluster(self, count: int) -> None:
        self.nodes = self.cluster(count)
        self.nodes.start()
        self.token = register(self.nodes)
        self.files: dict[str, bytes] = {}

    def any_node(self) -> int:
        return random.choice(list(self.nodes.running))

    def call(self, method: str, node: int = 0, **fields: Any) -> Any:
        """Calls `node`, or any running node if none is given, and retries while the cluster is unavailable."""
        return retry_while_unavailable(lambda: self.nodes.call(method, self.token, node or self.any_node(), **fields))

    def create_file(self, size: int) -> str:
        return str(
            self.call("FileService/CreateFile", requestId=request_id(), name="file.bin", sizeBytes=size)["fileId"]
        )

    def upload(self, size: int, node: int = 0) -> str:
        """Uploads random bytes, and returns the id of the file."""
        file, contents = self.create_file(size), random.randbytes(size)
        for offset in range(0, size, CHUNK_BYTES):
            self.call(
                "FileService/WriteFile",
                node,
                fileId=file,
                offsetBytes=offset,
                data=base64.b64encode(contents[offset : offset + CHUNK_BYTES]).decode(),
            )
        self.files[file] = contents
        return file

    def assert_files_open(self, node: int = 0, files: Iterable[str] | None = None) -> None:
        for file in list(self.files) if files is None else files:
            chunks = [
                self.call("FileService/ReadFile", node, fileId=file, offsetBytes=offset)["data"]
                for offset in range(0, len(self.files[file]), CHUNK_BYTES)
            ]
            self.assertTrue(b"".join(map(base64.b64decode, chunks)) == self.files[file], f"file {file} differs")

    def chunk_count(self) -> int:
        return sum(-(-len(contents) // CHUNK_BYTES) for contents in self.files.values())

    def blobs_on_disk(self, node: int) -> int:
        return sum(len(path.name) == 64 for path in self.nodes.data_folder(node).glob("blobs/??/*"))

    def restart(self, node: int, *flags: str) -> None:
        self.nodes.stop_node(node)
        self.nodes.flags[node] = list(flags)
        self.nodes.start_node(node)

    def ask_for(self, place: str, *nodes: int) -> None:
        """Restarts `nodes` (by default all running nodes) one at a time, with keep-files set to `place`."""
        for node in nodes or list(self.nodes.running):
            self.restart(node, *self.store_flags, "--keep-files", place)

    def cluster_command(self, *arguments: object, code: int | None = 0) -> str:
        return self.parley(
            "--timeout", 60, "cluster", *arguments, "--data", self.nodes.data_folder(min(self.nodes.running)), code=code
        )

    def wait_for_status(self, text: str) -> None:
        wait_until(lambda: text in self.cluster_command("file-store", code=None), f"the status says: {text}")
