"""Finds the step that has moved the start of a log, and has left one of the fields for that start behind.

A Raft keeps that start in up to three fields, such as ``lastIncludedIndex``, ``lastIncludedTerm`` and ``log.offset``.
If ``Snapshot`` forgets one of them, the failure shows much later, at a line that is right.
"""

from raftkit.invariants.recording.field_values import FieldWrite, name_in_source
from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.incarnation import Life, Place
from raftkit.invariants.recording.program import mentions

_LOG_START = "^(last(includ|snap).*|snap.*|base|first|start)(index|idx|term)$|^(log)?(base|offset)$"


def find_half_move(history: History, place: Place) -> Place | None:
    """Return the last write of such a field before a place, if another one still has its first value."""
    moved, is_any_left = [], False
    for path, all_writes in history.writes_of(place.life).items():
        writes = [each for each in all_writes if each.position <= place.position]
        if not (writes and mentions(_LOG_START, [name_in_source(path)]) and _is_of_log(path)):
            continue
        if writes[-1].value in (0, -1):
            is_any_left = is_any_left or all(each.value in (0, -1) for each in writes)
        elif writes[-1].stack and _has_moved(path, writes[-1].value):
            moved.append(writes[-1])
    if not (moved and is_any_left):
        return None
    move = place_of_write(place.life, max(moved, key=lambda each: each.position))
    is_under_way = (move.at_ns, move.thread) == (place.at_ns, place.thread)
    return None if is_under_way else move


def place_of_write(life: Life, write: FieldWrite) -> Place:
    """Return where a field was written, whether or not it is a variable of Figure 2."""
    return Place(life, write.turn.thread, write.position, write.turn.at_ns, write.turn.line, write.stack)


def _is_of_log(path: str) -> bool:
    """A snapshot that waits for the applier has such fields, too."""
    return not mentions("wait|pend|msg|arg|req|appl|install", [path])


def _has_moved(path: str, value: object) -> bool:
    """An index may begin at 1, and a term does not."""
    return type(value) is int and (value > 1 or mentions("term$", [path]))
