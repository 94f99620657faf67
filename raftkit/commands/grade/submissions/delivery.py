"""From the files of a delivery to one submission for each person or group."""

import re
import unicodedata
from collections import Counter
from collections.abc import Collection, Iterable, Sequence
from contextlib import ExitStack
from dataclasses import dataclass, replace
from itertools import count
from pathlib import Path

from raftkit.commands.grade.submissions.archives import ARCHIVES, CLOSED, PackedFile, files_at, files_in
from raftkit.commands.grade.submissions.delivery_forms import (
    ANONYMOUS,
    Piece,
    blackboard_person,
    gradescope_people,
    newest_copies,
    recognize,
    sakai_moment,
    upload_number,
)
from raftkit.commands.grade.submissions.submission import Attempt, Person, Submission, key_for, text_of
from raftkit.commands.grade.submissions.unpack import (
    JUNK,
    MISNAMED,
    MOST_NESTED,
    may_be_own_raft,
    nested_too_deeply,
)

MOST_INDEX_BYTES = 64 << 20
"""Of a class in one zip file: some half a million names."""
ENDINGS = (*sorted((*ARCHIVES, *CLOSED), key=len, reverse=True), MISNAMED, ".py", ".ipynb")
TAKE_FEEDBACK = ("Canvas", "Moodle", "Brightspace")
"""Systems that hand out files which are called like those that were handed in."""
_NOBODY = re.compile(
    r".*\.(csv|tsv|xlsx?|ods|html?|ya?ml|json|toml|txt|md|log|sh|ini|cfg)", re.IGNORECASE | re.DOTALL
)
"""Rosters, index pages, receipts and notes beside the submissions."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Delivery:
    """The submissions of a class.

    Attributes:
        system: The course system that delivered it; empty if there is one folder or file for each
            person.
        submissions: By their names.
        nobody: Files that belong to no student: rosters, index pages.
        unclear: For each file that may be of several people: its name, and their numbers, the chosen one first.
    """

    system: str
    submissions: list[Submission]
    nobody: tuple[str, ...]
    unclear: tuple[tuple[str, ...], ...] = ()

    @property
    def is_anonymous(self) -> bool:
        """Whether Canvas has hidden the names, so that no roster can say whose a submission is."""
        return self.system == "Canvas" and any(ANONYMOUS.fullmatch(one.student) for one in self.submissions)


def read_delivery(
    path: Path, stack: ExitStack, skip: Collection[Path] = (), numbers: Collection[str] = ()
) -> Delivery:
    """Assign the delivered files to students; the files can be read until ``stack`` is closed.

    Args:
        path: A folder or an archive.
        stack: What is opened stays open in it.
        skip: Paths in the delivery that belong to no student: the rubric, results.
        numbers: Those of the people in the roster. They decide between several readings of a file's name.

    Raises:
        SubmissionError: It is an archive that cannot be read.
        OSError: It cannot be read.
    """
    files = _without_junk(files_at(path, skip))
    for depth in count():
        system, pieces, others = recognize(files, numbers)
        archives = [file for file in files if not _NOBODY.fullmatch(file.name)]
        if system or len(archives) != 1 or not archives[0].is_archive:
            break
        if depth == MOST_NESTED:
            raise nested_too_deeply(text_of(path.name))
        inside = _without_junk(files_in(archives[0], stack, most_index=MOST_INDEX_BYTES))
        if path.is_dir() and not recognize(inside)[0] and not _is_class(inside):
            break
        files = inside
    people = _people(system, pieces, others)
    plain, nobody = _plain(others if system else _without_wrapper(files), has_system=bool(system))
    empty = [] if system or not path.is_dir() else _empty_folders(path, files, skip)
    found = sorted([*people, *plain, *empty], key=lambda one: one.student.encode("utf-8", "surrogateescape"))
    unclear = tuple((text_of(one.source.name), one.id, *one.other_ids) for one in pieces if one.other_ids)
    return Delivery(system=system, submissions=_with_own_keys(found), nobody=tuple(nobody), unclear=unclear)


def _with_own_keys(submissions: list[Submission]) -> list[Submission]:
    """Give distinct keys to people of whom only the same name is known; the staff should check them."""
    seen: Counter[str] = Counter()
    found = []
    for one in submissions:
        seen.update(keys := [person.key for person in one.people])
        if any(seen[key] > 1 for key in keys):
            people = tuple(replace(person, key=f"{person.key}-{seen[person.key]}") for person in one.people)
            one = replace(
                one,
                people=people,
                problem=one.problem or "there is another submission from a student with the same name",
            )
        found.append(one)
    return found


def _without_junk(files: Iterable[PackedFile]) -> list[PackedFile]:
    return [file for file in files if not _is_junk(file)]


def _is_junk(file: PackedFile) -> bool:
    """A Raft in a student's ``venv`` stays for now, so that the teacher hears of it when it is left out."""
    parts = file.name.split("/")
    if not any(part in JUNK or part.startswith("._") for part in parts):
        return False
    return parts[0] in JUNK or not may_be_own_raft(file)


# -- People whom a system names


def _people(system: str, pieces: Sequence[Piece], others: Sequence[PackedFile]) -> list[Submission]:
    of: dict[str, list[Piece]] = {}
    for piece in pieces:
        of.setdefault(piece.who, []).append(piece)
    groups = gradescope_people(others) if system == "Gradescope" else {}
    return [_submission(system, own, *groups.get(own[0].id, ((), ""))) for own in of.values()]


def _submission(system: str, pieces: Sequence[Piece], group: Sequence[Person], at: str) -> Submission:
    """One person's, or one group's; ``at`` is its date where the system tells it apart from the files."""
    first = pieces[0]
    name, login = text_of(first.name or f"submission {first.id}"), first.login
    if system == "Blackboard":
        name, login = blackboard_person(pieces)
    key = key_for("-".join(filter(None, (name, first.id or login))))
    attempts, notes = _attempts(pieces, is_canvas=system == "Canvas")
    at = sakai_moment(pieces) if system == "Sakai" else at
    attempts = tuple(replace(one, at=one.at or at) for one in attempts)
    unclear = len(attempts) > 1 and not all(one.at for one in attempts)
    return Submission(
        people=tuple(group)
        or (
            Person(
                name=name,
                key=key,
                id="" if system == "Gradescope" else first.id,
                login=login,
                feedback_name=_feedback_name(system, pieces),
            ),
        ),
        attempts=attempts,
        problem=f"{len(attempts)} attempts have no dates, "
        f"so raftkit cannot tell which is the latest: {_names(attempts)}"
        if unclear
        else "",
        notes=notes,
    )


def _feedback_name(system: str, pieces: Sequence[Piece]) -> str:
    if system not in TAKE_FEEDBACK:
        return ""
    return next((piece.before for piece in pieces if piece.file and piece.before), "")


def _attempts(pieces: Sequence[Piece], *, is_canvas: bool) -> tuple[tuple[Attempt, ...], tuple[str, ...]]:
    """What was handed in each time, the last one at the end; and what should be said of it."""
    by_time: dict[str, list[Piece]] = {}
    for piece in pieces:
        if piece.file:
            by_time.setdefault(piece.at, []).append(piece)
    attempts, notes = [], []
    for at, own in sorted(by_time.items()):
        if is_canvas:
            own.sort(key=upload_number)
        files = [piece.file for piece in own if piece.file]
        if is_canvas:
            renamed = list(newest_copies(files))
            files, notes = [file for file, _ in renamed], [note for _, note in renamed if note]
        late = any(piece.is_late for piece in own)
        attempts.append(Attempt(name=at or own[0].source.name, files=tuple(files), at=at, is_late=late))
    return tuple(attempts), tuple(notes)


def _names(attempts: Sequence[Attempt]) -> str:
    return ", ".join(text_of(attempt.name) for attempt in attempts)


# -- One folder, file or archive for each person


def _is_class(files: Sequence[PackedFile]) -> bool:
    """Whether several things in it look like whole submissions."""
    # A Raft in a student's venv is still among the files, and is no second submission.
    names = [file.name for file in files if JUNK.isdisjoint(file.name.split("/"))]
    while len({name.partition("/")[0] for name in names}) == 1 and "/" in names[0]:
        names = [name.partition("/")[2] for name in names]
    whole = {name for name in names if "/" not in name and name.lower().endswith(ARCHIVES)}
    whole |= {
        name.split("/")[0] for name in names if re.search(r"/raft(\.py|/__init__\.py|/raft\.go)$", name)
    }
    return len(whole) > 1 and "raft.py" not in names


def _without_wrapper(files: Sequence[PackedFile]) -> Sequence[PackedFile]:
    """Archives often hold one folder with everything in it."""
    tops = {
        file.name.partition("/")[0] for file in files if not _NOBODY.fullmatch(file.name) or "/" in file.name
    }
    if len(tops) != 1 or not _is_class(files):
        return files
    (top,) = tops
    below = [file for file in files if file.name.startswith(f"{top}/")]
    return (
        _without_wrapper([replace(file, name=file.name.removeprefix(f"{top}/")) for file in below])
        if below
        else files
    )


def _plain(files: Sequence[PackedFile], *, has_system: bool) -> tuple[list[Submission], list[str]]:
    """Return submissions named after the top-level files and folders, and the files that belong to no student."""
    entries: dict[str, list[PackedFile]] = {}
    for file in files:
        entries.setdefault(file.name.partition("/")[0], []).append(file)
    people: dict[str, list[Attempt]] = {}
    nobody = []
    for top, own in entries.items():
        is_file = own[0].name == top
        if is_file and not top.lower().endswith(MISNAMED) and (top.startswith(".") or _NOBODY.fullmatch(top)):
            nobody.append(text_of(top))
        elif (has_system or top.startswith(".")) and not _has_code(own):
            nobody.append(text_of(own[0].name if len(own) == 1 else top))
        else:
            inside = (
                [replace(file, empty_folders=()) for file in own]  # those are other students
                if is_file
                else [replace(file, name=file.name.removeprefix(f"{top}/")) for file in own]
            )
            people.setdefault(_fold(_without_ending(top, is_file=is_file)), []).append(
                Attempt(name=top, files=tuple(inside))
            )
    return [_by_name(attempts) for attempts in people.values()], nobody


def _has_code(files: Sequence[PackedFile]) -> bool:
    return any(file.name.lower().endswith((".py", ".go", MISNAMED, *ARCHIVES)) for file in files)


def _empty_folders(path: Path, files: Sequence[PackedFile], skip: Collection[Path]) -> list[Submission]:
    """Return the submissions of students whose folder is empty."""
    filled = {file.name.partition("/")[0] for file in files}
    left_out = {one.resolve() for one in skip}
    return [
        Submission(people=(Person(name=text_of(folder.name), key=key_for(folder.name)),))
        for folder in path.iterdir()
        if folder.is_dir() and folder.name not in filled | JUNK and folder.resolve() not in left_out
    ]


def _by_name(attempts: Sequence[Attempt]) -> Submission:
    first = attempts[0]
    name = _without_ending(first.name, is_file=any(file.name == first.name for file in first.files))
    return Submission(
        people=(Person(name=text_of(name), key=key_for(name)),),
        attempts=tuple(attempts),
        problem=""
        if len(attempts) == 1
        else f"{len(attempts)} submissions, and raftkit cannot tell which one counts: {_names(attempts)}",
    )


def _without_ending(name: str, *, is_file: bool) -> str:
    ending = next((ending for ending in ENDINGS if is_file and name.lower().endswith(ending)), "")
    return name[: len(name) - len(ending)] or name


def _fold(name: str) -> str:
    return unicodedata.normalize("NFKC", name).casefold()
