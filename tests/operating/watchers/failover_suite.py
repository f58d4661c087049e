"""Tests that watches over HTTP/1.1 resume at other nodes when their node is killed during a flow of direct messages."""
import resource
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from fixtures import ProgramTest, wait_until
from room_workload import start_with_users
from watchers.watch_clients import Member, WatchClients

ACCOUNTS = 100
SENDERS = 10
MESSAGES_PER_SENDER = 20
SEND_INTERVAL_S = 0.1


class Failover(ProgramTest):
    def check_failover(self, nodes: int, watches: int, watches_leader: bool) -> None:
        """Kills the node that holds the watches: the leader if `watches_leader` is true, and otherwise a follower.
        Fails if a send fails, or if a watch misses a message, receives one twice, receives another account's message or
        must resync.
        """
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
        cluster = self.cluster(nodes)
        users = start_with_users(cluster, ACCOUNTS + SENDERS)
        leader = wait_until(cluster.leader, "all follow one leader")
        watched = leader if watches_leader else leader % nodes + 1
        survivors = [node for node in cluster.ids if node != watched]
        with WatchClients(cluster, watched, connections=watches, http1=True) as clients, ThreadPoolExecutor(
            SENDERS
        ) as pool:

            def send_messages(sender: int) -> None:
                """Sends one sender's messages. Sender 0 also kills the watched node halfway through.

                Each sender has recipients of its own, so that the messages to one account are in a known order.
                """
                recipients = users[sender:ACCOUNTS:SENDERS]
                for number in range(MESSAGES_PER_SENDER):
                    if (sender, number) == (0, MESSAGES_PER_SENDER // 2):
                        cluster.running[watched].kill()
                    clients.send(
                        recipients[number % len(recipients)].name,
                        survivors[sender % len(survivors)],
                        users[ACCOUNTS + sender].token,
                    )
                    time.sleep(SEND_INTERVAL_S)

            clients.open([Member(user.token, user.name) for user in users[:ACCOUNTS]] * (watches // ACCOUNTS))
            list(pool.map(send_messages, range(SENDERS)))
            cluster.kill_node(watched)
            totals = clients.wait()
        self.assertEqual(totals["messages"], SENDERS * MESSAGES_PER_SENDER * watches // ACCOUNTS)
        self.assertGreaterEqual(totals["failed_connections"], watches)

    def test_watchers_resume_elsewhere(self) -> None:
        self.check_failover(nodes=3, watches=1_000, watches_leader=False)

    def test_watchers_of_the_leader_resume_elsewhere(self) -> None:
        self.check_failover(nodes=5, watches=300, watches_leader=True)


if __name__ == "__main__":
    unittest.main()
