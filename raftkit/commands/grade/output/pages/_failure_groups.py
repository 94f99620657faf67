"""Failing runs, those with one reason together, as a stress run has them (``FailureSignature``)."""

from collections import Counter
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import NamedTuple

from raftkit.commands.grade.gradebook import RunGrade, StudentGrade, TestGrade
from raftkit.explain.server_names import short_headline
from raftkit.model import Result
from raftkit.report.defects import find_defects
from raftkit.report.failure.short_failure import cause_of, has_cause, short_place
from raftkit.report.failure.source_listing import code_place
from raftkit.report.reported_result import ReportedResult
from raftkit.runner.explaining.failure_signature import FailureSignature
from raftkit.support.text import shorten

COMPLAINTS = ("TestFailed", "TestLimitExceeded")
NOT_LINEARIZABLE = "a client got a result that is not linearizable"
"""Instead of that check's summary, which consists of raw values."""
LONGEST_HEADLINE = 160
LONGEST_CAUSE = 240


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
        """What the check has seen, in words: ``the leader of term 2 lacks ...``."""
        broke, failure = self.told.broke, self.told.run.failure
        text = NOT_LINEARIZABLE if broke.kind == "NotLinearizable" else short_headline(broke.summary)
        text = shorten(text, LONGEST_HEADLINE) or broke.kind.replace("_", " ")
        return f"{text} ({failure.blame.words})" if failure and failure.blame else text

    @property
    def defect(self) -> str:
        """The mistake in one student's code if it is known, or else the headline."""
        failure = self.told.run.failure
        return (failure.code.headline if failure and failure.code else "") or self.headline

    @property
    def place(self) -> str:
        """Where it broke each time, as far as that is known."""
        return self.told.broke.place

    @property
    def tests(self) -> dict[str, int]:
        """In which tests, and in how many runs of each. A cause holds only for the runs with an instrumented rerun."""
        return Counter(case.test.name for case in self.cases if not self._is_uninstrumented(case))

    @property
    def uninstrumented_tests(self) -> dict[str, int]:
        """The same for the runs that only have the same symptom as one with a cause."""
        return Counter(case.test.name for case in self.cases if self._is_uninstrumented(case))

    def _is_uninstrumented(self, case: Case) -> bool:
        return _has_own_cause(self.told) and not _has_own_cause(case)

    @property
    def students(self) -> dict[str, StudentGrade]:
        """Whose, by their keys, in the gradebook's order."""
        return {case.student.key: case.student for case in self.cases}

    def cause_for(self, student: StudentGrade) -> str:
        """Why it broke for one of its students, and where; empty if the headline says all that is known."""
        failures = (case.run.failure for case in self.cases if case.student.key == student.key)
        if (failure := next(filter(None, failures), None)) is None:
            return ""
        label, text = cause_of(failure)
        is_bare = failure.explanation is not None and failure.explanation.bare_cause is not None
        is_told = label == "cause" or is_bare or failure.kind == "ProcessDied"
        said = text if is_told else failure.blame.text if failure.blame else ""
        if label == "hint":
            said = f"hint: {text}"
        return "; ".join(filter(None, [said, code_place(failure.code) if failure.code else ""]))


class KnownCause(NamedTuple):
    """What an instrumented run has shown, and where in the student's code; ``place`` may be empty."""

    text: str
    place: str
    test: str


def known_cause(case: Case) -> KnownCause | None:
    """Return the cause of this very run, or a hint that says so; None if the run has only a symptom."""
    failure = case.run.failure
    if failure is None or not has_cause(failure):
        return None
    label, text = cause_of(failure)
    if label == "hint":
        text = f"hint: {text}"
    elif failure.code and failure.code.headline:
        text = failure.code.headline
    elif label != "cause":
        text = Problem((case,)).headline  # a crash, whose line is known
    return KnownCause(shorten(text, LONGEST_CAUSE), short_place(failure), case.test.name)


def known_causes(cases: Iterable[Case]) -> list[KnownCause]:
    """Return the causes of one student's runs, each once. Two at the same line are one."""
    known = [(case, cause) for case in cases if (cause := known_cause(case))]
    # A tester has the same complaint for many bugs, so a complaint's line says nothing about other runs.
    located = {_mistake(case) for case, cause in known if cause.place and case.broke.kind not in COMPLAINTS}
    causes: dict[str, KnownCause] = {}
    for case, cause in known:
        # Only some runs of a problem get a line. The texts of the others differ in times and servers.
        if cause.place or _mistake(case) not in located:
            causes.setdefault(cause.place or cause.text, cause)
    return list(causes.values())


def _mistake(case: Case) -> tuple[str, ...]:
    """Return what broke and the kind of its cause, without times and servers."""
    explanation = case.run.failure.explanation if case.run.failure else None
    return (*case.broke.key, explanation.cause if explanation else "")


def _has_own_cause(case: Case) -> bool:
    return case.run.failure is not None and has_cause(case.run.failure)


def failing(students: Iterable[StudentGrade]) -> Iterator[Case]:
    """Yield every run that costs points, in the gradebook's order."""
    for student in students:
        for test in student.tests:
            for run in test.failed_runs:
                yield Case(student, test, run)


def student_problems(student: StudentGrade) -> list[Problem]:
    """Return one student's defects, in the order of ``raftkit test``. A group's failure stands for all its runs."""
    cases: dict[ReportedResult, list[Case]] = {}
    for problem in problems(failing([student])):
        # A tester has the same complaint for many bugs, so a test's own cause counts before that of its group.
        own = {
            case.test.name: failure
            for case in problem.cases
            if (failure := case.run.failure) and failure.kind in COMPLAINTS and failure.where
        }
        for case in problem.cases:
            test, run = case.test, case.run
            failure = own.get(test.name, problem.told.run.failure)
            key = () if failure and has_cause(failure) else problem.told.broke.key
            result = Result(
                id=test.name, part=test.part, title="", verdict=run.verdict, seed=0, failure=failure
            )
            cases.setdefault(ReportedResult(result=result, repeat="", group=key), []).append(case)
    return [
        Problem(tuple(case for record in (*defect.records, *defect.likely) for case in cases[record]))
        for defect in find_defects(cases)
    ]


def problems(cases: Iterable[Case]) -> list[Problem]:
    """Return what broke, by first appearance."""
    groups: dict[tuple[str, str, str], list[Case]] = {}
    for case in cases:
        groups.setdefault(case.broke.key, []).append(case)
    return [Problem(tuple(group)) for group in groups.values()]
