"""The changes of the servers' fields, as they are stored with a failure.

A recording has changes, not writes: a statement that assigns the old value again leaves nothing here. All texts come
from the implementation, and whoever shows them must escape them.
"""

import msgspec

MOST_CHANGES = 20_000
"""For one failure. Above it, the fields that change most often lose their earliest changes."""
MOST_FIELD_NAMES = 300
"""For one failure. A Raft has about thirty."""


class ChangingStatement(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """A statement of the implementation; ``file`` is the path from its folder."""

    file: str
    line: int
    function: str


class FieldChange(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """A field of one server gets a value.

    Attributes:
        line: How many events the trace has at that moment.
        old: None for the first value after the server's start or restart.
        stack: The statement that made the change, then its caller, as positions in ``FieldChanges.statements``.
    """

    at_ns: int
    line: int
    old: str | None
    new: str
    stack: tuple[int, ...] = ()
    is_after_restart: bool = False


class FieldHistory(msgspec.Struct, frozen=True, omit_defaults=True):
    """The changes of one field on one server, oldest first. The last change is always among them.

    Attributes:
        name: The path from the server's object, such as ``log.base_index``.
        dropped: How many earlier changes were over the limit.
        crashed_ns: When the server lost the last value in a crash.
    """

    name: str
    server: int
    changes: list[FieldChange]
    dropped: int = 0
    crashed_ns: int | None = None


class FieldChanges(msgspec.Struct, frozen=True):
    """The histories of all recorded fields.

    Attributes:
        cut_ns: When the recording reached the limit of its size, if it did. Nothing later is known.
        dropped_names: How many fields were over the limit.
    """

    histories: list[FieldHistory] = []
    statements: list[ChangingStatement] = []
    cut_ns: int | None = None
    dropped_names: int = 0

    @property
    def names(self) -> list[str]:
        """The fields' names, in alphabetical order."""
        return sorted({history.name for history in self.histories}, key=lambda name: (name.lower(), name))

    def statement_of(self, change: FieldChange) -> ChangingStatement | None:
        """Return the statement that made a change, if it is known."""
        is_known = change.stack and 0 <= change.stack[0] < len(self.statements)
        return self.statements[change.stack[0]] if is_known else None
