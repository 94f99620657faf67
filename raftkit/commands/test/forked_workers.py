"""Lets pytest-xdist use forks of the command's process as its workers, so that they need not import anything again.

pytest-xdist starts workers through execnet. execnet starts a new Python, which reads its program from standard input. A
fork can do the same. The forks are made before pytest starts, because a process with threads cannot fork safely. So a
worker that replaces a dead one is a new Python, as usual.
"""

import mmap
import os
import signal
import subprocess
import sys
from ast import literal_eval
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from typing import Any

from execnet import gateway_io
from execnet.gateway_base import Popen2IO, get_execmodel

from raftkit.errors import MachineFault
from raftkit.runner.child.client import prestarted
from raftkit.support.machine_faults import fault_of
from raftkit.support.processes.fork import Fork, can_fork
from raftkit.worlds.sandbox import die_with_parent

_fault_text = mmap.mmap(-1, mmap.PAGESIZE)
"""Shared with the forks. Unlike a pipe, it needs no descriptor, which may be the very thing that a worker lacks."""


class _ForkedWorker(Popen2IO):
    """A fork and its pipes, with the methods that execnet expects of a process that it has started."""

    def __init__(self) -> None:
        their_input, our_output = os.pipe()
        our_input, their_output = os.pipe()
        self.fork = Fork(_run_worker, streams={0: their_input, 1: their_output})
        os.close(their_input)
        os.close(their_output)
        output_file = open(our_output, "wb")  # noqa: SIM115 — execnet closes it
        input_file = open(our_input, "rb")  # noqa: SIM115
        super().__init__(output_file, input_file, get_execmodel("thread"))

    def wait(self) -> int:
        return self.fork.wait()

    def kill(self) -> None:
        self.fork.kill()

    def kill_and_wait(self) -> None:
        self.kill()
        self.wait()


def worker_fault() -> MachineFault | None:
    """Return the fault of the machine that has ended a worker. pytest-xdist itself sees only a closed pipe."""
    text = _fault_text[:].rstrip(b"\0").decode(errors="replace")
    return MachineFault(text) if text else None


def _note_fault(text: str) -> None:
    _fault_text[:] = text.encode(errors="replace").ljust(mmap.PAGESIZE, b"\0")[: mmap.PAGESIZE]


def _run_worker() -> None:
    try:
        _serve_execnet()
    except Exception as error:
        fault = fault_of(error)
        if fault is None:
            raise
        _note_fault(str(fault))


def _serve_execnet() -> None:
    """In the fork, do what ``python -c`` does in a worker that execnet has started."""
    die_with_parent(signal.SIGCONT)  # even if it has been stopped, it then sees its closed input, and ends
    # The old objects belong to the command's terminal, and may have buffered some of its data.
    sys.stdin = open(0, closefd=False)  # noqa: SIM115
    sys.stdout = open(1, "w", closefd=False)  # noqa: SIM115
    # The worker's runner child is a fork too, so it must be made before execnet starts a thread.
    with prestarted(1), suppress(BrokenPipeError):
        # Without a line, or with a broken pipe, the command has been killed.
        if program := sys.stdin.readline():
            exec(literal_eval(program), {})


@contextmanager
def forked_workers(count: int) -> Iterator[None]:
    """Fork workers, and let execnet take them during the block. It has no hook for that, so we patch it."""
    unused_workers: list[_ForkedWorker] = []
    processes: list[Fork | subprocess.Popen[bytes]] = []

    def take_worker(spec: Any, execmodel: Any) -> Any:
        if fault := worker_fault():
            raise fault  # a new worker would meet the same limit
        if unused_workers:
            return unused_workers.pop()
        # -P: a file in the current folder, say queue.py, must not hide a module that the worker imports.
        # PYTHONSAFEPATH would do that too, but the implementation would inherit it.
        python, *arguments = gateway_io.popen_args(spec)
        new_python = gateway_io.Popen2IOMaster([python, "-P", *arguments], execmodel)
        processes.append(new_python.popen)
        return new_python

    def continue_workers(number: int, frame: object) -> None:
        """SIGCHLD also comes when a worker is stopped. pytest-xdist would wait for that worker forever."""
        for process in processes:
            # send_signal() would reap the process, while a thread of execnet may be waiting for it.
            if process.returncode is None:
                with suppress(ProcessLookupError):
                    os.kill(process.pid, signal.SIGCONT)

    with ExitStack() as stack:
        stack.callback(_note_fault, "")
        while can_fork() and len(unused_workers) < count:
            worker = _ForkedWorker()
            unused_workers.append(worker)
            processes.append(worker.fork)
            stack.callback(worker.kill_and_wait)
        stack.callback(signal.signal, signal.SIGCHLD, signal.signal(signal.SIGCHLD, continue_workers))
        stack.callback(setattr, gateway_io, "create_io", gateway_io.create_io)
        gateway_io.create_io = take_worker
        yield
