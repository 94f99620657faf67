"""Workers of pytest-xdist that are copies of the command's process, and so import nothing again.

pytest-xdist starts each worker as a new Python, which reads one line of code from its standard input. A copy does the
same. The copies are made before pytest starts threads. A worker that replaces a dead one is a new Python, as usual.
"""

import os
import sys
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from typing import Any

from execnet import gateway_io
from execnet.gateway_base import Popen2IO, get_execmodel

from raftkit.runner.child.client import prestarted
from raftkit.support.processes.fork import Fork, can_fork


class _Worker(Popen2IO):
    """A copy and its pipes, as execnet needs them."""

    def __init__(self) -> None:
        their_input, our_output = os.pipe()
        our_input, their_output = os.pipe()
        self._fork = Fork(_serve, {0: their_input, 1: their_output})
        os.close(their_input)
        os.close(their_output)
        files = open(our_output, "wb"), open(our_input, "rb")  # noqa: SIM115 — execnet closes them
        super().__init__(*files, get_execmodel("thread"))

    def wait(self) -> int:
        return self._fork.wait()

    def kill(self) -> None:
        self._fork.kill()

    def end(self) -> None:
        self.kill()
        self.wait()


def _serve() -> None:
    sys.stdin, sys.stdout = open(0, closefd=False), open(1, "w", closefd=False)  # noqa: SIM115
    with prestarted(1):
        exec(gateway_io.popen_bootstrapline, {})


@contextmanager
def forked_workers(count: int) -> Iterator[None]:
    """Let pytest-xdist take copies of this process as its first workers. It has no hook for that."""
    start_python = gateway_io.create_io
    spare: list[_Worker] = []

    def take(*arguments: Any, **options: Any) -> Any:
        return spare.pop() if spare else start_python(*arguments, **options)

    with ExitStack() as stack:
        for _ in range(count if can_fork() else 0):
            spare.append(_Worker())
            stack.callback(spare[-1].end)
        stack.callback(setattr, gateway_io, "create_io", start_python)
        gateway_io.create_io = take
        yield
