"""The story of a server that stands still or broke: what it did last, the last elections, and the traffic."""

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Iterable, Sequence

from raftkit.explain.cause import listed_servers
from raftkit.explain.from_trace.timers import Candidacy, candidacies, recent_candidacies, recent_since
from raftkit.explain.moments._servers import step_of
from raftkit.explain.wording import duplicate_text, name_of, request_text
from raftkit.model import MS, SECOND, ExplanationStep, seconds
from raftkit.trace import (
    Applied,
    Event,
    Logged,
    Raised,
    RpcAnswered,
    RpcFailed,
    RpcReplied,
    RpcSent,
    SnapshotTaken,
    Started,
)
from raftkit.trace.calls import Call, Handling
from raftkit.trace.history import RunHistory

ACTIONS = (Applied, SnapshotTaken, RpcReplied, RpcSent, Logged)
"""What a server does by itself."""
MOST_MOMENTS = 5
RECENT_NS = SECOND
"""What it did longer ago had no part in it."""
TERMS_TOLD = 3
MOST = 6
WORTH = 10
"""A sender with less than a tenth of the busiest sender's traffic is not listed."""
SOON_NS = 1 * MS
"""What is sent so soon after an answer is sent because of it."""
WINDOW_NS = 5 * SECOND
"""How far back from the end the messages to followers are told."""


def standstill(history: RunHistory, server: int, end: Event | None) -> list[ExplanationStep]:
    """Tell the last steps of a server up to ``end`` or its exception, and the requests that it never answered."""
    own = [event for event in history.of(server) if type(event) is not Raised]
    if not own:
        return []
    told = _last_steps(history, own, end or own[-1])
    unanswered = [each for event in own if (each := history.handling_of(event)) and each.reply is None]
    if unanswered:
        told.append(_unanswered_step(history, unanswered))
    return sorted(told, key=lambda moment: moment.line)


def _last_steps(history: RunHistory, own: list[Event], end: Event) -> list[ExplanationStep]:
    """Return a server's last few steps from a second before ``end`` on. What it repeats is told once."""
    told: list[ExplanationStep] = []
    for event in own:
        if event.at_ns < end.at_ns - RECENT_NS or not _is_worth_telling(history, event, is_end=event is end):
            continue
        step = _step(history, event)
        if told and told[-1].text == step.text:
            told.pop()
        told.append(step)
    return told[-MOST_MOMENTS:]


def _is_worth_telling(history: RunHistory, event: Event, *, is_end: bool) -> bool:
    """Whether an event is an action of a server, or else the very answer or failed call after which it stopped."""
    call = history.call_of(event)
    if type(event) is RpcSent and call and not call.handlings:
        return False  # a lost message led to nothing
    if type(event) is Started:
        return event.accepted
    ends_a_call = call is not None and isinstance(event, RpcAnswered | RpcFailed)
    return isinstance(event, ACTIONS) or (is_end and ends_a_call)


def _step(history: RunHistory, event: Event) -> ExplanationStep:
    """Return an event as a moment. For snapshot(), add what makes it a usual part of a deadlock."""
    if type(event) is not SnapshotTaken:
        return step_of(history, event)
    called = f"its service called snapshot({event.index}, ...)"
    text = f"S{event.server}: {called}, and reads nothing from apply_ch until this call returns"
    return step_of(history, event, text)


def _unanswered_step(history: RunHistory, unanswered: list[Handling]) -> ExplanationStep:
    """Tell the first request whose handler never returned, and how many more there were."""
    first, call = unanswered[0], unanswered[0].call
    text = f"{request_text(call)}; it arrived, but was never answered"
    if first.is_duplicate:
        text += f"; {duplicate_text(first)}"
    if len(unanswered) > 1:
        text += f"; {len(unanswered) - 1} later messages were not answered either"
    return step_of(history, first.delivery, text, (call.source, call.target))


def last_elections(history: RunHistory) -> list[ExplanationStep]:
    """Tell in which terms there were elections lately, and list the candidates of the last ones.

    If there was none lately, the last election of the run is listed.
    """
    everyone = candidacies(history)
    terms = sorted({each.term for each in recent_candidacies(history)})
    listed_terms = terms[-TERMS_TOLD:] or [each.term for each in everyone[-1:]]
    summary = ExplanationStep(text=f"Since t={seconds(recent_since(history))}, {_terms_text(terms)}.")
    return [summary, *(_candidacy_step(history, each) for each in everyone if each.term in listed_terms)]


def _terms_text(terms: list[int]) -> str:
    if not terms:
        return "raftkit has seen no new candidate"
    which = f"term {terms[0]}" if len(terms) == 1 else f"{len(terms)} terms: {terms[0]} to {terms[-1]}"
    return f"there were elections in {which}"


def _candidacy_step(history: RunHistory, candidacy: Candidacy) -> ExplanationStep:
    """Tell that a server started an election, whose votes it got, and whose were granted but did not arrive."""
    granted = [call for call in candidacy.calls if call.is_accepted]
    voters = {candidacy.server, *(call.target for call in granted if call.answer)}
    votes = ", ".join(f"S{voter}" for voter in sorted(voters))
    text = f"S{candidacy.server} became a candidate in term {candidacy.term}; votes from {votes}"
    if unheard := {call.target for call in granted} - voters:
        text += f"; granted by {listed_servers(unheard)}, but not received"
    return step_of(history, candidacy.request, text)


def streams(calls: Iterable[Call]) -> list[list[Call]]:
    """Return the calls by sender, receiver and method; the largest groups first, and only these."""
    groups: dict[tuple[int, int, str], list[Call]] = defaultdict(list)
    for call in calls:
        groups[call.source, call.target, call.request.method].append(call)
    return [groups[way] for way in sorted(groups, key=lambda way: (-len(groups[way]), way))[:MOST]]


def busiest(history: RunHistory) -> list[ExplanationStep]:
    """Tell the busiest senders by method and target: their pace, their load, and what triggers them."""
    top = streams(history.calls)
    return _steps(history, [(calls, load_text(calls)) for calls in top if WORTH * len(calls) >= len(top[0])])


def followers(history: RunHistory, index: int | None, follower: int | None) -> list[ExplanationStep]:
    """Tell what was sent to a follower, or to all of them, in the last seconds."""
    recent = (call for call in history.appends if history.is_recent(call.request, WINDOW_NS))
    top = streams(call for call in recent if follower in (None, call.target))
    return _steps(history, [(calls, _appends_text(calls, index)) for calls in top])


def _steps(history: RunHistory, texts: Iterable[tuple[Sequence[Call], str]]) -> list[ExplanationStep]:
    """Return one moment for each group of calls, at its first request."""
    steps = (
        step_of(history, calls[0].request, f"until the end: {text}", (calls[0].source, calls[0].target))
        for calls, text in texts
    )
    return sorted(steps, key=lambda step: step.line)


def load_text(calls: Sequence[Call]) -> str:
    """Say how many calls of one kind there were, how large, and how fast; and what suggests that they were needless."""
    count, first = len(calls), calls[0]
    parts = [f"{count:,} {name_of(first)}, {sum(call.request.bytes for call in calls):,} bytes"]
    if count > 1:
        parts.append(f"one every {(calls[-1].sent_ns - first.sent_ns) / (count - 1) / MS:.1f} ms")
    if empty := sum(call.is_heartbeat for call in calls):
        parts.append("all without entries" if empty == count else f"{empty:,} without entries")
    if 2 * (at_once := _count_without_pause(calls)) > count:
        parts.append(f"{at_once:,} of them immediately after the previous call had ended")
    if again := _count_sent_again(calls):
        parts.append(f"{again:,} with entries that S{first.target} had already acknowledged")
    return "; ".join(parts)


def _count_without_pause(calls: Sequence[Call]) -> int:
    """Count the calls that began in the moment after another of them had ended, as in a loop that never sleeps."""
    ends_ns = sorted(call.end.at_ns for call in calls if call.end)

    def follows_an_end(call: Call) -> bool:
        return bisect_left(ends_ns, call.sent_ns - SOON_NS) < bisect_right(ends_ns, call.sent_ns)

    return sum(map(follows_an_end, calls))


def _count_sent_again(calls: Sequence[Call]) -> int:
    """Count the requests with entries that began before an index whose acknowledgement had reached the sender."""
    sendings = [(call.sent_ns, False, call) for call in calls if not call.is_heartbeat]
    answers = [(call.answer.at_ns, True, call) for call in calls if call.answer and call.is_accepted]
    acknowledged_index = count = 0
    # At the same time, a request comes first: it may have been made before that answer was read.
    for _, is_answer, call in sorted(sendings + answers, key=lambda moment: moment[:2]):
        if is_answer:
            acknowledged_index = max(acknowledged_index, call.last_index or 0)
        elif call.prev_index is not None:
            count += call.prev_index < acknowledged_index
    return count


def _appends_text(calls: Sequence[Call], index: int | None) -> str:
    """Say how many AppendEntries there were, what they carried, and how they ended."""
    parts = [f"{len(calls):,} {name_of(calls[0])}", *_contents_texts(calls, index), _outcomes_text(calls)]
    return "; ".join(filter(None, parts))


def _contents_texts(calls: Sequence[Call], index: int | None) -> list[str]:
    """Say where in the log these requests began, how many were heartbeats, and how many had the entry at an index."""
    places = sorted({call.prev_index for call in calls if call.prev_index is not None})
    if not places:
        return []
    span = f"{places[0]} to {places[-1]}" if len(places) > 1 else f"{places[0]}"
    texts = [f"after index {span}", f"{sum(call.is_heartbeat for call in calls):,} without entries"]
    if index is not None:
        texts.append(f"{sum(bool(call.carries(index)) for call in calls) or 'none'} with index {index}")
    return texts


def _outcomes_text(calls: Sequence[Call]) -> str:
    """``3 accepted, 1 failed``; empty if there were answers, but none can be read."""
    counts = {
        "accepted": sum(call.is_accepted is True for call in calls),
        "refused": sum(call.is_accepted is False for call in calls),
        "failed": sum(type(call.end) is RpcFailed for call in calls),
    }
    if outcomes := ", ".join(f"{count:,} {how}" for how, count in counts.items() if count):
        return outcomes
    return "" if any(call.answer for call in calls) else "none answered"
