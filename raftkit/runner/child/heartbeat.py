"""Tells the parent that a test moves, and which part of the process's time and memory is raftkit's own."""

import os
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from queue import Empty, SimpleQueue

from raftkit.model import Limits
from raftkit.runner.child.address_space import bounded
from raftkit.runner.child.harness_use import HarnessUse
from raftkit.runner.child.watchdog import harness_limits
from raftkit.runner.instruments import progress
from raftkit.support.processes.frames import ChildPipe
from raftkit.support.processes.own_work import Activity, metered_by

BEAT_SECONDS = 0.5
"""How often the child looks whether its test moves."""

_Job = Callable[[], None]


class HeartbeatThread:
    """Beats while a test moves.

    It looks from a thread of its own. A signal handler would do without one, but it would run on top
    of the implementation's stack, and interrupt its system calls: a run must not feel real time.
    While C code holds the interpreter the thread cannot look either, and that is just what a missing
    beat means.
    """

    def __init__(self, link: ChildPipe) -> None:
        self._link = link
        self._parent = os.getppid()
        self._use: HarnessUse | None = None
        self._jobs: SimpleQueue[_Job] = SimpleQueue()
        self._errors: SimpleQueue[Exception | None] = SimpleQueue()
        threading.Thread(target=self._watch, name="pulse", daemon=True).start()

    @contextmanager
    def beating(self, limits: Limits, *, only_harness: bool) -> Iterator[None]:
        """Beat while the block runs and its test moves, and bound its address space.

        Args:
            only_harness: Whether the implementation has processes of its own, so that there is nothing to divide.
        """
        if only_harness:
            limits = harness_limits(limits)
        use = HarnessUse(limits.memory_bytes)
        with ExitStack() as stack:
            allow_growth = stack.enter_context(bounded(limits.memory_bytes))
            if not only_harness:
                stack.enter_context(metered_by(_Meter(self, use, limits, allow_growth)))
            self._use = use
            try:
                yield
            finally:
                self._use = None

    def beat_after(self, change: _Job, use: HarnessUse) -> None:
        """Let the thread make a change and send a beat, and wait for that.

        The caller may be inside a server, where the functions for files are the simulated ones. And it must wait,
        because Python's compiler holds the interpreter: the parent would hear of that work only after its end.
        """

        def job() -> None:
            change()
            self._link.send(use.heartbeat())

        self._jobs.put(job)
        error = self._errors.get()
        if error is not None:
            raise error

    def _watch(self) -> None:
        seen = 0
        while os.getppid() == self._parent:
            due = time.monotonic() + BEAT_SECONDS
            if (use := self._use) is not None:
                use.measure_memory(until=due)
            self._do_jobs(until=due)
            now = progress.progress()
            if (use := self._use) is not None and (now != seen or use.is_harness_busy()):
                beat = use.look()
                if self._use is use:  # else the answer may be on its way
                    self._link.send(beat)
            seen = now
        os._exit(1)  # the parent is gone

    def _do_jobs(self, until: float) -> None:
        while True:
            try:
                job = self._jobs.get(timeout=max(0.0, until - time.monotonic()))
            except Empty:
                return
            try:
                job()
            except Exception as error:
                self._errors.put(error)
            else:
                self._errors.put(None)


class _Meter:
    """Takes the marks of ``own_work.py`` during one test of an implementation that runs in this process."""

    def __init__(
        self, thread: HeartbeatThread, use: HarnessUse, limits: Limits, allow_growth: Callable[[int], None]
    ) -> None:
        self._thread = thread
        self._use = use
        self._limits = limits
        self._allow_growth = allow_growth
        self._owner = os.getpid(), threading.get_ident()

    def switch_to(self, activity: Activity) -> None:
        if activity is not self._use.activity:
            self._report(lambda: self._use.switch_to(activity))

    def drop_try(self) -> None:
        self._report(self._use.drop_try)

    def _report(self, change: _Job) -> None:
        if (os.getpid(), threading.get_ident()) != self._owner:
            return  # a fork has no heartbeat thread, and would wait for ever

        def change_and_bound() -> None:
            change()
            is_test = self._use.activity is Activity.TEST
            limits = self._limits if is_test else harness_limits(self._limits)
            self._allow_growth(limits.memory_bytes)

        self._thread.beat_after(change_and_bound, self._use)
