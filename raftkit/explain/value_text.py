"""Short words for a value, for what a request shows of its sender's log, and for a change of a file."""

from typing import Any

from raftkit.linearizability import excerpt, first_difference, without_padding
from raftkit.support.text import sanitize_line, short_repr, shorten
from raftkit.trace import Persisted, PowerLost
from raftkit.trace.calls import Call
from raftkit.trace.messages import field, number

_LONGEST_VALUE = 120
"""Characters: a request with a few entries fits, and a snapshot's bytes do not fill the screen."""
_AROUND_DIFFERENCE = _LONGEST_VALUE - len("……")
_LONGEST_READ = 4000
"""Characters that are cleaned before the cut. A hostile value may have megabytes."""
LONGEST_PATH = 40


def format_value(value: Any) -> str:
    """Return any decoded view as one short line that is safe to print."""
    text = _compact(value)[:_LONGEST_READ]
    return shorten(text if text.isprintable() else sanitize_line(text), _LONGEST_VALUE)


def difference(one: Any, other: Any, name: str = "") -> str:
    """Return the first field in which two values differ, as ``seq is 4, then 5``. ``name`` is that of these values."""
    for part_name, part, counterpart in _corresponding_parts(one, other, name):
        if part != counterpart:
            return difference(part, counterpart, part_name)
    if type(one) is str and type(other) is str:
        place = first_difference(one, other)
        one, other = excerpt(one, _AROUND_DIFFERENCE, place), excerpt(other, _AROUND_DIFFERENCE, place)
    values = f"{format_value(one)}, then {format_value(other)}"
    return f"{name} is {values}" if name else values


def _corresponding_parts(one: Any, other: Any, name: str) -> list[tuple[str, Any, Any]]:
    """Return the fields that two structures have in common, or the elements of two lists of one length, with names."""
    if type(one) is dict and type(other) is dict:
        return [(format_value(key), one[key], other[key]) for key in one if key in other]
    if type(one) is list and type(other) is list and len(one) == len(other):
        return [(name, part, counterpart) for part, counterpart in zip(one, other, strict=True)]
    return []


def pairs(fields: dict[str, Any]) -> str:
    """Return fields as ``term=4 votes=2``."""
    return " ".join(f"{key}={_compact(part)}" for key, part in fields.items())


def _compact(value: Any) -> str:
    if type(value) is dict:
        return pairs(value)
    if type(value) is list:
        return "[" + " ".join(_compact(part) for part in value) + "]"
    return "" if value is None else without_padding(str(value))


# Words for what a request shows of its sender's log. ``wording/`` has those for whole events.


def entry_text(call: Call, index: int) -> str:
    """``index 1 (command 11, term 1)``; only the index if the trace has left the entry out."""
    entry = call.raw_entries().get(index)
    if (command := field(entry, "command")) is None:
        return f"index {index}"
    return f"index {index} (command {short_repr(command)}, term {number(entry, 'term')})"


def path_text(path: str) -> str:
    """Return a path in a server's folder, as a sentence has it."""
    return "its folder" if path in ("", ".") else shorten(path, LONGEST_PATH)


def change_text(event: Persisted) -> str:
    """Return what follows the operation's verb: ``61 B to log``."""
    file = path_text(event.file)
    return {
        "rename": f"{path_text(event.old_file)} to {file}",
        "append": f"{event.bytes} B to {file}",
        "overwrite": f"{event.bytes} B of {file}",
        "truncate": f"{file} to {event.offset} B",
        "extend": f"{file} to {event.offset} B",
    }.get(event.operation, file)


def change_done(event: Persisted) -> str:
    """Return ``appended 61 B to log``."""
    verb = "overwrote" if event.operation == "overwrite" else f"{event.operation.removesuffix('e')}ed"
    return f"{verb} {change_text(event)}"


def loss_text(event: PowerLost) -> str:
    """Return what a server finds after a power loss."""
    files = ", ".join(map(path_text, event.files))
    return f"that a power loss dropped {event.lost} and partly wrote {event.torn} of its changes, in {files}"
