"""Repeats the seed of a stored test that has left no trace, for ``logs``, ``timeline`` and ``export``."""

import shutil
from collections.abc import Callable
from contextlib import closing
from dataclasses import replace
from pathlib import Path

import msgspec

from raftkit.commands.trace_at_level import note_if_level_only_hides
from raftkit.course.names import name_among
from raftkit.errors import NoSuchRun
from raftkit.model import Clock, Result, Verdict
from raftkit.model.log_topics import DEFAULT_LEVEL, LogLevel
from raftkit.report.other_simulator import both_versions
from raftkit.runner.child.abnormal_result import RunInfo
from raftkit.runner.repeating.recipe import SavedFailure, recipe, use_recorded_go
from raftkit.runner.request import RunRequest
from raftkit.sessions.batch.plan.spec import load_spec
from raftkit.sessions.batch.record.journal import earlier_runs
from raftkit.sessions.batch.record.result_writer import case_folder, suite_of
from raftkit.sessions.gotest.replay import run_traced
from raftkit.sessions.saved.history import STRESS_FILE, SavedRun
from raftkit.sessions.saved.log_source import RecordedTrace
from raftkit.sessions.saved.replay import changes_since, replay_file, run_in_new_child
from raftkit.sessions.saved.untraced import UNTRACED_FILE, UntracedRun, UntracedRuns, was_made_at
from raftkit.support.files import read_json
from raftkit.support.paths import TRACE_FILE
from raftkit.support.processes.scratch_folder import ScratchFolder


def trace_again(
    run: SavedRun, name: str, note: Callable[[str], None], log_level: LogLevel
) -> RecordedTrace | None:
    """Repeat a test with today's code, and return its trace; None if the run does not know that test.

    Args:
        name: ``TestBasicAgree2B-7``, or ``TestBasicAgree2B`` for its lowest seed.
        note: Is told why the trace may not be the one that the user expects.
        log_level: Replaces the level of the stored command.

    Raises:
        RaftkitError: The test cannot be repeated.
    """
    test, _, seed = name.partition("-")
    with closing(ScratchFolder()) as scratch:
        if (run.path / STRESS_FILE).is_file():
            stored = _of_batch(run.path, test, seed, scratch.path)
        else:
            stored = _of_test(run.path, test, seed)
        if stored is None or not stored.runs:
            return None
        first = min(stored.runs, key=lambda each: each.seed)
        _refuse_unrepeatable(stored, first, run)
        changes = changes_since(stored.implementation, "that run") + use_recorded_go(stored.implementation)
        for change in changes:
            note(f"{change}, so this is a new run of seed {first.seed}")
        if first.suite and log_level is not msgspec.UNSET:  # a lab's own test has no such option
            stored = msgspec.structs.replace(stored, mode=replace(stored.mode, log_level=log_level))
        if first.suite:
            result = _run_suite(stored, first, scratch.path)
        else:
            kept = SavedFailure(id=first.test, part=first.part, verdict=first.verdict.value, seed=first.seed)
            made_of = recipe(stored.implementation, "", first.seed, stored.limits, stored.mode)
            result = run_traced(kept, made_of, scratch.path)
        if not result.trace_file:
            raise NoSuchRun("\n  ".join([f"{first.name} was run again, but has no trace", *result.warnings]))
        if not changes and (result.verdict, result.lab_ns) != (first.verdict, first.lab_ns):
            note(f"seed {first.seed} gave a different run this time; the suite or a library may have changed")
        if log_level is not msgspec.UNSET and log_level < DEFAULT_LEVEL:
            note_if_level_only_hides(stored.implementation.spec, note)
        trace = shutil.copyfile(result.trace_file, replay_file(run.path, f"{first.name}.jsonl"))
        return RecordedTrace(str(trace), stored.mode.log_level, result.hidden_log_level)


def _of_test(folder: Path, test: str, seed: str) -> UntracedRuns | None:
    """Return what ``raftkit test`` has stored, with only the runs that fit."""
    stored = read_json(folder / UNTRACED_FILE, UntracedRuns)
    if stored is None:
        if (folder / UNTRACED_FILE).exists():
            raise NoSuchRun(
                f"{test} cannot be repeated: {folder / UNTRACED_FILE} is damaged or unreadable",
                advice="run the test again, and then repeat this command",
            )
        return None
    test = name_among(test, {run.name.rpartition("-")[0] for run in stored.runs})
    runs = [run for run in stored.runs if run.name == case_folder(test, run.seed)]
    return msgspec.structs.replace(stored, runs=[run for run in runs if seed in ("", str(run.seed))])


def _of_batch(folder: Path, test: str, seed: str, scratch: Path) -> UntracedRuns | None:
    """Return the same of a batch. A journal can have a million runs, so only the lowest seed that fits is taken."""
    spec = load_spec(folder)
    test = name_among(test, {each.name for each in spec.tests})
    fitting = (
        entry
        for entry in earlier_runs(folder, spec)
        if entry.test == test and seed in ("", str(entry.seed))
        if not (entry.version or entry.salt or entry.verdict is Verdict.NOT_RUN)
    )
    entry = min(fitting, key=lambda entry: entry.seed, default=None)
    if entry is None:
        return None
    planned = spec.test(test)
    run = UntracedRun(
        name=case_folder(test, entry.seed),
        test=planned.id,
        part=planned.part,
        suite=suite_of(planned, entry.seed, scratch),
        seed=entry.seed,
        verdict=entry.verdict,
        lab_ns=entry.lab_ns,
    )
    return UntracedRuns(
        started_in=spec.started_in,
        implementation=spec.versions[0],
        limits=spec.limits,
        mode=spec.mode,
        runs=[run],
    )


def _refuse_unrepeatable(stored: UntracedRuns, untraced: UntracedRun, run: SavedRun) -> None:
    if stored.mode.is_of_other_simulator:
        raise NoSuchRun(
            f"{untraced.name} has no trace, and its seed gives a different run today:\n"
            f"  it ran with {both_versions(stored.mode.schedule)}",
            advice="run the test again, and then repeat this command for the new session",
        )
    if not was_made_at(stored.started_in, run.path):
        raise NoSuchRun(
            f"{untraced.name} has no trace, and raftkit will not rerun it: its folder was moved, so it "
            "could point to untrusted code",
            advice="run the test with that seed yourself, and then repeat this command",
        )
    if stored.mode.clock is Clock.REAL:
        raise NoSuchRun(f"{untraced.name} has no trace. It ran in real time, so no seed repeats it")


def _run_suite(stored: UntracedRuns, run: UntracedRun, scratch: Path) -> Result:
    request = RunRequest(
        suite=run.suite,
        test=run.test,
        implementation=stored.implementation.spec,
        seed=run.seed,
        limits=stored.limits,
        mode=stored.mode,
        trace_file=str(scratch / TRACE_FILE),
    )
    return run_in_new_child(request, RunInfo(part=run.part))
