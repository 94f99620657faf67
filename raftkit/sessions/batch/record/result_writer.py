"""Records the outcome of a run: the files beside its trace, and then its line in the journal.

A run's folder has its trace, its result, and the files that repeat it.
"""

import contextlib
import os
import shlex
import shutil
from dataclasses import replace
from pathlib import Path

import msgspec

from raftkit.model import SECOND, Clock, Failure, Limits, Result, RunMode, Verdict
from raftkit.report.reported_result import A_WHILE, ReportedResult, repeat_command
from raftkit.runner.explaining.failure_signature import failure_signature
from raftkit.runner.repeating.recipe import SUITE_COPY, Recipe, recipe
from raftkit.runner.repeating.tested_source import Implementation
from raftkit.sessions.batch.plan.crash_tests import spec_of_run
from raftkit.sessions.batch.plan.spec import BatchSpec, PlannedTest
from raftkit.sessions.batch.record.journal import CAUSES_FILE, Entry, Journal
from raftkit.sessions.batch.workers.task import BatchTask, TaskOutcome
from raftkit.sessions.chaos import HarshSeeds, draw_suite
from raftkit.sessions.options import gotest_options, one_test_limits, run_options
from raftkit.sessions.saved.failure_folder import write_failure_folder
from raftkit.sessions.saved.test_names import test_name
from raftkit.support.option_values import duration_text
from raftkit.support.paths import RESULT_FILE, TRACE_FILE, suites_dir
from raftkit.support.run_names import command_from_here

LOST = "the worker process died twice while it ran this test"


def result_of(outcome: TaskOutcome[BatchTask]) -> Result:
    """Return the result of a run. One that was lost with its Dask workers is an error of raftkit."""
    test = outcome.task.test
    assert test is not None
    return outcome.result or Result(
        id=test.id,
        part=test.part,
        title=test.title,
        seed=outcome.task.seed,
        verdict=Verdict.ERROR,
        reason=LOST,
        failure=Failure(kind="HarnessFault", summary=LOST),
    )


def record_run(journal: Journal, spec: BatchSpec, outcome: TaskOutcome[BatchTask]) -> Entry:
    """Record a run, and return its line.

    Raises:
        OSError: The journal cannot be written.
    """
    task, result = outcome.task, result_of(outcome)
    assert task.test is not None
    if result.verdict is Verdict.NOT_RUN:
        remove_run_folder(task.folder)  # a worker has made the run, but it does not count
    # A pass of gotest can leave a history, and a run that reaches the total limit has left nothing.
    is_wanted = spec.is_gotest or task.keeps_trace(result.verdict)
    has_folder = outcome.broke is not None or (is_wanted and os.path.isdir(task.folder))
    entry = Entry(
        version=task.version,
        test=task.test.name,
        seed=task.seed,
        salt=task.salt,
        verdict=result.verdict,
        lab_ns=result.lab_ns,
        slow_ns=result.slow_ns,
        events=result.counted_events,
        wall_seconds=round(result.wall_seconds, 6),
        cpu_seconds=round(result.cpu_seconds, 6),
        memory_mb=outcome.memory_mb,
        broke=outcome.broke or failure_signature(result, task.implementation),
        folder=os.path.basename(task.folder) if has_folder else "",
        not_judged=result.not_judged,
        behaviour_warnings=result.remarks,
        is_excused=result.is_excused,
        inference=result.inference,
        side_failure=result.side_failure,
        app_variables=result.app_variables,
        warnings=() if spec.is_gotest else result.warnings,
        checks=outcome.checks,
        first_run=outcome.first_run,
        slow_agreement=outcome.slow_agreement,
        result=result if spec.is_gotest else None,
    )
    if has_folder:
        with contextlib.suppress(OSError):  # on a full disk, the journal reports the error
            complete_folder(Path(task.folder), spec, entry, result)
    journal.append(entry)
    return entry


def record_cause(folder: Path, spec: BatchSpec, entry: Entry, result: Result) -> Entry:
    """Store the explained result of a run that is in the journal of this folder; return its new line.

    Raises:
        OSError: It cannot be written.
    """
    explained = msgspec.structs.replace(entry, result=result)
    complete_folder(folder / entry.folder, spec, explained, result)
    with contextlib.closing(Journal(folder / CAUSES_FILE)) as causes:
        causes.append(explained)
    return explained


def complete_folder(folder: Path, spec: BatchSpec, entry: Entry, result: Result) -> None:
    """Write the files that describe a run and repeat it.

    Raises:
        OSError: They cannot be written.
    """
    if entry.verdict is Verdict.PASSED or entry.lacks_cause:
        # A run that may still be traced names its trace already. If its folder is moved, that shows, and it is not run.
        result = replace(result, trace_file=str(folder.absolute() / TRACE_FILE))
    spec = spec_of_run(spec, spec.test(entry.test))
    test, version = spec.test(entry.test), spec.versions[entry.version]
    if spec.mode.condition and not (result.slow_ns or result.is_over_total_limit):
        # It is the run without pauses that has failed.
        spec = msgspec.structs.replace(spec, mode=spec.mode.under(None))
    run = recipe(version, suite_of(test, entry.seed, folder), entry.seed, spec.limits, spec.mode)
    write_run_folder(folder, result, run, repeat_run(spec, entry))


def case_folder(test: str, seed: int, salt: int = 0, version: int = 0) -> str:
    """Return the name of a run's folder."""
    neighbour = f"~{salt}" if salt else ""
    return f"{test}-{seed}{neighbour}" + (f"-v{version + 1}" if version else "")


def repeat_test(
    test: PlannedTest, implementation: Implementation, seed: int, limits: Limits, mode: RunMode
) -> str:
    """Return the ``raftkit test`` command that repeats a run."""
    is_bundled = Path(test.suite).is_relative_to(suites_dir())
    name = test_name(test.suite, test.id) if is_bundled else test.command
    return repeat_command([name], implementation.named, seed, run_options(limits, mode))


def repeat_gotest(test: str, package: str, seed: int, limits: Limits, mode: RunMode) -> str:
    """Return the ``raftkit gotest`` command that repeats a run. In real time no seed does, so it takes patience."""
    return _gotest_command(
        [test, "--impl", package, *gotest_options(one_test_limits(limits), mode)], seed, mode
    )


def _gotest_command(arguments: list[str], seed: int, mode: RunMode) -> str:
    chance = ["--until-fail"] if mode.clock is Clock.REAL else ["--seed", str(seed)]
    return shlex.join(["raftkit", "gotest", *arguments, *chance])


def _repeat_seed(spec: BatchSpec, seed: int) -> str:
    """Return the command that runs all tests of a batch with one seed."""
    names = _test_arguments(spec)
    named = spec.versions[0].named
    if not spec.is_gotest:
        return repeat_command(names, named, seed, run_options(spec.limits, spec.mode))
    # The default depends on the lab, so even 600 s are spelled out.
    total = ["--total-limit", duration_text(spec.limits.total_ns / SECOND)]
    others = gotest_options(replace(spec.limits, total_ns=Limits().total_ns), spec.mode)
    return _gotest_command([*names, "--impl", named, *total, *others], seed, spec.mode)


def new_session_command(spec: BatchSpec) -> str:
    """Return the command that starts a batch like this one, with new seeds."""
    chaos = spec.tests[0].chaos if spec.is_chaos else None
    if chaos is not None:
        arguments = chaos.arguments()
        if chaos.harsh is HarshSeeds.NONE:
            arguments.append("--no-harsh")
    else:
        arguments = _test_arguments(spec)
    arguments += ["--impl", spec.versions[0].named]
    if spec.seeds.size is None:
        arguments += A_WHILE
    elif not spec.is_like_go_test:
        arguments += ["-n", str(spec.seeds.size)]
    arguments += (gotest_options if spec.is_gotest else run_options)(spec.limits, spec.mode)
    return command_from_here(shlex.join(["raftkit", spec.command, *arguments]), spec.started_in)


def _test_arguments(spec: BatchSpec) -> list[str]:
    if spec.selection is not None:
        return list(spec.selection)
    return [test.command or test.id for test in spec.tests]


def repeat_run(spec: BatchSpec, entry: Entry) -> str:
    """Return the command that makes a run again. No test crosses the total limit alone, so that takes all of them."""
    command = _repeat_seed(spec, entry.seed) if entry.is_over_total_limit else _repeat_alone(spec, entry)
    return command_from_here(command, spec.started_in)


def _repeat_alone(spec: BatchSpec, entry: Entry) -> str:
    spec = spec_of_run(spec, spec.test(entry.test))
    test, implementation, seed = spec.test(entry.test), spec.versions[entry.version], entry.seed
    if spec.is_gotest:
        return repeat_gotest(test.id, implementation.named, seed, spec.limits, spec.mode)
    if test.chaos is None:
        return repeat_test(test, implementation, seed, spec.limits, spec.mode)
    drawing = [*test.chaos.of_seed(seed).arguments(), "--impl", implementation.named, "--seeds", str(seed)]
    return shlex.join(["raftkit", "chaos", *drawing, *run_options(spec.limits, spec.mode)])


def write_run_folder(folder: Path, result: Result, recipe: Recipe, repeat: str) -> None:
    """Write a run's result, its recipe and the command that repeats it beside its trace.

    Raises:
        OSError: The folder cannot be written.
    """
    folder.mkdir(parents=True, exist_ok=True)
    write_failure_folder(folder, ReportedResult(result=result, repeat=repeat, folder=folder.name), recipe)


def write_timeline(folder: Path) -> None:
    """Draw the timeline beside a run's trace, if the folder can be written."""
    from raftkit.report.timeline import draw_beside  # slow to import, and only failures are drawn

    with contextlib.suppress(OSError):
        draw_beside(folder / TRACE_FILE, folder / RESULT_FILE)


def remove_run_folder(folder: Path | str) -> None:
    """Remove a run's folder, if that is possible."""
    try:  # most folders have only the trace, and this takes half the time of rmtree
        os.unlink(os.path.join(folder, TRACE_FILE))
        os.rmdir(folder)
    except OSError:
        with contextlib.suppress(OSError):
            shutil.rmtree(folder)


def suite_of(test: PlannedTest, seed: int, folder: Path | str) -> str:
    """Return the suite of a run: the test's own, or the one that its seed draws, written into the run's folder.

    Raises:
        OSError: It cannot be written.
    """
    if test.chaos is None:
        return test.suite
    path = Path(folder, SUITE_COPY)
    path.write_text(draw_suite(test.chaos, seed), encoding="utf-8")
    return os.path.abspath(path)
