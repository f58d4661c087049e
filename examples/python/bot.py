"""A bot that answers "ping" with "pong", exactly once, even if a node or the bot itself fails. See README.md."""
import itertools
import os
import sys
import time
import uuid
from pathlib import Path

import grpc
from parley.v1 import api_pb2 as api, api_pb2_grpc as services

position_file, urls = Path(sys.argv[1]), sys.argv[2:]
auth = [("authorization", f"Bearer {os.environ['PARLEY_TOKEN']}")]
# A retry cannot fix these errors. They occur, for example, if the room was archived after the ping.
FINAL_ERRORS = ("NOT_FOUND", "PERMISSION_DENIED", "FAILED_PRECONDITION", "INVALID_ARGUMENT")


def answer(chat: services.MessageServiceStub, ping: api.Message) -> None:
    # The request id is a UUIDv7 that depends only on the ping, so the cluster ignores a repeated answer.
    request_id = uuid.UUID(int=ping.sent_at.ToMilliseconds() << 80 | 0x7000_8000 << 48 | ping.id)
    pong = api.SendMessageRequest(
        body="pong",
        reply_to=ping.id,
        thread_id=ping.details.thread_id,
        room_id=ping.room_id,
        recipient="" if ping.room_id else ping.sender,
        request_id=str(request_id),
    )
    try:
        chat.SendMessage(pong, metadata=auth, timeout=10)
    except grpc.RpcError as error:
        if error.code().name not in FINAL_ERRORS:
            raise
        print(f"cannot answer message {ping.id}: {error.details()}", file=sys.stderr)


def watch(chat: services.MessageServiceStub) -> None:
    cluster_id, position = position_file.read_text().split() if position_file.exists() else ("", "")
    request = api.WatchRequest(
        all_events=True, cluster_id=cluster_id, after_position=int(position) if position else None
    )
    # The timeout ends every watch after 30 seconds, and the bot then continues at the next node. So the bot does not
    # stay on a node that has frozen or has lost contact with the other nodes.
    for event in chat.Watch(request, metadata=auth, timeout=30):
        if event.HasField("resync"):
            print("the saved position cannot be resumed, so some messages were missed", file=sys.stderr)
            continue
        if event.message.body.strip().lower() == "ping" and not event.message.details.from_bot:
            answer(chat, event.message)
        # Save the position only after the answer, and replace the file in one step, so that a crash loses nothing.
        cluster_id = event.heartbeat.as_of.cluster_id or cluster_id
        Path(f"{position_file}.new").write_text(f"{cluster_id} {event.position}")
        os.replace(f"{position_file}.new", position_file)


for url in itertools.cycle(urls):
    scheme, address = url.rstrip("/").split("://")
    with grpc.secure_channel(address, grpc.ssl_channel_credentials()) if scheme == "https" else grpc.insecure_channel(
        address
    ) as channel:
        try:
            watch(services.MessageServiceStub(channel))
        except grpc.RpcError as error:
            print(f"{url}: {error.details()}; continuing at the next node", file=sys.stderr)
    time.sleep(0.5)
