"""Checks a history of keys with versions, as in the lab since 2025. It needs no search.

A Put names a version. If the key has it, the Put stores its value and adds 1 to the version; a missing key has version
0. So each answer says that the key had *at most* some version after the call, or *at least* some version before the
return. The history is linearizable if no "at least" precedes a lower "at most", and one Put has made each version.

That is exact if all written values differ, and each Put names a version that an earlier answer has shown, or one that
the key never reaches. For other histories it may miss a violation, but it never reports a wrong one.
"""

from collections.abc import Iterable, Iterator, Sequence
from math import inf
from typing import NamedTuple

from raftkit.linearizability._counterexample import Counterexample
from raftkit.linearizability._history import Kind, Operation, Outcome, VersionedResult

OK, NO_KEY, WRONG_VERSION, MAYBE = "OK", "ErrNoKey", "ErrVersion", "ErrMaybe"
"""The answers. A Put with ``MAYBE`` has the outcome ``INFO``."""
_IMPOSSIBLE = -1
"""The ``at_most`` of an answer that no version gives."""


class _Bounds(NamedTuple):
    """What an answer says about the version: ``at_most`` after the call, and ``at_least`` before the return.

    ``premise`` is an earlier operation without which it would say less.
    """

    operation: Operation
    at_most: float
    at_least: int
    premise: tuple[Operation, ...] = ()


def check_versions(operations: Iterable[Operation]) -> Counterexample | None:
    """Return the first operations that no order explains; None if the history is linearizable.

    A Put has its version in ``action.expected``, and each answer is a ``VersionedResult``.
    """
    by_key: dict[str, list[Operation]] = {}
    for operation in operations:
        by_key.setdefault(operation.action.key, []).append(operation)
    for key, of_key in sorted(by_key.items()):
        bounds = list(_bounds(of_key))
        found = next(_wrong_writers(of_key, bounds), None) or next(_wrong_times(of_key, bounds), None)
        if found is not None:
            shown = sorted(set(found), key=lambda each: (each.called_ns, each.client))
            blocked = max((each for each in shown if each.outcome is Outcome.OK), key=_returned_ns)
            others = len(of_key) - len(shown)
            return Counterexample(key=key, operations=tuple(shown), blocked=blocked, order=(), others=others)
    return None


def _bounds(operations: Sequence[Operation]) -> Iterator[_Bounds]:
    """Yield the bounds of all answered operations, in the order of their returns."""
    first_to_show: dict[int, Operation] = {}
    for operation in sorted((each for each in operations if each.outcome is Outcome.OK), key=_returned_ns):
        answer, is_put = _answer(operation), operation.action.kind is Kind.PUT
        given = int(operation.action.expected or 0)
        if answer.error == OK and (is_put or answer.version > 0):
            version = given + 1 if is_put else answer.version
            first_to_show.setdefault(version, operation)
            yield _Bounds(operation, given if is_put else version, version)
        elif answer.error == NO_KEY and (given > 0 or not is_put):
            yield _Bounds(operation, 0, 0)
        elif answer.error == WRONG_VERSION and is_put:
            shown = first_to_show.get(given)
            if shown is not None and _returned_ns(shown) < operation.called_ns:
                yield _Bounds(operation, inf, given + 1, (shown,))
            else:
                yield _Bounds(operation, inf, 1)
        else:
            yield _Bounds(operation, _IMPOSSIBLE, 0)


def _wrong_writers(operations: Sequence[Operation], bounds: Sequence[_Bounds]) -> Iterator[list[Operation]]:
    """Yield sets of operations that break the rule that exactly one Put has made each version.

    Each ``OK`` names the writer of a version: a Put names itself, and a Get names the Put whose value it has read.
    """
    put_of_value = {put.action.value: put for put in operations if put.action.kind is Kind.PUT}
    # By version: the first Put that was named as its writer, and the operation that named it.
    writers: dict[int, tuple[Operation, Operation]] = {}
    for bound in bounds:
        operation = bound.operation
        if bound.at_most == _IMPOSSIBLE:
            yield [operation]
            continue
        if _answer(operation).error != OK:
            continue  # a refusal names no writer

        version = bound.at_least
        put = operation if operation.action.kind is Kind.PUT else put_of_value.get(_answer(operation).value)
        if put is None:
            yield [operation]  # it has read a value that nobody wrote
        elif not _may_write(put, version):
            yield [put, operation]  # that Put was refused, or was for another version
        elif _returned_ns(operation) < put.called_ns:
            yield [put, operation]  # the value was read before its Put began
        else:
            first_put, first_naming = writers.setdefault(version, (put, operation))
            if first_put is not put:
                yield [first_put, first_naming, put, operation]


def _wrong_times(operations: Sequence[Operation], bounds: Sequence[_Bounds]) -> Iterator[list[Operation]]:
    """Yield operations by which the key has a version too early, or goes back to an older one."""
    puts = [each for each in operations if each.action.kind is Kind.PUT]
    read = {_answer(each.operation).value for each in bounds if _answer(each.operation).error == OK}
    last_calls = sorted(bounds, key=lambda each: each.operation.called_ns, reverse=True)
    reached = 0
    for first in (each for each in bounds if each.at_least > 0):
        if first.at_least <= reached:
            continue
        evidence, end_ns = [*first.premise, first.operation], _returned_ns(first.operation)
        stale = [each for each in last_calls if each.at_most < first.at_least]
        if stale and stale[0].operation.called_ns > end_ns:
            late = (each.operation for each in stale if each.operation.called_ns > end_ns)
            yield [*evidence, min(late, key=_returned_ns)]
        for version in range(reached + 1, first.at_least + 1):
            possible = [put for put in puts if _may_write(put, version)]
            certain = [put for put in possible if put.outcome is Outcome.OK or put.action.value in read]
            if not any(put.called_ns <= end_ns for put in certain or possible):
                yield [*evidence, *certain]
        reached = first.at_least


def _may_write(put: Operation, version: int) -> bool:
    return int(put.action.expected) == version - 1 and (
        put.outcome is Outcome.INFO or _answer(put).error == OK
    )


def _answer(operation: Operation) -> VersionedResult:
    assert isinstance(operation.result, VersionedResult)
    return operation.result


def _returned_ns(operation: Operation) -> int:
    return operation.returned_ns or 0
