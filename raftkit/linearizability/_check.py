"""A whole history: key by key, with a budget for each, and the evidence when one does not hold."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from enum import StrEnum
from typing import Any

from raftkit.linearizability._counterexample import Counterexample, decide, explain
from raftkit.linearizability._history import Kind, ListAppend, Model, Operation, Outcome, Register
from raftkit.linearizability._search import LONG_STATE, GaveUp, Refuted, State

BUDGET = 500_000
"""Steps of the search for one key: about a second of CPU and 100 MB of memory at most."""
SPARE = 3
"""A value that was read is also the state of the write before it and of the step after it."""


class HistoryVerdict(StrEnum):
    """What is known of a history."""

    LINEARIZABLE = "linearizable"  # an order explains it
    VIOLATED = "violated"  # none does
    UNKNOWN = "unknown"  # the budget did not suffice to tell


@dataclass(frozen=True, slots=True, kw_only=True)
class CheckResult:
    """What came out.

    Attributes:
        operations: How many were judged; those that failed are not among them.
        counterexample: The evidence of a violation, for the first key that has one.
        unknown: Keys of which nothing is known.
    """

    finding: HistoryVerdict
    operations: int
    steps: int
    counterexample: Counterexample | None = None
    unknown: tuple[str, ...] = ()


def check(operations: Iterable[Operation], model: Model[Any], *, budget: int | None = None) -> CheckResult:
    """Judge a history.

    A key is a machine of its own: a history is linearizable when each of its keys is (Herlihy and Wing, 1990).

    Args:
        operations: In any order; failed ones count as if they had never been called.
        budget: Steps for each key. By default ``BUDGET``, or more for a key that needs more without any wrong turn.
    """
    by_key: dict[str, list[Operation]] = {}
    for operation in operations:
        if operation.outcome is not Outcome.FAIL:
            by_key.setdefault(operation.action.key, []).append(operation)
    steps, unknown = 0, []
    count = sum(map(len, by_key.values()))
    for key in sorted(by_key):
        allowed = max(BUDGET, SPARE * sum(map(_size, by_key[key]))) if budget is None else budget
        outcome = decide(by_key[key], model, allowed)
        steps += outcome.steps
        evidence = None
        if isinstance(outcome, Refuted):
            evidence = explain(by_key[key], outcome.by, model, allowed)
        elif isinstance(outcome, GaveUp) and (read := first_unwritten_read(by_key[key], model)):
            # The search comes first, because it shows the earliest violation, and the writes that take part in it.
            others = len(by_key[key]) - 1
            evidence = Counterexample(key=key, operations=(read,), blocked=read, order=(), others=others)
        if evidence is not None:
            return CheckResult(
                finding=HistoryVerdict.VIOLATED, operations=count, steps=steps, counterexample=evidence
            )
        if isinstance(outcome, GaveUp):
            unknown.append(key)
    finding = HistoryVerdict.UNKNOWN if unknown else HistoryVerdict.LINEARIZABLE
    return CheckResult(finding=finding, operations=count, steps=steps, unknown=tuple(unknown))


def _size(operation: Operation) -> int:
    """Return the cost of a step whose state is the value that an operation writes or reads."""
    found = operation.result if isinstance(operation.result, str | tuple) else ""
    return 1 + (len(operation.action.value) + len(found)) // LONG_STATE


# A read of a value that the writes cannot have made, in any order, is found without a search for an order.
#
# Each state of a key is a *beginning*, followed by appended *pieces*. A beginning is the initial state, or the value of
# a put or of a compare-and-set. Here every write that may have happened can be used, even several times. So this misses
# many violations, but what it finds is one.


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
