"""The forms in which course systems deliver a class: what they write around the files that people hand in."""

import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace

from raftkit.commands.grade.submissions.archives import PackedFile

ANONYMOUS = re.compile(r"anon_[A-Za-z0-9]{5}")
"""What Canvas writes instead of a name and a number when an assignment is graded anonymously."""
_ABOVE = r"(?:.+/)?"
FORMS = {
    "Moodle": r"(?P<name>[^/]+?)(?:_(?P<id>\d+))?_assignsubmission_(?:file(?:_?/|_)(?P<file>.+)|[^/]+(?:/.*)?)",
    "Gradescope": r"submission_(?P<id>\d+)/(?P<file>.+)",
    "Blackboard": r"(?P<name>[^/]+)_attempt_(?P<at>\d{4}(?:-\d\d){5})(?:_(?P<file>[^/]+)|\.txt)",
    "Brightspace": (
        r"(?P<id>\d+)-\d+ - (?P<name>[^/]+?) - (?P<at>[^/-]*?\d{4} \d{3,4}(?: ?[AP]M)?)(?:/| - )(?P<file>.+)"
    ),
    "Sakai": (
        r"(?P<name>[^/]+)\((?P<login>[^/()]+)\)/(?:Submission attachment\(s\)/(?P<file>.+)"
        r"|timestamp\.txt|comments\.txt|feedbackText\.html|[^/]*submissionText\.html|Feedback Attachment\(s\)/.*)"
    ),
    "Canvas": (
        rf"(?:(?P<late_anonymous>LATE_)?(?P<anonymous>{ANONYMOUS.pattern})|(?P<name>[^/]+?)(?P<late>_LATE)?_(?P<id>\d+))"
        r"_(?:\d+_(?P<file>[^/]+)|(?:text|link)\.html)"
    ),
}
"""Of each system the whole path of a file. Without the group ``file`` it is a receipt, and what was typed online.

Moodle's number is that of a participant or of a group; its default group has none.
Canvas's is the last: it has the fewest marks of its own, so that files of other systems may look like it.
"""
_PATTERNS = {system: re.compile(_ABOVE + form, re.DOTALL) for system, form in FORMS.items()}
_CANVAS_AGAIN = re.compile(
    r"(?P<late>_LATE)?_(?P<id>\d+)_(?:\d+_(?P<file>[^/]+)|(?:text|link)\.html)", re.DOTALL
)
"""What follows the name in Canvas's form. A name may end in a number, and a file may begin with one."""
_COPY = re.compile(r"(?P<stem>.+)-\d{1,2}(?P<ending>\.(?:py|go|zip|tar|tgz|tar\.\w+))", re.IGNORECASE)
_MONTHS = ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"]


@dataclass(frozen=True, slots=True, kw_only=True)
class Piece:
    """One file of a delivery, with what its system tells of it.

    Attributes:
        who: Equal for all that one person handed in.
        id: The person's number; of Gradescope the submission's.
        file: The file, under the name that the person gave it; None for a receipt.
        at: When it was handed in, in a form that sorts.
        before: What stands before the person's own name for it, the person's folder included.
        source: The file as it was delivered.
        other_ids: The numbers by other readings of the file's name, unless a roster has excluded them.
    """

    who: str
    name: str
    id: str
    login: str
    file: PackedFile | None
    at: str
    is_late: bool
    before: str
    source: PackedFile
    other_ids: tuple[str, ...] = ()


def recognize(
    files: Sequence[PackedFile], numbers: Collection[str] = ()
) -> tuple[str, list[Piece], list[PackedFile]]:
    """Return the system that delivered these, its files, and those that are none of its; no system where none fits.

    Args:
        numbers: Those of the people in the roster.
    """
    best: tuple[str, list[Piece], list[PackedFile]] = "", [], list(files)
    most = 0
    for system, pattern in _PATTERNS.items():
        pieces, others = [], []
        for file in files:
            if match := pattern.fullmatch(file.name):
                pieces.append(_of_canvas(file, match, numbers) if system == "Canvas" else _piece(file, match))
            else:
                others.append(file)
        people = len({piece.who for piece in pieces})
        if people > most and people >= len({other.name.split("/")[0] for other in others}):
            best, most = (system, pieces, others), people
    return best


def _of_canvas(file: PackedFile, match: re.Match[str], numbers: Collection[str]) -> Piece:
    """``team_1_1001_555_raft.py`` is the raft.py of team_1 with the number 1001, or the 555_raft.py of team with 1."""
    readings = [_piece(file, match)]
    for place in range(match.end("id"), len(file.name)) if match["id"] else ():
        if again := _CANVAS_AGAIN.fullmatch(file.name, place):
            name = file.name[match.start("name") : place]
            readings += [] if name.endswith("_LATE") else [_piece(file, again, name)]
    first, *others = [piece for piece in readings if piece.id in numbers] or readings
    return replace(first, other_ids=tuple(piece.id for piece in others))


def _piece(file: PackedFile, match: re.Match[str], name: str = "") -> Piece:
    found = {group: text or "" for group, text in match.groupdict().items()}
    own = found.get("file", "")
    name = name or found.get("name") or found.get("anonymous", "")
    return Piece(
        who=found.get("id") or found.get("login") or name,
        name=name,
        id=found.get("id", ""),
        login=found.get("login", ""),
        file=replace(file, name=own) if own else None,
        at=_moment(found.get("at", "")),
        is_late=bool(found.get("late") or found.get("late_anonymous")),
        before=re.findall(r"[^/]*/?$", file.name[: match.start("file")])[0] if own else "",
        source=file,
    )


def _moment(text: str) -> str:
    """``2026-09-24-14-05-33`` as it stands; ``Sep 24, 2026 926 PM`` and ``24 September, 2026 2126`` in such a form."""
    if not text or (text[:4].isdigit() and text[4:5] == "-"):
        return text
    words = re.findall(r"[^\W\d]+|\d+", text)
    month = next(
        (place for word in words for place, short in enumerate(_MONTHS, 1) if word.lower().startswith(short)),
        0,
    )
    numbers = [int(word) for word in words if word.isdigit()]
    if not month or len(numbers) != 3:
        return ""
    day, year, clock = numbers
    hour, minute = divmod(clock, 100)
    if words[-1].upper() in ("AM", "PM"):
        hour = hour % 12 + 12 * (words[-1].upper() == "PM")
    return f"{year:04}-{month:02}-{day:02}-{hour:02}-{minute:02}-00"


def upload_number(piece: Piece) -> int:
    """Canvas's number of an uploaded file, which grows with time."""
    match = re.search(r"_(\d+)_$", piece.before)
    return int(match[1]) if match else 0


def newest_copies(files: Iterable[PackedFile]) -> Iterator[tuple[PackedFile, str]]:
    """Of ``raft.py`` and ``raft-1.py``, as Canvas calls a resubmission, yield the last as ``raft.py``, with a note.

    ``files`` are in the order of their upload. That order decides, since a student may have chosen the name.
    """
    newest: dict[str, PackedFile] = {}
    twice = set()
    for file in files:
        match = _COPY.fullmatch(file.name)
        name = match["stem"] + match["ending"] if match else file.name
        if name in newest:
            twice.add(name)
        newest[name] = file
    for name, file in newest.items():
        is_code = name.lower().endswith((".py", ".go"))
        yield (
            replace(file, name=name) if is_code else file,
            f"{file.name} was renamed to {name}"
            if is_code and name != file.name
            else f"{name} was uploaded more than once; the last one counts"
            if name in twice
            else "",
        )
