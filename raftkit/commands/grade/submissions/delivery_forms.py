"""The forms in which course systems deliver a class: what they write around the files that people hand in.

Beside the files, some systems also write who the students are, and when they handed in.
"""

import contextlib
import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from typing import Any

import yaml

from raftkit.commands.grade.people.late_days import UTC_DATE
from raftkit.commands.grade.submissions.archives import PackedFile, SubmissionError
from raftkit.commands.grade.submissions.submission import Person, key_for, text_of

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
METADATA = "submission_metadata.yml"
MOST_METADATA_BYTES = 64 << 20
MOST_METADATA_DEPTH = 64
_LOADER: Any = getattr(yaml, "CSafeLoader", yaml.SafeLoader)
_NAMED = re.compile(r"[^:\n]{1,40}:\s*(?P<name>.+?)\s*\((?P<login>[^()\n]+)\)\s*")
"""The first line of a receipt, in any language: ``Name: A Student (login)``."""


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


def blackboard_person(pieces: Sequence[Piece]) -> tuple[str, str]:
    """The name and login that a receipt tells; without one, assignment and login as they stand in the file's name."""
    for piece in pieces:
        if piece.file is None:
            with piece.source.open() as file:
                first = file.read(500).decode("utf-8-sig", "replace").split("\n")[0]
            if match := _NAMED.fullmatch(first.strip()):
                return text_of(match["name"]), match["login"]
    return text_of(pieces[0].name), ""


def sakai_moment(pieces: Sequence[Piece]) -> str:
    """Return the time of submission from ``timestamp.txt``; empty if there is none."""
    for piece in pieces:
        if piece.source.name.endswith("/timestamp.txt") and not piece.source.is_link:
            with piece.source.open() as file:
                return utc_moment(file.read(100).decode("utf-8-sig", "replace"))
    return ""


def utc_moment(text: str) -> str:
    """Return ``2026-09-24 21:59:00.0 Z``, and Sakai's ``20260924215900000``, in the form of attempts; else nothing."""
    text = text.strip()
    if re.fullmatch(r"\d{17}", text, re.ASCII):
        text = f"{text[:8]}T{text[8:14]}Z"
    text = re.sub(r"\.\d+| (?=[-+Z])", "", text.replace(" UTC", "Z"))
    with contextlib.suppress(ValueError, OverflowError):
        moment = datetime.fromisoformat(text)
        return moment.astimezone(UTC).strftime(UTC_DATE) if moment.tzinfo else ""
    return ""


def gradescope_people(files: Sequence[PackedFile]) -> dict[str, tuple[list[Person], str]]:
    """Return each submission's people and date, by its number; no people if the export names none."""
    found: dict[str, tuple[list[Person], str]] = {}
    for file in files:
        if file.name.rpartition("/")[2] == METADATA and file.size <= MOST_METADATA_BYTES:
            with file.open() as opened, contextlib.suppress(yaml.YAMLError, UnicodeError):
                root = _nodes(opened.read())
                for name, node in _fields(root):
                    fields = dict(_fields(node))
                    people = [_person(dict(_fields(one))) for one in _items(fields.get("submitters"))]
                    created = fields.get(
                        "created_at"
                    )  # some exports have a mapping with the same moment in it
                    moment = utc_moment(_text(dict(_fields(created)).get("utc", created)))
                    found[name.removeprefix("submission_")] = people, moment
    return found


def _nodes(data: bytes) -> Any:
    """Return a YAML file as nodes, so that its tags construct nothing.

    Raises:
        SubmissionError: It is nested too deeply. libyaml would overflow the stack.
    """
    depth = 0
    for event in yaml.parse(data, Loader=_LOADER):
        depth += isinstance(event, yaml.CollectionStartEvent) - isinstance(event, yaml.CollectionEndEvent)
        if depth > MOST_METADATA_DEPTH:
            raise SubmissionError(f"{METADATA} is nested more than {MOST_METADATA_DEPTH} levels deep")
    return yaml.compose(data, Loader=_LOADER)


def _person(fields: dict[str, Any]) -> Person:
    name, number, email = (_text(fields.get(field)) for field in ("name", "sid", "email"))
    return Person(name=text_of(name), key=key_for(f"{name}-{number or email}"), id=number, email=email)


def _fields(node: Any) -> Iterator[tuple[str, Any]]:
    if isinstance(node, yaml.MappingNode):
        for key, value in node.value:
            yield _text(key).strip(":"), value


def _items(node: Any) -> Sequence[Any]:
    return node.value if isinstance(node, yaml.SequenceNode) else ()


def _text(node: Any) -> str:
    return str(node.value) if isinstance(node, yaml.ScalarNode) else ""
