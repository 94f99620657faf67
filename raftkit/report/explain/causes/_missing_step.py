"""The step that is missing on an entry's way: known to a majority and not committed, or never sent to a follower."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from itertools import takewhile
from typing import Any

from raftkit.model import SECOND, Quorum, seconds
from raftkit.paper_rules import AFTER_A_SNAPSHOT, COMMIT
from raftkit.report.explain._cause import UNKNOWN, Cause, Proof
from raftkit.report.explain._messages import entry_at
from raftkit.report.explain.causes._append_calls import AppendCall
from raftkit.report.explain.moments._progress import reached_by
from raftkit.text import short_repr
from raftkit.trace import Applied, Event, RpcAnswered, RpcReplied, RpcSent, Started, TestBegan
from raftkit.trace.messages import MessageKind, flag, kind_of, message_name, number
from raftkit.trace.messages import field as message_field

PATIENCE_NS = SECOND
"""A leader commits at once what a majority has acknowledged. After this time it does not."""
MANY = 3
"""This many equal messages are not a coincidence."""

COUNT_ITSELF = "the leader must count itself, too: {majority} of {servers} servers are a majority"
NOT_ALL = "do not wait for all servers: {majority} of {servers} are enough, the leader included"
NEVER = "on success, raise match_index; then commit the last entry of the current term that a majority has"
FROM_ONE = "append the command to the log before you return its index: the first entry has index 1"
SEND = "put all entries from next_index to the end of the log into the AppendEntries"
AFTER_SUCCESS = "after a success, set next_index to prev_log_index + len(entries) + 1"
AFTER_SNAPSHOT = "after the answer to a snapshot, set next_index to last_included_index + 1"


@dataclass(slots=True)
class _Entry:
    """An entry of a leader's own term.

    Attributes:
        known_ns: By follower, when the leader first had its acknowledgement.
        committed_ns: When the leader first showed that it had committed the entry.
    """

    leader: int
    term: int
    index: int
    command: Any
    known_ns: dict[int, int] = field(default_factory=dict)
    committed_ns: int | None = None

    def count(self, at_ns: int) -> int:
        """How many servers had it then, as far as the leader knew."""
        return 1 + sum(known_ns <= at_ns for known_ns in self.known_ns.values())


def cause_of_no_commit(events: Sequence[Event], calls: Sequence[AppendCall]) -> Cause:
    """Return which entry the last leader does not commit, though a majority has acknowledged it."""
    servers = next((event.servers for event in events if type(event) is TestBegan), 0)
    entries = list(_entries(events, calls))
    last = next((call for call in reversed(calls) if call.request.source != call.target), None)
    if last is None or number(last.request.args, "commit") is None:
        return UNKNOWN
    leader, term, end_ns = last.source, last.term, events[-1].at_ns
    majority = Quorum.of_size(servers).majority
    for entry in entries:
        if (entry.leader, entry.term) != (leader, term) or entry.committed_ns is not None:
            continue
        known = sorted((known_ns, follower) for follower, known_ns in entry.known_ns.items())
        if len(known) + 1 < majority:
            return UNKNOWN
        since_ns = known[majority - 2][0]
        told = sum(call.source == leader and call.request.at_ns > since_ns for call in calls)
        if end_ns - since_ns < PATIENCE_NS or told < MANY or not _is_sent_as(entry, calls):
            return UNKNOWN
        having = [f"S{leader}", *(f"S{follower}" for _, follower in known)]
        text = (
            f"Entry {entry.index} has been on {_and(having)}, {len(having)} of {servers} servers, since "
            f"t={seconds(since_ns)}. After {(end_ns - since_ns) / SECOND:.1f} s, leader S{leader} still has not "
            "committed it."
        )
        why = _why(text, entries, len(having), servers)
        return replace(
            why,
            rule=COMMIT,
            proofs=_not_committed(events, calls, entry, since_ns, f"{len(having)} of {servers}"),
        )
    return UNKNOWN


def _not_committed(
    events: Sequence[Event], calls: Sequence[AppendCall], entry: _Entry, since_ns: int, count: str
) -> tuple[Proof, ...]:
    """The reply with which a majority has an entry, and the next message, which still does not say so."""
    leader, index = entry.leader, entry.index
    last = next(
        call
        for call in calls
        if (call.source, call.term, call.answered_ns) == (leader, entry.term, since_ns)
        and call.accepted
        and call.last >= index
    )
    since = [call for call in calls if call.source == leader and call.request.at_ns > since_ns]
    later = next((call for call in since if call.target == last.target), since[0])
    follower = last.target
    taken = next(
        event
        for event in events
        if type(event) is Started and (event.server, event.term, event.index) == (leader, entry.term, index)
    )
    reply = next(event for event in events if type(event) is RpcReplied and event.call == last.request.call)
    return (
        Proof(taken, f"S{leader} accepted {short_repr(taken.command)} as entry {index}, term {entry.term}"),
        Proof(last.request, f"S{leader} → S{follower}  AppendEntries with entry {index}"),
        Proof(reply, f"S{follower} → S{leader}  success: {count} servers have entry {index}"),
        Proof(
            later.request,
            f"S{leader} → S{later.target}  AppendEntries, still with leader_commit={later.commit}",
        ),
    )


def _is_sent_as(entry: _Entry, calls: Sequence[AppendCall]) -> bool:
    """Whether messages give it the index that the service has; a library may have entries of its own."""
    return any(
        message_field(entry_at(call.request, entry.index), "command") == entry.command
        for call in calls
        if call.source == entry.leader
    )


def _why(text: str, entries: Sequence[_Entry], having: int, servers: int) -> Cause:
    """What the entries that were committed prove of the way in which leaders count."""
    majority = Quorum.of_size(servers).majority
    fewest = min(
        (entry.count(entry.committed_ns) for entry in entries if entry.committed_ns is not None), default=None
    )
    if fewest is None or fewest <= majority:
        return Cause(text, NEVER)
    advice = NOT_ALL if having > majority else COUNT_ITSELF
    return Cause(text, advice.format(majority=majority, servers=servers))


def _entries(events: Sequence[Event], calls: Sequence[AppendCall]) -> Iterator[_Entry]:
    """What leaders took in and knew to be on other servers, in the order in which they took it."""
    own: dict[tuple[int, int], list[_Entry]] = defaultdict(list)
    for event in events:
        if type(event) is Started and event.accepted:
            own[event.server, event.term].append(_Entry(event.server, event.term, event.index, event.command))
    applied: dict[tuple[int, int], int] = {}
    for event in events:
        if type(event) is Applied:
            applied.setdefault((event.server, event.index), event.at_ns)
    commits: dict[tuple[int, int], list[tuple[int, int]]] = defaultdict(list)
    for call in calls:
        if call.accepted and call.answered_ns is not None and call.target != call.source:
            for entry in own.get((call.source, call.term), ()):
                if entry.index <= call.last:
                    known_ns = entry.known_ns.get(call.target, call.answered_ns)
                    entry.known_ns[call.target] = min(known_ns, call.answered_ns)
        if not (said := commits[call.source, call.term]) or call.commit > said[-1][0]:
            said.append((call.commit, call.request.at_ns))
    for reign, entries in own.items():
        for entry in entries:
            shown = [at_ns for commit, at_ns in commits[reign] if commit >= entry.index][:1]
            if (entry.leader, entry.index) in applied:
                shown.append(applied[entry.leader, entry.index])
            entry.committed_ns = min(shown, default=None)
            yield entry


def cause_of_no_entry(events: Sequence[Event], calls: Sequence[AppendCall]) -> Cause:
    """Return which command a leader accepted and did not append, or sends to no follower."""
    taken = next((event for event in reversed(events) if type(event) is Started and event.accepted), None)
    if taken is None:
        return UNKNOWN
    who = f"S{taken.server} accepted {short_repr(taken.command)} at t={seconds(taken.at_ns)}"
    if taken.index < 1:
        return Cause(f"{who}, but start() returned index {taken.index}, where no entry can be", FROM_ONE)
    since = [call for call in calls if call.source == taken.server and call.request.at_ns > taken.at_ns]
    if len(since) < MANY or any(
        call.prev < taken.index <= call.last or call.term != taken.term for call in since
    ):
        return UNKNOWN
    ends = [call.last for call in since if call.prev < taken.index]
    what = f"end at index {max(ends)}" if len(ends) == len(since) else f"do not contain entry {taken.index}"
    return Cause(
        f"{who} as entry {taken.index}, but has not sent this entry to any server. Its {len(since)} AppendEntries "
        f"since then {what}",
        SEND,
    )


def cause_of_repetition(events: Sequence[Event], calls: Sequence[AppendCall], last: RpcSent) -> Cause:
    """Return what a leader sends a follower again and again, though that accepts it."""
    way = last.source, last.target
    sent = [call for call in calls if (call.source, call.target) == way and call.answered_ns is not None]
    if not sent:
        return UNKNOWN
    place = sent[-1].prev, sent[-1].last
    same = list(takewhile(lambda call: call.accepted and (call.prev, call.last) == place, reversed(sent)))
    if len(same) < MANY:
        return UNKNOWN
    prev, end = place
    text = (
        f"S{last.target} has accepted the same AppendEntries from S{last.source} {len(same):,} times since "
    )
    text += f"t={seconds(same[-1].request.at_ns)}"
    if end > prev:
        what = f"entry {end}" if end == prev + 1 else f"entries {prev + 1} to {end}"
        return Cause(
            f"{text}. The message contains {what}. S{last.source} never sends the next entries", AFTER_SUCCESS
        )
    own = [e.index for e in events if type(e) is Started and e.accepted and e.server == last.source]
    if max(own, default=0) <= prev:
        return UNKNOWN  # a heartbeat: there is nothing to send
    return Cause(
        f"{text}. The message has no entries, though S{last.source} has entry {prev + 1} to send", SEND
    )


def _and(names: Sequence[str]) -> str:
    *others, last = names
    return f"{', '.join(others)} and {last}" if others else last


def cause_of_same_snapshot(events: Sequence[Event], calls: Sequence[AppendCall]) -> Cause:
    """Return to whom a leader sends one snapshot again and again, and never what follows it."""
    reached = reached_by(events)
    most = max((index for index, _ in reached.values()), default=0)
    behind = [server for server in reached if reached[server][0] < most]
    for server in sorted(behind, key=lambda server: (reached[server][0], server)):
        if cause := _same_snapshot(events, calls, server):
            return cause
    return UNKNOWN


def _same_snapshot(events: Sequence[Event], calls: Sequence[AppendCall], server: int) -> Cause:
    """The last requests to a server are one snapshot, which it answers; heartbeats may be among them."""
    answered = {event.call for event in events if type(event) is RpcAnswered and event.target == server}
    refused = {
        event.call
        for event in events
        if type(event) is RpcReplied and event.target == server and flag(event.reply, "success") is False
    }
    heartbeats = {call.request.call for call in calls if call.last == call.prev}
    same: list[RpcSent] = []
    for event in reversed(events):
        if type(event) is not RpcSent or event.target != server or event.source == server:
            continue
        if kind_of(event.method) is MessageKind.INSTALL_SNAPSHOT:
            if same and (event.source, event.args) != (same[0].source, same[0].args):
                break
            same.append(event)
        elif event.call not in heartbeats or event.call in refused:
            break
    taken = [event for event in same if event.call in answered]
    if len(taken) < MANY or any(event.call in refused for event in taken):
        return UNKNOWN
    last = number(same[0].args, "included_index")
    if last is None:
        return UNKNOWN
    leader, first = same[0].source, taken[-1]
    reply = next(
        event for event in events if isinstance(event, RpcReplied | RpcAnswered) and event.call == first.call
    )
    again = next((event for event in reversed(same) if event.at_ns > reply.at_ns), same[0])
    way = f"S{leader} → S{server}  "
    return Cause(
        f"Since t={seconds(first.at_ns)}, S{leader} has sent S{server} the same snapshot {len(same):,} times. The "
        f"snapshot ends at index {last}. S{server} answers, but S{leader} never sends it entry {last + 1}.",
        AFTER_SNAPSHOT,
        AFTER_A_SNAPSHOT,
        (
            Proof(first, f"{way}{message_name(first.method)} up to index {last}"),
            Proof(reply, f"S{server} → S{leader}  answered {message_name(first.method)}"),
            Proof(again, f"{way}the same snapshot again, up to index {last}, and not entry {last + 1}"),
        ),
    )
