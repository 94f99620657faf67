"""Decides whether a message that raftkit cannot read has room for entries or a snapshot, or is a heartbeat.

Bytes, arbitrary strings and lists of records can hold anything. Numbers, flags and labels such as "follower" or
"node-2" cannot, except that one of them may itself be a command. The caller checks that with ``plain_values``.
"""

import re
from collections.abc import Iterator
from typing import Any

from raftkit.support.payloads import PICKLED
from raftkit.trace.calls._call import Call
from raftkit.trace.messages import normalize_name

LONGEST_PLAIN_LIST = 16
"""A short list may have one number for each server. A longer one may be an array of bytes."""
DEEPEST = 4
"""Records inside records. Anything deeper counts as data."""

_LABEL = re.compile(r"[A-Za-z_. -]{0,32}(:?\d{1,5})?|(\d{1,3}\.){3}\d{1,3}(:\d{1,5})?")
"""Words with an optional number at the end, or an IPv4 address."""
_NAMES_OF_DATA = re.compile("snap|data|entr|payload|command|cmd|^logs?$", re.IGNORECASE)
"""Under such a name, even a short string may be an entry, for example in base64."""
_NAMES_OF_COMMANDS = ("command", "cmd")


def may_hold_entries(value: Any, name: object = "", depth: int = 0) -> bool:
    """Return whether a message, or its field ``name``, may contain entries or a snapshot in any encoding."""
    if depth > DEEPEST:
        return True
    if str(name).lower() in _NAMES_OF_COMMANDS:
        return True  # whatever its value is: the command of a no-op is None
    if name == PICKLED:
        return True  # it may be a service's snapshot, which can consist of numbers and labels
    if type(value) is dict:
        return any(may_hold_entries(part, key, depth + 1) for key, part in value.items())
    if type(value) in (list, tuple):
        return _list_may_hold_entries(value, name, depth)
    if type(value) is str:
        return bool(value) and (is_named_as_data(name) or _LABEL.fullmatch(value) is None)
    if value is None or type(value) in (bool, int, float):
        return False
    return bool(value)


def _list_may_hold_entries(items: list[Any] | tuple[Any, ...], name: object, depth: int) -> bool:
    if not items:
        return False
    if len(items) > LONGEST_PLAIN_LIST or is_named_as_data(name):
        return True
    if any(type(item) in (dict, list, tuple) for item in items):
        return True
    return any(may_hold_entries(item, name, depth + 1) for item in items)


def is_named_as_data(name: object) -> bool:
    """Whether the name of a field suggests entries, a command or a snapshot."""
    return _NAMES_OF_DATA.search(str(name)) is not None


def plain_values(value: Any) -> Iterator[int | float | str]:
    """Yield the numbers and labels of a message for which ``may_hold_entries`` is false."""
    if type(value) in (int, float):
        yield value
    elif type(value) is str:
        yield value
        if digits := re.search(r"-?\d+$", value):  # a command may be written out, as in "101" or "put 101"
            yield int(digits[0])
            yield abs(int(digits[0]))
    elif type(value) is dict:
        for part in value.values():
            yield from plain_values(part)
    elif type(value) in (list, tuple):
        for item in value:
            yield from plain_values(item)


# Which requests the views of a trace call heartbeats. No verdict depends on this.
#
# ``Call.is_heartbeat`` needs the fields of Figure 2, but in part A a request may have only a term and a leader. Such a
# request counts here only if each of its fields is known to hold something other than an entry.

_NAMES_OF_HEADERS = re.compile(
    r"(term|index|commit|committed|id|leader|sender|receiver|server|peer|addr|address"
    r"|kind|type|seq|number|time|stamp)$"
    r"|^(from|to|me|source|target)$"
)
"""A single number or string under any other name may be a command."""
_EMPTY_BYTES = "(0 bytes)"
"""How a trace file writes them."""


def is_shown_as_heartbeat(call: Call) -> bool:
    """Whether it is an AppendEntries, or a method such as ``SendHeartbeat``, that carries no entries."""
    args = call.request.args
    is_own_method = call.kind is None and "heartbeat" in normalize_name(call.request.method)
    if not (call.is_append or is_own_method) or type(args) is not dict:
        return False
    if call.entry_count == 0:
        # The usual field is empty, but a request may have a second list, under a name of its own.
        return not any(_is_list_of_records(value) for value in args.values())
    return all(_is_header(name, value) for name, value in args.items())


def _is_list_of_records(value: Any) -> bool:
    return type(value) is list and any(type(item) in (dict, list) for item in value)


def _is_empty(value: Any) -> bool:
    """Go sends a struct that was never set with all of its fields."""
    if type(value) is dict:
        return all(_is_empty(part) for part in value.values())
    return not value or value == _EMPTY_BYTES


def _is_header(name: object, value: Any) -> bool:
    """Whether a field is empty, or has a flag, or a single value that describes the request."""
    if value is True or _is_empty(value):
        return True
    if type(value) not in (int, float, str) or is_named_as_data(name):
        return False
    return _NAMES_OF_HEADERS.search(normalize_name(name)) is not None
