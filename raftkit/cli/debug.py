"""Options of a debugger that stops time: where to stop, as people type it."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING

from raftkit.cli import restart_like_runner_child
from raftkit.course.names import rename_tests
from raftkit.errors import RaftkitError
from raftkit.model import MS, SECOND, Limits, RunMode
from raftkit.report.terminal import print_text

if TYPE_CHECKING:
    from raftkit.runner.debugger import Breakpoints
    from raftkit.runner.recipe import SavedFailure

_TIME = re.compile(r"(\d+(?:\.\d+)?)(s|ms)")
BEFORE_FAILURE_NS = 200 * MS
"""How long before the failure --break-before-failure stops: a heartbeat or two, what the timeline shows first."""


def breaks(
    at: str | None, on: list[str], before_failure: bool, server: int | None, kept: SavedFailure
) -> Breakpoints:
    """Where to stop.

    Raises:
        RaftkitError: A moment or a condition is not understood.
    """
    from raftkit.runner.debugger import Breakpoints, Condition

    at_ns = None if at is None else _moment(at)
    if before_failure:
        at_ns = max(0, round(kept.lab_seconds * SECOND) - BEFORE_FAILURE_NS)
    return Breakpoints(at_ns=at_ns, server=server, on=tuple(Condition.parse(text) for text in on))


def _moment(text: str) -> int:
    found = _TIME.fullmatch(text.strip())
    if found is None:
        raise RaftkitError(f"--break-at {text!r} is not a time: write 2.310s or 850ms")
    return round(float(found.group(1)) * (SECOND if found.group(2) == "s" else MS))


def debug_session(names: list[str], impl: str | None, seeds: list[int], limits: Limits, mode: RunMode) -> int:
    """Run tests one by one in this process, stopping where the implementation calls ``breakpoint()``."""

    from raftkit.contract import default_implementation, title_of
    from raftkit.model.exit_codes import Exit
    from raftkit.report.failure_layout import failure_text
    from raftkit.report.lab_output import ending, heading
    from raftkit.report.reported_result import ReportedResult, repeat_command
    from raftkit.runner.debugger import Breakpoints, TimeDebugger
    from raftkit.runner.request import RunRequest
    from raftkit.runner.run_test import run_test
    from raftkit.runs.options import mode_options
    from raftkit.suite import find_tests, suites_dir
    from raftkit.support.paths import impls_dir
    from raftkit.worlds.inline import check_implementation

    restart_like_runner_child()  # the test runs in this process
    named = impl or default_implementation()
    spec = check_implementation(named, impls=impls_dir())
    if not impl:
        print_text(f"raftkit: {title_of(named)}")
    failed = 0
    for seed in seeds:
        for test in find_tests(names, suites_dir=suites_dir()):
            request = RunRequest(
                suite=test.suite, test=test.id, implementation=spec, seed=seed, limits=limits, mode=mode
            )
            print_text(heading(test.part, test.title))
            result = run_test(request, debugger=TimeDebugger(Breakpoints()))
            print_text(ending(result))
            if result.failure is not None:
                failed += 1
                repeat = repeat_command([test.id], named, seed, mode_options(mode))
                record = ReportedResult(result=result, repeat=repeat, implementation=spec)
                print_text(rename_tests(failure_text(record)))
    return Exit.FAILED if failed else Exit.PASSED
