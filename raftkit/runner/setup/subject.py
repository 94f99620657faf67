"""Chooses the implementation for some tests: a key/value service, or a Raft."""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace

from raftkit.contract import default_implementation, name_for_tests
from raftkit.errors import RaftkitError
from raftkit.model import RunMode
from raftkit.runner.repeating.tested_source import Implementation, SourceScope, implementation
from raftkit.runner.setup.find_test import read_suite
from raftkit.suite import Test


def name_for(named: str | None, tests: Sequence[Test]) -> str:
    """Return what these tests run, as one would name it."""
    if len(layers := {test.clerks > 0 for test in tests}) == 1:
        return name_for_tests(named, service=layers.pop())
    return named or default_implementation()  # each run takes the half that its test needs


def scope_for(mode: RunMode, tests: Sequence[Test] = ()) -> SourceScope:
    """Return how a run of these tests reads the implementation."""
    return SourceScope(isolate=mode.isolate, with_service=len({test.clerks > 0 for test in tests}) > 1)


def tested_by(tested: Implementation, suite: str, test_id: str) -> Implementation:
    """Add the service to the record of a Raft, if a test has run it. pytest makes the record before it has tests."""
    with suppress(RaftkitError, OSError):  # the suite may be gone by now
        if tested.scope and any(test.id == test_id and test.clerks for test in read_suite(suite).tests):
            whole = implementation(tested.named, tested.spec, replace(tested.scope, with_service=True))
            return replace(whole, files=whole.files | tested.files)
    return tested
