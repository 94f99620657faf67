"""A stress run on behalf of the command line: finds implementation and tests, makes the folder, and runs them."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import ExitStack, closing, suppress
from dataclasses import dataclass, replace
from pathlib import Path

import typer

from raftkit.commands.stress.chaos_suites import tested_chaos
from raftkit.commands.stress.json_report import stress_report
from raftkit.commands.stress.next_step import next_step
from raftkit.commands.stress.page_view import PageView
from raftkit.commands.stress.result_writer import ResultWriter
from raftkit.commands.stress.watch_groups import watch_groups
from raftkit.commands.stress.worker import StressWorker
from raftkit.contract import SAVING, locate
from raftkit.course.name_filter import NameFilter
from raftkit.model import USUAL_MODE, Limits, RunMode
from raftkit.model.exit_codes import Exit
from raftkit.report.terminal import open_screen, print_error, print_text
from raftkit.report.totals import RunVerdict
from raftkit.runner.recipe import Implementation
from raftkit.runner.subject import name_for
from raftkit.runs.after_verdict import DRAWING, after_verdict
from raftkit.runs.batch.cores_and_signals import interrupt_on_signals
from raftkit.runs.batch.counts import Line
from raftkit.runs.batch.defects import GROUPS_IN_SUMMARY
from raftkit.runs.batch.live_page import open_page
from raftkit.runs.batch.live_view import open_view
from raftkit.runs.batch.loop import StopCondition, StressLoop
from raftkit.runs.batch.offered_parts import offered_parts, tests_of_files, tests_of_parts
from raftkit.runs.batch.pool import Pool, open_pool
from raftkit.runs.batch.progress import RunProgress, resume_run
from raftkit.runs.batch.run_folder import write_timeline
from raftkit.runs.batch.seeds import Seeds
from raftkit.runs.batch.session import begin, find_stress_run, lock_run, run_folder, say, write_report
from raftkit.runs.batch.spec import BatchSpec, PlannedTest, StressError, load_spec
from raftkit.runs.batch.subjects import load_implementation, name_of_raft, name_tests
from raftkit.runs.batch.summary import publish_batch, resume_command, summary_lines
from raftkit.runs.batch.task import StressTask
from raftkit.runs.chaos import NEED_A_PERSISTER, OPTIONAL_PARTS, ChaosOptions
from raftkit.suite import Test, find_tests, suites_dir
from raftkit.support.files import check_writable
from raftkit.support.text import pluralize, sanitize_line

USUAL_RUNS = 100


@dataclass(frozen=True, slots=True, kw_only=True)
class StressOptions:
    """The parsed options; those that were not given are None or empty."""

    names: list[str]
    chaos: ChaosOptions | None = None
    implementation: str | None
    limits: Limits
    seeds: tuple[int, ...]
    runs: int | None
    is_endless: bool
    seconds: float | None
    until_fail: bool
    jobs: int | None
    dask: str
    fits: NameFilter | None = None
    resume: bool
    output: Path | None
    keep: str
    in_turn: bool = False
    mode: RunMode
    json: Path | None
    verbose: bool
    page: bool = False


def run_stress(options: StressOptions) -> int:
    """Run, and return the exit code.

    Raises:
        RaftkitError: It cannot begin: no such test, implementation or run, nowhere to write.
    """
    check_writable("--json", options.json)
    with interrupt_on_signals(), ExitStack() as stack:
        with closing(open_pool(StressWorker, options.jobs, options.dask, forks=True)) as pool:
            return _run(options, pool, stack)


def _run(options: StressOptions, pool: Pool[StressTask], stack: ExitStack) -> int:
    progress = _reopen(options, pool.jobs, stack) if options.resume else _begin(options, pool.jobs, stack)
    if progress is None:
        print_error("no test matches")
        return Exit.NOTHING
    progress.is_verbose = options.verbose
    until = StopCondition(seconds=options.seconds, failure=options.until_fail)
    with open_page(options.page) as page:
        view = PageView(open_view(), page) if page else open_view()
        loop = StressLoop(progress, view, until, pool, ResultWriter)
        say([*first_lines(progress, pool.jobs), *([(f"page: {page.address}", "")] if page else [])])
        try:
            with closing(loop):
                loop.run()
        except KeyboardInterrupt:
            progress.interrupt()
        if not progress.was_interrupted:
            watch_groups(progress, options.jobs)  # here: the pool is closed
        code = finish(progress, loop, options.json)
        return Exit.INTERRUPTED if view.is_broken else code


def _begin(options: StressOptions, jobs: int, stack: ExitStack) -> RunProgress | None:
    # The tests come first: the user may have given the implementation's name as a test.
    named_tests = matching_tests(options.names, options.fits) if options.chaos is None else []
    if options.chaos is None:
        version = load_implementation(name_for(options.implementation, named_tests))
        if not options.names:
            more = tests_of_parts(offered_parts(version.spec, options.mode)) + tests_of_files(version.spec)
            named_tests += [test for test in more if _fits(test, options.fits)]
        tests = _planned_tests(named_tests, version, options.mode)
    else:
        version = load_implementation(name_of_raft(options.implementation, "chaos"))
        tests = (tested_chaos(_possible(options.chaos, version, options.mode)),)
    if not tests:
        return None
    spec = BatchSpec(
        versions=(version,),
        tests=tests,
        seeds=_seeds(options),
        limits=options.limits,
        keep=options.keep or "few",
        in_turn=options.in_turn,
        mode=options.mode,
    )
    return begin(spec, lock_run(run_folder(options.output, spec.seeds), stack), jobs)


def matching_tests(names: list[str], fits: NameFilter | None) -> list[Test]:
    """Return the named tests that the filter accepts."""
    tests = find_tests(names, suites_dir=suites_dir())
    return [test for test in tests if _fits(test, fits)]


def _fits(test: Test, fits: NameFilter | None) -> bool:
    return fits is None or fits(f"{test.id} {test.title}")


def _planned_tests(tests: list[Test], version: Implementation, mode: RunMode) -> tuple[PlannedTest, ...]:
    from raftkit.runner.go_lab import edition_for
    from raftkit.runner.left_out import tests_for

    kept, left_out = tests_for(edition_for(locate(version.spec), mode), tests)
    if left_out:
        print_text(left_out)
    return name_tests(kept)


def _possible(chaos: ChaosOptions, version: Implementation, mode: RunMode) -> ChaosOptions:
    """Leave out the faults and services that the implementation does not support, and add its optional parts."""
    from raftkit.runner.go_lab import edition_for
    from raftkit.runner.left_out import impossible_faults

    location = locate(version.spec)
    edition = edition_for(location, mode)
    impossible = impossible_faults(location, mode) | (
        frozenset() if edition.has_persister else NEED_A_PERSISTER
    )
    if not edition.has_snapshots:
        if chaos.service not in ("", "plain"):
            raise typer.BadParameter("this implementation has no snapshots", param_hint="--service")
        chaos = replace(chaos, service="plain")
    if edition.missing:
        print_text(f"not applicable: {' and '.join(sorted(edition.missing))}")
    if SAVING in edition.missing and (named := sorted(NEED_A_PERSISTER.intersection(chaos.nemeses))):
        raise typer.BadParameter(
            f"this implementation saves nothing, so these faults do not work: {', '.join(named)}",
            param_hint="--nemesis",
        )
    if named := sorted(impossible.intersection(chaos.nemeses)):
        raise typer.BadParameter(
            f"for this Go lab, these faults do not work: {', '.join(named)}; `raftkit docs go` says why",
            param_hint="--nemesis",
        )
    parts = offered_parts(version.spec, mode)
    if lacking := parts.lacks(part for part in chaos.parts if part in OPTIONAL_PARTS):
        raise typer.BadParameter(f"this works only for a Raft with {lacking}", param_hint="--parts")
    chaos = replace(
        chaos, parts=chaos.parts or tuple(part for part in OPTIONAL_PARTS if not parts.lacks([part]))
    )
    return chaos if chaos.nemeses else replace(chaos, without=tuple(sorted(impossible.union(chaos.without))))


def _seeds(options: StressOptions) -> Seeds:
    if options.seeds:
        return Seeds(listed=options.seeds)
    return Seeds.drawn(options.runs or (None if options.is_endless else USUAL_RUNS))


def _reopen(options: StressOptions, jobs: int, stack: ExitStack) -> RunProgress:
    drawing = options.chaos is not None and options.chaos != ChaosOptions()
    given = (options.implementation, options.seeds, options.mode != USUAL_MODE, drawing)
    names = [*options.names, *([str(options.output)] if options.output else [])]
    if len(names) > 1 or any(given):
        raise typer.BadParameter(
            "a continued run keeps its tests, seeds and options; you can change only -n, -j, and when the run ends"
            f"{_without_the_rest(names)}",
            param_hint="--resume",
        )
    folder = lock_run(find_stress_run(names[0] if names else ""), stack)
    progress = resume_run(folder, jobs, keep=options.keep or None)
    if options.chaos is not None and not progress.spec.is_chaos:
        raise StressError(f"{folder.name} is not a chaos run\n  try: {resume_command(folder, progress.spec)}")
    return (
        progress if options.runs is None else resume_run(folder, jobs, seeds=_longer(progress, options.runs))
    )


def _without_the_rest(names: Sequence[str]) -> str:
    """The command that continues the run that is meant: one of the names given, or the last run."""
    for name in [*reversed(names), ""]:
        with suppress(StressError):
            folder = find_stress_run(name)
            return f". To continue, run: {resume_command(folder, load_spec(folder))}"
    return ""


def _longer(progress: RunProgress, runs: int) -> Seeds:
    if progress.spec.seeds.listed:
        raise typer.BadParameter("that run has a list of seeds, so -n has no effect", param_hint="-n")
    return Seeds(first=progress.spec.seeds.first, count=runs)


def first_lines(progress: RunProgress, jobs: int, names: Sequence[str] = ()) -> list[Line]:
    """Say what is tested, and with which seeds; ``names`` are those that people gave the versions."""
    spec = progress.spec
    tested = " → ".join(sanitize_line(name) for name in names or spec.titles)
    tests = f"{len(spec.tests)} tests" if len(spec.tests) > 1 else spec.tests[0].name
    done = f", {pluralize(progress.before, 'run')} done already" if progress.before else ""
    head = [(f"raftkit: {tested}   {tests}, seeds {spec.seeds}, {jobs} at a time{done}", "bold")]
    return [*head, *((f"warning: {text}", "yellow") for text in _warnings(spec))]


def _warnings(spec: BatchSpec) -> tuple[str, ...]:
    if not spec.mode.isolate:
        return ()
    from raftkit.runner.isolation import isolation_warnings

    return isolation_warnings()


def finish(progress: RunProgress, loop: StressLoop, json: Path | None) -> int:
    """Write the reports, print the summary, and return the exit code."""
    if changed := ", ".join(loop.changed):
        progress.troubles.append(f"warning: {changed} changed during the run, so the run was stopped")
    write_report(progress, lambda: stress_report(progress), json)
    progress.write_run(progress.verdict)
    harder = next_step(progress.spec, progress.done) if progress.verdict is RunVerdict.PASSED else ""
    publish_batch(progress)
    say(summary_lines(progress, open_screen().width, harder))
    with after_verdict(DRAWING, lambda text: print_error(f"warning: {text}")):
        draw_pictures(progress)
    return loop.exit_code(progress.verdict)


def draw_pictures(progress: RunProgress) -> None:
    """Draw the first failure of each kind in the summary; ``raftkit timeline`` draws the others on demand."""
    for group in progress.tally.groups[:GROUPS_IN_SUMMARY]:
        for entry in group.kept[:1]:
            write_timeline(progress.folder / entry.folder)
