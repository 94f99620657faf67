"""What is known of a class, and how that becomes a question with lines to paste and their effects on the grades."""

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property, lru_cache

import msgspec

from raftkit.commands.grade.gradebook import StudentGrade, Suspicion, scale_points
from raftkit.commands.grade.output._tables import number
from raftkit.commands.grade.people.decided_points import decided_grade, kept_mark
from raftkit.commands.grade.people.decision import CHECKABLE, Decision, read_decision
from raftkit.commands.grade.people.decision_lines import entries_of
from raftkit.commands.grade.people.decisions import WHOLE_CLASS, Decisions
from raftkit.commands.grade.people.roster import Roster, amount_in
from raftkit.commands.grade.question import GradeQuestion, PasteChoice, Topic
from raftkit.commands.grade.rubric import Rubric
from raftkit.commands.grade.submissions.delivery import Delivery
from raftkit.commands.grade.submissions.same_code import SameCode
from raftkit.commands.grade.submissions.submission import Person, Submission, UnpackedSubmission
from raftkit.commands.grade.suite_trial import SuiteTrials
from raftkit.errors import SuiteError
from raftkit.support.text import sanitize_line, shorten

MOST_CHOICES = 5
LEAVE = "no change"
LEFT_OUT = "the upload files leave out these grades"
"""What happens without a decision if a question blocks the upload."""
Questions = Iterator[GradeQuestion]
Offer = tuple[str, str] | PasteChoice
"""The fields of a decision, such as ``late: 0``, with their meaning; or a finished choice."""


def in_rubric(line: str, meaning: str, effect: str = "") -> PasteChoice:
    """Return the choice to paste a line into the rubric."""
    return PasteChoice(meaning, (line,), "rubric", effect)


def stamped_line(name: str, fields: str, stamp: str) -> str:
    """Return a line for the decisions that says what it is about."""
    return f"{name}: {{{fields}, about: {stamp}}}" if stamp else f"{name}: {{{fields}}}"


def label(person: Person) -> str:
    """Return a name with the number or login, because names may be the same."""
    return sanitize_line(f"{person.name} {person.id or person.login}")


@dataclass(frozen=True, kw_only=True)
class ClassFacts:
    """All that the questions follow from.

    Attributes:
        suspicions: What the search of the code has found, by the keys of the submissions.
        grades: Those whose runs have ended, by the keys of the people. A preview has none.
        is_complete: Whether all runs have ended.
        trials: Those of the teacher's own tests. A preview has none.
        unchanged: The keys of the submissions that are the handout.
        other_rafts: By the same keys, their further Rafts, each with its grade if it has been tried.
        earned: Takes a submission's key, the Raft that a decision chooses, and a rubric. Returns what the runs earn
            before any deduction, by the decision's ``apart``; nothing if they have not been made.
        is_older: Whether the runs are from an earlier simulator version, so that ``--resume`` alone repeats none.
    """

    rubric: Rubric
    delivery: Delivery
    roster: Roster | None
    decisions: Decisions
    prepared: Sequence[UnpackedSubmission]
    copies: Sequence[SameCode]
    suspicions: Mapping[str, Sequence[Suspicion]]
    grades: Mapping[str, StudentGrade] = field(default_factory=dict)
    is_complete: bool = False
    trials: SuiteTrials | None = None
    unchanged: Collection[str] = ()
    other_rafts: Mapping[str, Mapping[str, StudentGrade | None]] = field(default_factory=dict)
    earned: Callable[[str, str, Rubric], Mapping[bool | None, StudentGrade]] = lambda *_: {}
    is_older: bool = False

    def retry(self, advice: str) -> str:
        """Return this advice on how to repeat a few runs, unless that takes new runs for everybody."""
        return "--resume --again grades everybody again, with a new simulator" if self.is_older else advice

    @cached_property
    def by_key(self) -> dict[str, UnpackedSubmission]:
        """The submissions by their keys."""
        return {one.submission.key: one for one in self.prepared}

    def better_rafts(self, one: UnpackedSubmission) -> list[str]:
        """Return its further Rafts that earn more than the one that was run."""
        key = one.submission.key
        others = {file: grade for file, grade in self.other_rafts.get(key, {}).items() if grade}
        own = _sure_points(self.earned(key, "", self.rubric)[None]) if others else 0
        return [file for file, grade in others.items() if _sure_points(grade) > own]

    @cached_property
    def strangers(self) -> set[Person]:
        """Those who are not in the roster."""
        people = (person for one in self.prepared for person in one.submission.people)
        return {person for person in people if self.roster and not self.roster.has(person)}

    @cached_property
    def absent(self) -> dict[str, Person]:
        """The people of the roster who have submitted nothing, by their labels."""
        people = (
            person for one in self.prepared if not one.submission.attempts for person in one.submission.people
        )
        return {label(person): person for person in people if self.roster and self.roster.has(person)}

    def grade_of(self, one: UnpackedSubmission) -> StudentGrade | None:
        """Return the grade of its first author, if its runs have ended."""
        return self.grades.get(one.submission.people[0].key)

    def kept_mark(self, person: Person) -> str:
        """Return what the course system has for a person, if the import leaves that alone."""
        return (
            kept_mark(self.roster.mark_of(person.key), self.decisions.of(person.key)) if self.roster else ""
        )

    def undecided(
        self, one: UnpackedSubmission, settles: Callable[[Decision], bool] = lambda _: False
    ) -> list[Person]:
        """Return its authors who have neither points by hand, nor a decision that ``settles`` the question."""
        decided = ((person, self.decisions.of(person.key)) for person in one.submission.people)
        return [person for person, decision in decided if decision.points is None and not settles(decision)]

    def ask(
        self,
        topic: Topic,
        people: Sequence[Person],
        text: str,
        *details: str,
        otherwise: str = LEFT_OUT,
        blocks_upload: bool = False,
        offers: Sequence[Offer] = (),
        about: str = "",
        leave: str = LEAVE,
    ) -> Questions:
        """Yield a question about those of the people for whom the topic is not checked, if there are any.

        A checked question comes back if the submission changes, or the text ``about``. ``leave`` says what checking it
        means.
        """
        if people := [person for person in people if not self.decisions.is_checked(topic, person.key, about)]:
            key = people[0].key
            stamp = (
                self.decisions.dated_stamp(key) if topic is Topic.LATE else self.decisions.stamp(key, about)
            )
            yield GradeQuestion(
                topic=topic,
                students=tuple(person.key for person in people),
                who="; ".join(map(label, people)),
                text=sanitize_line(text),
                details=tuple(sanitize_line(each) for each in details if each),
                if_undecided=otherwise,
                blocks_upload=blocks_upload,
                choices=_choices(
                    topic, list(dict.fromkeys(map(self.decisions.name_of, people))), offers, stamp, leave
                ),
            )

    def ask_class(
        self,
        topic: Topic,
        text: str,
        *details: str,
        otherwise: str = LEFT_OUT,
        blocks_upload: bool = False,
        offers: Sequence[Offer] = (),
        about: str = "",
        leave: str = LEAVE,
    ) -> Questions:
        """Yield a question about the whole class, unless the topic was checked with the same ``about``."""
        if not self.decisions.is_checked(topic, subject=about):
            choices = _choices(topic, [WHOLE_CLASS], offers, self.decisions.stamp("", about), leave)
            yield GradeQuestion(
                topic=topic,
                text=sanitize_line(text),
                details=tuple(sanitize_line(each) for each in details if each),
                if_undecided=otherwise,
                blocks_upload=blocks_upload,
                choices=choices,
            )

    def grouping(self, person: Person, others: Sequence[Person], meaning: str) -> PasteChoice:
        """Return the choice to count one person's submission for others, too."""
        names = ", ".join(dict.fromkeys(map(self.decisions.name_of, others)))
        return PasteChoice(meaning, (f"{self.decisions.name_of(person)}: {{group: [{names}]}}",))


def _sure_points(grade: StudentGrade) -> float:
    return round(sum(test.points or 0 for test in grade.tests), 2)


def _choices(
    topic: Topic, names: Sequence[str], offers: Sequence[Offer], stamp: str, leave: str
) -> tuple[PasteChoice, ...]:
    if topic in CHECKABLE:
        offers = [*offers, (f"checked: {topic}", leave)]
    return tuple(
        offer
        if isinstance(offer, PasteChoice)
        else PasteChoice(offer[1], tuple(stamped_line(name, offer[0], stamp) for name in names))
        for offer in offers
    )


# This part says what each choice does to the grades. Its lines are tried, by the code that applies them after pasting.
#
# A choice shows no points if it needs code that has not run, or a ``title`` or ``deadline`` that is yet to be filled
# in.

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
