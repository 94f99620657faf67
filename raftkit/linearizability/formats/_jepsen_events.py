"""The events of a Jepsen history, from its two forms: maps in EDN, and the lines of its log or of ``history.txt``.

{:process 0, :type :invoke, :f :write, :value 3}
INFO  jepsen.util - 0   :invoke   :write   3
"""

import re
from dataclasses import dataclass, field
from sys import intern
from typing import Any

from raftkit.linearizability.formats._edn import EdnError, read_edn
from raftkit.linearizability.formats._marks import extra_fields
from raftkit.linearizability.formats._requests import (
    Fields,
    HistoryError,
    check_count,
    kind_of,
    lines_of,
    show_value,
)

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
