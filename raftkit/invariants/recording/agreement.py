"""Whether the value of a field agrees with an event. Each function returns None if the event says nothing of it."""

from collections.abc import Collection, Mapping
from dataclasses import dataclass
from typing import Any

from raftkit.invariants.recording.log import CANDIDATE, FOLLOWER, LEADER, Log
from raftkit.trace import Applied, Event, RpcReplied, RpcSent, ServerCreated, Started, StateRead
from raftkit.trace.calls import PaperCall

AGREEMENT = 0.5
"""The share of the trace's facts that a field must agree with. The bug itself may contradict some of them."""
SOME = 0.01
"""The same for the last applied index, which may move only once for many entries."""
MOST = 0.9
"""The share for a field whose values get their meanings from the trace. A few requests leave after the next change."""
ALMOST_ALL = 0.99
"""The share for a log whose start never moves although there are snapshots: the field for its start may be unknown."""


@dataclass(frozen=True, slots=True)
class FieldSample:
    """An event that a server caused, and the values of its fields at that moment, by path."""

    server: int
    event: Event
    call: PaperCall | None
    values: Mapping[str, Any]


def role_shown(sample: FieldSample) -> str | None:
    """Return the role that a server must have for an event, if there is one."""
    if type(sample.event) is RpcSent and sample.call:
        return CANDIDATE if sample.call.is_vote_request else LEADER
    return FOLLOWER if type(sample.event) is ServerCreated else None


def leader_agrees(sample: FieldSample, path: str, value: object) -> bool | None:
    """A field has the leader's value if the server tells the tester that it leads, or sends a leader's request."""
    has_value = bool(sample.values.get(path) == value)
    if type(sample.event) is StateRead:
        return has_value == sample.event.leader
    role = role_shown(sample)
    return has_value == (role == LEADER) if role or _endorsed_call(sample) else None


def _sent_append(sample: FieldSample) -> PaperCall | None:
    """Return the call, if the event is the sending of an AppendEntries."""
    call = sample.call
    return call if call and call.is_append and type(sample.event) is RpcSent else None


def _endorsed_call(sample: FieldSample) -> PaperCall | None:
    """Return the call, if the server sends its request or says yes to it. Either way, its state must fit the call."""
    event, call = sample.event, sample.call
    says_yes = type(event) is RpcReplied and call and call.accepts(event.reply)
    return call if says_yes or type(event) is RpcSent else None


def term_agrees(sample: FieldSample, value: int) -> bool | None:
    """A server asks for votes, sends entries and says yes in its own term, and tells that term to the tester."""
    if type(sample.event) is StateRead:
        return value == sample.event.term
    call = _endorsed_call(sample)
    if call is None or (call.is_snapshot and type(sample.event) is RpcSent):
        return None
    return value == call.term


def vote_shown(sample: FieldSample) -> int | None:
    """Return the candidate for whom the server votes, by a reply or by its own request."""
    call = _endorsed_call(sample)
    return call.source if call and call.is_vote_request else None


def vote_agrees(sample: FieldSample, value: int) -> bool | None:
    """A vote that is missing may be the bug, so only a vote for another server contradicts the trace."""
    candidate = vote_shown(sample)
    return None if candidate is None or value < 0 else value == candidate


def commit_agrees(sample: FieldSample, value: int) -> bool | None:
    """A server applies only what it has committed, and a leader sends its commit index."""
    if type(sample.event) is Applied:
        return value >= sample.event.index - 1
    call = _sent_append(sample)
    # Zero would agree with any field that has not moved yet.
    return value == call.leader_commit if call and call.leader_commit and value else None


def applied_agrees(sample: FieldSample, value: int) -> bool | None:
    """A server counts an entry just before or after it applies it; one that counts batches does so at their ends."""
    event = sample.event
    return event.index - 1 <= value <= event.index if type(event) is Applied and event.index > 1 else None


def next_agrees(sample: FieldSample, value: Mapping[int, int]) -> bool | None:
    """A leader's request begins at or before its next index."""
    call = _sent_append(sample)
    return call.named_index <= value.get(call.target, -2) <= call.covered_index + 2 if call else None


def match_agrees(sample: FieldSample, value: Mapping[int, int]) -> bool | None:
    """A match index does not lie beyond what the leader sends."""
    call = _sent_append(sample)
    if call is None or call.covered_index <= 0:  # a heartbeat may leave its indexes unset
        return None
    return 0 <= value.get(call.target, -2) + 1 <= call.covered_index + 2


def log_agrees(sample: FieldSample, log: Log | None, snapshots: Collection[int], slack: int) -> float | None:
    """Score from 0 to 1 how well a log ends where the event says. With slack, it need only reach about there."""
    if (last := log_end_shown(sample)) is None:
        return None
    if log is None:
        return 0
    if slack:
        return log.last + slack >= last
    begins_at_snapshot = log.base <= 0 or log.base in snapshots
    return (log.last == last) * (1 if begins_at_snapshot else AGREEMENT)


def log_end_shown(sample: FieldSample) -> int | None:
    """Return where an event suggests that its server's log ends: at a new command, or at the end of a request."""
    event, call = sample.event, _endorsed_call(sample)
    if type(event) is Started and event.accepted:
        return event.index
    if call is None:
        return None
    is_own_candidacy = call.is_vote_request and type(event) is RpcSent
    return call.covered_index if call.is_append or is_own_candidacy else None


def holds_entries(sample: FieldSample, path: str) -> bool | None:
    """A log is not empty when its server sends or accepts entries. A leader's queue of new commands mostly is."""
    call = _endorsed_call(sample)
    carries_entries = call and call.is_append and call.covered_index > call.named_index
    return bool(sample.values.get(path)) if carries_entries else None
