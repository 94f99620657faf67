"""What a student may see of a grade: the one place where the rubric's ``students_see`` is obeyed."""

import re
from collections.abc import Iterator, Sequence
from itertools import count
from typing import TypeVar

from msgspec.structs import replace

from raftkit.commands.grade.gradebook import PartGrade, StudentGrade, TestGrade, Visibility, sum_points

_Whole = TypeVar("_Whole", StudentGrade, PartGrade)


def redact_for_student(grade: StudentGrade) -> StudentGrade:
    """Return the grade as its student may see it.

    Tests of which nothing is seen are gone; of others the reasons, seeds, commands and traces are gone, or the name as
    well. If a test is gone, the points are sums over the others, before any deduction. Points by hand are seen as they
    are. Suspicions are for the staff, and so is where the total limit was crossed.
    """
    parts = dict(_seen_parts(grade))
    tests = tuple(replace(test, part=parts[test.part].name) for test in _seen(grade.tests))
    seen = replace(grade, suspicions=(), messages_not_checked="", over_total_limit=(), apart_only=None)
    seen = replace(seen, audit_difference="", tests=tests, parts=tuple(parts.values()))
    return _summed(seen, seen.parts) if grade.hides_points else seen


def _summed(whole: _Whole, pieces: Sequence[PartGrade | TestGrade]) -> _Whole:
    max_points = round(sum(piece.max_points for piece in pieces), 2)
    return replace(whole, points=sum_points([piece.points for piece in pieces]), max_points=max_points)


def _seen_parts(grade: StudentGrade) -> Iterator[tuple[str, PartGrade]]:
    """Yield each part that has a visible test, with its name in the rubric."""
    numbers = count(1)
    for part in grade.parts:
        tests = [test for test in grade.tests if test.part == part.name]
        visible = [test for test in tests if test.sees is not Visibility.NOTHING]
        if not visible:
            continue
        seen = part if len(visible) == len(tests) else _summed(part, visible)

        # A part that is a single test is called like it: `TestSecret`, `secret` or `my.yaml::TestSecret`.
        hidden_stems = {_stem(test.name) for test in tests if test.sees.hides_name}
        if any(_stem(word) in hidden_stems for word in re.findall(r"\w+", part.name)):
            seen = replace(seen, name=f"hidden part {next(numbers)}")
        yield part.name, seen


def _stem(name: str) -> str:
    """Return ``figure8`` for each name of that test: ``TestFigure82C``, ``figure83c``, ``TestFigure82C.mine``."""
    return re.sub(r"^test|(\d[a-e])?(\..*)?$", "", name.lower())


def _seen(tests: tuple[TestGrade, ...]) -> Iterator[TestGrade]:
    numbers = count(1)
    for test in tests:
        match test.sees:
            case Visibility.ALL:
                yield test
            case Visibility.VERDICT:
                yield replace(test, runs=())
            case Visibility.POINTS:
                yield replace(
                    test, name=f"hidden test {next(numbers)}", title="", passed=0, judged=0, runs=()
                )
