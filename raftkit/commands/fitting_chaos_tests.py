"""Chooses the chaos tests that are fair to a Raft of which only some parts of the lab may be written."""

from collections.abc import Sequence

from raftkit.model import RunMode, comes_last
from raftkit.suite import PARTS, Test


def fitting_chaos_tests(candidates: Sequence[Test], tested: Sequence[Test]) -> list[Test]:
    """Return the candidates that are not among ``tested``, and need no later part of the lab than those do.

    Each part builds on those before it, so a test of 2C stands for 2A and 2B, too.
    """
    last_part = max(map(_shown_part, tested), default="")
    tested_keys = {(test.suite, test.id) for test in tested}
    new_tests = [test for test in candidates if (test.suite, test.id) not in tested_keys]
    return [test for test in new_tests if _needed_part(test) <= last_part]


def tests_beyond_the_lab(implementation: str, mode: RunMode, tested: Sequence[Test]) -> list[Test]:
    """Return the fitting tests of what the implementation offers beyond the lab, such as reads or files of its own."""
    if not any(map(_shown_part, tested)):
        return []  # none would fit, and asking the implementation takes a run
    from raftkit.sessions.batch.plan import batch_tests as offers

    parts = offers.offered_parts(implementation, mode)
    return fitting_chaos_tests(offers.tests_of_parts(parts) + offers.tests_of_files(implementation), tested)


def _shown_part(test: Test) -> str:
    """Return the last part of the lab that a Raft has if it passes a test; empty if the test does not tell."""
    if test.part in PARTS:
        return test.part
    is_chaos_test = comes_last(test.part, test.id) and not test.clerks
    return _needed_part(test) if is_chaos_test else ""


def _needed_part(test: Test) -> str:
    """Return the last part of the lab that a chaos test takes for granted."""
    # A drawn test may take snapshots with another seed than the one with which it was loaded.
    if test.takes_snapshots or test.drawn:
        return "2D"
    if test.needs_persister:
        return "2C"
    return "2B"
