"""Keeps a join from silently dropping a decision of an earlier join, or keeping one that has been withdrawn.

A joined grading replaces the copy that has its folder's name. But two assistants may both call their folder ``mine``,
and a corrected ``mine`` may come back as ``mine2``. Only the teacher knows which lines still hold then.
"""

from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path

from raftkit.commands.grade.gradebook import gradebook_if_readable
from raftkit.commands.grade.people.decision import Decision
from raftkit.commands.grade.people.decision_files import DecisionFiles, with_joined
from raftkit.commands.grade.people.decision_record import record_keys
from raftkit.commands.grade.people.decisions import read_decisions
from raftkit.commands.grade.people.groups import PeopleByName
from raftkit.commands.grade.submissions.submission import Person
from raftkit.support.paths import relative_path


def refuse_lost_lines(files: DecisionFiles, people: Sequence[Person]) -> None:
    """Raise SuiteError if a grading would replace the copy of a line about a student of another share."""
    for copy, folder in files.copies.items():
        name, graded = relative_path(str(folder)), _graded_in(folder, people)
        others = PeopleByName(set(people) - set(graded))
        for line in _lines_only_in(with_joined(copy), [*files.own, *files.joined]) if graded else ():
            if others.called(line.who.text):
                raise line.who.place.error(
                    f"joining {name} would drop this line, although {name} has not graded this student",
                    advice=f"if {name} holds another assistant's results, rename it; otherwise, delete the line",
                )


def maybe_withdrawn(files: DecisionFiles, people: Sequence[Person]) -> Iterator[Decision]:
    """Yield the copied lines about students whom a grading that is joined now has graded without them."""
    originals = [*files.own, *(file for file in files.joined if file.parent in files.join)]
    for folder in files.copies.values():
        graded = PeopleByName(_graded_in(folder, people))
        for line in _lines_only_in(files.joined, [*originals, *with_joined(folder)]):
            if graded.called(line.who.text):
                yield line


def _graded_in(folder: Path, people: Sequence[Person]) -> list[Person]:
    book = gradebook_if_readable(folder)
    if book is None:
        return []  # the join itself refuses a folder that is no grading
    keys = {key for grade in book.students for key in record_keys(grade)}
    return [person for person in people if keys.intersection(record_keys(person))]


def _lines_only_in(files: Iterable[Path], others: Iterable[Path]) -> list[Decision]:
    """Return the lines that can change points, less those that the other files have, too."""
    known = {line.identity for file in others for line in read_decisions(file)[0]}
    lines = (line for file in files for line in read_decisions(file)[0])
    return [line for line in lines if (line.values or line.group) and line.identity not in known]
