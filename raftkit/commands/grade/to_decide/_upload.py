"""Questions about the way back: whether the right person gets the right number in the course system."""

import json
from difflib import SequenceMatcher

from raftkit.commands.grade.output._tables import number
from raftkit.commands.grade.question import Topic
from raftkit.commands.grade.submissions.submission import Person, UnpackedSubmission
from raftkit.commands.grade.tables import letters_of
from raftkit.commands.grade.to_decide._facts import MOST_CHOICES, ClassFacts, Questions, in_rubric, label
from raftkit.support.text import sanitize_line

MOST_OWNERS = 3


def totals(facts: ClassFacts) -> Questions:
    """Ask if the column of the course system has another maximum than the rubric."""
    roster, ours = facts.roster, facts.rubric.scale_to or float(facts.rubric.max_points)
    theirs = roster.max_points if roster and roster.grade_heading else None
    if roster and theirs is not None and number(theirs) != number(ours):
        yield from facts.ask_class(
            Topic.TOTAL,
            f"the rubric gives up to {number(ours)} points, but the column {roster.grade_heading} has {number(theirs)}",
            otherwise=f"a perfect lab gets {number(ours)} of {number(theirs)}"
            + ", which the import may refuse" * (ours > theirs),
            offers=[in_rubric(f"scale_to: {number(theirs)}", "scale the imported points")] if theirs else [],
        )


def import_files(facts: ClassFacts) -> Questions:
    """Ask if the import files cannot be made, or may reach the wrong people."""
    roster = facts.roster
    if facts.delivery.is_anonymous:
        yield from facts.ask_class(
            Topic.IMPORT,
            "Canvas has hidden the names, and imports no grades while they are hidden: enter the points from "
            "grades.csv in SpeedGrader, or turn off anonymous grading and download again",
            otherwise="canvas.csv has no rows",
        )
    elif roster is None and facts.delivery.system == "Moodle":
        yield from facts.ask_class(
            Topic.IMPORT,
            "only Moodle's grading worksheet says who has submitted in a group: add it with --roster",
            otherwise="moodle.csv and feedback.zip take a group for one person, and reach the wrong people",
        )
    elif roster and not roster.is_github and not roster.grade_heading:
        titles = _most_alike(facts.rubric.title, roster.assignments)[:MOST_CHOICES]
        yield from facts.ask_class(
            Topic.IMPORT,
            f"{roster.path.name} has no column for the points of {facts.rubric.title}",
            otherwise="there is no import.csv",
            offers=[
                in_rubric(
                    f"title: {json.dumps(sanitize_line(title), ensure_ascii=False)}", "instead of its title"
                )
                for title in titles
            ],
        )


def unclear_files(facts: ClassFacts) -> Questions:
    """Ask about each file whose name fits several people's numbers."""
    advice = "if that is wrong, rename the file" if facts.roster else "add the gradebook with --roster"
    for name, chosen, *others in facts.delivery.unclear:
        people = (person for one in facts.prepared for person in one.submission.people)
        yield from facts.ask(
            Topic.OWNER,
            [person for person in people if chosen in (person.id, *person.aliases)],
            f"{name} was taken for {chosen}, not {' or '.join(others)}; {advice}",
            otherwise="the file counts for this student",
        )


def strangers(facts: ClassFacts, one: UnpackedSubmission) -> Questions:
    """Ask whose work it is if an author is not in the roster. Those who have submitted nothing are offered."""
    roster, people = facts.roster, one.submission.people
    if roster is None:
        return
    for person in (person for person in people if person in facts.strangers):
        absent = _absent(facts)
        known = " ".join((label(person), *person.aliases))
        likely = _most_alike(known, list(absent))[:MOST_OWNERS] if one.submission.attempts else []
        yield from facts.ask(
            Topic.ROSTER,
            [person],
            f"{person.doubt or f'no row of {roster.path.name} matches'}; if that file is old, export it again",
            otherwise="this work gets no grade" if person.doubt else "import.csv leaves this work out",
            offers=[facts.grouping(person, [absent[name]], f"it is the work of {name}") for name in likely],
        )


def canvas_groups(facts: ClassFacts, one: UnpackedSubmission) -> Questions:
    """Ask for the other members of what looks like a group: Canvas gives the number of only one."""
    person, *others = one.submission.people
    if person.submitted_as and not others and (absent := list(_absent(facts).items())):
        yield from facts.ask(
            Topic.OWNER,
            [person],
            f"it was submitted under the name {person.submitted_as}, which may be a group",
            otherwise="the work counts only for this student",
            offers=[
                facts.grouping(person, [other], f"{name} is a member") for name, other in absent[:MOST_OWNERS]
            ],
        )


def _absent(facts: ClassFacts) -> dict[str, Person]:
    """Return the people of the roster who have submitted nothing, by their labels."""
    people = (
        person for one in facts.prepared if not one.submission.attempts for person in one.submission.people
    )
    return {label(person): person for person in people if facts.roster and facts.roster.has(person)}


def _most_alike(text: str, others: list[str]) -> list[str]:
    return sorted(
        others, key=lambda other: -SequenceMatcher(None, letters_of(text), letters_of(other)).ratio()
    )
