#!/usr/bin/python3
"""Generates the API reference, docs/reference/api.md, from the comments in proto/parley/v1/api.proto.

Needs Debian's packages protobuf-compiler, libprotobuf-dev and python3-protobuf.
"""
import re
import subprocess
import sys
from collections.abc import Iterator

from google.protobuf.descriptor_pb2 import (
    DescriptorProto,
    EnumDescriptorProto,
    FieldDescriptorProto,
    FileDescriptorProto,
    FileDescriptorSet,
    MethodDescriptorProto,
    ServiceDescriptorProto,
)

from reference_page import ROOT, parse_arguments, table, wrap, write_or_check

SCRIPT = "docs/tools/api_reference.py"
PAGE = "docs/reference/api.md"
PROTO = "parley/v1/api.proto"

NOTATION = """\
The tables show each field under its name in `proto/parley/v1/api.proto`. JSON uses the same name in lowerCamelCase,
such as `requestId` for `request_id`. In JSON, `bytes` are base64 strings, an enum value is its name, and a `Timestamp`
is an RFC 3339 string such as `2026-11-26T23:14:30.224Z`. A field that is marked *optional* distinguishes an absent
value from an empty or zero one."""

# Identifies an element of a .proto file, as in SourceCodeInfo.Location.path of descriptor.proto.
SourcePath = tuple[int, ...]


def parse_proto() -> FileDescriptorProto:
    command = ["protoc", f"-I{ROOT / 'proto'}", "--include_source_info", "--descriptor_set_out=/dev/stdout", PROTO]
    return FileDescriptorSet.FromString(subprocess.run(command, check=True, stdout=subprocess.PIPE).stdout).file[0]


def short_name(type_name: str) -> str:
    return type_name.rpartition(".")[2]


class Reference:
    """Renders one .proto file. The methods that yield strings yield Markdown blocks."""

    def __init__(self, file: FileDescriptorProto) -> None:
        if any(message.nested_type or message.enum_type for message in file.message_type):
            sys.exit(f"{SCRIPT} does not support nested types or maps yet.")
        self.file = file
        self.comments = {tuple(item.path): item.leading_comments for item in file.source_code_info.location}
        self.messages = {
            message.name: (message, (FileDescriptorProto.MESSAGE_TYPE_FIELD_NUMBER, index))
            for index, message in enumerate(file.message_type)
        }
        self.enums = {
            enum.name: (enum, (FileDescriptorProto.ENUM_TYPE_FIELD_NUMBER, index))
            for index, enum in enumerate(file.enum_type)
        }

        # Maps each name to the heading under which it is described. A request or response has no heading of its
        # own, because it appears under its method.
        self.headings = {name: name for name in [*self.messages, *self.enums]}
        for service in file.service:
            self.headings[service.name] = service.name
            for method in service.method:
                for name in (method.name, short_name(method.input_type), short_name(method.output_type)):
                    self.headings[name] = method.name

    def link(self, text: str, name: str) -> str:
        return f"[{text}](#{self.headings[name].lower()})"

    def link_names(self, text: str) -> str:
        """Turns `Name`, `Service.Method` and `Message.field` into links."""

        def replace(match: re.Match[str]) -> str:
            names = [name for name in match[1].split(".") if name in self.headings]
            return self.link(match[0], names[-1]) if names else match[0]

        return re.sub(r"`([^`]+)`", replace, text)

    def paragraphs(self, path: SourcePath) -> list[str]:
        """Returns the comment of an element, with each paragraph on one line."""
        return [self.link_names(" ".join(text.split())) for text in self.comments[path].split("\n\n")]

    def prose(self, path: SourcePath) -> Iterator[str]:
        return map(wrap, self.paragraphs(path))

    def cell(self, path: SourcePath) -> str:
        return " ".join(self.paragraphs(path))

    def field_type(self, message: DescriptorProto, field: FieldDescriptorProto) -> str:
        name = short_name(field.type_name) or FieldDescriptorProto.Type.Name(field.type).removeprefix("TYPE_").lower()
        text = self.link(name, name) if name in self.headings else name
        if field.label == FieldDescriptorProto.LABEL_REPEATED:
            return f"list of {text}"
        if field.proto3_optional:
            return f"{text}, optional"
        if field.HasField("oneof_index"):
            return f"{text}, one of `{message.oneof_decl[field.oneof_index].name}`"
        return text

    def message(self, name: str, label: str = "") -> Iterator[str]:
        message, path = self.messages[name]
        first, *rest = self.paragraphs(path)
        yield from map(wrap, [f"{label} {first}".strip(), *rest])
        rows = [
            [
                f"`{field.name}`",
                self.field_type(message, field),
                self.cell((*path, DescriptorProto.FIELD_FIELD_NUMBER, index)),
            ]
            for index, field in enumerate(message.field)
        ]
        if rows:
            yield table(["field", "type", "description"], rows)

    def enum(self, name: str) -> Iterator[str]:
        enum, path = self.enums[name]
        yield from self.prose(path)
        rows = [
            [f"`{value.name}`", str(value.number), self.cell((*path, EnumDescriptorProto.VALUE_FIELD_NUMBER, index))]
            for index, value in enumerate(enum.value)
        ]
        yield table(["value", "number", "description"], rows)

    def method(self, service: ServiceDescriptorProto, method: MethodDescriptorProto, path: SourcePath) -> Iterator[str]:
        request, response = short_name(method.input_type), short_name(method.output_type)
        yield f"### {method.name}"
        yield f"`POST /{self.file.package}.{service.name}/{method.name}`"
        yield from self.prose(path)
        yield from self.message(request, f"**Request** (`{request}`).")
        stream = "a stream of " if method.server_streaming else ""
        yield from self.message(response, f"**Response** ({stream}`{response}`).")

    def service(self, service: ServiceDescriptorProto, path: SourcePath) -> Iterator[str]:
        yield f"## {service.name}"
        yield from self.prose(path)
        for index, method in enumerate(service.method):
            yield from self.method(service, method, (*path, ServiceDescriptorProto.METHOD_FIELD_NUMBER, index))

    def overview(self) -> Iterator[str]:
        """Renders the comment at the top of the .proto file. Its first paragraph is the introduction. Each later
        paragraph becomes a section, whose heading is the paragraph's first sentence.
        """
        introduction, *conventions = self.paragraphs((FileDescriptorProto.SYNTAX_FIELD_NUMBER,))
        yield wrap(introduction)
        rows = [
            [
                self.link(service.name, service.name),
                ", ".join(self.link(method.name, method.name) for method in service.method),
            ]
            for service in self.file.service
        ]
        yield table(["service", "methods"], rows)
        yield "## Conventions"
        for paragraph in conventions:
            title, _, text = paragraph.partition(". ")
            yield f"### {title}"
            yield wrap(text)
        yield "### Notation"
        yield NOTATION

    def page(self) -> Iterator[str]:
        yield "# API reference"
        yield f"<!-- Generated by {SCRIPT}. To change this page, edit proto/{PROTO} and run that script. -->"
        yield from self.overview()
        for index, service in enumerate(self.file.service):
            yield from self.service(service, (FileDescriptorProto.SERVICE_FIELD_NUMBER, index))
        yield "## Message types"
        for name in sorted(self.messages):
            if self.headings[name] == name:
                yield f"### {name}"
                yield from self.message(name)
        yield "## Enum types"
        for name in sorted(self.enums):
            yield f"### {name}"
            yield from self.enum(name)


if __name__ == "__main__":
    arguments = parse_arguments(__doc__)
    write_or_check(PAGE, SCRIPT, Reference(parse_proto()).page(), arguments.check)
