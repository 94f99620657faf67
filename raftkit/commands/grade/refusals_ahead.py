"""Tells a preview which submissions a grading would refuse, so that both have the same list."""

from collections.abc import Mapping, Sequence
from contextlib import closing
from dataclasses import replace

from raftkit.commands.grade.course_tests.graded_copy import NO_GO_LAB
from raftkit.commands.grade.execution.evidence import own_paths
from raftkit.commands.grade.execution.worker import GradingTask, GradingWorker
from raftkit.commands.grade.gradebook import NEEDS_PACKAGE
from raftkit.commands.grade.rubric import Rubric
from raftkit.commands.grade.submissions.submission import UnpackedSubmission
from raftkit.commands.grade.submissions.syntax_errors import first_syntax_error
from raftkit.commands.grade.trial_builds import TrialBuild
from raftkit.errors import Refusal
from raftkit.model import RunMode


def with_refusals(
    prepared: Sequence[UnpackedSubmission], rubric: Rubric, mode: RunMode, builds: Mapping[str, TrialBuild]
) -> list[UnpackedSubmission]:
    """Mark those that cannot be built or loaded. Loading runs Python code, so without isolation it is only parsed."""

    def mark(one: UnpackedSubmission) -> UnpackedSubmission:
        is_go = one.implementation.endswith(".go")
        build = builds.get(one.submission.key)
        if one.refused or one.unreadable:
            return _refuse(one, one.refused, one.found)
        if build and (error := build.refusal):
            return _refuse(one, str(error), error.found.partition("\n")[0].strip(), error.refusal)
        if build:
            return one
        if not is_go and not rubric.suite_tests:
            return _refuse(one, NO_GO_LAB, "")
        if not is_go and mode.isolate:
            path = one.folder / one.implementation
            outcome = worker.make(GradingTask(student="", implementation=str(path), mode=mode))
            return _refuse(one, outcome.refused, outcome.found, outcome.refusal)
        found = first_syntax_error(one, with_service=False)
        return _refuse(one, "it cannot be parsed", found) if found else one

    with closing(GradingWorker()) as worker:
        return [mark(one) for one in prepared]


def _refuse(one: UnpackedSubmission, why: str, found: str, kind: Refusal | None = None) -> UnpackedSubmission:
    notes = (*one.notes, NEEDS_PACKAGE) if kind is Refusal.MISSING_MODULE else one.notes
    return replace(one, refused=own_paths(why, one.folder), found=own_paths(found, one.folder), notes=notes)
