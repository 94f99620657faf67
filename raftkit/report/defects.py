"""Sorts the failures of a run into defects, the most basic first. Every view of a run takes its order from here.

One bug fails many tests, and a different check may notice it in each. So a defect is a line of the implementation,
or else a kind of violation. Only a failure without either is known by its check. Several lines are one defect if one
change mends them: they are forms of a well-known bug, or the same kind of step in the same piece of code.

Defects in earlier parts of the lab are listed first. Within a part, functions that are not written yet come
first, then defects with a cause, then unsafe ones, then those that fail the most tests. Of the defects that only
storms have found, those that can cost points come first.

A limit is the exception to the order of the parts, because no later part builds on it. Too many RPCs in 2B are listed
after the last bug of 2C and 2D, and so after every unwritten function that comes before that bug. An unwritten
function alone does not postpone a limit.
"""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field, replace
from itertools import chain, product
from pathlib import PurePath
from typing import Any

from raftkit.course.complaints import is_about_budget, is_wrong_at_any_pace
from raftkit.course.names import part_in_course
from raftkit.model import (
    NEVER_SYNCS,
    Code,
    CodeBasis,
    Explanation,
    Failure,
    UnrelatedStep,
    Verdict,
    paper_rules,
)
from raftkit.model.failure_kinds import Trait, has_trait, is_crash, is_unsafe, rule_of
from raftkit.report.failure.rows import own_frames
from raftkit.report.failure.short_failure import UNRELATED, has_cause
from raftkit.report.files.places import report_json, with_json_paths
from raftkit.report.reported_result import ReportedResult
from raftkit.support.text import without_numbers

OTHER_PARTS = "other"
"""It sorts behind the course's parts, whose names begin with a digit."""


@dataclass(slots=True)
class Defect:
    """Results with one reason. If they are all inconclusive, the reason may not be in the implementation.

    Attributes:
        likely: Further results that probably have this reason: vacuous ones, and failures without an
            instrumented rerun.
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
    def is_unsafe(self) -> bool:
        """Whether one of its failures shows lost or wrong data, a broken rule of safety, or a crash."""
        return any(_is_unsafe(record) for record in self.records)

    @property
    def is_over_budget(self) -> bool:
        """Whether all its failures are about a count of RPCs, a size, or the speed of a service."""
        return all(_is_over_budget(record.failure) for record in self.records)

    @property
    def is_over_time(self) -> bool:
        """Whether all its failures are about a limit on a whole test, such as its time."""
        return all(rule_of(record.failure.kind) is paper_rules.LIMITS for record in self.records)

    @property
    def part(self) -> str:
        """The earliest part of the course in which it fails a test, or else ``OTHER_PARTS``."""
        results = (record.result for record in self.records)
        return min(part_in_course(result.id, result.part) or OTHER_PARTS for result in results)

    @property
    def tests(self) -> list[str]:
        """The names of its tests, and then those of the likely results."""
        return [*dict.fromkeys(each.result.id for each in (*self.records, *self.likely))]

    def as_json(self) -> dict[str, Any]:
        """Return it for a report."""
        shown, code = self.shown, self.shown.failure.code
        return {
            **report_json(shown, "warning" if self.is_inconclusive else "error"),
            "code": code
            and with_json_paths(
                {"file": code.file, "line": code.line, "basis": code.basis}, shown.implementation
            ),
            "inconclusive": self.is_inconclusive,
            "folder": shown.folder,
            "needs": shown.needs and {"text": shown.needs.text, "can_cost_points": shown.can_cost_points},
            "tests": [{"id": each.result.id, "seed": each.result.seed} for each in self.records],
            "likely": [{"id": each.result.id, "seed": each.result.seed} for each in self.likely],
        }


def find_defects(records: Iterable[ReportedResult]) -> list[Defect]:
    """Return the defects of results that did not pass, the one to start with first.

    The module's docstring describes the order. Defects of equal rank keep the order of the results.
    """
    found = sorted(_with_their_likes([*records]), key=_rank)
    with_line = [defect for defect in found if defect.shown.failure.code]
    for defect in [each for each in found if not each.shown.failure.code]:
        if reason := next((other for other in with_line if _is_likely_from(defect, other)), None):
            reason.likely += [*defect.records, *defect.likely]
            found.remove(defect)
    return _with_limits_postponed(found)


def _with_limits_postponed(ranked: list[Defect]) -> list[Defect]:
    """Move each defect that only exceeds a limit behind the last one that is more serious."""
    ordered: list[Defect] = []
    for defect in reversed(ranked):
        place = 0
        for number, later in enumerate(ordered, 1):
            if _is_more_serious(later, defect):
                place = number
        ordered.insert(place, defect)
    return ordered


def _is_more_serious(defect: Defect, limit: Defect) -> bool:
    if limit.is_unwritten or defect.is_unwritten or defect.is_inconclusive:
        return False
    if limit.is_over_budget:
        return not (defect.is_over_budget or defect.is_total_limit)
    # A test that runs out of time may hang, and then it is as basic as any other failure to make progress.
    return limit.is_over_time and defect.is_unsafe and not defect.is_over_time


def _is_unsafe(record: ReportedResult) -> bool:
    failure = record.failure
    if failure.kind == "TestFailed":
        return is_wrong_at_any_pace(failure)
    # The checks of a step, such as CommandLost, also see lost data, but faults can excuse them.
    has_wrong_data = rule_of(failure.kind) in (paper_rules.STATE_MACHINE_SAFETY, paper_rules.LINEARIZABILITY)
    return has_wrong_data or is_unsafe(record.result.verdict, failure.kind)


def _is_over_budget(failure: Failure) -> bool:
    if failure.kind == "TestFailed":
        return is_about_budget(failure)
    return has_trait(failure.kind, Trait.BUDGET)


def _with_their_likes(records: list[ReportedResult]) -> list[Defect]:
    """Return the defects. A failure probably shares that of the one that had the instrumented rerun in its place."""
    keys = {record.folder: defect_key(record) for record in records if record.folder}

    def is_guessed(record: ReportedResult) -> bool:
        return record.like in keys and keys[record.like] != defect_key(record)

    defects = [*map(Defect, _by_bug([record for record in records if not is_guessed(record)]))]
    by_folder = {record.folder: defect for defect in defects for record in defect.records}
    for record in filter(is_guessed, records):
        by_folder[record.like].likely.append(record)
    return defects


def with_instrumented_likes(records: Sequence[ReportedResult]) -> list[ReportedResult]:
    """Point each stored failure without an instrumented rerun to one of the same check that had one, if any.

    A batch keeps several runs with the same symptom, and looks for the line in only one of them.
    """
    instrumented: dict[tuple[str, str], str] = {}
    for record in sorted(records, key=lambda each: not each.failure.code):
        if _was_instrumented(record.failure):
            instrumented.setdefault(_check(record.failure), record.folder)
    return [
        record
        if _was_instrumented(record.failure) or own_frames(record.failure)
        else replace(record, like=instrumented.get(_check(record.failure), ""))
        for record in records
    ]


def _was_instrumented(failure: Failure) -> bool:
    return bool(failure.code or failure.fields or failure.watch_note)


def findings_in(defects: Sequence[Defect], known: Sequence[ReportedResult] = ()) -> list[ReportedResult]:
    """Return the findings in the runs of these defects, one for each bug that is neither a defect nor ``known``."""
    records = [record for defect in defects for record in defect.records]
    steps = [
        _as_own_failure(record, step)
        for record in records
        if record.failure.explanation
        for step in record.failure.explanation.findings
    ]
    # The steps come last, so a group begins with one only if that bug has no other report.
    groups = _by_bug([*records, *known, *steps]) if steps else []
    return [same[0] for same in groups if same[0].failure.kind == UNRELATED]


def _as_own_failure(record: ReportedResult, step: UnrelatedStep) -> ReportedResult:
    """Return a result as if one of its findings had failed it."""
    failure = Failure(
        kind=UNRELATED,
        summary=step.code.headline,
        explanation=Explanation(source="", rule="", broken_by=step.text, cause=step.cause),
        code=step.code,
        advice=step.advice,
        fields=step.fields,
        witness=step.witness,
    )
    result = replace(record.result, failure=failure, drawn="")
    return ReportedResult(
        result=result, repeat=record.repeat, argument=record.argument, implementation=record.implementation
    )


def _by_bug(records: list[ReportedResult]) -> list[list[ReportedResult]]:
    """Group the results of one bug, also those that are alike only through a third. All keep their order."""
    places: dict[tuple[str, ...], list[int]] = {}
    for number, record in enumerate(records):
        places.setdefault(defect_key(record), []).append(number)
    groups: list[list[int]] = []
    for numbers in places.values():
        alike = [
            group
            for group in groups
            if any(_is_one_bug(records[one], records[other]) for one, other in product(numbers, group))
        ]
        groups = [*(group for group in groups if group not in alike), sorted(chain(numbers, *alike))]
    return [[records[number] for number in group] for group in sorted(groups)]


def _is_one_bug(first: ReportedResult, second: ReportedResult) -> bool:
    """Whether one change mends two failures, although other lines are marked in them.

    The same kind of step is not enough: a vote that is not saved and an entry that is not saved are two bugs.
    """
    one, other = first.failure, second.failure
    if one.code is None or other.code is None or first.group or second.group:
        return False
    if one.code.pattern and one.code.pattern is other.code.pattern:
        return True
    if not _cause(one) or _cause(one) != _cause(other) or _caller(one.code) != _caller(other.code):
        return False
    is_same_function = (one.code.file, one.code.function) == (other.code.file, other.code.function)
    has_same_advice = one.advice == other.advice and one.code.basis is not CodeBasis.CRASH
    return (
        (is_same_function and has_same_advice)
        or _leads_through(one.code, other.code)
        or _leads_through(other.code, one.code)
    )


def _leads_through(code: Code, other: Code) -> bool:
    """Whether the lines that led to one violation include the marked line of another.

    Without a proved line, the mark may stand anywhere on the way: at a write, or at the save that comes too late for
    it. Then all lines of the report count.
    """
    are_unproved = code.basis is other.basis is CodeBasis.PATH
    lines = (*code.lines, *code.excerpt) if are_unproved else code.lines
    return any((line.file, line.line) == other.line_to_mend for line in lines)


def _caller(code: Code) -> tuple[str, ...]:
    """An accessor crashes for each caller that asks too much of it, and each of these is a bug of its own."""
    return (PurePath(code.caller.file).name, str(code.caller.line)) if code.caller else ()


def _cause(failure: Failure) -> str:
    return failure.explanation.cause if failure.explanation else ""


def defect_key(record: ReportedResult) -> tuple[str, ...]:
    """Return the place of a failure. Failures at one place are one defect, and a defect may have further places."""
    failure, code = record.failure, record.failure.code
    if record.group:
        return record.group
    if failure.explanation and failure.explanation.cause == NEVER_SYNCS:
        return (NEVER_SYNCS,)
    if code and code.basis in (CodeBasis.UNWRITTEN, CodeBasis.PATH):
        return PurePath(code.file).name, code.function
    if code:
        file, line = code.line_to_mend
        return PurePath(file).name, str(line), *_caller(code)
    if frames := own_frames(failure):
        if failure.kind == "BusyLoop" and frames[0].file.endswith(".go"):
            return _check(failure)  # its line is a sample, and differs from run to run
        callers = frames[1:] if is_crash(failure.kind) else []
        return PurePath(frames[0].file).name, *dict.fromkeys(each.line for each in (frames[0], *callers))
    if failure.explanation and failure.explanation.cause:
        return (failure.explanation.cause,)
    if record.result.verdict is Verdict.VACUOUS or failure.kind == "SuiteError":
        return failure.kind, failure.summary  # it says what the test has missed
    return _check(failure)


def _check(failure: Failure) -> tuple[str, str]:
    return failure.title, without_numbers(failure.variant)


def _rank(defect: Defect) -> tuple[int | str, ...]:
    is_unexplained = not has_cause(defect.shown.failure)
    is_last = defect.is_inconclusive, defect.is_total_limit
    points = (True, None, False).index(defect.shown.can_cost_points)
    within_part = not defect.is_unwritten, is_unexplained, not defect.is_unsafe, -len(defect.tests)
    return *is_last, defect.part, points, *within_part


def _is_likely_from(results: Defect, reason: Defect) -> bool:
    """Whether results without a line probably follow from a defect that has one.

    A test cannot reach its situation while a function of its part is unwritten: no server restarts from a snapshot if
    ``Snapshot`` is empty. A failure that was too long for an instrumented rerun goes with those of the same check that
    had one.
    """
    if all(each.result.verdict is Verdict.VACUOUS for each in results.records):
        # The suite `kv` has tests of the course's parts, and others.
        is_same_suite = reason.shown.result.part == results.shown.result.part
        return reason.is_unwritten and (reason.part == results.part or is_same_suite)
    checks = {_check(each.failure) for each in reason.records}
    return all(each.failure.is_watch_deferred and _check(each.failure) in checks for each in results.records)
