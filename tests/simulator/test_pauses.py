"""Threads are held up: mostly not at all, at times for milliseconds, rarely for tens, and always by the seed."""

from random import Random
from statistics import median
from typing import Any

import pytest

from raftkit.simulator import Kernel, Pauses, make_locks
from raftkit.simulator._pauses import LATE_STARTS, LATE_WAKES, SLOW_LOCKS, SLOW_SAVES

MS = 1_000_000
MANY = 20_000


@pytest.mark.parametrize(
    ("kind", "share"),
    [
        ("at_start", LATE_STARTS),
        ("at_wake", LATE_WAKES),
        ("at_lock", SLOW_LOCKS),
        ("at_save", SLOW_SAVES),
    ],
)
def test_most_threads_are_not_held_up_and_a_few_for_long(kind: str, share: float) -> None:
    """If each were late, all would keep their order, and no race would show."""
    draw = getattr(Pauses("7"), kind)
    pauses = [draw() for _ in range(MANY)]
    some = [ns for ns in pauses if ns]
    assert abs(len(some) - MANY * share) < 5 * (MANY * share * (1 - share)) ** 0.5
    assert min(some) >= 0.1 * MS
    assert 0.5 * MS < median(some) < 1.5 * MS
    assert 20 * MS < max(some) <= 80 * MS


def test_a_seed_names_its_pauses() -> None:
    """The same seed draws the same, another seed others."""

    def first(seed: str) -> list[int]:
        pauses = Pauses(seed)
        return [pauses.at_start() for _ in range(200)]

    assert first("7") == first("7")
    assert first("7") != first("8")


class _Always(Pauses):
    """Holds everybody up for a millisecond."""

    def __init__(self) -> None:
        self.at_start = self.at_wake = self.at_lock = self.at_save = lambda: MS


def _kernel(lab: Any, pauses: Pauses | None) -> Kernel:
    kernel = lab.kernel()
    kernel.pauses = pauses
    return kernel


@pytest.mark.parametrize(("pauses", "order"), [(None, "first second"), (_Always(), "second first")])
def test_a_thread_may_begin_after_what_comes_later(lab: Any, pauses: Pauses | None, order: str) -> None:
    """The race that a kernel without pauses never shows: what was started runs after what happens later."""
    kernel = _kernel(lab, pauses)
    seen: list[str] = []
    kernel.spawn(seen.append, "first", name="thread", may_be_late=True)
    kernel.call_at(MS // 2, seen.append, "second")
    kernel.run_until(10 * MS)
    assert " ".join(seen) == order


def test_another_may_take_a_free_lock_first(lab: Any) -> None:
    """Between the decision to take a lock and having it, time passes."""
    kernel = _kernel(lab, _Always())
    lock = make_locks(kernel, Random(1)).Lock()
    seen: list[str] = []

    def early() -> None:
        with lock:
            seen.append("early")

    def other() -> None:
        assert lock.acquire(blocking=False)
        seen.append("other")
        kernel.sleep(5 * MS)
        lock.release()

    kernel.spawn(early, name="early")
    kernel.call_at(MS // 2, lambda: kernel.spawn(other, name="other"))
    kernel.run_until(20 * MS)
    assert seen == ["other", "early"]


@pytest.mark.usefixtures("short_busy_limit")
def test_a_loop_that_polls_is_found_out_all_the_same(lab: Any) -> None:
    """To be held up is no rest of its own, before a lock or while somebody else is held up who has it."""
    kernel = _kernel(lab, _Always())
    lock = make_locks(kernel, Random(1)).Lock()

    def poll() -> None:
        while True:
            with lock:
                kernel.ticks -= 1
            if kernel.ticks <= 0:
                kernel.out_of_ticks()

    def work() -> None:
        while True:
            with lock:
                kernel.hold_up(MS)
            kernel.sleep(5 * MS)

    poller = kernel.spawn(poll, name="poller")
    kernel.spawn(work, name="worker")
    kernel.run_until(3_000 * MS)
    assert lab.spins == [poller]


def test_who_dies_is_not_held_up(lab: Any) -> None:
    """A crash ends a thread now, also while it was to begin, or to go on, later."""
    kernel = _kernel(lab, _Always())
    lock = make_locks(kernel, Random(1)).Lock()
    seen: list[str] = []

    def sleeper() -> None:
        try:
            kernel.sleep(3 * MS)
        finally:
            with lock:
                seen.append("ended")

    kernel.spawn(sleeper, name="sleeper", group=1)
    late = kernel.spawn(seen.append, "began", name="late", group=1, may_be_late=True)
    kernel.run_until(MS // 2)
    kernel.kill_group(1)
    kernel.run_until(10 * MS)
    assert seen == ["ended"]
    assert late.done
