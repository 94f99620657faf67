"""Finds a read of a value that the writes cannot have made, in any order. That needs no search for an order.

Each state of a key is a *beginning*, followed by appended *pieces*. A beginning is the initial state, or the value of
a put or of a compare-and-set. Here every write that may have happened can be used, even several times. So this misses
many violations, but what it finds is one.
"""

from collections.abc import Iterator, Sequence
from typing import Any

from raftkit.linearizability._history import Kind, Operation, Outcome
from raftkit.linearizability._models import ListAppend, Model, Register
from raftkit.linearizability._pruning import State


def first_unwritten_read(operations: Sequence[Operation], model: Model[Any]) -> Operation | None:
    """Return the first operation to return that has found such a value. All have one key, and none has failed."""
    if type(model) not in (Register, ListAppend):
        return None  # a user's model may compute its values
    beginnings, pieces = _Parts(), _Parts()
    beginnings.add(model.initial)
    empty = model.initial[:0]
    possible: set[State] = set()

    # At equal times calls come first: the write may have overlapped with the read.
    moments = [(operation.called_ns, False, operation) for operation in operations]
    moments += [(o.returned_ns or 0, True, o) for o in operations if o.outcome is Outcome.OK]
    for _, is_return, operation in sorted(moments, key=lambda moment: moment[:2]):
        action = operation.action
        if is_return:
            found = model.found(action, operation.result)
            if found is not None and found not in possible:
                if not _can_be_made(found, beginnings, pieces):
                    return operation
                possible.add(found)
        elif action.kind is Kind.APPEND:
            piece, _ = model.step(empty, action)
            pieces.add(piece)
        elif (fresh := model.fresh(action)) is not None:
            was_refused = operation.outcome is Outcome.OK and operation.result is False
            if not was_refused:
                beginnings.add(fresh)
    return None


class _Parts:
    """Strings or lists, kept by their lengths, so that a few look-ups find all that a value has at some place."""

    def __init__(self) -> None:
        self._by_length: dict[int, set[State]] = {}

    def add(self, part: State) -> None:
        self._by_length.setdefault(len(part), set()).add(part)

    def ends(self, value: State, start: int) -> Iterator[int]:
        """Yield the end of each part that the value has at ``start``."""
        for length, parts in self._by_length.items():
            if value[start : start + length] in parts:
                yield start + length


def _can_be_made(value: State, beginnings: _Parts, pieces: _Parts) -> bool:
    # With the pieces "a", "ab" and "bc", only the shorter first piece leads to "abc". So each place is followed up.
    places = list(beginnings.ends(value, 0))
    reached = set(places)
    while places and len(value) not in reached:
        new_places = set(pieces.ends(value, places.pop())) - reached
        reached |= new_places
        places.extend(new_places)
    return len(value) in reached
