"""What every format is reduced to: the client, its request in the format's words, the time and the outcome.

A *mark* is a field that says how an operation ended, such as ``"ok": false`` or ``"error": "timeout"``.
"""

import json
import re
import sys
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from enum import Enum, auto
from functools import lru_cache
from typing import Any

import msgspec

from raftkit.errors import RaftkitError
from raftkit.linearizability._history import Action, Kind, Outcome, Result

KINDS = {
    **dict.fromkeys(("get", "read", "r"), Kind.GET),
    **dict.fromkeys(("put", "write", "w", "set"), Kind.PUT),
    "append": Kind.APPEND,
    **dict.fromkeys(("cas", "compare_and_set"), Kind.COMPARE_AND_SET),
}
"""What clients ask for, by the names that formats have for it."""
ONLY_KEY = "value"
"""What a register or a list is called that stands alone."""
DEEPEST = 100
"""Levels of lists and maps within each other."""
TOO_DEEP = f"collections are nested more than {DEEPEST} levels deep"
MOST_OPERATIONS = 2_000_000
"""Memory grows with the number of operations, however short their lines are: about 0.5 KB for each in JSON, 0.8 KB in
CSV and 1.1 KB in EDN. The search adds about 1 KB for each operation of the key that it is checking."""
_LINE = re.compile(r"[^\n]*\n|[^\n]+")
_VALUES = {Kind.GET: 0, Kind.PUT: 1, Kind.APPEND: 1, Kind.COMPARE_AND_SET: 2}
_TAKES = ("at most a key", "a value, or a key and a value", "two values, or a key and two values")
"""The same in words."""

Fields = tuple[tuple[str, str], ...]
"""Names with their values, such as ``(("ok", "false"),)``."""


class HistoryError(RaftkitError):
    """A file holds no history that can be judged; its text names the file and the place."""


@dataclass(slots=True, kw_only=True)
class FileOperation:
    """One operation as a file has it.

    Attributes:
        called: Its time, or its place among the events.
        returned: The same for its return; None when there was none.
        answer: What it returned, as the file says it.
        fields: Its other fields, which may say that it failed.
        doubts: The names of the fields that leave its outcome open.
        readings: What it may then stand for; see ``_history_file.apply_marks``.
    """

    client: int | str
    action: Action
    called: int | float
    returned: int | float | None
    outcome: Outcome
    answer: Any = None
    fields: Fields = ()
    doubts: tuple[str, ...] = ()
    readings: tuple["FileOperation", ...] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class Reading:
    """What a reader found in a file.

    Attributes:
        moment_name: Returns what the file calls a request's moment.
        torn: Says which last line is incomplete; empty when the file is whole.
        texts: The values such as "1.0" that the file marks as texts.
    """

    requests: list[FileOperation]
    moment_name: Callable[[int | float], str]
    torn: str
    texts: frozenset[str] = frozenset()


def lines_of(text: str) -> Iterator[str]:
    """Yield the lines with their ends, without a second copy of the whole text."""
    return (line[0] for line in _LINE.finditer(text))


def check_count(operations: int, file: str) -> None:
    """Raise :class:`HistoryError` if a file has too many operations."""
    if operations > MOST_OPERATIONS:
        raise HistoryError(
            f"{file} has more than {MOST_OPERATIONS:,} operations\n  try: check only some of the keys"
        )


def kind_of(name: Any) -> Kind | None:
    """Return the kind of operation with this name, in capitals or not."""
    return KINDS.get(name.strip().lower()) if isinstance(name, str) else None


def parse_action(words: Sequence[Any]) -> Action:
    """Read ``get x``, ``put x 1``, ``append x 1`` or ``cas x 1 2``, given as a list; without a key for a single one.

    Raises:
        ValueError: It is none of these.
    """
    name, *rest = words or [None]
    kind = kind_of(name)
    if kind is None:
        raise ValueError(
            f"{show_value(name) or 'nothing'} is not an operation on a register, a map or a list"
        )
    if len(rest) not in (_VALUES[kind], _VALUES[kind] + 1):
        raise ValueError(f"{name} takes {_TAKES[_VALUES[kind]]}; number of values found: {len(rest)}")
    key = sys.intern(show_value(rest.pop(0))) if len(rest) > _VALUES[kind] else ONLY_KEY
    values = [show_value(value) for value in rest]
    match kind:
        case Kind.COMPARE_AND_SET:
            return Action(kind, key, values[1], expected=values[0])
        case Kind.GET:
            return Action(kind, key)
        case _:
            return Action(kind, key, values[0])


def parse_answer(kind: Kind, answer: Any, *, is_list: bool) -> Result:
    """Return what an operation that succeeded answered, as the model gives it."""
    match kind:
        case Kind.GET if is_list and answer and not isinstance(answer, list | tuple):
            return (show_value(answer),)
        case Kind.GET if is_list:
            return tuple(sys.intern(show_value(item)) for item in answer or ())  # each read repeats the items
        case Kind.GET:
            return show_value(answer)
        case Kind.COMPARE_AND_SET:
            return answer is not False
        case _:
            return None


def show_value(value: Any) -> str:
    """Return a value as a text: 1 and "1" are the same, and so are nothing and the empty text."""
    if isinstance(value, str):
        return value
    try:
        return "" if value is None or value is msgspec.UNSET else msgspec.json.encode(value).decode()
    except (TypeError, ValueError):  # JSON has no map with a list as a key, and no half of a surrogate pair
        return ascii(value)


class OutcomeMark(Enum):
    """What a field says. If an operation has several marks, the first in this order counts."""

    UNCLEAR = auto()  # the field or its value is unknown
    TIMED_OUT = auto()
    NOT_FOUND = auto()
    FAILED = auto()
    FALSE = auto()  # a bare "ok": false, which may also be an answer: no such key, or another value
    SUCCEEDED = auto()
    NONE = auto()  # such as "error": null


FAILURES = frozenset({OutcomeMark.TIMED_OUT, OutcomeMark.NOT_FOUND, OutcomeMark.FAILED, OutcomeMark.FALSE})

# Names and values are compared in lower case, and without punctuation.
_SUCCESS_FIELD = re.compile(r"(is|was)?(ok|okay|success|successful|succeeded)")
_STATUS_FIELD = re.compile(r"(http)?(status|code|statuscode)|result|outcome|type|output")
_ERROR_FIELD = re.compile(r"(is|has)?(err|error|exception|fail|failed|failure)(code|msg|message)?")
_TIMEOUT_FIELD = re.compile(r"(is|has)?(timeout|timedout)")
_DESCRIPTIVE_FIELD = re.compile(
    r"(op|req|request)?id|index|seq|term|node|server|host|thread|(unnamed\d+)?"  # pandas numbers its rows
    r"|(time|timestamp|latency|duration|elapsed)(s|ms|us|ns)?"
)
_TRUE = frozenset({"true", "yes", "1"})
_FALSE = frozenset({"false", "no", "0"})
_EMPTY = frozenset({"", "null", "nil", "none", "nan", "na"})
_SUCCESS = re.compile(
    r"(status)?(code)?ok|okay|success|successful|succeeded|done|completed|committed|noerror|errnone|20[014]"
)
_TIMEOUT = re.compile(r".*(timeout|timedout|deadline).*|info|unknown|indeterminate|(err)?maybe|408|504")
_NOT_FOUND = re.compile(r".*(notfound|nokey|nosuch|notexist|missing|absent|keyerror).*|404")
_FAILURE = re.compile(
    r"(err|fail).*|.*(error|failed|exception)|aborted|rejected|refused|unavailable|[45]\d\d"
)


@lru_cache(maxsize=1024)
def _word(text: str) -> str:
    return re.sub(r"[\W_]", "", text.lower().removesuffix(".0"))


def extra_fields(fields: Iterable[tuple[Any, Any]]) -> Fields:
    """Return the fields that could bear on an operation's outcome, with their values as strings."""
    return tuple(
        (str(name), show_value(value))
        for name, value in fields
        # A client may write -1 for the index of an operation that has failed.
        if not _DESCRIPTIVE_FIELD.fullmatch(_word(str(name))) or show_value(value) == "-1"
    )


def output_map(output: Any) -> dict[Any, Any] | None:
    """Return an output as a map, if it is one. In a table, it is a cell with JSON."""
    if isinstance(output, str) and output.startswith("{"):
        try:
            output = json.loads(output)
        except (ValueError, RecursionError):
            return None
    return output if isinstance(output, dict) else None


def output_fields(output: Any) -> Fields:
    """Return an output that is no value as fields: ``output``, or ``output.ok`` for a map."""
    members = output_map(output)
    if members is None:
        return (("output", show_value(output)),)
    return tuple((f"output.{name}", value) for name, value in extra_fields(members.items()))


def is_mark_field(name: str) -> bool:
    """Whether raftkit knows that a field of this name says how an operation ended."""
    word = _word(name.removeprefix("output."))
    patterns = _SUCCESS_FIELD, _STATUS_FIELD, _ERROR_FIELD, _TIMEOUT_FIELD
    return any(pattern.fullmatch(word) for pattern in patterns)


@lru_cache(maxsize=1024)
def read_mark(name: str, value: str) -> OutcomeMark:
    """Return what one field says."""
    field, word = _word(name.removeprefix("output.")), _word(value)
    if re.fullmatch(r"-\d+|\d*\.\d*[1-9]\d*", value):
        word = "number"  # without their punctuation, -1 and 20.1 would be 1 and 201

    if _TIMEOUT_FIELD.fullmatch(field):
        if word in _FALSE | _EMPTY:
            return OutcomeMark.NONE
        is_duration = field == "timeout" and word == "1"
        return OutcomeMark.TIMED_OUT if word in _TRUE and not is_duration else OutcomeMark.UNCLEAR

    if _ERROR_FIELD.fullmatch(field):
        if value == "{}":
            return (
                OutcomeMark.UNCLEAR
            )  # Go and JavaScript encode an error like this, and others the lack of one
        if word in _FALSE | _EMPTY or _SUCCESS.fullmatch(word):
            return OutcomeMark.NONE
        mark = _read_word(word)
        return OutcomeMark.FAILED if mark is OutcomeMark.UNCLEAR else mark

    if _SUCCESS_FIELD.fullmatch(field):
        return _read_boolean(word) if word in _TRUE | _FALSE else _read_word(word)

    if _STATUS_FIELD.fullmatch(field):
        if kind_of(value) and field == "type":
            return OutcomeMark.NONE
        # As a status, 0 is success in gRPC and in a shell, but failure as a boolean.
        return _read_boolean(word) if word in ("true", "false") else _read_word(word)

    return OutcomeMark.NONE if value == "" else OutcomeMark.UNCLEAR


def _read_boolean(word: str) -> OutcomeMark:
    return OutcomeMark.SUCCEEDED if word in _TRUE else OutcomeMark.FALSE


def _read_word(word: str) -> OutcomeMark:
    if _SUCCESS.fullmatch(word):
        return OutcomeMark.SUCCEEDED
    if _TIMEOUT.fullmatch(word):
        return OutcomeMark.TIMED_OUT
    if _NOT_FOUND.fullmatch(word):
        return OutcomeMark.NOT_FOUND
    return OutcomeMark.FAILED if _FAILURE.fullmatch(word) else OutcomeMark.UNCLEAR
