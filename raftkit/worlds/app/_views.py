"""What the trace and the oracles see of an app's messages. The app itself gets the real bytes.

``{"term": 2, "op": "SET k rk7n3x101"}`` is shown as ``{"term": 2, "command": 101}``, and an entry without a word as
a no-op. So the oracles can compare the entries in messages with what the test has offered.
"""

import re
from contextlib import suppress
from functools import lru_cache
from typing import Any

import msgspec

from raftkit.support.own_errors import observer
from raftkit.trace.messages import (
    MessageKind,
    field,
    key_of,
    kind_of,
    names_a_pre_vote,
    names_a_vote,
    normalize_name,
    number,
)
from raftkit.worlds.app._words import command_of, find_word

DEEPEST = 3
"""A message may lie in an envelope, as in ``{"type": "append", "payload": {...}}``."""
LONGEST_TITLE = 60
MOST_KEPT_ENTRIES = 2048
_encode = msgspec.msgpack.Encoder().encode
_SENDERS = frozenset({"candidate", "candidateid", "leader", "leaderid"})
_REPLY = re.compile("repl(?:y|ied)|resp|result|ack$", re.IGNORECASE)
_HEARTBEAT = re.compile("beat|append", re.IGNORECASE)
_ENTRIES = re.compile("entr|log|suffix", re.IGNORECASE)


@lru_cache(maxsize=1024)
def title_of(path: str) -> str:
    """Name a call by the last part of its path that is no value: ``request_vote`` for ``/request-vote/node2``."""
    parts = [re.sub(r"\W+", "_", part).strip("_") for part in path.partition("?")[0].split("/")]
    names = [part for part in parts if part and not any(map(str.isdigit, part))]
    return names[-1][:LONGEST_TITLE] if names else "request"


def kind_of_request(title: str, view: Any) -> MessageKind | None:
    """Return which of Raft's requests a message is: by its name, or else by its fields."""
    if (kind := kind_of(title)) is not None:
        return kind
    has_result = key_of(view, "success") or key_of(view, "granted")
    if number(view, "term") is None or has_result or names_a_pre_vote(title) or _REPLY.search(title):
        return None
    if field(view, "prev_term") is not None or "leadercommit" in map(normalize_name, view):
        return MessageKind.APPEND_ENTRIES
    if field(view, "last_log_term") is not None and not _HEARTBEAT.search(title):
        return MessageKind.REQUEST_VOTE
    return MessageKind.REQUEST_VOTE if names_a_vote(title) and "req" in title.lower() else None


@observer
def packed_view(view: Any) -> bytes:
    """Return a view as MessagePack, which lacks some of JSON's numbers and texts."""
    try:
        return _encode(view)
    except (OverflowError, UnicodeError, RecursionError):
        return _encode("(cannot be shown)")


@observer
def request_view(fields: Any, sender: int, depth: int = 0) -> Any:
    """Return the view of a request. An app may call its sender "node2", where raftkit says 1."""
    if type(fields) is not dict or depth > DEEPEST:
        return fields
    view = {}
    for name, value in fields.items():
        if _names_the_sender(name):
            value = sender
        elif type(value) is list and value and (_ENTRIES.search(str(name)) or find_word(value)):
            value = _entry_views(value)
        elif type(value) is dict:
            value = request_view(value, sender, depth + 1)
        view[name] = value
    return view


@lru_cache(maxsize=1024)
def _names_the_sender(name: object) -> bool:
    return normalize_name(name) in _SENDERS


def _entry_views(entries: list[Any]) -> list[Any]:
    """A leader sends the same entries again and again to a follower that does not answer, so their views are kept."""
    try:
        return [*map(_packed_entry_view, map(_encode, entries))]
    except (OverflowError, UnicodeError):
        return [*map(_entry_view, entries)]


@lru_cache(maxsize=MOST_KEPT_ENTRIES)
def _packed_entry_view(packed: bytes) -> Any:
    return _entry_view(msgspec.msgpack.decode(packed))


def _entry_view(entry: Any) -> Any:
    """Keep the numbers of an entry whose term has an unknown name: raftkit learns which of them it is."""
    if isinstance(entry, str | bytes):
        with suppress(msgspec.DecodeError, UnicodeError):  # each entry may be JSON of its own
            entry = msgspec.json.decode(entry)
    if type(entry) not in (dict, list):
        return entry
    word = find_word(entry)
    command = None if word is None else command_of(word)
    if type(entry) is list:
        return [*(part for part in entry if type(part) is int), command]
    if (term := key_of(entry, "term")) is not None:
        return {"term": entry[term], "command": command}
    return {**{name: part for name, part in entry.items() if type(part) is int}, "command": command}
