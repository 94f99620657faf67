"""Connects the real packages of gRPC and HTTP to the simulated network, each where it would open a socket.

All servers share one copy of a package. Its file here is imported when an app has imported the package, and replaces
a few of its functions (see ``seams``). To add a package, write such a file, and add a row to ``PACKAGES``, its name to
``NETWORK_PACKAGES`` in the simulator, and a pair of programs to the tests of conformance.

As on a real network, a new gRPC channel to a server that is down or cut off does not become ready, closing a channel
cancels its open calls, and an HTTP reply leaves as soon as it is written. ``docs/reference/apps.md`` has the main
differences, and these are the minor ones:

- When a partition ends, an attempt to connect that has begun still fails, unless it is a gRPC call with
  ``wait_for_ready``. TCP would try again.
- Servers start one after the other, so a channel to one that has yet to start counts as ready.
- The request of a cancelled call may still arrive, and its handler is not told. ``grpc.aio`` would cancel the handler.
- If the app drops a future or a server of gRPC, that goes on, with a warning. grpcio would cancel or stop it.
- With Flask's reloader, the program runs once, with a warning, and not in two processes.
- Flask's ``app.run()`` loads neither ``.env`` nor ``.flaskenv``, as if python-dotenv were not installed.
- After gRPC's ``server.stop``, running handlers still reply. Their calls would fail after the grace period.
- The caller gets a reply whole, and not its headers first. With ``http.server`` and no ``Content-Length``, that is when
  the handler returns.
- The caller seems to be ``127.0.0.1:40000``, and headers such as ``User-Agent``, ``Accept`` and ``Date`` are left
  out.
"""

import importlib
import importlib.metadata
import importlib.util
import sys
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from packaging.version import Version

from raftkit.contract import app_files, imported_names
from raftkit.course.go.text import read_text
from raftkit.errors import ContractError
from raftkit.worlds.app import _mistakes
from raftkit.worlds.app._machine import AppMachine
from raftkit.worlds.python._tracebacks import causes


class NetworkPackage(NamedTuple):
    """A package's files here, the name by which it is installed, and its oldest version that raftkit is tested with."""

    files: tuple[str, ...]
    distribution: str = ""
    oldest: str = ""


PACKAGES = {
    "grpc": NetworkPackage(("_grpc_client", "_grpc_server", "_grpc_aio"), "grpcio", "1.62"),
    "http.client": NetworkPackage(("_http_client",)),
    "socketserver": NetworkPackage(("_http_server",)),
    "xmlrpc.server": NetworkPackage(("_xmlrpc_server",)),
    "requests": NetworkPackage(("_requests",), "requests", "2.31"),
    "httpx": NetworkPackage(("_httpx",), "httpx", "0.27"),
    "aiohttp": NetworkPackage(("_aiohttp",), "aiohttp", "3.9"),
    "flask": NetworkPackage(("_flask",), "flask", "3.0"),
    "uvicorn": NetworkPackage(("_uvicorn",), "uvicorn", "0.29"),
    "starlette": NetworkPackage(("_starlette",), "starlette", "0.36"),
}
"""By the module that an app imports."""
_ERRORS_OF_CALLS = frozenset({
    "grpc.RpcError", "requests.RequestException", "httpx.HTTPError", "aiohttp.ClientError", "urllib.URLError",
    "http.HTTPException", "builtins.ConnectionError", "builtins.TimeoutError", "asyncio.IncompleteReadError",
    "xmlrpc.Error",
})  # fmt: skip
_unconnected = dict(PACKAGES)


def connect_imported(server: AppMachine) -> None:
    """Connect the packages that have been imported since the last call."""
    for name in [name for name in _unconnected if name in sys.modules and name not in server.space.modules]:
        try:
            _connect(name)
        except ContractError as mistake:
            server.refuse(mistake)


def import_packages_of(project: Path) -> None:
    """Import the known packages that a project names, and nothing of its own. Forks then need not import them."""
    named = {name for file in app_files(project) for name in imported_names(read_text(file))}
    named |= {"uvicorn"} if "fastapi" in named else set()
    for name in sorted(named & {*PACKAGES, "fastapi", "http.server", "google.protobuf"}):
        with suppress(Exception):  # the app's own import will say what is wrong
            if _is_in_project(name.partition(".")[0], project):
                continue  # it is the app's own code, which may run only in the sandbox
            importlib.import_module(name)
            for each in [each for each in _unconnected if each in sys.modules]:
                _connect(each)


def _is_in_project(package: str, project: Path) -> bool:
    """Whether Python's path leads to a module of the project. An environment inside the project does not count."""
    spec = importlib.util.find_spec(package)
    places = [spec.origin, *(spec.submodule_search_locations or ())] if spec else []
    paths = [Path(place).resolve() for place in places if place]
    return any(
        path.is_relative_to(project) and not path.is_relative_to(Path(sys.prefix).resolve()) for path in paths
    )


def is_failed_call(error: BaseException) -> bool:
    """Whether an exception says that a call has failed, which any Raft must expect."""
    if isinstance(error, BaseExceptionGroup):
        return all(map(is_failed_call, error.exceptions))
    bases = (base for each in causes(error) for base in type(each).__mro__)
    return any(f"{base.__module__.partition('.')[0]}.{base.__name__}" in _ERRORS_OF_CALLS for base in bases)


def _connect(name: str) -> None:
    files, distribution, oldest = _unconnected[name]
    version = ""
    try:
        version = distribution and importlib.metadata.version(distribution)
        if version and Version(version) < Version(oldest):
            raise _mistakes.unfit_package(distribution, version, oldest, "")
        for file in files:
            importlib.import_module(f"{__name__}.{file}")
    except (ImportError, AttributeError) as error:
        raise _mistakes.unfit_package(distribution or name, version, oldest, str(error)) from None
    del _unconnected[name]
