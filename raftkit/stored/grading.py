"""The files of a grading run: ``asked.json``, ``journal.jsonl`` and ``grades.json``.

The ``format`` in ``asked.json`` is also that of the journal beside it. ``grades.json`` has a ``schema_version``.
The patterns describe what earlier releases wrote, so they stay as they are when today's wording changes.
"""

import hashlib
import re
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

import msgspec

from raftkit.errors import Refusal
from raftkit.model import SIMULATOR_VERSION
from raftkit.stored.failure import upgrade_failure
from raftkit.stored.format_number import is_older
from raftkit.stored.recipe import upgrade_command

FORMAT = 2
_FIRST_SIMULATOR_WITH_FOLDERS = 7
"""Before this simulator version, runs saw no empty folders, so these were no part of a submission."""

_FIRST_VERSIONS = {"schedule": 1, "checks": 1}
"""The first release stored neither number."""
_FOUND = re.compile(r"\n *found +(.*)")
_TESTS_BY_HAND = re.compile(r"(\d{1,9}) tests? with points set by hand")


def upgrade_fingerprint(stored: Any, gradebook_file: Path) -> Any:
    """Return ``asked.json`` in today's format."""
    if not is_older(stored, FORMAT):
        return stored
    # Up to 1.2.0, the dates in Moodle's worksheet cost no points, so the staff may have deducted some by hand.
    fingerprint = {"tests": {}, "counts_moodle_dates": False} | stored | {"format": FORMAT}
    if "schedule" not in stored:
        fingerprint["schedule"] = _simulator_of(gradebook_file)
    return fingerprint


def _simulator_of(gradebook_file: Path) -> Any:
    """Up to 1.1.0, only the gradebook had the simulator version. That release continued every grading run with 3."""
    with suppress(OSError, msgspec.DecodeError, UnicodeDecodeError):
        book = msgspec.json.decode(gradebook_file.read_bytes(), type=dict[str, Any])
        return (_FIRST_VERSIONS | book)["schedule"]
    return 3


def upgrade_journal_entry(stored: dict[str, Any]) -> dict[str, Any]:
    """Return a line of the journal in today's format."""
    entry = _FIRST_VERSIONS | {"terms": {"python": ""}} | stored
    if refused := str(stored.get("refused", "")):
        lacked_module = " cannot be imported: No module" in refused
        entry.setdefault("refusal", Refusal.MISSING_MODULE if lacked_module else Refusal.OTHER)
        entry.setdefault("found", _found_in(refused))
    return entry


def upgrade_gradebook(stored: Any) -> Any:
    """Return ``grades.json`` in today's format."""
    if not isinstance(stored, dict):
        return stored
    book = _FIRST_VERSIONS | stored
    for student in _objects_in(book, "students"):
        if student.get("found") is None:
            student["found"] = _found_in(str(student.get("refused", "")))
        if "tests_by_hand" not in student:
            count = _TESTS_BY_HAND.match(str(student.get("decision", "")))
            student["tests_by_hand"] = int(count[1]) if count else 0
        for test in _objects_in(student, "tests"):
            for run in _objects_in(test, "runs"):
                _upgrade_run(run, book["schedule"])
    return book


def _upgrade_run(run: dict[str, Any], simulator: Any) -> None:
    if "failure" in run:
        run["failure"] = upgrade_failure(run["failure"])
    if run.get("repeat") and simulator != SIMULATOR_VERSION:
        # A student who copies the command must not take another run for the graded one.
        run["repeat"] = f"{upgrade_command(str(run['repeat']))} --schedule={simulator}"


def _objects_in(stored: dict[str, Any], key: str) -> list[dict[str, Any]]:
    items = stored.get(key)
    return [item for item in items if isinstance(item, dict)] if isinstance(items, list) else []


def _found_in(refused: str) -> str:
    """Early releases had the row ``found`` of a refusal only in its text."""
    row = _FOUND.search(refused)
    return row[1] if row else ""


def older_submission_digests(
    files_digest: str, choices: Sequence[str], empty_folders: Sequence[str], simulator: int
) -> list[str]:
    """Return the digests that a submission may have in a grading run with an earlier simulator version.

    Args:
        choices: The implementations that the digest may name; "" for none. It has always named the one that the staff
            chose. From 1.5.0 to 1.7.0, it also named one that raftkit had not found by its file name.
    """
    folders = empty_folders if simulator >= _FIRST_SIMULATOR_WITH_FOLDERS else ()
    digests = []
    for choice in choices:
        rest = "\n".join([choice, *folders])
        digests.append(
            hashlib.sha256(f"{files_digest} {rest}".encode()).hexdigest() if rest else files_digest
        )
    return digests
