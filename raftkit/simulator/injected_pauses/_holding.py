"""The injected pauses of one kernel."""

import sys
from collections.abc import Callable
from typing import Any

from raftkit.model import US
from raftkit.model.injected_pauses import LastPause, PlaceKind
from raftkit.simulator._kernel import Kernel, Task
from raftkit.simulator.injected_pauses._choice import CodePlace, HeldCalls, Situation
from raftkit.simulator.injected_pauses._sites import Lines, joined, lines_of_coroutine, site_of_thread

OnHeld = Callable[[int, PlaceKind, int, bool, str], None]
"""Takes the place's number, the operation, the pause, whether that is in a gap, and the site."""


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
