"""Counts the allocations and system calls of a node, with the library that tests/process/count_preload.cc builds."""
import contextlib
import os
import struct
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple
from unittest import mock


class Cost(NamedTuple):
    """The counters of tests/process/support/cost_counters.h, in the same order."""

    allocations: float
    socket_calls: float
    file_calls: float
    frames: float
    write_backs: float
    folder_syncs: float
    metadata_calls: float
    socket_writes: float


def counting_library(build: Path) -> Path:
    """Returns the library's path.

    A build with a sanitizer lacks the library, because the sanitizer changes the counts.
    """
    return build / "tests/libparley_count_preload.so"


class CostCounters:
    def __init__(self, build: Path, file: Path) -> None:
        self.build = build
        self.file = file
        file.write_bytes(bytes(4_096))

    @contextlib.contextmanager
    def attach_to_new_processes(self) -> Iterator[None]:
        """Every process that starts within the block adds to these counters until it exits."""
        with mock.patch.dict(
            os.environ, LD_PRELOAD=str(counting_library(self.build)), PARLEY_TEST_COST_PAGE=str(self.file)
        ):
            yield

    def total(self) -> Cost:
        return Cost(*struct.unpack_from(f"{len(Cost._fields)}Q", self.file.read_bytes()))

    def average_since(self, earlier_total: Cost, units: float) -> Cost:
        return Cost(*((now - earlier) / units for now, earlier in zip(self.total(), earlier_total)))
