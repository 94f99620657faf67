"""Which part of the runner child's processor time and memory is raftkit's own, and so counts against no implementation.

An implementation in a process of its own is measured there, and all that the runner child uses is raftkit's. A Python
implementation without ``--isolate`` shares the child with the harness. Then the time is divided by looking at which
code runs, and the memory by adding up the objects that the harness holds. All that the process uses during a
preparation or a side run is raftkit's, and so is all that a dropped try has used; see
``raftkit/support/processes/own_work.py``.
"""

import builtins
import gc
import sys
import threading
import time
from collections.abc import Iterator
from itertools import count
from types import FrameType

import msgspec

from raftkit.runner.child.messages import Heartbeat
from raftkit.runner.instruments import progress
from raftkit.support.processes.own_work import Activity
from raftkit.support.processes.stats import own_resident_bytes

_INLINE_WORLD = "raftkit.worlds.python"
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
        if str(frame.f_globals.get("__name__")).startswith(_INLINE_WORLD):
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
