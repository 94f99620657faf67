"""Tells a preview which submissions a grading run would refuse, and builds its Go labs as that run would.

A build runs none of the lab's code.
"""

from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory

from raftkit.commands.grade.course_tests.graded_copy import NO_GO_LAB, lay_out
from raftkit.commands.grade.course_tests.runs import course_mode
from raftkit.commands.grade.execution.evidence import own_paths
from raftkit.commands.grade.execution.worker import GradingTask, GradingWorker
from raftkit.commands.grade.gradebook import NEEDS_PACKAGE, Suspicion
from raftkit.commands.grade.rubric import Rubric
from raftkit.commands.grade.submissions.delivery_preview import LONGEST_TEXT, first_syntax_error
from raftkit.commands.grade.submissions.layers import spec_for
from raftkit.commands.grade.submissions.submission import UnpackedSubmission
from raftkit.contract import locate
from raftkit.errors import ContractError, Refusal
from raftkit.model import RunMode
from raftkit.runner.gotest.build import Package, build_tests
from raftkit.support.text import shorten
from raftkit.worlds.go import try_build

Build = Callable[[Path], object]
"""Builds a program in an empty folder, or raises ``ContractError``."""


@dataclass(frozen=True, slots=True)
class TrialBuild:
    """What the builds of one lab have shown.

    Attributes:
        errors: A line for each program that cannot be built.
        refusal: The error for which a grading would run none of its tests.
    """

    errors: str
    refusal: ContractError | None
    suspicions: tuple[Suspicion, ...]


def trial_builds(
    prepared: Sequence[UnpackedSubmission], rubric: Rubric, mode: RunMode, jobs: int
) -> dict[str, TrialBuild]:
    """Build each Go lab; return the outcomes by the keys of the submissions.

    Raises:
        ContractError: The course's tests need a module that is not on this machine.
    """
    labs = [
        one for one in prepared if one.implementation.endswith(".go") and not (one.refused or one.unreadable)
    ]
    with ThreadPoolExecutor(jobs) as threads:
        return dict(threads.map(lambda one: (one.submission.key, _try(one, rubric, mode)), labs))


def _try(one: UnpackedSubmission, rubric: Rubric, mode: RunMode) -> TrialBuild:
    needed: list[Build] = []
    others: list[Build] = []
    suspicions: tuple[Suspicion, ...] = ()
    if handout := rubric.handout:
        labs = dict.fromkeys(test.test.lab for test in rubric.tests if test.test.lab)
        copy = lay_out(handout, labs, one, isolate=mode.isolate)
        suspicions = copy.suspicions
        one = replace(one, in_handout=copy.raft)
        for lab in labs:
            package = Package(copy.root / lab, copy.root, f"{handout.module}/{lab}")
            (needed if lab == rubric.tests[0].test.lab else others).append(
                partial(build_tests, package, course_mode(mode))
            )
    if rubric.suite_tests:
        needed.insert(0, partial(_build_world, lambda: one.tested, one.mode(mode)))
    if of_service := next((test.test for test in rubric.suite_tests if test.test.has_clerks), None):
        others.append(partial(_build_world, partial(spec_for, one.tested, of_service), one.mode(mode)))
    refusals = list(filter(None, map(_error, needed)))
    lines = dict.fromkeys(map(_line, [*refusals, *filter(None, map(_error, others))]))
    return TrialBuild("\n".join(lines), refusals[0] if refusals else None, suspicions)


def _build_world(spec: Callable[[], str], mode: RunMode, folder: Path) -> None:
    try_build(locate(spec()), folder, isolate=mode.isolate, replace_persister=mode.replace_persister)


def _error(build: Build) -> ContractError | None:
    try:
        with TemporaryDirectory(prefix="raftkit-grade-") as folder:
            build(Path(folder).resolve())
    except ContractError as error:
        return error
    return None


def _line(error: ContractError) -> str:
    first = error.found.partition("\n")[0]
    is_complete = error.refusal is Refusal.MISSING_MODULE or not first
    return error.message if is_complete else f"{error.message}: {shorten(first, LONGEST_TEXT)}"


# A preview and a grading run must have the same list of refused submissions.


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
