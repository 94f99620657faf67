"""A leader that adds entries to next_index for each answer, though two answers may be about the same entries."""

from collections.abc import Iterator, Sequence

from raftkit.model import Failure, seconds
from raftkit.paper_rules import COMMIT
from raftkit.report.explain._cause import UNKNOWN, Cause
from raftkit.report.explain.causes._append_calls import AppendCall, append_calls
from raftkit.report.explain.causes._late_answers import wanted_indexes
from raftkit.trace import Event

FROM_REQUEST = (
    "set match_index to the request's prev_log_index + len(entries), and next_index to match_index + 1"
)


def moved_twice(events: Sequence[Event], server: int, failure: Failure) -> Cause:
    """Return the answer that has moved next_index to where a leader has looked for an entry."""
    wanted = wanted_indexes(failure)
    calls = [call for call in append_calls(events) if call.source == server] if wanted else []
    term = max((call.term for call in calls), default=0)
    now = [call for call in calls if call.term == term]
    end = max((call.last for call in now), default=0)
    for call, reached in added_again(now):
        if reached > end and wanted & {reached, reached + 1}:
            return Cause(
                f"S{server} at t={seconds(call.answered_ns or 0)}: {_told(call)}", FROM_REQUEST, COMMIT
            )
    return UNKNOWN


def counted_twice(calls: Sequence[AppendCall], index: int, having: set[int]) -> str:
    """The answer that has moved next_index past an index, of a server that does not have it; empty if there is none."""
    found = (call for call, reached in added_again(calls) if reached >= index and call.target not in having)
    return next((_told(call) for call in found), "")


def added_again(calls: Sequence[AppendCall]) -> Iterator[tuple[AppendCall, int]]:
    """Each answer about entries that next_index had passed, and the index in front of next_index if they are added.

    ``calls`` are a leader's in one term. Each request tells where next_index was when it was sent.
    """
    answered = [
        call for call in calls if call.accepted and call.answered_ns is not None and call.last > call.prev
    ]
    moments = [(call.request.at_ns, False, call) for call in calls]
    moments += [(call.answered_ns or 0, True, call) for call in answered]
    before: dict[int, int] = {}
    for _, is_answer, call in sorted(moments, key=lambda moment: moment[:2]):
        if not is_answer:
            before[call.target] = call.prev
            continue
        was = before[call.target]
        before[call.target] = was + call.last - call.prev
        if call.prev < was:
            yield call, before[call.target]


def _told(call: AppendCall) -> str:
    entries = (
        f"entry {call.last}" if call.last == call.prev + 1 else f"entries {call.prev + 1} to {call.last}"
    )
    return (
        f"S{call.target} accepted {entries} twice, and S{call.source} increased next_index for both answers"
    )
