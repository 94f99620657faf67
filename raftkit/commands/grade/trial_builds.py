"""Builds the Go labs of a class for a preview, as a grading would. None of their code runs."""

from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory

from raftkit.commands.grade.course_tests.graded_copy import lay_out
from raftkit.commands.grade.course_tests.runs import course_mode
from raftkit.commands.grade.gradebook import Suspicion
from raftkit.commands.grade.rubric import Rubric
from raftkit.commands.grade.submissions.layers import spec_for
from raftkit.commands.grade.submissions.submission import UnpackedSubmission
from raftkit.commands.grade.submissions.syntax_errors import LONGEST_TEXT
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
