"""Chooses the chaos tests that are fair to a Raft of which only some parts of the lab may be written."""

from collections.abc import Sequence

from raftkit.suite import PARTS, Test


def fitting_chaos_tests(candidates: Sequence[Test], tested: Sequence[Test]) -> list[Test]:
    """Return the storms and named scenarios that need no later part of the lab than one among ``tested``.

    Each part builds on those before it, so a test of 2C stands for 2A and 2B, too. Other suites stand for no part.
    """
    tested_parts = [test.part for test in tested if test.part in PARTS]
    last_part = max(tested_parts, default="")
    return [test for test in candidates if _needed_part(test) <= last_part]


def _needed_part(test: Test) -> str:
    """Return the last part of the lab that a chaos test takes for granted."""
    # A drawn test may take snapshots with another seed than the one with which it was loaded.
    if test.takes_snapshots or test.drawn:
        return "2D"
    if test.needs_persister:
        return "2C"
    return "2B"
