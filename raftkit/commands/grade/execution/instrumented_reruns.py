"""Which failures of a grading get an instrumented rerun, and how its findings join their evidence.

No verdict or point changes.
"""

from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

from raftkit.commands.grade.execution.evidence import stored_result
from raftkit.commands.grade.gradebook import RunGrade, StudentGrade, Visibility
from raftkit.commands.grade.rubric import Rubric
from raftkit.course.editions import shared_name
from raftkit.errors import NoSuchRun
from raftkit.model import Result
from raftkit.runner.explaining.rerun_limits import (
    RERUN_SECONDS,
    expected_seconds,
    has_open_blame,
    may_have_line,
)
from raftkit.runner.gotest.traceable import can_be_traced
from raftkit.runner.repeating.recipe import load_failure
from raftkit.sessions.batch.plan.second_runs import FailureToExplain, choose_explained
from raftkit.sessions.batch.record.result_writer import remove_run_folder
from raftkit.sessions.gotest.explaining import failure_to_explain
from raftkit.sessions.saved.failure_folder import replace_failure
from raftkit.support.paths import TRACE_FILE, states_file
from raftkit.trace.prose import are_same_run

SCRATCH = "examined"
"""The folder, inside that of a failure, for the run that repeats it."""


def runs_to_instrument(grade: StudentGrade, rubric: Rubric, grading: Path) -> Iterator[tuple[int, RunGrade]]:
    """Yield one kept failure of each group that the student may see in full, with the position of its test.

    It is the group's quickest one. Groups that have had an instrumented rerun, or would take too long, are left out.
    Each failure of a key/value service is a group of its own, because each must say whether Raft or the service has
    failed.
    """
    seen = [
        (position, run)
        for position, test in enumerate(grade.tests)
        if test.sees is Visibility.ALL and (run := test.first_failure)
        if run.trace and run.broke and run.verdict.is_failure
    ]
    seen.sort(key=lambda each: each[1].lab_seconds)  # the same on every machine
    of_course = [each for each in seen if rubric.tests[each[0]].test.lab]
    failures = [
        *_complaints(of_course, rubric, grading),
        *(_of_suite(*each) for each in seen if each not in of_course),
    ]
    for chosen, _ in choose_explained(failures, most_long=None):
        for position, run in chosen:
            trace = grading / run.trace / TRACE_FILE
            if rubric.tests[position].test.lab:
                is_open = not trace.exists()
            else:
                can_have_line = run.failure is None or may_have_line(run.failure)
                is_open = has_open_blame(run.failure) or (can_have_line and not states_file(trace).exists())
            if is_open:
                yield position, run


def _of_suite(position: int, run: RunGrade) -> FailureToExplain[tuple[int, RunGrade]]:
    assert run.broke is not None
    if has_open_blame(run.failure):
        return FailureToExplain(run=(position, run), symptom=position, seconds=0.0)
    seconds = expected_seconds(run.cpu_seconds)
    return FailureToExplain(
        run=(position, run), symptom=run.broke.key, seconds=seconds, most_seconds=RERUN_SECONDS
    )


def _complaints(
    runs: list[tuple[int, RunGrade]], rubric: Rubric, grading: Path
) -> Iterator[FailureToExplain[tuple[int, RunGrade]]]:
    """One complaint of a tester can have another cause in each test. Its quickest failure may take longer."""
    known = set()
    for position, run in runs:
        assert run.broke is not None
        if (result := stored_result(grading / run.trace)) and can_be_traced(result):
            is_above_raft = shared_name(rubric.tests[position].test.lab) != "raft"
            failure = failure_to_explain((position, run), result, position, is_above_raft=is_above_raft)
            yield replace(failure, most_seconds=RERUN_SECONDS) if run.broke.key in known else failure
            known.add(run.broke.key)


def keep_instrumented(scratch: Path, result: Result | None, *, is_course_test: bool = False) -> bool:
    """Add what an instrumented run has found to the evidence, if it is the same run; return whether it is.

    A failure of the course's tests gets its trace only now. The tracer has compared the runs itself, and its
    warnings say what is missing, and why.
    """
    folder, trace = scratch.parent, scratch / TRACE_FILE
    files = [file for file in (states_file(trace), trace) if file.exists()]
    try:
        if result is None or (failure := result.failure) is None:
            return False
        if is_course_test:
            if (
                not result.verdict.is_failure
            ):  # the machine has failed, and that says nothing about the first run
                return False
            replace_failure(
                folder,
                failure,
                trace_digest=result.trace_digest,
                warnings=result.warnings,
                not_judged=result.not_judged,
            )
        else:
            has_news = failure.blame or failure.watch_note or states_file(trace) in files
            if not (has_news and _is_same_run(result, trace, folder)):
                return False
            replace_failure(folder, failure)
            files = [each for each in files if each != trace]
        for file in files:
            file.replace(folder / file.name)
        return True
    except NoSuchRun:
        return False
    finally:
        remove_run_folder(scratch)


def _is_same_run(result: Result, trace: Path, folder: Path) -> bool:
    digest = load_failure(folder).trace_digest
    return bool(digest) and (result.trace_digest == digest or are_same_run(trace, folder / TRACE_FILE))
