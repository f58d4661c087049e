"""Generates and imports Python's gRPC stubs for Parley's API, and for gRPC's health and reflection services."""
import shutil
import subprocess
import sys
import tempfile
from importlib import import_module
from pathlib import Path

API = Path(__file__).resolve().parents[2] / "proto"
# gRPC's own .proto files are compiled as top-level modules. With their usual paths, they would form a Python package
# `grpc`, which would clash with the gRPC library's package of that name.
GRPC = Path("/usr/share/grpc-proto/grpc")

with tempfile.TemporaryDirectory() as _folder:
    subprocess.run(
        [
            "protoc",
            f"-I{API}",
            f"-I{GRPC / 'health' / 'v1'}",
            f"-I{GRPC / 'reflection' / 'v1alpha'}",
            f"--plugin=protoc-gen-grpc={shutil.which('grpc_python_plugin')}",
            f"--grpc_out={_folder}",
            f"--python_out={_folder}",
            "parley/v1/api.proto",
            "parley/internal/v1/rpc_status.proto",
            "health.proto",
            "reflection.proto",
        ],
        check=True,
    )
    sys.path.insert(0, _folder)
    v1 = import_module("parley.v1.api_pb2")
    v1_grpc = import_module("parley.v1.api_pb2_grpc")
    rpc_status = import_module("parley.internal.v1.rpc_status_pb2")
    health = import_module("health_pb2")
    health_grpc = import_module("health_pb2_grpc")
    reflection = import_module("reflection_pb2")
    reflection_grpc = import_module("reflection_pb2_grpc")
    sys.path.remove(_folder)
