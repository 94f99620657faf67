"""What is known of a class, and how that becomes a question with lines to paste."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property

from raftkit.commands.grade.gradebook import StudentGrade, Suspicion
from raftkit.commands.grade.people.decisions import CHECKABLE, WHOLE_CLASS, Decision, Decisions
from raftkit.commands.grade.people.roster import Roster
from raftkit.commands.grade.question import GradeQuestion, PasteChoice, Topic
from raftkit.commands.grade.rubric import Rubric
from raftkit.commands.grade.submissions.delivery import Delivery
from raftkit.commands.grade.submissions.same_code import SameCode
from raftkit.commands.grade.submissions.submission import Person, UnpackedSubmission
from raftkit.support.text import sanitize_line

MOST_CHOICES = 5
Questions = Iterator[GradeQuestion]
Offer = tuple[str, str] | PasteChoice
"""The fields of a decision, such as ``late: 0``, with their meaning; or a finished choice."""


def in_rubric(line: str, meaning: str) -> PasteChoice:
    """Return the choice to paste a line into the rubric."""
    return PasteChoice(meaning, (line,), "rubric")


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

    @cached_property
    def strangers(self) -> set[Person]:
        """Those who are not in the roster, unless the staff has said whose work theirs is."""
        found: set[Person] = set()
        for people in (one.submission.people for one in self.prepared):
            unknown = [person for person in people if self.roster and not self.roster.has(person)]
            if len(unknown) == len(people) or not any(
                self.decisions.of(person.key).group for person in people
            ):
                found.update(unknown)
        return found

    def grade_of(self, one: UnpackedSubmission) -> StudentGrade | None:
        """Return the grade of its first author, if its runs have ended."""
        return self.grades.get(one.submission.key)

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
        otherwise: str,
        offers: Sequence[Offer] = (),
    ) -> Questions:
        """Yield a question about those of the people for whom the topic is not checked, if there are any."""
        if people := [person for person in people if not self.decisions.is_checked(topic, person.key)]:
            yield GradeQuestion(
                topic=topic,
                students=tuple(person.key for person in people),
                who="; ".join(map(label, people)),
                text=sanitize_line(text),
                details=tuple(sanitize_line(each) for each in details if each),
                if_undecided=otherwise,
                choices=_choices(topic, list(dict.fromkeys(map(self.decisions.name_of, people))), offers),
            )

    def ask_class(
        self, topic: Topic, text: str, *, otherwise: str, offers: Sequence[Offer] = ()
    ) -> Questions:
        """Yield a question about the whole class, unless the topic is checked."""
        if not self.decisions.is_checked(topic):
            choices = _choices(topic, [WHOLE_CLASS], offers)
            yield GradeQuestion(
                topic=topic, text=sanitize_line(text), if_undecided=otherwise, choices=choices
            )

    def grouping(self, person: Person, others: Sequence[Person], meaning: str) -> PasteChoice:
        """Return the choice to count one person's submission for others, too."""
        names = ", ".join(dict.fromkeys(map(self.decisions.name_of, others)))
        return PasteChoice(meaning, (f"{self.decisions.name_of(person)}: {{group: [{names}]}}",))


def _choices(topic: Topic, names: Sequence[str], offers: Sequence[Offer]) -> tuple[PasteChoice, ...]:
    if topic in CHECKABLE:
        offers = [*offers, (f"checked: {topic}", "leave it so")]
    return tuple(
        offer
        if isinstance(offer, PasteChoice)
        else PasteChoice(offer[1], tuple(f"{name}: {{{offer[0]}}}" for name in names))
        for offer in offers
    )
