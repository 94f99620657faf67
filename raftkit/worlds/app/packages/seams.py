"""Replaces names in a shared package, for the threads of an app only. For other code, it stays as it is."""

from collections.abc import Callable
from functools import wraps
from types import ModuleType
from typing import TYPE_CHECKING, Any, TypeVar

from raftkit.simulator import current_space

if TYPE_CHECKING:
    from raftkit.worlds.app._server import AppServer

_Replacement = TypeVar("_Replacement", bound=Callable[..., Any])


def running_app() -> "AppServer | None":
    """Return the server whose thread is running, if it is one of an app."""
    space = current_space()
    return None if space is None else space.app


def replaces(owner: Any, name: str) -> Callable[[_Replacement], _Replacement]:
    """Put a function in the place of another. It gets the running server, and then the other's arguments."""
    real = getattr(owner, name)

    def install(replacement: _Replacement) -> _Replacement:
        @wraps(real)
        def either(*args: Any, **options: Any) -> Any:
            server = running_app()
            return real(*args, **options) if server is None else replacement(server, *args, **options)

        setattr(owner, name, either)
        return replacement

    return install


def turn_off(owner: Any, name: str) -> None:
    """Let a function do nothing for an app."""
    replaces(owner, name)(lambda *_, **__: None)


def use_servers_module(user: ModuleType, name: str, **own: Any) -> None:
    """Let a package's module use the running server's ``time`` or ``asyncio``, with ``own`` names in front."""
    real = getattr(user, name)

    class ServersModule:
        def __getattr__(self, attribute: str) -> Any:
            if (server := running_app()) is None:
                return getattr(real, attribute)
            return own.get(attribute) or getattr(server.space.import_module(real.__name__), attribute)

    setattr(user, name, ServersModule())
