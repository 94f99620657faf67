"""What a batch or a replay needs before its first run: the test program, and a description of each test."""

from dataclasses import replace
from pathlib import Path

from raftkit.course.editions import shared_name
from raftkit.model import Clock, OracleSet
from raftkit.report.screen.terminal import say
from raftkit.runner.gotest.build import Package, build_tests
from raftkit.runner.gotest.process import GoTestProgram
from raftkit.runner.gotest.select import part_of
from raftkit.runner.gotest.tapped_build import with_tapped_twin
from raftkit.runner.repeating.recipe import Recipe
from raftkit.sessions.batch.plan.planner import has_extra_runs
from raftkit.sessions.batch.plan.spec import BatchSpec, PlannedTest
from raftkit.sessions.build_progress import shown_build
from raftkit.support.text import sanitize_line
from raftkit.worlds.go import go_test_warnings, limits_for, setting_notes
from raftkit.worlds.sandbox import isolation_here


def build_program(package: Package, run: BatchSpec | Recipe, folder: Path) -> GoTestProgram:
    """Build a package's tests for the limits and the mode of a run."""
    if run.mode.isolate:
        isolation_here().require()  # a build from the cache would not notice
    say((f"warning: {sanitize_line(note)}", "yellow") for note in setting_notes(package.root))
    with shown_build(package.root, run.mode):
        built = build_tests(package, run.mode, folder.resolve())
        limits = limits_for(run.limits, run.mode)
        program = GoTestProgram(built, run.mode.clock, limits, run.mode.isolate, hidden=(str(package.root),))
        if _needs_oracles(run):
            program = with_tapped_twin(program, package, run.mode)
        return replace(program, behaviour_warnings=go_test_warnings(package.source(isolate=run.mode.isolate)))


def _needs_oracles(run: BatchSpec | Recipe) -> bool:
    mode = run.mode
    seeks_evidence = mode.condition and mode.oracles is OracleSet.ALL and mode.clock is Clock.VIRTUAL
    return mode.checks_rules or seeks_evidence or (isinstance(run, BatchSpec) and has_extra_runs(run))


def planned_test(test: str, package: Package) -> PlannedTest:
    """Describe a test. One without a part in its name belongs to a part that is named after the lab."""
    part = part_of(test) or shared_name(package.folder.name)
    return PlannedTest(name=test, id=test, command=test, suite="", part=part, title=test, servers=0, cost=1.0)
