"""Which fields of an event are only for people. No digest and no comparison of two runs depends on them.

So raftkit may reword any of its sentences, and a suite may get a comment, and a seed still has the same run. What the
implementation has logged is its own data, and counts.
"""

import hashlib
import re
from collections.abc import Callable
from operator import attrgetter
from pathlib import Path
from typing import Any, Union

import msgspec

from raftkit.trace import _events as events
from raftkit.trace._events import Event

QUOTES_VALUES = "ContractBroken"
"""Only the summary of this kind of failure has the wrong value. So a comparison reads it, although no digest does."""
_CRASHES_IN_OUR_WORDS = ("OutsideWorld", "ProcessDied")
"""The variant of any other crash is the implementation's own message."""


def _all_but(kind: type[Event], *prose: str) -> Callable[[Any], object]:
    # The tag keeps two kinds of events apart whose other values are equal.
    return attrgetter(
        "__struct_config__.tag", *(name for name in kind.__struct_fields__ if name not in prose)
    )


def _facts_of_end(end: events.TestEnded) -> object:
    # Any other variant follows from the events before, and may be a sentence, such as the text of a suite's check.
    is_own_message = end.verdict == "crashed" and end.failure_kind not in _CRASHES_IN_OUR_WORDS
    return "test_ended", end.at_ns, end.verdict, end.failure_kind, end.variant if is_own_message else ""


_PROSE_FIELDS: dict[type[Event], tuple[str, ...]] = {
    events.TestBegan: ("drawn",),
    events.StepBegan: ("line", "text"),
    events.Warned: ("text",),
    events.FaultBegan: ("line", "text"),
    events.FaultBit: ("text",),
    events.RpcDelayed: ("why",),
    events.RpcDropped: ("why",),
    events.RpcFailed: ("why",),
    events.LockOverCall: ("lock", "holder", "over", "waiter", "holder_stack", "waiter_stack"),
    events.Raised: ("summary",),
    events.RanOn: ("waits_for", "stack"),
}
FACTS = {kind: _all_but(kind, *prose) for kind, prose in _PROSE_FIELDS.items()}
"""For each kind of event that has prose, a function that returns its other values."""
FACTS[events.TestEnded] = _facts_of_end

_TAGS = "|".join(str(kind.__struct_config__.tag) for kind in FACTS)
_LINE_WITH_PROSE = re.compile(rf'^\{{"event":"(?:{_TAGS})".*'.encode(), re.MULTILINE)
_decode = msgspec.json.Decoder(Union[tuple(FACTS)]).decode  # noqa: UP007 (made at run time)


def without_prose(event: Event) -> object:
    """Return what counts of an event: the event itself, or its values that are no prose."""
    facts = FACTS.get(type(event))
    return event if facts is None else facts(event)


def are_alike(first: Event, second: Event) -> bool:
    """Whether two events differ at most in words for people."""
    if type(first) is type(second) is events.Raised and first.kind == QUOTES_VALUES:
        return first == second
    return without_prose(first) == without_prose(second)


def lines_without_prose(lines: bytes) -> bytes:
    """Apply :func:`without_prose` to whole lines of a trace. A damaged line stays as it is."""
    return _LINE_WITH_PROSE.sub(_line_without_prose, lines)


def digest_of_lines(lines: bytes) -> str:
    """Return the ``trace_digest`` of the run that has written these lines."""
    return hashlib.sha256(lines_without_prose(lines)).hexdigest()


def _line_without_prose(line: re.Match[bytes]) -> bytes:
    try:
        event = _decode(line[0])
    except (msgspec.DecodeError, UnicodeDecodeError, RecursionError):
        return line[0]
    return msgspec.json.encode(without_prose(event))


# Two runs of one seed are compared without the text of their prints.
#
# A Raft that prints a pointer, as in ``fmt.Printf("%v", rf.peers)``, prints another address in each process. Yet it
# behaves the same. When and on which server it prints still counts, because a recording refers to lines of the trace.

_PRINT = re.compile(rb'^(\{"event":"logged","at_ns":\d+,"server":-?\d+),.*', re.MULTILINE)


class DigestWithoutPrints:
    """The digest of a trace, also without the topic, the text and the fields of what was logged or printed."""

    def __init__(self) -> None:
        self._hash = hashlib.sha256()

    def add(self, lines: bytes) -> None:
        """Take in whole lines of the trace."""
        self._hash.update(_PRINT.sub(rb"\1", lines_without_prose(lines)))

    def matches(self, trace_file: str) -> bool:
        """Whether a file has the lines so far, apart from the text of prints. One that cannot be read has not."""
        return _digest_of(trace_file) == self.digest()

    def digest(self) -> bytes:
        """Return the hash of the lines so far."""
        return self._hash.digest()


def are_same_run(trace_file: Path, other_file: Path) -> bool:
    """Whether two traces can be read, and differ at most in the text of prints."""
    digest = _digest_of(trace_file)
    return digest is not None and digest == _digest_of(other_file)


def _digest_of(trace_file: str | Path) -> bytes | None:
    lines = DigestWithoutPrints()
    try:
        with open(trace_file, "rb") as file:
            for line in file:
                lines.add(line)
    except OSError:
        return None
    return lines.digest()
