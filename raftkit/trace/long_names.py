"""Reads names that spell out one of the paper's, such as ``PreviousEntryIndex`` or ``LastLog.Term``.

``messages.py`` knows a fixed list of names, and a new one there would change the traces of recorded runs. So these
names are translated before a message goes into the trace, like those that raftkit has learned.

A name counts only in the message that has this field in the paper, only with a value of the right type, and only if
no other name in the message fits as well.
"""

import re
from functools import lru_cache
from typing import Any

from raftkit.trace.layouts import Layout, Place
from raftkit.trace.messages import (
    REPLY_FIELDS,
    REQUEST_FIELDS,
    SERVICE_PREFIX,
    MessageKind,
    key_of,
    normalize_name,
)

MOST_FIELDS = 40
"""A record with more fields is not searched."""

_ENTRY = "(log|entry|logentry|slot)"
_PREVIOUS = f"(pre|prev|previous|preceding){_ENTRY}?"
_LAST = f"(candidates?)?(last|latest){_ENTRY}"
_INCLUDED = "(last(included?|snapshot)(log|entry)?|snapshotlast(included?)?)"
_FIELDS = {
    "term": (int, "(cur|curr|current|senders?|leaders?|candidates?|followers?|header)term|termnum(ber)?"),
    "last_log_index": (int, f"{_LAST}index"),
    "last_log_term": (int, f"{_LAST}term"),
    "vote_granted": (bool, "(is|has)?(vote(is|was)?)?grant(ed)?(vote)?"),
    "prev_log_index": (int, f"{_PREVIOUS}index"),
    "prev_log_term": (int, f"{_PREVIOUS}term"),
    "leader_commit": (int, "leaders?commit(?!.*term)[a-z]*|committ?edindex"),
    "success": (bool, "(is|was|append)?(success(ful)?|succeed(ed)?)"),
    "last_included_index": (int, f"{_INCLUDED}index"),
    "last_included_term": (int, f"{_INCLUDED}term"),
}
"""By the paper's name, the type of a field and the pattern of its normalized name."""
_METHODS = {
    MessageKind.REQUEST_VOTE: "requestvotes?|voterequest",
    MessageKind.APPEND_ENTRIES: "append(log)?(entries|entry)|appendlogs?",
    MessageKind.INSTALL_SNAPSHOT: "installsnapshot",
}
_Outline = tuple[tuple[Place, type], ...]
"""The places of a message's numbers and flags, each with its type."""


@lru_cache(maxsize=4096)
def kind_by_long_name(method: str) -> MessageKind | None:
    """Return which of Raft's requests a method such as ``AppendEntriesHandler`` is; None for any other."""
    if method.startswith(SERVICE_PREFIX):
        return None
    name = normalize_name(method.rpartition(".")[2])
    for kind, pattern in _METHODS.items():
        if re.fullmatch(f"(handle|on|receive|recv|rpc)?({pattern})(rpc)?(handler)?", name):
            return kind
    return None


def layout_by_long_names(kind: MessageKind, message: Any, *, is_reply: bool) -> Layout:
    """Return where a message has those fields of the paper that it names at length."""
    if type(message) is not dict or len(message) > MOST_FIELDS:
        return Layout()
    outline: list[tuple[Place, type]] = []
    for key, value in message.items():
        if type(value) is dict and len(value) <= MOST_FIELDS:
            outline += [((key, inner_key), type(inner)) for inner_key, inner in value.items()]
        else:
            outline.append(((key,), type(value)))
    fields = REPLY_FIELDS[kind] if is_reply else REQUEST_FIELDS[kind]
    return _layout(fields, tuple(message), tuple(outline))


@lru_cache(maxsize=4096)
def _layout(fields: tuple[str, ...], keys: tuple[object, ...], outline: _Outline) -> Layout:
    places = {}
    for name in fields:
        if name not in _FIELDS or key_of(dict.fromkeys(keys), name) is not None:
            continue
        wanted_type, pattern = _FIELDS[name]
        if wanted_type is bool and [found_type for _, found_type in outline].count(bool) > 1:
            continue  # IsSuccess beside LogMatched may only say that the term is current, so that must be learned
        fitting = []
        for place, found_type in outline:
            whole_name = "".join(normalize_name(key) for key in place)
            if found_type is wanted_type and re.fullmatch(pattern, whole_name):
                fitting.append(place)
        if len(fitting) == 1:
            places[name] = fitting[0]
    return Layout(places, frozenset({keys}))
