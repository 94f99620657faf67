"""Questions about late days that were not counted."""

from raftkit.commands.grade.people.decisions import Decision
from raftkit.commands.grade.people.late_days import LateRule
from raftkit.commands.grade.people.moodle_dates import days_in, read_date
from raftkit.commands.grade.question import Topic
from raftkit.commands.grade.submissions.same_code import some_names
from raftkit.commands.grade.submissions.submission import Attempt, Submission, UnpackedSubmission
from raftkit.commands.grade.to_decide._facts import ClassFacts, Questions, in_rubric

MOST_LATE_DAYS = 999
"""A decision takes no more."""


def rule(facts: ClassFacts) -> Questions:
    """Ask for what the rubric lacks to turn dates into deductions."""
    late, submissions = facts.rubric.late, _without_late_days(facts)
    if not late.share:
        names = [
            one.student
            for one in submissions
            if one.attempt.is_late or any(_possible_days(one.attempt, late))
        ]
        if not names:
            return
        text = f"the rubric has no deduction for late days, but some work is late: {some_names(names)}"
        offer = in_rubric("late: 10%", "or another deduction for each day")
    elif late.deadline and late.needs_zone(one.attempt for one in submissions):
        text = f"{facts.delivery.system} gives times in UTC, but the deadline has no time zone"
        offer = in_rubric(
            f"deadline: {late.deadline.astimezone():%Y-%m-%d %H:%M %z}",
            "instead of its deadline; the zone is this machine's",
        )
    elif late.deadline is None and any(one.attempt.at or one.attempt.written_date for one in submissions):
        text = "the submissions have dates, but the rubric has no `deadline:`"
        offer = in_rubric("deadline: YYYY-MM-DD 23:59", "fill in the day")
    else:
        return
    yield from facts.ask_class(Topic.DEADLINE, text, otherwise="the dates cost no points", offers=[offer])


def dates(facts: ClassFacts) -> Questions:
    """Ask once about all submissions of which nothing says when they came."""
    late, submissions = facts.rubric.late, _without_late_days(facts)
    has_marks = any(one.submission.attempt.is_late for one in facts.prepared)
    if facts.delivery.system == "Canvas" and (has_marks or late.deadline is None):
        return  # Canvas marks late work. But with a deadline in the rubric and no mark, it may know no due date.
    undated = [
        one.student
        for one in submissions
        if not (one.attempt.at or one.attempt.written_date or one.attempt.is_late)
    ]
    if late.share and undated:
        whose = f"of {some_names(undated)}" if len(undated) < len(submissions) else "of the submissions"
        yield from facts.ask_class(
            Topic.DATES,
            f"the dates {whose} are unknown; for each late student, write a decision such as `NAME: {{late: 2}}`",
            otherwise="these submissions count as on time",
        )


def late_work(facts: ClassFacts, one: UnpackedSubmission) -> Questions:
    """Ask for the days of a submission that may be late, if its date does not settle them."""
    late, attempt = facts.rubric.late, one.submission.attempt
    if not late.share or late.known_days(attempt) is not None:
        return
    moments, days = read_date(attempt.written_date), _possible_days(attempt, late)
    is_unclear = bool(attempt.written_date and late.deadline) and len(moments) != 1
    if not (attempt.is_late or is_unclear or any(days)):
        return
    if (marked := days_in(attempt.late_remark)) is not None:
        days.setdefault(marked, "as Moodle says")
    if not any(days):
        days[1] = "or another number of days"
    days.setdefault(0, "on time, or excused")
    yield from facts.ask(
        Topic.LATE,
        facts.undecided(one, _has_late_days),
        _doubt(facts, attempt, len(moments)),
        otherwise="it counts as on time",
        offers=[(f"late: {min(count, MOST_LATE_DAYS)}", meaning) for count, meaning in days.items()],
    )


def _possible_days(attempt: Attempt, late: LateRule) -> dict[int, str]:
    """Return the late days by each reading of the date, with that reading."""
    moments = read_date(attempt.written_date)
    if late.deadline is None:
        return {}
    if attempt.at:
        return {late.days(attempt): "by the rubric's deadline"}
    if len(moments) != 1:
        return {late.days_at(moment): f"if it means {moment:%Y-%m-%d %H:%M}" for moment in moments}
    own = (LateRule(deadline=each).days_at(moments[0]) for each in read_date(attempt.own_deadline))
    return dict.fromkeys(own, "by that date") | {late.days_at(moments[0]): "by the rubric's deadline"}


def _doubt(facts: ClassFacts, attempt: Attempt, readings: int) -> str:
    date = attempt.written_date
    marked = f"{facts.delivery.system} marks it as {attempt.late_remark or 'late'}"
    if not date or facts.rubric.late.deadline is None:
        return marked if attempt.late_remark else f"{marked}, but does not say by how many days"
    if readings != 1:
        return f'its date "{date}" ' + ("can be read in several ways" if readings else "cannot be read")
    if attempt.at:
        return f'{marked}, but its date "{date}" is within the rubric\'s deadline'
    if attempt.own_deadline:
        return f'its date is "{date}", and Moodle allows this student until "{attempt.own_deadline}"'
    return f'its date is "{date}", but this grading began with a raftkit that did not count such dates'


def _without_late_days(facts: ClassFacts) -> list[Submission]:
    return [
        one.submission
        for one in facts.prepared
        if one.submission.attempts and facts.undecided(one, _has_late_days)
    ]


def _has_late_days(decision: Decision) -> bool:
    return decision.late is not None
