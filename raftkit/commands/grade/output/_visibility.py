"""What a student may see of a grade: the one place where the rubric's ``students_see`` is obeyed."""

from collections.abc import Iterator

import msgspec

from raftkit.commands.grade.gradebook import PartGrade, StudentGrade, TestGrade, Visibility, sum_points


def redact_for_student(grade: StudentGrade) -> StudentGrade:
    """Return the grade as its student may see it, with sums over what is seen.

    Tests of which nothing is seen are gone, and their points with them; of others the reasons, seeds,
    commands and traces are gone, or the name as well. A part without a test that is seen is gone, too.
    Points by hand are seen as they are. Suspicions are for the staff, and so is where the total limit was crossed.
    """
    grade = msgspec.structs.replace(
        grade, suspicions=(), messages_not_checked="", over_total_limit=(), apart_only=None
    )
    tests = tuple(_seen(grade.tests))
    hidden = sum(test.sees is Visibility.NOTHING for test in grade.tests)
    if not hidden:
        return msgspec.structs.replace(grade, tests=tests)
    parts = tuple(_part(name, tests) for name in dict.fromkeys(test.part for test in tests))
    if grade.is_by_hand:  # these tell nothing about hidden tests
        return msgspec.structs.replace(grade, tests=tests, parts=parts)
    return msgspec.structs.replace(
        grade,
        tests=tests,
        parts=parts,
        points=sum_points([part.points for part in parts]),
        max_points=round(sum(part.max_points for part in parts), 2),
    )


def _part(name: str, tests: tuple[TestGrade, ...]) -> PartGrade:
    own = [test for test in tests if test.part == name]
    return PartGrade(
        name=name,
        points=sum_points([test.points for test in own]),
        max_points=round(sum(test.max_points for test in own), 2),
    )


def _seen(tests: tuple[TestGrade, ...]) -> Iterator[TestGrade]:
    number = 0
    for test in tests:
        match test.sees:
            case Visibility.ALL:
                yield test
            case Visibility.VERDICT:
                yield msgspec.structs.replace(test, runs=())
            case Visibility.POINTS:
                number += 1
                name = f"hidden test {number}"
                yield msgspec.structs.replace(test, name=name, title="", passed=0, judged=0, runs=())
            case Visibility.NOTHING:
                pass
