"""Whether the value of a field agrees with an event. Each function returns None if the event says nothing of it."""

from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass
from typing import Any

from raftkit.explain.history import APPEND, VOTE
from raftkit.explain.watched.log import Log
from raftkit.explain.watched.variables import CANDIDATE, FOLLOWER, LEADER
from raftkit.trace import Applied, Event, RpcReplied, RpcSent, ServerCreated, Started, StateRead
from raftkit.trace.calls import PaperCall
from raftkit.trace.messages import number

AGREEMENT = 0.5
"""The share of the trace's facts that a field must agree with. The bug itself may contradict some of them."""
SOME = 0.01
"""The same for the last applied index, which may move only once for many entries."""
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
        return CANDIDATE if sample.call.kind is VOTE else LEADER
    return FOLLOWER if type(sample.event) is ServerCreated else None


def _sent(sample: FieldSample, kinds: Iterable[object] = (APPEND,)) -> PaperCall | None:
    return (
        sample.call if type(sample.event) is RpcSent and sample.call and sample.call.kind in kinds else None
    )


def term_agrees(sample: FieldSample, value: int) -> bool | None:
    """A server sends and grants in its own term, and tells it to the tester."""
    event = sample.event
    if type(event) is StateRead:
        return value == event.term
    if type(event) is RpcReplied and sample.call and sample.call.accepts(event.reply):
        return value == sample.call.term
    return None if (call := _sent(sample, (VOTE, APPEND))) is None else value == call.term


def vote_agrees(sample: FieldSample, value: int) -> bool | None:
    """A vote that is missing may be the bug, so only a vote for another server contradicts the trace."""
    event, call = sample.event, sample.call
    is_granted = type(event) is RpcReplied and call and call.kind is VOTE and call.accepts(event.reply)
    if call is None or not (is_granted or _sent(sample, (VOTE,))) or value < 0:
        return None
    return value == call.source


def commit_agrees(sample: FieldSample, value: int) -> bool | None:
    """A server applies only what it has committed, and a leader sends its commit index."""
    if type(sample.event) is Applied:
        return value >= sample.event.index - 1
    told = (call := _sent(sample)) and number(call.request.args, "commit")
    return value == told if told and value else None


def applied_agrees(sample: FieldSample, value: int) -> bool | None:
    """A server counts an entry just before or after it applies it; one that counts batches does so at their ends."""
    event = sample.event
    return event.index - 1 <= value <= event.index if type(event) is Applied and event.index > 1 else None


def next_agrees(sample: FieldSample, value: Mapping[int, int]) -> bool | None:
    """A leader's request begins at or before its next index."""
    call = _sent(sample)
    return call.named_index <= value.get(call.target, -2) <= call.covered_index + 2 if call else None


def match_agrees(sample: FieldSample, value: Mapping[int, int]) -> bool | None:
    """A match index does not lie beyond what the leader sends."""
    call = _sent(sample)
    return 0 <= value.get(call.target, -2) + 1 <= call.covered_index + 2 if call else None


def log_agrees(sample: FieldSample, log: Log | None, snapshots: Collection[int], slack: int) -> float | None:
    """How well a log ends where the event says, and begins after a snapshot. With slack, it need only reach there."""
    event, call = sample.event, sample.call
    if type(event) is Started and event.accepted:
        last = event.index
    elif call and (_sent(sample, (VOTE, APPEND)) or (call.kind is APPEND and _is_success(event, call))):
        last = call.covered_index
    else:
        return None
    if log is None or slack:
        return log is not None and log.last + slack >= last
    return (log.last == last) * (1 if log.base <= 0 or log.base in snapshots else AGREEMENT)


def holds_entries(sample: FieldSample, path: str) -> bool | None:
    """A log is not empty when its server sends or accepts entries. A leader's queue of new commands mostly is."""
    call = sample.call
    if (
        call
        and call.kind is APPEND
        and call.covered_index > call.named_index
        and (_sent(sample) or _is_success(sample.event, call))
    ):
        return bool(sample.values.get(path))
    return None


def _is_success(event: Event, call: PaperCall) -> bool:
    return type(event) is RpcReplied and bool(call.accepts(event.reply))
