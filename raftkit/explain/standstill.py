"""What a group looked like when it made no progress: who led, who was reachable, and what stood still."""

from collections.abc import Iterator

from raftkit.explain.cause import at, listed_servers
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
from raftkit.trace.run_history import RunHistory

LATELY_NS = 2 * SECOND
"""The lab's tester waits so long for one command."""


def who_stood_still(history: RunHistory) -> str:
    """Return some sentences on the end of a run. They state facts, and blame nobody."""
    changes = [each for each in history.events if isinstance(each, Connected | Disconnected | ServerCrashed)]
    by_server, last_change = {each.server: each for each in changes}, changes[-1] if changes else None
    connected = {server for server, change in by_server.items() if type(change) is Connected}
    # Only the time counts since the test last changed who is connected.
    since_ns = (
        max(history.end_ns - LATELY_NS, last_change.at_ns) if last_change else history.end_ns - LATELY_NS
    )
    calls = [call for call in history.calls if call.sent_ns >= since_ns and call.source in connected]
    sentences = [_reachable_text(history, connected, last_change)]
    if leadership := _leadership_text(calls):
        sentences.append(f"in the last {(history.end_ns - since_ns) / SECOND:.1f} s, {leadership}")
    sentences += [step.text for step in who_lacks_what(history)]
    return ". ".join(text[0].upper() + text[1:] for text in sentences)


def _reachable_text(history: RunHistory, connected: set[int], last_change: Event | None) -> str:
    """Say which servers were connected since when, and whether a fault or an unreliable network was still there."""
    if not connected or last_change is None:
        return "no server was connected"
    who = "all servers" if len(connected) == history.size else listed_servers(connected)
    text = f"{who} {'were' if len(connected) > 1 else 'was'} connected since {at(last_change)}"
    is_fault_going_on = len(history.all(FaultBegan)) > len(history.all(FaultEnded))
    if is_fault_going_on:
        text += f", during the {history.all(FaultBegan)[-1].text}"
    is_unreliable = any(each.unreliable for each in history.all(NetworkChanged)[-1:])
    return f"{text}, over an unreliable network" if is_unreliable else text


def _leadership_text(calls: list[Call]) -> str:
    """Say who led the highest term among these calls, and which followers refused all of its requests."""
    from_leaders = [call for call in calls if call.is_from_leader]
    if not from_leaders:
        return _no_leader_text(calls)
    last = max(from_leaders, key=lambda call: call.term or 0)
    text = f"S{last.source} led term {last.term}"
    if (term_count := len({call.term for call in from_leaders})) > 1:
        text += f", the last of {term_count} terms with a leader"
    for follower, count in _refusing_followers([call for call in from_leaders if call.term == last.term]):
        text += f"; S{follower} refused all {count} requests that it answered"
    return text


def _refusing_followers(calls: list[Call]) -> Iterator[tuple[int, int]]:
    """Yield each server that has refused all of these calls that it answered readably, and how many these were."""
    for follower in sorted({call.target for call in calls}):
        answered = [call for call in calls if call.target == follower and call.is_accepted is not None]
        if answered and not any(call.is_accepted for call in answered):
            yield follower, len(answered)


def _no_leader_text(calls: list[Call]) -> str:
    """Say whether there were elections, where nobody sent as a leader; nothing if an unreadable request may have."""
    unreadable = (call for call in calls if call.kind is None or call.term is None)
    if any(not call.is_probe for call in unreadable):  # a probe only tests a server's link to itself
        return ""
    terms = {call.term for call in calls if call.is_vote_request}
    elections = (
        f"there were candidates in {pluralize(len(terms), 'term')}" if terms else "none asked for votes"
    )
    return f"none of them acted as leader, and {elections}"
