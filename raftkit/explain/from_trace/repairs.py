"""A standstill between a leader and a follower: the exchange that repeats, and which side breaks a rule in it."""

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace

from raftkit.explain._messages import outcome_text
from raftkit.explain.cause import MANY, Absence, Cause, FailureContext, at
from raftkit.explain.from_trace.logs import contradicted_exchange
from raftkit.explain.history import RunHistory
from raftkit.explain.moments._traffic import load_text, streams
from raftkit.model import SECOND
from raftkit.model.paper_rules import AFTER_A_SNAPSHOT, GO_BACK
from raftkit.trace import Applied, Event, Restored, RpcSent, SnapshotApplied, SnapshotTaken
from raftkit.trace.calls import Handling
from raftkit.trace.messages import places_to_retry

WINDOW_NS = 5 * SECOND
"""How far back from the end one looks."""
MOST_TOLD = 2
"""Different exchanges of one loop."""
_GO_ON = "after a success, set next_index to the index after the last entry of that request"


def behind(history: RunHistory) -> list[int]:
    """Return the living servers that have applied less than another one, the furthest behind first; else all."""
    reached = {server: index for server, (index, _) in history.reached.items()}
    lagging = [server for server in reached if reached[server] < max(reached.values())]
    return sorted(lagging or reached, key=lambda server: (reached[server], server))


def last_exchanges(history: RunHistory, follower: int) -> list[Handling]:
    """Return what a follower has answered in the last seconds to its last leader, in that leader's last term."""
    handled = [each for each in history.handled_by(follower) if not each.is_copy and not each.is_outdated]
    handled = [each for each in handled if each.call.is_append or each.call.is_snapshot]
    recent = [each for each in handled if each.call.request.at_ns >= history.end_ns - WINDOW_NS]
    return [
        each
        for each in recent
        if (each.call.source, each.call.term) == (recent[-1].call.source, recent[-1].call.term)
    ]


def lagging_follower(context: FailureContext) -> Iterator[Cause]:
    """The exchange that keeps a follower behind."""
    for follower in behind(context.history):
        yield from _loop(context.history, follower)


def flood(context: FailureContext) -> Iterator[Cause]:
    """The exchange that a leader repeats without a pause."""
    if type(context.last) is RpcSent:
        yield from _loop(context.history, context.last.target)


def busiest_sender(context: FailureContext) -> Iterator[Cause]:
    """What was seen: the messages of which there were most."""
    for calls in streams(context.history.calls)[:1]:
        first = calls[0]
        text = f"From {at(first.request)} on, S{first.source} sent S{first.target} {load_text(calls)}"
        yield Cause("too_many_requests", (first.source, first.target), text, proofs=[first.request])


def _loop(history: RunHistory, follower: int) -> Iterator[Cause]:
    stuck: list[Handling] = []
    matched = -1
    for each in last_exchanges(history, follower):
        if each.call.last_index is None or (each.is_accepted is None and each.call.is_append):
            return
        if each.call.is_append and each.is_accepted and each.call.last_index > matched:
            matched, stuck = each.call.last_index, []  # progress
        else:
            stuck.append(each)
    idle = [each for each in stuck if each.is_accepted and each.call.is_heartbeat]
    stuck = [each for each in stuck if not (each.is_accepted and each.call.is_heartbeat)]
    if len(stuck) < MANY or stuck[-1].last_event.at_ns < history.end_ns - SECOND:
        return
    leader, counts = stuck[0].call.source, Counter(map(_exchange, stuck + idle))
    since = f"Since {at(stuck[0].call.request)}, S{leader} has sent S{follower}"
    refusals = [each for each in stuck if each.call.is_append and not each.is_accepted]
    repeated = [(exchange, count) for exchange, count in counts.most_common(MOST_TOLD) if count >= MANY]
    yield from _slow_search(since, refusals)
    if not repeated:
        return
    examples = [
        next(each for each in reversed(stuck + idle) if _exchange(each) == exchange)
        for exchange, _ in repeated
    ]
    loop = f"{since} the same again: " + ", and ".join(f"{what} {count:,} times" for what, count in repeated)
    proofs = [each.last_event for each in examples]
    for example in examples:
        for cause in contradicted_exchange(history, example):
            yield replace(
                cause,
                text=f"{cause.text}. This exchange repeats {counts[_exchange(example)]:,} times",
                rule=GO_BACK,
            )
    cause = Cause("repeated_exchange", (leader, follower), loop, proofs=proofs, rule=GO_BACK)
    snapshots = [each for each in history.handled_by(follower) if each.call.is_snapshot]
    for each in snapshots[-1:]:
        if each in stuck or (
            each.call.answer and any(other.call.prev_index == each.call.last_index for other in refusals)
        ):
            yield from _with_snapshots(history, cause, each, is_repeated=each in stuck)
    if (
        refusals
        and len(idle) >= MANY
        and (idle[-1].call.last_index or 0) < (refusals[-1].call.prev_index or 0)
    ):
        yield replace(
            cause,
            text=f"{loop}. The last accepted request ends at index {idle[-1].call.last_index}",
            advice=_GO_ON,
        )
    elif refusals:
        yield _with_refusals(
            history,
            cause,
            min(refusals, key=lambda each: (-counts[_exchange(each)], each.call.prev_index or 0)),
        )
    elif (last := stuck[-1].call).is_append and sum(bool(each.call.answer) for each in stuck) >= MANY:
        yield replace(
            cause, text=f"{loop}. The last accepted request ends at index {last.last_index}", advice=_GO_ON
        )
    else:
        yield cause


def _exchange(handling: Handling) -> str:
    call = handling.call
    what = (
        f"the snapshot up to index {call.last_index}"
        if call.is_snapshot
        else f"AppendEntries with prev_log_index {call.prev_index}"
    )
    return f"{what} ({outcome_text(handling) or 'answered'})"


def _slow_search(since: str, refusals: Sequence[Handling]) -> Iterator[Cause]:
    places = sorted({each.call.prev_index or 0 for each in refusals})
    if len(places) > 4 * MANY and len(places) > 0.8 * (places[-1] - places[0]):
        call = refusals[0].call
        yield Cause(
            "slow_backing_up",
            (call.source, call.target),
            f"{since} {len(refusals):,} AppendEntries that were refused, for nearly every prev_log_index "
            f"from {places[-1]} to {places[0]}",
            "after a refusal, move next_index back by a whole term at once (Raft §5.3, last paragraphs)",
            proofs=[each.last_event for each in refusals[-2:]],
            rule=GO_BACK,
        )


def _with_snapshots(history: RunHistory, loop: Cause, got: Handling, *, is_repeated: bool) -> Iterator[Cause]:
    """Either the follower does not install the snapshot, or the leader does not go on after it."""
    leader, follower, index = got.call.source, got.call.target, got.call.last_index or 0
    if history.has_own_indexes:
        return

    def reaches(event: Event) -> bool:
        return isinstance(event, Applied | SnapshotApplied | Restored) and event.index >= index

    yield replace(
        loop,
        name="snapshot_not_installed",
        servers=(follower, leader),
        text=f"{loop.text}. S{follower} got a snapshot up to index {index} at {at(got.delivery)}, but its service "
        "has never got that index",
        proofs=[*loop.proofs, got.delivery],
        advice="install a leader's snapshot that ends after last_applied, and send it on apply_ch",
        absences=[Absence(follower, reaches, history.restart(follower))],
        rule=AFTER_A_SNAPSHOT,
    )
    if not is_repeated or history.reached.get(follower, (0,))[0] < index:
        return
    yield replace(
        loop,
        name="stuck_after_snapshot",
        text=f"{loop.text}. The service of S{follower} has index {index} already",
        advice="after the reply to a snapshot, set next_index to its last_included_index + 1",
        proofs=[*loop.proofs, history.reached[follower][1]],
        rule=AFTER_A_SNAPSHOT,
    )


def _with_refusals(history: RunHistory, loop: Cause, refusal: Handling) -> Cause:
    """Say what else is known of a refusal that repeats.

    The step is the follower's reply if that leaves the leader no way on. Otherwise it is the leader's receipt of it.
    """
    call, prev, reply = refusal.call, refusal.call.prev_index or 0, refusal.last_event
    by_follower = replace(loop, servers=(call.target, call.source), step=reply)
    by_leader = replace(loop, step=call.answer)
    hints = places_to_retry(refusal.reply.reply) if refusal.reply else {}
    own = [e for e in history.of(call.target, before=reply) if isinstance(e, SnapshotTaken | SnapshotApplied)]
    if own and own[-1].index > prev and not history.has_own_indexes:
        text = f"{loop.text}. S{call.target} has a snapshot up to index {own[-1].index}"
        side = by_leader if hints and max(hints.values()) >= own[-1].index else by_follower
        return replace(side, text=text, proofs=[*loop.proofs, own[-1]])
    for each in reversed(last_exchanges(history, call.target)):
        if each.is_accepted and (each.call.last_index or 0) > prev:
            text = f"{loop.text}. But S{call.target} has acknowledged index {each.call.last_index}"
            text += f" at {at(each.last_event)}"
            advice = "keep next_index above the highest index that the follower has acknowledged in this term"
            return replace(by_leader, text=text, advice=advice, proofs=[*loop.proofs, each.last_event])
    way = call.source, call.target, call.term
    sent = [
        each for each in history.calls if each.is_snapshot and (each.source, each.target, each.term) == way
    ]
    if sent and sent[-1].answer is None:
        text = f"{loop.text}. The last snapshot was sent at {at(sent[-1].request)}, and no answer came"
        return replace(by_leader, text=text, proofs=[*loop.proofs, sent[-1].request])
    if prev <= 0:
        return replace(by_follower, text=f"{loop.text}. No request can begin earlier")
    if hints and min(hints.values()) > prev:
        name = min(hints, key=hints.__getitem__)
        return replace(
            by_follower, advice=f"in a refusal, set {name} no higher than the request's prev_log_index"
        )
    later = min(each.call.prev_index or 0 for each in last_exchanges(history, call.target)[-2 * MANY :])
    advice = "after a refusal, lower next_index for that follower" if later >= prev else ""
    return replace(by_leader, advice=advice)
