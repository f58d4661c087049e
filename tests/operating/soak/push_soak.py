#!/usr/bin/env python3
"""Tests and measures Web Push at full size, with 1,000 subscriptions on three nodes.

    push_soak.py [failover | latency | cost]

failover: sends 10,000 notifying messages while the leader is killed 20 times. Fails if a notification is missing.
latency: measures the time from a send to its push without faults. Fails if p99 is a second or more.
cost: measures a send's CPU time with no subscriptions, with idle ones, and with ones whose pushes hang. Fails if a send
costs 5% more than the baseline. The baseline is the build in the folder PARLEY_BASELINE, or else this build without
subscriptions. Each condition has a cluster of its own. All clusters are loaded at the same time, so that changes in the
machine's speed affect them alike. They are loaded at the same rate, so that their batches have the same size.

Without an argument, all three parts run.
"""
import math
import os
import random
import statistics
import subprocess
import sys
import time
import unittest
from collections import defaultdict
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from fixtures import BUILD, PASSWORD, Cluster, wait_until
from push_fixture import ACCEPTED, NO_RESPONSE, PushTest, message_id_of, notification_of
from room_workload import User, create_room, start_with_users

SUBSCRIBERS = 1_000
SENDERS = 10
MESSAGES = SUBSCRIBERS * SENDERS
KILLS = 20
ANNOUNCEMENTS = 5  # Additional messages that notify all subscribers at once.
SENDS_PER_S = 100
COST_ROUNDS = 5
# All rounds together last long enough that a hanging push, with its timeout of 10 seconds, times out at least twice.
COST_ROUND_S = 7
COST_SENDS_PER_S = 1_000  # For each cluster. Two cores must be able to serve all clusters at this rate.
COST_WARMUP_SENDS = 5_000
ALLOWED_COST_RATIO = 1.05

# Identifies one conversation on one device, by the device's endpoint and the tag of the conversation's notifications.
Stream = tuple[str, str]


def percentile(values: list[float], fraction: float) -> float:
    return sorted(values)[math.ceil(len(values) * fraction) - 1]


def acknowledged_writes(cluster: Cluster) -> float:
    return sum(cluster.metric(node, "parley_acknowledged_writes_total") for node in cluster.ids)


def at_steady_rate(jobs: list[Callable[[], Any]]) -> None:
    """Starts SENDS_PER_S jobs a second, on threads so that a slow job does not delay the next ones."""
    started = time.monotonic()
    with ThreadPoolExecutor(16) as pool:
        futures = []
        for number, job in enumerate(jobs):
            time.sleep(max(0.0, started + number / SENDS_PER_S - time.monotonic()))
            futures.append(pool.submit(job))
    for future in futures:
        future.result()


class Push(PushTest):
    def setUp(self) -> None:
        super().setUp()
        self.endpoints: dict[User, str] = {}
        self.due: list[
            tuple[Stream, int, float]
        ] = []  # Each due notification's stream, message id and time of sending.
        self.arrived: dict[Stream, list[tuple[int, float]]] = defaultdict(
            list
        )  # Each push's message id and time of arrival.
        self.push_count = 0

    def start_with_accounts(self, cluster: Cluster) -> None:
        self.nodes = cluster
        users = start_with_users(cluster, SENDERS + SUBSCRIBERS)
        self.senders = users[:SENDERS]
        self.subscribers = users[SENDERS:]

    def enable_push(self) -> None:
        self.wait_for_newest_format(self.call("AccountService/LogIn", name="ann", password=PASSWORD)["token"])

    def subscribe_everyone(self, **service_options: int) -> None:
        self.enable_push()
        with ThreadPoolExecutor(16) as pool:
            endpoints = pool.map(lambda user: self.subscribe(user.token, **service_options).endpoint, self.subscribers)
            self.endpoints = dict(zip(self.subscribers, endpoints))

    def notify(self, sender: User, notified: list[User], body: str, **destination: object) -> None:
        """Sends a message, and records that it is due to the devices of `notified`."""
        sent_at_s = time.time()
        message = self.write("MessageService/SendMessage", sender.token, body=body, **destination)["message"]
        self.due += [
            ((self.endpoints[user], f"c{message['conversationId']}"), int(message["id"]), sent_at_s)
            for user in notified
        ]

    def direct_messages(self) -> list[Callable[[], Any]]:
        """Returns one function for each pair of sender and subscriber, in random order. Each sends a direct message.

        Every message is alone in its conversation. It therefore needs a push of its own, and no later push can hide
        that one was skipped.
        """
        pairs = [(sender, subscriber) for sender in self.senders for subscriber in self.subscribers]
        random.shuffle(pairs)
        return [
            lambda sender=sender, to=to: self.notify(sender, [to], f"hello {to.name}", recipient=to.name)
            for sender, to in pairs
        ]

    def announcement(self) -> Callable[[], Any]:
        """Creates a room, and returns a function that sends a message there that notifies all subscribers."""
        owner = self.senders[0]
        room = create_room(self.nodes, f"news {random.getrandbits(64):x}", [owner, *self.subscribers])
        return lambda: self.notify(owner, self.subscribers, "@all news", roomId=room)

    def missing(self) -> list[tuple[Stream, int]]:
        """Fetches the new pushes, and returns the due notifications for which none has arrived."""
        for push in self.service.pushes(self.push_count):
            self.push_count += 1
            if push["status"] == ACCEPTED:
                self.arrived[push["endpoint"], notification_of(push)["tag"]].append(
                    (message_id_of(push), push["receivedUnixMs"] / 1_000)
                )
        return [
            (stream, message)
            for stream, message, _ in self.due
            if all(pushed != message for pushed, _ in self.arrived[stream])
        ]

    def wait_for_all_pushes(self) -> None:
        def is_queue_empty() -> bool:
            return not any(self.nodes.metric(node, 'parley_delivery_queued{kind="push"}') for node in self.nodes.ids)

        try:
            # Check the nodes' queue metric first. missing() uses so much CPU time that calling it earlier would delay
            # the pushes that are still queued.
            wait_until(lambda: is_queue_empty() and not self.missing(), "a push for every due notification", 300)
        except AssertionError as failure:
            missing = self.missing()
            failure.add_note(f"{len(missing)} are missing, among them {missing[:5]}")
            raise

    def delays_s(self) -> list[float]:
        """Returns the time from the start of each send to the arrival of its first push."""
        return [self.arrived[stream][0][1] - sent_at_s for stream, _, sent_at_s in self.due]

    def test_no_notification_is_missing_after_failovers(self) -> None:
        self.start_with_accounts(self.sending_cluster(3, tls=False))
        self.subscribe_everyone()
        sends = self.direct_messages()
        announcements = [self.announcement() for _ in range(ANNOUNCEMENTS)]
        with ThreadPoolExecutor(1) as pool:
            sending = pool.submit(at_steady_rate, sends)
            for kill in range(KILLS):
                # Spread the kills evenly over the direct messages.
                due_before_kill = (kill + 0.5) * MESSAGES / KILLS + SUBSCRIBERS * (ANNOUNCEMENTS - len(announcements))
                wait_until(lambda: len(self.due) >= due_before_kill or sending.done(), "more messages are sent")
                if kill % (KILLS // ANNOUNCEMENTS) == 0:
                    # Kill the leader while it sends the pushes for a large room.
                    announcements.pop()()
                    time.sleep(random.uniform(0.2, 0.8))
                self.nodes.start_node(self.kill_leader())
            sending.result()
        self.wait_for_all_pushes()
        pushes = sum(map(len, self.arrived.values()))
        self.assertEqual(set(self.arrived), {stream for stream, _, _ in self.due}, "no push was sent that was not due")
        print(
            f"\n{SUBSCRIBERS:,} subscriptions, {MESSAGES + ANNOUNCEMENTS:,} messages, {KILLS} killed leaders: "
            f"none of {len(self.due):,} due notifications is missing, "
            f"and {pushes - len(self.due):,} pushes were repeats; "
            f"the longest delay was {max(self.delays_s()):.1f} s"
        )

    def test_pushes_leave_within_a_second(self) -> None:
        """The subscribers are offline and each conversation gets one message, so the leader holds no push back."""
        self.start_with_accounts(self.sending_cluster(3, tls=False))
        self.subscribe_everyone()
        at_steady_rate(self.direct_messages()[: 30 * SENDS_PER_S])
        self.wait_for_all_pushes()
        delays_s = self.delays_s()
        print(
            f"\nfrom the start of a send to its push, at {SENDS_PER_S} sends/s: "
            f"p50 {1_000 * percentile(delays_s, 0.5):.0f} ms, "
            f"p99 {1_000 * percentile(delays_s, 0.99):.0f} ms"
        )

        announce = self.announcement()
        self.due.clear()
        cpu_before_s = self.nodes.cpu_seconds()
        announce()
        self.wait_for_all_pushes()
        print(
            f"one message to {SUBSCRIBERS:,} subscribers: "
            f"p99 {1_000 * percentile(self.delays_s(), 0.99):.0f} ms, including the push service's own work; "
            f"at most {1e6 * (self.nodes.cpu_seconds() - cpu_before_s) / SUBSCRIBERS:.0f} µs of the nodes' CPU per push"
        )
        self.assertLess(percentile(delays_s, 0.99), 1)

    def start_clusters_to_compare(self) -> dict[str, Cluster]:
        """Starts one cluster for each condition, all with the same accounts. The first one is the baseline."""
        clusters = {}
        if baseline := os.environ.get("PARLEY_BASELINE"):
            clusters["the baseline build"] = self.cluster(3, "baseline")
            clusters["the baseline build"].build = Path(baseline)
            self.start_with_accounts(clusters["the baseline build"])
        for name, status in (
            ("no subscriptions", None),
            ("idle subscriptions", ACCEPTED),
            ("hanging subscriptions", NO_RESPONSE),
        ):
            clusters[name] = self.sending_cluster(3, name=name.split()[0], tls=False)
            self.start_with_accounts(clusters[name])
            if status is None:
                self.enable_push()
            else:
                self.subscribe_everyone(status=status)
        # Restart each cluster to empty SQLite's WAL. A checkpoint runs when that WAL reaches a size limit, and the
        # setups above write different amounts to it. Without the restart, only some of the clusters might be slowed by
        # a checkpoint during the measurement.
        for cluster in clusters.values():
            cluster.stop()
            cluster.start()
        return clusters

    def start_sending(self, cluster: Cluster) -> None:
        """Runs `parley bench send` until the test ends. The benchmark uses its own accounts, which have no
        subscriptions.
        """
        bench = self.enterContext(
            subprocess.Popen(
                [
                    BUILD / "parley",
                    "--servers",
                    cluster.client_addresses(),
                    "--timeout",
                    "60",
                    "bench",
                    "send",
                    "--seconds",
                    "3600",
                    "--rate",
                    str(COST_SENDS_PER_S),
                ],
                stdout=subprocess.DEVNULL,
                env={"HOME": str(self.folder)},
            )
        )
        self.addCleanup(bench.kill)

    def measure_round(self, clusters: list[Cluster]) -> list[tuple[float, float]]:
        """Returns each cluster's CPU time in seconds and its number of sends, during one round."""
        before = [(cluster.cpu_seconds(), acknowledged_writes(cluster)) for cluster in clusters]
        time.sleep(COST_ROUND_S)
        return [
            (cluster.cpu_seconds() - cpu, acknowledged_writes(cluster) - sends)
            for cluster, (cpu, sends) in zip(clusters, before)
        ]

    def test_a_send_costs_no_more_than_without_push(self) -> None:
        clusters = self.start_clusters_to_compare()
        self.announcement()()  # Gives every subscription of the last cluster a push that never gets a response.
        wait_until(lambda: len(self.service.pushes(SUBSCRIBERS - 1)) > 0, "the pushes have reached the service")
        for cluster in clusters.values():
            self.start_sending(cluster)
        wait_until(
            lambda: min(map(acknowledged_writes, clusters.values())) > COST_WARMUP_SENDS, "all benchmarks are sending"
        )
        rounds = [self.measure_round(list(clusters.values())) for _ in range(COST_ROUNDS)]
        self.assertEqual(
            max(self.nodes.metric(node, 'parley_delivery_queued{kind="push"}') for node in self.nodes.ids), SUBSCRIBERS
        )

        # The assertion below uses the totals over all rounds, and not the median round. A median could ignore the
        # rounds in which the pushes time out.
        print(
            "\nCPU per send of all nodes, and its ratio to the first line "
            f"(in total; median and range of {COST_ROUNDS} rounds):"
        )
        costs_us = {}
        baseline = next(iter(clusters))
        for index, name in enumerate(clusters):
            cpu, sends = map(sum, zip(*(measurements[index] for measurements in rounds)))
            costs_us[name] = 1e6 * cpu / sends
            ratios = [
                (measurements[index][0] / measurements[index][1]) / (measurements[0][0] / measurements[0][1])
                for measurements in rounds
            ]
            print(
                f"{name}: {costs_us[name]:.1f} µs for each of {sends:,.0f} sends, "
                f"{costs_us[name] / costs_us[baseline]:.3f}; "
                f"{statistics.median(ratios):.3f} ({min(ratios):.3f} to {max(ratios):.3f})"
            )
        self.assertLessEqual(max(costs_us.values()) / costs_us[baseline], ALLOWED_COST_RATIO, costs_us)


PARTS = {
    "failover": Push.test_no_notification_is_missing_after_failovers,
    "latency": Push.test_pushes_leave_within_a_second,
    "cost": Push.test_a_send_costs_no_more_than_without_push,
}

if __name__ == "__main__":
    if not set(sys.argv[1:]) <= set(PARTS):
        sys.exit(__doc__)
    unittest.main(argv=[sys.argv[0], *(PARTS[name].__qualname__ for name in sys.argv[1:])])
