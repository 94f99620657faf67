"""Sorts the failures of a run into defects, the most basic first. Every view of a run takes its order from here.

One bug fails many tests, and a different check may notice it in each. So a defect is a line of the implementation,
or else a kind of wrong step. Only a failure without either is known by its check.

Defects in earlier parts of the lab are listed first. Within a part, functions that are not written yet come
first, then defects with a cause, then those that fail the most tests. Of the defects that only storms have found,
those that can cost points come first.
"""

from collections.abc import Iterable
from dataclasses import dataclass, field
from pathlib import PurePath
from typing import Any

from raftkit.course.names import LAB_TESTS
from raftkit.model import NEVER_SYNCS, CodeBasis, Failure, Verdict
from raftkit.report.reported_result import ReportedResult
from raftkit.report.short_failure import has_cause, headline, own_frames
from raftkit.support.text import without_numbers


@dataclass(slots=True)
class Defect:
    """Results with one reason. If they are all inconclusive, the reason may not be in the implementation.

    Attributes:
        likely: Further results that probably have this reason: vacuous ones, and failures that were not watched.
    """

    records: list[ReportedResult]
    likely: list[ReportedResult] = field(default_factory=list)

    @property
    def shown(self) -> ReportedResult:
        """The result to report: the first with a line of code, else the first with details; if possible, a kept one."""
        return min(
            self.records, key=lambda each: (not each.failure.code, not each.result.failure, not each.folder)
        )

    @property
    def is_inconclusive(self) -> bool:
        """Whether it says nothing against the implementation."""
        return self.shown.result.verdict.is_inconclusive

    @property
    def is_total_limit(self) -> bool:
        """Whether it is only the run's time that has ended. Other defects often use that time up."""
        return self.shown.result.is_over_total_limit

    @property
    def is_unwritten(self) -> bool:
        """Whether it is a function that does not do its work yet."""
        return (code := self.shown.failure.code) is not None and code.basis is CodeBasis.UNWRITTEN

    @property
    def part(self) -> int:
        """The position of the earliest part of the lab in which it fails a test. Other parts follow the lab's."""
        parts = {each.result.part for each in self.records}
        return next((place for place, part in enumerate(LAB_TESTS) if part in parts), len(LAB_TESTS))

    @property
    def tests(self) -> list[str]:
        """The names of its tests, and then those of the likely results."""
        return [*dict.fromkeys(each.result.id for each in (*self.records, *self.likely))]

    def as_json(self) -> dict[str, Any]:
        """Return it for a report."""
        shown, code = self.shown, self.shown.failure.code
        return {
            "headline": headline(shown),
            "code": code and {"file": code.file, "line": code.line, "basis": code.basis},
            "inconclusive": self.is_inconclusive,
            "folder": shown.folder,
            "needs": shown.needs and {"text": shown.needs.text, "can_cost_points": shown.can_cost_points},
            "tests": [{"id": each.result.id, "seed": each.result.seed} for each in self.records],
            "likely": [{"id": each.result.id, "seed": each.result.seed} for each in self.likely],
        }


def find_defects(records: Iterable[ReportedResult]) -> list[Defect]:
    """Return the defects of results that did not pass, the one to start with first.

    Each part of the lab builds on those before it, so earlier parts come first. Within a part, an unwritten function
    comes first, then what has a cause, then what fails the most tests, then the order of the results.
    """
    by_key: dict[tuple[str, ...], Defect] = {}
    for record in records:
        by_key.setdefault(defect_key(record), Defect([])).records.append(record)
    found = sorted(by_key.values(), key=_rank)
    with_line = [defect for defect in found if defect.shown.failure.code]
    for defect in [each for each in found if not each.shown.failure.code]:
        if reason := next((other for other in with_line if _is_likely_from(defect, other)), None):
            reason.likely += defect.records
            found.remove(defect)
    return found


def defect_key(record: ReportedResult) -> tuple[str, ...]:
    """Return what is equal for the failures of one defect."""
    failure, code = record.failure, record.failure.code
    if record.group:
        return record.group
    if failure.explanation and failure.explanation.cause == NEVER_SYNCS:
        return (NEVER_SYNCS,)
    if code and code.basis in (CodeBasis.UNWRITTEN, CodeBasis.PATH):
        return PurePath(code.file).name, code.function
    if code:
        return PurePath(code.file).name, str(code.line)
    if frames := own_frames(failure):
        return PurePath(frames[0].file).name, frames[0].line
    if failure.explanation and failure.explanation.cause:
        return (failure.explanation.cause,)
    if record.result.verdict is Verdict.VACUOUS or failure.kind == "SuiteError":
        return failure.kind, failure.summary  # it says what the test has missed
    return _check(failure)


def _check(failure: Failure) -> tuple[str, str]:
    return failure.title, without_numbers(failure.variant)


def _rank(defect: Defect) -> tuple[int, ...]:
    is_unexplained = not has_cause(defect.shown.failure)
    is_last = defect.is_inconclusive, defect.is_total_limit
    points = (True, None, False).index(defect.shown.can_cost_points)
    return *is_last, defect.part, points, not defect.is_unwritten, is_unexplained, -len(defect.tests)


def _is_likely_from(results: Defect, reason: Defect) -> bool:
    """Whether results without a line probably follow from a defect that has one.

    A test cannot reach its situation while a function of its part is unwritten: no server restarts from a snapshot if
    ``Snapshot`` is empty. A failure that was too long to be watched goes with watched ones of the same check.
    """
    if all(each.result.verdict is Verdict.VACUOUS for each in results.records):
        return reason.is_unwritten and reason.part == results.part
    checks = {_check(each.failure) for each in reason.records}
    return all(each.failure.is_watch_deferred and _check(each.failure) in checks for each in results.records)
