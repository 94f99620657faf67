"""AppendEntries as calls: what each said, and what came of it."""

from collections.abc import Sequence
from dataclasses import dataclass

from raftkit.report.explain._messages import entry_at, is_append, succeeded, term_of
from raftkit.trace import Applied, Event, RpcAnswered, RpcDelivered, RpcReplied, RpcSent, Started
from raftkit.trace.messages import entry_range, field, key_of, number

MANY = 3
"""This many equal answers are not a coincidence."""
NO_BYTES = "(0 bytes)"
"""How a trace shows them."""


@dataclass(slots=True)
class AppendCall:
    """One call; moments that never came are None.

    Attributes:
        prev: The index in front of its entries.
        last: That of its last entry; ``prev`` where it has none.
        commit: The commit index that it tells.
        reply_term: The term that the answer says.
    """

    request: RpcSent
    term: int
    prev: int
    last: int
    commit: int
    delivered_ns: int | None = None
    replied_ns: int | None = None
    accepted: bool = False
    reply_term: int | None = None
    answered_ns: int | None = None

    @property
    def source(self) -> int:
        return self.request.source

    @property
    def target(self) -> int:
        return self.request.target


def append_calls(events: Sequence[Event]) -> list[AppendCall]:
    """Return those whose fields can be read, in the order in which they were sent."""
    calls: dict[int, AppendCall] = {}
    for event in events:
        match event:
            case RpcSent() if is_append(event.method):
                term, carried = term_of(event.args), entry_range(event)
                if term is not None and carried is not None:
                    commit = number(event.args, "commit") or 0
                    calls[event.call] = AppendCall(event, term, carried[0] - 1, carried[1], commit)
            case RpcDelivered() if (call := calls.get(event.call)) and call.delivered_ns is None:
                call.delivered_ns = event.at_ns
            case RpcReplied() if (call := calls.get(event.call)) and call.replied_ns is None:
                call.replied_ns, call.accepted = event.at_ns, succeeded(event)
                call.reply_term = term_of(event.reply)
            case RpcAnswered() if call := calls.get(event.call):
                call.answered_ns = event.at_ns
    return list(calls.values())


def delivered_to(events: Sequence[Event], server: int) -> list[AppendCall]:
    """AppendEntries that a server got, in the order in which they came."""
    got = [call for call in append_calls(events) if call.target == server and call.delivered_ns is not None]
    return sorted(got, key=lambda call: call.delivered_ns or 0)


def commits_told(events: Sequence[Event], server: int) -> list[tuple[int, int]]:
    """When a server got AppendEntries that it accepted, copies too, and up to where each lets it commit."""
    calls = {
        call.request.call: call for call in append_calls(events) if call.target == server and call.accepted
    }
    return [
        (event.at_ns, min(call.commit, call.last))
        for event in events
        if type(event) is RpcDelivered and (call := calls.get(event.call)) is not None
    ]


def counts_as_service(events: Sequence[Event], calls: Sequence[AppendCall]) -> bool:
    """Whether messages count the same entries as the service; a library may have some of its own, without a command."""
    if any(_has_empty_entry(call.request) for call in calls):
        return False
    applied = [event for event in events if type(event) is Applied][:MANY]
    sent = [
        (event.command, entry)
        for event in applied
        for call in calls
        if (entry := entry_at(call.request, event.index)) is not None
    ]
    return not sent or any(field(entry, "command") == command for command, entry in sent)


def _has_empty_entry(event: RpcSent) -> bool:
    entries = field(event.args, "entries") or []
    return any(
        (key := key_of(entry, "command")) is not None and entry[key] in (None, NO_BYTES) for entry in entries
    )


def own_term(events: Sequence[Event], calls: Sequence[AppendCall], server: int, index: int) -> int | None:
    """The term of a server's entry, from the last that it accepted there as leader or follower.

    ``calls`` are those to it. Nothing stands at index 0, in term 0. Where logs count other entries than the service, a
    leader's own are not known.
    """
    if index == 0:
        return 0
    if not counts_as_service(events, append_calls(events)):
        return None
    found: tuple[int, int | None] = (-1, None)
    for event in events:
        if type(event) is Started and event.accepted and (event.server, event.index) == (server, index):
            found = event.at_ns, event.term
    for call in calls:
        if call.accepted and call.prev < index <= call.last and (call.replied_ns or 0) > found[0]:
            found = (
                call.replied_ns or 0,
                term_of(entry_at(call.request, index)),
            )  # a long list is cut in the trace
    return found[1]


def term_before(events: Sequence[Event], call: AppendCall, index: int) -> int | None:
    """The term of a follower's entry when a message came; None where it had none."""
    since_ns = call.delivered_ns or 0
    earlier = [event for event in events if event.at_ns < since_ns]
    calls = [each for each in delivered_to(events, call.target) if (each.replied_ns or since_ns) < since_ns]
    return own_term(earlier, calls, call.target, index)
