"""Why a server voted for a candidate whose log is behind its own."""

from collections.abc import Sequence
from itertools import pairwise

from raftkit.model import seconds
from raftkit.report.explain._cause import UNKNOWN, Cause, Proof
from raftkit.report.explain._messages import granted, is_vote, term_of
from raftkit.report.explain.causes._append_calls import delivered_to
from raftkit.report.explain.causes._voters_log import KEEP_ENTRIES, cause_in_voters_log, events_before
from raftkit.trace import Event, Persisted, RpcReplied, RpcSent, ServerCrashed, ServerCreated
from raftkit.trace.causality import server_of
from raftkit.trace.messages import number

COMPARE = "compare the terms of both last entries; if they are equal, compare their indexes"
OR_LOG_CHANGED = (
    "If your code does that, check that AppendEntries deletes the entries from a conflict on, and no others"
)
"""A voter that has lost its last entry, or has kept old ones behind it, votes in the same way."""
ONE_SAVE = (
    "save the term and the candidate of a vote in one call, and compare the logs even if the candidate "
    "already has your vote"
)
READ_BACK = (
    "check that the log is saved before the reply, and read back after a restart; then check the comparison"
)


def cause_of_outdated_vote(events: Sequence[Event], vote: RpcReplied, index: int, term: int) -> Cause:
    """Return what the voter did wrong; ``index`` and ``term`` are those of its entry that the candidate lacks."""
    before = events_before(events, vote)
    request = next(event for event in before if type(event) is RpcSent and event.call == vote.call)
    last_index, last_term = number(request.args, "last_log_index"), number(request.args, "last_log_term")
    voter = vote.target
    text = (
        f"S{voter} at t={seconds(vote.at_ns)}: in term {term_of(request.args)}, it voted for S{vote.source}, whose "
        f"last entry was index {last_index} of term {last_term}"
    )
    shown_ns = max(
        (
            call.replied_ns or 0
            for call in delivered_to(before, voter)
            if call.accepted and call.last >= index
        ),
        default=vote.at_ns,
    )
    since = [
        event
        for event in before
        if isinstance(event, Persisted | ServerCrashed | ServerCreated | RpcReplied | RpcSent)
        and event.at_ns > shown_ns
        and server_of(event) == voter
    ]
    restart = next((event for event in since if type(event) is ServerCreated), None)
    known = cause_in_voters_log(events, vote, index, last_index or 0)
    if restart is None:
        own = f"S{voter} itself had index {index} of term {term}, which is more up-to-date"
        return known or Cause(f"{text}. {own}", f"{COMPARE}. {OR_LOG_CHANGED}")
    if known and known.advice != KEEP_ENTRIES:  # a log that is lost at a restart looks like a deletion
        return known
    return _interrupted_vote(before, since, vote, text) or Cause(
        f"{text}. S{voter} had acknowledged index {index} of term {term} before its restart at "
        f"t={seconds(restart.at_ns)}",
        READ_BACK,
    )


def _interrupted_vote(before: Sequence[Event], since: Sequence[Event], vote: RpcReplied, text: str) -> Cause:
    """The voter crashed directly after a save, and its last vote before that was for the same candidate."""
    voter = vote.target
    crashes = [
        crash
        for save, crash in pairwise(since)
        if type(save) is Persisted and type(crash) is ServerCrashed and crash.at_ns == save.at_ns
    ]
    votes = [
        event
        for event in before
        if type(event) is RpcReplied and event.target == voter and is_vote(event.method) and granted(event)
    ]
    if not crashes or not votes or votes[-1].source != vote.source:
        return UNKNOWN
    return Cause(
        f"{text}. S{voter} had voted for S{vote.source} in an earlier term, and had crashed directly after a save at "
        f"t={seconds(crashes[-1].at_ns)}: did it save the new term with the old candidate?",
        ONE_SAVE,
        proofs=(
            Proof(votes[-1], f"S{voter} → S{vote.source}  granted its vote in an earlier term"),
            Proof(crashes[-1], f"S{voter} crashed directly after a save"),
            Proof(
                vote, f"S{voter} → S{vote.source}  granted its vote, though its own log is more up-to-date"
            ),
        ),
    )
