#!/usr/bin/env python3
"""Lists the interfaces of a build on which scripts, clients and operators rely, grouped by subject.

    interface.py BUILD > tests/released/VERSION.interface.json

The list "error reasons" holds every upper-case string in the sources. Delete by hand those that no user can see.
"""
import itertools
import json
import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

from nodes import Cluster, free_port, wait_until

SOURCE = Path(__file__).resolve().parents[2]
FLAG = re.compile(r"^ +(?:-\w, ?)?(--[a-z][a-z-]*)", re.MULTILINE)
SUBCOMMAND = re.compile(r"^  ([a-z-]+) ", re.MULTILINE)
REASON = re.compile(r'"([A-Z][A-Z0-9]*(?:_[A-Z0-9]+)*)"')
PASSWORD = "correct horse\n" * 2
PAGES = ("/", "/healthz", "/readyz", "/metrics")


def commands(build, words=("parley",)):
    """Yields the full name of every command, with the flags that its --help lists."""
    text = subprocess.run([build / words[0], *words[1:], "--help"], capture_output=True, text=True, check=True).stdout
    yield " ".join(words), set(FLAG.findall(text))
    for name in SUBCOMMAND.findall(text.partition("\nSubcommands:\n")[2].partition("\n\n")[0]):
        yield from commands(build, (*words, name))


def fields_of(wire):
    """Yields the number and the value of each field of a protobuf message. Handles only varints and bytes."""
    at = 0

    def varint():
        nonlocal at
        value = 0
        for shift in itertools.count(0, 7):
            byte = wire[at]
            at += 1
            value |= (byte & 127) << shift
            if byte < 128:
                return value

    while at < len(wire):
        key = varint()
        value = varint()
        if key & 7 == 2:
            at += value
            value = wire[at - value:at]
        yield key >> 3, value


def all_of(wire, number):
    return [value for found, value in fields_of(wire) if found == number]


def one_of(wire, number):
    value = (all_of(wire, number) or [b""])[0]
    return value.decode() if isinstance(value, bytes) else value


def api():
    """Yields the methods, fields and enum values of the public API. The numbers below are fields of descriptor.proto."""
    described = subprocess.run(
        ["protoc", f"-I{SOURCE / 'proto'}", "--descriptor_set_out=/dev/stdout", "parley/v1/api.proto"],
        capture_output=True, check=True).stdout
    file = all_of(described, 1)[0]
    for service in all_of(file, 6):
        for method in all_of(service, 2):
            streams = " ".join(str(bool(one_of(method, number))) for number in (5, 6))
            yield (f"rpc {one_of(service, 1)}/{one_of(method, 1)}",
                   {one_of(method, 2), one_of(method, 3), f"streams {streams}"})
    for message in all_of(file, 4):
        yield (f"message {one_of(message, 1)}",
               {" ".join(str(one_of(field, number)) for number in (3, 1, 5, 4, 6)) for field in all_of(message, 2)})
    for enum in all_of(file, 5):
        yield f"enum {one_of(enum, 1)}", {f"{one_of(value, 2) or 0} {one_of(value, 1)}" for value in all_of(enum, 2)}


def reasons():
    """Returns every string in the sources that could be an ErrorInfo.reason."""
    return {reason for path in (SOURCE / "src").rglob("*") if path.suffix in (".cc", ".h")
            for reason in REASON.findall(path.read_text(encoding="utf-8"))}


def metrics(cluster):
    text = "\n".join(cluster.request(node, "GET", "/metrics")[2].decode() for node in cluster.ids)
    yield "metrics", {f"{name} {kind}" for name, kind in re.findall(r"^# TYPE (\S+) (\S+)", text, re.MULTILINE)}
    yield "metric labels", {f"{name} {label}" for name, labels in re.findall(r"^(\w+)\{(.*)\} ", text, re.MULTILINE)
                            for label in re.findall(r'(\w+)="', labels)}


def routes(cluster, methods):
    found = {f"GET {path}" for path in PAGES if cluster.request(1, "GET", path)[0] != 404}
    for method in methods:
        path = f"/parley.v1.{method}"
        for verb, refused in (("POST", (404, 405)), ("OPTIONS", (404, 405))):
            if cluster.request(1, verb, path, b"{}", {"Content-Type": "application/json"})[0] not in refused:
                found.add(f"{verb} {path}")
    return found


def keys(value, where=""):
    if isinstance(value, dict):
        for key, inner in value.items():
            yield from keys(inner, f"{where}.{key}".lstrip("."))
    elif isinstance(value, list):
        for inner in value:
            yield from keys(inner, f"{where}[]")
    else:
        yield where


class Person:
    """Runs `parley` as one user, and records the keys of its JSON output in `seen`."""

    def __init__(self, cluster, name, seen):
        self.cluster, self.name, self.seen = cluster, name, seen

    def run(self, *words, servers=None):
        servers = servers or ",".join(f"127.0.0.1:{port}" for port in self.cluster.client.values())
        ended = subprocess.run(
            [self.cluster.build / "parley", "--json", "--profile", self.name, "--servers", servers, "--timeout", "5",
             "--password-stdin", *words], input=PASSWORD, capture_output=True, text=True,
            env=os.environ | {"XDG_CONFIG_HOME": str(self.cluster.folder / "config")})
        for stream, text in (("stdout", ended.stdout), ("stderr", ended.stderr)):
            subject = f"json {words[0]} {stream}" if ended.returncode == 0 else f"json of exit code {ended.returncode}"
            for line in text.splitlines():
                self.seen.setdefault(subject, set()).update(keys(json.loads(line)))
        return ended.returncode


def talk(cluster):
    seen = {}
    ann, bob = Person(cluster, "ann", seen), Person(cluster, "bob", seen)
    codes = seen["exit codes"] = set()
    for person in (ann, bob):
        if person.run("register", person.name) == 0:
            codes.add("0 done")
    for words in (["login", "ann"], ["send", "bob", "hello"], ["send", "bob", "again"]):
        ann.run(*words)
    for words in (["users"], ["inbox"], ["inbox", "--stale"], ["history", "ann"], ["unread"]):
        bob.run(*words)
    received = bob.cluster.call("AccountService/LogIn", name="bob", password=PASSWORD.splitlines()[0])["token"]
    ids = [m["id"] for m in cluster.pages("MessageService/ListMessages", "messages", received)]
    for words in (["read", ids[0]], ["delete", ids[1]], ["watch", "--after", "1", "--count", "4"],
                  ["cluster", "status"], ["open", "--print"], ["passwd"], ["logout"]):
        bob.run(*words)
    if ann.run("send", "nobody", "hello") == 1:
        codes.add("1 refused: no such recipient")
    if ann.run("send", "--no-such-flag") == 2:
        codes.add("2 usage: no such flag")
    if ann.run("inbox", servers=f"127.0.0.1:{free_port()}") == 3:
        codes.add("3 unavailable: no node answers")
    return seen


def lose_majority(cluster, seen):
    bob = Person(cluster, "bob", seen)
    bob.run("login", "bob")

    def send(leader):
        return bob.run("send", "ann", "who knows", servers=f"127.0.0.1:{cluster.client[leader]}")

    wait_until(lambda: cluster.without_majority(send) == 4, "an unknown outcome")
    seen["exit codes"].add("4 outcome unknown: the majority is lost on the way")
    bob.run("delete-account")


def interface(build):
    """Returns the set of items for each subject."""
    build = Path(build).resolve()
    found = dict(itertools.chain(commands(build, ("parleyd",)), commands(build), api()))
    found["error reasons"] = reasons()
    with tempfile.TemporaryDirectory() as folder, Cluster(build, folder, 3) as cluster:
        cluster.start()
        found |= talk(cluster)
        found |= metrics(cluster)
        found["routes"] = routes(cluster, [subject[4:] for subject in found if subject.startswith("rpc ")])
        lose_majority(cluster, found)
    return found


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    json.dump({subject: sorted(items) for subject, items in interface(sys.argv[1]).items()}, sys.stdout, indent=1)
    print()
