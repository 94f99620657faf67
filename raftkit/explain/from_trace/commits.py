"""Raft §5.3 and §5.4.2: when a leader may commit an entry, and when a follower may."""

from collections.abc import Iterator
from dataclasses import replace

from raftkit.explain._messages import name_of
from raftkit.explain.cause import (
    Absence,
    Cause,
    FailureContext,
    Suspect,
    at,
    no_request,
    who,
    with_suspects,
)
from raftkit.explain.history import RunHistory
from raftkit.model.paper_rules import FOLLOWER_COMMIT
from raftkit.support.text import listed
from raftkit.trace import Applied, Event, RpcDelivered, RpcSent, ServerCreated
from raftkit.trace.calls import Call
from raftkit.trace.causality import server_of


def too_few_copies(context: FailureContext) -> Iterator[Cause]:
    """A leader committed an index before a majority had acknowledged it in its term."""
    history, step, index = context.history, context.last, context.index
    if not isinstance(step, Applied | RpcSent) or index is None:
        return
    leader = server_of(step) or 0
    term = history.terms[leader][-1].term if history.terms[leader] else 0
    answered = [
        call for call in history.calls if call.source == leader and call.answer and not call.is_vote_request
    ]
    counted = [
        call
        for call in answered
        if call.term == term and call.is_accepted and (call.last_index or 0) >= index
    ]
    having = {leader, *(call.target for call in counted)}
    if history.quorum.is_majority(having):
        return
    others = listed(f"S{server}" for server in sorted(having - {leader})) if len(having) > 1 else ""
    acknowledged = f"only {others}" if others else "no other server"
    text = (
        f"it committed index {index} in term {term}, though {acknowledged} had acknowledged it in that term. "
        f"A majority is {history.quorum.majority} servers"
    )
    suspects = _miscounted(
        context, leader, term, index, [call for call in answered if call.target not in having]
    )
    advice = "commit an index only when a majority has acknowledged that index in current_term"
    proofs = {call.target: call.answer for call in reversed(counted) if call.answer}
    yield with_suspects("too_few_copies", step, text, suspects, advice, [*proofs.values()])


def _miscounted(
    context: FailureContext, leader: int, term: int, index: int, others: list[Call]
) -> list[Suspect]:
    """What the leader may have taken for a copy, among the answers of the servers that had acknowledged none."""
    history, grown = context.history, context.failure.findings.grown_entries
    restart = history.restart(leader)
    if restart and not any(type(event) is RpcSent for event in history.of(leader, restart)):
        return [Suspect(restart, f"It had restarted at {at(restart)}, and had sent nothing since")]
    suspects: dict[bool, Suspect] = {}  # the last one of an earlier term, and the last one of this term
    latest = max(others, key=lambda call: history.line(call.answer or call.request), default=None)
    for call in others:
        answer, follower = call.answer or call.request, f"S{call.target}"
        if call.term != term and call.is_accepted and (call.last_index or 0) >= index:
            fact = f"At {at(answer)}, it got an acknowledgement of term {call.term} from {follower}"
        elif call is not latest or call.term != term or call.is_accepted is None:
            continue
        elif not call.is_accepted:
            fact = f"At {at(answer)}, it got a refusal from {follower}"
        elif grown and grown.target == call.target:
            fact = (
                f"The list that it had sent to {follower} has grown from {grown.sent} to {grown.now} entries"
            )
        elif not call.is_heartbeat or any(
            each.index == index and each.at_ns < answer.at_ns for each in history.starts
        ):
            fact = f"At {at(answer)}, it heard that {follower} has the entries only up to index {call.last_index}"
        else:
            continue
        suspects[call.term == term] = Suspect(answer, fact)
    return list(suspects.values())


def old_term(context: FailureContext) -> Iterator[Cause]:
    """A leader committed an entry of an earlier term by counting its copies."""
    step = context.last
    if (
        step is not None
        and (leader := server_of(step)) is not None
        and (shown := context.history.terms[leader])
    ):
        text = f"{who(step)}: in term {shown[-1].term}, it committed entry {context.index} of an earlier term"
        advice = "raise commit_index by counting copies only if the entry at that index is of current_term"
        yield Cause("old_term_committed", (leader,), text, advice, step)


def applied_unannounced(context: FailureContext) -> Iterator[Cause]:
    """A follower applied an entry, though no request that it had accepted lets it commit so far."""
    history, step = context.history, context.last
    if type(step) is not Applied or history.has_own_indexes:
        return
    server, index = step.server, step.index
    created = history.latest(ServerCreated, server)

    def allows(event: Event) -> bool | None:
        handling = history.handling_of(event) if type(event) is RpcDelivered else None
        if handling is None or handling.is_accepted is False or not handling.call.is_append:
            return False
        commit, last = handling.call.leader_commit, handling.call.last_index
        return None if commit is None or last is None else min(commit, last) >= index

    suspect = commit_beyond_request(history, server, index, created, step)
    if suspect is None and created and created.incarnation > 1:
        suspect = Suspect(created, f"It had restarted at {at(created)}")
    text = f"it applied index {index}, but had accepted no AppendEntries that lets it commit so far"
    advice = (
        "apply only up to the leader_commit of an accepted AppendEntries, and never beyond its last entry"
    )
    cause = with_suspects("commit_not_announced", step, text, [suspect] if suspect else [], advice, [])
    never_led = no_request(
        history, server, lambda call: call.is_append and (call.leader_commit or 0) >= index, created
    )
    is_follower = no_request(
        history,
        server,
        lambda call: not call.is_vote_request and call.term == history.terms[server][-1].term,
        created,
    )
    absences = [
        Absence(server, allows, created, step),
        never_led,
        *([is_follower] if history.terms[server] else []),
    ]
    yield replace(
        cause,
        absences=absences,
        rule=FOLLOWER_COMMIT if context.failure.kind == "AppliedOutOfOrder" else None,
    )


def commit_beyond_request(
    history: RunHistory, server: int, index: int, after: Event | None, before: Event
) -> Suspect | None:
    """Return the last request that calls an index committed, but does not show that the logs match there."""
    for event in reversed(history.of(server, after, before)):
        handling = history.handling_of(event) if type(event) is RpcDelivered else None
        if handling is None or (commit := handling.call.leader_commit or 0) < index:
            continue
        call, got = handling.call, f"At {at(event)}, it got leader_commit={commit} in"
        if not call.is_append:
            return Suspect(event, f"{got} {name_of(call)}, which does not compare the logs")
        if handling.is_accepted is False:
            return Suspect(handling.last_event, f"{got} an AppendEntries that it refused")
        if call.last_index is not None and call.last_index < index:
            return Suspect(event, f"{got} an AppendEntries that ends at index {call.last_index}")
    return None
