"""The command that tests harder, after ``raftkit stress`` or ``raftkit chaos`` has passed.

The steps are ordered by the bugs of the zoo that they find and the lab's tests miss (``impls/mutants/zoo.md``):

1. storms and named scenarios: the zoo has dozens of bugs that they are the first to find;
2. ``--race``: it finds three more;
3. random scenarios, which add none, and then ``explore``;
4. more seeds.

Only the last command is known, so each suggested command must itself show that the steps before it are done. Otherwise
the suggestions would go in circles. Named scenarios without a part of the lab stand for the first step. The
second keeps those names, and no step after ``chaos`` leads back to ``stress``.
"""

from dataclasses import replace

from raftkit.commands.default_scenarios import DEFAULT_SCENARIOS
from raftkit.commands.fitting_chaos_tests import fitting_chaos_tests
from raftkit.contract import Edition, Location, locate
from raftkit.contract.languages import Ability
from raftkit.errors import RaftkitError
from raftkit.model import CHAOS, STORM, SWARM, Limits
from raftkit.report.reported_result import A_WHILE, next_line
from raftkit.runner.setup.go_lab import edition_for
from raftkit.runner.setup.unsupported_tests import can_seek_races, runnable_tests
from raftkit.sessions.batch.plan.batch_tests import name_tests, selection_of
from raftkit.sessions.batch.plan.spec import BatchSpec
from raftkit.sessions.chaos import ChaosOptions
from raftkit.sessions.options import run_options
from raftkit.suite import PARTS, Test, find_tests, suites_dir

LEAST_SEEDS = 100
"""After 3 seeds, "ten times as many" would still miss most bugs that show in one run of 50."""


def next_step(spec: BatchSpec, runs: int) -> str:
    """Return the line with that command; empty if the implementation or a suite is gone.

    The command never needs a part of the lab that was not tested: it may not be written yet.

    Args:
        runs: How many runs have passed.
    """
    more_seeds = ["-n", str(max(LEAST_SEEDS, 10 * runs // len(spec.tests)))]
    try:
        location = locate(spec.versions[0].spec)
        if chaos := spec.tests[0].chaos:
            return _after_chaos(spec, location, chaos, more_seeds)
        return _after_stress(spec, location, more_seeds)
    except RaftkitError:
        return ""


def _after_stress(spec: BatchSpec, location: Location, more_seeds: list[str]) -> str:
    impl = ["--impl", spec.versions[0].named]
    same = [*impl, *run_options(spec.limits, spec.mode)]
    edition = edition_for(location, spec.mode)
    tested = find_tests(selection_of(spec.tests), suites_dir=suites_dir())

    if chaos_tests := _chaos_tests_left(tested, edition):
        return next_line("run the chaos tests", ["stress", *_short_names(chaos_tests), *same, *A_WHILE])

    names = _short_names(tested)
    if can_seek_races(location, spec.mode) and not spec.mode.race:
        with_races = run_options(spec.limits, replace(spec.mode, race=True))
        return next_line("look for data races", ["stress", *names, *impl, *with_races, *A_WHILE])

    if chaos := _random_scenarios_for(tested):
        limits = replace(spec.limits, total_ns=Limits().total_ns)  # chaos has no such option
        options = run_options(limits, replace(spec.mode, race=False))
        return next_line("try random faults", ["chaos", *chaos.arguments(), *impl, *options, *A_WHILE])

    return next_line("try more seeds", ["stress", *names, *same, *more_seeds])


def _after_chaos(spec: BatchSpec, location: Location, chaos: ChaosOptions, more_seeds: list[str]) -> str:
    impl = ["--impl", spec.versions[0].named]
    mode = spec.mode
    is_restricted = chaos.service or chaos.nemeses or chaos.without
    can_explore = Ability.INLINE in location.language.can and not mode.isolate and mode.clock_factor == 1
    if can_explore and not is_restricted:
        return next_line("try a fault at each message", ["explore", *impl])
    options = run_options(spec.limits, mode)
    return next_line("try more scenarios", ["chaos", *chaos.arguments(), *impl, *options, *more_seeds])


def _chaos_tests_left(tested: list[Test], edition: Edition) -> list[Test]:
    """Return the storms and named scenarios that fit the tested parts of the lab, and were not tested."""
    parts = {test.part for test in tested}
    if CHAOS in parts and parts.isdisjoint(PARTS):
        return []  # this is the form of the command that suggests them
    # The other named scenarios may fail a Raft for more than the lab asks.
    candidates = find_tests([STORM, SWARM, *DEFAULT_SCENARIOS], suites_dir=suites_dir())
    runnable, _ = runnable_tests(edition, fitting_chaos_tests(candidates, tested))
    return runnable


def _random_scenarios_for(tested: list[Test]) -> ChaosOptions | None:
    """Return the options for scenarios that need no more than the passed tests; None if no server has restarted."""
    raft_tests = [test for test in tested if not test.clerks]
    if any(test.takes_snapshots for test in raft_tests):
        return ChaosOptions()
    if any(test.needs_persister for test in raft_tests):
        return ChaosOptions(service="plain")
    return None


def _short_names(tests: list[Test]) -> list[str]:
    """Return the tests' names for a command. A named scenario needs no suite before its name, which saves rows."""
    names = selection_of(name_tests(tests))
    return [name.rpartition("::")[2] if name in DEFAULT_SCENARIOS else name for name in names]
