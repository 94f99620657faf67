"""Finds out what holds on this machine, by trying it in processes that are lost afterwards."""

import os
import socket
from collections.abc import Callable
from pathlib import Path

from raftkit.support.processes.fork import ChildProcess
from raftkit.worlds.sandbox import _lockdown
from raftkit.worlds.sandbox._chroot import ROOTS
from raftkit.worlds.sandbox._spawn_request import SpawnRequest
from raftkit.worlds.sandbox.isolation import Isolation, Level

_FILE = Path(__file__).with_name("_warm_up_raft.py")
_OUTSIDE = "/etc/passwd"
"""A file that every machine has, every user may read, and no implementation needs."""
_NEEDS = {Level.SEALED: "namespaces", Level.CHROOTED: "chroot", Level.FILTERED: "Landlock with seccomp"}


def probe_isolation(at_most: Level = Level.SEALED) -> Isolation:
    """The strongest level that holds, and why the stronger ones do not."""
    reasons: list[str] = []
    for level, need in _NEEDS.items():
        if list(Level).index(level) < list(Level).index(at_most):
            continue
        if level is Level.CHROOTED and ROOTS not in os.environ:
            continue
        trouble = _try(level)
        if not trouble:
            return Isolation(level, True, tuple(reasons))
        reasons.append(f"no {need} ({trouble})")
    return Isolation(Level.LIMITED, False, tuple(reasons))


def _try(level: Level) -> str:
    """What goes wrong with it; nothing when it holds."""
    # With `tools`, even none, a root has no copy of Python.
    order = SpawnRequest(
        path=str(_FILE),
        roots=[str(_FILE.parent)],
        cwd=os.getcwd(),
        hidden=[],
        memory_bytes=1 << 30,
        cpu_seconds=60,
        tools=[],
    )
    reading, writing = os.pipe()
    if (keeper := os.fork()) == 0:
        try:
            with _lockdown.prepared(order, level):
                if (prover := os.fork()) == 0:
                    _prove(order, level, writing)
                ChildProcess(prover).wait()
        except OSError as error:
            os.write(writing, (error.strerror or str(error)).encode())
        finally:
            os._exit(0)  # also after Ctrl-C
    ChildProcess(keeper).wait()
    os.close(writing)
    with open(reading, "rb") as pipe:
        answer = pipe.read(1000).decode("utf-8", "replace")
    return "" if answer == "holds" else answer or "the process that tested the isolation died"


def _prove(order: SpawnRequest, level: Level, writing: int) -> None:
    """Lock this process in, and try to get out."""
    try:
        _lockdown.lock_down(order, level)
        escapes = [name for name, escape in _ESCAPES.items() if _works(escape)]
        os.write(
            writing, f"the isolation does not work: {', '.join(escapes)}".encode() if escapes else b"holds"
        )
    except OSError as error:
        os.write(writing, (error.strerror or str(error)).encode())
    os._exit(0)


def _open_outside() -> None:
    with open(_OUTSIDE, "rb"):
        pass


def _open_socket() -> None:
    socket.socket().close()  # without a socket nothing can be reached, so no address needs to be tried


_ESCAPES = {"a file can be read": _open_outside, "a socket can be opened": _open_socket}


def _works(escape: Callable[[], None]) -> bool:
    try:
        escape()
    except OSError:
        return False
    return True
