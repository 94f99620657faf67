"""A channel between the controller and each worker, for the news that cannot wait for the end of a test.

A worker sends the list of its items, and the verdict of a failure that it is about to explain. The controller sends
*signals*, which are plain strings. A signal goes to all workers, even to one that starts later, and is never revoked.
"""

import contextlib
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

import pytest

CANCEL = "cancel"
"""End all tests at once."""
START_WAITING_RUNS = "start the waiting runs"
"""All runs that do not wait have passed."""
SKIP_WAITING_RUNS = "skip the waiting runs"
"""Some test has not passed."""
VERSION = "version "
"""The start of a signal whose rest is the encoded ``SessionVersion``. It answers the first list of items."""


def total_limit_signal(account: str) -> str:
    """Return the signal that a sum of virtual times, named by ``account_of``, has reached the total limit."""
    return f"total limit of {account}"


@dataclass(frozen=True)
class WorkerEnd:
    """A worker's end of the channel.

    Attributes:
        send: Sends an encoded message to the controller.
        signals: All signals that have come. Another thread may add to them at any time.
    """

    send: Callable[[str], None]
    signals: set[str]


def open_worker_end(execnet_channel: Any, earlier_signals: list[str]) -> WorkerEnd:
    """In a worker of pytest-xdist, begin to listen. The arguments are the result of ``connect_remote_worker``."""
    signals = set(earlier_signals)
    execnet_channel.setcallback(signals.add)
    return WorkerEnd(execnet_channel.send, signals)


class ControllerEnd:
    """The controller's end of all channels."""

    def __init__(self, config: pytest.Config, on_message: Callable[[str], None]) -> None:
        """``on_message`` gets each encoded message, always in the main thread."""
        self._config = config
        self._on_message = on_message
        self._signals: set[str] = set()
        self._execnet_channels: list[Any] = []

    def connect_local_worker(self) -> WorkerEnd:
        """Return the other end, for the case that the controller runs the tests itself."""
        return WorkerEnd(self._on_message, self._signals)

    def connect_remote_worker(self, node: Any) -> tuple[Any, list[str]]:
        """Return a new execnet channel and the signals so far, which pytest-xdist can send to a new worker."""
        # execnet delivers messages in a thread of its own, but results are stored and printed in the main thread. That
        # thread waits on pytest-xdist's queue of events, and handles the event NAME by calling the method worker_NAME
        # of the "dsession" plugin. pytest-xdist has no hook for further events, so we add such a method. Because the
        # worker's reports use the same queue, messages and reports keep their order.
        distributed_session: Any = self._config.pluginmanager.get_plugin("dsession")
        distributed_session.worker_raftkit_message = self._on_message
        execnet_channel = node.gateway.newchannel()
        execnet_channel.setcallback(lambda text: node.notify_inproc("raftkit_message", text=text))
        self._execnet_channels.append(execnet_channel)
        return execnet_channel, list(self._signals)

    def signal(self, signal: str) -> None:
        """Send a signal to all workers."""
        if signal in self._signals:
            return
        self._signals.add(signal)
        for execnet_channel in self._execnet_channels:
            with contextlib.suppress(OSError):  # that worker has ended
                execnet_channel.send(signal)
