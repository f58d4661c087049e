#!/usr/bin/env python3
"""Tests that no client can starve consensus or other clients. `./dev soak starvation` is the long version.

Most of these tests compare CPU times or numbers of calls, which depend little on how busy the machine is.
"""
import contextlib
import signal
import time
import unittest
from collections.abc import Callable

from contention import bystander_latencies, connect, cpu_seconds, looping, perform, watching
from expensive_requests import (
    LONGEST_BODY,
    Request,
    hook_payload,
    hook_post,
    largest_valid_message,
    make_request,
    oversized_messages,
    public_methods,
)
from fixtures import ProgramTest, register, send, wait_until, write

METHODS = {method.name: method for method in public_methods()}


class Starvation(ProgramTest):
    def setUp(self) -> None:
        super().setUp()
        self.node = self.cluster(1)
        self.node.start()
        self.port = self.node.http[1]
        self.pid = self.node.running[1].pid
        self.token = register(self.node)

    def cpu_of(self, action: Callable[[], object]) -> tuple[float, float]:
        """Runs `action`, and returns the CPU seconds that the network thread and the whole node used meanwhile."""
        before = cpu_seconds(self.pid, "gateway"), cpu_seconds(self.pid)
        action()
        return cpu_seconds(self.pid, "gateway") - before[0], cpu_seconds(self.pid) - before[1]

    def assert_done_off_the_network_thread(self, requests: list[Request]) -> None:
        with contextlib.closing(connect(self.port)) as connection:
            statuses: set[int] = set()
            network, total = self.cpu_of(lambda: statuses.update(perform(connection, request) for request in requests))
        self.assertLess(network, total / 2)
        self.assertLess(max(statuses), 500)

    def test_no_method_parses_large_requests_on_the_network_thread(self) -> None:
        for codec, size_bytes in (("json", 16_000), ("proto", 200_000)):
            for compressed in (False, True):
                with self.subTest(codec=codec, compressed=compressed):
                    self.assert_done_off_the_network_thread(
                        [
                            make_request(
                                method,
                                codec,
                                oversized_messages(method, codec, size_bytes)["unknown fields"],
                                compressed,
                            )
                            for method in public_methods()
                        ]
                    )

    def test_payloads_for_hooks_are_not_converted_on_the_network_thread(self) -> None:
        # A node converts the payload before it looks up the hook, so anybody can cause this work with a made-up token.
        values = {"token": "0" * 32, "payload": hook_payload("*a _", 100_000)}
        method = METHODS["PostToHook"]
        for name, request in {
            "URL": hook_post(**values),
            "API": make_request(method, "proto", largest_valid_message(method, "proto", values)),
        }.items():
            with self.subTest(name):
                self.assert_done_off_the_network_thread([request] * 10)

    def test_large_responses_are_not_encoded_on_the_network_thread(self) -> None:
        for _ in range(6):
            send(self.node, self.token, [LONGEST_BODY] * 10)
        message = largest_valid_message(METHODS["ListMessages"], "json", {"page_size": 500})
        self.assert_done_off_the_network_thread(
            [make_request(METHODS["ListMessages"], "json", message, token=self.token)] * 3
        )

    def test_ordinary_calls_do_not_wait_for_expensive_ones(self) -> None:
        message = oversized_messages(METHODS["MarkRead"], "json", 500_000)["many message_ids"]
        with looping(self.port, make_request(METHODS["MarkRead"], "json", message)) as answers:
            calls = bystander_latencies(self.port, self.token, "ann", lambda: answers.value >= 4)
        self.assertGreater(
            len(calls), 8, "a call that waits for the parser takes at least as long as an expensive request"
        )

    def test_an_event_is_encoded_once_for_all_json_watchers(self) -> None:
        watchers, messages = 100, [{"recipient": "ann", "body": "a line of an import"}] * 300
        cpu = {}
        for codec in ("proto", "json"):
            with watching(self.port, self.token, watchers, b"a line of an import", codec) as received:

                def burst() -> None:
                    self.node.call("MessageService/SendMessages", self.token, messages=messages)
                    wait_until(lambda: received.value == watchers * len(messages), "every watcher has every message")

                cpu[codec] = self.cpu_of(burst)[1]
        self.assertLess(cpu["json"], 4 * cpu["proto"])

    def test_a_stall_shows_in_the_metrics(self) -> None:
        stall_s = self.node.metric(1, "parley_loop_longest_stall_seconds") + 0.5
        self.node.running[1].send_signal(signal.SIGSTOP)
        time.sleep(stall_s + 0.2)  # This sleep is the stall itself, not a wait for a result.
        self.node.running[1].send_signal(signal.SIGCONT)
        write(self.node, "MessageService/SendMessage", self.token, recipient="ann", body="awake")
        self.assertGreater(self.node.metric(1, "parley_loop_longest_stall_seconds"), stall_s)


if __name__ == "__main__":
    unittest.main()
