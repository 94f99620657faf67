"""A counter-example as a picture: a lane for each client, time from left to right.

    client 0  ├─put x=a1──┤ ├─put x=a2──┤
    client 1                               ├─get x → a1┤  impossible in any order

Distances are those of reading, not of time: moments keep their order, and labels find room.
"""

from collections.abc import Callable
from itertools import pairwise

from raftkit.linearizability._counterexample import Counterexample, excerpt
from raftkit.linearizability._history import Action, Kind, Operation, Outcome, Result, VersionedResult
from raftkit.model import seconds
from raftkit.support.text import pluralize

# -- A counter-example in sentences


LONGEST_VALUE = 40


def headline(found: Counterexample, caller: str = "client") -> str:
    """Say in one sentence what cannot be: ``client 2 read x = 1, 2.100s to 2.200s, after ...``."""
    blocked = found.blocked
    text = f"{caller} {blocked.client} {describe_operation(blocked, found.wrong_at)}, {_when(blocked)}"
    before = [o for o in found.operations if o.outcome is Outcome.OK and _is_before(o, blocked)]
    if before:
        last = max(before, key=lambda o: o.returned_ns or 0)
        what, at = describe_operation(last, found.wrong_at), seconds(last.returned_ns or 0)
        is_refused = isinstance(last.result, VersionedResult) and last.result.error != "OK"
        return f"{text}, after {caller} {last.client} {what}{'' if is_refused else ', acknowledged'} at {at}"
    return f"{text}: no order of the operations on {found.key} explains this"


def describe_counterexample(
    found: Counterexample, show_time: Callable[[int], str] = seconds, caller: str = "client"
) -> list[str]:
    """Tell it operation by operation, by the moments of their calls."""
    lines = []
    places = {operation: place for place, operation in reversed(list(enumerate(found.order, 1)))}
    for operation in found.operations:
        place = places.get(operation, 0)
        note = (
            "impossible in any order"
            if operation is found.blocked
            else f"number {place} in the order"
            if place
            else ""
        )
        what = describe_operation(operation, found.wrong_at)
        line = f"{caller} {operation.client} {what}, {_when(operation, show_time)}"
        lines.append(f"{line}: {note}" if note else line)
    if found.others:
        more = pluralize(found.others, "more operation")
        lines.append(f"({more} on {found.key} cannot explain this result either)")
    return lines


def describe_operation(operation: Operation, place: int | None = None) -> str:
    """Say what an operation did, or tried to do: ``read x = 1``. Of a long value, show this place."""
    action = operation.action
    if isinstance(operation.result, VersionedResult) and (action.expected or operation.result.error != "OK"):
        return f"called {describe_action(action)} and got {shown(operation.result.error)}"
    if operation.outcome is not Outcome.OK:
        return f"asked for {describe_action(action)}"
    match action.kind:
        case Kind.GET:
            return f"read {action.key} = {shown(operation.result, place)}"
        case Kind.PUT:
            return f"put {action.key} = {shown(action.value)}"
        case Kind.APPEND:
            return f"appended {shown(action.value)} to {action.key}"
        case Kind.COMPARE_AND_SET:
            found = "found" if operation.result else "did not find"
            then = f" and put {shown(action.value)}" if operation.result else ""
            return f"{found} {action.key} = {shown(action.expected)}{then}"


def describe_action(action: Action) -> str:
    """Say what was asked, briefly enough for a picture: ``put x=1``."""
    match action.kind:
        case Kind.GET:
            return f"get {action.key}"
        case Kind.PUT:
            version = action.expected and f" at version {action.expected}"
            return f"put {action.key}={shown(action.value)}{version}"
        case Kind.APPEND:
            return f"append {action.key}+{shown(action.value)}"
        case Kind.COMPARE_AND_SET:
            return f"cas {action.key} {shown(action.expected)}→{shown(action.value)}"


def shown(value: Result, place: int | None = None) -> str:
    """Show a value. Of a long one, show a place; or else the end, since that is where values grow."""
    if isinstance(value, VersionedResult):
        is_read = value.error == "OK" and (value.value or value.version)
        return f"{shown(value.value)} (version {value.version})" if is_read else shown(value.error)
    text = "[" + " ".join(value) + "]" if isinstance(value, tuple) else str(value)
    if text in ("", "[]"):
        return "nothing"
    return excerpt(text, LONGEST_VALUE, place)


def _is_before(operation: Operation, other: Operation) -> bool:
    return operation.returned_ns is not None and operation.returned_ns < other.called_ns


def _when(operation: Operation, show_time: Callable[[int], str] = seconds) -> str:
    if operation.outcome is Outcome.OK:
        return f"{show_time(operation.called_ns)} to {show_time(operation.returned_ns or 0)}"
    return f"called at {show_time(operation.called_ns)}, outcome unknown"


WIDEST = 150
"""In columns; a wider counter-example is listed instead of drawn."""
_GAP = 2


def draw_counterexample(found: Counterexample, caller: str = "client") -> list[str]:
    """Draw it; no lines when it would be too wide to read."""
    if len({operation.called_ns for operation in found.operations}) > WIDEST:
        return []
    labels = {operation: _label(operation, found.wrong_at) for operation in found.operations}
    columns = _columns(labels)
    width = max(columns.values(), default=0) + 1
    if width > WIDEST:
        return []
    lines = []
    clients = sorted(
        {operation.client for operation in found.operations},
        key=lambda client: (len(str(client)), str(client)),
    )
    names = max(10, *(len(f"{caller} {client}") for client in clients))
    for client in clients:
        mine = [operation for operation in found.operations if operation.client == client]
        for row, overlapping in enumerate(_rows(mine)):
            name = f"{caller} {client}" if row == 0 else ""
            text = _lane(overlapping, labels, columns, width)
            mark = "  impossible in any order" if any(o is found.blocked for o in overlapping) else ""
            lines.append(f"{name:<{names}} {text.rstrip()}{mark}".rstrip())
    return lines


_Moment = tuple[int, bool]
"""When, and whether it is a return: at one moment calls come first."""


def _columns(labels: dict[Operation, str]) -> dict[_Moment, int]:
    """Give each moment a column, later ones further right, so that every label fits its bar."""
    calls = {(o.called_ns, False) for o in labels}
    moments = sorted(calls | {(_end_ns(o), True) for o in labels})
    columns = dict.fromkeys(moments, 0)
    for earlier, moment in pairwise([(-1, False), *moments]):
        needed = [columns[earlier] + _GAP] if earlier in columns else [0]
        if moment[1]:
            ending = [o for o in labels if _end_ns(o) == moment[0]]
            needed += [columns[(o.called_ns, False)] + len(labels[o]) + 3 for o in ending]
        columns[moment] = max(needed)
    return columns


def _end_ns(operation: Operation) -> int:
    """Where its bar ends; an uncertain one is drawn as long as its client waited."""
    return operation.called_ns if operation.returned_ns is None else operation.returned_ns


def _rows(operations: list[Operation]) -> list[list[Operation]]:
    """Spread one client's operations over rows, so that none covers another."""
    rows: list[list[Operation]] = []
    for operation in operations:
        for row in rows:
            if _end_ns(row[-1]) < operation.called_ns:
                row.append(operation)
                break
        else:
            rows.append([operation])
    return rows


def _lane(
    operations: list[Operation], labels: dict[Operation, str], columns: dict[_Moment, int], width: int
) -> str:
    cells = [" "] * width
    for operation in operations:
        first, last = columns[(operation.called_ns, False)], columns[(_end_ns(operation), True)]
        end = "┤" if operation.outcome is Outcome.OK else "┄"
        cells[first : last + 1] = "├" + f"─{labels[operation]}".ljust(last - first - 1, "─") + end
    return "".join(cells)


def _label(operation: Operation, place: int | None) -> str:
    text = describe_action(operation.action)
    if operation.outcome is not Outcome.OK:
        return f"{text} ?"
    return f"{text} → {shown(operation.result, place)}" if _answers(operation) else text


def _answers(operation: Operation) -> bool:
    return operation.action.kind in (Kind.GET, Kind.COMPARE_AND_SET) or operation.result is not None
