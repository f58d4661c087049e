#!/usr/bin/python3
"""Tests a node with Python's gRPC library: calls, errors, streams, compression, health, reflection and restarts."""
import itertools
import os
import sys
import tempfile
import unittest
from pathlib import Path
from typing import Any, Callable, Iterator

import grpc
from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory
from google.protobuf.descriptor_database import DescriptorDatabase
from stubs import health, health_grpc, reflection, reflection_grpc, rpc_status, v1, v1_grpc

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from local_cluster import TIMEOUT_S, Cluster, wait_until  # noqa: E402

Code = grpc.StatusCode


class User:
    """A new account, whose calls all use one channel."""

    numbers = itertools.count(1)

    def __init__(self, channel: grpc.Channel):
        self.name = f"person-{next(self.numbers)}"
        created = v1_grpc.AccountServiceStub(channel).CreateAccount(
            v1.CreateAccountRequest(name=self.name, password="a password"), timeout=TIMEOUT_S
        )
        self.token = ("authorization", f"Bearer {created.token}")
        self.channel = channel
        self.messages = v1_grpc.MessageServiceStub(channel)

    def call(self, method: str, *metadata: tuple[str, Any], **fields: Any) -> Any:
        """Starts a call of MessageService and returns its future."""
        request = getattr(v1, f"{method}Request")(**fields)
        return getattr(self.messages, method).future(request, metadata=(self.token, *metadata), timeout=TIMEOUT_S)

    def watch(self, timeout_s: float = TIMEOUT_S, **fields: Any) -> Any:
        """Opens a watch and waits for its first heartbeat."""
        events = self.messages.Watch(v1.WatchRequest(**fields), metadata=(self.token,), timeout=timeout_s)
        assert next(events).HasField("heartbeat")
        return events


def bodies(events: Iterator[Any]) -> Iterator[str]:
    return (event.message.body for event in events if event.HasField("message"))


def error_info(error: Any) -> Any:
    """Returns the ErrorInfo of a failed call."""
    status = rpc_status.RpcStatus.FromString(dict(error.trailing_metadata())["grpc-status-details-bin"])
    assert (status.code, status.message) == (error.code().value[0], error.details())
    info = v1.ErrorInfo()
    assert status.details[0].Unpack(info)
    return info


class PythonGrpc(unittest.TestCase):
    node: Cluster  # A cluster of one node.

    @classmethod
    def setUpClass(cls) -> None:
        folder = cls.enterClassContext(tempfile.TemporaryDirectory())
        cls.node = cls.enterClassContext(Cluster(os.environ["PARLEY_BINARY_DIR"], folder, 1))
        cls.node.start()

    def setUp(self) -> None:
        if not self.node.running:
            self.node.start()

    def channel(self, *options: tuple[str, int]) -> grpc.Channel:
        """Opens a channel that does not share its connection with other channels."""
        options = (("grpc.use_local_subchannel_pool", 1), *options)
        channel = grpc.insecure_channel(f"127.0.0.1:{self.node.client[1]}", options)
        self.addCleanup(channel.close)
        return channel

    def metric(self, name: str) -> float:
        return self.node.metric(1, name)

    def assert_fails(self, code: grpc.StatusCode, function: Callable[..., Any], *arguments: Any) -> Any:
        """Checks that `function(*arguments)` fails with this code, and returns the error."""
        with self.assertRaises(grpc.RpcError) as failed:
            function(*arguments)
        self.assertEqual(code, failed.exception.code(), failed.exception)
        return failed.exception

    def test_message_reaches_the_recipients_watch(self) -> None:
        alice, bob = User(self.channel()), User(self.channel())
        events = bob.watch()
        sent = alice.call(
            "SendMessage",
            ("trace-bin", b"\0\xff"),
            ("note", "one"),
            ("note", "two"),
            recipient=bob.name,
            body="grüß dich 👋",
        )
        self.assertEqual("grüß dich 👋", sent.result().message.body)
        self.assertEqual("grüß dich 👋", next(bodies(events)))
        self.assertEqual(1, bob.call("GetUnreadCounts").result().total)

    def test_errors_carry_error_info(self) -> None:
        alice = User(self.channel())
        to_unknown_user = alice.call("SendMessage", recipient="nobody", body="Hello?")
        info = error_info(self.assert_fails(Code.NOT_FOUND, to_unknown_user.result))
        self.assertEqual(("RECIPIENT_NOT_FOUND", v1.OUTCOME_REFUSED), (info.reason, info.outcome))
        alice.token = ("authorization", "Bearer of bad news")
        info = error_info(self.assert_fails(Code.UNAUTHENTICATED, alice.call("GetUnreadCounts").result))
        self.assertEqual("TOKEN_MALFORMED", info.reason)

    def test_cancelled_and_expired_streams_are_released(self) -> None:
        alice = User(self.channel())
        streams = [alice.watch() for _ in range(10)]
        wait_until(lambda: self.metric("parley_open_streams") == len(streams), "exactly these streams are open")
        for stream in streams:
            stream.cancel()
            self.assertEqual(Code.CANCELLED, stream.code())
        self.assert_fails(Code.DEADLINE_EXCEEDED, list, alice.watch(timeout_s=0.5))
        wait_until(lambda: self.metric("parley_open_streams") == 0, "no stream is open")

    def test_frequent_pings_do_not_close_the_connection(self) -> None:
        """gRPC's own servers disconnect a client that pings often, but a node must not. The client waits a minute for
        the answer to each ping, so that a busy machine does not fail the test.
        """
        pings = (("grpc.keepalive_time_ms", 10), ("grpc.http2.max_pings_without_data", 0))
        events = User(self.channel(*pings, ("grpc.keepalive_timeout_ms", 60_000))).watch()
        # Two heartbeats take at least 2 s, in which the client sends many pings.
        self.assertTrue(all(next(events).HasField("heartbeat") for _ in range(2)))

    def test_large_responses_arrive_complete(self) -> None:
        alice = User(self.channel())
        start = alice.call("GetUnreadCounts").result().as_of.position
        sent = [f"{number} ".ljust(16_384, "x") for number in range(200)]
        for call in [alice.call("SendMessage", recipient=alice.name, body=body) for body in sent]:
            call.result()
        page = alice.call("ListMessages", peer=alice.name, page_size=500).result()
        self.assertGreater(page.ByteSize(), 1_000_000)
        events = alice.watch(after_position=start)  # This replays 3 MB at once.
        self.assertEqual(sorted(sent), sorted(itertools.islice(bodies(events), len(sent))))

    def test_oversized_requests_are_rejected_without_closing_the_connection(self) -> None:
        alice = User(self.channel())
        connections = self.metric("parley_http_connections_total")
        for size_mb, reason in ((1, "INVALID_BODY"), (2, "REQUEST_TOO_LARGE"), (20, "REQUEST_TOO_LARGE")):
            call = alice.call("SendMessage", recipient=alice.name, body="x" * size_mb * 1_000_000)
            self.assertEqual(reason, error_info(self.assert_fails(Code.INVALID_ARGUMENT, call.result)).reason)
        self.assert_fails(Code.INVALID_ARGUMENT, alice.call("GetUnreadCounts", ("note", "x" * 20_000)).result)
        self.assertEqual(0, alice.call("GetUnreadCounts").result().total)
        self.assertEqual(
            connections + 1,
            self.metric("parley_http_connections_total"),
            "the only new connection must be the one that reads this metric",
        )

    def test_requests_may_be_compressed_with_gzip(self) -> None:
        channel = self.channel(("grpc.default_compression_algorithm", grpc.Compression.Gzip))
        alice = User(channel)
        self.assertEqual(
            "x" * 10_000, alice.call("SendMessage", recipient=alice.name, body="x" * 10_000).result().message.body
        )

        def reflect(host: str) -> list[str]:
            request = reflection.ServerReflectionRequest(host=host, list_services="")
            return [
                answer.valid_host
                for answer in reflection_grpc.ServerReflectionStub(channel).ServerReflectionInfo(iter([request]))
            ]

        self.assertEqual(["x" * 1_000], reflect("x" * 1_000))
        self.assertEqual(
            "REQUEST_TOO_LARGE", error_info(self.assert_fails(Code.INVALID_ARGUMENT, reflect, "x" * 10_000)).reason
        )

    def test_other_compression_is_rejected_with_a_reason(self) -> None:
        channel = self.channel(("grpc.default_compression_algorithm", grpc.Compression.Deflate))
        self.assertEqual("COMPRESSION", error_info(self.assert_fails(Code.UNIMPLEMENTED, User, channel)).reason)

    def test_many_calls_on_one_channel(self) -> None:
        alice = User(self.channel())
        sent = [str(number) for number in range(2_000)]
        calls = [alice.call("SendMessage", recipient=alice.name, body=body) for body in sent]
        self.assertEqual(sent, [call.result().message.body for call in calls])

    def test_stream_survives_many_cancelled_calls(self) -> None:
        alice = User(self.channel())
        events = alice.watch()
        for number in range(1_300):
            (alice.call("GetUnreadCounts") if number % 10 else alice.watch()).cancel()
        alice.call("SendMessage", recipient=alice.name, body="still there").result()
        self.assertEqual("still there", next(bodies(events)))

    def test_health_service_reports_serving(self) -> None:
        stub = health_grpc.HealthStub(self.channel())
        for service in ("", "parley.v1.MessageService"):
            request = health.HealthCheckRequest(service=service)
            self.assertEqual(health.HealthCheckResponse.SERVING, stub.Check(request, timeout=TIMEOUT_S).status)
        self.assert_fails(Code.NOT_FOUND, stub.Check, health.HealthCheckRequest(service="another"))

    def test_client_without_proto_files_can_call_through_reflection(self) -> None:
        """Gets the API's description from the reflection service and makes a call with it, as grpcurl does."""
        channel = self.channel()
        requests = [
            reflection.ServerReflectionRequest(list_services="*"),
            reflection.ServerReflectionRequest(file_containing_symbol="parley.v1.AccountService"),
        ]
        reflection_info = reflection_grpc.ServerReflectionStub(channel).ServerReflectionInfo
        listed, described = reflection_info(iter(requests), timeout=TIMEOUT_S)
        self.assertIn("parley.v1.AccountService", [service.name for service in listed.list_services_response.service])
        files = DescriptorDatabase()
        for file in described.file_descriptor_response.file_descriptor_proto:
            files.Add(descriptor_pb2.FileDescriptorProto.FromString(file))
        pool = descriptor_pool.DescriptorPool(files)
        method = pool.FindServiceByName("parley.v1.AccountService").FindMethodByName("CreateAccount")
        type_of = message_factory.MessageFactory(pool).GetPrototype
        create = channel.unary_unary(
            "/parley.v1.AccountService/CreateAccount", response_deserializer=type_of(method.output_type).FromString
        )
        request = json_format.ParseDict({"name": "reflected", "password": "a password"}, type_of(method.input_type)())
        self.assertEqual("reflected", create(request.SerializeToString(), timeout=TIMEOUT_S).account.name)

    def test_stopping_node_finishes_all_calls_and_streams(self) -> None:
        alice = User(self.channel())
        events = alice.watch()
        healthy = health_grpc.HealthStub(self.channel()).Watch(health.HealthCheckRequest(), timeout=TIMEOUT_S)
        self.assertEqual(health.HealthCheckResponse.SERVING, next(healthy).status)
        pending = [alice.call("SendMessage", recipient=alice.name, body=str(number)) for number in range(200)]
        self.node.stop()
        self.assertLessEqual({call.code() for call in pending}, {Code.OK, Code.UNAVAILABLE})
        self.assertEqual("SHUTTING_DOWN", error_info(self.assert_fails(Code.UNAVAILABLE, list, events)).reason)
        self.assertEqual(health.HealthCheckResponse.NOT_SERVING, next(healthy).status)
        self.assert_fails(Code.UNAVAILABLE, list, healthy)
        self.node.start()  # The existing channel must reconnect.
        grpc.channel_ready_future(alice.channel).result(TIMEOUT_S)
        self.assertEqual(0, alice.call("GetUnreadCounts").result().total)


if __name__ == "__main__":
    unittest.main()
