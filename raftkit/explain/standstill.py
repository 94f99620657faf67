"""What a group looked like when it made no progress: who led, who was reachable, and what stood still."""

from raftkit.explain.cause import at, listed_servers
from raftkit.explain.history import RunHistory
from raftkit.explain.moments._servers import who_lacks_what
from raftkit.model import SECOND
from raftkit.support.text import pluralize
from raftkit.trace import (
    Connected,
    Disconnected,
    Event,
    FaultBegan,
    FaultEnded,
    NetworkChanged,
    ServerCrashed,
)
from raftkit.trace.calls import Call

LATELY_NS = 2 * SECOND
"""The lab's tester waits so long for one command."""


def who_stood_still(history: RunHistory) -> str:
    """Return some sentences on the end of a run. They state facts, and blame nobody."""
    changes = [each for each in history.events if isinstance(each, Connected | Disconnected | ServerCrashed)]
    connected = {server for server, last in {e.server: e for e in changes}.items() if type(last) is Connected}
    since_ns = max([history.end_ns - LATELY_NS, *(each.at_ns for each in changes[-1:])])
    calls = [call for call in history.calls if call.request.at_ns >= since_ns and call.source in connected]
    sentences = [
        _reachable(history, connected, changes[-1] if changes else None),
        _leadership(calls, history.end_ns - since_ns),
        *(step.text for step in who_lacks_what(history)),
    ]
    return ". ".join(text[0].upper() + text[1:] for text in sentences if text)


def _reachable(history: RunHistory, connected: set[int], change: Event | None) -> str:
    if not (connected and change):
        return "no server was connected"
    who = "all servers" if len(connected) == history.size else listed_servers(connected)
    text = f"{who} {'were' if len(connected) > 1 else 'was'} connected since {at(change)}"
    if len(history.all(FaultBegan)) > len(history.all(FaultEnded)):
        text += f", in the {history.all(FaultBegan)[-1].text}"
    is_unreliable = any(each.unreliable for each in history.all(NetworkChanged)[-1:])
    return f"{text}, by an unreliable network" if is_unreliable else text


def _leadership(calls: list[Call], span_ns: int) -> str:
    lately = f"in the last {span_ns / SECOND:.1f} s"
    leading = [call for call in calls if (call.is_append or call.is_snapshot) and call.term is not None]
    ballots = {call.term for call in calls if call.is_vote_request}
    if not leading:
        if any(call.kind is None or call.term is None for call in calls):
            return ""
        elections = (
            f"there were candidates in {pluralize(len(ballots), 'term')}"
            if ballots
            else "none asked for votes"
        )
        return f"{lately}, none of them sent as a leader, and {elections}"
    last = max(leading, key=lambda call: call.term or 0)
    terms = len({call.term for call in leading})
    text = f"{lately}, S{last.source} led term {last.term}"
    text += f", the last of {terms} with a leader" if terms > 1 else ""
    own = [call for call in leading if call.term == last.term]
    for follower in sorted({call.target for call in own}):
        answered = [call for call in own if call.target == follower and call.is_accepted is not None]
        if answered and not any(call.is_accepted for call in answered):
            text += f"; S{follower} refused all {len(answered)} requests that it answered"
    return text
