"""100,000 wrong log-ins from 50 addresses over three nodes, while the owner comes in from home and from new places."""
import contextlib
import itertools
import time
import unittest
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor, wait

from ground import PASSWORD, Ground, Visitor, register

ADDRESSES = 50
EACH = 2_000


class Guesses(Ground):
    def siege(self, name_of: Callable[[int], str], budget: int) -> None:
        cluster = self.cluster(3)
        cluster.start()
        register(cluster)

        def guess(address: int, node: int) -> int:
            with contextlib.closing(Visitor(cluster, node, f"127.0.2.{address + 1}")) as visitor:
                return sum(visitor.log_in(name_of(at), f"guess {at:05}")["code"] == "unauthenticated" for at in range(node - 1, EACH, 3))

        began = time.monotonic()
        waits: dict[str, list[float]] = {"home": [], "new places": []}
        with ThreadPoolExecutor(3 * ADDRESSES) as pool:
            guessers = [pool.submit(guess, *each) for each in itertools.product(range(ADDRESSES), cluster.ids)]
            for turn in itertools.takewhile(lambda _: wait(guessers, 1).not_done, itertools.count()):
                for place, address in (("home", "127.0.0.1"), ("new places", f"127.3.{turn // 250}.{turn % 250 + 1}")):
                    asked = time.monotonic()
                    with contextlib.closing(Visitor(cluster, 1 + turn % 3, address)) as owner:
                        self.assertIn("token", owner.log_in("ann", PASSWORD))
                    waits[place].append(time.monotonic() - asked)
        answered = sum(each.result() for each in guessers)
        print(f"\n{ADDRESSES * EACH:,} guesses in {time.monotonic() - began:.0f} s, {answered} answered (budget {budget})")
        for place, taken in waits.items():
            print(f"the owner from {place}: {len(taken)} times, at most {max(taken):.2f} s")
        self.assertLessEqual(answered, budget)
        self.assertLess(max(map(max, waits.values())), 5)

    def test_at_one_name(self) -> None:
        self.siege(lambda _: "ann", 100)

    def test_at_many_names(self) -> None:
        self.siege(lambda at: f"name{at}", 50 * ADDRESSES)


if __name__ == "__main__":
    unittest.main()
