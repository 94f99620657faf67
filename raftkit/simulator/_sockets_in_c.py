"""Makes grpcio and pyzmq announce their sockets, which they open in C, where Python's audit hooks see nothing.

Each has a few Python classes through which all of its connections begin. Their constructors raise an audit event, so
the guard decides as it does for ``socket``. Outside a simulated server, the packages work as usual.
"""

import sys
from collections.abc import Sequence
from functools import wraps
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from types import ModuleType
from typing import Any

SOCKET_IN_C = "raftkit.socket_in_c"
"""The audit event. Its argument is the name by which users know the class."""

_CLASSES = {
    "grpc._channel": ("Channel", "grpc.Channel"),
    "grpc._server": ("_Server", "grpc.server"),
    "grpc.aio._channel": ("Channel", "grpc.aio.Channel"),
    "grpc.aio._server": ("Server", "grpc.aio.server"),
    "zmq.sugar.socket": ("Socket", "zmq.Socket"),
}
"""By module: the class, and its name in reports."""


def announce_sockets_in_c() -> None:
    """Change the classes that are loaded now, and the others when they are imported."""
    for name in _CLASSES:
        if (module := sys.modules.get(name)) is not None:
            _announce(module)
    sys.meta_path.insert(0, _Finder())


class _Finder:
    def find_spec(
        self, name: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        spec = PathFinder.find_spec(name, path) if name in _CLASSES else None
        if spec is not None and isinstance(spec.loader, SourceFileLoader):
            spec.loader = _Loader(name, spec.loader.path)
        return spec


class _Loader(SourceFileLoader):
    def exec_module(self, module: ModuleType) -> None:
        super().exec_module(module)
        _announce(module)


def _announce(module: ModuleType) -> None:
    name, title = _CLASSES.get(module.__name__, ("", ""))
    if (cls := vars(module).get(name)) is None:
        return  # a stand-in that has only the package's name
    construct = cls.__init__

    @wraps(construct)
    def announce_and_construct(self: Any, *arguments: Any, **options: Any) -> None:
        sys.audit(SOCKET_IN_C, title)
        construct(self, *arguments, **options)

    cls.__init__ = announce_and_construct
