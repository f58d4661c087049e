"""Helpers for tests of erasure: a clock that skips hours, and a search of every byte in the nodes' data folders.

A test enters a SkippingClock before it starts its nodes. Once the rows are deleted, it skips 12 hours with
`advance(cluster, 12)` and then calls `wait_until_purged()`. Its CMake target must depend on parley_fault_preload.
"""
import contextlib
import ctypes
import mmap
import os
import sqlite3
import tempfile
import time
from pathlib import Path
from unittest import mock

from local_cluster import TIMEOUT_S, Cluster, wait_until

SKIPPED_MS_OFFSET = 16  # The offset of FaultControl::skipped_ms.


class SkippingClock(contextlib.ExitStack):
    """Controls the wall clock and the monotonic clock of every process that is started within the `with` block.

    It also shifts time.time_ns() in this process, so that new request ids do not look expired.
    """

    def __init__(self, build: Path) -> None:
        super().__init__()
        self.library = build / "tests/libparley_fault_preload.so"

    def __enter__(self) -> "SkippingClock":
        assert self.library.exists(), f"{self.library} is not built"
        page = self.enter_context(tempfile.NamedTemporaryFile())
        page.truncate(mmap.PAGESIZE)
        self.skipped_ms = ctypes.c_int64.from_buffer(mmap.mmap(page.fileno(), 0), SKIPPED_MS_OFFSET)
        self.skipped_ms.value = 1  # A nonzero value makes waiting threads watch for a skip.
        self.enter_context(mock.patch.dict(os.environ, LD_PRELOAD=str(self.library), PARLEY_TEST_FAULT_PAGE=page.name))
        real_time_ns = time.time_ns
        self.enter_context(mock.patch("time.time_ns", lambda: real_time_ns() + self.skipped_ms.value * 1_000_000))
        return self

    def advance(self, cluster: Cluster, hours: float) -> None:
        """Lets the running nodes apply all writes so far, skips `hours`, and waits until the nodes are ready again."""

        def applied() -> list[float]:
            return [cluster.metric(node, "parley_applied_index") for node in cluster.running]

        newest = max(applied())
        wait_until(lambda: min(applied()) >= newest, "all nodes have applied all writes")
        # Only a leader adds the skipped hours to the cluster's time.
        wait_until(
            lambda: any(cluster.metric(node, "parley_leader_id") == node for node in cluster.running),
            "a node is the leader",
        )
        self.skipped_ms.value += round(hours * 3_600_000)
        wait_until(lambda: all(map(cluster.is_ready, cluster.running)), "all nodes are ready after the skip")


def has_message_row(cluster: Cluster, text: str) -> bool:
    """Returns whether a running node's state has a message with `text`. This shows when a sweep has done its work."""
    for node in cluster.running:
        for path in cluster.data_folder(node).glob("state*.db"):
            with contextlib.closing(sqlite3.connect(f"file:{path}?mode=ro", uri=True)) as state:
                if state.execute("SELECT 1 FROM message WHERE instr(body, ?)", (text,)).fetchone():
                    return True
    return False


def files_containing(cluster: Cluster, *texts: str) -> list[str]:
    """Returns the files of the running nodes that hold any of `texts`, as paths such as "n1/state.db".

    The search index stores words in lower case, and without a prefix that they share with the previous word. To find a
    word there, search for its ending.
    """
    found = []
    for node in cluster.running:
        for folder, _, names in os.walk(cluster.data_folder(node)):
            for path in (Path(folder) / name for name in names):
                with contextlib.suppress(FileNotFoundError):
                    content = path.read_bytes() if path.is_file() else b""
                    if any(text.encode() in content for text in texts):
                        found.append(str(path.relative_to(cluster.folder)))
    return sorted(found)


def wait_until_purged(cluster: Cluster, *texts: str, timeout_s: float = TIMEOUT_S) -> None:
    """Waits until no file of a running node holds any of `texts`."""
    try:
        # Search twice, because a checkpoint can move a text into a file that the first search has already read.
        wait_until(
            lambda: not any(files_containing(cluster, *texts) for _ in range(2)), "the texts are purged", timeout_s
        )
    except AssertionError as failure:
        failure.add_note(str({text: files_containing(cluster, text) for text in texts}))
        raise
