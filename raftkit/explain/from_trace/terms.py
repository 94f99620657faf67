"""Raft §5.1: a server refuses earlier terms, says its own term, adopts later ones, and never goes back."""

from collections.abc import Iterator

from raftkit.explain.cause import MANY, Cause, FailureContext, Suspect, at, who, with_suspects
from raftkit.explain.standstill import LastWait, is_timeout
from raftkit.model import remedies
from raftkit.model.paper_rules import TERMS
from raftkit.trace import Event
from raftkit.trace.calls import Call, Handling
from raftkit.trace.causality import server_of
from raftkit.trace.history import RunHistory
from raftkit.trace.servers import TermEvidence

MOST_ALREADY_MADE = 2 * MANY - 1
"""So many requests of the old term may still leave after a reply with a later one: threads had made them before."""


def old_term_accepted(context: FailureContext) -> Iterator[Cause]:
    """A server accepted an AppendEntries of a lower term than it had shown before (Figure 2, rule 1)."""
    history = context.history
    since_ns = LastWait(history).began_ns if is_timeout(context.failure) else 0
    for handling in (each for each in history.replies if each.last_event.at_ns >= since_ns):
        call, own = handling.call, history.term_before(handling)
        if not (call.is_append and handling.is_accepted and call.term and own):
            continue
        # A leader reads a later term in the reply as a refusal, and a heartbeat changes no log. So together they
        # cannot break Raft. But a suite's own check may be about just this reply.
        is_harmless = handling.is_outdated and call.is_heartbeat and context.failure.kind != "CheckFailed"
        if call.term < own.term and not is_harmless:
            yield _old_term_accepted_cause(handling, own)


def term_ignored(context: FailureContext) -> Iterator[Cause]:
    """A leader got a reply with a later term, but went on sending in its own term until the end of the run."""
    history = context.history
    for call in history.appends:
        has_later_term = call.original is not None and call.original.is_outdated
        if not (call.answer and has_later_term and _ends_in_term(history, call.source, call.term)):
            continue
        sent_since = history.sent_by(call.source, after=call.answer)
        in_old_term = [each for each in sent_since if (each.target, each.term) == (call.target, call.term)]
        if len(in_old_term) <= MOST_ALREADY_MADE:
            return
        yield _term_ignored_cause(call, call.answer, in_old_term)


def _ends_in_term(history: RunHistory, server: int, term: int | None) -> bool:
    """Whether a server was running at the end of the run, and this is the last term that it has shown."""
    return term is not None and history.last_term(server) == term and server in history.reached


def term_went_back(context: FailureContext) -> Iterator[Cause]:
    """At the event where the failure showed, a server was in a lower term than it had shown before."""
    history, step = context.history, context.last
    if step is None or (server := server_of(step)) is None:
        return
    shown = history.terms[server]
    if not shown or shown[-1].by is not step:
        return
    now = shown[-1]
    highest = max(reversed(shown), key=lambda each: each.term)  # the last event of the highest term
    if now.term < highest.term:
        yield _term_went_back_cause(now, highest, _sources_of_lower_term(history, now, highest))


def _sources_of_lower_term(
    history: RunHistory, now: TermEvidence, highest: TermEvidence
) -> Iterator[Suspect]:
    """Yield where a server may have got its lower term from.

    That may be a restart, and the last message with this term that it got since it was in the higher one.
    """
    if restart := history.restart(now.server, highest.by):
        yield Suspect(restart, f"It restarted at {at(restart)}")
    for event in reversed(history.of(now.server, highest.by, now.by)):
        call = history.delivered_call(event)
        if call and call.snapshot_term == now.term and call.term != now.term:
            text = f"At {at(event)}, it got a snapshot whose last entry has term {now.term}"
            yield Suspect(event, text)
            break
        if history.term_heard(event) == now.term:
            yield Suspect(event, f"At {at(event)}, it got a message of term {now.term}")
            break


# -- wording -----------------------------------------------------------------------


def _old_term_accepted_cause(handling: Handling, own: TermEvidence) -> Cause:
    """Say that a server has accepted a leader of a term that it had left behind."""
    call, reply = handling.call, handling.last_event
    return Cause(
        "old_term_accepted",
        (call.target, call.source),
        f"{who(reply)}: it accepted an AppendEntries of term {call.term} from S{call.source}, though it "
        f"had been in term {own.term} since {at(own.by)}",
        remedies.REFUSE_OLD_TERM,
        step=reply,
        proofs=[own.by],
        rule=TERMS,
    )


def _term_ignored_cause(call: Call, answer: Event, in_old_term: list[Call]) -> Cause:
    """Say that a leader has sent further requests of its term after an answer with a later one."""
    return Cause(
        "term_ignored",
        (call.source, call.target),
        f"{who(answer)}: it got a reply with term {call.reply_term} from S{call.target}, but then sent "
        f"{len(in_old_term):,} more requests of term {call.term} to that server",
        remedies.ADOPT_TERM,
        step=in_old_term[0].request,
        proofs=[answer],
        rule=TERMS,
    )


def _term_went_back_cause(now: TermEvidence, highest: TermEvidence, suspects: Iterator[Suspect]) -> Cause:
    """Say that a term went back."""
    text = f"it was in term {now.term}, but had been in term {highest.term} at {at(highest.by)}"
    advice = "never decrease current_term, not even across a restart"
    return with_suspects("term_went_back", now.by, text, suspects, advice, [highest.by])
