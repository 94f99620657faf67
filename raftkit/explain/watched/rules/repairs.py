"""The next index: back after a refusal, and forward after a success (Figure 2, the rules for leaders)."""

from collections import defaultdict
from collections.abc import Iterator

from raftkit.explain.history import APPEND, SNAPSHOT
from raftkit.explain.watched.breaches import Breach
from raftkit.explain.watched.finding import STALL_NS, Finding, Omitted, Taken, never
from raftkit.explain.watched.history import History
from raftkit.explain.watched.life import Life, TraceMark
from raftkit.explain.watched.rules.commits import acknowledgements
from raftkit.explain.watched.rules.requests import PREV_INDEX
from raftkit.explain.watched.variables import Field
from raftkit.model import seconds
from raftkit.trace.calls import PaperCall
from raftkit.trace.messages import normalize_name, number, places_to_retry

SEVERAL, MANY = 4, 12
"""So many refusals in a row are no accident; and so many are a standstill, however quickly they come."""


def refusals(history: History) -> Iterator[Finding]:
    """Refusals lead to a request that the follower accepts."""
    streaks: dict[tuple[Life, int, int], list[tuple[TraceMark, PaperCall]]] = {}
    for got, call in history.answers(APPEND, SNAPSHOT):
        streak, verdict = (
            streaks.setdefault((got.life, call.term, call.target), []),
            call.accepts(call.reply_fields),
        )
        if verdict and streak and call.covered_index >= streak[-1][1].named_index:
            streak.clear()
        elif verdict is False and (number(call.reply_fields, "term") or 0) <= call.term:
            streak.append((got, call))
    accepted: dict[tuple[int, int, int], int] = defaultdict(lambda: -1)  # also where the reply was lost
    for reply in history.replies(APPEND):
        key = reply.call.source, reply.call.term, reply.place.server
        accepted[key] = max(accepted[key], reply.call.covered_index if reply.is_yes else -1)
    for (life, term, peer), streak in streaks.items():
        if streak and accepted[life.server, term, peer] < streak[-1][1].named_index and _is_stuck(streak):
            yield _streak(history, streak)


def _is_stuck(streak: list[tuple[TraceMark, PaperCall]]) -> bool:
    """Whether a leader goes back very slowly, or is refused again and again although no earlier request is lost."""
    got, lowest = min(streak, key=lambda each: (each[1].named_index, each[0].position))
    indexes = {call.named_index for _, call in streak}
    if sum(index + 1 in indexes for index in indexes) >= MANY:
        return True
    later = (each.sent for each in got.life.emitted_between(got.at_ns, got.life.end_ns) if each.sent)
    again = [each for each in later if (each.term, each.target) == (lowest.term, lowest.target)]
    goes_back = any(
        each.kind is APPEND and each.named_index < lowest.named_index and each.reply_fields is None
        for each in again
    )
    return not goes_back and sum(call.request.at_ns > got.at_ns for _, call in streak) >= SEVERAL - 1


def _streak(history: History, streak: list[tuple[TraceMark, PaperCall]]) -> Finding:
    first, last = streak[0][0], streak[-1][0]
    lowest = min(call.named_index for _, call in streak[-SEVERAL:])
    got, call = next(each for each in streak if each[1].named_index == lowest)
    peer, delay = call.target, max(last.at_ns - first.at_ns, STALL_NS if len(streak) >= MANY else 0)
    text = (
        f"S{peer} refused {len(streak)} requests of {got.who} in a row, from t={seconds(first.at_ns)} on. "
        f"They go back to index {lowest}"
    )
    reply = next((each.place for each in history.replies(APPEND) if each.call is call), None)
    if reply and (log := reply.state.log):
        is_compacted = lowest < log.base
        text += (
            f", and the log of S{peer} {f'begins after index {log.base}' if is_compacted else log.at(lowest)}"
        )
        hints = places_to_retry(call.reply_fields)
        if hints and all(hint <= lowest + 1 if is_compacted else hint > lowest for hint in hints.values()):
            key, hint = next(iter(hints.items()))
            text += f". Its refusal asks for index {hint}, which does not help"
            return Finding(
                Breach.USELESS_HINT,
                text,
                Taken(reply, f"^{normalize_name(key)}$"),
                delay,
            )
    advice = None
    if reply and (log := reply.state.log) and lowest < log.base:
        advice = (
            "let a follower skip the entries of a request that its snapshot has, or ask for those after it"
        )
    requests = (each for each in got.life.emitted if each.position > got.position and each.sent)
    again = next((each for each in requests if each.sent and each.sent.target == peer), None)
    if (
        again
        and again.sent
        and again.sent.named_index >= lowest >= (again.state.next or {}).get(peer, lowest + 1)
    ):
        return Finding(Breach.REFUSALS_REPEAT, text, Taken(again, PREV_INDEX), delay, advice=advice)
    return Finding(Breach.REFUSALS_REPEAT, text, Omitted(got, (Field.NEXT,)), delay, advice=advice)


def successes(history: History) -> Iterator[Finding]:
    """After a success, a leader continues behind what the follower has acknowledged."""
    stalled: set[tuple[Life, int, int]] = set()
    for got, call, index in acknowledgements(history):
        peer = call.target
        if (got.life, call.term, peer) in stalled or (call.kind is APPEND and not call.brought_entries):
            continue
        if delay := _never_passed(got, peer, index):
            stalled.add((got.life, call.term, peer))
            name = f"{history.name(Field.NEXT)}[{peer}]"
            text = (
                f"S{peer} acknowledged index {index} {got.when}, but {got.who} did not move {name} beyond it"
            )
            yield Finding(
                Breach.NEXT_NOT_RAISED,
                text,
                Omitted(got, (Field.NEXT,)),
                delay,
            )


def _never_passed(got: TraceMark, peer: int, index: int) -> int:
    return never(got, lambda state: state.next is None or state.next.get(peer, 0) > index)
