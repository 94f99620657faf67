"""Finds the test of a request in its suite."""

from functools import lru_cache
from pathlib import Path

from raftkit.errors import RaftkitError
from raftkit.runner.request import RunRequest
from raftkit.suite import Suite, Test, load_suite

SUITES_KEPT = 16
"""The lab has four suites; each random suite is read only once."""


def find_test(request: RunRequest) -> Test:
    """Return the request's test from its suite."""
    for test in _read_suite(request.suite, Path(request.suite).stat().st_mtime_ns).tests:
        if test.id == request.test:
            return test
    raise RaftkitError(f"{request.suite} has no test {request.test}")


@lru_cache(maxsize=SUITES_KEPT)
def _read_suite(path: str, modified_ns: int) -> Suite:
    return load_suite(path)
