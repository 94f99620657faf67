"""What the requests in a trace say, where their fields have names that raftkit knows."""

from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Any

from raftkit.trace import Event, RpcReplied, RpcSent, messages
from raftkit.trace.messages import MessageKind, entry_range, flag, kind_of, number, parse_vote_request

VOTE, APPEND, SNAPSHOT = MessageKind.REQUEST_VOTE, MessageKind.APPEND_ENTRIES, MessageKind.INSTALL_SNAPSHOT


@dataclass(slots=True, eq=False)
class Call:
    """One of the paper's three requests.

    Attributes:
        index: The candidate's last entry, the entry before the new ones, or the last entry of the snapshot.
        index_term: The term of that entry.
        last: The last index that the request brings or vouches for.
        entries: Term and command by index; a trace leaves out the middle of a long list.
        reply: The reply to the request itself, not to a copy of it.
    """

    sent: RpcSent
    kind: MessageKind
    term: int
    index: int
    index_term: int
    last: int
    entries: dict[int, tuple[int, Any]] = field(default_factory=dict)
    reply: Any = None

    def verdict(self, reply: Any) -> bool | None:
        """Return whether a reply says yes; None if it cannot be read."""
        if self.kind is SNAPSHOT:
            return None if (term := number(reply, "term")) is None else term <= self.term
        return flag(reply, "granted" if self.kind is VOTE else "success")

    def acknowledged(self, reply: Any) -> int:
        """Return the last index that a successful reply answers for."""
        if self.kind is SNAPSHOT:
            return self.last
        ends = messages.conflict_hints(reply, accepted=True)
        is_match = any("match" in messages.normalize_name(key) for key in reply)
        return min([self.last, *(end for end in ends if end > self.index or (is_match and end >= 0))])


_PLACES = {
    VOTE: ("last_log_index", "last_log_term"),
    APPEND: ("prev_index", "prev_term"),
    SNAPSHOT: ("included_index", "included_term"),
}


def read_calls(events: Sequence[Event]) -> dict[int, Call]:
    """Return the calls that can be read, by their numbers. A PreVote and a part of a snapshot are none."""
    calls: dict[int, Call] = {}
    for event in events:
        if type(event) is RpcSent and (call := _read(event)):
            calls[event.call] = call
        elif type(event) is RpcReplied and not event.copy and event.call in calls:
            calls[event.call].reply = event.reply
    return calls


def _read(sent: RpcSent) -> Call | None:
    kind = kind_of(sent.method)
    if kind is None or (kind is VOTE and parse_vote_request(sent) is None):
        return None
    term, index, index_term = (_number(sent.args, name) for name in ("term", *_PLACES[kind]))
    if term is None or index is None or index_term is None:
        return None
    call = Call(sent, kind, term, index, index_term, index)
    if kind is SNAPSHOT and _is_piece(sent.args):
        return None
    if kind is APPEND:
        has_entries = messages.key_of(sent.args, "entries") is not None
        ends = entry_range(sent)
        if not ends or (not has_entries and messages.hides_something(sent.method, sent.args, is_reply=False)):
            return None
        call.last = ends[1]
        shown = messages.field(sent.args, "entries") or []
        for at, entry in enumerate(shown, 1):
            if (entry_term := number(entry, "term")) is not None:
                command = messages.field(entry, "command")
                call.entries[call.last if at == len(shown) else index + at] = entry_term, command
    return call


def _number(args: Any, meaning: str) -> int | None:
    """A field by its meaning, also if its name has a prefix, as in ``CandidateLastLogIndex``."""
    if (value := number(args, meaning)) is not None or type(args) is not dict or meaning == "term":
        return value
    ends = (
        each for key, each in args.items() if messages.normalize_name(key).endswith(meaning.replace("_", ""))
    )
    return next((each for each in ends if type(each) is int), None)


def _is_piece(args: dict[str, Any]) -> bool:
    named = {messages.normalize_name(key): value for key, value in args.items()}
    return "offset" in named and named.get("done") is False
