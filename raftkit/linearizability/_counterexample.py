"""Makes the evidence of a violation small enough to be seen at a glance, without making up another one.

Operations that do not matter are set free (see ``_refutation``): if the rest cannot be explained even so, the rest
alone is the evidence.
"""

from bisect import bisect_left
from collections.abc import Sequence
from dataclasses import dataclass
from math import inf
from typing import Any

from raftkit.linearizability._excerpts import first_difference, place_of_write
from raftkit.linearizability._history import Kind, Operation, Outcome
from raftkit.linearizability._models import Model
from raftkit.linearizability._refutation import FreedHistory, decide, known_until, uncertain
from raftkit.linearizability._search import LONG_STATE, Found, Refuted, search

MINIMISING_BUDGET = 6
"""Making a counter-example small may take this many times the steps of a search; then it stays as large as it is."""
TRIES = 2
"""One try may take this part of a search's steps: where less is certain there is more to search."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Counterexample:
    """Operations of one key that no order explains.

    Attributes:
        operations: By the moment of their call. Each matters: with any of them set free, an order exists.
        blocked: The one among them that is impossible.
        order: Those that have a place in an order that existed before it returned, if the search has found one.
        others: How many further operations there are on the key; no choice of their moments helps.
        wrong_at: Where the value that ``blocked`` has read contradicts the other operations; None if that is not known.
    """

    key: str
    operations: tuple[Operation, ...]
    blocked: Operation
    order: tuple[Operation, ...]
    others: int
    wrong_at: int | None = None


def explain(operations: Sequence[Operation], by: Operation, model: Model[Any], budget: int) -> Counterexample:
    """Make the evidence of a history of one key that was refuted by the time when ``by`` returned."""
    blocked = _first_blocked(operations, by, model, budget)
    known = known_until(operations, blocked)
    kept = _Minimiser(known, blocked, model, budget).minimal()
    waiting = [uncertain(operation) if operation is blocked else operation for operation in known]
    before = search(waiting, model, budget)
    placed = {id(operation) for operation in kept}
    order = before.order if isinstance(before, Found) else ()
    return Counterexample(
        key=blocked.action.key,
        operations=tuple(kept),
        blocked=blocked,
        order=tuple(operation for operation in order if id(operation) in placed),
        others=len(operations) - len(kept),
        wrong_at=_wrong_place(blocked, kept, known),
    )


def _wrong_place(read: Operation, kept: Sequence[Operation], known: Sequence[Operation]) -> int | None:
    """Give where a value has an Append twice, lacks one of the evidence, or departs from another read."""
    if not isinstance(value := read.result, str):
        return None
    appends = [each for each in known if each.action.kind is Kind.APPEND and each.action.value]
    doubled = [each for each in appends if value.count(each.action.value) > 1]
    lost = [each for each in appends if each in kept and each.action.value not in value]
    for write in (*doubled, *lost):
        earlier = (each.action.value for each in appends if (each.returned_ns or inf) < write.called_ns)
        return place_of_write(value, write.action.value, earlier)
    others = (each.result for each in kept if isinstance(each.result, str))
    return next((first_difference(value, each) for each in others if not value.startswith(each)), None)


def _first_blocked(
    operations: Sequence[Operation], by: Operation, model: Model[Any], budget: int
) -> Operation:
    """Give the operation with whose return the history became one that nothing explains.

    Mostly that is ``by`` or one shortly before, so the search for it begins there.
    """
    returned = sorted((o for o in operations if o.outcome is Outcome.OK), key=lambda o: o.returned_ns or 0)

    def is_blocked(operation: Operation) -> bool:
        return isinstance(decide(known_until(operations, operation), model, budget), Refuted)

    last = next(place for place, operation in enumerate(returned) if operation is by)
    reach = 1
    while reach <= last and is_blocked(returned[last - reach]):
        last -= reach
        reach *= 2
    return returned[bisect_left(returned, True, lo=max(0, last - reach + 1), hi=last, key=is_blocked)]


class _Minimiser:
    """Looks for few operations that cannot be explained, all others set free."""

    def __init__(
        self, operations: list[Operation], blocked: Operation, model: Model[Any], budget: int
    ) -> None:
        self._operations = operations
        self._history = FreedHistory(operations, blocked, model)
        self._budget = budget
        # Operations that are set free are placed one by one. If even one such order costs too much, most tries fail.
        length = len(blocked.result) if isinstance(blocked.result, str | tuple) else 0
        is_long = len(operations) * length // LONG_STATE > 2 * budget
        self._left = budget // TRIES if is_long else MINIMISING_BUDGET * budget

    def minimal(self) -> list[Operation]:
        """Give operations of which none can be set free alone, unless the budget ran out before."""
        kept = next(filter(self._is_refuted, self._history.windows()), list(range(len(self._operations))))
        size = max(1, len(kept) // 2)
        while True:
            smaller = self._without_some(kept, size)
            if size == 1 and len(smaller) == len(kept):
                return [self._operations[number] for number in kept]
            kept = smaller
            size = max(1, min(size // 2, len(kept) // 2))

    def _without_some(self, kept: list[int], size: int) -> list[int]:
        """Try to set free each run of ``size`` operations, the latest first."""
        for start in reversed(range(0, len(kept), size)):
            if self._left <= 0:
                break
            rest = kept[:start] + kept[start + size :]
            if self._is_refuted(rest):
                kept = rest
        return kept

    def _is_refuted(self, kept: list[int]) -> bool:
        if self._left <= 0:
            return False
        outcome = self._history.search(kept, self._budget // TRIES)
        self._left -= outcome.steps
        return isinstance(outcome, Refuted)
