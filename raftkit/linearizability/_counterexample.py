"""Makes the evidence of a violation small enough to be seen at a glance, without making up another one.

Operations that do not matter are set free (see ``FreedHistory``): if the rest cannot be explained even so, the rest
alone is the evidence.
"""

import re
from bisect import bisect_left
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import takewhile
from math import inf
from typing import Any

from raftkit.linearizability._history import Kind, Model, Operation, Outcome
from raftkit.linearizability._search import LONG_STATE, Found, GaveUp, Refuted, Search, begins_any, search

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


# A history is refuted by a few of its operations: the search through all of them may take long, or give up.
#
# Simply leaving the others out would make up another history: without the put of 7, a get that saw 7 is
# wrong, and never was. So an operation that does not matter is *set free* instead: it may take effect at
# any moment whatever, or never, and its result is unknown. Whatever explains the real history explains
# one with more freedom, too. Therefore, if the rest cannot be explained even so, nothing explains the
# history.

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


# A long value is cut where it is wrong. A lost Append may be anywhere in it, so its end often looks right.

_PADDING = re.compile(r"(?<=[;\w])-{50,}…?")


def without_padding(text: str) -> str:
    """Shorten the dashes that make a value long, so that its other characters stay in view."""
    return _PADDING.sub("-…", text) if "-" * 50 in text else text


def excerpt(text: str, width: int, place: int | None = None) -> str:
    """Return so many characters around a place, a third of them before it; without a place, the end."""
    whole = without_padding(text)
    start = len(whole) - width
    if place is not None:
        start = min(start, len(without_padding(text[:place])) - width // 3)
    start = max(start, 0)
    return "…" * (start > 0) + whole[start : start + width] + "…" * (start + width < len(whole))


def first_difference(one: str, other: str) -> int:
    """Return how many characters two texts have in common at their start."""
    pairs = enumerate(zip(one, other, strict=False))
    return next((at for at, (first, second) in pairs if first != second), min(len(one), len(other)))


def place_of_write(value: str, written: str, earlier: Iterable[str]) -> int:
    """Return where a value has an Append for the second time; or else where that belongs, behind the earlier ones."""
    if value.count(written) > 1:
        return value.index(written, value.index(written) + len(written))
    return max((value.index(each) + len(each) for each in earlier if each in value), default=0)
