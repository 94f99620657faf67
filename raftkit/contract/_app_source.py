"""What the text of an app and of its adapter says. raftkit needs that before any of it may run."""

import re
from collections.abc import Iterator
from itertools import islice
from pathlib import Path

from raftkit.contract._raft_class import is_test, walk
from raftkit.course.go.text import read_text
from raftkit.course.import_statements import read_imports

APP_ADAPTER_FILE = "raftkit_adapter.py"
"""The name of a new adapter. It must not hide a project's ``raft.py``, or its package ``raft``."""
WATCHING_ADAPTER_FILE = "raftkit_watching.py"
"""An adapter of this name has its app watched instead of tested. It exists only during ``raftkit new``."""
MOST_APP_FILES = 2_000
TRANSPORTS = {
    "grpc": "gRPC",
    "xmlrpc.server": "XML-RPC",
    **dict.fromkeys(("flask", "fastapi", "starlette", "uvicorn", "aiohttp", "http.server"), "HTTP"),
}
"""What an app speaks that imports one of these."""
_OPENS_PORT_IN_ASYNCIO = re.compile(r"(?<!\bself)\.(?:start_server|create_server|create_datagram_endpoint)\(")
OPENS_PORT = re.compile(
    r"\.(?:listen|recvfrom|start_server|create_server|create_datagram_endpoint)\(|\.bind\(\(|(?:TCP|UDP)Server\b"
)
_SOCKET_MODULES = frozenset(
    {"socket", "socketserver", "asyncore", "zmq", "trio", "anyio", "gevent", "eventlet", "twisted", "tornado"}
)
"""Without one of these, a call such as ``mailbox.listen()`` is a method of the project's own."""
_CLUSTER_SIZE = re.compile(r"^[ \t]+cluster_size(?: *: *int)? *= *(\d{1,3})\b", re.MULTILINE)
_SAVES = re.compile(r"^[ \t]+saves(?: *:[^=\n]+)? *= *(True|False)\b", re.MULTILINE)


def is_app_adapter(file: Path) -> bool:
    """Whether a file imports ``AppAdapter``."""
    text = read_text(file) if file.suffix == ".py" else ""
    imports = (
        read_imports(text) if "app_adapter" in text else []
    )  # every run asks, and few files are adapters
    return any(each.parts[:3] == ["raftkit", "contract", "app_adapter"] for each in imports)


def declared_cluster_size(adapter: Path) -> int | None:
    """Return the number in an adapter's line ``cluster_size = 5``."""
    line = _CLUSTER_SIZE.search(read_text(adapter))
    return None if line is None else int(line[1])


def declared_saving(adapter: Path) -> bool | None:
    """Return the value in an adapter's line ``saves = True``."""
    line = _SAVES.search(read_text(adapter))
    return None if line is None else line[1] == "True"


def app_files(project: Path, suffixes: tuple[str, ...] = (".py",)) -> Iterator[Path]:
    """Yield a project's files, without its tests. Only a running adapter can tell which of them the app uses."""
    files = (folder / name for folder, names in walk(project) for name in names if name.endswith(suffixes))
    return islice((file for file in files if not is_test(file)), MOST_APP_FILES)


def imported_names(text: str) -> set[str]:
    """Return the modules that a text imports, and their packages: ``http.server`` and ``http``."""
    names = {each.module for each in read_imports(text)}
    return names | {name.partition(".")[0] for name in names}


def transports_of(project: Path) -> list[str]:
    """Return what a project serves: by its imports, or else by a call that opens a port."""
    return transports_in([*map(read_text, app_files(project))])


def transports_in(texts: list[str]) -> list[str]:
    """Return the names of the transports that these source files use, such as ``gRPC``."""
    imported = {name for text in texts for name in imported_names(text)}
    found = list(dict.fromkeys(transport for name, transport in TRANSPORTS.items() if name in imported))
    if found:
        return found
    if imported & _SOCKET_MODULES:
        opens_port = any(map(OPENS_PORT.search, texts))
    else:
        # Many programs use asyncio for its tasks alone.
        opens_port = "asyncio" in imported and any(map(_OPENS_PORT_IN_ASYNCIO.search, texts))
    return ["sockets"] if opens_port else []
