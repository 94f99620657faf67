"""Refutes a history by a few of its operations: the search through all of them may take long, or give up.

Simply leaving the others out would make up another history: without the put of 7, a get that saw 7 is
wrong, and never was. So an operation that does not matter is *set free* instead: it may take effect at
any moment whatever, or never, and its result is unknown. Whatever explains the real history explains
one with more freedom, too. Therefore, if the rest cannot be explained even so, nothing explains the
history.
"""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from itertools import takewhile
from typing import Any

from raftkit.linearizability._history import Operation, Outcome
from raftkit.linearizability._models import Model
from raftkit.linearizability._pruning import begins_any
from raftkit.linearizability._search import Found, GaveUp, Refuted, Search, search

FIRST_WINDOW = 4
"""Operations that are kept at first, beside the one that is impossible; then twice as many."""
WIDEST_WINDOW = 64
"""As many are kept at most where it is not known yet that the history is impossible."""
SOON = 10
"""After this part of its steps a search is called long."""
TRY = 50
"""One try to refute a history by a few operations may take this part of a search's steps."""


def decide(operations: Sequence[Operation], model: Model[Any], budget: int) -> Found | Refuted | GaveUp:
    """Search for an order; where that takes long, look whether a few operations rule one out.

    They are looked for where the search does not get on.
    """
    searching = Search(operations, model)
    for steps in (budget // SOON, budget):
        outcome = searching.run(steps)
        if not isinstance(outcome, GaveUp):
            break
        if _is_refuted_by_few(operations, outcome.at, model, budget // TRY):
            return Refuted(outcome.at, outcome.steps)
    return outcome


def _is_refuted_by_few(
    operations: Sequence[Operation], last: Operation, model: Model[Any], budget: int
) -> bool:
    freed = FreedHistory(known_until(operations, last), last, model)
    narrow = takewhile(lambda kept: len(kept) <= WIDEST_WINDOW, freed.windows())
    return any(isinstance(freed.search(kept, budget), Refuted) for kept in narrow)


def known_until(operations: Sequence[Operation], last: Operation) -> list[Operation]:
    """Give what was known at the moment when an operation returned, by the moments of the calls."""
    end_ns = last.returned_ns
    assert end_ns is not None
    called = [operation for operation in operations if operation.called_ns <= end_ns]
    return [
        uncertain(operation)
        if operation.outcome is Outcome.OK and (operation.returned_ns or 0) > end_ns
        else operation
        for operation in sorted(called, key=lambda operation: operation.called_ns)
    ]


def uncertain(operation: Operation) -> Operation:
    """Give an operation as if it had not returned."""
    return replace(operation, outcome=Outcome.INFO, result=None)


class FreedHistory:
    """What was known when an operation returned; any part of it can be set free.

    Args:
        operations: By their numbers.
        blocked: The one that returned last, which is taken to be impossible.
    """

    def __init__(self, operations: Sequence[Operation], blocked: Operation, model: Model[Any]) -> None:
        self.operations = operations
        self._blocked = next(number for number, operation in enumerate(operations) if operation is blocked)
        self._model = model
        self._free = [
            replace(operation, called_ns=0, returned_ns=None, outcome=Outcome.INFO, result=None)
            for operation in operations
        ]

    def search(self, kept: Collection[int], budget: int) -> Found | Refuted | GaveUp:
        """Search for an order, all but the kept operations set free."""
        history = self._free.copy()
        for number in kept:
            history[number] = self.operations[number]
        return search(history, self._model, budget)

    def windows(self) -> Iterator[list[int]]:
        """Yield the latest operations with the writers of what they found; then ever larger windows.

        Mostly a few show it, and are quickly tried. What an operation should not have found any more may have been
        written long ago. If that were set free, it could have been written again just before.
        """
        total = len(self.operations)
        window = FIRST_WINDOW
        while window < total:
            latest = {self._blocked, *range(total - window, total)}
            yield sorted(latest | self._writers(latest))
            window *= 2

    def _writers(self, readers: set[int]) -> set[int]:
        """Return the operations that can have written a prefix of what the readers found."""
        chosen = (self.operations[number] for number in readers)
        targets = (self._model.found(operation.action, operation.result) for operation in chosen)
        found = sorted({target for target in targets if target is not None})
        written = (self._model.fresh(operation.action) for operation in self.operations)
        return {
            number for number, fresh in enumerate(written) if fresh is not None and begins_any(fresh, found)
        }
