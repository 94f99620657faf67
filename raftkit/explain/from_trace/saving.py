"""Figure 2: a server saves its term, its vote and its log before it answers, and restores them with its snapshot."""

from collections.abc import Iterator
from dataclasses import replace

from raftkit.explain._messages import name_of
from raftkit.explain.cause import (
    Cause,
    FailureContext,
    Suspect,
    at,
    no_event,
    who,
    with_suspects,
)
from raftkit.explain.history import RunHistory
from raftkit.trace import Applied, Event, Persisted, Restored, SaveFailed, SnapshotApplied, SnapshotTaken
from raftkit.trace.calls import Handling
from raftkit.trace.messages import number


def unsaved_answer(context: FailureContext) -> Iterator[Cause]:
    """A server granted a vote or acknowledged an entry, and had saved nothing since the request arrived."""
    history, index, failure = context.history, context.index, context.failure
    for server in failure.servers[:1]:
        accepted = [each for each in history.handled_by(server) if each.is_accepted]
        if index is None:
            for each in accepted:
                if each.call.is_ballot and failure.term in (None, each.call.term):
                    yield _unsaved(history, each, each.delivery, "its vote")
            continue
        for each in reversed(accepted):  # the last entry at the index counts
            if each.call.is_append and (each.call.last_index or 0) >= index:
                yield from _unsaved_entry(history, accepted, each, index)
                break


def _unsaved_entry(
    history: RunHistory, accepted: list[Handling], last: Handling, index: int
) -> Iterator[Cause]:
    server = last.call.target
    brought = [
        (handling, number(call.raw_entries().get(index), "term"))
        for call in history.calls
        if call.target == server and call.is_append and call.carries(index)
        for handling in call.handlings
        if handling.is_accepted is not False
    ]
    brought.sort(key=lambda each: history.line(each[0].delivery))
    if not brought:
        return
    term = next((term for _, term in reversed(brought) if term is not None), None)
    for first, _ in (each for each in brought if each[1] in (None, term)):
        later = (each for each in accepted if history.line(each.last_event) > history.line(first.delivery))
        if answer := next(
            (each for each in later if each.call.is_append and (each.call.last_index or 0) >= index), None
        ):
            yield _unsaved(history, answer, first.delivery, f"index {index}")
            return


def _unsaved(history: RunHistory, handling: Handling, arrival: Event, what: str) -> Cause:
    call, reply = handling.call, handling.last_event
    text = f"{who(reply)}: it answered {name_of(call)} from S{call.source} before it had saved {what}"
    advice = f"save {'voted_for' if call.is_vote_request else 'the log'} after it has changed, and before the reply"
    if failed := history.latest(SaveFailed, call.target, arrival, reply):
        text += f". Its save had failed with an OSError at {at(failed)}"
        advice = "after a save has failed, grant and acknowledge nothing until a save succeeds"
    proofs = [arrival, *([failed] if failed else [])]
    absence = no_event(Persisted, call.target, arrival, reply)
    return Cause("answer_before_save", (call.target, call.source), text, advice, reply, proofs, [absence])


def unsaved_term(context: FailureContext) -> Iterator[Cause]:
    """A server acted in a term that a copy of it, started from its saved state, does not have."""
    history = context.history
    for server in context.failure.servers[:1]:
        for shown in [each for each in history.terms[server] if each.term == context.term][-1:]:
            save = history.latest(Persisted, server, before=shown.by)
            saved = f"Its last save before that was at {at(save)}" if save else "It had never saved anything"
            text = f"{who(shown.by)}: it acted in term {shown.term}, but a restart loses this term. {saved}"
            yield Cause("term_not_saved", (server,), text, step=shown.by, proofs=[save] if save else [])


def wrong_first_index(context: FailureContext) -> Iterator[Cause]:
    """After a restart, a server did not go on from its saved snapshot."""
    history, step = context.history, context.last
    if type(step) is not Applied or history.has_files or (restart := history.restart(step.server)) is None:
        return
    server, late = step.server, context.failure.findings.late_index
    if late is not None and late.delay_ns is not None:
        return
    restored = next(
        (
            each
            for each in history.all(Restored)
            if (each.server, each.incarnation) == (server, step.incarnation)
        ),
        None,
    )
    kept = restored.index if restored else 0
    had = f"with a snapshot up to index {kept}" if restored else "without a snapshot"
    text = f"it applied index {step.index} first after its restart at {at(restart)}, {had}"
    suspects = list(_lost_snapshot(history, server, restart, kept)) if step.index > kept else []
    advice = (
        "after a restart, apply from the index after the saved snapshot, or from index 1 if there is none"
    )
    if any(type(each.event) is SaveFailed for each in suspects):
        advice = ""
    elif suspects:
        advice = "save the latest snapshot together with the shortened log, and keep it in every later save"
    cause = with_suspects("wrong_index_after_restart", step, text, suspects, advice, [restart])
    yield replace(
        cause, absences=[no_event(kind, server, restart, step) for kind in (Applied, SnapshotApplied)]
    )


def _lost_snapshot(history: RunHistory, server: int, restart: Event, kept: int) -> Iterator[Suspect]:
    """Yield the newest snapshot that a server had before a restart, if it has lost that."""
    before = history.of(server, before=restart)
    snapshots = [
        event for event in before if isinstance(event, SnapshotTaken | SnapshotApplied) and event.index > kept
    ]
    if not snapshots:
        return
    newest = max(snapshots, key=lambda event: event.index)
    sizes = [event.snapshot_bytes for event in before if type(event) is Persisted]
    text = f"At {at(newest)}, it had a snapshot up to index {newest.index}"
    if newest.bytes in sizes:
        yield Suspect(newest, f"{text}, and it saved one of that size")
        return
    yield Suspect(newest, f"{text}, which it never saved")
    if failed := history.latest(SaveFailed, server, snapshots[0], restart):
        yield Suspect(failed, f"At {at(failed)}, a save failed with an OSError")
