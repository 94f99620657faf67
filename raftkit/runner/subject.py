"""Chooses the implementation for some tests: a key/value service, or a Raft."""

from collections.abc import Sequence

from raftkit.contract import default_implementation, name_for_tests
from raftkit.suite import Test


def name_for(named: str | None, tests: Sequence[Test]) -> str:
    """Return what these tests run, as one would name it."""
    if len(layers := {test.clerks > 0 for test in tests}) == 1:
        return name_for_tests(named, service=layers.pop())
    return named or default_implementation()  # each run takes the half that its test needs
