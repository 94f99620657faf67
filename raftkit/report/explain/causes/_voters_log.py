"""What a voter's log was, when it elected a candidate that lacks a committed entry.

Its comparison may be right, and its log wrong: an entry was deleted, or an old one was not. Or the log is all in a
snapshot, and the comparison takes it for an empty one.
"""

from collections.abc import Sequence
from itertools import pairwise
from typing import NamedTuple

from raftkit.model import MS, seconds
from raftkit.report.explain._cause import UNKNOWN, Cause
from raftkit.report.explain._messages import is_append, term_of
from raftkit.report.explain.causes._append_calls import delivered_to
from raftkit.trace import (
    Event,
    Persisted,
    RpcAnswered,
    RpcDelivered,
    RpcReplied,
    RpcSent,
    ServerCrashed,
    ServerCreated,
    SnapshotApplied,
    SnapshotTaken,
    Started,
)

START_NS = 1 * MS
"""A leader saves within its start(), which is told when it has returned."""
REACTION_NS = 10 * MS
"""A server saves at once what a message has made it change, but a thread may be held up."""

KEEP_LOG = "a leader that steps down must keep its log"
KEEP_ENTRIES = "delete only entries whose terms differ from the leader's entries"
SNAPSHOT_IS_LAST = (
    "if the log has no entries, its last index and term are those of the snapshot; compare terms, "
    "then indexes"
)
SAVE_ONCE = "delete the conflicting entry and all later ones, append the new entries, and only then save"


def cause_in_voters_log(events: Sequence[Event], vote: RpcReplied, index: int, candidates_last: int) -> Cause:
    """Return why a voter may have taken a candidate's log for up-to-date; UNKNOWN where its own log was right.

    Args:
        events: The trace.
        vote: The reply with which it voted.
        index: What the candidate lacks, and the voter has had.
        candidates_last: The index of the candidate's last entry.
    """
    before = events_before(events, vote)
    return (
        cause_of_deletion(before, vote.target, index, f"voted for S{vote.source}, which lacks that entry")
        or _only_a_snapshot(before, vote, candidates_last)
        or _half_replaced(before, vote, index, candidates_last)
    )


def events_before(events: Sequence[Event], last: Event) -> Sequence[Event]:
    """Return what happened up to an event."""
    return events[: next(number for number, event in enumerate(events) if event is last)]


def cause_of_deletion(events: Sequence[Event], server: int, index: int, then: str) -> Cause:
    """Return when a server deleted an entry, and what it did later.

    A saved state that is nearly as small again as before the entry came has lost it, unless a snapshot has it.
    """
    arrivals = _arrivals(events, server, index)
    if not arrivals or any(
        isinstance(event, SnapshotTaken | SnapshotApplied) and event.server == server for event in events
    ):
        return UNKNOWN
    first = min(arrivals)
    saves = [event for event in events if type(event) is Persisted and event.server == server]
    before = next((save.state_bytes for save in reversed(saves) if save.at_ns < first.began_ns), 0)
    having = next((save.state_bytes for save in reversed(saves) if save.at_ns <= first.ended_ns), 0)
    if having <= before:
        return UNKNOWN  # it replaced others
    most = before + (having - before) / first.entries / 2
    for last, save in pairwise(saves):
        if save.at_ns > max(arrivals).ended_ns and save.state_bytes <= most < last.state_bytes:
            led = _stepped_down(events, server, save.at_ns)
            how = "" if led is None else f"stepped down as leader of term {led}, and "
            return Cause(
                f"S{server} at t={seconds(save.at_ns)}: it {how}deleted index {index} from its log. Later, it {then}",
                KEEP_ENTRIES if led is None else KEEP_LOG,
            )
    return UNKNOWN


class _Arrival(NamedTuple):
    """How an entry came into a log: from when to when that took, and with how many it came."""

    began_ns: int
    ended_ns: int
    entries: int


def _arrivals(events: Sequence[Event], server: int, index: int) -> list[_Arrival]:
    """Each time a server took an entry at an index."""
    own = [
        _Arrival(event.at_ns - START_NS, event.at_ns, 1)
        for event in events
        if type(event) is Started and event.accepted and (event.server, event.index) == (server, index)
    ]
    return own + [
        _Arrival(call.delivered_ns or 0, call.replied_ns or 0, call.last - call.prev)
        for call in delivered_to(events, server)
        if call.accepted and call.prev < index <= call.last
    ]


def _stepped_down(events: Sequence[Event], server: int, at_ns: int) -> int | None:
    """The term that a server led until a newer one reached it at that moment."""
    asked: dict[int, int | None] = {}
    replied: dict[int, int | None] = {}
    led: int | None = None
    for event in events:
        if event.at_ns > at_ns:
            break
        term: int | None = None
        match event:
            case RpcSent():
                asked[event.call] = term_of(event.args)
                if event.source == server and is_append(event.method):
                    led = asked[event.call]
            case RpcReplied():
                replied[event.call] = term_of(event.reply)
            case RpcDelivered() if event.target == server:
                term = asked.get(event.call)
            case RpcAnswered() if event.source == server:
                term = replied.get(event.call)
        if None not in (term, led) and (term or 0) > (led or 0) and event.at_ns >= at_ns - REACTION_NS:
            return led
    return None


def _only_a_snapshot(events: Sequence[Event], vote: RpcReplied, candidates_last: int) -> Cause:
    """A log without entries is as long as the snapshot before it."""
    voter = vote.target
    last = max((call.last for call in delivered_to(events, voter) if call.accepted), default=0)
    taken = packed = 0
    for event in events:
        match event:
            case Started() if event.server == voter and event.accepted:
                last = max(last, event.index)
            case SnapshotTaken() | SnapshotApplied() if event.server == voter:
                taken = max(taken, event.index)
                packed = taken if type(event) is SnapshotApplied else packed
            case Persisted() if event.server == voter and event.snapshot_bytes is not None:
                packed = taken
    if packed < last or packed <= candidates_last:
        return UNKNOWN
    return Cause(
        f"S{voter} at t={seconds(vote.at_ns)}: it voted for S{vote.source}, whose last entry was index "
        f"{candidates_last}; S{voter} itself had a snapshot up to index {packed}, and no entries after it",
        SNAPSHOT_IS_LAST,
    )


def _half_replaced(events: Sequence[Event], vote: RpcReplied, index: int, candidates_last: int) -> Cause:
    """A crash between two saves: the new entry was in the log, and what had to go with the old one was, too."""
    voter = vote.target
    calls = delivered_to(events, voter)
    state_bytes, before, number, has_saved = 0, 0, None, False
    told = UNKNOWN
    for event in events:
        match event:
            case RpcDelivered() if event.target == voter:
                number, before, has_saved = event.call, state_bytes, False
            case RpcReplied() if event.call == number:
                number = None
            case Persisted() if event.server == voter:
                state_bytes, has_saved = event.state_bytes, True
            case ServerCrashed() if event.server == voter and number is not None and has_saved:
                call = next((call for call in calls if call.request.call == number), None)
                if call is None or not call.prev < index <= call.last < candidates_last:
                    continue
                had = max((each.last for each in calls if each.accepted and each is not call), default=0)
                if had >= candidates_last and state_bytes >= before:
                    told = Cause(
                        f"S{voter} at t={seconds(event.at_ns)}: it crashed after it had saved the new index "
                        f"{call.last}. It had not yet deleted its old entries up to index {had}. Because of these "
                        f"entries, it later voted for "
                        f"S{vote.source}",
                        SAVE_ONCE,
                    )
            case ServerCreated() if event.server == voter:
                number = None
    return told
