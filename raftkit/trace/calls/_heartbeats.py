"""Decides which requests the views of a trace call heartbeats. No verdict depends on this.

``Call.is_heartbeat`` needs the fields of Figure 2, but in part A a request may have only a term and a leader. Such a
request counts here only if each of its fields is known to hold something other than an entry.
"""

import re
from typing import Any

from raftkit.trace.calls._call import Call
from raftkit.trace.calls._contents import is_named_as_data
from raftkit.trace.messages import normalize_name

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
