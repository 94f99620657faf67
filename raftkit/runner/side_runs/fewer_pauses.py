"""Repeats a failed test with fewer injected pauses, to find the one that mattered."""

from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace

from raftkit.errors import ContractError, SuiteError
from raftkit.explain.needed_pause import with_needed_pause
from raftkit.model import Result
from raftkit.runner.request import RunRequest
from raftkit.trace import TraceError

MOST_EVENTS = 200_000
"""Of all repeats together: about 20 s of processor time. Unlike seconds, events give the same report everywhere."""


def with_pause(request: RunRequest, result: Result, run: Callable[[RunRequest], Result]) -> Result:
    """Return an explained failure with the pause that it needs."""
    failure = result.failure
    if failure is None or failure.explanation is None or failure.pause or failure.is_watch_deferred:
        return result
    again = replace(request, trace_file=result.trace_file).varied()
    with suppress(ContractError, SuiteError, TraceError):  # a file has changed since the run
        if result.trace_file and result.trace_digest:
            return with_needed_pause(result, lambda last: run(again.under(pauses=last)).failure, MOST_EVENTS)
    return result
