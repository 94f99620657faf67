"""Figure 2: a server saves its term, its vote and its log before it answers, and restores them with its snapshot."""

from collections.abc import Iterator
from dataclasses import replace

from raftkit.explain.cause import Cause, FailureContext, Suspect, at, no_event, who, with_suspects
from raftkit.explain.from_trace._calls import reaches
from raftkit.explain.wording import name_of
from raftkit.trace import Applied, Event, Persisted, Restored, SaveFailed, SnapshotApplied, SnapshotTaken
from raftkit.trace.calls import Handling
from raftkit.trace.history import RunHistory
from raftkit.trace.servers import TermEvidence

_ACKNOWLEDGE = "acknowledge an entry only after appending and persisting it"


def answered_before_saving(context: FailureContext) -> Iterator[Cause]:
    """The failure's server granted a vote or acknowledged an entry, and had saved nothing since that arrived.

    Each candidate answer is proposed with the claim that there was no save. The check of that claim picks one.
    """
    history, failure = context.history, context.failure
    if not failure.servers:
        return
    server = failure.servers[0]
    accepted = [each for each in history.handled_by(server) if each.is_accepted]
    if context.index is not None:
        yield from _unsaved_entry(history, server, accepted, context.index)
        return
    for handling in accepted:
        if handling.call.is_ballot and failure.term in (None, handling.call.term):
            yield _answered_before_saving_cause(history, handling, handling.delivery, "its vote")


def _unsaved_entry(history: RunHistory, server: int, accepted: list[Handling], index: int) -> Iterator[Cause]:
    """Propose the first reply that acknowledged an index after its entry had arrived.

    That need not be the reply to the request that brought the entry. While one handler still waits to save entry 5,
    another may accept a heartbeat with prev_log_index 5, which tells the leader just as much.
    """
    arrival = _arrival_of_entry(history, server, index)
    if arrival is None:
        return
    for handling in accepted:
        is_acknowledgement = handling.call.is_append and reaches(handling.call, index)
        if is_acknowledgement and history.is_before(arrival, handling.last_event):
            yield _answered_before_saving_cause(history, handling, arrival, f"index {index}")
            return


def _arrival_of_entry(history: RunHistory, server: int, index: int) -> Event | None:
    """Return the first delivery of the entry that a server has last taken for an index.

    Leaders of several terms may have sent different entries for that index. A request whose entry the trace has left
    out may have brought any of them.
    """
    carrying = [call for call in history.appends if call.target == server and call.carries(index)]
    taken = [each for call in carrying for each in call.handlings if each.is_accepted is not False]
    taken.sort(key=lambda each: history.line(each.delivery))
    terms = [_term_of_entry(each, index) for each in taken]
    last_term = next((term for term in reversed(terms) if term is not None), None)
    fitting = (each for each, term in zip(taken, terms, strict=True) if term in (None, last_term))
    first = next(fitting, None)
    return first.delivery if first else None


def _term_of_entry(handling: Handling, index: int) -> int | None:
    """Return the term of the entry that a request has for an index; None if the trace does not show it."""
    entry = handling.call.entries().get(index)
    return entry.term if entry else None


def term_not_saved(context: FailureContext) -> Iterator[Cause]:
    """Point to the last event in which the failure's server acted in the term that it has not saved.

    The check has found the loss: a clone of the server, started from its saved state, was in a lower term.
    """
    history = context.history
    for server in context.failure.servers[:1]:
        in_term = [each for each in history.terms[server] if each.term == context.term]
        if in_term:
            last_save = history.latest(Persisted, server, before=in_term[-1].by)
            yield _term_not_saved_cause(in_term[-1], last_save)


def wrong_index_after_restart(context: FailureContext) -> Iterator[Cause]:
    """The first entry that a restarted server applied is not the one after its saved snapshot (Raft §7)."""
    history, step, late = context.history, context.last, context.failure.any_evidence.late_index
    if type(step) is not Applied or (restart := history.restart(step.server)) is None:
        return
    if history.has_files:
        return  # the trace does not show which snapshot a file holds
    if late is not None and late.delay_ns is not None:
        return  # the missing index came a moment later, so only the order is wrong
    restored = _restored_for(history, step)
    restored_index = restored.index if restored else 0
    has_gap = step.index > restored_index
    suspects = list(_lost_snapshot(history, step.server, restart, restored_index)) if has_gap else []
    yield _wrong_index_cause(step, restart, restored, suspects)


def _restored_for(history: RunHistory, step: Applied) -> Restored | None:
    """Return the saved snapshot that the service which got this entry had started from, if any."""
    life = step.server, step.incarnation
    return next((each for each in history.all(Restored) if (each.server, each.incarnation) == life), None)


def _lost_snapshot(
    history: RunHistory, server: int, restart: Event, restored_index: int
) -> Iterator[Suspect]:
    """Yield the newest snapshot that a server had before a restart, if it has restarted with an older one or none.

    A save shows only the size of its snapshot. So the size tells whether the server ever saved this one.
    """
    before = history.of(server, before=restart)
    snapshots = [each for each in before if isinstance(each, SnapshotTaken | SnapshotApplied)]
    lost = [each for each in snapshots if each.index > restored_index]
    if not lost:
        return
    newest = max(lost, key=lambda each: each.index)
    if newest.bytes is None:
        return
    saved_sizes = [each.snapshot_bytes for each in before if type(each) is Persisted]
    text = f"At {at(newest)}, it had a snapshot up to index {newest.index}"
    if newest.bytes in saved_sizes:
        yield Suspect(newest, f"{text}, and it saved one of that size")
        return
    yield Suspect(newest, f"{text}, which it never saved")
    if failed := history.latest(SaveFailed, server, lost[0], restart):
        yield Suspect(failed, f"At {at(failed)}, a save failed with an OSError")


# -- wording -----------------------------------------------------------------------


def _answered_before_saving_cause(
    history: RunHistory, handling: Handling, arrival: Event, what: str
) -> Cause:
    """Say that a server replied, and claim that it had saved nothing since ``what`` arrived."""
    call, reply = handling.call, handling.last_event
    text = f"{who(reply)}: it answered {name_of(call)} from S{call.source} before it had persisted {what}"
    advice = "persist a vote before you grant it" if call.is_vote_request else _ACKNOWLEDGE
    proofs = [arrival]
    if failed := history.latest(SaveFailed, call.target, arrival, reply):
        text += f". Its save had failed with an OSError at {at(failed)}"
        advice = "after a save has failed, grant and acknowledge nothing until a save succeeds"
        proofs.append(failed)
    no_save = no_event(Persisted, call.target, arrival, reply)
    return Cause("answered_before_saving", (call.target, call.source), text, advice, reply, proofs, [no_save])


def _term_not_saved_cause(shown: TermEvidence, last_save: Persisted | None) -> Cause:
    """Say that a server acted in a term that a restart loses, and when it had last saved."""
    saved = (
        f"Before that, it had last persisted at {at(last_save)}"
        if last_save
        else "It had never persisted anything"
    )
    text = f"{who(shown.by)}: it acted in term {shown.term}, but a restart loses this term. {saved}"
    proofs = [last_save] if last_save else []
    return Cause("term_not_saved", (shown.server,), text, step=shown.by, proofs=proofs)


def _wrong_index_cause(
    step: Applied, restart: Event, restored: Restored | None, suspects: list[Suspect]
) -> Cause:
    """Say which index a server applied first after a restart, and claim that its service had got nothing before."""
    had = f"with a snapshot up to index {restored.index}" if restored else "without a snapshot"
    text = f"index {step.index} was the first index that it applied after its restart at {at(restart)}, {had}"
    rule = "after a restart, apply from the index after the saved snapshot, or from index 1 if there is none"
    advice = "" if suspects else rule  # with the snapshot that was lost, this step may have been right
    cause = with_suspects("wrong_index_after_restart", step, text, suspects, advice, [restart])
    is_first = [no_event(kind, step.server, restart, step) for kind in (Applied, SnapshotApplied)]
    return replace(cause, absences=is_first)
