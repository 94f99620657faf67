"""Turns the points of the runs into the grade: points by hand, late days and deductions.

Invariants: a total that the staff has set is final, and no late day reduces it. Otherwise the order is fixed: points by
hand for single tests, the share for late days, the staff's share, and last the staff's fixed deduction. A grade never
falls below 0, and a deduction never turns unknown points (None) into a number.
"""

from collections.abc import Iterator, Sequence
from fractions import Fraction

import msgspec

from raftkit.commands.grade.gradebook import PartGrade, StudentGrade, TestGrade, sum_points
from raftkit.commands.grade.people.decision import Decision
from raftkit.commands.grade.people.late_days import LateRule
from raftkit.commands.grade.submissions.submission import Attempt
from raftkit.support.text import pluralize

EXCUSED = ("ex", "excused", "exempt")
"""Canvas exports ``EX`` in every language, and its import takes it in any case."""


def kept_mark(mark: str, decision: Decision) -> str:
    """Return the course system's mark if the import must leave it alone; an excuse stays unless the staff objects."""
    stays = mark.casefold() in EXCUSED if decision.overwrite is None else not decision.overwrite
    return mark if stays else ""


def decided_grade(grade: StudentGrade, decision: Decision, rule: LateRule, attempt: Attempt) -> StudentGrade:
    """Return a grade as it was decided, by the staff and by the rubric's rule for late days."""
    late_days = rule.known_days(attempt) if decision.late is None else decision.late
    if decision.points is not None:
        told = f"{_points_text(decision.points)} set by hand"
        points: float | None = float(decision.points)
    else:
        grade = _with_tests(grade, decision.tests)
        days = late_days or 0
        cost = rule.taken(days)
        told = ", ".join(_told(decision, days, cost))
        points = grade.points
        if points is not None:
            # By way of text, because the float 3.33 is not exactly 333/100.
            left = Fraction(str(points)) * (1 - cost) * (1 - decision.share) - decision.minus
            points = float(round(max(left, Fraction(0)), 2))
    return msgspec.structs.replace(
        grade,
        points=points,
        late_days=late_days,
        decision=": ".join(filter(None, (told, decision.reason))),
        is_by_hand=decision.points is not None,
        tests_by_hand=len(decision.tests) if decision.points is None else 0,
    )


def _with_tests(grade: StudentGrade, points: dict[str, Fraction]) -> StudentGrade:
    """A grade in which some tests have points set by hand."""
    if not points:
        return grade
    tests = tuple(
        msgspec.structs.replace(test, points=float(points[test.name])) if test.name in points else test
        for test in grade.tests
    )
    changed = {test.part for test in tests if test.name in points}
    parts = tuple(_summed(part, tests) if part.name in changed else part for part in grade.parts)
    return msgspec.structs.replace(
        grade, tests=tests, parts=parts, points=sum_points([part.points for part in parts])
    )


def _summed(part: PartGrade, tests: Sequence[TestGrade]) -> PartGrade:
    """The tests' points are rounded, but three tests with all of their 3.33 points are still worth 10."""
    own = [test for test in tests if test.part == part.name]
    has_all = all(test.points == test.max_points for test in own)
    points = part.max_points if has_all else sum_points([test.points for test in own])
    return msgspec.structs.replace(part, points=points)


def _told(decision: Decision, days: int, cost: Fraction) -> Iterator[str]:
    if decision.tests:  # without a name or a number: students read this, and a test may be hidden
        yield f"{pluralize(len(decision.tests), 'test')} with points set by hand"
    if days:
        price = f"{float(cost * 100):g}% less" if cost else "but this rubric has no deduction for late days"
        yield f"{days} {'day' if days == 1 else 'days'} late, {price}"
    if decision.share:
        yield f"{float(decision.share * 100):g}% less"
    if decision.minus:
        yield f"{_points_text(decision.minus)} less"


def _points_text(points: Fraction) -> str:
    return f"{float(points):g} {'point' if points == 1 else 'points'}"
