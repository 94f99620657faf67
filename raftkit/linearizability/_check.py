"""A whole history: key by key, with a budget for each, and the evidence when one does not hold."""

from collections.abc import Iterable
from dataclasses import dataclass
from enum import StrEnum
from typing import Any

from raftkit.linearizability._counterexample import Counterexample, explain
from raftkit.linearizability._history import Operation, Outcome
from raftkit.linearizability._models import Model
from raftkit.linearizability._refutation import decide
from raftkit.linearizability._search import LONG_STATE, GaveUp, Refuted
from raftkit.linearizability._unwritten import first_unwritten_read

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
