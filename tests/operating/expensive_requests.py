"""Builds expensive requests within the size limits for every public method, from the API's descriptors."""
import gzip
import json
import struct
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from google.protobuf import json_format
from google.protobuf.descriptor import FieldDescriptor, MethodDescriptor

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "clients"))
from stubs import health, v1  # noqa: E402

MAX_REQUEST_BYTES = 1_048_576
LONGEST_BODY = "\x01" * 16_384  # Each of these characters takes six bytes in JSON.


def public_methods() -> list[MethodDescriptor]:
    return [
        method
        for module in (v1, health)
        for service in module.DESCRIPTOR.services_by_name.values()
        for method in service.methods
    ]


@dataclass(frozen=True)
class Request:
    """An HTTP request, ready to send."""

    path: str
    headers: dict[str, str]
    body: bytes
    is_stream: bool = False


def make_request(
    method: MethodDescriptor, codec: str, message: bytes, compressed: bool = False, token: str = ""
) -> Request:
    is_stream = bool(method.server_streaming)
    headers = {"Content-Type": f"application/connect+{codec}" if is_stream else f"application/{codec}"}
    if token:
        headers["Authorization"] = f"Bearer {token}"
    if compressed:
        headers["Connect-Content-Encoding" if is_stream else "Content-Encoding"] = "gzip"
        message = gzip.compress(message, compresslevel=1)
    body = struct.pack(">BI", compressed, len(message)) + message if is_stream else message
    return Request(f"/{method.containing_service.full_name}/{method.name}", headers, body, is_stream)


def hook_payload(piece: str, size_bytes: int) -> bytes:
    """Returns a payload for an incoming hook, whose text repeats `piece`."""
    return json.dumps({"text": piece * (size_bytes // len(piece))}).encode()


def hook_post(token: str, payload: bytes) -> Request:
    return Request(f"/hooks/{token}", {"Content-Type": "application/json"}, payload)


def varint(number: int) -> bytes:
    return bytes([number]) if number < 0x80 else bytes([number & 0x7F | 0x80]) + varint(number >> 7)


def json_shapes(method: MethodDescriptor, size_bytes: int) -> Iterator[tuple[str, bytes]]:
    def filled(prefix: str, item: str, suffix: str, separator: str = ",") -> bytes:
        count = (size_bytes - len(prefix) - len(suffix)) // len(item + separator)
        return (prefix + separator.join([item] * count) + suffix).encode()

    yield "unknown fields", filled("{", '"a":1', "}")
    yield "deep nesting", filled('{"a":[', "[" * 90 + "]" * 90, "]}")
    for field in method.input_type.fields:
        start = f'{{"{field.json_name}":'
        if field.label == FieldDescriptor.LABEL_REPEATED:
            yield f"many {field.name}", filled(start + "[", "{}" if field.message_type else "1", "]}")
        else:
            yield f"long {field.name}", filled(start + '"', "\\u00e9", '"}', "")


def binary_shapes(method: MethodDescriptor, size_bytes: int) -> Iterator[tuple[str, bytes]]:
    def filled(item: bytes) -> bytes:
        return item * (size_bytes // len(item))

    def delimited(field: FieldDescriptor, content: bytes) -> bytes:
        return varint(field.number << 3 | 2) + varint(len(content)) + content

    # The protobuf encoding of an empty field 15, which stands in for an unknown field.
    yield "unknown fields", filled(b"\x7a\x00")
    yield "deep nesting", filled(b"\x7b" * 90 + b"\x7c" * 90)  # Nested groups in field 15.
    for field in method.input_type.fields:
        if field.label == FieldDescriptor.LABEL_REPEATED:
            yield f"many {field.name}", filled(delimited(field, b"")) if field.message_type else delimited(
                field, b"\x01" * (size_bytes - 8)
            )
        elif field.type in (FieldDescriptor.TYPE_STRING, FieldDescriptor.TYPE_BYTES):
            yield f"long {field.name}", delimited(field, "é".encode() * (size_bytes // 2 - 4))


def oversized_messages(method: MethodDescriptor, codec: str, size_bytes: int = MAX_REQUEST_BYTES) -> dict[str, bytes]:
    """Returns messages that are expensive to parse, by the name of their shape."""
    return dict((json_shapes if codec == "json" else binary_shapes)(method, size_bytes))


def largest_valid_message(method: MethodDescriptor, codec: str, values: dict[str, Any]) -> bytes:
    """Returns a request message whose fields are set from `values`, by field name, and whose enum fields are set to 1.

    The caller chooses values that ask for as much work as the method allows.
    """
    module = v1 if method.input_type.file is v1.DESCRIPTOR else health
    fields = {
        field.name: 1 if field.enum_type else values[field.name]
        for field in method.input_type.fields
        if field.enum_type or field.name in values
    }
    message = getattr(module, method.input_type.name)(**fields)
    return json_format.MessageToJson(message, indent=None).encode() if codec == "json" else message.SerializeToString()
