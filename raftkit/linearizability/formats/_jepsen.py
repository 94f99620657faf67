"""Histories as Jepsen, Knossos and Porcupine have them: one event when a process invokes, one when it is answered.

    {:process 0, :type :invoke, :f :write, :value 3}
    {:process 0, :type :ok,     :f :write, :value 3}

Their order is that of time; ``:time`` is only shown. ``:info`` says that the outcome is unknown, as does an invocation
that is never answered. With many keys, an event has ``:key``, or its value is ``[key value]``.
"""

import re
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from sys import intern
from typing import Any

from raftkit.linearizability._history import Kind, Outcome
from raftkit.linearizability.formats._edn import EdnError, read_edn
from raftkit.linearizability.formats._requests import (
    Fields,
    FileOperation,
    HistoryError,
    Reading,
    check_count,
    extra_fields,
    kind_of,
    lines_of,
    parse_action,
    show_value,
)
from raftkit.model import seconds
from raftkit.support.text import sanitize_line

_OUTCOMES = {"ok": Outcome.OK, "fail": Outcome.FAIL, "info": Outcome.INFO}
_LATEST_NS = 1 << 63

# The events of a Jepsen history, from its two forms: maps in EDN, and the lines of its log or of ``history.txt``.
#
#     {:process 0, :type :invoke, :f :write, :value 3}
#     INFO  jepsen.util - 0   :invoke   :write   3

NO_KEY: Any = object()
"""The key of an event without ``:key``; ``nil`` is a key like any other."""
_BEGINNING = re.compile(r"[\s,()\[\]]*(?:\{[\s,]*(?:[:}]|\Z)|;|#_|#[\w./-]+\s*\{|\Z)")
"""A map, perhaps in lists, or a comment."""
_LOG_EVENT = re.compile(
    r"^(?:.{0,200}?jepsen\.[\w.-]++(?: +-|:)?)?[ \t]*+(?P<process>\d{1,18})[ \t]++:(?P<type>invoke|ok|fail|info)\b"
    r"(?P<rest>.*)",
    re.MULTILINE,
)
"""What ``jepsen.util/op->str`` writes, perhaps behind a logger's prefix. The rest is the function, value and error."""
_LIKE_LOG_EVENT = re.compile(r"\d[ \t]++:(?:invoke|ok|fail|info)[ \t]++:")
_KNOWN_FIELDS = frozenset(("process", "type", "f", "key", "value", "time"))


@dataclass(frozen=True, slots=True)
class JepsenEvent:
    """A client's invocation, or its end. ``number`` counts the file's events, or the lines of a log, from 1."""

    number: int
    process: int | str
    type: str
    function: str
    value: Any
    key: Any = NO_KEY
    time: Any = None
    fields: Fields = ()


@dataclass(slots=True, kw_only=True)
class JepsenEvents:
    """The clients' events, in the order of time.

    Attributes:
        unit: What their numbers count.
        torn: Says which last line is incomplete; empty when the file is whole.
    """

    unit: str
    events: list[JepsenEvent] = field(default_factory=list)
    torn: str = ""


def is_edn(text: str) -> bool:
    """Whether it begins as a history in EDN does."""
    return _BEGINNING.match(text) is not None


def is_log(text: str) -> bool:
    """Whether one of its lines is an event of Jepsen's log."""
    return ":invoke" in text and _LOG_EVENT.search(text) is not None


def edn_events(text: str, file: str) -> JepsenEvents:
    """Read maps that stand one after the other, or in a vector.

    Raises:
        HistoryError: It is not EDN, or has other values.
    """
    found = JepsenEvents(unit="event")
    try:
        for number, fields in enumerate(read_edn(text, unwrap=True), 1):
            if not isinstance(fields, dict):
                raise HistoryError(
                    f"{file}: value {number} is not an event of a history, such as {{:process 0, :type :invoke, ...}}"
                )
            if _is_of_a_client(fields, f"{file}: event {number}"):
                kind, function = show_value(fields.get("type")), show_value(fields.get("f"))
                value, key, time = fields.get("value"), fields.get("key", NO_KEY), fields.get("time")
                extra = extra_fields(
                    (f":{name}", fields[name]) for name in fields if name not in _KNOWN_FIELDS
                )
                found.events.append(
                    JepsenEvent(number, fields["process"], kind, function, value, key, time, extra)
                )
                check_count(len(found.events) // 2, file)
    except EdnError as error:
        line = text.count("\n", 0, error.place) + 1
        if not error.is_torn or text.find("\n", error.place) >= 0 or line == 1:
            raise HistoryError(f"{file}:{line}: {error}") from None
        found.torn = f"line ({line}) is not complete"
    return found


def _is_of_a_client(fields: dict[Any, Any], where: str) -> bool:
    """Jepsen numbers its clients. A process with a name is a client, too, if it reads or writes."""
    process, function = fields.get("process"), fields.get("f")
    if isinstance(process, int):
        return True
    if process == "nemesis" or not (kind_of(function) or function == "txn"):
        return False
    if not isinstance(process, str):
        raise HistoryError(f"{where}: its :process must be a number or a name")
    return True


def log_events(text: str, file: str) -> JepsenEvents:
    """Read the clients' lines of a log, and skip its other messages.

    Raises:
        HistoryError: A client's line cannot be read.
    """
    found = JepsenEvents(unit="line")
    for number, line in enumerate(lines_of(text), 1):
        match = _LOG_EVENT.match(line)
        if match is None and not _LIKE_LOG_EVENT.search(line):
            continue
        if event := match and _log_event(match, number):
            found.events.append(event)
            check_count(len(found.events) // 2, file)
        elif line.endswith("\n"):
            raise HistoryError(
                f"{file}:{number}: expected a process, a type, a function and a value: 0 :ok :read 3"
            )
        else:
            found.torn = f"line ({number}) is not complete"
    return found


def _log_event(match: re.Match[str], number: int) -> JepsenEvent | None:
    values = read_edn(match["rest"])  # only two are read: the error behind them may be any text
    try:
        function, value = next(values), next(values)
    except (EdnError, StopIteration):
        return None
    # Jepsen puts a tab before each column, and the error is the fifth.
    error = "".join(match["rest"].split("\t", 3)[3:]).strip()
    fields = ((":error", error),) if error else ()
    return JepsenEvent(
        number,
        int(match["process"]),
        intern(match["type"]),
        intern(show_value(function)),
        value,
        fields=fields,
    )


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
