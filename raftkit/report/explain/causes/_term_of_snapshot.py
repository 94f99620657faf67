"""A server whose term went back to the last term of a snapshot that it had just got."""

from collections.abc import Sequence

from raftkit.model import seconds
from raftkit.report.explain._cause import UNKNOWN, Cause, Proof
from raftkit.report.explain._messages import term_of
from raftkit.trace import Event, RpcDelivered, RpcReplied, RpcSent, ServerCreated, StateRead
from raftkit.trace.messages import number

KEEP_THE_TERM = "last_included_term is the term of a log entry: do not assign it to current_term"


def took_term_of_snapshot(events: Sequence[Event], last: Event) -> Cause:
    """Return the snapshot whose last term a server shows as its own, if no other request came in between."""
    if type(last) is StateRead:
        server, term = last.server, last.term
    elif type(last) is RpcReplied:
        server, term = last.target, term_of(last.reply) or 0
    else:
        return UNKNOWN
    requests = {event.call: event for event in events if type(event) is RpcSent and event.target == server}
    for event in reversed(events):
        if type(event) is ServerCreated and event.server == server:
            break
        if type(event) is not RpcDelivered or event.target != server or event.call not in requests:
            continue
        args = requests[event.call].args
        if number(args, "included_term") == term != term_of(args):
            return Cause(
                f"S{server} at t={seconds(event.at_ns)}: in term {term_of(args)}, it got a snapshot whose last entry "
                f"has term {term}. Then its own term was {term}",
                KEEP_THE_TERM,
                proofs=(
                    Proof(event, f"S{event.source} → S{server}  a snapshot that ends in term {term}"),
                    Proof(last, f"S{server} said that it is in term {term}"),
                ),
            )
        if type(last) is not RpcReplied or event.call != last.call:
            break
    return UNKNOWN
