"""Notices that a decision is out of date: by its stamp, or by a record that a grading keeps between its sessions.

The record only causes questions. Points follow from the submissions, the rubric, the roster and the decisions alone.

A line without a stamp is about the submission that was last graded before it was written. In a new folder, that is
today's download, unless the old folder is joined.
"""

import hashlib
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from datetime import datetime
from pathlib import Path

import msgspec

from raftkit.commands.grade.execution.fingerprint import GradeError
from raftkit.commands.grade.execution.journal import read_journal
from raftkit.commands.grade.gradebook import Gradebook, StudentGrade, gradebook_if_readable
from raftkit.commands.grade.people.moodle_dates import read_date
from raftkit.commands.grade.question import Topic
from raftkit.commands.grade.submissions.archives import PackedFile, SubmissionError, archive_errors
from raftkit.commands.grade.submissions.submission import Person, Submission, UnpackedSubmission
from raftkit.commands.grade.submissions.unpack import CODE, MOST_BYTES, without_junk
from raftkit.commands.grade.upload import uploaded_grades
from raftkit.model import SIMULATOR_VERSION
from raftkit.stored.decisions import FORMAT, REPLACED_STAMP, record_of_resubmissions, upgrade_record
from raftkit.support.files import AtomicFile
from raftkit.support.paths import relative_path

RECORD_FILE = "decided.json"


class ShownWork(msgspec.Struct, frozen=True, kw_only=True):
    """The stamps of a person's own submission, and of the graded one with its dates, which may be a partner's."""

    own: str
    graded: str


class DecisionRecord(msgspec.Struct, kw_only=True):
    """The content of ``decided.json``.

    Attributes:
        lines: By the identity of each line, the stamps of the submissions that it was about.
        shown: By :func:`record_keys`, each person's work in the last session.
        exported: By the same keys, all points that the import files have had.
        covered: By the identity of each line for the whole class, the sets of submissions that the staff has seen
            together. There is one for each joined share.
        zeros: By its stamp, the submissions that each question about zeros has shown.
        doubted: The identities of the joined lines that an assistant may have withdrawn since.
    """

    lines: dict[str, list[str]] = {}
    shown: dict[str, ShownWork] = {}
    exported: dict[str, list[float]] = {}
    covered: dict[str, list[list[str]]] = {}
    zeros: dict[str, list[str]] = {}
    doubted: list[str] = []
    format: int = FORMAT

    @property
    def has_session(self) -> bool:
        """Whether it says whose work the staff has seen."""
        return any(work.own != REPLACED_STAMP for work in self.shown.values())

    def last_shown(self, person: Person) -> ShownWork | None:
        """Return a person's work in the last session; None if the person is new."""
        return next((self.shown[key] for key in record_keys(person) if key in self.shown), None)

    def exported_for(self, person: Person) -> set[float]:
        """Return the points that the course system may have from this grading."""
        return {points for key in record_keys(person) for points in self.exported.get(key, ())}

    def save(self, folder: Path) -> None:
        """Write it into a grading's folder, or raise OSError."""
        AtomicFile(folder / RECORD_FILE).write_value(msgspec.to_builtins(self))


def record_keys(person: Person | StudentGrade) -> list[str]:
    """Return all that identifies a person. The key alone will not do: it changes with the first submission."""
    names = {"key": person.key, "id": person.id, "login": person.login, "email": person.email}
    return [f"{kind} {name}" for kind, name in names.items() if name]


def personal_stamp(key: str, stamp: str) -> str:
    """A copy has the stamp of its original, so the record of a line about several people also says whose it is."""
    return f"{stamp} of {key}"


def zero_stamp(grade: StudentGrade) -> str:
    """Return whose work has failed, and how it has failed first. With another rubric, that may be a new matter."""
    errors = (f"{test.name} {run.broke.kind}" for test in grade.tests for run in test.runs if run.broke)
    return personal_stamp(grade.key, f"{grade.digest} {next(errors, '')}")


def zeros_shown(grades: Iterable[StudentGrade]) -> tuple[str, list[str]]:
    """Return the stamp of a question about these zeros, and what it covers."""
    shown = sorted(map(zero_stamp, grades))
    return with_subject("", " ".join(shown)), shown


def read_records(
    folder: Path, join: Sequence[Path], prepared: Sequence[UnpackedSubmission]
) -> tuple[DecisionRecord, dict[Path, DecisionRecord], set[str]]:
    """Return what a grading remembers, the same for each that it joins, and the keys of the people in its share.

    Raises:
        GradeError: A record is damaged.
    """
    share = {person.key for one in prepared for person in one.submission.people}
    share |= {one.submission.key for one in prepared}
    return _record_in(folder, prepared), {each.resolve(): _record_in(each, prepared) for each in join}, share


def merged(records: Sequence[DecisionRecord]) -> DecisionRecord:
    """Return what they remember about single people. The first that knows something counts."""
    record = DecisionRecord()
    for own in reversed(records):
        record.lines |= own.lines
        record.shown |= own.shown
        record.exported |= own.exported
        record.zeros |= own.zeros
        record.doubted += own.doubted
    return record


def _record_in(folder: Path, prepared: Sequence[UnpackedSubmission]) -> DecisionRecord:
    book, file = gradebook_if_readable(folder), folder / RECORD_FILE
    try:
        record = msgspec.convert(_stored_record(folder, book, prepared), DecisionRecord)
    except (msgspec.DecodeError, UnicodeDecodeError):
        raise GradeError(
            f"{relative_path(str(file))} is damaged\n"
            "  try: delete it, and check that your decisions still fit the submissions"
        ) from None
    if book is not None:
        listed = {key for grade in book.students for key in record_keys(grade)}
        # A name in the download that is no student has no row, but the staff has seen its work.
        listed |= {
            f"key {one.submission.key}"
            for one in prepared
            if listed.intersection(record_keys(one.submission.people[0]))
        }
        record.shown = {
            key: work for key, work in record.shown.items() if key in listed
        }  # not another share's
        for question in (each for each in book.to_decide if each.topic is Topic.ZERO):
            record.zeros.update(
                [zeros_shown(each for each in book.students if each.key in question.students)]
            )
        for grade in uploaded_grades(book):
            if (points := book.scaled(grade.points)) is not None:
                for key in record_keys(grade):
                    record.exported[key] = sorted({*record.exported.get(key, ()), points})
        if book.schedule != SIMULATOR_VERSION:
            _rename_digests(record, prepared, book.schedule)
    return record


def _stored_record(folder: Path, book: Gradebook | None, prepared: Sequence[UnpackedSubmission]) -> object:
    try:
        stored = msgspec.json.decode((folder / RECORD_FILE).read_bytes())
    except (FileNotFoundError, NotADirectoryError):
        return record_of_resubmissions(_resubmitted(folder, book, prepared) if book else ())
    return upgrade_record(stored, {grade.key for grade in book.students} if book else ())


def _rename_digests(record: DecisionRecord, prepared: Sequence[UnpackedSubmission], simulator: int) -> None:
    """A confirmed zero names its submission by a digest, which an earlier release may have computed differently."""
    renamed = {older: one.digest for one in prepared for older in one.older_digests(simulator)}
    for stamps in record.zeros.values():
        for position, stamp in enumerate(stamps):
            digest, _, rest = stamp.partition(" ")
            stamps[position] = f"{renamed.get(digest, digest)} {rest}"


def _resubmitted(folder: Path, book: Gradebook, prepared: Sequence[UnpackedSubmission]) -> Iterator[str]:
    """Without a record, the gradebook and the journal still show who has had other code before."""
    graded = {key: grade.digest for grade in book.students for key in record_keys(grade)}
    run: dict[str, set[str]] = {}
    for entry in read_journal(folder):
        run.setdefault(entry.student, set()).add(entry.submission)
    for one in prepared:
        keys = record_keys(one.submission.people[0])
        digests = {graded[key] for key in keys if key in graded} | run.get(one.submission.key, set())
        if digests - {one.digest, *one.older_digests(book.schedule)}:
            yield from (key for person in one.submission.people for key in record_keys(person))


# Stamps say what a decision is about, as in ``ada: {late: 1, about: kqzmbtrw-hxfd}``.
#
# The first part is a digest of the submitted files. The second, if there is one, is a digest of what else the question
# has shown, such as the dates.

NOTHING = "nothing"
"""The stamp of somebody who has not submitted anything."""
_LETTERS = "bcdfghjklmnpqrstvwxz"
"""No digits, which a spreadsheet would take for a number, and no vowels, which would spell words."""


def files_stamp(submission: Submission) -> str:
    """Return the stamp of all its attempts. It needs no unpacking, so a damaged archive has one, too."""
    if not submission.attempts:
        return NOTHING
    return _digest(repr(sorted(_contents(attempt.files) for attempt in submission.attempts)), 8)


def _contents(files: tuple[PackedFile, ...]) -> list[tuple[str, int, str]]:
    """Code is read first. Of what is beyond a submission's limit, or unreadable, only names and sizes count.

    Folders such as ``.git`` and ``__pycache__`` do not count: they change when the staff fetches or tries the code.
    """
    found, left, own = [], MOST_BYTES, without_junk(files)
    for file in sorted(own, key=lambda file: (not file.name.lower().endswith(CODE), file.size, file.name)):
        data = b""
        if left and not file.is_link:
            with suppress(OSError, SubmissionError), archive_errors(file.name), file.open() as opened:
                data = opened.read(min(left, file.size))
        left -= len(data)
        found.append((file.name, file.size, hashlib.sha256(data).hexdigest()))
    return found


def dates_of(submission: Submission, deadline: datetime | None) -> str:
    """Return all that its late days follow from. The name of a Canvas file has the number of the upload."""
    facts = set()
    for attempt in (submission.attempt_of(person.key) for person in submission.people):
        dates = [read_date(text) or text for text in (attempt.written_date, attempt.own_deadline)]
        when = dates if attempt.written_date else attempt.at or attempt.name.rpartition("/")[2]
        facts.add(f"{when} {attempt.is_late} {deadline}")
    return repr(sorted(facts))


def with_subject(stamp: str, subject: str) -> str:
    """Add the second part. A question about the whole class has only that."""
    return "-".join(filter(None, (stamp, subject and _digest(subject, 4))))


def files_part(stamp: str) -> str:
    """Return a stamp without its second part."""
    return stamp.partition("-")[0]


def _digest(text: str, length: int) -> str:
    data = hashlib.sha256(text.encode("utf-8", "backslashreplace")).digest()
    return "".join(_LETTERS[byte % len(_LETTERS)] for byte in data[:length])
