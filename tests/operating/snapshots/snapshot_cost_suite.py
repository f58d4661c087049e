"""Limits the allocations and system calls of a snapshot's transfer. `./dev soak snapshot` measures its speed."""
import unittest

from fixtures import BUILD, Cluster, CostCounters, ProgramTest, register, restore_without_log, send, wait_until

MESSAGES = 80_000
PAGE_BYTES = 4_096


class SnapshotCost(ProgramTest):
    def restored_node(self) -> Cluster:
        """Returns a stopped node that was restored from a backup.

        Its log lacks the messages, so a new node needs a snapshot.
        """
        cluster = self.cluster(1)
        cluster.start()
        token = register(cluster)
        for _ in range(MESSAGES // 1_000):
            send(cluster, token, ["hello"] * 1_000)
        restore_without_log(cluster)
        return cluster

    def test_transfer_stays_within_allocation_and_syscall_budget(self) -> None:
        cluster = self.restored_node()
        sender, receiver = (CostCounters(BUILD, self.folder / name) for name in ("sender", "receiver"))
        with sender.attach_to_new_processes():
            cluster.start()
        sender_before, receiver_before = sender.total(), receiver.total()
        with receiver.attach_to_new_processes():
            cluster.launch(2)
        installed = cluster.data_folder(2) / "state-2.db"
        wait_until(installed.exists, "the new node has verified the snapshot")
        pages = installed.stat().st_size / PAGE_BYTES
        sending, receiving = sender.average_since(sender_before, pages), receiver.average_since(receiver_before, pages)
        print(f"for each of {pages:.0f} pages, at the sender: {sending}; at the receiver: {receiving}")
        # The limits are for one database page, which holds about 26 messages. The measured costs include heartbeats,
        # which add up if a busy machine slows the transfer. The limits leave room for about 20 seconds' worth of
        # heartbeats, but not for an additional allocation per message.
        self.assertLess(sending.allocations, 25)
        self.assertLess(receiving.allocations, 36)
        self.assertLess(sending.socket_calls, 2)
        self.assertLess(receiving.socket_calls, 2)
        self.assertLess(sending.file_calls, 2.5)
        self.assertLess(receiving.file_calls, 3.5)
        # How much of its copy the sender flushes depends on the speed of the disk.
        self.assertGreater(sending.write_backs, 0)


if __name__ == "__main__":
    unittest.main()
