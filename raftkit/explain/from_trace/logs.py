"""Raft §5.3 and §5.4.1: each step of a server agrees with the log that its earlier messages have shown.

``KnownLog`` knows what these messages prove about a log, and ``find_contradiction`` holds one step against it. This
file picks the steps to look at, and says how the server may have lost an entry that it once had.
"""

from collections.abc import Iterator
from dataclasses import replace
from itertools import pairwise

from raftkit.explain.cause import Cause, FailureContext, Suspect, at, with_suspects
from raftkit.explain.from_trace._calls import reaches
from raftkit.invariants.witnesses.contradictions import DENY_AN_ENTRY, Contradiction, find_contradiction
from raftkit.model import MS
from raftkit.trace import (
    Event,
    Persisted,
    RpcReplied,
    ServerCrashed,
    SnapshotApplied,
    SnapshotTaken,
    Started,
)
from raftkit.trace.calls import Handling
from raftkit.trace.causality import past, server_of
from raftkit.trace.history import RunHistory
from raftkit.trace.known_log import KnownEntry, KnownLog, follow_log, log_before

AN_ENTRY_BYTES = 8
"""A saved state that has shrunk by less may have lost no entry, but a vote."""

START_NS = 1 * MS
"""A leader saves within start(), and the trace shows start() when it has returned: up to so much later."""


def contradicted_entry(context: FailureContext) -> Iterator[Cause]:
    """Yield the steps that contradict their server's log at the failure's index, the earliest first.

    Only the steps count that can have influenced the failure, through some chain of messages.
    """
    history, index = context.history, context.index
    if index is None:
        return
    is_in_past = past(history.events, (history.line(end) - 1 for end in context.ends))
    found = []
    for server in range(history.size):
        for event, log in follow_log(history, server):
            if not is_in_past[history.line(event) - 1]:
                continue
            each = find_contradiction(history, event, log, index)
            if each and index in each.indexes and not _lacks_only_a_proposal(history, each, log, index):
                found.append(each)
    for each in sorted(found, key=lambda each: history.line(each.step)):
        yield replace(_contradiction_cause(history, each), wrong_field=each.wrong_field)


def _lacks_only_a_proposal(history: RunHistory, found: Contradiction, log: KnownLog, index: int) -> bool:
    """Whether the entry that a server has lost at an index was never applied, so that its loss explains nothing.

    For example, a leader accepts a command, and crashes before it has saved or sent it. Raft allows that.
    """
    entry = log.entry(index)
    if found.name not in DENY_AN_ENTRY or entry is None:
        return False
    applied = history.first_applied.get(index)
    return applied is None or entry.command not in (None, applied.command)


def contradicted_step(context: FailureContext) -> Iterator[Cause]:
    """The reply at which the failure showed, or its request, contradicts the log of its server."""
    if context.last is not None and (handling := context.history.handling_of(context.last)):
        yield from contradicted_exchange(context.history, handling)


def contradicted_exchange(history: RunHistory, handling: Handling) -> Iterator[Cause]:
    """Yield how a request contradicts its sender's log, and how its reply contradicts the receiver's."""
    call = handling.call
    for server, event in ((call.source, call.request), (call.target, handling.last_event)):
        if found := find_contradiction(history, event, log_before(history, server, event)):
            yield _contradiction_cause(history, found)


# -- how a server may have lost an entry -------------------------------------------


def _is_lost_unsaved(history: RunHistory, server: int, entry: KnownEntry, step: Event) -> bool:
    """Whether a server restarted between its last sign of an entry and a step, with no save since it got the entry."""
    restart = history.restart(server, entry.last_shown_by, step)
    if restart is None:
        return False
    crash = history.latest(ServerCrashed, server, entry.last_shown_by, restart)
    last_save = history.latest(Persisted, server, before=crash)
    got_ns = entry.arrived_with.at_ns
    if type(entry.arrived_with) is Started:
        got_ns -= START_NS
    return last_save is None or last_save.at_ns < got_ns


def _ways_to_lose(history: RunHistory, server: int, entry: KnownEntry, step: Event) -> Iterator[Suspect]:
    """Yield what could have taken an entry from a log, between the server's last sign of it and a later step.

    A log gets shorter in three ways: at a restart, for a snapshot, and by an AppendEntries.
    """
    shown = entry.last_shown_by
    if restart := history.restart(server, shown, step):
        is_unsaved = _is_lost_unsaved(history, server, entry, step)
        unsaved = "persisted nothing after it received the entry, and " if is_unsaved else ""
        yield Suspect(restart, f"It {unsaved}restarted at {at(restart)}")
    handled = [each for each in history.handled_by(server, shown, step) if not each.is_outdated]
    if snapshot := _last_snapshot(history, server, shown, step, handled):
        yield snapshot
    if cut := _cut_by_request(
        history, server, entry, step, [each for each in handled if each.call.is_append]
    ):
        yield cut


def _last_snapshot(
    history: RunHistory, server: int, after: Event, before: Event, handled: list[Handling]
) -> Suspect | None:
    """Return the last snapshot that a server got from a leader between two events, or else from its own service."""
    if installs := [each for each in handled if each.call.is_snapshot]:
        last_index, reply = installs[-1].call.last_index, installs[-1].last_event
        return Suspect(reply, f"At {at(reply)}, it got a snapshot up to index {last_index}")
    if own := history.latest(SnapshotTaken, server, after, before):
        return Suspect(own, f"At {at(own)}, its service took a snapshot up to index {own.index}")
    return None


def _cut_by_request(
    history: RunHistory, server: int, entry: KnownEntry, step: Event, appends: list[Handling]
) -> Suspect | None:
    """Return the AppendEntries for which a server may have cut an entry off its log.

    The best sign is a save of a smaller state: then it is the request that was being handled at that moment. Without
    such a save, it is the last accepted request that ends before the entry. Some followers cut their log after every
    request, although a late, shorter one must not delete anything (Figure 2, AppendEntries, rule 3).
    """
    shrinking = _first_shrinking_save(history, server, entry.last_shown_by.at_ns, step)
    if shrinking is None:
        shorter = [each for each in appends if each.is_accepted and not reaches(each.call, entry.index)]
        return _cutting_request(shorter[-1]) if shorter else None
    previous, save = shrinking
    running = [
        each
        for each in appends
        if history.line(each.delivery) < history.line(save) < history.line(each.last_event)
    ]
    if running:
        return _cutting_request(running[-1])
    text = f"At {at(save)}, its saved state shrank from {previous.state_bytes} to {save.state_bytes} bytes"
    return Suspect(save, text)


def _first_shrinking_save(
    history: RunHistory, server: int, after_ns: int, before: Event
) -> tuple[Persisted, Persisted] | None:
    """Return the first two saves in a row of which the second is smaller, though no snapshot or crash explains it."""
    saves = [each for each in history.of(server, before=before) if type(each) is Persisted]
    for previous, save in pairwise(saves):
        is_smaller = save.state_bytes <= previous.state_bytes - AN_ENTRY_BYTES
        if not is_smaller or save.at_ns <= after_ns:
            continue
        has_new_snapshot = save.snapshot_bytes not in (None, previous.snapshot_bytes)
        between = history.of(server, previous, save)
        has_other_reason = any(isinstance(each, SnapshotTaken | ServerCrashed) for each in between)
        # The tester of 2021 makes snapshots of one size.
        arrived = filter(None, map(history.delivered_call, between))
        has_new_snapshot = has_new_snapshot or any(call.is_snapshot for call in arrived)
        if not (has_new_snapshot or has_other_reason):
            return previous, save
    return None


# -- wording -----------------------------------------------------------------------


def _cutting_request(handling: Handling) -> Suspect:
    """Name an AppendEntries as the one for which a server may have cut its log."""
    if handling.is_accepted:
        how = f"accepted an AppendEntries that ends at index {handling.call.last_index}"
    else:
        how = "refused an AppendEntries, and saved a smaller state"
    return Suspect(handling.last_event, f"At {at(handling.last_event)}, it {how}")


def _contradiction_cause(history: RunHistory, found: Contradiction) -> Cause:
    """Say what a step contradicts, and what happened to the log since the server had shown that entry.

    If anything may have removed the entry, the step itself may be right. Then the advice about the step is left out.
    """
    entry, step = found.entry, found.step
    if entry is None:
        return with_suspects(found.name, step, found.text, (), found.advice, ())
    server = server_of(step) or 0
    suspects = list(_ways_to_lose(history, server, entry, step))
    advice = "" if suspects else found.advice
    text = f"{found.text}. But S{server} {_had_entry_text(entry)}"
    return with_suspects(found.name, step, text, suspects, advice, [entry.last_shown_by])


def _had_entry_text(entry: KnownEntry) -> str:
    """``had acknowledged index 3 of term 1 at t=1.250s``."""
    shown = entry.last_shown_by
    verbs: dict[type, str] = {
        RpcReplied: "had acknowledged",
        SnapshotApplied: "had installed a snapshot up to",
    }
    return f"{verbs.get(type(shown), 'had')} index {entry.index} of term {entry.term} at {at(shown)}"
