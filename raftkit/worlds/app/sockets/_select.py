"""``select``, ``poll``, ``epoll`` and the selectors, for an app's sockets."""

import errno
import selectors
from collections.abc import Iterable
from select import POLLERR, POLLHUP, POLLIN, POLLOUT
from selectors import EVENT_READ, EVENT_WRITE, SelectorKey
from typing import Any, Self

from raftkit.worlds.app import _mistakes
from raftkit.worlds.app.packages.seams import running_app
from raftkit.worlds.app.sockets._connection import Endpoint, os_error
from raftkit.worlds.app.sockets._host import FIRST_DESCRIPTOR

_FIRST_EPOLL_MODE = 1 << 28
_BaseSelector: Any = vars(selectors)["_BaseSelectorImpl"]


class SocketSelector(_BaseSelector):  # type: ignore[misc]
    """Stands for each kind of selector. Like epoll, it ignores a socket that was closed."""

    def __init__(self) -> None:
        super().__init__()
        server = running_app()
        assert server is not None
        self.host = server.sockets
        self._changes = Endpoint()  # another thread may register a socket during a wait

    def register(self, fileobj: Any, events: int, data: Any = None) -> SelectorKey:
        """Watch a socket, or the standard input, at which nobody ever types."""
        key: SelectorKey = super().register(fileobj, events, data)
        if 0 < key.fd < FIRST_DESCRIPTOR:
            self.host.server.refuse(_mistakes.unsupported("select() on a file or a pipe"))
        if key.fd and key.fd not in self.host.endpoints:
            super().unregister(fileobj)
            raise os_error(errno.EBADF)
        if key.fd:
            self.host.endpoints[key.fd].watchers.append(self.on_change)
        self._changes.notify()
        return key

    def unregister(self, fileobj: Any) -> SelectorKey:
        """Stop watching a socket."""
        key: SelectorKey = super().unregister(fileobj)
        if (endpoint := self.host.endpoints.get(key.fd)) is not None:
            endpoint.watchers.remove(self.on_change)
        return key

    def close(self) -> None:
        """Stop watching all."""
        for descriptor in list(self._fd_to_key):
            self.unregister(descriptor)

    def on_change(self) -> None:
        """One of its sockets may have become ready."""
        self._changes.notify()

    def ready(self) -> list[tuple[SelectorKey, int]]:
        """Return the sockets that are ready now."""
        found = []
        for descriptor, key in self._fd_to_key.items():
            if (end := self.host.endpoints.get(descriptor)) is not None:
                events = EVENT_READ if key.events & EVENT_READ and end.is_readable() else 0
                events |= EVENT_WRITE if key.events & EVENT_WRITE and end.is_writable() else 0
                if events:
                    found.append((key, events))
        return found

    def select(self, timeout: float | None = None) -> list[tuple[SelectorKey, int]]:
        """Wait until one is ready."""
        self.host.wait("one of its sockets", self._changes, self.ready, timeout)
        return self.ready()


class SocketPoll:
    """``select.poll`` or ``select.epoll``. Their flags have the same values, but their timeouts another unit."""

    def __init__(self, unit_seconds: float, *_: int, **__: int) -> None:
        self._selector, self._unit_seconds = SocketSelector(), unit_seconds

    def register(self, fd: Any, eventmask: int = POLLIN | POLLOUT) -> None:
        """Watch a socket, or change what is asked of it."""
        if eventmask >= _FIRST_EPOLL_MODE:
            self._selector.host.server.refuse(_mistakes.unsupported("EPOLLET or EPOLLONESHOT"))
        self.unregister(fd)
        if events := EVENT_READ * bool(eventmask & POLLIN) | EVENT_WRITE * bool(eventmask & POLLOUT):
            self._selector.register(_descriptor_of(fd), events)

    modify = register

    def unregister(self, fd: Any) -> None:
        """Stop watching a socket."""
        if _descriptor_of(fd) in self._selector.get_map():
            self._selector.unregister(_descriptor_of(fd))

    def poll(self, timeout: float | None = None, maxevents: int = -1) -> list[tuple[int, int]]:
        """Wait until a socket is ready, and return each such descriptor with its flags."""
        seconds, found = None if timeout is None or timeout < 0 else timeout * self._unit_seconds, []
        for key, events in self._selector.select(seconds):
            end = self._selector.host.endpoints[key.fd]
            flags = POLLIN * bool(events & EVENT_READ) | POLLOUT * bool(events & EVENT_WRITE)
            found.append((key.fd, flags | POLLERR * bool(end.error) | POLLHUP * end.is_over))
        return found if maxevents < 0 else found[:maxevents]

    def fileno(self) -> int:
        """End the run: one cannot be watched by another."""
        self._selector.host.server.refuse(_mistakes.unsupported("fileno() of select.epoll"))

    def close(self, *_: object) -> None:
        """Stop watching all."""
        self._selector.close()

    def __enter__(self) -> Self:
        return self

    __exit__ = close


def select_sockets(
    readers: Iterable[Any], writers: Iterable[Any], _: Iterable[Any], timeout: float | None = None, /
) -> tuple[list[Any], list[Any], list[Any]]:
    """Do what ``select.select`` does. There is no urgent data, so the third list stays empty."""
    if timeout is not None and timeout < 0:
        raise ValueError("timeout must be non-negative")
    lists = {EVENT_READ: list(readers), EVENT_WRITE: list(writers)}
    wanted: dict[int, int] = {}
    for event, files in lists.items():
        for descriptor in map(_descriptor_of, files):
            wanted[descriptor] = wanted.get(descriptor, 0) | event
    with SocketSelector() as selector:
        for descriptor, events in wanted.items():
            selector.register(descriptor, events)
        ready = {key.fd: events for key, events in selector.select(timeout)}
    readable, writable = (
        [file for file in files if ready.get(_descriptor_of(file), 0) & event]
        for event, files in lists.items()
    )
    return readable, writable, []


def _descriptor_of(file: Any) -> int:
    return file if isinstance(file, int) else int(file.fileno())
