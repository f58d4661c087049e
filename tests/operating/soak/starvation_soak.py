#!/usr/bin/env python3
"""Checks that a client can neither starve consensus nor slow another client down too much.

    starvation_soak.py [PATTERN [SECONDS]]

For every public method, four connections send the most expensive request in a loop to the leader of three nodes: in
JSON and binary, plain and compressed, with and without a token. Further cases are floods of multiplexed requests
("flood"), 1,000 messages in one call to 1,000 JSON watchers ("burst"), and texts that are expensive to parse
("mentions" and "hooks"). PATTERN selects methods and cases by name.

There must be no election, and the p99 latency of another client, the bystander, must be at most three times as high as
under the same amount of ordinary traffic.
"""
import base64
import contextlib
import itertools
import math
import re
import subprocess
import sys
import time
import unittest
from collections.abc import Callable, Iterator
from typing import Any

from contention import bystander_latencies, connect, in_processes, looping, ordinary_request, perform, watching
from expensive_requests import (
    LONGEST_BODY,
    MAX_REQUEST_BYTES,
    Request,
    hook_payload,
    hook_post,
    largest_valid_message,
    make_request,
    oversized_messages,
    public_methods,
)
from fixtures import ProgramTest, register, retry_while_unavailable, wait_until, write

PATTERN = sys.argv[1] if len(sys.argv) > 1 else ""
SECONDS = float(sys.argv[2]) if len(sys.argv) > 2 else 1.0
ALLOWED_RATIO = 3
ATTEMPTS = 3
CHUNK = bytes(range(256)) * 1_024

# A function that runs a load for the given number of seconds, and returns the latencies of the bystander, an ordinary
# client whose calls the load must not delay.
Measurement = Callable[[float], list[float]]


def p99(latencies: list[float]) -> float:
    return sorted(latencies)[math.ceil(len(latencies) * 0.99) - 1]


class Starvation(ProgramTest):
    def setUp(self) -> None:
        super().setUp()
        self.nodes = self.cluster(3)
        self.nodes.start()
        self.admin, self.bystander, self.competitor = (
            register(self.nodes, name) for name in ("admin", "bystander", "talker")
        )
        self.room = int(write(self.nodes, "RoomService/CreateRoom", self.admin, name="archive")["roomId"])
        for _ in range(7):
            self.call(
                "MessageService/SendMessages", self.admin, messages=[{"roomId": self.room, "body": LONGEST_BODY}] * 10
            )
        self.find_leader()
        self.baseline_s = 0.0
        self.failures: list[str] = []

    def tearDown(self) -> None:
        self.assertEqual([], self.failures)

    def call(self, method: str, token: str, **fields: Any) -> Any:
        return retry_while_unavailable(lambda: self.nodes.call(method, token, **fields))

    def find_leader(self) -> None:
        self.leader = wait_until(self.nodes.leader, "all nodes follow one leader")
        self.port = self.nodes.http[self.leader]
        self.term = self.nodes.metric(self.leader, "parley_term")

    def measure(self, is_done: Callable[[], bool]) -> list[float]:
        return bystander_latencies(self.port, self.bystander, "bystander", is_done)

    def beside(self, load: Callable[[], contextlib.AbstractContextManager[Any]]) -> Measurement:
        def run(seconds: float) -> list[float]:
            with load():
                end = time.monotonic() + seconds
                return self.measure(lambda: time.monotonic() > end)

        return run

    def beside_loop(self, request: Request) -> Measurement:
        return self.beside(lambda: looping(self.port, request))

    def compare(self, name: str, expensive: Measurement, ordinary: Measurement) -> None:
        """Records a failure if the expensive load causes an election, or slows another client down too much.

        That client is the bystander, and its p99 latency is compared with that under the ordinary load. A few slow disk
        writes can spoil the p99 of a short run, so a result over the limit is measured again, for longer.
        """
        for attempt in range(ATTEMPTS):
            seconds = SECONDS * 2**attempt
            if attempt > 0 or not self.baseline_s:
                self.baseline_s = p99(ordinary(seconds))
            p99_s = p99(expensive(seconds))
            if p99_s <= ALLOWED_RATIO * self.baseline_s:
                break
        term = self.term
        self.find_leader()
        line = (
            f"{name}: p99 {p99_s * 1e3:.1f} ms, {p99_s / self.baseline_s:.2f} of {self.baseline_s * 1e3:.1f} ms; "
            f"longest recent stall {self.nodes.metric(self.leader, 'parley_loop_longest_stall_seconds') * 1e3:.1f} ms; "
            f"elections: {self.term - term:.0f}"
        )
        print(line, flush=True)
        if p99_s > ALLOWED_RATIO * self.baseline_s or self.term != term:
            self.failures.append(line)

    def new_caller(self, name: str) -> tuple[str, dict[str, Any]]:
        """Creates an admin. Returns its token, and a map from the names of request fields to the values from which
        the largest valid requests are built.

        Each method needs a new caller, because methods such as LogOut invalidate the token.
        """
        token = register(self.nodes, name)
        write(self.nodes, "AdminService/SetStanding", self.admin, name=name, standing="STANDING_ADMIN")
        write(self.nodes, "RoomService/JoinRoom", token, roomId=self.room)
        file_id = int(write(self.nodes, "FileService/CreateFile", token, name="chunk", sizeBytes=len(CHUNK))["fileId"])
        self.call("FileService/WriteFile", token, fileId=file_id, data=base64.b64encode(CHUNK).decode())
        message_id = int(
            write(self.nodes, "MessageService/SendMessage", token, roomId=self.room, body=LONGEST_BODY)["position"]
        )
        received = self.call(
            "MessageService/SendMessages", self.admin, messages=[{"recipient": name, "body": "unread"}] * 1_000
        )["results"]
        return token, {
            "page_size": 500,
            "room_id": self.room,
            "conversation_id": self.room,
            "body": LONGEST_BODY,
            "message_id": message_id,
            "thread_id": message_id,
            "include_joins": True,
            "account_ids": range(1, 201),
            "messages": [{"recipient": name, "body": "word " * 170}] * 1_000,
            "message_ids": [int(result["position"]) for result in received],
            "file_id": file_id,
            "data": CHUNK,
            "size_bytes": 1,
            "name": name,
            "pattern": "*a*",
            "query": "word",
            "emoji": "👍",
            "password": "x" * 128,
            "new_password": "plum-ferry-otter-9-l",
            "after_position": 0,
            "all_events": True,
            "interval_ms": 100,
        }

    def send_once(self, request: Request) -> int:
        with contextlib.closing(connect(self.port)) as connection:
            return perform(connection, request)

    def slowest_shape(self, method: Any, codec: str) -> tuple[str, bytes]:
        def seconds(shape: tuple[str, bytes]) -> float:
            started = time.monotonic()
            self.send_once(make_request(method, codec, shape[1]))
            return time.monotonic() - started

        return max(oversized_messages(method, codec).items(), key=seconds)

    def test_every_method(self) -> None:
        ordinary = self.beside_loop(
            ordinary_request("SendMessage", self.competitor, recipient="talker", body="x" * 200)
        )
        for number, method in enumerate(public_methods()):
            if not re.search(PATTERN, method.full_name):
                continue
            self.baseline_s = 0.0
            for codec in ("json", "proto"):
                token, values = self.new_caller(f"{codec}{number}")
                shape, oversized = self.slowest_shape(method, codec)
                kinds = (
                    (f"{shape}, no token", oversized, ""),
                    (f"{shape}, token", oversized, token),
                    ("largest valid, token", largest_valid_message(method, codec, values), token),
                )
                for (kind, message, caller), compressed in itertools.product(kinds, (False, True)):
                    request = make_request(method, codec, message, compressed, caller)
                    self.compare(
                        f"{method.name}, {codec}, {'gzip' if compressed else 'plain'}, {kind} "
                        f"(HTTP {self.send_once(request)})",
                        self.beside_loop(request),
                        ordinary,
                    )

    @unittest.skipUnless(re.search(PATTERN, "mentions"), "not selected")
    def test_texts_that_are_expensive_to_parse_for_mentions(self) -> None:
        write(self.nodes, "RoomService/JoinRoom", self.competitor, roomId=self.room)
        ordinary = self.beside_loop(ordinary_request("SendMessage", self.competitor, roomId=self.room, body="x" * 200))
        for piece in ("[", "[a](", "*a _", "> ", "- ", "`a``", "@a ", "|a"):
            body = ("@admin `code` " + piece * len(LONGEST_BODY))[: len(LONGEST_BODY)]
            self.compare(
                f"mentions in a text that repeats {piece!r}",
                self.beside_loop(ordinary_request("SendMessage", self.competitor, roomId=self.room, body=body)),
                ordinary,
            )

    @unittest.skipUnless(re.search(PATTERN, "hooks"), "not selected")
    def test_payloads_for_hooks_that_are_expensive_to_convert(self) -> None:
        # A node converts the payload before it looks up the hook, so a made-up token suffices.
        ordinary = self.beside_loop(
            ordinary_request("SendMessage", self.competitor, recipient="talker", body="x" * 200)
        )
        for piece in ("*a _", "<a|", "`a``", "&amp;"):
            self.compare(
                f"a hook's payload that repeats {piece!r}",
                self.beside_loop(hook_post("0" * 32, hook_payload(piece, MAX_REQUEST_BYTES - 100))),
                ordinary,
            )

    @contextlib.contextmanager
    def flood(self, path: str, body: bytes = b"", content_type: str = "application/json") -> Iterator[None]:
        """Keeps 100 requests in flight on each of four HTTP/2 connections."""
        (self.folder / "body").write_bytes(body)
        post = [
            "-d",
            self.folder / "body",
            "-H",
            f"content-type: {content_type}",
            "-H",
            f"authorization: Bearer {self.competitor}",
        ]
        with subprocess.Popen(
            [
                "h2load",
                "-n",
                "100000000",
                "-c",
                "4",
                "-m",
                "100",
                *(post if body else []),
                f"http://127.0.0.1:{self.port}{path}",
            ],
            stdout=subprocess.DEVNULL,
        ) as h2load:
            try:
                yield
                self.assertIsNone(h2load.poll(), "the flood ended early")
            finally:
                h2load.kill()

    @unittest.skipUnless(re.search(PATTERN, "flood"), "not selected")
    def test_floods_of_multiplexed_requests(self) -> None:
        write(self.nodes, "RoomService/JoinRoom", self.competitor, roomId=self.room)
        ordinary = self.beside(
            lambda: self.flood("/parley.v1.MessageService/SendMessage", b'{"recipient":"talker","body":"hello"}')
        )
        reflection_request = (
            b"\x22\x18parley.v1.MessageService"  # A reflection request with the field file_containing_symbol.
        )
        for route in (
            ("/",),
            ("/metrics",),
            ("/readyz",),
            ("/healthz",),
            ("/parley.v1.MessageService/ListMessages", b'{"pageSize":500,"conversationId":%d}' % self.room),
            (
                "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo",
                (bytes([0, 0, 0, 0, len(reflection_request)]) + reflection_request) * 100,
                "application/grpc",
            ),
        ):
            self.compare(f"flood of {route[0]}", self.beside(lambda: self.flood(*route)), ordinary)

    @unittest.skipUnless(re.search(PATTERN, "burst"), "not selected")
    def test_a_burst_to_many_json_watchers(self) -> None:
        watchers, count, message = 1_000, 1_000, {"roomId": self.room, "body": "a line of an import"}
        write(self.nodes, "RoomService/JoinRoom", self.competitor, roomId=self.room)
        with watching(self.port, self.competitor, watchers, message["body"].encode()) as received:

            def sending(requests: list[Request]) -> Measurement:
                def send_all(_: Any) -> None:
                    with contextlib.closing(connect(self.port)) as connection:
                        assert all(perform(connection, request) == 200 for request in requests)

                def run(_: float) -> list[float]:
                    expected = received.value + watchers * count
                    with in_processes(1, send_all):
                        return self.measure(lambda: received.value >= expected)

                return run

            self.compare(
                f"burst of {count} messages to {watchers} JSON watchers",
                sending([ordinary_request("SendMessages", self.admin, messages=[message] * count)]),
                sending([ordinary_request("SendMessage", self.admin, **message)] * count),
            )


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
