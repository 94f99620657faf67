"""Raft §5.3 and §5.4.2: when a leader may commit an entry, and when a follower may."""

from collections.abc import Iterator
from dataclasses import replace
from typing import NamedTuple

from raftkit.explain.cause import (
    Absence,
    Cause,
    FailureContext,
    Suspect,
    at,
    listed_servers,
    no_request,
    who,
    with_suspects,
)
from raftkit.explain.from_trace._calls import acknowledges, announces_commit, first_answers
from raftkit.explain.wording import name_of
from raftkit.model.paper_rules import FOLLOWER_COMMIT
from raftkit.trace import Applied, Event, RpcDelivered, RpcSent, ServerCreated
from raftkit.trace.calls import Call
from raftkit.trace.causality import server_of
from raftkit.trace.history import RunHistory


class _Commit(NamedTuple):
    """A leader has shown at ``step`` that it takes an index for committed: it applied it, or told a follower."""

    step: Event
    leader: int
    term: int
    log_index: int


# -- the leader --------------------------------------------------------------------


def committed_without_majority(context: FailureContext) -> Iterator[Cause]:
    """A leader committed the failure's index before a majority had acknowledged that index in the leader's term."""
    history, step, index = context.history, context.last, context.index
    if not isinstance(step, Applied | RpcSent) or index is None:
        return
    leader = server_of(step) or 0
    commit = _Commit(step, leader, history.last_term(leader) or 0, index)
    answered = [call for call in history.sent_by(leader) if call.answer and not call.is_vote_request]
    acknowledgements = first_answers(
        call for call in answered if call.term == commit.term and acknowledges(call, index)
    )
    holders = {leader, *acknowledgements}
    if not history.quorum.is_majority(holders):
        to_others = [call for call in answered if call.target not in holders]
        suspects = _miscounted_copies(context, commit, to_others)
        yield _committed_without_majority_cause(history, commit, acknowledgements, suspects)


def _miscounted_copies(context: FailureContext, commit: _Commit, to_others: list[Call]) -> list[Suspect]:
    """Return what a leader may have taken for a further copy of an entry.

    ``to_others`` has its answered calls to the servers that had not acknowledged the entry in its term.
    """
    history = context.history
    restart = history.restart(commit.leader)
    if restart and not history.sent_by(commit.leader, after=restart):
        # It has counted no answer at all, so its commit index must come from its saved state.
        return [Suspect(restart, f"It had restarted at {at(restart)}, and had sent nothing since")]
    suspects = []
    # It may have kept match_index from an earlier term, or have believed a late reply of that term.
    old = [call for call in to_others if call.term != commit.term and acknowledges(call, commit.log_index)]
    if old and (answer := old[-1].answer):
        text = f"At {at(answer)}, it got an acknowledgement of term {old[-1].term} from S{old[-1].target}"
        suspects.append(Suspect(answer, text))
    # A leader commits when an answer arrives, so the very last answer is the one that it may have misread.
    latest = max(to_others, key=lambda call: history.line(call.answer or call.request), default=None)
    if latest and (misread := _misread_answer(context, commit, latest)):
        suspects.append(misread)
    return suspects


def _misread_answer(context: FailureContext, commit: _Commit, call: Call) -> Suspect | None:
    """Return how a leader may have mistaken an answer of its term for an acknowledgement of the committed index."""
    answer, follower, grown = call.answer, f"S{call.target}", context.failure.any_evidence.grown_entries
    if answer is None or call.term != commit.term or call.is_accepted is None:
        return None
    if not call.is_accepted:
        return Suspect(answer, f"At {at(answer)}, it got a refusal from {follower}")
    if grown and grown.target == call.target:
        # The request held the log itself, and no copy. Its length, when the reply came, was not what had been sent.
        text = f"The list that it had sent to {follower} has grown from {grown.sent} to {grown.now} entries"
        return Suspect(answer, text)
    # It may set match_index to the end of its own log. For a heartbeat, that matters only if the entry was there.
    starts = context.history.starts
    had_entry = any(each.index == commit.log_index and each.at_ns < answer.at_ns for each in starts)
    if call.is_heartbeat and not had_entry:
        return None
    text = f"At {at(answer)}, it heard that {follower} has entries only up to index {call.last_index}"
    return Suspect(answer, text)


def committed_old_term(context: FailureContext) -> Iterator[Cause]:
    """Point to the leader that committed an entry of an earlier term by counting copies (Raft §5.4.2, Figure 8).

    The check has decided that already. This only adds the leader's term, and the advice.
    """
    step = context.last
    if step is None or (leader := server_of(step)) is None:
        return
    if (term := context.history.last_term(leader)) is not None:
        text = f"{who(step)}: in term {term}, it committed entry {context.index} of an earlier term"
        advice = "commit by counting replicas only if the entry is from current_term"
        yield Cause("committed_old_term", (leader,), text, advice, step)


# -- the follower ------------------------------------------------------------------


def follower_committed(context: FailureContext) -> Iterator[Cause]:
    """A follower applied an entry, though no request that it accepted since its start lets it commit so far."""
    history, step = context.history, context.last
    if type(step) is not Applied:
        return
    if history.has_own_indexes:
        return  # the applied index cannot be compared with leader_commit
    server, index = step.server, step.index
    created = history.latest(ServerCreated, server)
    suspect = commit_beyond_request(history, server, index, created, step)
    if suspect is None and created and created.incarnation > 1:
        suspect = Suspect(created, f"It had restarted at {at(created)}")
    never_allowed = Absence(server, lambda event: _allows_commit(history, event, index), created, step)
    cause = _follower_committed_cause(step, suspect)
    yield replace(
        cause,
        absences=[never_allowed, *_is_no_leader(history, server, index, created)],
        # That check is about the order of applying, so its own rule would not fit this cause.
        rule=FOLLOWER_COMMIT if context.failure.kind == "AppliedOutOfOrder" else None,
    )


def _allows_commit(history: RunHistory, event: Event, index: int) -> bool | None:
    """Whether an event delivers a request that lets a follower commit an index; None if that cannot be read.

    Figure 2, AppendEntries, rule 5: commit_index = min(leader_commit, index of the last new entry).
    """
    handling = history.handling_of(event) if type(event) is RpcDelivered else None
    if handling is None or handling.is_accepted is False or not handling.call.is_append:
        return False
    leader_commit, last_index = handling.call.leader_commit, handling.call.last_index
    if leader_commit is None or last_index is None:
        return None
    return min(leader_commit, last_index) >= index


def _is_no_leader(history: RunHistory, server: int, index: int, since: Event | None) -> list[Absence]:
    """Claim that a server has not committed an index as a leader, which needs nobody's leader_commit.

    So it has never announced that index, and has sent nothing in its last term but requests for votes.
    """
    absences = [
        no_request(history, server, lambda call: call.is_append and announces_commit(call, index), since)
    ]
    if (term := history.last_term(server)) is not None:
        absences.append(
            no_request(history, server, lambda call: not call.is_vote_request and call.term == term, since)
        )
    return absences


def commit_beyond_request(
    history: RunHistory, server: int, index: int, after: Event | None, before: Event
) -> Suspect | None:
    """Return the last request that calls an index committed, but does not show that the logs match there.

    A follower that believes such a request may commit an entry of its own that the leader does not have.
    """
    for event in reversed(history.of(server, after, before)):
        handling = history.handling_of(event) if type(event) is RpcDelivered else None
        if handling is None or not announces_commit(handling.call, index):
            continue
        call = handling.call
        got = f"At {at(event)}, it got leader_commit={call.leader_commit or 0} in"
        if not call.is_append:
            return Suspect(event, f"{got} {name_of(call)}, which does not compare the logs")
        if handling.is_accepted is False:
            return Suspect(handling.last_event, f"{got} an AppendEntries that it refused")
        if call.last_index is not None and call.last_index < index:
            return Suspect(event, f"{got} an AppendEntries that ends at index {call.last_index}")
    return None


# -- wording -----------------------------------------------------------------------


def _committed_without_majority_cause(
    history: RunHistory, commit: _Commit, acknowledgements: dict[int, Event], suspects: list[Suspect]
) -> Cause:
    """Say that a leader committed an index, and which few followers had acknowledged it."""
    followers = acknowledgements.keys() - {commit.leader}
    acknowledged = f"only {listed_servers(followers)}" if followers else "no other server"
    did = "applied" if type(commit.step) is Applied else "committed"  # its commit index may still be lower
    text = (
        f"it {did} index {commit.log_index} in term {commit.term}, though {acknowledged} had acknowledged it "
        f"in that term. A majority is {history.quorum.majority} servers"
    )
    advice = "commit an index only when a majority has acknowledged that index in current_term"
    proofs = list(acknowledgements.values())
    return with_suspects("committed_without_majority", commit.step, text, suspects, advice, proofs)


def _follower_committed_cause(step: Applied, suspect: Suspect | None) -> Cause:
    """Say that a follower applied an index that no leader had let it commit."""
    text = f"it applied index {step.index}, but no AppendEntries that it had accepted allows it to commit that index"
    advice = (
        "apply only up to the leader_commit of an accepted AppendEntries, and never beyond that "
        "request's last entry"
    )
    return with_suspects("follower_committed", step, text, [suspect] if suspect else [], advice, [])
