"""The JSON keys of every stored class are pinned, since a renamed field would silently read as its default.

Run this file to write ``stored_keys.txt`` again. A new key needs nothing more. If a key or a value has gone from a
line, first add its upgrade to ``raftkit/stored/``.
"""

from dataclasses import dataclass
from pathlib import Path

import msgspec
from msgspec import inspect

from raftkit.commands.explore.search import DoneRun
from raftkit.commands.grade.course_tests.pass_checks import _SavedCheck
from raftkit.commands.grade.execution.evidence import KeptRun
from raftkit.commands.grade.execution.fingerprint import ResumeFingerprint
from raftkit.commands.grade.execution.journal import JournalEntry
from raftkit.commands.grade.gradebook import Gradebook
from raftkit.commands.grade.output.class_files import Checksums
from raftkit.commands.grade.people.decision_record import DecisionRecord
from raftkit.commands.grade.suite_trial import Trial
from raftkit.commands.triggers.session import _OpenSearch
from raftkit.explain.instrumented.field_changes import FieldChanges, ServerState
from raftkit.model import Failure
from raftkit.report.failure.decided import Decided
from raftkit.report.failure.needs import Needs
from raftkit.runner.repeating.recipe import SavedFailure
from raftkit.sessions.batch.plan.spec import BatchSpec
from raftkit.sessions.batch.record.journal import Entry
from raftkit.sessions.open_failures._files import StoredRecord
from raftkit.sessions.saved.history import RunReport
from raftkit.sessions.saved.untraced import UntracedRuns
from raftkit.trace._reader import _KINDS

PINNED = Path(__file__).with_name("stored_keys.txt")
ROOTS = (
    *(SavedFailure, Failure, Needs, _OpenSearch, Decided),
    *(*_KINDS.values(), ServerState, FieldChanges),
    *(RunReport, UntracedRuns, BatchSpec, Entry, StoredRecord, DoneRun),
    *(Gradebook, JournalEntry, ResumeFingerprint, DecisionRecord, Checksums, Trial, KeptRun, _SavedCheck),
)
"""The classes into which whole files, or lines of them, are decoded."""


def stored_keys(roots):
    """Return a line for each class that the roots contain: its name and its keys, or the values of an enum."""
    lines = {}
    waiting = list(inspect.multi_type_info(roots))
    while waiting:
        found = waiting.pop()
        cls = getattr(found, "cls", None)
        if cls in lines:
            continue
        if isinstance(found, inspect.EnumType):
            lines[cls] = f"{cls.__name__}: {' | '.join(sorted(str(member.value) for member in cls))}"
        elif hasattr(found, "fields"):
            lines[cls] = f"{cls.__name__}: {' '.join(keys_of(found))}"
            waiting += [field.type for field in found.fields]
        waiting += [*getattr(found, "types", ()), *getattr(found, "item_types", ())]
        waiting += [
            getattr(found, name)
            for name in ("type", "item_type", "key_type", "value_type")
            if hasattr(found, name)
        ]
    return sorted(lines.values())


def keys_of(found):
    keys = [field.encode_name for field in found.fields]
    is_array = isinstance(found, inspect.NamedTupleType) or getattr(found, "array_like", False)
    if not is_array:  # in an array, the order is the format
        keys.sort()
    if tag := getattr(found, "tag", None):
        keys.insert(0, f"{found.tag_field}={tag}")
    return keys


def test_the_keys_of_all_stored_classes_are_pinned():
    assert stored_keys(ROOTS) == PINNED.read_text().splitlines(), __doc__


def test_a_field_deep_inside_is_found_by_its_name_in_json():
    @dataclass
    class Inner:
        count: int

    class Outer(msgspec.Struct):
        inner: dict[str, tuple[Inner | None, ...]] = msgspec.field(name="old_name")

    assert stored_keys([Outer]) == ["Inner: count", "Outer: old_name"]


if __name__ == "__main__":
    PINNED.write_text("".join(f"{line}\n" for line in stored_keys(ROOTS)))
