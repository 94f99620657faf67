"""``raftkit test --last-failed``: remembers the failures of a session, and makes the options that repeat them."""

from collections.abc import Sequence
from dataclasses import replace
from functools import cache
from pathlib import Path

from raftkit.commands.test.options import Options
from raftkit.commands.test.selection import filter_tests, select_tests, tests_of_findings
from raftkit.contract import locate
from raftkit.report.screen.terminal import print_error
from raftkit.sessions.batch.tally.side_failures import ANY_SEED
from raftkit.sessions.open_failures import (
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
from raftkit.sessions.options import run_options
from raftkit.sessions.saved.test_names import lasting_name
from raftkit.sessions.test_session.results import SessionResults
from raftkit.suite import Test, find_tests, load_suite, suites_dir
from raftkit.support.paths import impls_dir


def last_failed_options(options: Options) -> Options:
    """Return the options that repeat the failed tests, or those of them that the user has chosen.

    Raises:
        NothingToRepeat: No such test has failed.
    """
    given_spec = ""
    if options.implementation:
        given_spec = locate(options.implementation, impls=impls_dir()).spec

    for entry in find_repeats("test", given_spec):
        tests = _runnable_tests(entry, options)
        # A test that another implementation cannot run has still failed with the entry's own.
        if given_spec in ("", entry.spec):
            forget_tests("test", entry.spec, entry.failed.keys() - lasting_names(tests))

        chosen_names = lasting_names(filter_tests(tests, options))
        if options.names:
            chosen_names &= lasting_names(find_tests(options.names, suites_dir=suites_dir()))
        if chosen_names:
            return options_to_repeat(entry.among(chosen_names), options)
    raise none_has_failed("test")


def _runnable_tests(entry: FailedRuns, options: Options) -> list[Test]:
    """Return the failed tests that can still run.

    The user may have removed a test or the implementation, or may have declared a part of Raft as missing.
    """
    entry = entry.among([name for name in entry.failed if not _is_gone(name)])
    has_implementation = options.implementation or entry.has_implementation
    if not (entry.failed and has_implementation):
        return []
    unfiltered_options = replace(options_to_repeat(entry, options), name_filter=None)
    return select_tests(unfiltered_options).tests


def options_to_repeat(entry: FailedRuns, options: Options) -> Options:
    """Return the options with which an entry's tests have failed, changed by those that the user has given now."""
    return replace(
        options,
        names=entry.failed_tests,
        implementation=options.implementation or entry.implementation,
        wants_all_tests=False,
        seeds=entry.seeds,
        runs_pinned_seeds=False,
        limits=with_changes(entry.limits, options.limits),
        mode=with_changes(entry.mode.for_new_run(), options.mode),
        check_determinism=entry.check_determinism or options.check_determinism,
        repeat=entry,
    )


def lasting_names(tests: Sequence[Test]) -> set[str]:
    """Return the names by which the record of failures knows these tests."""
    return {lasting_name(test.suite, test.id) for test in tests}


def remember_failed(
    options: Options, implementation: str, tests: list[Test], results: SessionResults
) -> None:
    """Add a session's failures and findings to the record, and remove the runs that have passed now."""
    if options.repeat:
        whole = options.repeat.whole_from_here
    else:
        whole = whole_command("test", _arguments(options, implementation))
    new_entry = FailedRuns(
        named=implementation,
        spec=results.records.tested.spec,
        files=results.records.tested.files,
        limits=options.limits,
        mode=options.mode,
        check_determinism=options.check_determinism,
        whole=whole,
        tests=[lasting_name(test.suite, test.id) for test in tests],
    )
    outcomes = Outcomes(new_entry, open_entries("test"))

    # A name costs several system calls, and a test may have thousands of runs.
    name_of = cache(lasting_name)
    for run, result in results.ledger.runs_and_results:
        name = name_of(run.suite, run.test)
        outcomes.add(name, run.seed, result.verdict, is_over_total_limit=result.is_over_total_limit)
    side_failure = results.outcome.side_failure
    if side_failure:
        outcomes.add_side_failure(name_of(side_failure.suite, side_failure.test), ANY_SEED)

    checks = results.outcome.check_summary()
    outcomes.lacks_checks = checks.runs < results.outcome.ending.counts.passed
    # A finding shows again only in a run whose fields are checked.
    checking_mode = replace(options.mode, checks_rules=True)
    for finding, test in zip(checks.findings, tests_of_findings(checks.findings, tests), strict=True):
        outcomes.add_finding(name_of(test.suite, test.id), finding.record.result.seed, checking_mode)
    remember("test", outcomes, lambda text: print_error(f"warning: {text}"))


def _arguments(options: Options, implementation: str) -> list[str]:
    """Return the arguments that run all tests of this session again, with new seeds."""
    arguments = [*options.names, *options.filter_options]
    if not options.names and options.name_filter is None and not options.wants_all_tests:
        arguments.append("--no-storm")
    arguments += ["--impl", implementation]
    if len(options.seeds) > 1:
        arguments += ["-n", str(len(options.seeds))]
    return arguments + run_options(options.limits, options.mode)


def _is_gone(name: str) -> bool:
    """Whether the user has removed or renamed a test of their own."""
    suite, _, test_id = name.rpartition("::")
    if not Path(suite).is_absolute():
        return False  # the suite comes with raftkit
    if not Path(suite).exists():
        return True
    return all(test.id != test_id for test in load_suite(suite).tests)
