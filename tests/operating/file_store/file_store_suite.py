"""Tests the file store with a mock S3 server. `./dev soak file_store` moves many files to a real one."""
import hashlib
import os
import re
import shutil
import subprocess
import unittest
from concurrent.futures import ThreadPoolExecutor, as_completed

from file_store.file_store_fixture import FileStoreTest
from file_store.mock_s3 import MockS3
from fixtures import BUILD, TIMEOUT_S, Refused, request_id, wait_until


class FileStoreSuite(FileStoreTest):
    def setUp(self) -> None:
        super().setUp()
        self.s3 = self.enterContext(MockS3())
        (self.folder / "credentials").write_text("id:secret\n")
        self.store_flags = [
            "--file-store",
            "s3://bucket/chat",
            "--s3-endpoint",
            f"http://127.0.0.1:{self.s3.server_address[1]}",
            "--s3-credentials-file",
            str(self.folder / "credentials"),
        ]

    def start_with_files(self, nodes: int) -> None:
        self.start_cluster(nodes)
        for size in (1, 2_000, 2_000, 600_000):
            self.upload(size)

    def move_to_store(self) -> None:
        self.ask_for("store")
        self.assertIn("files are kept in the file store", self.cluster_command("file-store", "--wait"))

    def refusal(self, method: str, node: int, **fields: object) -> str:
        with self.assertRaises(Refused) as refused:
            self.nodes.call(method, self.token, node, **fields)
        return str(refused.exception)

    def test_files_move_to_the_store_and_back(self) -> None:
        self.start_with_files(3)
        self.assertIn("files are kept on the nodes", self.cluster_command("file-store"))
        self.ask_for("store", 1, 2)
        self.wait_for_status("waits for node 3")
        self.restart(3, *(flag.replace("bucket/chat", "bucket/typo") for flag in self.store_flags))
        self.wait_for_status("this is not the cluster's store")
        self.assertEqual(self.s3.chunks(), {})
        self.ask_for("store", 3)
        self.wait_for_status("files are kept in the file store")
        self.upload(300_000)
        self.assertEqual([self.blobs_on_disk(node) for node in (1, 2, 3)], [0, 0, 0])
        self.assertEqual(len(self.s3.chunks()), self.chunk_count())
        self.assertEqual(self.nodes.metric(1, "parley_file_store_in_use"), 1)
        self.assert_files_open(2)
        downloads = self.s3.downloads
        self.assert_files_open(2)
        self.assertEqual(self.s3.downloads, downloads, "the second download comes from the cache")

        # Node 3 restarts without the file-store setting, so it writes an upload to the nodes' disks instead. Nodes 1
        # and 2 still have the setting, and move that upload to the file store.
        self.restart(3)
        self.wait_for_status("node 3 has no file-store setting")
        self.upload(2_000, node=3)
        wait_until(lambda: self.blobs_on_disk(1) + self.blobs_on_disk(2) == 0, "nodes 1 and 2 delete their copies")
        self.assert_files_open(1)

        self.ask_for("nodes")
        self.wait_for_status("ok       file-store    files are kept on the nodes")
        self.assertEqual([self.blobs_on_disk(node) for node in (1, 2, 3)], [self.chunk_count()] * 3)
        self.assertEqual(self.s3.chunks(), {})
        self.s3.is_down = True
        self.upload(2_000)
        self.assert_files_open()

    def test_node_that_has_not_caught_up_does_not_say_where_files_are_kept(self) -> None:
        self.start_cluster(3)
        self.nodes.stop()
        self.nodes.flags[1] = [*self.store_flags, "--keep-files", "nodes"]
        self.nodes.launch(1)
        self.wait_for_status("cannot tell where files are kept: it has not caught up")
        self.nodes.start_node(2)
        self.assertIn("files are kept on the nodes", self.cluster_command("file-store", "--wait"))

    def test_waiting_for_a_move_names_each_obstacle_and_honours_the_timeout(self) -> None:
        self.start_with_files(2)

        def wait_until_waiting_prints(text: str) -> None:
            arguments = ["--timeout", 1, "cluster", "file-store", "--wait", "--data", self.nodes.data_folder(2)]
            wait_until(
                lambda: re.search(f"^waiting: .*{text}", self.parley(*arguments, code=3), re.MULTILINE),
                f"--wait prints: {text}",
            )

        # Only node 1 gets the settings for the file store, so the move to the store waits for node 2. Node 2 must
        # report that move although it lacks the settings.
        self.ask_for("store", 1)
        wait_until(
            lambda: "waits for node 2"
            in self.parley("cluster", "file-store", "--data", self.nodes.data_folder(2), code=None),
            "node 2 reports the move",
        )
        wait_until_waiting_prints("waits for node 2")

        self.restart(2, *(flag.replace("bucket/chat", "bucket/typo") for flag in self.store_flags))
        wait_until_waiting_prints("this is not the cluster's store")

    def test_waiting_for_a_move_explains_that_its_node_has_stopped(self) -> None:
        self.start_cluster(1)
        self.s3.is_down = True
        self.ask_for("store")
        command = [
            BUILD / "parley",
            "--timeout",
            str(TIMEOUT_S),
            "cluster",
            "file-store",
            "--wait",
            "--data",
            self.nodes.data_folder(1),
        ]
        with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as waiting:
            self.assertTrue(any("waiting: " in line for line in waiting.stderr))
            self.nodes.kill_node(1)
            self.assertIn("the move is not cancelled", waiting.stderr.read())
        self.assertEqual(waiting.returncode, 3)

    def test_messages_go_on_while_the_store_is_down(self) -> None:
        self.start_with_files(1)
        self.move_to_store()
        self.s3.is_down = True
        self.ask_for("store")  # The node becomes ready without the store.
        self.call("MessageService/SendMessage", requestId=request_id(), recipient="ann", body="still here")
        for error in (
            self.refusal("FileService/WriteFile", 1, fileId=self.create_file(3), data="AAAA"),
            self.refusal("FileService/ReadFile", 1, fileId=next(iter(self.files))),
        ):
            self.assertIn("The server that stores files is not available. You can still send messages.", error)
            self.assertNotIn("127.0.0.1", error)
        wait_until(
            lambda: "node 1 cannot use the file store" in self.cluster_command("doctor", code=None),
            "doctor reports the store",
        )
        self.assertEqual(self.nodes.metric(1, "parley_file_store_failing"), 1)
        self.assertIn("The files cannot be verified", self.cluster_command("verify", code=3))
        self.s3.is_down = False
        self.upload(2_000)
        self.assert_files_open()

    def test_verify_lists_a_lost_object_and_a_read_rejects_a_damaged_one(self) -> None:
        self.start_with_files(1)
        self.move_to_store()
        self.assertRegex(self.cluster_command("verify"), rf"{self.chunk_count()}  complete")
        damaged, lost = list(self.files)[1:3]
        keys = {
            file: next(
                key for key in self.s3.chunks() if hashlib.blake2b(self.files[file], digest_size=32).hexdigest() in key
            )
            for file in (damaged, lost)
        }
        self.s3.objects[keys[damaged]] = os.urandom(2_000)
        del self.s3.objects[keys[lost]]
        self.assertIn("data_loss", self.refusal("FileService/ReadFile", 1, fileId=damaged))
        self.assertIn(f"file {lost} of ann", self.cluster_command("verify", code=1))
        self.call("MessageService/SendMessage", requestId=request_id(), recipient="ann", fileIds=[damaged])
        self.assertRegex(
            self.cluster_command("export", "exported", code=1), rf"lacks 1 of the uploaded files: .*\b{damaged}\b"
        )

    def test_restored_and_recovered_clusters_leave_the_objects_of_the_original_alone(self) -> None:
        self.start_with_files(1)
        self.move_to_store()
        self.nodes.flags[2] = self.store_flags
        self.nodes.start_node(2)
        self.assert_files_open(2)
        self.assertEqual(self.blobs_on_disk(2), 0, "a node that joins copies no files")
        self.cluster_command("backup", "chat.backup")
        self.nodes.stop()
        original, files = dict(self.s3.objects), self.files

        self.nodes = self.cluster(1, "restored")
        self.command(BUILD / "parleyd", "--id", 1, "--data", "restored/n1", "--restore", "chat.backup")
        self.nodes.start()
        self.assert_files_open()  # This node has no settings for the store, so the files come from the backup.
        self.nodes.stop()

        self.nodes = self.cluster(1, "recovered")
        self.files = dict(files)
        shutil.copytree(self.folder / "n1", self.folder / "recovered/n1")
        self.command(BUILD / "parleyd", "--id", 1, "--data", "recovered/n1", "--recover-alone")
        self.nodes.flags[1] = self.store_flags
        self.nodes.start()
        self.upload(2_000)
        self.assert_files_open()
        self.wait_for_status("does not begin in a rehearsal")
        self.assertEqual(self.s3.objects, original)
        self.cluster_command("confirm-restore")
        self.wait_for_status("files are kept in the file store")
        self.assertLessEqual(original.items(), self.s3.objects.items())
        for key in original:
            del self.s3.objects[key]
        self.ask_for("store")  # The restart empties the cache.
        self.assert_files_open()

    def test_rolled_back_node_reports_the_fork_until_the_claims_are_deleted(self) -> None:
        def claims() -> set[str]:
            with self.s3.lock:
                return {key for key in self.s3.objects if "/parley-claims/" in key}

        self.start_with_files(1)
        self.nodes.stop()
        shutil.copytree(self.folder / "n1", self.folder / "snapshot")
        self.nodes.start()
        self.move_to_store()
        self.nodes.stop()
        foreign = claims()
        shutil.rmtree(self.folder / "n1")
        (self.folder / "snapshot").rename(self.folder / "n1")
        self.nodes.start()
        self.wait_for_status(f"delete all objects in {min(foreign).split('/')[1]}/parley-claims/")
        self.assertIn("a copy of this cluster", self.cluster_command("doctor", code=None))
        self.upload(2_000)
        self.assert_files_open()
        self.nodes.stop()
        for key in claims():
            del self.s3.objects[key]
        self.nodes.start()  # Without the restart, the next check would take up to 20 seconds.
        wait_until(claims, "the node writes its claim again")
        self.assertNotIn("a copy of this cluster", self.cluster_command("file-store", "--wait"))

    def test_upload_is_rejected_as_overloaded_while_the_queue_for_the_store_is_full(self) -> None:
        workers = 8
        capacity = workers + 128  # The running and the queued uploads.
        self.start_with_files(1)
        self.move_to_store()
        file = self.create_file(3)
        with ThreadPoolExecutor(capacity + 1) as pool:
            with self.s3.lock:  # While the test holds this lock, the store responds to no request.
                writes = [
                    pool.submit(self.nodes.call, "FileService/WriteFile", self.token, 1, fileId=file, data="AAAA")
                    for _ in range(capacity + 1)
                ]
                self.assertIn("This node is too busy", str(next(as_completed(writes, TIMEOUT_S)).exception()))
            # More than one upload may be refused, because the queue can fill before every worker has taken an upload
            # from it.
            self.assertLessEqual(sum("too busy" in str(write.exception()) for write in writes), 1 + workers)
        self.upload(2_000)
        self.assert_files_open()

    def test_wrong_settings_are_explained(self) -> None:
        for flags, error in (
            (["--keep-files", "store"], "--keep-files: requires file-store"),
            (["--file-store", "/var/files"], "--file-store: expected s3://BUCKET"),
            ([*self.store_flags, "--keep-files", "s3"], "expected store or nodes"),
            ([*self.store_flags, "--file-cache", "much"], "is not a size"),
            ([*self.store_flags, "--backup-to", "s3://bucket"], "must not be inside backup-to"),
        ):
            self.assertIn(error, self.command(BUILD / "parleyd", "--data", "unused", *flags, code=2))


if __name__ == "__main__":
    unittest.main()
