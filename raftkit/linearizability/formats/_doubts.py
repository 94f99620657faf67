"""Decides which outcomes a file leaves open for each operation.

A verdict must hold under every reading of the file. "Failed" does not prove that a write had no effect, because clients
say the same after a timeout. An unknown field proves nothing at all. So such an operation gets a *doubt*:

- Its outcome counts as unknown, which allows every reading. A violation that remains is certain.
- It lists its strict readings. The history is linearizable only if it is so with each of them.
"""

from collections import Counter
from collections.abc import Container
from dataclasses import replace

import msgspec

from raftkit.linearizability._history import Kind, Outcome
from raftkit.linearizability.formats._marks import (
    FAILURES,
    OutcomeMark,
    is_mark_field,
    output_fields,
    output_map,
    read_mark,
)
from raftkit.linearizability.formats._requests import FileOperation, show_value


def apply_marks(requests: list[FileOperation], initial: str) -> None:
    """Set the outcome of each request by its extra fields, and note its doubts."""
    _read_outputs_of_reads(requests, initial)
    if not any(request.fields for request in requests):
        return

    # A field that is the same in all rows cannot tell failed operations from others.
    counts = Counter(field for request in requests for field in request.fields)
    constant = {field for field, count in counts.items() if count == len(requests)}

    # The absence of a field can be a mark, too: Go's omitempty leaves out "ok": false.
    usual: dict[Kind, set[str]] = {kind: set() for kind in Kind}
    for request in requests:
        for name, value in request.fields:
            mark = read_mark(name, value)
            is_unknown = (
                mark is OutcomeMark.UNCLEAR and not is_mark_field(name) and (name, value) not in constant
            )
            if is_unknown or mark is OutcomeMark.SUCCEEDED:
                usual[request.action.kind].add(name)
    unknown_of_writes = {
        name for kind in Kind if kind is not Kind.GET for name in usual[kind] if not is_mark_field(name)
    }

    # If a field says that every operation has failed, one of its values probably is an unknown word for success.
    failures = Counter(
        name for request in requests for name, value in request.fields if read_mark(name, value) in FAILURES
    )
    always_failed = [name for name, count in failures.items() if count == len(requests)]

    for request in requests:
        marks = _marks_of(request, constant, usual[request.action.kind])
        marks |= {
            name: OutcomeMark.UNCLEAR for name in always_failed if marks.get(name) is OutcomeMark.FAILED
        }
        if request.answer is False or (request.action.kind is Kind.GET and not request.answer):
            # An unknown field of a write, such as "ttl", may explain why its value is gone.
            marks |= dict.fromkeys(unknown_of_writes, OutcomeMark.UNCLEAR)
        _apply(request, marks)


def _read_outputs_of_reads(requests: list[FileOperation], initial: str) -> None:
    """Find the marks in the outputs of reads. One that a client has written is a value, whatever it looks like."""
    written = {request.action.value for request in requests} | {initial}
    stores_maps = any(value.startswith("{") for value in written)
    for request in requests:
        is_read = request.action.kind is Kind.GET and request.outcome is Outcome.OK
        if not is_read or not isinstance(request.answer, str | bool | dict):
            continue
        if show_value(request.answer) in written:
            continue
        members = output_map(request.answer)
        fields = output_fields(request.answer)
        if members is not None and not stores_maps:
            fields = tuple(field for field in fields if field[0] != "output.value")
            request.fields += fields
            has_only_marks = bool(members) and all(is_mark_field(str(name)) for name in members)
            if "value" in members or has_only_marks:
                request.answer = members.get("value", msgspec.UNSET)
            continue
        has_failure = any(read_mark(*field) in FAILURES for field in fields)
        has_envelope = members is not None and show_value(members.get("value", members)) in written
        is_number = isinstance(request.answer, str) and request.answer.isdecimal()
        if (has_failure and not is_number) or has_envelope:
            # It may be an error message, or a value that the service has made up.
            request.fields += (("output", "?"),)


def _marks_of(
    request: FileOperation, constant: Container[tuple[str, str]], usual: set[str]
) -> dict[str, OutcomeMark]:
    """Return the marks of a request, by their fields."""
    marks: dict[str, OutcomeMark] = {}
    for name, value in request.fields:
        mark = read_mark(name, value)
        is_harmless = mark is OutcomeMark.UNCLEAR and (name, value) in constant and name != "output"
        if value and mark is not OutcomeMark.NONE and not is_harmless:
            marks[name] = mark

    # A known mark explains why others are missing or null, such as the output of a write that has timed out.
    has_known_mark = any(mark is not OutcomeMark.UNCLEAR for mark in marks.values())
    nulls = {name for name, value in request.fields if not value and (name, value) not in constant}
    missing = usual | {name for name in nulls if read_mark(name, "") is OutcomeMark.UNCLEAR}
    for name in missing - marks.keys():
        if not (has_known_mark and is_mark_field(name)):
            marks[name] = OutcomeMark.UNCLEAR
    return marks


def _apply(request: FileOperation, marks: dict[str, OutcomeMark]) -> None:
    found = set(marks.values())
    if found <= {OutcomeMark.SUCCEEDED}:
        return
    kind = request.action.kind
    mark = next(mark for mark in OutcomeMark if mark in found)
    has_swapped = kind is Kind.COMPARE_AND_SET and request.outcome is Outcome.OK and request.answer is True
    if OutcomeMark.SUCCEEDED in found or has_swapped:
        mark = OutcomeMark.UNCLEAR  # the fields contradict each other

    is_jepsens_info = request.outcome is Outcome.INFO and request.returned is not None
    if is_jepsens_info and OutcomeMark.UNCLEAR not in found:
        return  # the file itself says that the outcome is unknown, and the mark says why
    if request.outcome is Outcome.FAIL:
        # Jepsen's :fail promises that nothing has happened. After a timeout, no client can know that.
        if OutcomeMark.TIMED_OUT not in found or kind is Kind.GET:
            return
        request.readings = (replace(request),)
    else:
        request.readings = _strict_readings(request, mark)
    request.doubts = tuple(name for name in marks if marks[name] is not OutcomeMark.SUCCEEDED)
    request.outcome = Outcome.INFO


def _strict_readings(request: FileOperation, mark: OutcomeMark) -> tuple[FileOperation, ...]:
    """Return the readings that allow the fewest orders. There is none if the outcome is certainly unknown."""
    if mark is OutcomeMark.TIMED_OUT:
        return ()
    as_written = replace(request)
    without_effect = replace(request, outcome=Outcome.FAIL)
    if request.outcome is Outcome.INFO:
        return (without_effect,)

    match request.action.kind:
        case Kind.GET:
            # Go gives a failed read an empty value. One with another value may not have failed after all.
            has_no_answer = (mark is OutcomeMark.FAILED and not request.answer) or (
                mark is OutcomeMark.FALSE and request.answer is msgspec.UNSET
            )
            return () if has_no_answer else (as_written,)
        case Kind.COMPARE_AND_SET:
            found_other_value = replace(request, answer=False)
            return (as_written, found_other_value) if request.answer is True else (found_other_value,)
        case _:
            return (as_written, without_effect) if mark is OutcomeMark.UNCLEAR else (without_effect,)
