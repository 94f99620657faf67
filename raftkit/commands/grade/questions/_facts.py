"""What is known of a class, and how that becomes a question with lines to paste."""

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property

from raftkit.commands.grade.gradebook import StudentGrade, Suspicion
from raftkit.commands.grade.people.decided_points import kept_mark
from raftkit.commands.grade.people.decision import CHECKABLE, Decision
from raftkit.commands.grade.people.decisions import WHOLE_CLASS, Decisions
from raftkit.commands.grade.people.roster import Roster
from raftkit.commands.grade.question import GradeQuestion, PasteChoice, Topic
from raftkit.commands.grade.rubric import Rubric
from raftkit.commands.grade.submissions.delivery import Delivery
from raftkit.commands.grade.submissions.same_code import SameCode
from raftkit.commands.grade.submissions.submission import Person, UnpackedSubmission
from raftkit.commands.grade.suite_trial import SuiteTrials
from raftkit.support.text import sanitize_line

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
