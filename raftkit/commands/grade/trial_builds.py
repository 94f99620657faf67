"""Builds the Go labs of a class for a preview, as a grading would. None of their code runs."""

from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory

from raftkit.commands.gotest.build import Package, build_tests
from raftkit.commands.grade.course_tests.graded_copy import lay_out
from raftkit.commands.grade.course_tests.runs import course_mode
from raftkit.commands.grade.rubric import Rubric
from raftkit.commands.grade.submissions.layers import spec_for
from raftkit.commands.grade.submissions.submission import UnpackedSubmission
from raftkit.commands.grade.submissions.syntax_errors import LONGEST_TEXT
from raftkit.contract import locate
from raftkit.errors import ContractError, Refusal
from raftkit.model import RunMode
from raftkit.support.text import shorten
from raftkit.worlds.go import try_build

Build = Callable[[Path], object]
"""Builds a program in an empty folder, or raises ``ContractError``."""


def build_errors(
    prepared: Sequence[UnpackedSubmission], rubric: Rubric, mode: RunMode, jobs: int
) -> dict[str, str]:
    """Return a line for each lab that cannot be built, by the keys of the submissions.

    Raises:
        ContractError: The course's tests need a module that is not on this machine.
    """
    labs = [
        one for one in prepared if one.implementation.endswith(".go") and not (one.refused or one.unreadable)
    ]
    with ThreadPoolExecutor(jobs) as threads:
        errors = threads.map(lambda one: dict.fromkeys(map(_error, _builds(one, rubric, mode))), labs)
        return {
            one.submission.key: "\n".join(filter(None, own)) for one, own in zip(labs, errors, strict=True)
        }


def _builds(one: UnpackedSubmission, rubric: Rubric, mode: RunMode) -> Iterator[Build]:
    if handout := rubric.handout:
        labs = dict.fromkeys(test.test.lab for test in rubric.tests if test.test.lab)
        root = lay_out(handout, labs, one, isolate=mode.isolate).root
        for lab in labs:
            yield partial(
                build_tests, Package(root / lab, root, f"{handout.module}/{lab}"), course_mode(mode)
            )
    for test in {test.test.has_clerks: test.test for test in rubric.suite_tests}.values():
        spec = partial(spec_for, str(one.folder / one.implementation), test)
        yield partial(_build_world, spec, mode)


def _build_world(spec: Callable[[], str], mode: RunMode, folder: Path) -> None:
    try_build(locate(spec()), folder, isolate=mode.isolate)


def _error(build: Build) -> str:
    try:
        with TemporaryDirectory(prefix="raftkit-grade-") as folder:
            build(Path(folder).resolve())
    except ContractError as error:
        first = error.found.partition("\n")[0]
        is_complete = error.refusal is Refusal.MISSING_MODULE or not first
        return error.message if is_complete else f"{error.message}: {shorten(first, LONGEST_TEXT)}"
    return ""
