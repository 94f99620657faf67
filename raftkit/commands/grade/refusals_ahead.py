"""Tells a preview which submissions a grading would refuse, so that both have the same list."""

from collections.abc import Mapping, Sequence
from contextlib import closing
from dataclasses import replace

from raftkit.commands.grade.course_tests.graded_copy import NO_GO_LAB
from raftkit.commands.grade.execution.evidence import own_paths
from raftkit.commands.grade.execution.worker import GradingTask, GradingWorker
from raftkit.commands.grade.rubric import Rubric
from raftkit.commands.grade.submissions.submission import UnpackedSubmission
from raftkit.commands.grade.submissions.syntax_errors import first_syntax_error
from raftkit.commands.grade.trial_builds import TrialBuild
from raftkit.model import RunMode


def with_refusals(
    prepared: Sequence[UnpackedSubmission], rubric: Rubric, mode: RunMode, builds: Mapping[str, TrialBuild]
) -> list[UnpackedSubmission]:
    """Mark those that cannot be built or loaded. Loading runs Python code, so without isolation it is only parsed."""

    def find_refusal(one: UnpackedSubmission) -> tuple[str, str]:
        is_go = one.implementation.endswith(".go")
        if one.refused or one.unreadable:
            return one.refused, one.found
        if build := builds.get(one.submission.key):
            return (
                (str(build.refusal), build.refusal.found.partition("\n")[0].strip())
                if build.refusal
                else ("", "")
            )
        if not is_go and not rubric.suite_tests:
            return NO_GO_LAB, ""
        if not is_go and mode.isolate:
            outcome = worker.make(
                GradingTask(student="", implementation=str(one.folder / one.implementation), mode=mode)
            )
            return outcome.refused, outcome.found
        error = first_syntax_error(one, with_service=False)
        return error and "it cannot be parsed", error

    with closing(GradingWorker()) as worker:
        return [
            replace(one, refused=own_paths(refused, one.folder), found=own_paths(found, one.folder))
            for one, (refused, found) in zip(prepared, map(find_refusal, prepared), strict=True)
        ]
