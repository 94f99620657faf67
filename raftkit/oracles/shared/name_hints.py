"""What an unreadable message suggests to its author. These are hints for people: no oracle relies on them."""

import re
from collections.abc import Collection, Iterable
from difflib import get_close_matches
from typing import Any

from raftkit.trace.calls import ADAPTER_LABELS
from raftkit.trace.messages import key_of, normalize_name

_TYPES = {"success": bool, "vote_granted": bool, "entries": list, "command": object}
"""All other fields of the paper are whole numbers."""
_NAME = re.compile(r"\w{1,40}", re.ASCII)
"""A name goes into a line that the user pastes into source code."""
_WORDS = {"request_vote": "vot|elect|ballot", "append_entries": "append|entr|replicat"}
_NO_REQUEST = re.compile("^pre|prevote|repl(y|ied)|resp|result|ack$|ed$")
_SAYS_NO = re.compile("reject|refus|den[iy]|fail|err|conflict|stale")
SIMILAR = 0.75
"""``prv_log_idx`` is this similar to ``prev_log_index``, but ``leader_id`` is not to ``leader_commit``."""


def likely_keys(message: Any, fields: Collection[str]) -> dict[str, str]:
    """Return the key that each missing field probably has: ``{"entries": "batch"}``.

    ``fields`` are all that the paper gives this message. A key fits by its type, or, for a number, by a similar name.
    """
    if type(message) is not dict:
        return {}
    known = {name: key_of(message, name) for name in fields}
    taken = {*known.values(), *(ADAPTER_LABELS if message.keys() >= ADAPTER_LABELS else ())}
    spare = [key for key in message if key not in taken and type(key) is str and _NAME.fullmatch(key)]
    missing, found = [name for name in fields if known[name] is None], {}
    for name in missing:
        kind = _TYPES.get(name, int)
        keys = {normalize_name(key): key for key in spare if kind in (object, type(message[key]))}
        # A spare number may be anything, such as the leader's id.
        fitting = get_close_matches(normalize_name(name), keys, 1, SIMILAR) if kind is int else [*keys]
        if len(fitting) == 1:
            found[name] = _as_flag(name, keys[fitting[0]]) if kind is bool else keys[fitting[0]]
    return {name: key for name, key in found.items() if [*found.values()].count(key) == 1}


def _as_flag(name: str, key: str) -> str:
    """Return ``vote.result:true``. Both replies may use one key, and a plain name would hold for both."""
    reply = "vote" if name == "vote_granted" else "append"
    return f"{reply}.{key}:{'false' if _SAYS_NO.search(key.lower()) else 'true'}"


def likely_method(methods: Iterable[str], wanted: str) -> dict[str, str]:
    """Return the same for a method, if the name of only one speaks of votes, or of entries."""
    names = {method.rpartition(".")[2] for method in methods}
    requests = (
        name for name in names if _NAME.fullmatch(name) and not _NO_REQUEST.search(normalize_name(name))
    )
    fitting = [name for name in requests if re.search(_WORDS[wanted], name.lower())]
    return {wanted: fitting[0]} if len(fitting) == 1 else {}


def wrong_types(message: Any, fields: Iterable[str]) -> tuple[str, ...]:
    """Say which fields have the right name, but a value that cannot be read: ``term is a text, not a whole number``."""
    sentences = []
    for name in fields:
        wanted = {int: "a whole number", bool: "true or false", list: "a list"}.get(_TYPES.get(name, int))
        key = key_of(message, name)
        found = key and {str: "a text", float: "a float", bytes: "bytes"}.get(type(message[key]))
        if wanted and found:
            sentences.append(f"{name} is {found}, not {wanted}")
    return tuple(sentences)
