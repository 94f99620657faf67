"""The command that tests harder, after ``raftkit test`` has passed."""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING

from raftkit.commands.fitting_chaos_tests import fitting_chaos_tests
from raftkit.contract import edition_of, has_own_service, locate, name_for_tests
from raftkit.course.names import service_part
from raftkit.errors import ContractError
from raftkit.model import KV, STORM, Clock
from raftkit.report.reported_result import A_WHILE, next_line
from raftkit.support.option_values import seeds_text
from raftkit.support.paths import impls_dir

if TYPE_CHECKING:
    from raftkit.commands.test.options import Options


def next_step(options: Options, implementation: str) -> str:
    """Return the line with that command: storms that were left out, Go's races, or else many seeds."""
    from raftkit.sessions.options import run_options

    if line := _service_left_out(options) or _storms_left_out(options, implementation):
        return line
    same = [*options.names, *options.filter_options, "--impl", implementation]
    if _lacks_races(options, implementation):
        with_races = run_options(options.limits, replace(options.mode, race=True))
        return next_line("look for data races", ["test", *same, *with_races])
    if options.mode.clock is Clock.REAL:  # stress has no real clock
        seeds = ["--seeds", f"1..{10 * len(options.seeds)}"]
        return next_line("try more runs", ["test", *same, *run_options(options.limits, options.mode), *seeds])
    return next_line(
        "try many seeds", ["stress", *same, *run_options(options.limits, options.mode), *A_WHILE]
    )


def _lacks_races(options: Options, implementation: str) -> bool:
    """Whether a Go lab has run without ``--race``. Its course asks for that in every part."""
    from raftkit.runner.setup.unsupported_tests import can_seek_races

    location = locate(implementation, impls=impls_dir())
    return location.language.is_package and not options.mode.race and can_seek_races(location, options.mode)


def _service_left_out(options: Options) -> str:
    """Return a line that says how to test the user's key/value service, after all tests of its Raft have passed."""
    from raftkit.sessions.options import run_options

    if options.names or KV in options.default_names or not options.wants_all_tests:
        return ""
    try:
        named = name_for_tests(options.implementation, service=True)
        if not has_own_service(locate(named, impls=impls_dir(), service=True)):
            return ""
    except ContractError:  # there is none, or there are several
        return ""
    command = ["test", KV, "--impl", named, *run_options(options.limits, options.mode)]
    return next_line("test the key/value service", command)


def _storms_left_out(options: Options, implementation: str) -> str:
    """Return a line that says how to run them; empty when the run had them, or had no part that they build on."""
    from raftkit.runner.setup.unsupported_tests import runnable_tests
    from raftkit.sessions.options import run_options
    from raftkit.sessions.test_session.plan import storm_seeds
    from raftkit.suite import find_tests, part_named, suites_dir

    parts = {
        "" if service_part(name) else part_named(name) for name in options.names or options.default_names
    }
    if options.wants_all_tests or options.name_filter is not None or STORM in map(str.lower, options.names):
        return ""
    if max(parts) < "2B":  # every storm builds on it, and reading the storms takes time
        return ""
    storms = find_tests([STORM], suites_dir=suites_dir())
    possible, _ = runnable_tests(edition_of(locate(implementation, impls=impls_dir())), storms)
    last_part = find_tests([max(parts)], suites_dir=suites_dir())
    fitting = [test.id for test in fitting_chaos_tests(possible, last_part)]
    if not fitting:
        return ""
    command = [
        *("test", *([STORM] if len(fitting) == len(possible) else fitting)),
        *("--impl", implementation, "--seeds", seeds_text(storm_seeds(options.seeds))),
        *run_options(options.limits, options.mode),
    ]
    return next_line("run the chaos tests", command)
