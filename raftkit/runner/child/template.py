"""The template: a process that has imported the harness and has run nothing. On Linux, it forks runner children.

A new Python spends about half a second on its imports, and a fork a few milliseconds. A command cannot fork itself
once it has threads, so it asks the template.

The template forks twice, and its own parent adopts the orphan. So the parent can measure, kill and reap that child like
one that it has started itself, and no child depends on the template: it can be replaced at any time.
"""

import atexit
import os
import signal
import socket
import subprocess
import sys
import threading
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from functools import partial
from pathlib import Path

from raftkit.course.names import OWN_NAMING, choose_naming
from raftkit.support.processes.fork import ChildProcess, Fork

ANSWER_SECONDS = 60.0
"""How long the template may take to import everything: far above what the slowest machine needs."""
_MOST_DESCRIPTORS = 16
_LONGEST_ANSWER = 32
_NOT_ADOPTED = b"0"


def child_environment(hash_seed: str = "0") -> dict[str, str]:
    """Return the user's environment with a fixed hash seed, and without what depends on the number of jobs."""
    kept = {name: value for name, value in os.environ.items() if not name.startswith("PYTEST_")}
    # pytest imports GNU readline, which sets these for the workers of pytest-xdist. A child has no terminal anyway.
    kept.pop("COLUMNS", None)
    kept.pop("LINES", None)
    return {**kept, "PYTHONHASHSEED": hash_seed}


def become_child(descriptors: Sequence[int]) -> None:
    """In a fork: undo what the command has set in its process, and serve as a runner child."""
    from raftkit.runner.child import main

    os.setsid()
    for name in os.environ.keys() - child_environment().keys():
        del os.environ[name]
    sys.stdout = open(1, "w", closefd=False)  # noqa: SIM115
    sys.stderr = open(2, "w", buffering=1, errors="backslashreplace", closefd=False)  # noqa: SIM115
    sys.argv = [main.__file__, *map(str, descriptors)]
    choose_naming(OWN_NAMING)
    main.main()


# --- the parent's side ---


class _Template:
    """A running template, and the socket to it.

    Args:
        as_copy: Whether it is a fork of this process. Otherwise it is a new Python, which knows nothing of ours.
    """

    def __init__(self, *, as_copy: bool) -> None:
        self.environment = child_environment()
        self._is_ready = False
        self._link, theirs = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        self._link.settimeout(ANSWER_SECONDS)
        self._process: Fork | subprocess.Popen[bytes]
        with theirs, open(os.devnull, "r+b") as nothing:
            if as_copy:
                streams = dict.fromkeys((0, 1, 2), nothing.fileno())
                self._process = Fork(partial(_serve, theirs.fileno()), streams, keep=[theirs.fileno()])
            else:
                self._process = _start_python(theirs.fileno())

    def fork(self, folder: int, output: int, descriptors: Sequence[int]) -> ChildProcess:
        """Return a new runner child.

        Raises:
            OSError: The template has died, or cannot fork.
        """
        from raftkit.worlds.sandbox import adopting_orphans  # a command that starts no child needs no world

        self._process.send_signal(signal.SIGCONT)  # a stopped template would not answer
        if not self._is_ready:
            self._link.recv(_LONGEST_ANSWER)
            self._is_ready = True
        # Only for this moment: we would also inherit, and never reap, what a killed implementation leaves behind.
        with adopting_orphans():
            socket.send_fds(self._link, [b"fork"], [folder, output, *descriptors])
            answer = self._link.recv(_LONGEST_ANSWER)
        if answer in (b"", _NOT_ADOPTED):
            raise ChildProcessError("the template has not started a child")
        return ChildProcess(int(answer))

    def close(self) -> None:
        """End the template. Only then does its CPU time reach the command's total."""
        self._link.close()
        self._process.kill()
        self._process.wait()

    def forget(self) -> None:
        """In a fork: leave the template to the parent."""
        self._link.close()
        self._process.returncode = 0  # else Python warns of a child that was never waited for


def _start_python(link: int) -> subprocess.Popen[bytes]:
    """Start a template that is a new Python."""
    from concurrent.futures import ThreadPoolExecutor  # slow to import

    def start() -> subprocess.Popen[bytes]:
        # -P: a file in the current folder, say queue.py, must not hide a module that we import.
        return subprocess.Popen(
            [sys.executable, "-P", "-m", __name__, str(link)],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            pass_fds=[link],
            env=child_environment(),
            start_new_session=True,
        )

    # For Linux, a parent is a thread. The template's parent thread adopts all children, and they are killed when it
    # ends. So the template is started by a thread that ends at once, and hands it over to the main thread.
    with ThreadPoolExecutor(1) as short_lived:
        return short_lived.submit(start).result()


_template: _Template | None = None
_lock = threading.Lock()


@contextmanager
def copy_as_template() -> Iterator[None]:
    """During the block, let a fork of this process be the template. Ask ``can_copy`` first, and import the harness."""
    global _template
    if sys.platform != "linux" or _template is not None:
        yield
        return
    _template = _Template(as_copy=True)
    try:
        yield
    finally:
        close_template()


def fork_from_template(descriptors: Sequence[int], output: int, cwd: Path | None) -> ChildProcess | None:
    """Return a new runner child with the usual hash seed; None if the caller must start a new Python instead."""
    if sys.platform != "linux" or _has_relative_module_path():
        return None
    with _lock:
        try:
            folder = os.open(cwd or ".", os.O_RDONLY | os.O_DIRECTORY)
        except OSError:
            return None
        try:
            return _current_template().fork(folder, output, descriptors)
        except OSError:
            _close()
            return None
        except BaseException:
            _close()  # else the next request would get the answer to this one
            raise
        finally:
            os.close(folder)


def _current_template() -> _Template:
    global _template
    if _template is not None and _template.environment != child_environment():
        _close()  # Python and many modules read variables only when they start
    if _template is None:
        _template = _Template(as_copy=False)
    return _template


def _has_relative_module_path() -> bool:
    """Python resolves such an entry of PYTHONPATH when it starts, and a child may start in another folder."""
    path = os.environ.get("PYTHONPATH")
    return bool(path) and not all(map(os.path.isabs, str(path).split(os.pathsep)))


@atexit.register
def close_template() -> None:
    """End the template, if there is one. Its children go on."""
    with _lock:
        _close()


def _close() -> None:
    global _template
    template, _template = _template, None
    if template is not None:
        template.close()


def _forget_template() -> None:
    global _template, _lock
    if _template is not None:
        _template.forget()
    _template = None
    _lock = threading.Lock()  # a thread of the parent may hold the old one


if hasattr(os, "fork"):
    os.register_at_fork(after_in_child=_forget_template)


# --- the template's side ---


def _serve(link_descriptor: int) -> None:
    """Fork a child for each request, until the parent closes the socket."""
    from raftkit.runner.child.main import load_harness
    from raftkit.worlds.sandbox import die_with_parent

    die_with_parent(signal.SIGCONT)  # even if it has been stopped, it then sees the closed socket, and ends
    if os.getsid(0) != os.getpid():
        os.setsid()  # Ctrl-C is for the parent to handle
    load_harness()
    link = socket.socket(fileno=link_descriptor)
    link.send(b"ready")
    parent = os.getppid()
    while True:
        request, descriptors, _, _ = socket.recv_fds(link, _LONGEST_ANSWER, _MOST_DESCRIPTORS)
        if not request:
            return
        start_child = partial(_fork_orphan, parent, link_descriptor, *descriptors)
        if Fork(start_child, {}, keep=[link_descriptor, *descriptors]).wait() != 0:
            return  # the parent sees the closed socket
        for descriptor in descriptors:
            os.close(descriptor)


def _fork_orphan(parent: int, link: int, folder: int, output: int, *descriptors: int) -> None:
    """Fork the child. This process ends right afterwards, so that ``parent`` adopts it."""
    middle = os.getpid()

    def serve_once_adopted() -> None:
        # A child asks to be killed when its parent ends, so it must wait for the right parent.
        while os.getppid() == middle:
            time.sleep(0.0005)
        if os.getppid() != parent:
            os.write(link, _NOT_ADOPTED)
            return
        os.write(link, str(os.getpid()).encode())
        os.close(link)
        become_child(descriptors)

    os.fchdir(folder)
    Fork(serve_once_adopted, {1: output, 2: output}, keep=[link, *descriptors])


if __name__ == "__main__":
    _serve(int(sys.argv[1]))
