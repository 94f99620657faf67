"""The changes and states of the servers' fields, as they are stored with a failure, and the paths that name fields.

A recording has changes, not writes: a statement that assigns the old value again leaves nothing here. All texts come
from the implementation, and whoever shows them must escape them.
"""

import re
from collections.abc import Iterable
from functools import lru_cache
from pathlib import Path

import msgspec

from raftkit.support.paths import states_file

MOST_CHANGES = 20_000
"""For one failure. Above it, the fields that change most often lose their earliest changes."""
MOST_FIELD_NAMES = 300
"""For one failure. A Raft has about thirty."""
MOST_SERVICE_PATHS = 1_000
"""The same for a service, in which each element of a map has a path."""
_KEY = re.compile(r'\[".*?"\]|\[.*?\]', re.DOTALL)
_STEP = re.compile(rf"{_KEY.pattern}|\.?[^.\[]+", re.DOTALL)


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


def steps_of(path: str) -> list[str]:
    """Return ``shards``, ``[3]`` and ``.State`` for ``shards[3].State``."""
    return _STEP.findall(path)


def outer_paths(path: str) -> list[str]:
    """Return ``shards`` and ``shards[3]`` for ``shards[3].State``."""
    return [path[: step.end()] for step in _STEP.finditer(path)][:-1]


def is_within(path: str, outer: str) -> bool:
    """Whether a path is another one, or leads into it."""
    return path == outer or path.startswith((f"{outer}.", f"{outer}["))


def keys_in(path: str) -> list[str]:
    """Return the keys and positions of a path, in their brackets."""
    return _KEY.findall(path)


@lru_cache(maxsize=4096)
def pattern_of(path: str) -> str:
    """Return ``shards[].State`` for ``shards[3].State``."""
    return _KEY.sub("[]", path)


def paths_meant(paths: list[str], asked: str) -> list[str]:
    """Return the paths that begin with the steps that a user has typed, or else those that have them further on.

    ``[]`` stands for any key. Quotes may be missing, since the shell removes them.
    """
    wanted = [_plain(each) for each in steps_of(asked)]
    starts = {}
    for path in paths if wanted else ():
        steps = [_plain(each) for each in steps_of(path)]
        for start in reversed(range(len(steps) - len(wanted) + 1)):
            pairs = zip(wanted, steps[start:], strict=False)
            if all(one == step or (one == "[]" and step.startswith("[")) for one, step in pairs):
                starts[path] = start
    return [path for path, start in starts.items() if start == 0] or list(starts)


def _plain(step: str) -> str:
    return re.sub("[\"']", "", step) if step.startswith("[") else re.sub("[._]", "", step).lower()


class ServerState(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The fields of a server, from a moment up to its next state or its crash. A field that was not found is None.

    Attributes:
        line: How many events the trace has at that moment.
        vote: A server, or -1 for none.
        role: ``follower``, ``candidate`` or ``leader``.
        snapshot_index: The index before the first entry of ``log``.
        log: The entries after that index, as pairs of a term and the number of its entries.
        next_index: By server, like ``match_index``; only for a leader.
    """

    server: int
    line: int
    at_ns: int
    term: int | None = None
    vote: int | None = None
    role: str | None = None
    snapshot_index: int | None = None
    snapshot_term: int | None = None
    log: tuple[tuple[int, int], ...] | None = None
    commit_index: int | None = None
    last_applied: int | None = None
    next_index: dict[int, int] | None = None
    match_index: dict[int, int] | None = None


def cut_off(states: list[ServerState]) -> list[ServerState]:
    """Return the states of a recording that stops early: after the last one, no field of any server is known."""
    servers = sorted({state.server for state in states})
    return [*states, *(ServerState(server, states[-1].line + 1, states[-1].at_ns) for server in servers)]


def write_states(
    trace_file: str | Path, states: Iterable[ServerState], changes: FieldChanges | None = None
) -> None:
    """Write a file beside a trace: a line with the changes of all fields, then a line of JSON for each state."""
    lines = [*([changes] if changes else []), *states]
    states_file(trace_file).write_bytes(msgspec.json.Encoder().encode_lines(lines))


def read_states(trace_file: str | Path) -> list[ServerState]:
    """Return the states in the order of their lines; none if the file is missing or damaged."""
    try:
        return msgspec.json.Decoder(ServerState).decode_lines(_read_parts(trace_file)[1])
    except (OSError, msgspec.DecodeError):
        return []


def read_changes(trace_file: str | Path) -> FieldChanges | None:
    """Return the changes of all fields; None if the file is missing or damaged, or has only states."""
    try:
        return msgspec.json.decode(_read_parts(trace_file)[0], type=FieldChanges)
    except (OSError, msgspec.DecodeError, UnicodeDecodeError):
        return None


def _read_parts(trace_file: str | Path) -> tuple[bytes, bytes]:
    """Return the line with the changes, which a file may lack, and the lines with the states."""
    content = states_file(trace_file).read_bytes()
    first, _, rest = content.partition(b"\n")
    return (first, rest) if first.startswith(b'{"histories":') else (b"", content)
