"""Of each test that fails, one failure is kept with its trace: of the seed that the rubric names first."""

import os
import re
import shlex
import sys
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import replace
from functools import partial
from pathlib import Path, PurePath
from typing import Any

import msgspec

from raftkit.commands.grade.course_tests.graded_copy import GRADED
from raftkit.commands.grade.course_tests.inspection import ADDED
from raftkit.commands.grade.course_tests.runs import GradedFailure, course_mode
from raftkit.commands.grade.execution.journal import GradingJournal, key_of
from raftkit.commands.grade.rubric import GradedTest, Rubric
from raftkit.commands.grade.submissions.layers import spec_for
from raftkit.commands.grade.submissions.submission import Submission, UnpackedSubmission
from raftkit.course.editions import shared_name
from raftkit.errors import ContractError, NoSuchRun
from raftkit.model import SECOND, Failure, Limits, NotJudged, Result, RunMode, Verdict
from raftkit.report.failure.source_listing import find_file, with_files
from raftkit.runner.explaining.failure_signature import FailureSignature
from raftkit.runner.gotest.tracing.tracer import saved_outline
from raftkit.runner.repeating.recipe import Recipe, load_failure, recipe
from raftkit.runner.repeating.tested_source import implementation
from raftkit.runner.setup.find_test import scope_for
from raftkit.sessions.batch.record.result_writer import (
    case_folder,
    remove_run_folder,
    repeat_gotest,
    repeat_test,
    write_run_folder,
)
from raftkit.stored.failure import read_failure, upgrade_failure
from raftkit.stored.recipe import upgrade_recipe
from raftkit.support.files import AtomicFile
from raftkit.support.output_files import free_path
from raftkit.support.paths import RESULT_FILE
from raftkit.support.submission_folder import EVIDENCE, SUBMISSION

TRACES = "traces"
MESSAGE_CHECK_FILE = "message_check.json"
UNJUDGED = "unjudged"


class KeptRun(msgspec.Struct):
    """What a grade needs of a run's ``result.json``."""

    failure: Failure | None = None
    verdict: Verdict = Verdict.FAILED
    recipe: Recipe | None = None
    warnings: tuple[str, ...] = ()
    not_judged: tuple[NotJudged, ...] = ()


def evidence_folder(grading: Path, key: str) -> Path:
    """A student's folder below a grading's: for the grader, not for the student."""
    return grading / EVIDENCE / key


def trace_folder(folder: Path, test: GradedTest, seed: int) -> Path:
    """Where a run leaves its trace; ``folder`` is the student's."""
    return folder / TRACES / case_folder(test.test.name, seed)


class EvidenceKeeper:
    """Keeps the traces that explain the grades."""

    def __init__(self, limits: Limits, mode: RunMode, *, calm: bool) -> None:
        self._limits, self._mode, self._calm = limits, mode, calm

    def keep(self, folder: Path, test: GradedTest, prepared: UnpackedSubmission, result: Result) -> None:
        """Leave the evidence of a failure, unless that of an earlier seed is there; other runs come after all failures.

        Raises:
            OSError: It cannot be written.
        """
        own = trace_folder(folder, test, result.seed)
        order = (*test.seeds, *test.other_seeds)
        rank = (not result.verdict.is_failure, order.index(result.seed))
        for place, seed in enumerate(order):
            other = trace_folder(folder, test, seed)
            if seed != result.seed and is_whole(other):
                if (not kept_run(other).verdict.is_failure, place) < rank:
                    return remove_run_folder(own)
                remove_run_folder(other)
        self._leave(own, test, prepared, result)
        return None

    def set_aside(self, folder: Path, test: GradedTest, prepared: UnpackedSubmission, result: Result) -> None:
        """Leave what there is of a run that could not be judged, for the grader.

        Raises:
            OSError: It cannot be written.
        """
        own = trace_folder(folder, test, result.seed)
        self._leave(own, test, prepared, result)
        aside = folder / UNJUDGED / own.name
        remove_run_folder(aside)
        aside.parent.mkdir(exist_ok=True)
        own.rename(aside)

    def _leave(self, folder: Path, test: GradedTest, prepared: UnpackedSubmission, result: Result) -> None:
        spec, mode = prepared.tested, prepared.mode(self._mode)
        if test.test.lab:
            package, mode = (
                str(prepared.folder.with_name(GRADED) / test.test.lab),
                course_mode(mode, result.clock, calm=self._calm),
            )
            run = recipe(
                implementation(package, package, scope_for(mode)), "", result.seed, self._limits, mode
            )
            write_run_folder(
                folder, result, run, repeat_gotest(result.id, package, result.seed, self._limits, mode)
            )
            return
        with suppress(ContractError):  # then that is the failure
            spec = spec_for(spec, test.test)
        version = implementation(spec, spec, scope_for(mode))
        run = recipe(version, test.test.suite, result.seed, self._limits, mode)
        write_run_folder(
            folder, result, run, repeat_test(test.test, version, result.seed, self._limits, mode)
        )


def unexplained_failure(folder: Path) -> GradedFailure | None:
    """The failure of a course's test in a folder; None if it has been explained, or its files cannot be read."""
    result = stored_result(folder)
    if result is None or result.failure is None or result.trace_digest:
        return None
    # An earlier session may have noted why it found no cause.
    result = replace(result, warnings=(), failure=replace(result.failure, watch_note=""))
    try:
        return GradedFailure(result, saved_outline(folder))
    except OSError:
        return None


def stored_result(folder: Path) -> Result | None:
    """The result of a course's test in a folder; None if it cannot be read."""
    try:
        stored = msgspec.json.decode((folder / RESULT_FILE).read_bytes())
        return replace(
            msgspec.convert(stored, Result),
            lab_ns=round(load_failure(folder).lab_seconds * SECOND),
            failure=read_failure(stored.get("failure")),
        )
    except (OSError, NoSuchRun, msgspec.DecodeError, UnicodeDecodeError):
        return None


def kept_run(folder: Path) -> KeptRun:
    """The evidence that was left in a folder; it is empty if there is none that is whole."""
    try:
        stored = msgspec.json.decode((folder / RESULT_FILE).read_bytes(), type=dict[str, Any])
        stored["failure"] = upgrade_failure(stored.get("failure"))
        stored["recipe"] = upgrade_recipe(stored.get("recipe"))
        return msgspec.convert(stored, KeptRun)
    except (OSError, msgspec.DecodeError, UnicodeDecodeError):
        return KeptRun()


def is_whole(folder: Path) -> bool:
    """Whether a run has ended, and left all that it leaves; one under way has not."""
    return (folder / RESULT_FILE).is_file()


# -- Paths relative to the submission


def own_paths(text: str, folder: Path) -> str:
    """Return a text in which paths below ``folder``, ``.../evidence/KEY/submission``, are relative to it.

    The text may have been made in another current folder, by which its paths were shortened.
    """
    place = re.escape("/".join(folder.parts[-3:-1])) + f"/(?:{re.escape(folder.name)}|{GRADED})"
    text = text.replace(f"{folder}/", "").replace(shlex.quote(sys.executable), "python")
    return re.sub(rf"(?<![^\s'\"])[^\s'\"]*{place}/", "", text)


def own_failure(failure: Failure, folder: Path, spec: str) -> Failure:
    """Return the failure with such paths; of the suite its file's name is left. ``spec`` is relative to the folder."""
    own_file = partial(_own_file, folder=folder, spec=spec)
    where = failure.where and replace(failure.where, suite=PurePath(failure.where.suite).name)
    if exception := failure.any_evidence.exception:
        exception = replace(exception, message=own_paths(exception.message, folder))
    told = failure.explanation
    told = told and told.with_findings(
        replace(step, code=with_files(step.code, own_file)) for step in told.findings
    )
    return replace(
        failure,
        explanation=told and replace(told, own_advice=own_paths(told.own_advice, folder)),
        evidence=failure.evidence and replace(failure.evidence, exception=exception),
        where=where,
        code=failure.code and with_files(failure.code, own_file),
        summary=own_paths(failure.summary, folder),
        variant=own_paths(failure.variant, folder),
        expected=own_paths(failure.expected, folder),
        observed=own_paths(failure.observed, folder),
        advice=own_paths(failure.advice, folder),
        details=own_paths(failure.details, folder),
        last_output=tuple(own_paths(line, folder) for line in failure.last_output),
    )


def _own_file(file: str, folder: Path, spec: str) -> str:
    """Return the path of a file in a submission. The graded copy has other names for some files."""
    file = file.replace(f"/{ADDED}", "/")
    package, _, rest = file.partition("/")
    beside_raft = PurePath(spec).parent / rest
    if shared_name(package) == "raft" and os.path.isfile(folder / beside_raft):
        return str(beside_raft)
    return find_file(file, spec, root=folder)


def localize_signature(broke: FailureSignature, folder: Path) -> FailureSignature:
    """Return what broke with such paths."""
    return msgspec.structs.replace(
        broke, shape=own_paths(broke.shape, folder), summary=own_paths(broke.summary, folder)
    )


# This part makes the evidence of earlier sessions fit today's submission and rubric, so that a report shows today's
# failure.

DIGEST_FILE = "digest"
EARLIER = "earlier"
_LAST_SUBMISSION = ".last-submission"


def digest_in(folder: Path) -> str | None:
    """Return the digest of the submission that a student's evidence is about; None if that is not known."""
    file = folder / DIGEST_FILE
    return file.read_text(encoding="ascii", errors="replace") if file.is_file() else None


def unpack_evidence(
    folder: Path, submission: Submission, unpack: Callable[[Submission, Path], UnpackedSubmission]
) -> UnpackedSubmission:
    """Unpack a submission into a student's evidence. If that is about other code, move it to ``earlier`` first.

    Raises:
        OSError: The folder cannot be written.
    """
    if not submission.attempts:  # perhaps only this download lacks it
        return unpack(submission, folder / SUBMISSION)
    last = folder / _LAST_SUBMISSION
    if (folder / SUBMISSION).exists() and not last.exists():  # a killed session may have moved it already
        (folder / SUBMISSION).rename(last)
    unpacked = unpack(submission, folder / SUBMISSION)
    if digest_in(folder) == unpacked.digest:
        remove_run_folder(last)
        return unpacked
    _set_aside(folder, {SUBMISSION: last, TRACES: folder / TRACES, UNJUDGED: folder / UNJUDGED})
    folder.mkdir(parents=True, exist_ok=True)
    AtomicFile(folder / DIGEST_FILE).write(unpacked.digest.encode())
    return unpacked


def match_traces(folder: Path, prepared: UnpackedSubmission, rubric: Rubric, journal: GradingJournal) -> None:
    """Leave for each test the trace that a first session would keep. If that is missing, have its run repeated.

    The seeds or the limits may have changed, or the student may have gone back to an earlier submission.
    """
    stored, outdated = set((folder / TRACES).glob("*")), list[Path]()
    for test in rubric.tests:
        seeds = (*test.seeds, *test.other_seeds)
        lines = (
            journal.find(prepared.submission.key, prepared.digest, key_of(test.test), seed) for seed in seeds
        )
        not_passed = [
            line for line in lines if line and line.verdict is not Verdict.PASSED and not line.unjudged
        ]
        shown = min(not_passed, key=lambda line: not line.verdict.is_failure, default=None)
        traces = stored.intersection(trace_folder(folder, test, seed) for seed in seeds) if stored else set()
        if shown is not None:
            own = trace_folder(folder, test, shown.seed)
            if is_whole(own) and kept_run(own).verdict is shown.verdict:
                traces.discard(own)
            else:
                journal.repeat(shown)
        outdated += traces
    _set_aside(folder, {f"{TRACES}/{trace.name}": trace for trace in outdated})


def _set_aside(folder: Path, paths: Mapping[str, Path]) -> None:
    """Move those of these paths that exist into a new folder ``earlier``, under their names."""
    earlier = free_path(folder / EARLIER)
    for name, path in paths.items():
        if path.exists():
            (earlier / name).parent.mkdir(parents=True, exist_ok=True)
            path.rename(earlier / name)
