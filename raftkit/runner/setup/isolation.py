"""What ``--isolate`` asks of the runner: what to hide from a locked process, and how to watch it."""

import os
from collections.abc import Callable
from functools import partial
from pathlib import Path

from raftkit.errors import ContractError, RunFailed
from raftkit.model import Limits, Verdict
from raftkit.runner.child.watchdog import CHECK_LIMITS, SharedWatchdog, Watchdog
from raftkit.runner.request import RunRequest
from raftkit.runner.setup.secret_seeds import without_seed
from raftkit.suite import suites_dir
from raftkit.support.paths import impls_dir
from raftkit.support.processes.own_work import own_work
from raftkit.worlds.sandbox import check_in_process


def shared_watchdog(limits: Limits) -> Callable[..., Watchdog]:
    """Return what makes the watchdog of each process of a test. The limits count for all of them together."""
    return partial(SharedWatchdog, limits, {})


def hidden_from(request: RunRequest) -> tuple[str, ...]:
    """What an implementation must not see: suites, traces, and other implementations."""
    trace_file = request.hidden_trace_file
    traces = str(Path(trace_file).resolve().parent) if trace_file else ""
    paths = request.suite, traces, str(suites_dir()), str(impls_dir())
    return tuple(without_seed(path, request.seed) for path in paths)  # the isolated process reads this list


def hidden_with_runs(request: RunRequest) -> tuple[str, ...]:
    """The same and all past runs, for a process that may read the whole folder in which it lies."""
    return (*hidden_from(request), f"{os.getcwd()}/.raftkit")


def check_isolated(implementation: str) -> str:
    """Look at an implementation's shape, its code locked in; return its absolute spec.

    If the machine or raftkit had an error, return the spec unchanged: the first test will report the error.

    Raises:
        ContractError: It cannot be plugged in.
    """
    try:
        with own_work():  # this process only waits, and the other one has its own watchdog
            return check_in_process(implementation, CHECK_LIMITS, partial(Watchdog, CHECK_LIMITS))
    except RunFailed as error:
        if error.verdict is Verdict.ERROR:
            return implementation
        failure = error.failure
        raise ContractError.unfinished(implementation, f"{failure.summary}\n{failure.details}") from None
