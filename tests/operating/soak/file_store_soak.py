#!/usr/bin/env python3
"""Moves files to SeaweedFS and back while nodes are killed and clients keep uploading and downloading. After each move,
it compares every byte, and checks that the old place is empty.

    file_store_soak.py [N]

N is the number of files that exist before the first move (default 10,000). One file in 200 has several chunks.
"""
import contextlib
import itertools
import random
import sys
import threading
import time
import unittest
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from file_store.file_store_fixture import FileStoreTest
from fixtures import request_id, sending_in_background, wait_until
from seaweedfs import KEY_ID, SECRET, SeaweedFsTest

FILES = int(sys.argv[1] if sys.argv[1:] else 10_000)
CLIENTS = 8
MOVE_TIMEOUT_S = 3_600
# Before each kill of a node, the test waits until this fraction of all chunks has been copied since the previous kill.
# The kills alternate between the leader and a random node.
KILL_AFTER_RATIO = 0.12


def random_size() -> int:
    return random.randint(300_000, 1_500_000) if random.randrange(200) == 0 else random.randint(100, 20_000)


class FileStoreSoak(FileStoreTest, SeaweedFsTest):
    def test_files_move_there_and_back(self) -> None:
        self.start_seaweedfs()
        self.write_credentials(KEY_ID, SECRET)
        self.store_flags = [
            "--file-store",
            "s3://backups/files",
            "--s3-endpoint",
            f"http://127.0.0.1:{self.s3_port}",
            "--s3-credentials-file",
            str(self.folder / "credentials"),
            "--file-cache",
            "10MB",
        ]
        self.start_cluster(3)
        with ThreadPoolExecutor(CLIENTS) as pool:
            list(pool.map(self.upload, [random_size() for _ in range(FILES)]))
        print(f"uploaded {FILES:,} files with {sum(map(len, self.files.values())) / 1e6:,.0f} MB", flush=True)

        self.move("store", "files are kept in the file store")
        wait_until(lambda: not any(map(self.blobs_on_disk, self.nodes.ids)), "the nodes have no blobs")
        self.compare_all("in the store")
        for node in self.nodes.ids:
            self.assertLessEqual(self.nodes.metric(node, "parley_file_cache_bytes"), 10_000_000)

        self.move("nodes", "files are kept on the nodes")
        wait_until(
            lambda: all(self.blobs_on_disk(node) == self.chunk_count() for node in self.nodes.ids),
            "every node has every blob",
        )
        # Besides the marker and a claim, only the objects of uploads that were running when the move ended may remain.
        self.assertLessEqual(self.s3("GET", "?list-type=2&prefix=files").count(b"<Key>"), 4)
        for node in self.nodes.ids:
            self.restart(node)
        self.compare_all("on the nodes, without settings for the store")

    @contextlib.contextmanager
    def using_files(self) -> Iterator[None]:
        """During the block, repeatedly uploads a file, reads two files, and pauses for 100 ms."""
        stop = threading.Event()

        def use_until_stopped() -> None:
            while not stop.wait(0.1):
                self.assert_files_open(files=[self.upload(random_size()), random.choice(list(self.files))])

        with ThreadPoolExecutor(1) as pool:
            user = pool.submit(use_until_stopped)
            try:
                yield
            finally:
                stop.set()
            user.result()

    def move(self, place: str, final_status: str) -> None:
        def send(body: str) -> None:
            self.call("MessageService/SendMessage", requestId=request_id(), recipient="ann", body=body)

        def copied_ratio() -> float:
            """Returns the share of the chunks that the move has copied, or infinity if no node reports a running move.

            It asks all nodes, because a node that has just started may not know of the move yet.
            """
            time.sleep(0.1)  # Polling the metrics more often would slow the nodes down.
            moving = next(
                (node for node in self.nodes.ids if self.nodes.metric(node, "parley_file_move_in_progress")), 0
            )
            return self.nodes.metric(moving, "parley_file_move_copied_ratio") if moving else float("inf")

        with self.using_files(), sending_in_background(send) as messages:
            self.ask_for(place)
            started = time.monotonic()
            wait_until(lambda: copied_ratio() <= 1, "the move begins")
            ratios: list[float] = []
            for kills in itertools.count():
                goal = min(1, (ratios[-1] if ratios else 0) + KILL_AFTER_RATIO)
                wait_until(lambda: copied_ratio() >= goal, "the move makes progress", MOVE_TIMEOUT_S)
                if (ratio := copied_ratio()) > 1:
                    break
                ratios.append(ratio)
                node = wait_until(self.nodes.leader, "a leader") if kills % 2 == 0 else self.any_node()
                self.nodes.kill_node(node)
                time.sleep(random.uniform(0, 1.5))  # The other two nodes continue alone for a while.
                self.nodes.start_node(node)
                if ratios[-3:] == [1, 1, 1]:
                    break
            wait_until(lambda: copied_ratio() > 1, "the move ends", MOVE_TIMEOUT_S)
            self.wait_for_status(final_status)
        self.assertTrue(ratios, "no node was killed during the move")
        print(
            f"moved to the {place} in {time.monotonic() - started:.0f} s, beside {len(messages):,} messages; "
            f"nodes were killed at {', '.join(f'{ratio:.0%}' for ratio in ratios)}",
            flush=True,
        )

    def compare_all(self, where: str) -> None:
        files = list(self.files)
        with ThreadPoolExecutor(CLIENTS) as pool:
            list(pool.map(lambda first: self.assert_files_open(files=files[first::CLIENTS]), range(CLIENTS)))
        self.assertRegex(self.cluster_command("verify"), f"{self.chunk_count()}  complete")
        print(f"all {len(files):,} files compare equal {where}", flush=True)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
