"""The next index: back after a refusal, and forward after a success (Figure 2, the rules for leaders)."""

from collections import defaultdict
from collections.abc import Iterator
from typing import NamedTuple

from raftkit.explain.instrumented.delays.commits import acknowledgements
from raftkit.invariants.recording.history import APPEND, SNAPSHOT, History
from raftkit.invariants.recording.incarnation import Life, TraceMark
from raftkit.invariants.recording.log import Log
from raftkit.invariants.recording.variables import Field
from raftkit.invariants.rule import rule
from raftkit.invariants.rules.requests import PREV_INDEX
from raftkit.invariants.violation import STALL_NS, Omitted, Taken, Violation, overdue_ns
from raftkit.invariants.violation_kinds import ViolationKind
from raftkit.model import seconds
from raftkit.trace import RpcAnswered
from raftkit.trace.calls import PaperCall
from raftkit.trace.messages import normalize_name, places_to_retry

SEVERAL, MANY = 4, 12
"""So many refusals in a row are no accident; and so many are a standstill, however quickly they come."""


class _Refusal(NamedTuple):
    """A leader gets a refusal of its own term. ``call.named_index`` is the request's ``prevLogIndex``."""

    got: TraceMark
    call: PaperCall


@rule(Field.TERM)
def endless_refusals(history: History) -> Iterator[Violation]:
    """Yield the followers that refuse a leader up to the end of its term, because it never gets back far enough."""
    accepted: dict[tuple[int, int, int], int] = defaultdict(lambda: -1)  # by leader, term and follower
    for reply in history.replies(APPEND):
        if reply.is_yes:  # this counts also where the network has lost the reply
            key = reply.call.source, reply.call.term, reply.place.server
            accepted[key] = max(accepted[key], reply.call.covered_index)
    for (leader, term, peer), streak in _final_refusals(history).items():
        if not streak or accepted[leader.server, term, peer] >= streak[-1].call.named_index:
            continue
        if _goes_back_one_by_one(streak) or _stays_at_lowest(streak):
            yield _blame_for_refusals(history, streak)


def _final_refusals(history: History) -> dict[tuple[Life, int, int], list[_Refusal]]:
    """Return by leader, term and follower the refusals that no later success has made up for."""
    streaks: dict[tuple[Life, int, int], list[_Refusal]] = {}
    # A lab of part 2A may follow each heartbeat, and leave Success unset. Its false is then no refusal.
    confirms_heartbeats = any(
        each.is_yes and not each.call.brought_entries for each in history.replies(APPEND)
    )
    for got, call in history.answers(APPEND, SNAPSHOT):
        if call.is_append and not call.brought_entries and not confirms_heartbeats:
            continue
        streak = streaks.setdefault((got.life, call.term, call.target), [])
        is_accepted = call.accepts(call.reply_fields)
        is_for_old_term = (call.reply_term or 0) > call.term  # such a refusal says nothing of the log
        # A success below the refused index, as of a heartbeat at index 0, has repaired nothing.
        if is_accepted and streak and call.covered_index >= streak[-1].call.named_index:
            streak.clear()
        elif is_accepted is False and not is_for_old_term:
            streak.append(_Refusal(got, call))
    return streaks


def _goes_back_one_by_one(streak: list[_Refusal]) -> bool:
    """Whether many of the refused requests lie just one index below another."""
    indexes = {refusal.call.named_index for refusal in streak}
    return sum(index + 1 in indexes for index in indexes) >= MANY


def _stays_at_lowest(streak: list[_Refusal]) -> bool:
    """Whether a leader is refused several times after it knew that its lowest index was still too high.

    It is not to blame if it has tried a lower index, and that request went unanswered.
    """
    got, lowest = min(streak, key=lambda refusal: (refusal.call.named_index, refusal.got.position))
    for mark in got.life.emitted_between(got.at_ns, got.life.end_ns):
        call = mark.sent
        if call and call.is_append and (call.term, call.target) == (lowest.term, lowest.target):
            is_unanswered = call.reply_fields is None
            if is_unanswered and call.named_index < lowest.named_index:
                return False
    return sum(refusal.call.sent_ns > got.at_ns for refusal in streak) >= SEVERAL - 1


def _blame_for_refusals(history: History, streak: list[_Refusal]) -> Violation:
    """Describe endless refusals. They are the follower's fault if its hint leads nowhere, and else the leader's."""
    lowest = min(refusal.call.named_index for refusal in streak[-SEVERAL:])
    got, call = next(refusal for refusal in streak if refusal.call.named_index == lowest)
    reply = next((each.place for each in history.replies(APPEND) if each.call is call), None)
    log = reply.state.log if reply else None
    text = _refusals_text(streak, lowest, log)
    delay_ns = max(streak[-1].got.at_ns - streak[0].got.at_ns, STALL_NS if len(streak) >= MANY else 0)
    if reply and log and (hint := _useless_hint(call, log)):
        field, index = hint
        text += f". Its refusal asks for index {index}, which is no closer to the point where the logs match"
        return Violation(
            ViolationKind.USELESS_HINT, text, Taken(reply, f"^{normalize_name(field)}$"), delay_ns
        )
    if (other := _last_other_reply(history, got, call.target)) is not None:
        # A leader that repairs a log by a snapshot may well let its heartbeats be refused meanwhile.
        text += f". S{call.target} has also answered requests of another kind, the last one {other.when}"
        return Violation(
            ViolationKind.REFUSALS_REPEAT, text, Omitted(other, (Field.NEXT,)), delay_ns, advice=""
        )
    advice = "" if log and lowest < log.base else None  # to go back further into a snapshot does not help
    return Violation(
        ViolationKind.REFUSALS_REPEAT, text, _step_after_refusal(got, call), delay_ns, advice=advice
    )


def _last_other_reply(history: History, refusal: TraceMark, peer: int) -> TraceMark | None:
    """Return the last reply of a follower since a refusal, to a request that raftkit cannot read."""
    for got in reversed(refusal.life.received_between(refusal.at_ns, refusal.life.end_ns)):
        call = history.trace.call_of(got.event) if got.shows(RpcAnswered) and got.call is None else None
        if call and call.target == peer and not (call.is_append or call.is_vote_request):
            return got
    return None


def _refusals_text(streak: list[_Refusal], lowest: int, followers_log: Log | None) -> str:
    """Say how often a follower has refused, how far back the leader went, and what the follower has there."""
    first, peer = streak[0].got, streak[0].call.target
    text = (
        f"S{peer} refused {len(streak)} requests from {first.who} in a row, starting at t={seconds(first.at_ns)}. The "
        f"requests go back to index {lowest}"
    )
    if followers_log is None:
        return text
    if lowest < followers_log.base:
        return f"{text}, and the log of S{peer} begins after index {followers_log.base}"
    return f"{text}, and the log of S{peer} {followers_log.text_at(lowest)}"


def _useless_hint(call: PaperCall, followers_log: Log) -> tuple[str, int] | None:
    """Return a field and its value, if every index that a refusal suggests leads the leader the wrong way.

    After a request inside the follower's snapshot, the leader has to go forward. After any other, it has to go back.
    """
    hints = places_to_retry(call.reply_fields)
    if call.named_index < followers_log.base:
        helps = any(index > call.named_index + 1 for index in hints.values())
    else:
        helps = any(index <= call.named_index for index in hints.values())
    return None if helps else next(iter(hints.items()), None)


def _step_after_refusal(got: TraceMark, refused: PaperCall) -> Taken | Omitted:
    """Blame the next request if it ignores a next index that was lowered; or else the missing write of that index."""
    peer, refused_index = refused.target, refused.named_index
    for mark in got.life.emitted:
        if mark.position > got.position and (call := mark.sent) and call.target == peer:
            was_lowered = (mark.state.next or {}).get(peer, refused_index + 1) <= refused_index
            if was_lowered and call.named_index >= refused_index:
                return Taken(mark, PREV_INDEX)
            break
    return Omitted(got, (Field.NEXT,))


@rule(Field.TERM)
def next_not_raised(history: History) -> Iterator[Violation]:
    """Yield the successes after which a leader never moves the next index behind what the follower acknowledged."""
    reported: set[tuple[Life, int, int]] = set()
    for got, call, index in acknowledgements(history):
        key = got.life, call.term, call.target
        is_heartbeat = call.is_append and not call.brought_entries  # a leader may ignore the replies to these
        if key in reported or is_heartbeat:
            continue
        if delay_ns := _next_overdue_ns(got, call.target, index):
            reported.add(key)
            slot = history.slot_name(Field.NEXT, call.target)
            text = f"S{call.target} acknowledged index {index} {got.when}, but {got.who} did not move {slot} beyond it"
            yield Violation(ViolationKind.NEXT_NOT_RAISED, text, Omitted(got, (Field.NEXT,)), delay_ns)


def _next_overdue_ns(got: TraceMark, peer: int, index: int) -> int:
    """Return for how long a follower's next index stays at or below an index, if it never passes it; otherwise 0."""
    return overdue_ns(got, lambda state: state.next is None or state.next.get(peer, 0) > index)
