"""The servers' own fields through an instrumented run, and the file beside the trace that keeps them."""

from collections.abc import Iterable
from pathlib import Path

import msgspec

from raftkit.explain.instrumented.field_changes import FieldChanges
from raftkit.support.paths import states_file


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
