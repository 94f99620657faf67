"""Histories with an operation in each row: JSON lines, a JSON list, or a table from a spreadsheet.

{"client": 1, "call": 0.5, "return": 0.7, "input": ["get", "x"], "output": 3}
{"client": 1, "call": 0.5, "return": 0.7, "op": "get", "key": "x", "output": 3}
"""

import csv
import json
import math
import re
from collections.abc import Iterator
from dataclasses import replace
from datetime import datetime
from itertools import chain, islice
from typing import Any

import msgspec

from raftkit.linearizability._history import Action, Kind, Outcome
from raftkit.linearizability.formats._requests import (
    DEEPEST,
    FAILURES,
    TOO_DEEP,
    Fields,
    FileOperation,
    HistoryError,
    Reading,
    check_count,
    extra_fields,
    kind_of,
    lines_of,
    output_fields,
    parse_action,
    read_mark,
    show_value,
)
from raftkit.support.text import short_repr

EXAMPLE = (
    '{"client": 0, "call": 0.5, "return": 0.7, "input": ["get", "x"], "output": 1}, '
    "as `raftkit docs linearizability` explains"
)
FORMATS = """\
  try: one of these formats, which `raftkit docs linearizability` explains. They begin like this:
       JSON lines   {"client": 0, "call": 0.5, "return": 0.7, "input": ["get", "x"], "output": 1}
       CSV          client,call,return,op,key,value,output
       Jepsen       {:process 0, :type :invoke, :f :write, :value 3}
       Jepsen's log 0  :invoke  :write  3"""
MOST_TITLE_LINES = 30
"""Lines in which the names of a table's columns are looked for."""
_DATE = re.compile(r"(\d{4}-\d\d-\d\d[T ]\d\d:\d\d(?::\d\d)?)(?:[.,](\d+))? ?(Z|[+-]\d\d:?\d\d)?")
_BOOLEANS = {"true": True, "false": False}
_BRACKET = re.compile(r'"(?:[^"\\]|\\.)*+"?|([\[{])|([\]}])')
_SPACE = re.compile(r"\s*")
_NAMES = ("op", "key", "value", "expected")
"""The fields of an input. They may also stand beside ``input``."""

_Moment = int | float


class _Row(msgspec.Struct):
    client: int | float | str
    call: int | float | str
    return_: int | float | str | None = msgspec.field(default=None, name="return")
    input: dict[str, Any] | list[Any] | msgspec.UnsetType = msgspec.UNSET
    output: Any = msgspec.UNSET
    op: Any = msgspec.UNSET
    key: Any = msgspec.UNSET
    value: Any = msgspec.UNSET
    expected: Any = msgspec.UNSET


_FIELDS = frozenset(_Row.__struct_encode_fields__)
_Rows = Iterator[tuple[str, Any]]
"""The fields of each row, with its place for messages."""


def is_json(text: str) -> bool:
    """Whether a history is in JSON, and not in EDN: there, names have a colon before them."""
    return re.match(r"""\s*(?:\[\s*)?\{\s*["}]""", text) is not None


def is_table(text: str) -> bool:
    """Whether it begins with the names of columns; neither JSON nor EDN begins with a word."""
    return re.match(r'\s*"?\w', text) is not None


def read_rows(text: str, file: str) -> Reading:
    """Read the rows one by one.

    Raises:
        HistoryError: A row is no operation.
    """
    torn: list[str] = []
    if is_table(text):
        found = _table(text, file)
    elif re.match(r"\s*(?:\[|\{\s*\n)", text):
        found = _values(text, file)
    else:
        found = _lines(text, file, torn)
    clock = _Clock()
    requests: list[FileOperation] = []
    for where, fields in found:
        row = _row(fields, where)
        extra = extra_fields(field for field in fields.items() if field[0] not in _FIELDS)
        requests.append(_request(row, extra, clock, where))
        check_count(len(requests), file)
    texts = frozenset(
        () if is_table(text) else re.findall(r'"(-?[0-9]+\.0+)"', text)
    )  # a table may quote any cell
    return Reading(requests=requests, moment_name=clock.name, torn="".join(torn), texts=texts)


# -- three ways to write rows ------------------------------------------------------


def _lines(text: str, file: str, torn: list[str]) -> _Rows:
    for number, line in enumerate(lines_of(text), 1):
        if not line.strip():
            continue
        where = f"{file}:{number}"
        _check_depth(line, where)
        try:
            yield where, msgspec.json.decode(line.rstrip())
        except msgspec.DecodeError as error:
            if line.endswith("\n") or isinstance(error, msgspec.ValidationError):
                raise HistoryError(f"{where}: {error}") from None
            torn.append(f"line ({number}) is not complete")


def _values(text: str, file: str) -> _Rows:
    """Yield the items of a list, or values over several lines, as ``jq`` writes them."""
    _check_depth(text, file)
    try:
        for number, value in enumerate(_items(text), 1):
            yield f"{file}: operation {number}", value
    except ValueError as error:
        raise HistoryError(f"{file}: this is not JSON: {error}") from None


def _items(text: str) -> Iterator[Any]:
    """Yield JSON values, and the items of outermost lists one by one, so that a list is never in memory as a whole."""
    decode, place = json.JSONDecoder().raw_decode, _after_space(text, 0)
    while place < len(text):
        if text[place] != "[":
            value, place = decode(text, place)
            yield value
        else:
            place = _after_space(text, place + 1)
            while not text.startswith("]", place):
                value, place = decode(text, place)
                yield value
                place = _after_space(text, place)
                if not text.startswith((",", "]"), place):
                    raise json.JSONDecodeError("Expecting ',' or ']'", text, place)
                place = _after_space(text, place + (text[place] == ","))
            place += 1
        place = _after_space(text, place)


def _after_space(text: str, place: int) -> int:
    space = _SPACE.match(text, place)
    return space.end() if space else place


def _check_depth(text: str, where: str) -> None:
    if text.count("[") + text.count("{") <= DEEPEST:
        return
    depth = 0
    for token in _BRACKET.finditer(text):
        depth += bool(token[1]) - bool(token[2])
        if depth > DEEPEST:
            raise HistoryError(f"{where}: {TOO_DEEP}")


def _table(text: str, file: str) -> _Rows:
    """Fields as in JSON are columns; an empty cell of ``return`` or ``key`` says that there is none."""
    above, header = _header(text)
    delimiter = max(",;\t", key=header.count)
    is_padded = " " in header and any(name != name.strip() for name in header.split(delimiter))
    # The reader takes an added empty line into a row only if a quote is still open.
    last_line = text.count("\n") + (not text.endswith("\n"))
    reader = csv.reader(chain(lines_of(text), "\n"), delimiter=delimiter, skipinitialspace=is_padded)
    rows = (cells for cells in reader if reader.line_num > above and any(map(str.strip, cells)))
    usual_limit = csv.field_size_limit(len(text) + 1)
    try:
        columns = [name.strip().lower() for name in next(rows, [])]
        _check_columns(columns, file)
        for cells in rows:
            where = f"{file}:{reader.line_num}"
            if reader.line_num > last_line:
                line = text.count("\n") + 2 - cells[-1].count("\n")
                raise HistoryError(f"{file}:{line}: a quote in this line is never closed")
            if any(map(str.strip, cells[len(columns) :])):
                raise HistoryError(f"{where}: this row has more cells than the table has columns")
            fields = {
                name: _cell(cell.strip() if is_padded else cell, where)
                for name, cell in zip(columns, cells, strict=False)
                if cell.strip() or name in ("value", "expected", "output")
            }
            if delimiter != ",":  # then a comma may stand before decimals
                fields |= {
                    name: str(fields[name]).replace(",", ".") for name in ("call", "return") if name in fields
                }
            yield where, fields
    except csv.Error as error:
        raise HistoryError(f"{file}:{reader.line_num}: {error}") from None
    finally:
        csv.field_size_limit(usual_limit)


def _header(text: str) -> tuple[int, str]:
    """Return how many lines stand above the names of the columns, and their line. Titles and ``sep=,`` are skipped."""
    lines = [
        (above, line.rstrip("\n")) for above, line in enumerate(islice(lines_of(text), MOST_TITLE_LINES))
    ]
    return max(lines, key=lambda line: len(_FIELDS.intersection(re.findall(r"\w+", line[1].lower()))))


def _check_columns(columns: list[str], file: str) -> None:
    if missing := [name for name in ("client", "call", "return", "op") if name not in columns]:
        raise HistoryError(
            f"{file} is neither JSON nor EDN; if it is a table, these columns are missing: {', '.join(missing)}\n"
            f"{FORMATS}"
        )
    if twice := [name for name in sorted(_FIELDS) if columns.count(name) > 1]:
        raise HistoryError(f"{file}: two columns are called {twice[0]}")


def _cell(text: str, where: str) -> Any:
    """Lists are written as in JSON; all else is text, as 1 and "1" are the same value."""
    if text[:1] == "[":
        _check_depth(text, where)
        try:
            return json.loads(text)
        except ValueError:
            return text
    return text


def _row(value: Any, where: str) -> _Row:
    try:
        return msgspec.convert(value, _Row)
    except (msgspec.ValidationError, UnicodeError) as error:
        raise HistoryError(f"{where}: {error}\n  try: write each operation as {EXAMPLE}") from None


# -- what a row says -----------------------------------------------------------------


class _Clock:
    """The moments of a file, with what it calls them: all are numbers, or all are dates."""

    def __init__(self) -> None:
        self._names: dict[_Moment, str] = {}
        self._has_dates: bool | None = None

    def name(self, moment: _Moment) -> str:
        """Return a moment as the file has it."""
        return self._names.get(moment, f"{moment}")

    def read(self, value: float | str, where: str) -> _Moment:
        """Return a moment, which can be compared with others; dates count nanoseconds, so that none is rounded."""
        date = _DATE.fullmatch(value.strip()) if isinstance(value, str) else None
        try:
            moment = _nanoseconds(date) if date else _number(value) if isinstance(value, str) else value
            is_time = math.isfinite(moment)
        except (ValueError, OverflowError):
            is_time = False
        if not is_time:
            raise HistoryError(
                f"{where}: {short_repr(value)} is not a time\n"
                "  try: write seconds, or dates such as 2026-12-24T18:00:00.125Z"
            )
        if self._has_dates is None:
            self._has_dates = date is not None
        elif self._has_dates != (date is not None):
            raise HistoryError(
                f"{where}: {value!r} cannot be compared: some times are dates, and others are numbers"
            )
        if isinstance(value, str) and value != f"{moment}":
            self._names.setdefault(moment, value)
        return moment


def _number(text: str) -> _Moment:
    return int(text) if text.strip().isdecimal() else float(text)


def _nanoseconds(date: re.Match[str]) -> int:
    whole = datetime.fromisoformat(f"{date[1]}{date[3] or 'Z'}")
    return int(whole.timestamp()) * 10**9 + int((date[2] or "")[:9].ljust(9, "0"))


def _request(row: _Row, extra: Fields, clock: _Clock, where: str) -> FileOperation:
    call, end = clock.read(row.call, where), None if row.return_ is None else clock.read(row.return_, where)
    try:
        action, unused = _action(row)
    except ValueError as error:
        raise HistoryError(f"{where}: {error}") from None
    if end is not None and end < call:
        raise HistoryError(f"{where}: the operation returns at {row.return_}, before its call at {row.call}")
    answer, in_output = _answer(action, row.output)
    fields = extra + unused + in_output
    has_failed = any(read_mark(*field) in FAILURES for field in fields)
    if end is not None and not has_failed:
        is_in_value = bool(row.value) and not show_value(answer)
        if action.kind is Kind.GET and (answer is msgspec.UNSET or is_in_value):
            raise HistoryError(f"{where}: this read has no output")
        if action.kind is Kind.COMPARE_AND_SET and answer is None:
            raise HistoryError(f"{where}: the output of a compare-and-set must be true or false")
    return FileOperation(
        client=f"{row.client:.15g}" if isinstance(row.client, float) else row.client,  # pandas writes 3.0
        action=action,
        called=call,
        returned=end,
        outcome=Outcome.INFO if end is None else Outcome.OK,
        answer=answer,
        fields=fields,
    )


def _answer(action: Action, output: Any) -> tuple[Any, Fields]:
    """Split an output into the operation's answer, and the fields that may say that it failed."""
    if action.kind is Kind.GET:
        return output, ()  # only the whole history shows whether this is a value
    text = show_value(output)
    if action.kind is Kind.COMPARE_AND_SET and text.strip().lower() in _BOOLEANS:
        return _BOOLEANS[text.strip().lower()], ()
    is_echo = text == action.value and not isinstance(output, bool)
    return None, output_fields(output) if text and not is_echo else ()


def _action(row: _Row) -> tuple[Action, Fields]:
    """Read the input, from a list or from named fields. Also return the fields that it does not use."""
    unused: Fields = ()
    names = {name: value for name in _NAMES if (value := getattr(row, name)) is not msgspec.UNSET}
    if isinstance(row.input, list):
        action = parse_action(row.input)
        if "key" in names and len(row.input) == 1 + len(_needed(action.kind)):
            action = replace(action, key=show_value(names["key"]))
    else:
        named = names | (row.input or {})
        kind = kind_of(named.get("op"))
        needed = _needed(kind) if kind else ()
        if missing := [name for name in needed if name not in named]:
            raise ValueError(f"{named['op']} needs {missing[0]!r}")
        key = [named["key"]] if "key" in named else []
        action = parse_action([named.get("op"), *key, *(named[name] for name in needed)])
        unused = extra_fields(field for field in (row.input or {}).items() if field[0] not in _NAMES)
        names = named | names
    if show_value(names.get("key", action.key)) != action.key:
        raise ValueError(
            f"this operation has two keys: {short_repr(names['key'])} and {short_repr(action.key)}"
        )
    for name in ("value", "expected"):
        value = show_value(names.get(name))
        if value not in ("", getattr(action, name)) and value != show_value(row.output):
            unused += ((f"{name} of {action.kind}", value),)
    return action, unused


def _needed(kind: Kind) -> tuple[str, ...]:
    return {Kind.GET: (), Kind.COMPARE_AND_SET: ("expected", "value")}.get(kind, ("value",))
