"""``raftkit test --last-failed``: what a run leaves for it, and the run that it makes."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from functools import cache
from pathlib import Path
from typing import TYPE_CHECKING

from raftkit.contract import locate
from raftkit.pytest_plugin.chosen_runs import with_tests
from raftkit.pytest_plugin.selection import select_tests
from raftkit.pytest_plugin.session_options import Options
from raftkit.report.screen.terminal import print_error
from raftkit.runs.batch.tally.side_failures import ANY_SEED
from raftkit.runs.open_failures import (
    FailedRuns,
    Outcomes,
    find_repeats,
    forget_tests,
    none_has_failed,
    open_entries,
    remember,
    whole_command,
    with_changes,
)
from raftkit.runs.options import run_options
from raftkit.runs.past.test_names import lasting_name
from raftkit.suite import Test, find_tests, load_suite, suites_dir
from raftkit.support.paths import impls_dir

if TYPE_CHECKING:
    from raftkit.pytest_plugin.results.run_results import RunResults


def last_failed_options(options: Options) -> Options:
    """Return the options that repeat the failed tests, or those of them that the user has chosen.

    Raises:
        NothingToRepeat: No such test has failed.
    """
    spec = locate(options.implementation, impls=impls_dir()).spec if options.implementation else ""
    for entry in find_repeats("test", spec):
        tests = _runnable_tests(entry, options)
        if spec in ("", entry.spec):
            forget_tests("test", entry.spec, entry.failed.keys() - names_of(tests))
        chosen = names_of(
            [test for test in tests if not options.fits or options.fits(f"{test.id} {test.title}")]
        )
        if options.names:
            chosen &= names_of(find_tests(options.names, suites_dir=suites_dir()))
        if chosen:
            return repeating(entry.among(chosen), options)
    raise none_has_failed("test")


def _runnable_tests(entry: FailedRuns, options: Options) -> list[Test]:
    """The user may have removed a test or the implementation, or have declared a part of Raft as missing."""
    entry = entry.among([test for test in entry.failed if not _is_gone(test)])
    if not (entry.failed and (options.implementation or entry.has_implementation)):
        return []
    return select_tests(replace(repeating(entry, options), fits=None)).tests


def repeating(entry: FailedRuns, options: Options) -> Options:
    """Return the options of an entry, with what the user has set now."""
    return replace(
        options,
        names=entry.failed_tests,
        implementation=options.implementation or entry.implementation,
        storms_last=False,
        seeds=entry.seeds,
        limits=with_changes(entry.limits, options.limits),
        mode=with_changes(entry.mode, options.mode),
        check_determinism=entry.check_determinism or options.check_determinism,
        repeat=entry,
    )


def names_of(tests: Sequence[Test]) -> set[str]:
    """Return the names that these tests have in the record."""
    return {lasting_name(test.suite, test.id) for test in tests}


def remember_failed(options: Options, named: str, tests: Sequence[Test], results: RunResults) -> None:
    """Bring the record up to date with a run."""
    own = FailedRuns(
        named=named,
        spec=results.records.tested.spec,
        files=results.records.tested.files,
        limits=options.limits,
        mode=options.mode,
        check_determinism=options.check_determinism,
        whole=options.repeat.whole_from_here
        if options.repeat
        else whole_command("test", _arguments(options, named)),
        tests=[lasting_name(test.suite, test.id) for test in tests],
    )
    outcomes, name_of = Outcomes(own, open_entries("test")), cache(lasting_name)
    for suite, result in results.ledger.with_suites:
        outcomes.add(
            name_of(suite, result.id),
            result.seed,
            result.verdict,
            is_over_total_limit=result.is_over_total_limit,
        )
    if side := results.outcome.side_failure:
        outcomes.add_side_failure(name_of(side.suite, side.test), ANY_SEED)
    checks = results.outcome.check_summary()
    outcomes.lacks_checks = checks.runs < results.outcome.ending.counts.passed
    for test, finding in with_tests(checks.findings, tests):
        mode = replace(options.mode, checks_rules=True)
        outcomes.add_finding(name_of(test.suite, test.id), finding.record.result.seed, mode)
    remember("test", outcomes, lambda text: print_error(f"warning: {text}"))


def _arguments(options: Options, named: str) -> list[str]:
    is_without_storms = not (options.storms_last or options.names or options.filter_options)
    return [
        *options.names,
        *options.filter_options,
        *(["--no-storm"] if is_without_storms else []),
        *("--impl", named),
        *(["-n", str(len(options.seeds))] if len(options.seeds) > 1 else []),
        *run_options(options.limits, options.mode),
    ]


def _is_gone(name: str) -> bool:
    """Whether the user has removed or renamed a test of their own."""
    suite, _, test = name.rpartition("::")
    if not Path(suite).is_absolute():
        return False
    return not Path(suite).exists() or all(each.id != test for each in load_suite(suite).tests)
