"""The injected pauses of one kernel: the user's lines that lead to an operation, and how long a thread pauses there."""

import os
import queue
import sys
from collections.abc import Callable
from dataclasses import dataclass, field
from enum import Enum, auto
from functools import cache
from random import Random
from types import FrameType
from typing import Any

import msgspec

from raftkit.model import MS, US
from raftkit.model.injected_pauses import LastPause, PlaceKind
from raftkit.simulator._kernel import Kernel, Task
from raftkit.simulator._network_packages import is_in_network_package
from raftkit.simulator._random_streams import random_stream
from raftkit.support.paths import is_harness_frame, is_stdlib_file

Lines = tuple[tuple[str, int], ...]
"""Files and line numbers, the innermost first. Unlike offsets, they are the same in an instrumented run."""
DEPTH = 3
"""A Raft may lock in ``self.lock()``, call that in ``self.term()``, and have its gap between two calls of that."""
_SIMULATOR = os.path.dirname(os.path.dirname(__file__)) + os.sep
_COMPREHENSIONS = frozenset({"<listcomp>", "<setcomp>", "<dictcomp>"})
_UNSAFE = frozenset({"<module>", "__del__"})
"""A half-imported module is unusable, and a finalizer may run anywhere."""
OnHeld = Callable[[int, PlaceKind, int, bool, str], None]
"""Takes the place's number, the operation, the pause, whether that is in a gap, and the site."""

# Decides which places get pauses, and how long each pause is. ``worlds/go/source/slow`` has the same rules for Go.
#
# As in FoundationDB's BUGGIFY, each run switches some places on. If all were slow, threads would keep their order,
# and no leader would last. As in Fray, only operations that synchronize are places: without data races, a pause
# anywhere else has the effect of one at the next such operation. Unlike both, the choice depends on the thread's
# situation.
#
# A place is known by the order of first visits, so a new comment or print changes nothing.

FEW_PAUSES = 12
"""With more, all rest longer. A Raft that locks in each getter has dozens of gaps, and would never commit anything."""


class _Rule(msgspec.Struct, frozen=True):
    """How places are treated.

    Attributes:
        longest_ms: Each pause site draws one of these as the bound of its pauses. A message can overtake a thread
            within 30 ms and a heartbeat within 200 ms, but an election needs more.
        most_rest: After a pause, the place lets that server pass for up to so many times as long. So a rare place is
            slow at every second visit, and a busy one cannot stall its server.
    """

    percent_slow: int
    longest_ms: tuple[int, ...]
    most_rest: int


class Situation(Enum):
    """How a thread comes to a site. Each situation makes a place of its own."""

    IN_GAP = _Rule(70, (50, 400, 900, 900), 1)
    """It has just released a lock, or is about to start. Its author probably thinks that no time passes here."""
    UNLOCKED = _Rule(12, (10, 30, 200, 600), 4)
    """Mostly it has just waited, as for a reply. Late messages test much of that already."""
    LOCKED = _Rule(25, (2, 10, 20, 40), 20)
    """The whole server waits with it. A short pause is enough to show two locks that are taken in the wrong order."""


@dataclass(slots=True)
class CodePlace:
    """A site in one situation. ``longest_ns`` is 0 unless it is slow."""

    number: int
    longest_ns: int
    most_rest: int
    random: Random
    rests_until_ns: dict[object, int] = field(default_factory=dict)

    @classmethod
    def draw(cls, seed: int, number: int, situation: Situation) -> "CodePlace":
        """Return the place that a run visits as its ``number``-th."""
        random, rule = random_stream(f"{seed}/place/{number}"), situation.value
        is_slow = random.randrange(100) < rule.percent_slow
        return cls(number, random.choice(rule.longest_ms) * MS if is_slow else 0, rule.most_rest, random)

    def pause_ns(self, server: object, now_ns: int, slow_places: int) -> int:
        """Draw the pause of one visit; 0 for none. ``slow_places`` counts those of the run so far."""
        if not self.longest_ns or now_ns < self.rests_until_ns.get(server, 0) or self.random.getrandbits(1):
            return 0
        pause_ns = self.random.randint(1, self.longest_ns)
        most_rest = self.most_rest + max(slow_places - FEW_PAUSES, 0)
        self.rests_until_ns[server] = now_ns + pause_ns + self.random.randrange(pause_ns * most_rest)
        return pause_ns


class HeldCalls:
    """The one place of all calls, just before their arguments are encoded. Only some runs have it.

    A request that shares a list with the log then leaves with other entries than it was made with.
    """

    PLACE = 0
    ONE_IN = 10
    """Most calls still leave at once, so that a leader lasts."""
    LONGEST_NS = 900 * MS

    def __init__(self, seed: int) -> None:
        self._random = random_stream(f"{seed}/held calls")

    def pause_ns(self) -> int:
        """Draw the pause of one call; 0 for none."""
        if self._random.randrange(self.ONE_IN):
            return 0
        return self._random.randint(1, self.LONGEST_NS)


class _Source(Enum):
    USER = auto()
    SIMULATOR = auto()
    QUEUE = auto()
    CONTEXTLIB = auto()
    LIBRARY = auto()


@cache
def _source_of(file: str) -> _Source:
    if is_harness_frame(file):
        return _Source.SIMULATOR if file.startswith(_SIMULATOR) else _Source.LIBRARY
    if file == queue.__file__:
        return _Source.QUEUE
    if is_stdlib_file(file):
        return _Source.CONTEXTLIB if file.endswith("contextlib.py") else _Source.LIBRARY
    return _Source.USER


def site_of_thread(operation: PlaceKind, frame: FrameType | None) -> tuple[PlaceKind, Lines]:
    """Return what the user's code is doing, and where. There are no lines for a library's lock, such as a logger's."""
    while frame is not None:
        code = frame.f_code
        if (source := _source_of(code.co_filename)) is not _Source.SIMULATOR:
            return _site_of_queue(operation, frame) if source is _Source.QUEUE else (operation, _lines(frame))
        if code.co_name == "wait":
            if operation is PlaceKind.UNLOCK:
                break  # a Condition releases its lock and begins to wait in one step
            operation = PlaceKind.WAKE if operation is PlaceKind.LOCK else operation
        frame = frame.f_back
    return operation, ()


def site_of_call(frame: FrameType) -> str:
    """Return the line of a frame and those of its callers, as in ``raft.py:31/raft.py:88``; empty for a library's."""
    return joined(_lines(frame))


@cache
def joined(lines: Lines) -> str:
    """Return lines as the harness gets them."""
    return "/".join(f"{os.path.basename(file)}:{line}" for file, line in lines)


def lines_of_coroutine(coroutine: Any) -> Lines:
    """Return where a coroutine is suspended; nothing if it has not begun."""
    lines = []
    while getattr(coroutine, "cr_suspended", False):
        file = coroutine.cr_code.co_filename
        if _source_of(file) is _Source.USER and not is_in_network_package(coroutine.cr_frame):
            lines.append((file, coroutine.cr_frame.f_lineno))
        coroutine = coroutine.cr_await
    return tuple(reversed(lines[-DEPTH:]))


def _site_of_queue(operation: PlaceKind, frame: FrameType | None) -> tuple[PlaceKind, Lines]:
    if operation not in (PlaceKind.LOCK, PlaceKind.QUEUE):
        return operation, ()  # each method of a queue begins with its lock, and one place is enough
    while frame is not None and _source_of(frame.f_code.co_filename) is _Source.QUEUE:
        frame = frame.f_back
    return PlaceKind.QUEUE, _lines(frame)


def _lines(frame: FrameType | None) -> Lines:
    """Return the line of a frame of the user's code, and those of its callers."""
    lines: list[tuple[str, int]] = []
    has_called_comprehension = False
    while frame is not None:
        code = frame.f_code  # only once: this runs at each lock, and each reading calls the audit hook
        # From Python 3.12 on, a comprehension and its function are one frame.
        if not has_called_comprehension:
            source = _source_of(code.co_filename)
            if source is _Source.USER:
                if code.co_name in _UNSAFE:
                    is_apps_main = (
                        code.co_name == "<module>" and frame.f_globals.get("__name__") == "__main__"
                    )
                    return tuple(lines) if is_apps_main else ()
                if is_in_network_package(frame):
                    break
                if len(lines) < DEPTH:
                    lines.append((code.co_filename, frame.f_lineno))
            elif source is not _Source.CONTEXTLIB:  # it stands between a helper for `with` and its caller
                break
        has_called_comprehension = code.co_name in _COMPREHENSIONS
        frame = frame.f_back
    return tuple(lines)


class PauseInjector:
    """Holds the threads of some servers.

    Attributes:
        groups: The groups of tasks that can be held, each with what reports its pauses.
    """

    def __init__(
        self, kernel: Kernel, seed: int, last: LastPause | None, *, holds_calls: bool = False
    ) -> None:
        self._held_calls = HeldCalls(seed) if holds_calls else None
        self._kernel, self._seed, self._last = kernel, seed, last
        self.groups: dict[object, OnHeld] = {}
        self._places: dict[tuple[PlaceKind, Lines, str], CodePlace] = {}
        self._unlocked_in_step = -1
        self._injected_pauses = 0

    def hold(self, operation: PlaceKind, *, callers: int = 0, lock: object = None) -> None:
        """Hold the running thread, if it is at a pause site. So many ``callers`` are a part of the operation."""
        if pause_ns := self.pause_ns(operation, callers + 1, lock):
            self._kernel.hold_up(pause_ns)

    def note_attempt(self, lock: object) -> None:
        """Note that the running thread tries a lock without waiting. That is no place, but it may get the lock."""
        if (task := self._kernel.current) is not None:
            task.locks = (*_owned_locks(task), lock)

    def pause_ns(self, operation: PlaceKind, callers: int = 0, lock: object = None) -> int:
        """Draw the pause for an operation of the running thread."""
        task = self._task_to_hold()
        if task is None:
            return 0
        operation, lines = site_of_thread(operation, sys._getframe(callers + 1))
        if not lines:
            return 0
        return self._visit(task.group, operation, lines, self._situation(task, operation, lock))

    def hold_call(self) -> None:
        """Hold the running thread now and then, just before the arguments of its call are encoded."""
        if self._held_calls is None:
            return
        task = self._task_to_hold()
        if task is None or _owned_locks(task):  # its whole server would stand still, and change no argument
            return
        operation, lines = site_of_thread(PlaceKind.REQUEST, sys._getframe(2))
        pause_ns = self._held_calls.pause_ns() if lines else 0
        if pause_ns:
            pause_ns = self._reported(task.group, HeldCalls.PLACE, operation, lines, pause_ns, is_in_gap=True)
        if pause_ns:
            self._kernel.hold_up(pause_ns)

    def _task_to_hold(self) -> Task | None:
        """Return the running thread, if it may be held."""
        task = self._kernel.current
        if task is None or task.group not in self.groups or task.dying:
            return None
        is_event_loop = task.on_park is not None
        return None if is_event_loop or self._kernel.is_polling(task) else task

    def pause_of_coroutine_ns(self, group: object, coroutine: Any, *, has_waited: bool) -> int:
        """Draw how much later a suspended coroutine goes on. After ``sleep(0)``, it has not waited for anything."""
        if group not in self.groups or not (lines := lines_of_coroutine(coroutine)):
            return 0
        return self._visit(
            group, PlaceKind.AWAIT, lines, Situation.UNLOCKED if has_waited else Situation.IN_GAP
        )

    def _situation(self, task: Task, operation: PlaceKind, lock: object) -> Situation:
        """Return the situation, and note the thread's locks."""
        if task.locks and operation is not PlaceKind.WAKE:  # that takes one back
            task.locks = _owned_locks(task)
        held, follows_unlock = task.locks, self._unlocked_in_step == self._kernel.steps
        match operation:
            case PlaceKind.LOCK:
                task.locks += (lock,)
            case PlaceKind.UNLOCK:
                self._unlocked_in_step, follows_unlock = self._kernel.steps, False
            case PlaceKind.START:
                return Situation.IN_GAP
            case PlaceKind.WAKE:
                return Situation.UNLOCKED
        if held:
            return Situation.LOCKED
        return Situation.IN_GAP if follows_unlock else Situation.UNLOCKED

    def _visit(self, group: object, operation: PlaceKind, lines: Lines, situation: Situation) -> int:
        key, now_ns = (operation, lines, situation._name_), self._kernel.now_ns
        if (place := self._places.get(key)) is None:
            place = self._places[key] = CodePlace.draw(self._seed, len(self._places) + 1, situation)
            self._injected_pauses += place.longest_ns > 0
        pause_ns = place.pause_ns(group, now_ns, self._injected_pauses)
        if not pause_ns:
            return 0
        return self._reported(
            group, place.number, operation, lines, pause_ns, is_in_gap=situation is Situation.IN_GAP
        )

    def _reported(
        self, group: object, place: int, operation: PlaceKind, lines: Lines, pause_ns: int, *, is_in_gap: bool
    ) -> int:
        """Report a pause that was drawn, and return it. A run with a last pause may shorten it, or leave it out."""
        now_ns = self._kernel.now_ns
        last = self._last
        if last is not None:
            is_its_place = place == last.place
            if now_ns > (last.at_ns if is_its_place else last.others_until_ns):
                return 0
            if is_its_place and now_ns > last.at_ns - US:
                pause_ns = pause_ns * last.percent // 100
        self.groups[group](place, operation, pause_ns, is_in_gap, joined(lines))
        return pause_ns


def _owned_locks(task: Task) -> tuple[Any, ...]:
    """Counting is not enough: an ``acquire`` may time out, and another thread may release a lock."""
    return tuple([lock for lock in task.locks if lock.owner is task])
