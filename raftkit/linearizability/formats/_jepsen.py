"""Histories as Jepsen, Knossos and Porcupine have them: one event when a process invokes, one when it is answered.

    {:process 0, :type :invoke, :f :write, :value 3}
    {:process 0, :type :ok,     :f :write, :value 3}

Their order is that of time; ``:time`` is only shown. ``:info`` says that the outcome is unknown, as does an invocation
that is never answered. With many keys, an event has ``:key``, or its value is ``[key value]``.
"""

from collections.abc import Sequence
from contextlib import suppress
from typing import Any

from raftkit.linearizability._history import Kind, Outcome
from raftkit.linearizability.formats._jepsen_events import NO_KEY, JepsenEvent, JepsenEvents
from raftkit.linearizability.formats._requests import (
    FileOperation,
    HistoryError,
    Reading,
    kind_of,
    parse_action,
    show_value,
)
from raftkit.model import seconds
from raftkit.support.text import sanitize_line

_OUTCOMES = {"ok": Outcome.OK, "fail": Outcome.FAIL, "info": Outcome.INFO}
_LATEST_NS = 1 << 63


def read_jepsen(found: JepsenEvents, file: str) -> Reading:
    """Pair each invocation with its end.

    Raises:
        HistoryError: They do not pair up, or raftkit has no model for an operation.
    """
    events = found.events
    has_key_fields = any(event.key is not NO_KEY for event in events)
    has_pairs = not has_key_fields and _has_pairs(events)
    quoted = _texts_like_numbers(events, has_pairs)
    requests: list[FileOperation] = []
    invoked: dict[int | str, JepsenEvent] = {}
    try:
        for event in events:
            where = f"{found.unit} {event.number}, of process {event.process}"
            if event.type == "invoke":
                if event.process in invoked:
                    raise ValueError(
                        "this process invokes an operation before its previous operation has ended"
                    )
                if has_key_fields and event.key is NO_KEY and event.function != "txn":
                    raise ValueError("this operation has no :key, but others have one")
                invoked[event.process] = event
            elif event.type not in _OUTCOMES:
                raise ValueError(
                    f"its :type is {event.type or 'missing'}; it must be :invoke, :ok, :fail or :info"
                )
            elif event.process not in invoked:
                raise ValueError("this process ends an operation that it has not invoked")
            else:
                requests.append(_request(invoked.pop(event.process), event, has_pairs, quoted))
        for event in invoked.values():
            where = f"{found.unit} {event.number}"
            requests.append(_request(event, None, has_pairs, quoted))
    except ValueError as error:
        raise HistoryError(f"{file}: {sanitize_line(f'{where}: {error}')}") from None
    times = {
        event.number: event.time
        for event in events
        if isinstance(event.time, int) and 0 <= event.time < _LATEST_NS
    }
    unit = found.unit
    return Reading(
        requests=requests,
        moment_name=lambda number: seconds(times[int(number)]) if number in times else f"{unit} {number}",
        torn=found.torn,
    )


def _has_pairs(events: Sequence[JepsenEvent]) -> bool:
    """Whether values are ``[key value]``. Then a read is invoked with ``[key nil]``."""
    return all(
        _is_pair(event.value)
        and (kind is not Kind.GET or event.value[1] is None)
        and (kind is not Kind.COMPARE_AND_SET or isinstance(event.value[1], tuple))
        for event in events
        if event.type == "invoke" and (kind := kind_of(event.function))
    )


def _is_pair(value: Any) -> bool:
    return isinstance(value, tuple) and len(value) == 2


def _texts_like_numbers(events: Sequence[JepsenEvent], has_pairs: bool) -> set[str]:
    """Return each text such as "1" that is also a value without quotes. For Jepsen, these two differ.

    Where ``append`` adds to a text, there is none: all values are parts of texts.
    """
    texts: set[str] = set()
    others: set[str] = set()
    has_appends = has_lists = False
    for event in events:
        with suppress(ValueError):  # it is reported when the events are paired
            name, _, value = _parts(event, has_pairs)
            items = value if isinstance(value, tuple) else (value,)
            texts.update(item for item in items if isinstance(item, str))
            others.update(str(item).lower() for item in items if isinstance(item, int | float))
            has_appends = has_appends or kind_of(name) is Kind.APPEND
            has_lists = has_lists or (items is value and kind_of(name) is Kind.GET)
    return set() if has_appends and not has_lists else texts & others


def _with_quotes(value: Any, quoted: set[str]) -> Any:
    if isinstance(value, tuple):
        return tuple(_with_quotes(item, quoted) for item in value)
    return f'"{value}"' if isinstance(value, str) and value in quoted else value


def _request(call: JepsenEvent, end: JepsenEvent | None, has_pairs: bool, quoted: set[str]) -> FileOperation:
    outcome = _OUTCOMES[end.type if end else "info"]
    name, key, value = _parts(call, has_pairs)
    kind, answer = kind_of(name), None
    if end and outcome is Outcome.OK:
        ended_name, ended_key, answer = _parts(end, has_pairs)
        if ended_name and kind_of(ended_name) is not kind:
            raise ValueError(f"this process invoked {show_value(name)}, but ends {show_value(ended_name)}")
        if ended_key and show_value(ended_key[0]) != show_value(key[0] if key else None):
            raise ValueError("this operation is invoked with one key, but ends with another")
        value = answer if value is None else value  # a client may choose what it writes after the invocation
    if quoted:
        value, answer = _with_quotes((value, answer), quoted)
    if kind is Kind.COMPARE_AND_SET:
        if key and not _is_pair(value):
            raise ValueError(f"{name} takes two values, such as [1 2]")
        values, answer = list(value) if isinstance(value, tuple) else [value], True  # else it would be :fail
    else:
        values = [] if kind is Kind.GET else [value]
    return FileOperation(
        client=call.process,
        action=parse_action([name, *key, *values]),
        called=call.number,
        returned=end.number if end else None,
        outcome=outcome,
        answer=answer,
        fields=tuple(dict(call.fields + (end.fields if end else ())).items()),
    )


def _parts(event: JepsenEvent, has_pairs: bool) -> tuple[Any, list[Any], Any]:
    """Return the operation's name, a list with its key if it has one, and its value."""
    if event.function == "txn":
        if event.key is not NO_KEY:
            raise ValueError("a transaction cannot have :key, because its step names the key")
        match event.value:
            case ((name, key, *value),) if len(value) <= 1:
                return name, [key], value[0] if value else None
            case _:
                raise ValueError(
                    "a transaction must have exactly one step; for several steps, use Jepsen's Elle"
                )
    if has_pairs and _is_pair(event.value):
        return event.function, [event.value[0]], event.value[1]
    return event.function, [] if event.key is NO_KEY else [event.key], event.value
