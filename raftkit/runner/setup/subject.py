"""Chooses the implementation for some tests: a key/value service, or a Raft."""

import os
from collections.abc import Sequence
from typing import Protocol

from raftkit.contract import default_implementation, locate, name_for_tests
from raftkit.errors import RaftkitError
from raftkit.model import RunMode
from raftkit.runner.repeating.tested_source import SourceScope
from raftkit.suite import Test
from raftkit.support.paths import impls_dir, suites_dir


def implementation_name(named: str | None, tests: Sequence[Test]) -> str:
    """Return the value of ``--impl`` for these tests: the one that is ``named``, or the default.

    Raises:
        RaftkitError: There is no such implementation, or a path that the results need is not valid UTF-8.
    """
    if len(layers := {test.clerks > 0 for test in tests}) == 1:
        name = name_for_tests(named, service=layers.pop())
    else:
        name = named or default_implementation()  # each run takes the half that its test needs
    require_utf8_paths(name, tests)
    return name


def require_utf8_paths(named: str, tests: Sequence[Test] = ()) -> None:
    """Refuse paths with undecodable bytes. Results hold paths as JSON, and runner children get them as MessagePack.

    Raises:
        RaftkitError: There is no such implementation, or a path is not valid UTF-8.
    """
    paths = [os.getcwd(), str(suites_dir()), named, locate(named, impls=impls_dir()).spec]
    for suite in dict.fromkeys(test.suite for test in tests):
        paths += [suite, os.path.realpath(suite)]

    for path in paths:
        try:
            path.encode()
        except UnicodeEncodeError:
            shown = os.fsencode(path).decode(errors="backslashreplace")
            raise RaftkitError(
                f"raftkit cannot store a path that is not valid UTF-8: {shown}\n"
                "  try: rename the file or folder whose name is shown with \\x"
            ) from None


class _HasClerks(Protocol):
    """A test, or a run of one."""

    @property
    def clerks(self) -> int: ...


def scope_for(mode: RunMode, tests: Sequence[_HasClerks] = ()) -> SourceScope:
    """Return how a run of these tests reads the implementation."""
    return SourceScope(isolate=mode.isolate, with_service=len({test.clerks > 0 for test in tests}) > 1)
