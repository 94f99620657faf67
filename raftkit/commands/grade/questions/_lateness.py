"""Questions about late days that were not counted."""

from dataclasses import replace
from datetime import datetime
from fractions import Fraction

from raftkit.commands.grade.people.decision import Decision
from raftkit.commands.grade.people.decision_record import NOTHING
from raftkit.commands.grade.people.late_days import LateRule
from raftkit.commands.grade.people.moodle_dates import contradicts_status, days_in, read_date
from raftkit.commands.grade.question import Topic
from raftkit.commands.grade.questions._facts import ClassFacts, Questions, effect_of_rubric, in_rubric
from raftkit.commands.grade.submissions.same_code import some_names
from raftkit.commands.grade.submissions.submission import Attempt, Person, Submission, UnpackedSubmission
from raftkit.support.text import pluralize

MOST_LATE_DAYS = 999
"""A decision takes no more."""


def rule(facts: ClassFacts) -> Questions:
    """Ask for what the rubric lacks to turn dates into deductions.

    Users never see ``about``. Its digest is in stored decisions, so its wording must not change.
    """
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
        about = "deduct this or another share for each day"
        offer = in_rubric(
            "late: 10%",
            "deduct 10% per day (you can edit the number)",
            _effect(facts, replace(late, share=Fraction(1, 10))),
        )
    elif late.deadline and late.needs_zone(one.attempt for one in submissions):
        text = f"{facts.delivery.system} gives times in UTC, but the deadline has no time zone"
        about = "instead of its deadline; the zone is this machine's"
        offer = in_rubric(
            f"deadline: {late.deadline.astimezone():%Y-%m-%d %H:%M %z}",
            "replace the deadline (this is your machine's time zone)",
            _effect(facts, replace(late, deadline=late.deadline.astimezone())),
        )
    elif late.deadline is None and any(one.attempt.at or one.attempt.written_date for one in submissions):
        text = "the submissions have dates, but the rubric has no `deadline:`"
        about = "fill in the day"
        offer = in_rubric("deadline: YYYY-MM-DD 23:59", "fill in the date")
    else:
        return
    yield from facts.ask_class(
        Topic.DEADLINE, text, otherwise="the dates cost no points", offers=[offer], about=about
    )


def _effect(facts: ClassFacts, late: LateRule) -> str:
    submissions = [one.submission for one in facts.prepared]
    effect = effect_of_rubric(facts, replace(facts.rubric, late=late), submissions)
    has_open_days = any(
        one.attempt.is_late and late.known_days(one.attempt) is None for one in _without_late_days(facts)
    )
    return f"{effect}; raftkit then asks for unknown late days" if effect and has_open_days else effect


def zone(facts: ClassFacts) -> Questions:
    """Ask if the deadline has a time zone, but the dates have none, and nothing else confirms their late days."""
    late = facts.rubric.late
    if late.share and any(late.assumes_zone(one.attempt) for one in _without_late_days(facts)):
        yield from facts.ask_class(
            Topic.DEADLINE,
            f"the deadline has a time zone, but {facts.delivery.system} gives dates without one",
            otherwise=f"raftkit assumes that the dates are in the time zone {late.deadline:%z}",
            offers=[
                in_rubric(
                    f"deadline: {late.deadline:%Y-%m-%d %H:%M}",
                    "write the deadline in the course system's local time",
                )
            ],
            about=str(late.deadline),
        )


def dates(facts: ClassFacts) -> Questions:
    """Ask once about all submissions of which nothing says when they came."""
    late, submissions = facts.rubric.late, _without_late_days(facts)
    has_marks = any(one.submission.attempt.is_late for one in facts.prepared)
    if facts.delivery.system == "Canvas" and (has_marks or late.deadline is None):
        return  # Canvas marks late work. But with a deadline in the rubric and no mark, it may know no due date.
    undated = [
        one for one in submissions if not (one.attempt.at or one.attempt.written_date or one.attempt.is_late)
    ]
    if late.share and undated:
        everybody = {
            person.key for one in facts.prepared for person in one.submission.people
        } | facts.by_key.keys()
        whose = (
            f"of {some_names([one.student for one in undated])}"
            if len(undated) < len(submissions)
            else "of the submissions"
        )
        yield from facts.ask_class(
            Topic.DATES,
            f"the dates {whose} are unknown; for each late student, write a decision such as `NAME: {{late: 2}}`",
            otherwise="these submissions count as on time",
            about=" ".join(sorted({facts.decisions.own_stamp(key) for key in everybody} - {NOTHING})),
        )


def late_work(facts: ClassFacts, one: UnpackedSubmission) -> Questions:
    """Ask for the days of a submission that may be late, if its date does not settle them."""
    with_same_dates: dict[Attempt, list[Person]] = {}
    for person in facts.undecided(one, _has_late_days):
        with_same_dates.setdefault(replace(one.submission.attempt_of(person.key), files=()), []).append(
            person
        )
    for attempt, people in with_same_dates.items():
        yield from _late_days(facts, attempt, people)


def _late_days(facts: ClassFacts, attempt: Attempt, people: list[Person]) -> Questions:
    late = facts.rubric.late
    if not late.share or late.known_days(attempt) is not None:
        return
    moments, days = read_date(attempt.written_date), _possible_days(attempt, late)
    is_unclear = bool(attempt.written_date and late.deadline) and len(moments) != 1
    if not (attempt.is_late or is_unclear or any(days)):
        return
    if (marked := days_in(attempt.late_remark)) is not None:
        days.setdefault(marked, "as Moodle says")
    if not any(days):
        days[1] = "1 day late (you can edit the number)"
    days.setdefault(0, "on time, or excused")
    yield from facts.ask(
        Topic.LATE,
        people,
        _doubt(facts, attempt, moments),
        otherwise="the work counts as on time",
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
    return dict.fromkeys(own, "by the student's own due date") | {
        late.days_at(moments[0]): "by the rubric's deadline"
    }


def _doubt(facts: ClassFacts, attempt: Attempt, moments: list[datetime]) -> str:
    date = attempt.written_date
    marked = f"{facts.delivery.system} marks it as {attempt.late_remark or 'late'}"
    if not date or facts.rubric.late.deadline is None:
        return marked if attempt.late_remark else f"{marked}, but does not say by how many days"
    if len(moments) != 1:
        return f'its date "{date}" ' + ("is ambiguous" if moments else "cannot be read")
    if not (days := facts.rubric.late.days_at(moments[0])):
        return f'{marked}, but its date "{date}" is within the rubric\'s deadline'
    if contradicts_status(moments[0], facts.rubric.late, attempt) and not attempt.own_deadline:
        theirs = marked if attempt.is_late else "Moodle does not mark it as late"
        ours = f'its date "{date}" is {pluralize(days, "day")} late by the rubric'
        return f"{theirs}, but {ours}; check the deadline and its time zone"
    if attempt.own_deadline:
        return f'its date is "{date}", and Moodle allows this student until "{attempt.own_deadline}"'
    return f'its date is "{date}", but grading began with an older raftkit that ignored such dates'


def _without_late_days(facts: ClassFacts) -> list[Submission]:
    return [
        one.submission
        for one in facts.prepared
        if one.submission.attempts and facts.undecided(one, _has_late_days)
    ]


def _has_late_days(decision: Decision) -> bool:
    return decision.late is not None
