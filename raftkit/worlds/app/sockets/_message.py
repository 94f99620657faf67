"""What a decoded message says about itself. A socket has no methods, so the name is somewhere in the message."""

import re
from functools import lru_cache
from typing import Any, NamedTuple

from raftkit.model import APP_UNDECODED
from raftkit.trace.messages import MessageKind, field, flag, key_of, kind_of, names_a_pre_vote, normalize_name
from raftkit.worlds.app._views import LONGEST_TITLE

VOTE, APPEND = "request_vote", "append_entries"
LONGEST_TEXT = 80
_NAME_KEYS = re.compile(
    r"(?:msg|message|rpc|req|request)?(?:type|kind|name)|method|rpc|action|op|cmd|command|request|t"
)
_REPLY_WORDS = re.compile(
    r"repl(?:y|ied)|resp|result|answer|grant|den(?:y|ied)|reject|(?:^|_)(?:n?ack|res|rep|ok)(?:$|_)"
)
_WORD_BREAK = re.compile(r"(?<=[a-z])(?=[A-Z])|\W+")


class SocketMessage(NamedTuple):
    """A message without its envelope.

    Attributes:
        name: Its own, as ``vote_response``; empty if it has none.
        topic: ``VOTE`` or ``APPEND`` for such a request and for its reply; else mostly empty.
        is_reply: None if neither its name nor its fields say so.
        may_be_echo: Whether it looks like a request, but has a result, too. One class may serve for all messages, or a
            reply may repeat its request.
    """

    name: str
    topic: str
    is_reply: bool | None
    fields: Any
    may_be_echo: bool = False

    @property
    def title(self) -> str:
        """What the trace calls it, if it answers no request. Only a request may have a name of the paper."""
        if self.is_reply:
            return f"{self.name}_reply" if kind_of(self.name) else self.name or "reply"
        return (self.topic if self.is_reply is False else self.name) or "message"


def undecoded_message(data: bytes) -> SocketMessage:
    """Return a message of an unknown format, of which the trace shows the beginning."""
    text = data[:LONGEST_TEXT].decode(errors="backslashreplace")
    if len(data) > LONGEST_TEXT:
        text += "…"
    return SocketMessage(APP_UNDECODED, "", None, text)


def read_message(label: str, value: Any) -> SocketMessage:
    """Read ``{"type": "vote", "payload": {"term": 3}}``, ``["vote", {"term": 3}]`` and the like."""
    if type(value) is list and value and type(value[0]) is str:
        label, value = value[0], value[1] if len(value) == 2 else value[1:]
    names = [label] if label else []
    if type(value) is dict:
        value = _without_envelope(value)
        if keys := [key for key in _name_keys(tuple(value)) if type(value[key]) is str]:
            # In {"type": "request", "method": "vote"}, both belong to the name. A client's command does not.
            names = [value.pop(key) for key in keys if key == keys[0] or key in ("type", "method", "rpc")]
    name, topic, is_reply = _read_name(" ".join(names)[:LONGEST_TITLE])
    is_vote = flag(value, "granted") is not None and key_of(value, "granted") != key_of(value, "success")
    has_result = is_vote or flag(value, "success") is not None
    asked = _topic_of_request(value)
    direction = _direction(value)
    if is_reply or direction or (has_result and direction is None and not (asked and topic)):
        return SocketMessage(name, topic or (VOTE if is_vote and not name else ""), True, value)
    if asked and (topic or not name):
        return SocketMessage(name, topic or asked, False, value, has_result and direction is None)
    return SocketMessage(name, topic, None, value)


def numbered_type(fields: Any) -> str | None:
    """Return the key of a number that says what kind of message this is, as in ``{"type": 2}``."""
    keys = _name_keys(tuple(fields)) if type(fields) is dict else ()
    return next((key for key in keys if type(fields[key]) is int and key != "t"), None)


def _direction(fields: Any) -> bool | None:
    """Whether a flag such as ``is_response`` says that the message is a reply."""
    for key, value in fields.items() if type(fields) is dict else ():
        if type(value) is bool and (name := normalize_name(key)) in ("isreply", "isresponse", "isrequest"):
            return value != (name == "isrequest")
    return None


def _without_envelope(fields: dict[str, Any]) -> dict[str, Any]:
    for key, inner in fields.items():
        if type(inner) is dict and not re.search("entr|log|command", key, re.IGNORECASE):
            says_more = _topic_of_request(inner) or key_of(inner, "granted") or key_of(inner, "success")
            if says_more or (key_of(inner, "term") and not key_of(fields, "term")):
                return {name: part for name, part in fields.items() if name != key} | inner
    return dict(fields)


def _topic_of_request(fields: Any) -> str:
    if field(fields, "prev_term") is not None or type(field(fields, "entries")) is list:
        return APPEND if key_of(fields, "term") else ""
    return VOTE if field(fields, "last_log_term") is not None else ""


@lru_cache(maxsize=1024)
def _name_keys(keys: tuple[str, ...]) -> list[str]:
    named = (key for key in keys if _NAME_KEYS.fullmatch(normalize_name(key)))
    return sorted(named, key=lambda key: ("type" not in key.lower(), key in ("name", "command", "cmd")))


@lru_cache(maxsize=1024)
def _read_name(text: str) -> tuple[str, str, bool]:
    """Return a name in snake case, its topic, and whether it is that of a reply."""
    name = _WORD_BREAK.sub("_", text).strip("_").lower()
    topic = ""
    if names_a_pre_vote(name):
        topic = "pre_vote"
    elif "vote" in name or kind_of(name) is MessageKind.REQUEST_VOTE:
        topic = VOTE
    elif re.search("append|heart_?beat", name) or kind_of(name) is MessageKind.APPEND_ENTRIES:
        topic = APPEND
    return name, topic, bool(_REPLY_WORDS.search(name))
