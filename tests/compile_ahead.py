"""Compiles the modules that only runner children import. ``make`` runs it before the tests.

A runner child writes no bytecode, so that nothing appears in a student's folder. Neither uv nor ``pip --no-compile``
has written any, so each child that tests an app would compile FastAPI or gRPC again, which takes seconds.
"""

import compileall
import importlib.util
import sys
from pathlib import Path

USED_BY_APPS = (
    *("aiohttp.web", "anyio._backends._asyncio", "fastapi", "flask", "uvicorn"),
    *("grpc.aio", "grpc._channel", "grpc._server"),
    *("google.protobuf.descriptor_pb2", "google.protobuf.json_format"),
    *("httpcore", "httpx", "requests"),
)

if __name__ == "__main__":
    sys.dont_write_bytecode = False
    compileall.compile_dir(Path(__file__).parents[1] / "raftkit", quiet=1)
    for module in USED_BY_APPS:
        if importlib.util.find_spec(module):  # a new release may lack a private module
            importlib.import_module(module)
