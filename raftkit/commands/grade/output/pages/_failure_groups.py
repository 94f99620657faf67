"""Failing runs, those with one reason together, as a stress run has them (``FailureSignature``)."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import NamedTuple

from raftkit.commands.grade.gradebook import RunGrade, StudentGrade, TestGrade
from raftkit.explain.server_names import short_headline
from raftkit.runs.batch.failure_signature import FailureSignature


class Case(NamedTuple):
    """One failing run, with whose it is."""

    student: StudentGrade
    test: TestGrade
    run: RunGrade

    @property
    def broke(self) -> FailureSignature:
        """What broke; the verdict where a run says no more."""
        return self.run.broke or FailureSignature(kind=self.run.verdict.value)


@dataclass(frozen=True, slots=True)
class Problem:
    """What broke, and all runs in which it did; there is at least one."""

    cases: tuple[Case, ...]

    @property
    def told(self) -> Case:
        """The one to show: the first of those of which most is known."""
        return max(self.cases, key=lambda case: case.run.detail)

    @property
    def headline(self) -> str:
        """``LeaderCompletenessViolated: the leader of term 2 lacks ...``."""
        broke = self.told.broke
        kind = broke.kind.replace("_", " ") if broke.kind.islower() else broke.kind
        if (failure := self.told.run.failure) and failure.blame:
            kind = failure.title
        return f"{kind}: {short_headline(broke.summary)}" if broke.summary else kind

    @property
    def place(self) -> str:
        """Where it broke each time, as far as that is known."""
        return self.told.broke.place

    @property
    def tests(self) -> dict[str, int]:
        """In which tests, and in how many runs of each."""
        counts: dict[str, int] = {}
        for case in self.cases:
            counts[case.test.name] = counts.get(case.test.name, 0) + 1
        return counts

    @property
    def students(self) -> dict[str, StudentGrade]:
        """Whose, by their keys, in the gradebook's order."""
        return {case.student.key: case.student for case in self.cases}


def failing(students: Iterable[StudentGrade]) -> Iterator[Case]:
    """Yield every run that costs points, in the gradebook's order."""
    for student in students:
        for test in student.tests:
            for run in test.runs:
                if not run.has_passed and not run.unjudged:
                    yield Case(student, test, run)


def problems(cases: Iterable[Case]) -> list[Problem]:
    """Return what broke, by first appearance."""
    groups: dict[tuple[str, str, str], list[Case]] = {}
    for case in cases:
        groups.setdefault(case.broke.key, []).append(case)
    return [Problem(tuple(group)) for group in groups.values()]
