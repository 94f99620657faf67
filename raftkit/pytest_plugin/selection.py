"""Which implementation ``raftkit test`` runs, with which tests and seeds, and in how many processes."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from raftkit.model import SAVES, is_storm, schedules
from raftkit.pytest_plugin.chosen_runs import ChosenRuns
from raftkit.pytest_plugin.default_scenarios import DEFAULT_SCENARIOS, DEFAULT_STORMS
from raftkit.pytest_plugin.session_options import Options
from raftkit.pytest_plugin.settings import storm_seeds
from raftkit.runs.batch.workers.cores_and_signals import cores
from raftkit.support.paths import impls_dir

if TYPE_CHECKING:
    from raftkit.suite import Test

COST_WORTH_A_JOB = 60.0
"""An ordinary test costs 1 and takes some 15 ms of CPU; a forked worker takes a quarter of a second to start."""


class Selection(NamedTuple):
    """What a session tests."""

    implementation: str
    tests: list[Test]
    left_out: str
    """A line about the tests that the implementation cannot run, after the hint of its edition."""
    missing: set[str]
    """The parts of Raft that it declares as missing."""


def select_tests(options: Options) -> Selection:
    """Find the implementation and the tests.

    Raises:
        SuiteError: A name means nothing, or a suite is not well formed.
        ContractError: There is no such implementation.
    """
    from raftkit.contract import locate
    from raftkit.runner.setup.go_lab import edition_for
    from raftkit.runner.setup.left_out import declared_missing, tests_for
    from raftkit.runner.setup.subject import name_for
    from raftkit.runs.shown_build import make_first_build

    # The tests come first: the user may have given the implementation's name as a test.
    tests = _named_or_default_tests(options)
    implementation = name_for(options.implementation, tests)
    location = locate(implementation, impls=impls_dir())
    make_first_build(location, options.mode)
    edition = edition_for(location, options.mode)

    if not options.names and (options.storms_last or options.fits is not None):
        tests += _tests_of_optional_parts(implementation, options)
    if options.fits is not None:
        tests = [test for test in tests if options.fits(f"{test.id} {test.title}")]

    missing = {declared_missing(edition, test) for test in tests} - {""}
    tests, left_out = tests_for(edition, tests)
    if tests or left_out:
        left_out = f"{edition.hint}\n{left_out}".strip()
    return Selection(implementation, tests, left_out, missing)


def _named_or_default_tests(options: Options) -> list[Test]:
    from raftkit.suite import PARTS, find_tests, suites_dir

    if options.names:
        return find_tests(options.names, suites_dir=suites_dir())
    names = [*PARTS, *DEFAULT_STORMS, *DEFAULT_SCENARIOS] if options.storms_last else []
    tests = find_tests(names, suites_dir=suites_dir())
    if schedules.CRASHES_AFTER_SAVES.is_in(options.mode.schedule):
        return tests
    return [test for test in tests if test.part != SAVES]


def _tests_of_optional_parts(implementation: str, options: Options) -> list[Test]:
    """Return the tests for what the implementation offers beyond the lab, such as reads or files of its own."""
    from raftkit.runs.batch.plan.offered_parts import offered_parts, tests_of_files, tests_of_parts

    return tests_of_parts(offered_parts(implementation, options.mode)) + tests_of_files(implementation)


def choose_runs(options: Options, tests: list[Test]) -> ChosenRuns:
    """Give each test its seeds."""
    from raftkit.runs.past.test_names import lasting_name

    def seeds_of(test: Test) -> list[int]:
        if options.repeat:
            return options.repeat.failed.get(lasting_name(test.suite, test.id), options.seeds)
        if options.storms_last and is_storm(test.part, test.id):
            return storm_seeds(options.seeds, test.part)
        return options.seeds

    return ChosenRuns(tests=[(test, seeds_of(test)) for test in tests], is_repeat=options.is_repeat)


def count_jobs(options: Options, chosen: ChosenRuns) -> int:
    """Return how many workers to start: as many as asked for, or else one a core if the work is worth their start."""
    runs = chosen.by_part.total()
    if options.jobs is not None:
        return min(options.jobs, runs)
    cost = sum(test.cost * len(seeds) for test, seeds in chosen.tests)
    return min(cores(), runs, max(1, round(cost / COST_WORTH_A_JOB)))
