#!/usr/bin/env python3
"""Checks the direction of every #include under src/.

    layers.py [--self-check] ROOT

A layer (a folder of src/) may include only the layers that ALLOWED lists for it. Within a layer, the includes between
folders must not form a cycle. Some layers must not depend on certain libraries, even through other headers.
With --self-check, the script first verifies that it finds planted violations in a small example tree.
"""
import graphlib
import posixpath
import re
import sys
import tempfile
from collections import defaultdict
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "support"))
import checks  # noqa: E402

# A layer may include the layers named here, and its own files.
ALLOWED = {
    "base": set(),
    "args": {"base"},
    "raft": {"base"},
    "wal": {"base", "raft"},
    "chat": {"base"},
    "delivery": {"base", "chat"},
    "lab": {"base", "args", "raft"},
    "tls": {"base"},
    "http_client": {"base", "tls"},
    "outbound": {"base"},
    "acme": {"base", "tls", "outbound"},
    "web_push": {"base", "tls", "outbound"},
    "identity": {"base", "tls", "outbound"},
    "health": {"base", "http_client"},
    "webhooks": {"base", "outbound"},
    "importer": {"base", "chat", "outbound", "webhooks"},
    "backup": {"base"},
    "backup_repository": {"base", "backup", "outbound"},
    "blobs": {"base", "wal"},
    "exporter": {"base", "chat", "backup", "blobs"},
    "node": {"base", "raft", "wal", "chat", "backup", "blobs"},
    "service": {"base", "raft", "wal", "chat", "blobs", "node", "web_push", "webhooks", "identity"},
    "operations": {
        "base",
        "chat",
        "blobs",
        "node",
        "service",
        "tls",
        "outbound",
        "acme",
        "health",
        "backup",
        "backup_repository",
        "delivery",
        "web_push",
        "webhooks",
        "identity",
    },
    "gateway": {"base", "raft", "wal", "chat", "node", "service", "tls"},
    "client": {"base", "tls"},
    "sim": {"base", "args", "raft", "wal", "chat", "blobs", "node"},
    "parleyd": {
        "base",
        "args",
        "raft",
        "wal",
        "chat",
        "backup",
        "blobs",
        "node",
        "service",
        "gateway",
        "tls",
        "http_client",
        "outbound",
        "backup_repository",
        "operations",
        "web_push",
    },
    "load": {"base", "client", "tls", "http_client"},
    "cli": {
        "base",
        "args",
        "backup",
        "client",
        "load",
        "tls",
        "http_client",
        "health",
        "outbound",
        "backup_repository",
        "importer",
        "exporter",
    },
}

SQLITE = r"sqlite3\.h|sqlite3ext\.h|SQLiteCpp/.*"
GRPC = r"grpc/.*|grpcpp/.*|.*\.grpc\.pb\.h"
PROTOBUF = r"google/protobuf/.*|.*\.pb\.h"
NETWORK = GRPC + r"|sys/socket\.h|netinet/.*|arpa/inet\.h|boost/(asio|beast).*"
THREADS = r"thread|mutex|shared_mutex|condition_variable|future|stop_token|semaphore|latch|barrier|pthread\.h"
CLOCKS = r"chrono|ctime|time\.h|sys/time\.h"
FILES = r"fstream|filesystem|cstdio|fcntl\.h|unistd\.h|sys/stat\.h"

# The library headers that a layer must not include, directly or through one of our headers.
FORBIDDEN = {
    "base": "|".join([SQLITE, GRPC, PROTOBUF]),
    "args": "|".join([SQLITE, NETWORK, PROTOBUF]),
    "raft": "|".join([SQLITE, NETWORK, PROTOBUF, THREADS, CLOCKS, FILES]),
    "wal": "|".join([SQLITE, NETWORK, PROTOBUF]),
    "blobs": "|".join([SQLITE, NETWORK, PROTOBUF, THREADS, FILES]),
    "chat": NETWORK,
    "delivery": "|".join([SQLITE, NETWORK, PROTOBUF, THREADS, CLOCKS, FILES]),
    "lab": GRPC + "|" + PROTOBUF,
    "gateway": SQLITE + "|" + GRPC,
    "parleyd": SQLITE + "|" + GRPC,
    "client": SQLITE,
    "load": SQLITE,
    "cli": SQLITE,
}

GENERATED = r"parley/(internal/)?v1/.*\.pb\.h"
# If a header begins with this text, it exists only to keep an include path of an earlier release working. Our own code
# must not include such a header.
FORWARDING_HEADER = "// Deprecated:"
INCLUDE = re.compile(r'^\s*#\s*include\s*([<"])([^>"]+)[>"]', re.MULTILINE)


class Tree:
    """The sources under one root, with their includes read once."""

    def __init__(self, root):
        self.src = Path(root) / "src"
        self.includes = {
            file.removeprefix("src/"): INCLUDE.findall(text)
            for file, text in checks.sources(root, "src")
            if not text.startswith(FORWARDING_HEADER)
        }

    def outside_headers(self, file, seen):
        """Yields (library header, including file) for each library header that `file` includes, directly or not."""
        if file in seen:
            return
        seen.add(file)
        for _, name in self.includes[file]:
            if name in self.includes:
                yield from self.outside_headers(name, seen)
            else:
                yield name, file

    def problems(self):
        for file, includes in self.includes.items():
            layer = file.split("/")[0]
            if layer not in ALLOWED:
                yield f"src/{file}: the layer '{layer}' is not listed in tests/layers/layers.py"
                continue
            for kind, name in includes:
                yield from self.own_problems(file, layer, kind, name)
            yield from self.outside_problems(file, layer)
        yield from self.folder_cycles()

    def folder_cycles(self):
        """Yields one cycle of includes between folders, if there is any."""
        included_folders = defaultdict(dict)  # folder -> included folder -> an example of such an include
        for file, includes in self.includes.items():
            for _, name in includes:
                if name in self.includes and posixpath.dirname(name) != posixpath.dirname(file):
                    included_folders[posixpath.dirname(file)][posixpath.dirname(name)] = f"{file} includes {name}"
        try:
            graphlib.TopologicalSorter(included_folders).prepare()
        except graphlib.CycleError as error:
            cycle = error.args[1]
            steps = [included_folders[user][used] for used, user in zip(cycle, cycle[1:])]
            yield "the includes between folders form a cycle: " + "; ".join(steps)

    def own_problems(self, file, layer, kind, name):
        if re.fullmatch(GENERATED, name):
            return  # generated from proto/
        target = name.split("/")[0]
        if target in ALLOWED and (self.src / target).is_dir() and "/" in name:
            if target != layer and target not in ALLOWED[layer]:
                yield f"src/{file}: {layer} may not include {name}"
            elif name not in self.includes:
                yield f"src/{file}: src/{name} does not exist, or is deprecated"
        elif kind == '"':
            yield f'src/{file}: "{name}" is not rooted at src/'

    def outside_problems(self, file, layer):
        pattern = FORBIDDEN.get(layer)
        if not pattern:
            return
        for name, by in self.outside_headers(file, set()):
            if re.fullmatch(pattern, name):
                way = "" if by == file else f" (through src/{by})"
                yield f"src/{file}: {layer} must not depend on <{name}>{way}"


def self_check():
    """Tests this checker: it must accept a small correct tree, and report each forbidden include that is
    added to it.
    """
    clean = {
        "base/ids.h": "#pragma once\n#include <cstdint>\n",
        "raft/core.h": '#include "base/ids.h"\n',
        "chat/state.h": '#include "base/ids.h"\n',
        "chat/state.cc": '#include "chat/state.h"\n#include <SQLiteCpp/Database.h>\n',
        "raft/old.h": FORWARDING_HEADER + '\n#include "raft/core.h"\n',
        "node/node.h": '#include "chat/state.h"\n#include "raft/core.h"\n#include "node/log/log.h"\n',
        "node/log/log.h": '#include "raft/core.h"\n',
        "gateway/calls.cc": '#include "node/node.h"\n#include <boost/asio.hpp>\n#include "parley/v1/api.pb.h"\n',
        "client/client.h": '#include "base/ids.h"\n#include "parley/v1/api.pb.h"\n',
        "cli/main.cc": '#include "client/client.h"\n#include "parley/v1/api.pb.h"\n',
    }
    planted = [
        ("base/bad.h", '#include "raft/core.h"'),
        ("raft/bad.cc", "#include <thread>"),
        ("raft/bad.cc", "#  include <chrono>"),
        ("raft/bad.cc", "#include <sqlite3.h>"),
        ("chat/bad.cc", '#include "raft/core.h"'),
        ("chat/bad.cc", "#include <grpcpp/server.h>"),
        ("client/bad.cc", '#include "node/node.h"'),
        ("client/bad.cc", '#include "cli/main.h"'),
        ("gateway/bad.cc", "#include <SQLiteCpp/Database.h>"),
        ("gateway/bad.cc", '#include "core.h"'),
        ("gateway/bad.cc", "#include <grpcpp/server.h>"),
        ("raft/bad.cc", '#include "raft/absent.h"'),
        ("node/log/bad.cc", '#include "node/node.h"'),  # a cycle between the folders of one layer
        ("node/bad.cc", '#include "raft/old.h"'),
        ("attic/bad.cc", "#include <vector>"),
        # This include is forbidden because gateway would then depend on SQLite, through node/node.h and chat/state.h.
        ("chat/state.h", "#include <SQLiteCpp/Database.h>"),
    ]
    failures = []
    for file, line in [(None, None), *planted]:
        with tempfile.TemporaryDirectory() as root:
            for name, text in {**clean, **({file: line + "\n"} if file else {})}.items():
                path = Path(root) / "src" / name
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_text(text, encoding="utf-8")
            found = list(Tree(root).problems())
        if file is None and found:
            failures.append(f"self-check: the clean tree has problems: {found}")
        if file is not None and not found:
            failures.append(f"self-check: '{line}' in src/{file} was not found")
    return failures


def check(root):
    tree = Tree(root)
    return len(tree.includes), tree.problems()


if __name__ == "__main__":
    sys.exit(checks.run("layers", __doc__, self_check, check))
