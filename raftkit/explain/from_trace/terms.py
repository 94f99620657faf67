"""Raft §5.1: a server refuses earlier terms, says its own term, adopts later ones, and never goes back."""

from collections.abc import Iterator

from raftkit.explain._messages import name_of
from raftkit.explain.cause import MANY, Cause, FailureContext, Suspect, at, who, with_suspects
from raftkit.model.paper_rules import TERMS
from raftkit.trace import RpcDelivered, RpcSent
from raftkit.trace.causality import server_of


def obeyed_old_leader(context: FailureContext) -> Iterator[Cause]:
    """A server accepted entries of a term that it had left behind."""
    for handling in context.history.replies:
        call, own, reply = handling.call, context.history.term_before(handling), handling.last_event
        # A leader reads a later term in the reply as a refusal, so such an answer to a heartbeat does no harm.
        is_harmless = handling.is_outdated and call.is_heartbeat and context.failure.kind != "CheckFailed"
        if (
            call.is_append
            and handling.is_accepted
            and not is_harmless
            and own
            and (call.term or own.term) < own.term
        ):
            yield Cause(
                "old_leader_obeyed",
                (call.target, call.source),
                f"{who(reply)}: it accepted an AppendEntries of term {call.term} from S{call.source}, though it "
                f"had been in term {own.term} since {at(own.by)}",
                "refuse a request whose term is below current_term",
                reply,
                [own.by],
                rule=TERMS,
            )


def hidden_term(context: FailureContext) -> Iterator[Cause]:
    """A server refused a request of an earlier term, but its reply does not say the later one."""
    history, last = context.history, context.last
    hidden = [
        (handling, own)
        for handling in history.replies
        if (own := history.term_before(handling)) and handling.is_accepted is False and not handling.is_copy
        if handling.reply_term is not None and handling.call.term is not None
        if max(handling.reply_term, handling.call.term) < own.term and not handling.call.is_vote_request
    ]
    for handling, own in reversed(hidden):
        call = handling.call
        count = sum((each.call.source, each.call.term) == (call.source, call.term) for each, _ in hidden)
        if handling.reply is last or (count >= MANY and _is_still_sent(context, call.source, call.term)):
            yield Cause(
                "term_not_in_reply",
                (call.target, call.source),
                f"{who(handling.last_event)}: it refused {name_of(call)} of term {call.term} from S{call.source}. It "
                f"had been in term {own.term} since {at(own.by)}, but its reply says term {handling.reply_term}",
                "put current_term into every reply, also into a refusal",
                handling.last_event,
                [own.by],
                rule=TERMS,
            )
        return


def ignored_term(context: FailureContext) -> Iterator[Cause]:
    """A leader got replies with a later term, and went on in its own."""
    history = context.history
    for call in history.calls:
        if call.is_append and call.answer and call.original and call.original.is_outdated:
            if not _is_still_sent(context, call.source, call.term):
                continue
            later = [
                event
                for event in history.of(call.source, call.answer)
                if type(event) is RpcSent and (again := history.call_of(event)) and again.term == call.term
                if event.target == call.target
            ]
            if len(later) < 2 * MANY:  # a few may have been made before the reply came
                return
            yield Cause(
                "later_term_ignored",
                (call.source, call.target),
                f"{who(call.answer)}: it got a reply with term {call.reply_term} from S{call.target}, but has sent "
                f"it {len(later):,} more requests of term {call.term}",
                "when a reply has a term above current_term, adopt that term and become a follower",
                later[0],
                [call.answer],
                rule=TERMS,
            )


def _is_still_sent(context: FailureContext, server: int, term: int | None) -> bool:
    """Whether a server was still in a term at the end of the run."""
    shown = context.history.terms[server]
    return bool(shown) and shown[-1].term == term and server in context.history.reached


def term_went_back(context: FailureContext) -> Iterator[Cause]:
    """A server showed an earlier term than before."""
    history, last = context.history, context.last
    server = None if last is None else server_of(last)
    if server is None or not (shown := history.terms[server]) or shown[-1].by is not last:
        return
    now, highest = shown[-1], max(reversed(shown), key=lambda each: each.term)
    if highest.term <= now.term:
        return
    suspects: dict[str, Suspect] = {}  # by the advice that fits each
    if restart := history.restart(server, highest.by):
        advice = "save current_term whenever it changes, and read it back at a restart"
        suspects[advice] = Suspect(restart, f"It restarted at {at(restart)}")
    for event in reversed(history.of(server, highest.by, last)):
        call = history.call_of(event) if type(event) is RpcDelivered else None
        if call and call.snapshot_term == now.term != call.term:
            text = f"At {at(event)}, it got a snapshot whose last entry has term {now.term}"
            suspects["never take current_term from last_included_term"] = Suspect(event, text)
            break
        if history.term_heard(event) == now.term:
            text = f"At {at(event)}, it got a message of term {now.term}"
            suspects["adopt the term of a message only if it is above current_term"] = Suspect(event, text)
            break
    text = f"it was in term {now.term}, but had been in term {highest.term} at {at(highest.by)}"
    advice = next(iter(suspects)) if len(suspects) == 1 else ""
    yield with_suspects("term_went_back", last, text, suspects.values(), advice, [highest.by])
