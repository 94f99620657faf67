"""Warnings before a class is graded: students who may be late, and those that an import would miss."""

from collections.abc import Iterator, Sequence

from raftkit.commands.grade.people.decisions import Decisions
from raftkit.commands.grade.people.late_days import LateRule
from raftkit.commands.grade.people.roster import Roster
from raftkit.commands.grade.rubric import Rubric
from raftkit.commands.grade.submissions.delivery import Delivery
from raftkit.support.text import sanitize_line

MOST_NAMED = 8


def delivery_warnings(
    roster: Roster | None, delivery: Delivery, rubric: Rubric, decisions: Decisions
) -> Iterator[str]:
    """Warn of late days that were not counted, points that may be a slip, and what would disturb an import."""
    if rubric.late.share:
        yield from _undated(delivery, rubric.late, decisions)
    if above := decisions.above(rubric.max_points, {test.test.name: test.points for test in rubric.tests}):
        yield f"your decisions give more points than the rubric has: {_names(above)}"
    if unclear := [
        f"{name} (taken for {one}, not {' or '.join(more)})" for name, one, *more in delivery.unclear
    ]:
        advice = (
            "add the gradebook with --roster"
            if roster is None
            else "rename the files that were matched to the wrong student"
        )
        yield f"the names of some files fit several people's numbers; {advice}: {_names(unclear)}"
    if delivery.is_anonymous:
        yield (
            "Canvas has hidden the names, and imports no grades while they are hidden: enter the points from "
            "grades.csv in SpeedGrader, or turn off anonymous grading and download again"
        )
    if roster is None and delivery.system == "Moodle":
        yield (
            "if students submitted in groups, moodle.csv and feedback.zip would reach the wrong people: add Moodle's "
            "grading worksheet with --roster"
        )
    if roster is None:
        return
    if strangers := roster.strangers(delivery.submissions):
        yield f"these students are not in {roster.path.name}, so the import files leave them out: {_names(strangers)}"
    if roster.is_github:
        return
    if not roster.grade_heading:
        yield (
            f"{roster.path.name} has no column for the points: to fill in a column, use its heading as the "
            "title of the rubric"
        )
    elif roster.max_points is not None and roster.max_points < rubric.max_points:
        yield (
            f"the column {sanitize_line(roster.grade_heading)} allows up to {roster.max_points:g} points, but the "
            f"rubric gives up to {float(rubric.max_points):g}: the import may refuse more than {roster.max_points:g}"
        )


def _undated(delivery: Delivery, rule: LateRule, decisions: Decisions) -> Iterator[str]:
    """Whose late days cannot be counted, and what helps."""
    handed_in = [one for one in delivery.submissions if one.attempts and not decisions.has_late_days(one)]
    undated = [one for one in handed_in if not one.attempt.at]
    late = [one.student for one in undated if one.attempt.is_late]
    if rule.needs_zone(one.attempt for one in handed_in):
        yield (
            f"no late days are counted: {delivery.system} gives times in UTC, but the deadline has no time zone; "
            "write the deadline as 2026-09-24 23:59 +0200"
        )
    elif rule.deadline is None and len(undated) < len(handed_in):
        yield "no late days are counted: the rubric has no `deadline:`"
    if late:
        yield (
            "some submissions are late, but the number of days is unknown; write it into decisions.yaml: "
            f"{_names(late)}"
        )
    elif undated:
        names = f": {_names([one.student for one in undated])}" if len(undated) < len(handed_in) else ""
        yield (
            f"the dates of submissions are unknown{names}; these submissions count as not late, unless you write the "
            "late days into decisions.yaml, such as `late: 2` for two days"
        )


def _names(people: Sequence[str]) -> str:
    more = f" and {len(people) - MOST_NAMED} more" if len(people) > MOST_NAMED else ""
    return ", ".join(map(sanitize_line, people[:MOST_NAMED])) + more
