"""Sees early that a place in the search leads nowhere, so that nobody need go there.

A state grows at its end, or is replaced. So whoever must still find a certain state finds it only if the state of now
is its beginning, or if somebody who replaces the state can lay that beginning. And an operation that perhaps never
happened is worth placing only where somebody may have found what it leaves behind, or cannot have found what it hides.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Iterator, Sequence
from functools import cached_property
from typing import Any, TypeAlias

from raftkit.linearizability._history import Action, Kind, Operation
from raftkit.linearizability._models import Model

State: TypeAlias = str | tuple[str, ...]


class Pruner:
    """What the completed operations of a history found, and who can have laid its beginning.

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
        """What perhaps held has then found what it compared with: that counts, if what it put there does."""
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
        """Whether it makes no difference to anybody that a state has become another, but does not last."""
        return not begins_any(after, self._found) and not begins_any(before, self._avoided)

    @cached_property
    def _worth_placing(self) -> list[int]:
        """The uncertain operations that can make a difference to anybody.

        Some only hide what others must not have found. Nobody needs more of them than there are others, and a put that
        may happen at any moment hides as well as any.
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
        """The uncertain operations that can make a difference to anybody after a state.

        Of a list that is easily told: somebody found what they append right behind that state.
        """
        if isinstance(state, str) or not self._worth_placing:
            return self._worth_placing
        appended = self._appended
        return sorted(number for item in self._found_behind(state) for number in appended.get(item, ()))

    def _found_behind(self, state: tuple[str, ...]) -> Iterator[str]:
        """Each item that somebody found right behind a list."""
        length = len(state)
        place = bisect_right(self._found, state)
        while place < len(self._found) and begins(state, self._found[place]):
            begun = self._found[place][: length + 1]
            yield begun[length]
            if begins(begun, self._found[-1]):
                return  # as a rule there is one order, and all found a part of it
            place = bisect_right(self._found, begun, lo=place, key=lambda found: found[: length + 1])

    def _is_sought(self, action: Action) -> bool:
        """Whether somebody may have found what an action writes; lists are too long to be looked through for it."""
        fresh = self._model.fresh(action)
        if fresh is None:
            return not isinstance(self._model.initial, str) or action.value in self._texts
        return begins_any(fresh, self._found)

    def _hides(self, operation: Operation) -> bool:
        """Whether it can put something at any moment that is and becomes nothing that others must not have found."""
        action = operation.action
        return (
            action.kind is Kind.PUT
            and not operation.called_ns
            and not begins_any(action.value, self._avoided)
        )

    @cached_property
    def _appended(self) -> dict[str, list[int]]:
        """Who appends what, of those that are worth placing."""
        numbers: dict[str, list[int]] = {}
        for number in self._worth_placing:
            numbers.setdefault(self._operations[number].action.value, []).append(number)
        return numbers

    @cached_property
    def _texts(self) -> str:
        """All that somebody found, where that is text."""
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
