"""Says what each choice does to the grades. Its lines are tried, by the code that applies them after pasting.

A choice shows no points if it needs code that has not run, or a ``title`` or ``deadline`` that is yet to be filled
in.
"""

from collections.abc import Iterator, Mapping, Sequence
from functools import lru_cache

import msgspec

from raftkit.commands.grade.gradebook import scale_points
from raftkit.commands.grade.output._tables import number
from raftkit.commands.grade.people.decided_points import decided_grade, kept_mark
from raftkit.commands.grade.people.decision import Decision, read_decision
from raftkit.commands.grade.people.decision_lines import entries_of
from raftkit.commands.grade.people.decisions import Decisions
from raftkit.commands.grade.people.roster import amount_in
from raftkit.commands.grade.question import GradeQuestion, PasteChoice, Topic
from raftkit.commands.grade.questions._facts import ClassFacts
from raftkit.commands.grade.rubric import Rubric
from raftkit.commands.grade.submissions.submission import Submission
from raftkit.errors import SuiteError
from raftkit.support.text import sanitize_line, shorten

NO_CHANGE = "no points change"
MOST_NAMED = 3


def with_effects(facts: ClassFacts, question: GradeQuestion) -> GradeQuestion:
    """Add the effect of each choice for the decisions, if the runs of the question's students have ended."""
    if not facts.grades or any(key not in facts.grades for key in question.students):
        return question
    choices = (
        msgspec.structs.replace(each, effect=_effect(facts, question, each))
        if each.file == "decisions"
        else each
        for each in question.choices
    )
    return msgspec.structs.replace(question, choices=tuple(choices))


def effect_of_rubric(facts: ClassFacts, rubric: Rubric, submissions: Sequence[Submission]) -> str:
    """Say what another rubric does to the authors of these submissions."""
    after = {
        key: points for one in submissions for key, points in _points(facts, one, facts.decisions, rubric)
    }
    return _changes(facts, after, is_named=True) if after else ""


def _effect(facts: ClassFacts, question: GradeQuestion, choice: PasteChoice) -> str:
    try:
        lines = [_read(line) for line in choice.lines]
        if question.topic is Topic.MARK:
            return _in_course_system(facts, question.students[0], lines[0])
        if not any(line.values or line.group for line in lines):
            return _changes(facts, {key: facts.grades[key].points for key in question.students})
        decisions, submissions = facts.decisions.with_lines(lines)
    except SuiteError as error:
        return sanitize_line(f"raftkit would reject this choice, because {error.message}")
    after = {
        key: points for one in submissions for key, points in _points(facts, one, decisions, facts.rubric)
    }
    if not after:
        return "the points are not known until the tests run" if submissions else ""
    return _changes(facts, after, is_named=after.keys() != set(question.students))


@lru_cache(maxsize=4096)  # the list is made again every few seconds
def _read(line: str) -> Decision:
    return read_decision(*entries_of(line, "the list")[0])


def _points(
    facts: ClassFacts, submission: Submission, decisions: Decisions, rubric: Rubric
) -> Iterator[tuple[str, float | None]]:
    """Yield each author's key and points; nothing if other code must run first."""
    if submission.key not in facts.by_key or any(
        person.key not in facts.grades for person in submission.people
    ):
        return
    today = facts.by_key[submission.key].submission
    gets_an_owner = all(person.doubt for person in today.people) and today.people != submission.people
    if gets_an_owner or today.problem != submission.problem:
        return
    earned = facts.earned(submission.key, submission.run, rubric)
    for key in (person.key for person in submission.people if earned):
        grade = earned.get(decisions.of(key).apart, earned[None])
        yield key, decided_grade(grade, decisions.of(key), rubric.late, submission.attempt_of(key)).points


def _changes(facts: ClassFacts, after: Mapping[str, float | None], *, is_named: bool = False) -> str:
    texts = {key: _change(facts.grades[key].points, points) for key, points in after.items()}
    if len(set(texts.values())) == 1 and not is_named:
        return texts.popitem()[1]
    changed = [key for key, points in after.items() if points != facts.grades[key].points]
    named = [f"{texts[key]} for {sanitize_line(facts.grades[key].student)}" for key in changed[:MOST_NAMED]]
    more = [f"and {len(changed) - MOST_NAMED} more"] if len(changed) > MOST_NAMED else []
    return "; ".join(named + more) or NO_CHANGE


def _change(before: float | None, after: float | None) -> str:
    result = "no grade" if after is None else f"{number(after)} {'point' if after == 1 else 'points'}"
    return f"still {result}" if before == after else f"{number(before) or 'no grade'} → {result}"


def _in_course_system(facts: ClassFacts, key: str, line: Decision) -> str:
    assert facts.roster is not None
    mark, grade = facts.roster.mark_of(key), facts.grades[key]
    ours = scale_points(grade.points, grade.max_points, facts.rubric.scale_to)
    theirs = number(amount_in(mark)) or sanitize_line(shorten(mark, 40)) or "no grade"
    stays = ours is None or facts.roster.is_locked(key) or kept_mark(mark, line)
    return f"still {theirs}" if stays else f"{theirs} → {number(ours)} points"
