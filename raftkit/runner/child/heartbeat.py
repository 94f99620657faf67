"""Tells the parent that a test moves, and which part of the process's time and memory is raftkit's own.

While a test runs, the address space is bounded too, so that a huge allocation fails in the implementation.
"""

import builtins
import gc
import os
import resource
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from itertools import count
from queue import Empty, SimpleQueue
from types import FrameType

import msgspec

from raftkit.model import Limits
from raftkit.runner.child.messages import Heartbeat
from raftkit.runner.child.watchdog import harness_limits
from raftkit.runner.instruments import progress
from raftkit.runner.request import ADDRESS_FACTOR
from raftkit.support.processes.frames import ChildPipe
from raftkit.support.processes.own_work import Activity, metered_by
from raftkit.support.processes.stats import own_address_bytes, own_resident_bytes

BEAT_SECONDS = 0.5
"""How often the child looks whether its test moves."""

_Job = Callable[[], None]

# Which part of the runner child's processor time and memory is raftkit's own, and so counts against no implementation.
#
# An implementation in a process of its own is measured there, and all that the runner child uses is raftkit's. A Python
# implementation without ``--isolate`` shares the child with the harness. Then the time is divided by looking at which
# code runs, and the memory by adding up the objects that the harness holds. All that the process uses during a
# preparation or a side run is raftkit's, and so is all that a dropped try has used; see
# ``raftkit/support/processes/own_work.py``.

_WORLDS_IN_PROCESS = ("raftkit.worlds.python", "raftkit.worlds.app")
_HARNESS_MODULES = ("raftkit.cluster", "raftkit.oracles", "raftkit.runner", "raftkit.trace")
_PLAIN = frozenset({dict, list, tuple, set, frozenset, int, float, str, bytes})
_ALIGNMENT = 16
"""Python allocates in multiples of this many bytes."""
MEASURES = 4
"""How often the harness's objects are added up while the process grows by its limit. Adding them up is slow."""
OBJECTS_PER_SLICE = 5_000
"""Adding up can be interrupted after this many objects, so that it never delays a heartbeat."""
BUSY_SECONDS = 0.05
"""The processor time that shows that the process computes. The thread that measures needs far less."""


class HarnessUse:
    """Measures one test, from another thread than the one that runs it."""

    def __init__(self, memory_limit_bytes: int) -> None:
        self._step_bytes = memory_limit_bytes // MEASURES
        self._cpu_at_start = self._cpu_at_look = time.process_time()
        self._measured_at_bytes = own_resident_bytes()
        self._bytes_at_start = self._bytes_at_switch = self._measured_at_bytes
        self._excused_bytes = 0
        self.activity = Activity.TEST
        self._cpu_seconds = 0.0
        self._memory_bytes = 0
        self._sums: Iterator[int] | None = None

    def look(self) -> Heartbeat:
        """Return what the harness has used since the test began."""
        if self.activity is not Activity.TEST or not _runs_the_world(_main_frame()):
            self._cpu_seconds += time.process_time() - self._cpu_at_look
        self._cpu_at_look = time.process_time()
        return self.heartbeat()

    def heartbeat(self) -> Heartbeat:
        """Return the figures of the last look."""
        return Heartbeat(self._cpu_seconds, self._memory_bytes + self._excused_bytes, self.activity)

    def is_harness_busy(self) -> bool:
        """Whether raftkit's own code is computing. Then the implementation does not hang, even if no step is taken."""
        has_computed = time.process_time() - self._cpu_at_look > BUSY_SECONDS
        return has_computed and not _runs_the_world(_main_frame())

    def switch_to(self, activity: Activity) -> None:
        """Book what the last activity has used, and begin another."""
        self.look()
        resident = own_resident_bytes()
        if self.activity is not Activity.TEST:
            self._excused_bytes = max(0, self._excused_bytes + resident - self._bytes_at_switch)
        self._bytes_at_switch = resident
        self.activity = activity

    def drop_try(self) -> None:
        """Book all that has been used so far as raftkit's."""
        if self.activity is not Activity.TEST:
            return  # it was a try of a side run, and the test's own use still counts
        self._cpu_at_look = time.process_time()
        self._cpu_seconds = self._cpu_at_look - self._cpu_at_start
        self._measured_at_bytes = own_resident_bytes()
        self._excused_bytes = max(0, self._measured_at_bytes - self._bytes_at_start)
        self._memory_bytes = 0
        self._sums = None

    def measure_memory(self, until: float) -> None:
        """Add up the harness's objects if the process has grown, at most until ``time.monotonic()`` is ``until``.

        The highest sum counts: the process does not give back what the harness has held once.
        """
        began = time.thread_time()
        if (
            self._sums is None
            and (resident := own_resident_bytes()) - self._measured_at_bytes > self._step_bytes
        ):
            self._measured_at_bytes, self._sums = resident, held_bytes(progress.harness())
        for held in self._sums or ():
            self._memory_bytes = max(self._memory_bytes, held)
            if time.monotonic() >= until:
                break
        else:
            self._sums = None
        spent = time.thread_time() - began
        self._cpu_seconds += spent
        self._cpu_at_look += spent


def _main_frame() -> FrameType | None:
    return sys._current_frames().get(threading.main_thread().ident or 0)


def _runs_the_world(frame: FrameType | None) -> bool:
    """Whether a stack is the implementation's: its own code, or the threads, locks and RPCs that the code calls."""
    while frame is not None:
        if frame.f_builtins is not vars(builtins):  # each server has its own
            return True
        if str(frame.f_globals.get("__name__")).startswith(_WORLDS_IN_PROCESS):
            return True
        frame = frame.f_back
    return False


def held_bytes(roots: list[object]) -> Iterator[int]:
    """Add up the sizes of the harness's objects and plain data below ``roots``. Yield partial sums, then the total."""
    total, seen, pending = 0, set(), list(roots)
    for looked in count(1):
        if not pending:
            break
        if looked % OBJECTS_PER_SLICE == 0:
            yield total
        value = pending.pop()
        kind = type(value)
        if id(value) not in seen and (kind in _PLAIN or str(kind.__module__).startswith(_HARNESS_MODULES)):
            seen.add(id(value))
            total += -(-sys.getsizeof(value) // _ALIGNMENT) * _ALIGNMENT
            if isinstance(value, msgspec.Struct):  # the collector does not see into all of these
                pending += msgspec.structs.astuple(value)
            else:
                pending += [part for part in gc.get_referents(value) if id(part) not in seen]
    yield total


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


# An allocation that is out of all proportion must fail where it is made, as a MemoryError.
#
# Growth in small steps is for the parent to see, who measures what is really used; hence the distance between the bound
# and the memory limit.


@contextmanager
def bounded(growth_bytes: int) -> Iterator[Callable[[int], None]]:
    """Bound the address space while the block runs. Yield a function that allows another growth from then on."""
    if own_address_bytes() is None:
        yield lambda _: None
        return
    soft, hard = resource.getrlimit(resource.RLIMIT_AS)
    outer_bounds = [limit for limit in (soft, hard) if limit != resource.RLIM_INFINITY]

    def allow(more_bytes: int) -> None:
        now = own_address_bytes()
        if now is not None:
            bound = min([now + ADDRESS_FACTOR * more_bytes, *outer_bounds])
            resource.setrlimit(resource.RLIMIT_AS, (bound, hard))

    allow(growth_bytes)
    try:
        yield allow
    finally:
        resource.setrlimit(resource.RLIMIT_AS, (soft, hard))
