"""A copy of this process in the place of a new Python, which would import everything again."""

import contextlib
import gc
import os
import signal
import sys
import threading
import traceback
from collections.abc import Callable, Collection, Mapping
from itertools import pairwise

THREAD_SECONDS = 0.1


def can_fork() -> bool:
    """Whether a copy is safe: it would have the locks of other threads, but not the threads that release them."""
    return threading.active_count() == 1


def wait_for_threads() -> None:
    """Those of the live line and of pytest-xdist are about to end. While one runs, this process cannot fork."""
    for thread in threading.enumerate():
        if thread is not threading.current_thread():
            thread.join(THREAD_SECONDS)


class ChildProcess:
    """A child of this process, by its process id. The methods are those of ``subprocess.Popen``."""

    def __init__(self, pid: int) -> None:
        self.pid = pid
        self.returncode: int | None = None

    def poll(self) -> int | None:
        """Return the exit code, negative for a signal; None while the child runs."""
        self._reap(os.WNOHANG)
        return self.returncode

    def wait(self) -> int:
        """Wait for the exit code."""
        self._reap(0)
        assert self.returncode is not None
        return self.returncode

    def send_signal(self, number: int) -> None:
        """Send a signal, unless the child has ended."""
        if self.poll() is None:
            os.kill(self.pid, number)

    def kill(self) -> None:
        """End the child at once."""
        self.send_signal(signal.SIGKILL)

    def _reap(self, options: int) -> None:
        if self.returncode is None:
            try:
                pid, status = os.waitpid(self.pid, options)
            except ChildProcessError:  # SIGCHLD is ignored, or another thread was first
                self.returncode = self.returncode or 0
            else:
                self.returncode = os.waitstatus_to_exitcode(status) if pid else None


class Fork(ChildProcess):
    """A copy of this process that calls a function, and ends with the function's result as its exit code.

    As after ``exec``, the copy has the default signal handlers, and only the descriptors that it is given. It never
    returns to the caller's code.

    Args:
        streams: Descriptors that replace standard input (0), output (1) or error (2).
        keep: Other descriptors that stay open.
    """

    def __init__(
        self, main: Callable[[], int | None], streams: Mapping[int, int], keep: Collection[int] = ()
    ) -> None:
        assert can_fork(), threading.enumerate()
        _flush()
        gc.freeze()  # else the copy's collector would touch every page, and close descriptors that it has reused
        mask = signal.pthread_sigmask(signal.SIG_BLOCK, signal.valid_signals())
        try:
            pid = os.fork()
            if pid == 0:
                _run(main, streams, keep, mask)
        finally:
            signal.pthread_sigmask(signal.SIG_SETMASK, mask)
        super().__init__(pid)


def _run(
    main: Callable[[], int | None], streams: Mapping[int, int], keep: Collection[int], mask: Collection[int]
) -> None:
    code = 1
    try:
        for number, descriptor in streams.items():
            os.dup2(descriptor, number)
        for below, above in pairwise([2, *sorted(keep), highest_descriptor() + 1]):
            os.closerange(below + 1, above)
        for number in signal.valid_signals():
            if callable(signal.getsignal(number)):
                signal.signal(
                    number, signal.default_int_handler if number == signal.SIGINT else signal.SIG_DFL
                )
        signal.pthread_sigmask(signal.SIG_SETMASK, mask)
        code = main() or 0
    except KeyboardInterrupt:
        pass
    except BaseException:
        traceback.print_exc()
    finally:
        try:
            _flush()
        finally:
            os._exit(code)


def highest_descriptor() -> int:
    """Return a number that no open descriptor exceeds.

    The limit on open files may be a billion, and many builds of Python close a range of descriptors one by one.
    """
    try:
        return max(map(int, os.listdir("/dev/fd")))
    except (OSError, ValueError):
        return os.sysconf("SC_OPEN_MAX")


def _flush() -> None:
    for stream in (sys.stdout, sys.stderr):
        with contextlib.suppress(OSError, ValueError):
            stream.flush()
