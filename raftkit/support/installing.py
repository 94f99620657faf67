"""Says how to add a package to the environment in which raftkit runs. An implementation can import only from there."""

import importlib.util
import shlex
import sys
from collections.abc import Iterable
from pathlib import Path

_DISTRIBUTIONS = {
    "dotenv": "python-dotenv",
    "google": "protobuf",
    "grpc": "grpcio",
    "grpc_health": "grpcio-health-checking",
    "grpc_reflection": "grpcio-reflection",
    "grpc_tools": "grpcio-tools",
    "jwt": "pyjwt",
}
"""By the name that is imported, the name to install, where a Raft's usual packages have two."""
USUAL_PACKAGES = {*_DISTRIBUTIONS, "aiohttp", "fastapi", "flask", "httpx", "requests", "starlette", "uvicorn"}


def install_command(modules: Iterable[str], *, options: str = "") -> str:
    """Return the command that installs the packages with these modules beside raftkit."""
    names = shlex.join(_DISTRIBUTIONS.get(module, module) for module in modules)
    python = shlex.quote(sys.executable)
    if Path(sys.prefix, "pipx_metadata.json").exists():
        start = "pipx runpip raftkit-lab install"
    elif importlib.util.find_spec("pip") is None:  # as after `uv tool install`
        start = f"uv pip install --python {python}"
    else:
        start = f"{python} -m pip install"
    return " ".join(filter(None, (start, options, names)))
