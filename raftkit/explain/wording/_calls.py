"""A call in words: what was asked, what was answered, and what became of it.

The brief form is for a narrow column or an arrow: ``AppendEntries T4 prev=7/3 +2 entries``.
"""

from raftkit.explain.value_text import format_value
from raftkit.explain.wording._sentence import Sentence, safe
from raftkit.model import machine_name, seconds
from raftkit.support.text import listed
from raftkit.trace import (
    RpcAnswered,
    RpcDelayed,
    RpcDelivered,
    RpcDropped,
    RpcDuplicated,
    RpcFailed,
    RpcReplied,
    RpcSent,
)
from raftkit.trace.calls import Call, Handling, is_shown_as_heartbeat
from raftkit.trace.messages import message_name, number, places_to_retry, pre_vote_mark

CallEvent = (
    RpcSent | RpcDelivered | RpcReplied | RpcDelayed | RpcDuplicated | RpcDropped | RpcAnswered | RpcFailed
)
_NETWORK = "the network"

# --- the request ---


def name_of(call: Call) -> str:
    """``AppendEntries``, whatever the handler is called."""
    return safe(message_name(call.request.method))


def request_text(call: Call) -> str:
    """``AppendEntries, term 2: entry 4 after index 3 of term 1, leader_commit 2``."""
    name = name_of(call) + ("" if call.term is None else f", term {call.term}")
    if call.is_vote_request:
        return name + mark_text(call, ", ") + candidate_log_text(call)
    if call.is_snapshot and call.snapshot_index is not None:
        return f"{name}: a snapshot up to index {call.snapshot_index} of term {call.snapshot_term}"
    if call.prev_index is None:
        return name
    prev_index, prev_term, commit = call.prev_index, call.prev_term, call.leader_commit
    if call.is_heartbeat:
        return f"{name}: no entries, prev_log_index {prev_index}, prev_log_term {prev_term}, leader_commit {commit}"
    return f"{name}: {_entries(call)} after index {prev_index} of term {prev_term}, leader_commit {commit}"


def mark_text(call: Call, separator: str) -> str:
    """The field that may make a RequestVote a PreVote, as in `` pre_vote=True``; empty if it has none."""
    key = None if call.is_ballot else pre_vote_mark(call.request)
    return "" if key is None else separator + format_value({key: call.request.args[key]})


def candidate_log_text(call: Call) -> str:
    """What a candidate says of its log: ``, last entry: index 3 of term 1``; empty if that cannot be read."""
    if call.candidate_log_end is None:
        return ""
    term, index = call.candidate_log_end
    return f", last entry: index {index} of term {term}" if index else ", empty log"


def _entries(call: Call) -> str:
    first = (call.prev_index or 0) + 1
    return f"entry {first}" if call.last_index == first else f"entries {first} to {call.last_index}"


def duplicate_text(handling: Handling) -> str:
    """Say of a duplicate when its original arrived, or else when that was sent."""
    call, original = handling.call, handling.call.original
    if not call.is_duplicated and original is None:
        return f"a late request that was sent at t={seconds(call.sent_ns)}"
    if original is None or original.delivery.at_ns > handling.delivery.at_ns:
        return f"a duplicate of the request that was sent at t={seconds(call.sent_ns)}"
    return f"a duplicate of the request that arrived at t={seconds(original.delivery.at_ns)}"


# --- the reply ---


def reply_text(handling: Handling) -> str:
    """``: term 6, refused``; empty if the reply cannot be read."""
    term = "" if handling.reply_term is None else f"term {handling.reply_term}"
    said = ", ".join(filter(None, (term, outcome_text(handling))))
    return f": {said}" if said else ""


def outcome_text(handling: Handling) -> str:
    """``granted``, ``accepted``, or ``refused with conflict_index=3``; empty if the reply does not say."""
    is_yes = says_yes(handling)
    if is_yes is None or handling.reply is None:
        return ""
    if is_yes:
        return "granted" if handling.call.is_vote_request else "accepted"
    hints = places_to_retry(handling.reply.reply) if handling.call.is_append else {}
    named = [f"{name}={index}" for name, index in hints.items()]
    return safe(f"refused with {listed(named)}") if named else "refused"


def says_yes(handling: Handling) -> bool | None:
    """Like ``is_accepted``, but also for the flag that some add to the reply to InstallSnapshot."""
    return handling.success if handling.call.is_snapshot else handling.is_accepted


# --- the events of a call, as lines that begin with its direction ---


def call_event_text(event: CallEvent, call: Call, handling: Handling | None, servers: int) -> str:
    """``S0 → S1  RequestVote, term 1, empty log``."""
    source, target = machine_name(call.source, servers), machine_name(call.target, servers)
    there, back = f"{source} → {target}  ", f"{target} → {source}  "
    copy = f"; {duplicate_text(handling)}" if handling and handling.is_duplicate else ""
    match event:
        case RpcSent():
            return there + request_text(call)
        case RpcDelivered():
            return f"{there}{request_text(call)}; it arrives{copy}"
        case RpcReplied():
            return f"{back}answered {name_of(call)}{reply_text(handling) if handling else ''}{copy}"
        case RpcAnswered():
            handling = handling or call.original
            return f"{back}the answer to {name_of(call)} arrives{reply_text(handling) if handling else ''}"
        case RpcFailed():
            return f"{source}: {name_of(call)} to {target} failed ({safe(event.why)})"
        case RpcDuplicated():
            return f"{there}{name_of(call)}: a duplicate will arrive at t={seconds(event.until_ns)}"
        case RpcDelayed():
            until = f"is delayed until t={seconds(event.until_ns)}"
            return (
                f"{there if event.held == 'request' else back}{name_of(call)}: the {safe(event.held)} {until}"
            )
        case RpcDropped():
            lost = safe(f"the {event.lost} is lost ({event.why})")
            return f"{there if event.lost == 'request' else back}{name_of(call)}: {lost}"


# --- the events of a call, as what somebody does ---


def call_sentence(event: CallEvent, call: Call | None) -> Sentence:
    """``S2 grants its vote for term 4 to S1``. The event may lie ahead of what has been read of its call."""
    if isinstance(event, RpcDelayed):
        held = "the request of" if event.held == "request" else "the reply to"
        return Sentence(_NETWORK, "hold back", f"{held} {_route(call.request)}" if call else "a message")
    route = _route(event)
    if isinstance(event, RpcDelivered | RpcReplied) and event.copy:
        is_duplicate = call is not None and call.is_duplicated
        sent = f" (sent at t={seconds(call.sent_ns)})" if call else ""
        route, call = f"a {'duplicate of' if is_duplicate else 'late'} {route}{sent}", None
    match event:
        case RpcSent():
            return _sending(event, call)
        case RpcReplied():
            return _replying(event, call, route)
        case RpcDelivered():
            return Sentence(_NETWORK, "deliver", route)
        case RpcDropped():
            return Sentence(_NETWORK, "lose", f"the {safe(event.lost)} of {route}")
        case RpcDuplicated():
            return Sentence(_NETWORK, "duplicate", f"the request of {route}")
        case RpcAnswered():
            return Sentence(_NETWORK, "deliver", f"the reply to {route}")
        case RpcFailed():
            return Sentence(_NETWORK, "report", f"the failure of {route} ({safe(event.why)})")


def _route(
    event: RpcSent | RpcDelivered | RpcReplied | RpcDuplicated | RpcDropped | RpcAnswered | RpcFailed,
) -> str:
    return f"{safe(message_name(event.method))} from S{event.source} to S{event.target}"


def _sending(event: RpcSent, call: Call | None) -> Sentence:
    who, whom = f"S{event.source}", f"S{event.target}"
    if call is None or call.kind is None or call.term is None:
        return Sentence(who, "call", f"{safe(event.method)} of {whom}: {format_value(event.args)}")
    if call.is_vote_request:
        return Sentence(who, "ask", f"{whom} for its {_vote(call)}")
    return Sentence(who, "send", f"{whom} {_contents(call)}")


def _replying(event: RpcReplied, call: Call | None, route: str) -> Sentence:
    who, caller = f"S{event.target}", f"S{event.source}"
    is_yes = None if call is None or call.is_snapshot else call.accepts(event.reply)
    if call is None or is_yes is None:
        return Sentence(who, "answer", f"{route} with {format_value(event.reply)}")
    if call.is_vote_request:
        return Sentence(who, "grant" if is_yes else "refuse", f"its {_vote(call)} to {caller}")
    return Sentence(who, "accept" if is_yes else "refuse", f"{_contents(call)} from {caller}")


def _vote(call: Call) -> str:
    mark = mark_text(call, "")
    return f"vote for term {call.term}" + (f" ({mark})" if mark else "")


def _contents(call: Call) -> str:
    """What a leader's request brings: ``entries 8 to 9 in term 4``."""
    if call.is_snapshot and call.snapshot_index is not None:
        return f"a snapshot up to index {call.snapshot_index} in term {call.term}"
    if call.is_append and (call.is_heartbeat or call.entry_count == 0):
        return f"a heartbeat of term {call.term}"
    return f"{name_of(call) if call.prev_index is None else _entries(call)} in term {call.term}"


def brief_request(call: Call, *, has_indexes: bool = True) -> str:
    """Return what a request asks; the fields as they are, if it is none of the paper's."""
    args = call.request.args
    if call.kind is None or call.term is None:
        return f"{safe(call.request.method)} {format_value(args) if has_indexes else ''}".rstrip()
    head = f"{name_of(call)} T{call.term}"
    if not call.is_append:
        place = (
            ("last_log_index", "last_log_term")
            if call.is_vote_request
            else ("included_index", "included_term")
        )
        last = _place(" last", *(number(args, name) for name in place)) if has_indexes else ""
        return head + last + (mark_text(call, " ") if call.is_vote_request else "")
    prev = _place(" prev", number(args, "prev_index"), call.prev_term) if has_indexes else ""
    commit = _place(" commit", call.leader_commit, None) if has_indexes else ""
    if is_shown_as_heartbeat(call):
        return f"heartbeat T{call.term}{prev}{commit}"
    count = call.entry_count
    entries = "" if not count else f" +{count} {'entry' if count == 1 else 'entries'}"
    return head + prev + entries + commit


def _place(label: str, index: int | None, term: int | None) -> str:
    """``last=7/3``: an index and its entry's term."""
    if index is None:
        return ""
    return f"{label}={index}" if term is None else f"{label}={index}/{term}"


def brief_reply(handling: Handling) -> tuple[str, bool]:
    """Return what was answered, as in ``refused, T5 is newer``, and whether it is what the caller hoped for."""
    call, fields = handling.call, handling.reply and handling.reply.reply
    if call.kind is None or type(fields) is not dict:
        return format_value(fields), True
    is_yes, said = says_yes(handling), []
    if is_yes is not None:
        said.append(("granted" if call.is_vote_request else "success") if is_yes else "refused")
    if handling.is_outdated:
        said.append(f"T{handling.reply_term} is newer")
    return ", ".join(said), is_yes is not False and not handling.is_outdated


def duplicate_mark(call: Call) -> str:
    """Return a request that arrives once more, or after its call has failed."""
    how = "duplicate of" if call.is_duplicated else "late"
    return f"{how} {brief_request(call)} (sent at t={seconds(call.sent_ns)})"
