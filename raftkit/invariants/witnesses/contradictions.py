"""Holds one step of a server against the log that its earlier messages have shown.

A request for votes, an AppendEntries, a reply, ``start()`` and an applied entry each say something about the log of
their server. If that cannot be true of the known log, either the step is wrong, or the log was changed wrongly.
"""

from collections.abc import Iterator
from dataclasses import dataclass, replace
from typing import NamedTuple

from raftkit.invariants.texts import field_text, log_text
from raftkit.support.text import short_repr
from raftkit.trace import Applied, Event, RpcReplied, RpcSent, Started
from raftkit.trace.calls import Call, Handling
from raftkit.trace.history import RunHistory
from raftkit.trace.known_log import KnownEntry, KnownLog
from raftkit.trace.messages import field, key_of

DENY_AN_ENTRY = ("entry_lost", "entries_refused", "voted_for_outdated_log")
"""The contradictions whose step would be right if the server no longer had some entry."""

_NO_END = 2**62
_ALL_INDEXES = range(_NO_END)

_SEND_LAST_TERM = "send the term of the log's last entry as last_log_term"
_SEND_INCLUDED_TERM = "send the term of the entry at last_included_index as last_included_term"
_SEND_PREV_TERM = "send the term of the entry at prev_log_index as prev_log_term, and 0 for index 0"
_SEND_ENTRIES = "send the entries from prev_log_index + 1 onward, each with the term that it has in the log"
_REFUSE_OUTDATED = "refuse a candidate whose last entry has a lower term, or the same term and a lower index"
_REFUSE_MISMATCH = "refuse an AppendEntries unless the log has an entry of prev_log_term at prev_log_index"
_ACCEPT_MATCH = "accept an AppendEntries if the log has an entry of prev_log_term at prev_log_index"
_ACCEPT_AT_ZERO = "treat prev_log_index 0 as matching every log, even an empty log"


@dataclass(frozen=True, slots=True)
class Contradiction:
    """A step that does not fit a server's log.

    Attributes:
        name: That of the cause.
        text: What the server did.
        entry: The entry that the step denies; None if the step assumes one that the log lacks.
        indexes: The indexes at which the step can lead to a wrong entry, so that it can explain a failure there.
        advice: What to do if the log was as the server had shown it, so that the step itself is wrong.
        wrong_field: As in ``Cause``.
        may_be_safe: Whether a safe Raft can take the step, too.
    """

    name: str
    step: Event
    text: str
    entry: KnownEntry | None
    indexes: range
    advice: str = ""
    wrong_field: str = ""
    may_be_safe: bool = False


class _TermClaim(NamedTuple):
    """A field of a request says that the sender's log has this term at this index. None is what cannot be read."""

    log_index: int | None
    term: int | None
    words: str
    advice: str


def find_contradiction(
    history: RunHistory, event: Event, log: KnownLog, wanted_index: int = 0
) -> Contradiction | None:
    """Return how an event contradicts the log before it. Of several entries that it denies, the wanted one is named."""
    if not isinstance(event, (RpcSent, RpcReplied, Started, Applied)):
        return None
    if not log.is_settled(event):
        return None  # the step may have read the log before or after another thread changed it
    if isinstance(event, (Started, Applied)):
        # Their indexes are the service's, which some Rafts count differently from those in messages.
        return None if history.has_own_indexes else _in_command(event, log)
    if handling := history.handling_of(event):
        is_vote = handling.call.is_vote_request
        return _in_vote(handling, log, wanted_index) if is_vote else _in_append_reply(handling, log)
    if (call := history.call_of(event)) is None:
        return None
    if call.is_vote_request:
        return _in_ballot(call, log, wanted_index)
    return _in_sent_terms(history, call, log) or _in_sent_commands(call, log)


def _in_command(event: Started | Applied, log: KnownLog) -> Contradiction | None:
    """A leader gave a command the index of an older entry, or a server applied another command than its log has."""
    entry = log.entry(event.index)
    if entry is None:
        return None
    command = short_repr(event.command)
    if type(event) is Started and event.accepted and entry.term != event.term:
        text = f"it accepted {command} at index {event.index} in term {event.term}"
        return Contradiction("entry_lost", event, text, entry, _from(event.index))
    if type(event) is Applied and entry.command not in (None, event.command):
        text = f"it applied {command} at index {event.index}, and not {short_repr(entry.command)}"
        # A Raft may wrap or encode the commands in its messages.
        return Contradiction("other_entry_applied", event, text, entry, _only(event.index), may_be_safe=True)
    return None


# -- requests ----------------------------------------------------------------------


def _in_ballot(call: Call, log: KnownLog, wanted_index: int) -> Contradiction | None:
    """The last entry that a candidate names has the wrong term, or lies before or after the end of its known log."""
    if call.candidate_log_end is None or not call.is_ballot:
        return None
    last_term, last_index = call.candidate_log_end
    text = f"it asked for votes with {log_text(call.candidate_log_end)}"
    entry = log.entry(last_index)
    if entry and entry.term != last_term:
        advice = _unless_only_acknowledged(entry, _SEND_LAST_TERM)
        return Contradiction("wrong_last_entry", call.request, text, entry, _ALL_INDEXES, advice)
    if log.highest and log.highest.index > last_index:
        wanted = log.entry(wanted_index) if wanted_index > last_index else None
        return Contradiction("entry_lost", call.request, text, wanted or log.highest, _from(last_index + 1))
    if log.max_length is not None and last_index > log.max_length:
        text += f", but the entries that it had accepted show that its log ends at index {log.max_length} or earlier"
        return Contradiction("entries_kept", call.request, text, None, _ALL_INDEXES)
    return None


def _in_sent_terms(history: RunHistory, call: Call, log: KnownLog) -> Contradiction | None:
    """A leader's request names another term for an index than its log has, or is refused with a term for index 0."""
    for index, term, words, advice in _term_claims(call):
        if index is None or term is None:
            continue
        text = f"it sent S{call.target} {words} {term} for index {index}"
        is_prev_term = call.is_append and index == call.prev_index
        field = field_text(call, key_of(call.request.args, "prev_term")) if is_prev_term else ""
        # A Raft that counts from 0 does have an entry there. And a placeholder may have any term, if all agree on it.
        is_refused_for_log = call.is_accepted is False and call.reply_term == call.term
        if index == 0 and term > 0 and is_refused_for_log and not history.has_own_indexes:
            text += ", which has no entry"
            return Contradiction(
                "wrong_request", call.request, text, None, _ALL_INDEXES, advice, field, may_be_safe=True
            )
        entry = log.entry(index)
        if entry and entry.term != term:
            advice = _unless_only_acknowledged(entry, advice)
            return Contradiction("wrong_request", call.request, text, entry, _from(index), advice, field)
    return None


def _term_claims(call: Call) -> Iterator[_TermClaim]:
    """Yield each index and term that an InstallSnapshot or an AppendEntries states about its sender's log."""
    if call.is_snapshot:
        words = "a snapshot with last_included_term"
        yield _TermClaim(call.last_index, call.snapshot_term, words, _SEND_INCLUDED_TERM)
        return
    yield _TermClaim(call.prev_index, call.prev_term, "prev_log_term", _SEND_PREV_TERM)
    for index, entry in call.entries().items():
        yield _TermClaim(index, entry.term, "an entry of term", _SEND_ENTRIES)


def _in_sent_commands(call: Call, log: KnownLog) -> Contradiction | None:
    """An AppendEntries has another command at an index than its sender has shown there in an earlier message."""
    for index, sent in call.raw_entries().items():
        command, entry = field(sent, "command"), log.entry(index)
        if entry is None or command is None or entry.command is None:
            continue
        # A Raft may wrap or encode the command that start() has got, so only messages are compared with messages.
        is_from_message = type(entry.last_shown_by) is not Started
        if is_from_message and command != entry.command:
            text = f"it sent S{call.target} {short_repr(command)} for index {index}"
            text += f", and not {short_repr(entry.command)}"
            return Contradiction("wrong_request", call.request, text, entry, _from(index))
    return None


# -- replies -----------------------------------------------------------------------


def _in_vote(handling: Handling, log: KnownLog, wanted_index: int) -> Contradiction | None:
    """A server voted for a candidate whose log is less up to date than an entry of its own (Raft §5.4.1)."""
    call, candidate_end = handling.call, handling.call.candidate_log_end
    if not (handling.is_accepted and call.is_ballot and candidate_end):
        return None
    for entry in (log.entry(wanted_index), log.highest):
        if entry and (entry.term, entry.index) > candidate_end:
            text = f"in term {call.term}, it voted for S{call.source}, which has {log_text(candidate_end)}"
            at_risk = range(entry.index + 1)  # the candidate may lack any entry up to this one
            return Contradiction(
                "voted_for_outdated_log", handling.last_event, text, entry, at_risk, _REFUSE_OUTDATED
            )
    return None


def _in_append_reply(handling: Handling, log: KnownLog) -> Contradiction | None:
    """A follower got the consistency check wrong, in either direction (Figure 2, AppendEntries, rule 2)."""
    prev_index, prev_term = handling.call.prev_index, handling.call.prev_term
    if prev_index is None or prev_term is None or handling.is_accepted is None:
        return None
    if handling.is_outdated:
        return None  # the reply is about the term, and not about the log
    if prev_index < log.snapshot_index:
        return None  # the entry may be in a snapshot. Sound Rafts differ in what they answer then
    find = _accepted_mismatch if handling.is_accepted else _refused_match
    contradiction = find(handling, log, prev_index, prev_term)
    # A refusal only costs time. And some designs accept every heartbeat, and draw no conclusion from that.
    has_acknowledged_entries = handling.acknowledged_index > max(prev_index, 0)
    return contradiction and replace(contradiction, may_be_safe=not has_acknowledged_entries)


def _accepted_mismatch(
    handling: Handling, log: KnownLog, prev_index: int, prev_term: int
) -> Contradiction | None:
    """A follower accepted an AppendEntries, though its log has another term at prev_log_index, or ends before it."""
    name, reply, entry = "accepted_on_another_log", handling.last_event, log.entry(prev_index)
    text = f"it accepted {_append_text(handling.call)}"
    # What a snapshot covers is committed, so a follower need not compare the term of its last entry.
    if entry and entry.term != prev_term and prev_index > log.snapshot_index:
        return Contradiction(name, reply, text, entry, _ALL_INDEXES, _REFUSE_MISMATCH)
    if log.max_length is not None and prev_index > log.max_length:
        text += f", but had accepted no entry after index {log.max_length}"
        return Contradiction(name, reply, text, None, _from(log.max_length + 1), _REFUSE_MISMATCH)
    return None


def _refused_match(
    handling: Handling, log: KnownLog, prev_index: int, prev_term: int
) -> Contradiction | None:
    """A follower refused its leader's AppendEntries, though its log matches at prev_log_index."""
    if handling.reply_term != handling.call.term:
        return None  # the reply does not show that the follower is in the leader's term
    if prev_index < log.commit_index:
        return None  # some sound Rafts refuse every request that begins before their commit index
    name, reply, entry = "entries_refused", handling.last_event, log.entry(prev_index)
    text = f"it refused {_append_text(handling.call)}"
    if prev_index == 0 and prev_term == 0:
        return Contradiction(
            name, reply, f"{text}, although every log matches at that index", None, range(0), _ACCEPT_AT_ZERO
        )
    if entry and entry.term == prev_term:
        advice = _unless_only_acknowledged(entry, _ACCEPT_MATCH)
        return Contradiction(name, reply, text, entry, _only(prev_index), advice)
    return None


def _from(index: int) -> range:
    return range(index, _NO_END)


def _only(index: int) -> range:
    return range(index, index + 1)


# -- wording -----------------------------------------------------------------------


def _append_text(call: Call) -> str:
    return (
        f"an AppendEntries from S{call.source} with prev_log_index {call.prev_index} "
        f"and prev_log_term {call.prev_term}"
    )


def _unless_only_acknowledged(entry: KnownEntry, advice: str) -> str:
    """Give no advice if a server has only acknowledged the entry: its mistake may be that it never appended it."""
    return "" if type(entry.last_shown_by) is RpcReplied else advice
