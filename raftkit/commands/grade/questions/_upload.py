"""Questions about the way back: whether the right person gets the right number in the course system."""

import json
from collections.abc import Iterable
from functools import lru_cache
from itertools import islice, pairwise

from raftkit.commands.grade.gradebook import scale_points
from raftkit.commands.grade.output._tables import number
from raftkit.commands.grade.people.roster import amount_in
from raftkit.commands.grade.question import Topic
from raftkit.commands.grade.questions._facts import (
    LEAVE,
    LEFT_OUT,
    MOST_CHOICES,
    ClassFacts,
    Questions,
    in_rubric,
    label,
)
from raftkit.commands.grade.submissions.submission import Person, UnpackedSubmission
from raftkit.commands.grade.tables import letters_of
from raftkit.support.text import sanitize_line, shorten

MOST_OWNERS = 3


def totals(facts: ClassFacts) -> Questions:
    """Ask if the column of the course system has another maximum than the rubric."""
    roster, ours = facts.roster, facts.rubric.scale_to or float(facts.rubric.max_points)
    theirs = roster.max_points if roster and roster.grade_heading else None
    if roster and theirs is not None and number(theirs) != number(ours):
        yield from facts.ask_class(
            Topic.TOTAL,
            f"the rubric gives up to {number(ours)} points, but the column {roster.grade_heading} has {number(theirs)}",
            blocks_upload=True,
            offers=[
                in_rubric(
                    f"scale_to: {number(theirs)}",
                    "scale the import",
                    f"{number(ours)} → {number(theirs)} points for a perfect lab",
                )
            ]
            if theirs
            else [],
            about=f"{number(ours)} of {number(theirs)}",
            leave=f"import {number(ours)} of {number(theirs)} for a perfect lab"
            + ", which the import may refuse" * (ours > theirs),
        )


def unknown_total(facts: ClassFacts) -> Questions:
    """Ask if the column's maximum cannot be read, or if neither the roster nor the rubric says it."""
    roster, ours = facts.roster, number(facts.rubric.scale_to or float(facts.rubric.max_points))
    if roster is None or not roster.grade_heading or roster.max_points is not None:
        return
    if written := roster.written_maximums:
        cell = shorten(" ".join(written[0].split()), 40)
        text = f'the maximum of the column {roster.grade_heading} cannot be read: "{cell}"'
    elif facts.rubric.scale_to is None:
        text = f"{roster.path.name} does not say the maximum of the column {roster.grade_heading}"
    else:
        return
    yield from facts.ask_class(
        Topic.TOTAL,
        text,
        # A maximum that is no number is probably a scale of words, which takes no points.
        otherwise=LEFT_OUT if written else f"a perfect lab gets {ours} points",
        blocks_upload=bool(written),
        offers=[]
        if facts.rubric.scale_to
        else [
            in_rubric(
                "scale_to: 100",
                "scale to 100 (edit the number to match the column's maximum)",
                f"{ours} → 100 points for a perfect lab",
            )
        ],
        about=f"{ours} of {written[:1]}",
        leave=f"import {ours} points for a perfect lab",
    )


def marks(facts: ClassFacts, one: UnpackedSubmission) -> Questions:
    """Ask about an excuse, a locked grade, or a grade that somebody else has entered in the course system."""
    if (roster := facts.roster) is None:
        return
    for person in one.submission.people:
        mark, ours = roster.mark_of(person.key), _imported_points(facts, person)
        theirs = amount_in(mark)
        differs = ours is not None and number(theirs) != number(ours)
        exported = facts.decisions.record.exported_for(person)
        text = f'{roster.path.name} has "{shorten(mark, 40)}"'
        if differs and roster.is_locked(person.key) and not facts.kept_mark(person):
            yield from facts.ask(
                Topic.MARK,
                [person],
                "Moodle says that this grade cannot be changed; unlock it in the gradebook, and export again",
                otherwise="Moodle keeps its grade",
                about="locked",
            )
        if facts.decisions.of(person.key).overwrite is not None:
            continue
        if facts.kept_mark(person):
            yield from facts.ask(
                Topic.MARK,
                [person],
                f"{text}, so this student is excused",
                otherwise="the import files leave the student out",
                offers=[("overwrite: true", "import the points")],
                about=mark,
                leave="keep the excuse",
            )
        elif mark and differs and theirs not in exported:
            yield from facts.ask(
                Topic.MARK,
                [person],
                f"{text}, but raftkit gives {number(ours)}",
                blocks_upload=True,
                offers=[("overwrite: false", "keep that grade")],
                about=number(theirs) or mark,
                leave="replace that grade",
            )
        elif not one.submission.attempts and ours is not None and ours < max(exported, default=0):
            # With half of the download, an old `points: 0` for a missing submission counts again.
            yield from facts.ask(
                Topic.MARK,
                [person],
                f"this download has no submission, but raftkit has exported {number(max(exported))} points before",
                blocks_upload=True,
                about=f"missing {number(max(exported))}",
                leave=f"import {number(ours)} points",
            )


def _imported_points(facts: ClassFacts, person: Person) -> float | None:
    grade = facts.grades.get(person.key)
    return scale_points(grade.points, grade.max_points, facts.rubric.scale_to) if grade else None


def import_files(facts: ClassFacts) -> Questions:
    """Ask if the import files cannot be made, or may reach the wrong people."""
    roster = facts.roster
    if facts.delivery.is_anonymous:
        yield from facts.ask_class(
            Topic.IMPORT,
            "Canvas has hidden the names, and imports no grades while they are hidden: enter the points from "
            "grades.csv in SpeedGrader, or turn off anonymous grading and download again",
            otherwise="canvas.csv has no rows",
            about="hidden names",
        )
    elif roster is None and facts.delivery.system == "Moodle":
        yield from facts.ask_class(
            Topic.IMPORT,
            "only Moodle's grading worksheet says who has submitted in a group: add it with --roster",
            "a group's folder has the group's number, so its grade and its report would reach another person",
            blocks_upload=True,
            about="no worksheet",
            leave="nobody has submitted in a group",
        )
    elif roster and not roster.is_github and not roster.grade_heading:
        titles = _most_alike(facts.rubric.title, roster.assignments)[:MOST_CHOICES]
        yield from facts.ask_class(
            Topic.IMPORT,
            f"{roster.path.name} has no column for the points of {facts.rubric.title}",
            otherwise="there is no import.csv",
            about=facts.rubric.title,
            offers=[
                in_rubric(
                    f"title: {json.dumps(sanitize_line(title), ensure_ascii=False)}", "replace the title"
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
            f"{name} was matched to {chosen}, not {' or '.join(others)}; {advice}",
            blocks_upload=True,
            leave="the file counts for this student",
        )


def strangers(facts: ClassFacts, one: UnpackedSubmission) -> Questions:
    """Ask whose work it is if an author is not in the roster. Those who have submitted nothing are offered."""
    roster, people = facts.roster, one.submission.people
    if roster is None:
        return
    for person in (person for person in people if person in facts.strangers):
        absent = facts.absent
        known = " ".join((label(person), *person.aliases))
        likely = _most_alike(known, absent)[:MOST_OWNERS] if one.submission.attempts else []
        yield from facts.ask(
            Topic.ROSTER,
            [person],
            f"{person.doubt or f'no row of {roster.path.name} matches'}; if that file is old, export it again",
            otherwise="this work gets no grade" if person.doubt else LEFT_OUT,
            blocks_upload=not person.doubt,
            offers=[facts.grouping(person, [absent[name]], f"it is the work of {name}") for name in likely],
            leave=LEAVE if person.doubt else "this is a student whom import.csv leaves out",
        )


def canvas_groups(facts: ClassFacts, one: UnpackedSubmission) -> Questions:
    """Ask for the other members of what looks like a group: Canvas gives the number of only one."""
    person, *others = one.submission.people
    if person.submitted_as and not others and (absent := list(islice(facts.absent.items(), MOST_OWNERS))):
        yield from facts.ask(
            Topic.OWNER,
            [person],
            f"it was submitted under the name {person.submitted_as}, which may be a group",
            otherwise="the work counts only for this student",
            offers=[facts.grouping(person, [other], f"{name} is a member") for name, other in absent],
        )


def _most_alike(text: str, others: Iterable[str]) -> list[str]:
    """Sort texts by the share of pairs of letters that they have in common with one."""
    own = _letter_pairs(text)
    return sorted(
        others, key=lambda other: -len(own & _letter_pairs(other)) / len(own | _letter_pairs(other))
    )


@lru_cache(maxsize=4096)  # each unknown author is compared with the whole roster
def _letter_pairs(text: str) -> frozenset[tuple[str, str]]:
    return frozenset(pairwise(f" {letters_of(text)} "))
