#!/usr/bin/env python3
"""Checks that every alert of Debian's Alertmanager arrives in a room, while leaders are killed or a rate limit applies.

    alerts_soak.py [KILLS]

Alertmanager sends no idempotency key, so an alert is posted twice if its node is killed between the post and the
response. The test reports how often that happened.
"""
import sys
import time
import unittest

from fixtures import wait_until
from hooks_fixture import HookTest

KILLS = int(sys.argv.pop(1)) if len(sys.argv) > 1 else 20
ALERTS_PER_BATCH = 10


class Alerts(HookTest):
    def wait_for_alerts(self, fired: list[str]) -> int:
        """Waits until all alerts are in the room. Returns the number of repeated posts."""

        def missing() -> set[str]:
            return set(fired) - set(self.posted_alerts())

        try:
            wait_until(lambda: not missing(), "all alerts arrive", 300)
        except AssertionError as failure:
            failure.add_note(f"missing: {sorted(missing())}")
            raise
        return len(self.posted_alerts()) - len(fired)

    def test_every_alert_arrives_while_leaders_are_killed(self) -> None:
        self.start_chat(3)
        # Each node has its own Alertmanager and hook. Killing the leader thus tests two cases at once: one Alertmanager
        # posts to a dead node, and the other two post to nodes that have no leader.
        senders = [self.start_alertmanager(self.create_incoming_hook()[1], node) for node in self.nodes.ids]
        fired: list[str] = []

        def fire_batches() -> None:
            for sender in senders:
                names = [f"Alert{len(fired) + number}" for number in range(ALERTS_PER_BATCH)]
                sender.fire(*names)
                fired.extend(names)

        for _ in range(KILLS):
            leader = wait_until(self.nodes.leader, "all nodes follow one leader")
            fire_batches()
            self.nodes.kill_node(leader)
            fire_batches()
            self.nodes.start_node(leader)
        repeated = self.wait_for_alerts(fired)
        print(
            f"\n{len(fired):,} alerts while the leader was killed {KILLS} times: none missing, {repeated} posted again"
        )

    def measure_storm(self, count: int, limit: str) -> None:
        fired = [f"Alert{number}" for number in range(count)]
        sender = self.start_alertmanager(self.create_incoming_hook()[1], 1)
        started = time.monotonic()
        sender.fire(*fired)
        repeated = self.wait_for_alerts(fired)
        print(
            f"\n{count:,} alerts at once, with {limit}: "
            f"all arrived within {time.monotonic() - started:.1f} s, {repeated} posted again"
        )

    def test_storm_arrives_under_the_default_rate_limit(self) -> None:
        self.start_chat(3)
        self.measure_storm(1_000, "the default rate limit")

    def test_storm_above_the_rate_limit_is_only_delayed(self) -> None:
        self.start_chat(3)
        self.cli("admin", "rate-limits", "--bots", "600/100")
        self.measure_storm(300, "a limit of 600 a minute and a burst of 100")


if __name__ == "__main__":
    unittest.main()
