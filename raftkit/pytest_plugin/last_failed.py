"""``raftkit test --last-failed``: what a run leaves for it, and the run that it makes."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING

from raftkit.contract import locate
from raftkit.runs.options import run_options
from raftkit.runs.past.last_failed import (
    LastFailed,
    Outcomes,
    remember,
    whole_command,
    with_changes,
)
from raftkit.runs.past.test_names import test_name
from raftkit.suite import Test, find_tests, suites_dir
from raftkit.support.paths import impls_dir

if TYPE_CHECKING:
    from raftkit.pytest_plugin._results import RunResults
    from raftkit.pytest_plugin.session import Options


def repeating(last: LastFailed, options: Options) -> Options:
    """Return the options that repeat the failed tests, or those of them that the user has named.

    Raises:
        NothingToRepeat: None of the named tests has failed.
    """
    failed = last.failed_tests
    if options.names:
        named = set(map(_lasting_name, find_tests(options.names, suites_dir=suites_dir())))
        failed = last.among(named)
    return replace(
        options,
        names=failed,
        storms_last=False,
        seeds=last.seeds_of(failed),
        limits=with_changes(last.limits, options.limits),
        mode=with_changes(last.mode, options.mode),
        is_repeat=True,
    )


def remember_failed(options: Options, named: str, tests: Sequence[Test], results: RunResults) -> LastFailed:
    """Store which tests of a run have not passed, and return all that is left to repeat."""
    names: defaultdict[str, list[str]] = defaultdict(list)
    for (
        test
    ) in tests:  # a result has only the id, so tests of two suites that share one are repeated together
        names[test.id].append(_lasting_name(test))
    outcomes = Outcomes()
    for result in results.results:
        for name in names[result.id]:
            outcomes.add(name, result.seed, result.verdict, is_over_total_limit=result.is_over_total_limit)
    run = LastFailed(
        named=named,
        spec=locate(named, impls=impls_dir()).spec,
        limits=options.limits,
        mode=options.mode,
        whole=whole_command("test", _arguments(options, named)),
        tests=list(map(_lasting_name, tests)),
    )
    is_whole = not results.ending.counts.not_run
    return remember(
        "test", run, outcomes, is_repeat=options.is_repeat or bool(options.only), is_whole=is_whole
    )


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


def _lasting_name(test: Test) -> str:
    suite = Path(test.suite).resolve()
    return test_name(str(suite), test.id) if suite.is_relative_to(suites_dir()) else f"{suite}::{test.id}"
