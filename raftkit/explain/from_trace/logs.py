"""Raft §5.3 and §5.4.1: each step of a server agrees with the log that its earlier messages have shown."""

from collections.abc import Iterator
from dataclasses import dataclass
from itertools import pairwise

from raftkit.explain._messages import log_text
from raftkit.explain.cause import Cause, FailureContext, Suspect, at, with_suspects
from raftkit.explain.history import RunHistory
from raftkit.model import MS
from raftkit.support.text import short_repr
from raftkit.trace import (
    Applied,
    Event,
    Persisted,
    RpcReplied,
    RpcSent,
    ServerCrashed,
    SnapshotApplied,
    SnapshotTaken,
    Started,
)
from raftkit.trace.calls import Call, Handling
from raftkit.trace.causality import past, server_of
from raftkit.trace.messages import field, number
from raftkit.trace.servers import KnownEntry, KnownLog, follow_log, log_before

AN_ENTRY_BYTES = 8
"""A saved state that has shrunk by less may have lost no entry, but a vote."""

START_NS = 1 * MS
"""A leader saves within start(), and the trace shows start() when it has returned."""


@dataclass(frozen=True, slots=True)
class Contradiction:
    """A step that does not fit a server's log.

    Attributes:
        text: What the server did.
        entry: The entry that the step denies; None if the step assumes one that the log lacks.
        indexes: The entries that it may be wrong about.
        advice: What to do if the log was as the server had shown it, so that the step itself is wrong.
    """

    name: str
    step: Event
    text: str
    entry: KnownEntry | None
    indexes: range
    advice: str = ""

    def cause(self, history: RunHistory) -> Cause:
        """Return it with what happened to the log since the server had shown the entry."""
        entry = self.entry
        if entry is None:
            return with_suspects(self.name, self.step, self.text, (), self.advice, ())
        verb: dict[type, str] = {
            RpcReplied: "had acknowledged",
            SnapshotApplied: "had installed a snapshot up to",
        }
        shown = entry.last_shown_by
        had = f"{verb.get(type(shown), 'had')} index {entry.index} of term {entry.term} at {at(shown)}"
        server = server_of(self.step) or 0
        text, suspects = f"{self.text}. But S{server} {had}", [*_changes(history, server, entry, self.step)]
        advice = "" if suspects else self.advice
        if _is_unsaved(history, server, entry, self.step):
            advice = "save the log whenever it changes, before the next message"
        return with_suspects(self.name, self.step, text, suspects, advice, [entry.last_shown_by])


def contradicted_entry(context: FailureContext) -> Iterator[Cause]:
    """The first step in the failure's past that contradicts its server's log at the failure's index."""
    history, index = context.history, context.index
    if index is None:
        return
    marks = past(history.events, (history.line(end) - 1 for end in context.ends))
    found = [
        each
        for server in range(history.size)
        for event, log in follow_log(history, server)
        if marks[history.line(event) - 1] and (each := contradiction(history, event, log, index))
        if index in each.indexes and not _is_about_a_lost_proposal(context, each, log, index)
    ]
    for each in sorted(found, key=lambda each: history.line(each.step)):
        yield each.cause(history)


def _is_about_a_lost_proposal(
    context: FailureContext, found: Contradiction, log: KnownLog, index: int
) -> bool:
    """Whether a server has only lost an entry that was never applied. A leader may do so in a crash."""
    entry = log.entry(index)
    if found.name not in ("entry_lost", "refused_own_entry", "vote_for_outdated_log") or entry is None:
        return False
    applied = next((event for event in context.history.all(Applied) if event.index == index), None)
    return applied is None or entry.command not in (None, applied.command)


def contradicted_step(context: FailureContext) -> Iterator[Cause]:
    """The reply at which the failure showed, or its request, contradicts the log of its server."""
    if context.last is not None and (handling := context.history.handling_of(context.last)):
        yield from contradicted_exchange(context.history, handling)


def contradicted_exchange(history: RunHistory, handling: Handling) -> Iterator[Cause]:
    """Yield how a request contradicts its sender's log, and how its reply contradicts the receiver's."""
    call = handling.call
    for server, event in ((call.source, call.request), (call.target, handling.last_event)):
        if found := contradiction(history, event, log_before(history, server, event)):
            yield found.cause(history)


def contradiction(history: RunHistory, event: Event, log: KnownLog, index: int = 0) -> Contradiction | None:
    """Return how an event contradicts the log before it. Of several entries that it denies, ``index`` is preferred."""
    if not isinstance(event, RpcSent | RpcReplied | Started | Applied) or not log.is_settled(event):
        return None
    call, handling = history.call_of(event), history.handling_of(event)
    if handling is not None:
        return _in_vote(handling, log, index) if handling.call.is_vote_request else _in_reply(handling, log)
    if call is not None:
        return _in_ballot(call, log, index) if call.is_vote_request else _in_request(history, call, log)
    if isinstance(event, RpcSent | RpcReplied) or history.has_own_indexes:
        return None
    entry = log.entry(event.index)
    if type(event) is Started and event.accepted and entry and entry.term != event.term:
        text = f"it accepted {short_repr(event.command)} at index {event.index} in term {event.term}"
        return Contradiction("entry_lost", event, text, entry, _from(event.index))
    if type(event) is Applied and entry and entry.command not in (None, event.command):
        text = f"it applied {short_repr(event.command)} at index {event.index}, and not {short_repr(entry.command)}"
        return Contradiction("other_entry_applied", event, text, entry, range(event.index, event.index + 1))
    return None


def _in_ballot(call: Call, log: KnownLog, wanted: int) -> Contradiction | None:
    if call.candidate_log_end is None or not call.is_ballot:
        return None
    (term, index), text = (
        call.candidate_log_end,
        f"it asked for votes with {log_text(call.candidate_log_end)}",
    )
    if (entry := log.entry(index)) and entry.term != term:
        advice = _if_held(entry, "send the term of the log's last entry as last_log_term")
        return Contradiction("wrong_last_entry", call.request, text, entry, _from(0), advice)
    if log.highest and log.highest.index > index:
        lost = (log.entry(wanted) if wanted > index else None) or log.highest
        return Contradiction("entry_lost", call.request, text, lost, _from(index + 1))
    if log.max_length is not None and index > log.max_length:
        text += (
            f", but by the entries that it had accepted, its log ends at index {log.max_length} or earlier"
        )
        return Contradiction("entries_kept", call.request, text, None, _from(0))
    return None


def _in_request(history: RunHistory, call: Call, log: KnownLog) -> Contradiction | None:
    sent = f"it sent S{call.target}"
    if call.is_snapshot:
        claims = [
            (
                call.last_index,
                call.snapshot_term,
                "a snapshot with last_included_term",
                "send the term of the entry at last_included_index as last_included_term",
            )
        ]
    else:
        advice = "send the term of the entry at prev_log_index as prev_log_term, and 0 for index 0"
        claims = [(call.prev_index, call.prev_term, "prev_log_term", advice)]
        advice = "send the entries from prev_log_index + 1 on, each with the term that it has in the log"
        claims += [
            (index, number(entry, "term"), "an entry of term", advice)
            for index, entry in call.raw_entries().items()
        ]
    for index, term, what, advice in claims:
        if index is None or term is None:
            continue
        text, entry = f"{sent} {what} {term} for index {index}", log.entry(index)
        if index == 0 and term > 0 and not history.has_own_indexes:
            text += ", where no entry is"
            return Contradiction("wrong_request", call.request, text, None, _from(0), advice)
        if entry and entry.term != term:
            return Contradiction(
                "wrong_request", call.request, text, entry, _from(index), _if_held(entry, advice)
            )
    for index, carried in call.raw_entries().items():
        command, entry = field(carried, "command"), log.entry(index)
        if (
            entry
            and type(entry.last_shown_by) is not Started
            and None not in (command, entry.command)
            and command != entry.command
        ):
            text = f"{sent} {short_repr(command)} for index {index}, and not {short_repr(entry.command)}"
            return Contradiction("wrong_request", call.request, text, entry, _from(index))
    return None


def _in_vote(handling: Handling, log: KnownLog, wanted: int) -> Contradiction | None:
    call, theirs = handling.call, handling.call.candidate_log_end
    if not (handling.is_accepted and call.is_ballot and theirs):
        return None
    for entry in (log.entry(wanted), log.highest):
        if entry and (entry.term, entry.index) > theirs:
            text = f"in term {call.term}, it voted for S{call.source}, which has {log_text(theirs)}"
            indexes = range(entry.index + 1)
            advice = (
                "refuse a candidate whose last entry has a lower term, or the same term and a lower index"
            )
            return Contradiction("vote_for_outdated_log", handling.last_event, text, entry, indexes, advice)
    return None


def _in_reply(handling: Handling, log: KnownLog) -> Contradiction | None:
    call, reply = handling.call, handling.last_event
    prev, term = call.prev_index, call.prev_term
    if (
        prev is None
        or term is None
        or handling.is_accepted is None
        or handling.is_outdated
        or prev < log.snapshot_index
    ):
        return None
    what = f"an AppendEntries from S{call.source} with prev_log_index {prev} and prev_log_term {term}"
    entry = log.entry(prev)
    if handling.is_accepted:
        advice = "refuse an AppendEntries unless the log has an entry of prev_log_term at prev_log_index"
        if entry and entry.term != term and prev > log.snapshot_index:
            return Contradiction(
                "accepted_on_other_log", reply, f"it accepted {what}", entry, _from(0), advice
            )
        if log.max_length is not None and prev > log.max_length:
            text = f"it accepted {what}, but had accepted no entry after index {log.max_length}"
            return Contradiction(
                "accepted_on_other_log", reply, text, None, _from(log.max_length + 1), advice
            )
    elif handling.reply_term == call.term and prev >= log.commit_index:
        if prev == 0 == term:
            text = f"it refused {what}, where every log matches"
            advice = "let every log match an AppendEntries whose prev_log_index is 0, also an empty log"
            return Contradiction("refused_own_entry", reply, text, None, range(0), advice)
        if entry and entry.term == term:
            advice = _if_held(
                entry, "accept an AppendEntries if the log has an entry of prev_log_term at prev_log_index"
            )
            return Contradiction(
                "refused_own_entry", reply, f"it refused {what}", entry, range(prev, prev + 1), advice
            )
    return None


def _if_held(entry: KnownEntry, advice: str) -> str:
    """No advice if a server has only acknowledged the entry: its mistake may be that it never appended it."""
    return "" if type(entry.last_shown_by) is RpcReplied else advice


def _is_unsaved(history: RunHistory, server: int, entry: KnownEntry, step: Event) -> bool:
    """Whether a server restarted before a step, and had saved nothing since it got an entry."""
    if (restart := history.restart(server, entry.last_shown_by, step)) is None:
        return False
    crash = history.latest(ServerCrashed, server, entry.last_shown_by, restart)
    save = history.latest(Persisted, server, before=crash)
    return save is None or save.at_ns < entry.arrived_with.at_ns - START_NS * (
        type(entry.arrived_with) is Started
    )


def _from(index: int) -> range:
    return range(index, 2**62)


def _changes(history: RunHistory, server: int, entry: KnownEntry, step: Event) -> Iterator[Suspect]:
    """Yield what could have taken an entry from a log, between the server's last sign of it and a later step."""
    shown = entry.last_shown_by
    if restart := history.restart(server, shown, step):
        is_unsaved = _is_unsaved(history, server, entry, step)
        unsaved = "saved nothing after it got the entry, and " if is_unsaved else ""
        yield Suspect(restart, f"It {unsaved}restarted at {at(restart)}")
    handled = [each for each in history.handled_by(server, shown, step) if not each.is_outdated]
    if installs := [each for each in handled if each.call.is_snapshot]:
        last, reply = installs[-1].call.last_index, installs[-1].last_event
        yield Suspect(reply, f"At {at(reply)}, it got a snapshot up to index {last}")
    elif own := history.latest(SnapshotTaken, server, shown, step):
        yield Suspect(own, f"At {at(own)}, its service made a snapshot up to index {own.index}")
    yield from _cuts(history, server, entry, step, [each for each in handled if each.call.is_append])


def _cuts(
    history: RunHistory, server: int, entry: KnownEntry, step: Event, handled: list[Handling]
) -> Iterator[Suspect]:
    """Yield the first save of a smaller state, with the request that the server was handling then."""
    saves = [each for each in history.of(server, before=step) if type(each) is Persisted]
    shorter = [each for each in handled if each.is_accepted and (each.call.last_index or 0) < entry.index]
    for before, save in pairwise(saves):
        is_smaller = save.state_bytes <= before.state_bytes - AN_ENTRY_BYTES
        is_compacted = save.snapshot_bytes not in (None, before.snapshot_bytes)
        has_reason = is_compacted or any(
            isinstance(e, SnapshotTaken | ServerCrashed) for e in history.of(server, before, save)
        )
        if is_smaller and save.at_ns > entry.last_shown_by.at_ns and not has_reason:
            during = [
                each
                for each in handled
                if history.line(each.delivery) < history.line(save) < history.line(each.last_event)
            ]
            if not during:
                yield Suspect(
                    save,
                    f"At {at(save)}, its saved state shrank from {before.state_bytes} to {save.state_bytes} bytes",
                )
                return
            shorter = during
            break
    for each in shorter[-1:]:
        how = (
            f"accepted an AppendEntries that ends at index {each.call.last_index}"
            if each.is_accepted
            else "refused an AppendEntries, and saved a smaller state"
        )
        yield Suspect(each.last_event, f"At {at(each.last_event)}, it {how}")
