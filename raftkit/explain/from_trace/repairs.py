"""Raft §5.3: a leader repairs a follower's log. If that stands still, some exchange repeats, and one side is wrong."""

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, replace
from functools import cached_property
from itertools import islice
from math import inf
from typing import NamedTuple

from raftkit.explain.cause import MANY, Absence, Cause, FailureContext, at
from raftkit.explain.from_trace.logs import contradicted_exchange
from raftkit.explain.moments._standstill import load_text, streams
from raftkit.explain.wording import outcome_text
from raftkit.model import SECOND
from raftkit.model.paper_rules import AFTER_A_SNAPSHOT, GO_BACK
from raftkit.trace import (
    Applied,
    Event,
    Restored,
    RpcAnswered,
    RpcSent,
    SnapshotApplied,
    SnapshotTaken,
)
from raftkit.trace.calls import Call, Handling
from raftkit.trace.history import RunHistory
from raftkit.trace.messages import places_to_retry

WINDOW_NS = 5 * SECOND
"""How far back from the end one looks."""
MOST_TOLD = 2
"""Different exchanges of one loop: a leader may alternate between a snapshot and a refused AppendEntries."""
LONG_SEARCH = 4 * MANY
"""A leader that backs up by whole terms tries no more places than this."""
NEARLY_ALL = 0.8
"""The share of all indexes that a leader tries if it backs up one by one. Some of its requests are lost."""


class _Repeat(NamedTuple):
    """An exchange that repeats: the last time that it happened, and how often it did."""

    example: Handling
    times: int


@dataclass(frozen=True)
class _Stall:
    """The exchanges between a leader and a follower since the follower last took a new entry.

    Attributes:
        futile: Those that should have brought progress: refusals, snapshots, and entries that were sent again.
        heartbeats: The accepted heartbeats. They are normal, and never a loop by themselves.
    """

    futile: list[Handling]
    heartbeats: list[Handling]

    @cached_property
    def refusals(self) -> list[Handling]:
        return [each for each in self.futile if each.call.is_append and not each.is_accepted]

    @cached_property
    def _counts(self) -> Counter[str]:
        """A request repeats an exchange only if its leader had got that exchange's reply before."""
        counts = Counter[str]()
        answered_ns: dict[str, int] = {}
        for handling in sorted(self.futile + self.heartbeats, key=lambda each: each.call.sent_ns):
            text, call = _exchange_text(handling), handling.call
            if text not in counts or answered_ns.get(text, inf) <= call.sent_ns:
                counts[text] += 1
            if call.answer:
                answered_ns[text] = min(call.answer.at_ns, answered_ns.get(text, call.answer.at_ns))
        return counts

    def times(self, handling: Handling) -> int:
        """Return how often the same request got the same reply. Two exchanges are the same if they read the same."""
        return self._counts[_exchange_text(handling)]

    @cached_property
    def repeats(self) -> list[_Repeat]:
        """The most frequent exchanges, if they happened often enough to be no coincidence."""
        last_of = {_exchange_text(each): each for each in self.futile + self.heartbeats}
        frequent = self._counts.most_common(MOST_TOLD)
        return [_Repeat(last_of[text], times) for text, times in frequent if times >= MANY]


def behind(history: RunHistory) -> list[int]:
    """Return the living servers that have applied less than another one, the furthest behind first; else all."""
    applied = {server: index for server, (index, _) in history.reached.items()}
    lagging = [server for server in applied if applied[server] < max(applied.values())]
    return sorted(lagging or applied, key=lambda server: (applied[server], server))


def last_exchanges(history: RunHistory, follower: int) -> list[Handling]:
    """Return what a follower has answered in the last seconds to its last leader, in that leader's last term."""
    recent = [
        each
        for each in history.handled_by(follower)
        if _answers_its_leader(each) and history.is_recent(each.call.request, WINDOW_NS)
    ]
    if not recent:
        return []
    last = recent[-1].call
    return [each for each in recent if (each.call.source, each.call.term) == (last.source, last.term)]


def _answers_its_leader(handling: Handling) -> bool:
    """Whether a follower replies to a leader whose term is not over. The reply to a duplicate is never sent."""
    is_from_leader = handling.call.is_append or handling.call.is_snapshot
    return is_from_leader and not handling.is_duplicate and not handling.is_outdated


def lagging_follower(context: FailureContext) -> Iterator[Cause]:
    """Find the repeating exchange that keeps a follower behind."""
    for follower in behind(context.history):
        yield from _loop_with(context.history, follower)


def flood(context: FailureContext) -> Iterator[Cause]:
    """Find the exchange that a leader repeats without a pause, with the follower of its last request or answer."""
    if isinstance(context.last, RpcSent | RpcAnswered):
        yield from _loop_with(context.history, context.last.target)


def line_when_flooding(history: RunHistory) -> int | None:
    """Return the line by which each exchange of a flood has happened ``MANY`` times; None if no exchange repeats."""
    last = next((each for each in reversed(history.events) if isinstance(each, RpcSent | RpcAnswered)), None)
    stall = _find_stall(history, last.target) if last else None
    if stall is None:
        return None
    lines = []
    for example, _ in stall.repeats:
        text = _exchange_text(example)
        same = (each for each in stall.futile + stall.heartbeats if _exchange_text(each) == text)
        *_, handling = islice(same, MANY)
        lines.append(history.line(handling.call.answer or handling.last_event))
    return max(lines, default=None)


def busiest_sender(context: FailureContext) -> Iterator[Cause]:
    """Say only what was seen, where no finder knows why there was too much traffic: who sent most, and to whom."""
    for calls in streams(context.history.calls)[:1]:
        first = calls[0]
        text = f"From {at(first.request)} on, S{first.source} sent S{first.target} {load_text(calls)}"
        yield Cause("too_many_requests", (first.source, first.target), text, proofs=[first.request])


# -- is there a loop? --------------------------------------------------------------


def _loop_with(history: RunHistory, follower: int) -> Iterator[Cause]:
    """Yield why a leader's repair of this follower does not get on, the most precise reason first."""
    stall = _find_stall(history, follower)
    if stall is None:
        return
    if places := _places_tried_one_by_one(stall):
        yield _slow_backing_up_cause(stall, places)
    if not stall.repeats:
        return
    for example, times in stall.repeats:
        for cause in contradicted_exchange(history, example):
            yield replace(cause, text=f"{cause.text}. This exchange repeats {times:,} times", rule=GO_BACK)
    loop = _repeated_exchange_cause(stall)
    yield from _around_a_snapshot(history, follower, stall, loop)
    yield _around_entries(history, stall, loop)


def _find_stall(history: RunHistory, follower: int) -> _Stall | None:
    """Return a follower's exchanges since its last progress, if many were futile and they go on to the end."""
    exchanges = last_exchanges(history, follower)
    if not all(map(_is_readable, exchanges)):
        return None  # what cannot be read may have been progress
    stall = _Stall(futile=[], heartbeats=[])
    for each in _since_last_progress(exchanges):
        is_normal = each.is_accepted and each.call.is_heartbeat
        (stall.heartbeats if is_normal else stall.futile).append(each)
    is_lasting = len(stall.futile) >= MANY and history.is_recent(stall.futile[-1].last_event, SECOND)
    return stall if is_lasting else None


def _is_readable(handling: Handling) -> bool:
    """Whether the trace shows how far a request reaches, and for an AppendEntries also whether it was accepted."""
    has_outcome = handling.is_accepted is not None or not handling.call.is_append
    return handling.call.last_index is not None and has_outcome


def _since_last_progress(exchanges: list[Handling]) -> list[Handling]:
    """Return the exchanges after the last accepted AppendEntries that reached further than all before it."""
    match_index, start = -1, 0
    for position, each in enumerate(exchanges):
        last_index = each.call.last_index or 0
        if each.call.is_append and each.is_accepted and last_index > match_index:
            match_index, start = last_index, position + 1
    return exchanges[start:]


def _places_tried_one_by_one(stall: _Stall) -> list[int]:
    """Return the refused prev_log_indexes, if the leader has gone back over a long stretch one entry at a time.

    Figure 2 allows that, but it is too slow for the lab's tests.
    """
    places = sorted({each.call.prev_index or 0 for each in stall.refusals})
    is_slow = len(places) > LONG_SEARCH and len(places) > NEARLY_ALL * (places[-1] - places[0])
    return places if is_slow else []


# -- which side is wrong? ----------------------------------------------------------


def _around_a_snapshot(history: RunHistory, follower: int, stall: _Stall, loop: Cause) -> Iterator[Cause]:
    """If the follower's last snapshot is part of the loop: it does not install that, or the leader does not go on."""
    snapshots = [each for each in history.handled_by(follower) if each.call.is_snapshot]
    if not snapshots or history.has_own_indexes:  # the index in the request is compared with the service's
        return
    snapshot = snapshots[-1]
    index = snapshot.call.last_index
    is_sent_again = snapshot in stall.futile
    # Or the leader has gone on after the snapshot, and the follower refuses as if it had never got it.
    is_denied = snapshot.call.answer and any(each.call.prev_index == index for each in stall.refusals)
    if is_sent_again or is_denied:
        yield _snapshot_ignored_cause(history, loop, snapshot)
    goes_on = any(each.call.prev_index == index and stall.times(each) >= MANY for each in stall.refusals)
    if is_sent_again and not goes_on and history.applied_index(follower) >= (index or 0):
        yield _stuck_after_snapshot_cause(history, loop, snapshot)


def _around_entries(history: RunHistory, stall: _Stall, loop: Cause) -> Cause:
    """Add to a loop of AppendEntries what shows that the leader sets next_index wrongly, or that a refusal is wrong."""
    ends_at = "The last accepted request ends at index"
    if stall.refusals:
        if _sends_beyond_heartbeats(stall):
            return _with_fact(loop, f"{ends_at} {stall.heartbeats[-1].call.last_index}")
        # The most frequent refusal is looked at; of equally frequent ones, the one that reaches back furthest.
        refusal = min(stall.refusals, key=lambda each: (-stall.times(each), each.call.prev_index or 0))
        return _about_a_refusal(history, loop, refusal)
    # Nothing is refused, so the leader sends again what was accepted. That is right if the replies were lost.
    last = stall.futile[-1].call
    has_got_replies = sum(each.call.answer is not None for each in stall.futile) >= MANY
    return _with_fact(loop, f"{ends_at} {last.last_index}") if last.is_append and has_got_replies else loop


def _sends_beyond_heartbeats(stall: _Stall) -> bool:
    """Whether a leader keeps finding where the logs match, and then tries a later place instead of sending entries.

    For example: prev_log_index 7 is refused, a heartbeat at 3 is accepted, and 7 is tried again.
    """
    if len(stall.heartbeats) < MANY:
        return False
    return (stall.heartbeats[-1].call.last_index or 0) < (stall.refusals[-1].call.prev_index or 0)


def _about_a_refusal(history: RunHistory, loop: Cause, refusal: Handling) -> Cause:
    """Add to a loop what is known of its refusal, and decide whose step is the wrong one.

    It is the follower's reply if that leaves the leader no way on. Otherwise it is the leader's receipt of the reply.
    """
    call, prev_index = refusal.call, refusal.call.prev_index or 0
    leader, follower = call.source, call.target
    by_follower = replace(loop, servers=(follower, leader), step=refusal.last_event)
    by_leader = replace(loop, step=call.answer)
    hints = _hints_in(refusal)

    if snapshot := _snapshot_beyond(history, refusal):
        # The follower cannot check this place any more. It is its task to send the leader on to the snapshot's end.
        points_the_way = any(hint >= snapshot.index for hint in hints.values())
        fact = f"S{follower} has a snapshot up to index {snapshot.index}"
        return _with_fact(by_leader if points_the_way else by_follower, fact, snapshot)
    if accepted := _last_acknowledgement_beyond(history, follower, prev_index):
        fact = (
            f"But S{follower} has acknowledged index {accepted.call.last_index} at {at(accepted.last_event)}"
        )
        return _with_fact(by_leader, fact, accepted.last_event)
    if unanswered := _unanswered_snapshot(history, call):
        # The leader may wait for that answer for ever, instead of sending the snapshot again.
        fact = f"The last snapshot was sent at {at(unanswered)}, and got no reply"
        return _with_fact(by_leader, fact, unanswered)
    if prev_index <= 0:
        return _with_fact(by_follower, "A request cannot start at an earlier index")
    if hints and min(hints.values()) > prev_index:
        field = min(hints, key=hints.__getitem__)
        advice = f"in a refusal, set {field} no higher than the request's prev_log_index"
        return replace(by_follower, advice=advice)
    if (restart := history.restart(leader)) and restart.snapshot_bytes:
        # If it has lost the snapshot's index, a lowered next_index may lead to the same request again.
        return _with_fact(by_leader, f"S{leader} restarted from a snapshot at {at(restart)}", restart)
    return by_leader


def _hints_in(refusal: Handling) -> dict[str, int]:
    """Return by name the fields of a refusal that tell the leader where to try next, such as ``conflict_index``."""
    return places_to_retry(refusal.reply.reply) if refusal.reply else {}


def _snapshot_beyond(history: RunHistory, refusal: Handling) -> SnapshotTaken | SnapshotApplied | None:
    """Return the follower's latest snapshot at a refusal, if it ends after the refused prev_log_index."""
    before = history.of(refusal.call.target, before=refusal.last_event)
    snapshots = [each for each in before if isinstance(each, SnapshotTaken | SnapshotApplied)]
    if not snapshots or history.has_own_indexes:
        return None
    return snapshots[-1] if snapshots[-1].index > (refusal.call.prev_index or 0) else None


def _last_acknowledgement_beyond(history: RunHistory, follower: int, index: int) -> Handling | None:
    """Return the last request of its present leader that a follower has accepted, and that ends after an index."""
    for each in reversed(last_exchanges(history, follower)):
        if each.is_accepted and (each.call.last_index or 0) > index:
            return each
    return None


def _unanswered_snapshot(history: RunHistory, refused: Call) -> RpcSent | None:
    """Return the last InstallSnapshot that this leader has sent this follower in its term, if no answer came."""
    snapshots = [
        call
        for call in history.sent_by(refused.source)
        if call.is_snapshot and (call.target, call.term) == (refused.target, refused.term)
    ]
    return snapshots[-1].request if snapshots and snapshots[-1].answer is None else None


# -- wording -----------------------------------------------------------------------


def _exchange_text(handling: Handling) -> str:
    """``AppendEntries with prev_log_index 7 (refused)``."""
    call = handling.call
    if call.is_snapshot:
        request = f"the snapshot up to index {call.last_index}"
    else:
        request = f"AppendEntries with prev_log_index {call.prev_index}"
    return f"{request} ({outcome_text(handling) or 'answered'})"


def _since_text(stall: _Stall) -> str:
    first = stall.futile[0].call
    return f"Since {at(first.request)}, S{first.source} has sent S{first.target}"


def _with_fact(cause: Cause, fact: str, *proofs: Event) -> Cause:
    """Return a cause with one more sentence, and with the events that prove it."""
    return replace(cause, text=f"{cause.text}. {fact}", proofs=[*cause.proofs, *proofs])


def _slow_backing_up_cause(stall: _Stall, places: list[int]) -> Cause:
    """Say that a leader has tried nearly every index on its way back."""
    call = stall.refusals[0].call
    return Cause(
        "slow_backing_up",
        (call.source, call.target),
        f"{_since_text(stall)} {len(stall.refusals):,} AppendEntries that were refused, trying nearly every "
        f"prev_log_index from {places[-1]} to {places[0]}",
        "after a refusal, move next_index back by a whole term at once (Raft §5.3, last paragraphs)",
        proofs=[each.last_event for each in stall.refusals[-2:]],
        rule=GO_BACK,
    )


def _repeated_exchange_cause(stall: _Stall) -> Cause:
    """Say which exchanges repeat, and how often. This blames neither side yet."""
    call = stall.futile[0].call
    repeats = ", and ".join(f"{_exchange_text(example)} {times:,} times" for example, times in stall.repeats)
    return Cause(
        "repeated_exchange",
        (call.source, call.target),
        f"{_since_text(stall)} the same requests repeatedly: {repeats}",
        proofs=[each.example.last_event for each in stall.repeats],
        rule=GO_BACK,
    )


def _snapshot_ignored_cause(history: RunHistory, loop: Cause, snapshot: Handling) -> Cause:
    """Blame a loop on the follower, with the claim that its service has never got as far as the snapshot."""
    leader, follower, index = snapshot.call.source, snapshot.call.target, snapshot.call.last_index or 0

    def gives_index_to_service(event: Event) -> bool:
        return isinstance(event, Applied | SnapshotApplied | Restored) and event.index >= index

    fact = (
        f"S{follower} got a snapshot up to index {index} at {at(snapshot.delivery)}, but its service never received "
        "that index"
    )
    return replace(
        _with_fact(loop, fact, snapshot.delivery),
        name="snapshot_ignored",
        servers=(follower, leader),
        absences=[Absence(follower, gives_index_to_service, history.restart(follower))],
        rule=AFTER_A_SNAPSHOT,
    )


def _stuck_after_snapshot_cause(history: RunHistory, loop: Cause, snapshot: Handling) -> Cause:
    """Blame a loop on the leader, which keeps sending a snapshot that the follower's service has already."""
    follower = snapshot.call.target
    _, shown_by = history.reached[follower]
    fact = f"The service of S{follower} already has index {snapshot.call.last_index or 0}"
    return replace(
        _with_fact(loop, fact, shown_by),
        name="stuck_after_snapshot",
        rule=AFTER_A_SNAPSHOT,
    )
