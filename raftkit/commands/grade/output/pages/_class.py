"""The staff's page of the class: the grades with their causes, what to decide, and which tests fail."""

from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass
from statistics import fmean, median

from raftkit.commands.grade.gradebook import Gradebook, StudentGrade, TestGrade
from raftkit.commands.grade.output.pages._failure_groups import (
    Case,
    KnownCause,
    Problem,
    failing,
    known_cause,
    known_causes,
    problems,
)
from raftkit.commands.grade.output.pages._templates import points, render_page
from raftkit.commands.grade.question import Topic, under_headings

CLASS_PAGE = "index.html"
BINS = 10
TALLEST = 160
"""Height of the highest bar, in the picture's units."""
MOST_REASONS = 8
MOST_CAUSES = 2
"""In the row of a student, whose report has all."""
MOST_NAMED = 5
"""Students who are named beside a reason; the table has all."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Bin:
    """How many students have so many points."""

    least: float
    students: int
    height: float
    text: str


@dataclass(frozen=True, slots=True, kw_only=True)
class LostPoints:
    """Why a student has lost points, apart from the total limit.

    Attributes:
        causes: Those that instrumented runs have shown.
        unexplained: The failed tests of which no run has shown a cause.
        symptom: What the first of those tests has seen.
    """

    causes: Sequence[KnownCause]
    unexplained: Sequence[str]
    symptom: str


@dataclass(frozen=True, slots=True, kw_only=True)
class ClassTest:
    """One test, over the class.

    Attributes:
        failed_by: Students who did not earn all of its points.
        judged: Students of whom it is known.
        open: Students of whom it is not.
        pass_rate: Of all runs that were judged, in percent.
        mean_points: Of those of whom it is known; None when there are none.
        problems: What broke, that of most students first.
        causes: The first known cause of each student who has one in this test.
    """

    name: str
    part: str
    max_points: float
    failed_by: int
    judged: int
    open: int
    pass_rate: int
    mean_points: float | None
    problems: Sequence[Problem]
    causes: Sequence[tuple[StudentGrade, KnownCause]]

    @property
    def lost(self) -> float:
        """What it costs a student, on average."""
        return self.max_points - self.mean_points if self.mean_points is not None else 0.0


def class_page(book: Gradebook) -> bytes:
    """Return the content of ``index.html``. It is for the staff: it shows what students may not see."""
    known = [student.points for student in book.students if student.points is not None]
    names = Counter(student.student for student in book.students)
    runs = [run for student in book.students for test in student.tests for run in test.runs]
    return render_page(
        "class.html",
        book=book,
        questions=under_headings(book.to_decide),
        by_key={student.key: student for student in book.students},
        maybe_late={key for each in book.to_decide if each.topic is Topic.LATE for key in each.students},
        not_isolated=[student for student in book.students if student.ran_without_isolation],
        claims=sum(run.is_claim for run in runs),
        has_refused=any(student.refused for student in book.students),
        namesakes={name for name, count in names.items() if count > 1},
        by_points=sorted(book.students, key=lambda student: (student.points is not None, student.points)),
        lost={student.key: _lost_points(student) for student in book.students},
        most_causes=MOST_CAUSES,
        bins=_bins(known, book.max_points),
        summary=_summary(known, book),
        tests=sorted(_tests(book.students), key=lambda test: -test.lost),
        most_reasons=MOST_REASONS,
        most_named=MOST_NAMED,
        runs=len(runs),
        cpu_seconds=sum(run.cpu_seconds for run in runs),
        lab_seconds=sum(run.lab_seconds for run in runs),
    )


def _lost_points(student: StudentGrade) -> LostPoints:
    cases = [case for case in failing([student]) if not case.run.is_over_total_limit]
    explained = {case.test.name for case in cases if known_cause(case)}
    others = [case for case in cases if case.test.name not in explained]
    return LostPoints(
        causes=known_causes(cases),
        unexplained=list(dict.fromkeys(case.test.name for case in others)),
        symptom=Problem((others[0],)).headline if others else "",
    )


def _bins(known: Sequence[float], max_points: float) -> list[Bin]:
    """Ten of one width; the last holds full marks as well."""
    if not known or not max_points:
        return []
    counts = [0] * BINS
    for value in known:
        counts[min(BINS - 1, int(BINS * value / max_points))] += 1
    width = max_points / BINS
    return [
        Bin(
            least=index * width,
            students=count,
            height=round(TALLEST * count / max(counts), 1),
            text=f"{points(index * width)} to {points((index + 1) * width)}: {count}",
        )
        for index, count in enumerate(counts)
    ]


def _summary(known: Sequence[float], book: Gradebook) -> list[tuple[str, str]]:
    if not known:
        return []
    found = [
        ("median", points(median(known))),
        ("mean", points(fmean(known))),
        ("full marks", str(sum(value == book.max_points for value in known))),
        ("no points", str(sum(value == 0 for value in known))),
    ]
    left = len(book.students) - len(known)
    return [*found, ("no total yet", str(left))] if left else found


def _tests(students: Sequence[StudentGrade]) -> list[ClassTest]:
    """Every test, in the rubric's order, by those whose submission was run."""
    grades: dict[tuple[str, str], list[TestGrade]] = {}
    for student in students:
        for test in () if student.refused else student.tests:
            grades.setdefault((test.part, test.name), []).append(test)
    cases: dict[tuple[str, str], list[Case]] = {}
    for case in failing(students):
        cases.setdefault((case.test.part, case.test.name), []).append(case)
    return [_test(grades[key], cases.get(key, [])) for key in grades]


def _test(grades: Sequence[TestGrade], cases: Sequence[Case]) -> ClassTest:
    causes: dict[str, tuple[StudentGrade, KnownCause]] = {}
    for case in cases:
        if cause := known_cause(case):
            causes.setdefault(case.student.key, (case.student, cause))
    known = [grade.points for grade in grades if grade.points is not None]
    judged = sum(grade.judged for grade in grades)
    return ClassTest(
        name=grades[0].name,
        part=grades[0].part,
        max_points=grades[0].max_points,
        failed_by=sum(value < grades[0].max_points for value in known),
        judged=len(known),
        open=len(grades) - len(known),
        pass_rate=round(100 * sum(grade.passed for grade in grades) / judged) if judged else 0,
        mean_points=fmean(known) if known else None,
        problems=sorted(problems(cases), key=lambda problem: -len(problem.students)),
        causes=list(causes.values()),
    )
