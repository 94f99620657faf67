"""The changes of the servers' fields, as they are stored with a failure.

A recording has changes, not writes: a statement that assigns the old value again leaves nothing here. All texts come
from the implementation, and whoever shows them must escape them.
"""

import msgspec

MOST_CHANGES = 20_000
"""For one failure. Above it, the fields that change most often lose their earliest changes."""
MOST_FIELD_NAMES = 300
"""For one failure. A Raft has about thirty."""
MOST_SERVICE_PATHS = 1_000
"""The same for a service, in which each element of a map has a path."""


class ChangingStatement(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """A statement of the implementation; ``file`` is the path from its folder."""

    file: str
    line: int
    function: str


class AppliedCommand(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """A command or a snapshot that one server's service has taken from its Raft.

    Attributes:
        kind: The same for commands that have read and changed the same fields, whatever their keys.
    """

    index: int
    text: str
    kind: int


class IdleCommand(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """A command has read a field, or names its key or shard, and has left it as it was. See :class:`FieldChange`."""

    at_ns: int
    line: int
    command: int


class FieldChange(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """A field of one server gets a value.

    Attributes:
        line: How many events the trace has at that moment.
        old: None for the first value after the server's start or restart.
        stack: The statement that made the change, then its caller, as positions in ``FieldChanges.statements``.
        command: What a service was applying, as a position in ``FieldChanges.commands``.
    """

    at_ns: int
    line: int
    old: str | None
    new: str
    stack: tuple[int, ...] = ()
    is_after_restart: bool = False
    command: int | None = None


class FieldHistory(msgspec.Struct, frozen=True, omit_defaults=True):
    """The changes of one field on one server, oldest first. The last change is always among them.

    Attributes:
        name: The path from the server's object, such as ``log.base_index``.
        dropped: How many earlier changes were over the limit.
        crashed_ns: When the server lost the last value in a crash.
        group: The server's Raft group, if there are several.
        dropped_idle: How many idle commands were over their limit, which is also ``MOST_CHANGES``.
    """

    name: str
    server: int
    changes: list[FieldChange]
    dropped: int = 0
    crashed_ns: int | None = None
    group: str = ""
    idle: list[IdleCommand] = []
    dropped_idle: int = 0

    @property
    def owner(self) -> str:
        """``S4``, or ``S4 of server-101``."""
        return f"S{self.server} of {self.group}" if self.group else f"S{self.server}"


class FieldChanges(msgspec.Struct, frozen=True):
    """The histories of all recorded fields.

    Attributes:
        cut_ns: When the recording ends, if the run went on. Nothing later is known.
        dropped_names: How many fields were over the limit.
    """

    histories: list[FieldHistory] = []
    statements: list[ChangingStatement] = []
    cut_ns: int | None = None
    dropped_names: int = 0
    commands: list[AppliedCommand] = []
    is_of_service: bool = False

    @property
    def names(self) -> list[str]:
        """The fields' names, in alphabetical order."""
        return sorted({history.name for history in self.histories}, key=lambda name: (name.lower(), name))

    def command_at(self, position: int | None) -> AppliedCommand | None:
        """Return the command that a change names, if any."""
        return (
            self.commands[position] if position is not None and 0 <= position < len(self.commands) else None
        )

    def statement_of(self, change: FieldChange) -> ChangingStatement | None:
        """Return the statement that made a change, if it is known."""
        is_known = change.stack and 0 <= change.stack[0] < len(self.statements)
        return self.statements[change.stack[0]] if is_known else None
