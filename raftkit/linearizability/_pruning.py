"""Recognises dead ends of the search early.

A state grows at its end, or is replaced. So an operation that must still find a certain state can find
it only if the current state is a prefix of it, or if an operation can replace the state by such a
prefix. And an operation that may never have happened is worth placing only if another may have found
what it writes, or cannot have found what it overwrites.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Iterator, Sequence
from functools import cached_property
from typing import Any, TypeAlias

from raftkit.linearizability._history import Action, Kind, Operation
from raftkit.linearizability._models import Model

State: TypeAlias = str | tuple[str, ...]
MOST_SEARCHED = 10**9
"""Characters in which all uncertain appends together are looked for: about a second. Beyond it, each may be there."""


class Pruner:
    """The states that the completed operations found, and the operations that can have written their prefixes.

    Args:
        operations: By their numbers, the completed ones first.
        completed: How many these are.

    Attributes:
        targets: What each completed operation must have found; None where that is open.
    """

    def __init__(self, operations: Sequence[Operation], completed: int, model: Model[Any]) -> None:
        self._operations, self._completed, self._model = operations, completed, model
        done = operations[:completed]
        self.targets: list[State | None] = [model.found(o.action, o.result) for o in done]
        self._found = sorted({target for target in self.targets if target is not None})
        self._add_what_leads_there(operations[completed:], model)
        avoided = [state for o in done if (state := model.avoided(o.action, o.result)) is not None]
        self._avoiding = len(avoided)
        self._avoided = sorted(set(avoided))
        self._beginners: dict[State, list[int]] = {}
        for number, operation in enumerate(operations):
            fresh = model.fresh(operation.action)
            if fresh is not None:
                self._beginners.setdefault(fresh, []).append(number)
        self._lengths = sorted({len(fresh) for fresh in self._beginners})
        self._who_can_begin: dict[State, list[list[int]]] = {}

    def _add_what_leads_there(self, uncertain: Sequence[Operation], model: Model[Any]) -> None:
        """Add the states that uncertain conditional writes compared with, if what they write may have been found."""
        conditions = [(model.found(o.action, True), model.fresh(o.action)) for o in uncertain]
        while True:
            more = {
                needed
                for needed, fresh in conditions
                if needed is not None and fresh is not None and begins_any(fresh, self._found)
            }.difference(self._found)
            if not more:
                return
            self._found = sorted([*self._found, *more])

    def changes_nothing(self, before: State, after: State) -> bool:
        """Whether no operation can tell that one state was briefly replaced by another."""
        return not begins_any(after, self._found) and not begins_any(before, self._avoided)

    @cached_property
    def _worth_placing(self) -> list[int]:
        """The uncertain operations that can make a difference to another operation.

        Some only overwrite a state that other operations must not have found. One for each such
        operation is enough, and a put that may happen at any moment serves as well as any.
        """
        numbers = [
            number
            for number in range(self._completed, len(self._operations))
            if self._operations[number].action.kind is not Kind.GET
        ]
        sought = {number for number in numbers if self._is_sought(self._operations[number].action)}
        if not self._avoided:
            return sorted(sought)
        hiding = [
            number for number in numbers if number not in sought and self._hides(self._operations[number])
        ]
        if len(hiding) < self._avoiding:
            return numbers
        return sorted({*sought, *hiding[: self._avoiding]})

    def worth_placing_after(self, state: State) -> list[int]:
        """Return the uncertain operations that can make a difference after a state.

        For a list, these are the appends whose item was found right after that state.
        """
        if isinstance(state, str) or not self._worth_placing:
            return self._worth_placing
        appended = self._appended
        return sorted(number for item in self._found_behind(state) for number in appended.get(item, ()))

    def _found_behind(self, state: tuple[str, ...]) -> Iterator[str]:
        """Yield each item that an operation found right after this list."""
        length = len(state)
        place = bisect_right(self._found, state)
        while place < len(self._found) and begins(state, self._found[place]):
            begun = self._found[place][: length + 1]
            yield begun[length]
            if begins(begun, self._found[-1]):
                return  # usually there is one order, and every operation found a prefix of it
            place = bisect_right(self._found, begun, lo=place, key=lambda found: found[: length + 1])

    def _is_sought(self, action: Action) -> bool:
        """Whether an operation may have found what an action writes; lists are too long to search for it."""
        fresh = self._model.fresh(action)
        if fresh is None:
            searched = len(self._texts) * (len(self._operations) - self._completed)
            return (
                not isinstance(self._model.initial, str)
                or searched > MOST_SEARCHED
                or action.value in self._texts
            )
        return begins_any(fresh, self._found)

    def _hides(self, operation: Operation) -> bool:
        """Whether it is a put, possible at any moment, whose value is no prefix of a state that must not be found."""
        action = operation.action
        return (
            action.kind is Kind.PUT
            and not operation.called_ns
            and not begins_any(action.value, self._avoided)
        )

    @cached_property
    def _appended(self) -> dict[str, list[int]]:
        """The numbers of the operations worth placing, by the value that they append."""
        numbers: dict[str, list[int]] = {}
        for number in self._worth_placing:
            numbers.setdefault(self._operations[number].action.value, []).append(number)
        return numbers

    @cached_property
    def _texts(self) -> str:
        """All found states that are text, joined."""
        return "\n".join(state for state in self._found if isinstance(state, str))

    def beginners_of(self, target: State) -> list[list[int]]:
        """The operations that replace a state by a beginning of ``target``: for each beginning, their numbers."""
        known = self._who_can_begin.get(target)
        if known is None:
            beginnings = (target[:length] for length in self._lengths if length <= len(target))
            known = [self._beginners[begun] for begun in beginnings if begun in self._beginners]
            self._who_can_begin[target] = known
        return known


def begins(state: State, other: State) -> bool:
    """Whether a state is the beginning of another."""
    return other[: len(state)] == state


def begins_any(state: State, others: list[State]) -> bool:
    """Whether a state is the beginning of one of others, which are sorted."""
    place = bisect_left(others, state)
    return place < len(others) and begins(state, others[place])
