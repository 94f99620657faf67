"""The keeper: forked from the zygote, it starts a world's process, waits for its end, and reports both.

It stays outside the sandbox of the world's process, and closes its copies of that process's descriptors.
"""

import contextlib
import faulthandler
import os
import signal
import traceback
from collections.abc import Callable
from typing import NoReturn

from raftkit.support.processes.fork import highest_descriptor
from raftkit.support.processes.frames import ChildPipe, encode
from raftkit.worlds.sandbox import _linux
from raftkit.worlds.sandbox._lockdown import lock_down, prepared
from raftkit.worlds.sandbox._messages import DUMP_SIGNAL, Broken, ToChild
from raftkit.worlds.sandbox._spawn_request import (
    Exited,
    FromKeeper,
    ProcessSpawned,
    SpawnFailed,
    SpawnRequest,
)
from raftkit.worlds.sandbox.isolation import Level

REQUESTS, ANSWERS, FAULTS = 3, 4, 5
"""Descriptors of the world's process; it has these and the usual three."""
LIFELINE = 6
"""A pipe from the keeper, which the world's process has only until it is locked in."""
Serve = Callable[[SpawnRequest, ChildPipe], None]
"""What a Python process does once it is isolated."""


def supervise(order: SpawnRequest, level: Level, descriptors: list[int], serve: Serve | None) -> NoReturn:
    """Start the world's process, and report its start and its end. A program in another language needs no ``serve``."""
    requests, answers, teller, faults, output = descriptors
    try:
        signal.signal(signal.SIGCHLD, signal.SIG_DFL)
        _linux.die_with_parent(signal.SIGKILL)
        _linux.adopt_orphans()
        with prepared(order, level):
            lifeline, _ = os.pipe()  # the other end stays open until the keeper ends
            os.set_blocking(lifeline, False)
            pid = os.fork()
            if pid == 0 and order.tools is not None:
                stdout = output if order.command and order.command.joins_output else answers
                streams = {0: requests, 1: stdout, 2: output, LIFELINE: lifeline}
                _become_program(order, level, streams if order.command is None else streams | {3: faults})
            if pid == 0:
                pipes = {REQUESTS: requests, ANSWERS: answers, FAULTS: faults, LIFELINE: lifeline}
                _become_world(order, level, pipes | {1: output, 2: output}, serve)
            for descriptor in (requests, answers, faults, output, lifeline):
                os.close(descriptor)
            _tell(teller, ProcessSpawned(pid))
            _, status, usage = os.wait4(pid, 0)
            _end_orphans()
        _tell(teller, Exited(status, usage.ru_utime + usage.ru_stime))
    except BaseException as error:
        _tell(teller, SpawnFailed(f"{type(error).__name__}: {error}"))
    os._exit(0)


def _tell(teller: int, word: FromKeeper) -> None:
    with contextlib.suppress(OSError):
        os.write(teller, encode(word))


def _end_orphans() -> None:
    """End what the world's process has left behind; in a namespace of its own the kernel has done so."""
    while True:
        try:
            with open(f"/proc/self/task/{os.getpid()}/children") as file:
                orphans = [int(word) for word in file.read().split()]
        except OSError:
            return
        if not orphans:
            return
        for orphan in orphans:
            with contextlib.suppress(ProcessLookupError):
                os.kill(orphan, signal.SIGKILL)
        with contextlib.suppress(ChildProcessError):
            os.wait()


def _become_world(
    order: SpawnRequest, level: Level, descriptors: dict[int, int], serve: Serve | None
) -> NoReturn:
    """Become the process of a Python world."""
    try:
        assert serve is not None
        _hold(descriptors)
        link = ChildPipe(REQUESTS, ANSWERS, ToChild)
        try:
            faulthandler.enable(file=FAULTS, all_threads=True)
            faulthandler.register(DUMP_SIGNAL, file=FAULTS, all_threads=True)
            lock_down(order, level)
            _die_with_keeper()
        except Exception:
            link.send(Broken(traceback.format_exc(), ours=True))
        else:
            serve(order, link)
    finally:
        os._exit(0)


def _become_program(order: SpawnRequest, level: Level, descriptors: dict[int, int]) -> NoReturn:
    """Become a program in another language, locked in like a world."""
    try:
        _hold(descriptors)
        lock_down(order, level)
        _die_with_keeper()
        if (command := order.command) is not None:
            os.chdir(order.cwd)
            os.execve(order.path, [order.path, *command.arguments], os.environ | command.environment)
        os.execv(order.path, [order.path])
    except Exception as error:
        os.write(2, f"{order.path} cannot be run here: {error}\n".encode())
    finally:
        os._exit(127)


def _die_with_keeper() -> None:
    """This comes after the lock-down, because the kernel forgets the request when the user changes.

    No signal is sent for a keeper that has died already. In a namespace, only its closed pipe tells of that.
    """
    _linux.die_with_parent(signal.SIGKILL)
    with contextlib.suppress(BlockingIOError):
        os.read(LIFELINE, 1)
        os._exit(0)
    os.close(LIFELINE)


def _hold(wanted: dict[int, int]) -> None:
    """Put descriptors where they belong, and close all others."""
    high = max(*wanted, *wanted.values()) + 1
    for offset, descriptor in enumerate(wanted.values()):
        os.dup2(descriptor, high + offset)
    for offset, target in enumerate(wanted):
        os.dup2(high + offset, target)
    for unused in set(range(3, max(wanted))) - wanted.keys():
        os.closerange(unused, unused + 1)
    os.closerange(max(wanted) + 1, highest_descriptor() + 1)
