"""Tries 100,000 wrong passwords from 50 addresses on three nodes, while the account's owner keeps logging in.

The owner logs in both from a known address and from new addresses.
"""
import contextlib
import itertools
import time
import unittest
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor, wait

from fixtures import PASSWORD, LoginClient, ProgramTest, register

ADDRESSES = 50
ATTEMPTS_PER_ADDRESS = 2_000


class FailedLogins(ProgramTest):
    def try_wrong_passwords(self, name_of: Callable[[int], str], budget: int) -> None:
        """Floods the cluster with wrong passwords. Each address makes its n-th attempt for the account `name_of(n)`. At
        most `budget` attempts may get past the rate limit, and ann must still be able to log in.
        """
        cluster = self.cluster(3)
        cluster.start()
        register(cluster)

        def guess(address: int, node: int) -> int:
            with contextlib.closing(LoginClient(cluster, node, f"127.0.2.{address + 1}")) as client:
                return sum(
                    client.log_in(name_of(number), f"guess {number:05}")["code"] == "unauthenticated"
                    for number in range(node - 1, ATTEMPTS_PER_ADDRESS, 3)
                )

        started = time.monotonic()
        waits: dict[str, list[float]] = {"a known address": [], "new addresses": []}
        with ThreadPoolExecutor(3 * ADDRESSES) as pool:
            guessers = [
                pool.submit(guess, *address_and_node)
                for address_and_node in itertools.product(range(ADDRESSES), cluster.ids)
            ]
            for attempt in itertools.takewhile(lambda _: wait(guessers, 1).not_done, itertools.count()):
                for source, address in (
                    ("a known address", "127.0.0.1"),
                    ("new addresses", f"127.3.{attempt // 250}.{attempt % 250 + 1}"),
                ):
                    sent_at = time.monotonic()
                    with contextlib.closing(LoginClient(cluster, 1 + attempt % 3, address)) as owner:
                        self.assertIn("token", owner.log_in("ann", PASSWORD))
                    waits[source].append(time.monotonic() - sent_at)
        evaluated = sum(guesser.result() for guesser in guessers)
        print(
            f"\n{ADDRESSES * ATTEMPTS_PER_ADDRESS:,} guesses in {time.monotonic() - started:.0f} s, "
            f"{evaluated} answered (budget {budget})"
        )
        for source, seconds in waits.items():
            print(f"the owner from {source}: {len(seconds)} times, at most {max(seconds):.2f} s")
        self.assertLessEqual(evaluated, budget)
        self.assertLess(max(map(max, waits.values())), 5)

    def test_wrong_passwords_for_one_account(self) -> None:
        self.try_wrong_passwords(lambda _: "ann", 100)

    def test_wrong_passwords_for_many_accounts(self) -> None:
        self.try_wrong_passwords(lambda number: f"name{number}", 50 * ADDRESSES)


if __name__ == "__main__":
    unittest.main()
