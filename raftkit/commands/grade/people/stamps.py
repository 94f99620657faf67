"""Stamps say what a decision is about, as in ``ada: {late: 1, about: kqzmbtrw-hxfd}``.

The first part is a digest of the submitted files. The second, if there is one, is a digest of what else the question
has shown, such as the dates.
"""

import hashlib
from contextlib import suppress
from datetime import datetime

from raftkit.commands.grade.people.moodle_dates import read_date
from raftkit.commands.grade.submissions.archives import PackedFile, SubmissionError, archive_errors
from raftkit.commands.grade.submissions.submission import Submission
from raftkit.commands.grade.submissions.unpack import CODE, MOST_BYTES, without_junk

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
