"""What an unreadable message suggests to its author. These are hints for people: no oracle relies on them."""

import re
from collections.abc import Collection, Iterable
from difflib import get_close_matches
from typing import Any

from raftkit.trace.calls import ADAPTER_LABELS
from raftkit.trace.messages import key_of, normalize_name

_TYPES = {"success": bool, "vote_granted": bool, "entries": list, "data": bytes, "command": object}
"""All other fields of the paper are whole numbers."""
_NAME = re.compile(r"\w{1,40}", re.ASCII)
"""A name goes into a line that the user pastes into source code."""
_WORDS = {"request_vote": "vot|elect|ballot", "append_entries": "append|entr|replicat"}
_NO_REQUEST = re.compile("^pre|prevote|repl(y|ied)|resp|result|ack$|ed$")
_SAYS_NO = re.compile("reject|refus|den[iy]|fail|err|conflict|stale")
_RESULT = re.compile("result|status|code|outcome|err")
_ORDERS = (
    ("term", "vote_granted"),
    ("term", "success"),
    ("term", "command"),
    ("term", "candidate_id", "last_log_index", "last_log_term"),
    ("term", "leader_id", "last_included_index", "last_included_term", "data"),
    ("term", "leader_id", "prev_log_index", "prev_log_term", "entries", "leader_commit"),
)
"""The fields of each message as Figures 2 and 13 list them."""
_TYPE_NAMES = {str: "a string", float: "a float", bytes: "bytes", dict: "a record"}
SIMILAR = 0.75
"""``prv_log_idx`` is this similar to ``prev_log_index``, but ``leader_id`` is not to ``leader_commit``."""


def likely_keys(message: Any, fields: Collection[str]) -> dict[str, str]:
    """Return the declaration that each missing field probably needs: ``{"entries": "batch.items"}``.

    ``fields`` are all that the paper gives this message. A key fits by its type, or, for a number, by a similar name.
    Numbers that nothing else explains are matched by their order in Figure 2.
    """
    if type(message) is not dict:
        return {}
    known = {name: key_of(message, name) for name in fields}
    if type(message.get(known.get("entries"))) is dict:
        known["entries"] = None  # the list may be inside
    taken = {*known.values(), *(ADAPTER_LABELS if message.keys() >= ADAPTER_LABELS else ())}
    spare = _spare_values(message, taken)
    missing = [name for name in fields if known[name] is None]

    found = {}
    for name in missing:
        if (key := _likely_key(name, spare)) is not None:
            found[name] = key
    found = {name: key for name, key in found.items() if [*found.values()].count(key) == 1}
    return _by_order(message, fields, known | found) | found


def _spare_values(message: dict[Any, Any], taken: Collection[Any]) -> dict[str, Any]:
    """Return the values that no known name explains, by the name that declares each: ``Epoch``, ``Header.Epoch``."""
    spare = {}
    for key, value in message.items():
        if key in taken or not _is_name(key):
            continue
        if type(value) is not dict:
            spare[key] = value
            continue
        for inner_key, inner_value in value.items():
            if _is_name(inner_key):
                spare[f"{key}.{inner_key}"] = inner_value
    return spare


def _is_name(key: Any) -> bool:
    return type(key) is str and _NAME.fullmatch(key) is not None


def _likely_key(name: str, spare: dict[str, Any]) -> str | None:
    """Return the declaration of the only spare value that fits one of the paper's fields."""
    kind = _TYPES.get(name, int)
    keys = [key for key, value in spare.items() if kind in (object, type(value))]
    if kind is int:
        # A spare number may be anything, such as the leader's id.
        by_name = {normalize_name(key).replace(".", ""): key for key in keys}
        by_name |= {normalize_name(key.rpartition(".")[2]): key for key in keys}
        keys = [by_name[close] for close in get_close_matches(normalize_name(name), by_name, 1, SIMILAR)]
    if kind is not bool:
        return keys[0] if len(keys) == 1 else None
    # A declared flag or enum must be a field of the reply itself.
    keys = [key for key in keys if "." not in key]
    if len(keys) == 1:
        return _as_flag(name, keys[0])
    return None if keys else _likely_enum(name, spare)


def _likely_enum(name: str, spare: dict[str, Any]) -> str | None:
    """Return ``append.status:1``. The hint comes from the first reply of a run, which nearly always says yes."""
    keys = [key for key in spare if "." not in key and _RESULT.search(normalize_name(key))]
    if len(keys) != 1:
        return None
    value = spare[keys[0]]
    is_word_for_yes = _is_name(value) and not _SAYS_NO.search(value.lower())
    if type(value) is not int and not is_word_for_yes:
        return None
    return f"{_reply_name(name)}.{keys[0]}:{value}"


def _by_order(message: dict[Any, Any], fields: Collection[str], keys: dict[str, Any]) -> dict[str, str]:
    """Return the keys of missing numbers, if the message has the fields of Figure 2 in their order.

    Args:
        keys: What is known or likely so far, by the paper's name. It must agree with the order.
    """
    order = next((order for order in _ORDERS if set(fields) <= set(order)), ())
    if len(order) != len(message):
        return {}
    found = {}
    for name, (key, value) in zip(order, message.items(), strict=True):
        if keys.get(name) is not None:
            if _key_in(str(keys[name])) != key:
                return {}
        elif type(value) is not _TYPES.get(name, int) or not _is_name(key):
            return {}
        elif name in fields and type(value) is int:
            found[name] = key
    return found


def _key_in(declaration: str) -> str:
    """Return the message's key in ``batch``, ``batch.items`` or ``append.ok:true``."""
    path, colon, _ = declaration.partition(":")
    return path.rpartition(".")[2] if colon else path.partition(".")[0]


def _reply_name(flag: str) -> str:
    return "vote" if flag == "vote_granted" else "append"


def _as_flag(name: str, key: str) -> str:
    """Return ``vote.result:true``. Both replies may use one key, and a plain name would hold for both."""
    return f"{_reply_name(name)}.{key}:{'false' if _SAYS_NO.search(key.lower()) else 'true'}"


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
        wanted = {int: "an integer", bool: "true or false", list: "a list"}.get(_TYPES.get(name, int))
        key = key_of(message, name)
        found = key and _TYPE_NAMES.get(type(message[key]))
        if wanted and found:
            sentences.append(f"{key} is {found}, not {wanted}")
    return tuple(sentences)


def likely_inner_command(key: Any, sent: Any, applied: Any) -> dict[str, str]:
    """Return the declaration for a command that travels inside a record: ``{"command": "Command.Operation"}``.

    Args:
        key: That of the record in its entry.
        sent: The record.
        applied: The command that the service got for this entry.
    """
    if type(sent) is not dict or not _is_name(key):
        return {}
    fitting = [inner_key for inner_key, value in sent.items() if value == applied and _is_name(inner_key)]
    return {"command": f"{key}.{fitting[0]}"} if len(fitting) == 1 else {}
