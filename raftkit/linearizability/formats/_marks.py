"""Reads a field that says how an operation ended, such as ``"ok": false`` or ``"error": "timeout"``."""

import json
import re
from collections.abc import Iterable
from enum import Enum, auto
from functools import lru_cache
from typing import Any

from raftkit.linearizability.formats._requests import Fields, kind_of, show_value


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
