"""The preview table: each student's files, which of them is run, and what the staff should check."""

from collections.abc import Callable, Iterator, Mapping, Sequence

from raftkit.commands.grade.submissions.delivery import Delivery
from raftkit.commands.grade.submissions.submission import Submission, UnpackedSubmission
from raftkit.support.text import pluralize, sanitize_line, shorten

NAME_WIDTH = 28
LEAST_NAME = 8
MOST_NOTES = 3
MOST_NOBODY = 8
Line = tuple[str, str]


def preview(
    delivery: Delivery,
    prepared: Sequence[UnpackedSubmission],
    has_points: Callable[[Submission], bool] = lambda submission: False,
    errors: Mapping[str, str] | None = None,
) -> Iterator[Line]:
    """Yield the table's lines, each with a style; those that need a look come last.

    Args:
        prepared: Its submissions, laid out.
        has_points: Whether the staff has given a submission its points.
        errors: Why submissions do not parse or build, by their keys.
    """
    told = f"delivered by {delivery.system}" if delivery.system else "one folder or file for each student"
    yield f"{pluralize(len(prepared), 'submission')}, {told}", "bold"
    for one in prepared:
        if one.implementation and not one.unreadable:
            yield f"  {_name(one)}{_implementation(one)}{_notes(one.notes)}", ""
            for error in (errors or {}).get(one.submission.key, "").splitlines():
                yield f"  {'':{NAME_WIDTH}}{sanitize_line(error)}", "yellow"
    stuck = [one for one in prepared if one.refused or one.unreadable]
    for one in stuck:
        if has_points(one.submission):
            yield f"  {_name(one)}points set by hand", ""
    open_ones = [one for one in stuck if not has_points(one.submission)]
    if open_ones:
        yield (
            f"{pluralize(len(open_ones), 'submission')} cannot be run; there is no grade until you decide:",
            "bold yellow",
        )
    for one in open_ones:
        yield f"  {_name(one)}{sanitize_line((one.refused or one.unreadable).splitlines()[0])}", "yellow"
        for label, text in (("found", one.found), *(("left out", name) for name in one.left_out)):
            if text:
                yield f"  {'':{NAME_WIDTH}}{label:<12}{sanitize_line(text)}", "yellow"
    if delivery.nobody:
        more = len(delivery.nobody) - MOST_NOBODY
        names = ", ".join(delivery.nobody[:MOST_NOBODY]) + (f" and {more} more" if more > 0 else "")
        yield f"files that belong to no student: {names}", ""


def _name(one: UnpackedSubmission) -> str:
    people = one.submission.people
    return name_column(one.submission.student, (people[0].id or people[0].login) if len(people) == 1 else "")


def name_column(student: str, number: str) -> str:
    """Return a name, cut to the column's width, and the whole number or login: by it a decision finds the student."""
    end = f" {sanitize_line(number)}" if number else ""
    name = shorten(sanitize_line(student), max(NAME_WIDTH - 2 - len(end), LEAST_NAME))
    return f"{name + end:<{NAME_WIDTH - 2}}  "


def _implementation(one: UnpackedSubmission) -> str:
    late = "   late" if one.submission.attempt.is_late else ""
    return sanitize_line(one.implementation) + late


def _notes(notes: Sequence[str]) -> str:
    more = f"; {len(notes) - MOST_NOTES} more notes" if len(notes) > MOST_NOTES else ""
    return f"   ({'; '.join(sanitize_line(note) for note in notes[:MOST_NOTES])}{more})" if notes else ""
