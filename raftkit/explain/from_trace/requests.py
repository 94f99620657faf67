"""Raft §5.3: the first stage that is missing on an entry's way.

A leader accepts the entry and sends it. Followers acknowledge it. The leader commits it and says so, and all apply it.
"""

from collections.abc import Iterator
from itertools import takewhile

from raftkit.explain.cause import MANY, Absence, Cause, FailureContext, at, listed_servers, no_request, who
from raftkit.explain.from_trace._calls import acknowledges, announces_commit, first_answers, reaches
from raftkit.explain.from_trace.logs import contradicted_exchange
from raftkit.explain.from_trace.repairs import behind, last_exchanges
from raftkit.model import MS, SECOND
from raftkit.model.paper_rules import COMMIT
from raftkit.support.text import short_repr
from raftkit.trace import Applied, Event, RpcDelivered, RpcSent, SnapshotApplied, Started
from raftkit.trace.calls import Call
from raftkit.trace.history import RunHistory

APPLY_PATIENCE_NS = 100 * MS
"""A server has had enough time to apply an entry so long after it knew that the entry is committed."""
COMMIT_PATIENCE_NS = SECOND
"""A leader has had enough time to commit an entry so long after a majority had it, even if it only polls."""


def missing_stage(context: FailureContext) -> Iterator[Cause]:
    """Follow the first entry that each lagging server lacks, and then the first that the leader has not applied."""
    history = context.history
    for start in history.starts:
        if start.index < 1:
            yield _index_below_one_cause(start)
    for server in behind(history):
        yield from _on_the_way_to(history, server)
    yield from _at_the_leader(history)


# -- an entry that some server has applied, and another has not --------------------


def _on_the_way_to(history: RunHistory, server: int) -> Iterator[Cause]:
    """Yield why a server's next entry has not reached its service: it hangs, has a wrong log, or is not told."""
    yield from _request_not_answered(history, server)
    exchanges = last_exchanges(history, server)
    if exchanges and exchanges[-1].is_accepted:
        yield from contradicted_exchange(history, exchanges[-1])
    if not history.has_own_indexes:  # from here on, the service's indexes are compared with those in messages
        next_index = history.applied_index(server) + 1
        yield from _not_applied(history, server, next_index)
        yield from _not_passed_on(history, server, next_index)


def _request_not_answered(history: RunHistory, server: int) -> Iterator[Cause]:
    """None of the last several AppendEntries that reached a server has been answered: its handler hangs."""
    deliveries = (event for event in reversed(history.of(server)) if type(event) is RpcDelivered)
    appends = (each for event in deliveries if (each := history.handling_of(event)) and each.call.is_append)
    waiting = list(takewhile(lambda each: each.reply is None, appends))
    if len(waiting) >= MANY:
        first = waiting[-1].delivery
        text = (
            f"S{server} has answered none of the {len(waiting)} AppendEntries that it got since {at(first)}"
        )
        yield Cause("request_not_answered", (server,), text, step=first)


def _not_applied(history: RunHistory, server: int, index: int) -> Iterator[Cause]:
    """A server has known for a while that an entry is committed, and has not applied it (Figure 2, All Servers)."""
    restart = history.restart(server)
    own_events = history.of(server, after=restart)
    knew = next((event for event in own_events if _shows_known_commit(history, event, index)), None)
    if knew is None:
        return
    if handling := history.handling_of(knew):
        # If it has accepted that request on another log, then this is the better cause.
        yield from contradicted_exchange(history, handling)
    if history.end_ns - knew.at_ns >= APPLY_PATIENCE_NS:
        yield _not_applied_cause(history, server, index, knew, restart)


def _shows_known_commit(history: RunHistory, event: Event, index: int) -> bool:
    """Whether a server shows that it knows an index to be committed.

    As a leader, it sends that as leader_commit. As a follower, it accepts a request that says so and reaches the index.
    """
    call = history.call_of(event)
    if call is None or not (call.is_append and announces_commit(call, index)):
        return False
    if type(event) is RpcSent:
        return True
    handling = history.ended_handling(event)
    return handling is not None and bool(handling.is_accepted) and reaches(call, index)


def _not_passed_on(history: RunHistory, follower: int, index: int) -> Iterator[Cause]:
    """A leader has applied an entry, and a follower has accepted all of its many requests since. Yet it lacks that.

    If these requests reach the entry, they must have left out that it is committed. Otherwise they left out the entry.
    """
    exchanges = last_exchanges(history, follower)
    if not exchanges:
        return
    last = exchanges[-1].call
    applied = next((event for event in history.of(last.source) if _gives_to_service(event, index)), None)
    if applied is None:
        return
    since = [each for each in exchanges if each.call.sent_ns > applied.at_ns]
    if len(since) < MANY or not all(each.is_accepted for each in since):
        return
    word = _commit_not_sent_cause if reaches(last, index) else _entry_not_passed_on_cause
    yield word(history, index, applied, since[0].call, last)


def _gives_to_service(event: Event, index: int) -> bool:
    """Whether a server applies an index or a later one, as an entry or in a snapshot."""
    return isinstance(event, Applied | SnapshotApplied) and event.index >= index


def _may_announce_commit(call: Call, index: int) -> bool | None:
    """Whether a call is an AppendEntries that says that an index is committed; None if that cannot be read."""
    if not call.is_append:
        return False
    return None if call.leader_commit is None else call.leader_commit >= index


# -- an entry that not even the leader has applied ---------------------------------


def _at_the_leader(history: RunHistory) -> Iterator[Cause]:
    """Yield why the last leader has not applied the first command of its term that it still lacks."""
    if not history.appends or history.has_own_indexes:
        return
    leader, term = history.appends[-1].source, history.appends[-1].term
    own_starts = (each for each in history.starts if (each.server, each.term) == (leader, term))
    start = next((each for each in own_starts if each.index > history.applied_index(leader)), None)
    if start is None:
        return
    sent = [call for call in history.sent_by(leader) if call.term == term and not call.is_vote_request]
    yield from _entry_not_sent(history, start, sent)
    yield from _majority_ignored(history, start)


def _entry_not_sent(history: RunHistory, start: Started, sent_in_term: list[Call]) -> Iterator[Cause]:
    """Propose that a leader has never sent an entry, if it has sent many requests since it accepted the command."""
    later = [call for call in sent_in_term if call.sent_ns > start.at_ns]
    if len(later) >= MANY:
        yield _entry_not_sent_cause(history, start, later)


def _majority_ignored(history: RunHistory, start: Started) -> Iterator[Cause]:
    """A leader has long had a majority's acknowledgements for an entry of its term, and so must commit it."""
    appends = history.appends_of(start.server, start.term)
    answers = first_answers(
        call for call in appends if acknowledges(call, start.index) and call.target != start.server
    )
    copies = len(answers) + 1  # the leader has one, too
    if not answers or copies < history.quorum.majority:
        return
    deciding_answer = history.completing_majority(answers.values())
    if history.end_ns - deciding_answer.at_ns >= COMMIT_PATIENCE_NS:
        later = [call for call in appends if call.sent_ns > deciding_answer.at_ns]
        yield _majority_ignored_cause(history, start, {start.server, *answers}, deciding_answer, later)


# -- wording -----------------------------------------------------------------------


def _index_below_one_cause(start: Started) -> Cause:
    """Say that start() has returned an index before the first one."""
    text = f"{who(start)}: start() accepted a command, but returned index {start.index}, which is not a valid log index"
    advice = "return the index of the new entry from start(); the first entry has index 1"
    return Cause("index_below_one", (start.server,), text, advice, start)


def _not_applied_cause(
    history: RunHistory, server: int, index: int, knew: Event, restart: Event | None
) -> Cause:
    """Say how a server knew that an index is committed, and claim that it has not applied it since its restart."""
    if type(knew) is RpcSent:
        how = f"it told S{knew.target} that index {index} is committed"
    else:
        how = f"it accepted an AppendEntries that says that index {index} is committed"
    text = f"{who(knew)}: {how}, but its service has not received this entry"
    if not history.all(Applied):
        text += ". No server has ever applied anything"
    never_applied = Absence(server, lambda event: _gives_to_service(event, index), restart)
    return Cause("not_applied", (server,), text, step=knew, absences=[never_applied])


def _no_request_since_text(index: int, first: Call) -> str:
    return f"S{first.source} has applied index {index}. But since {at(first.request)}, no request to S{first.target}"


def _commit_not_sent_cause(history: RunHistory, index: int, applied: Event, first: Call, last: Call) -> Cause:
    """Claim that no request to a follower, from ``first`` on, has said that an index is committed."""
    leader, follower = last.source, last.target

    def tells_follower(call: Call) -> bool | None:
        return call.target == follower and _may_announce_commit(call, index)

    return Cause(
        "commit_not_sent",
        (leader, follower),
        f"{_no_request_since_text(index, first)} says that it is committed: the last one has "
        f"leader_commit={last.leader_commit}",
        "send commit_index as leader_commit in every AppendEntries, including heartbeats",
        step=last.request,
        proofs=[applied],
        absences=[no_request(history, leader, tells_follower, first.request)],
    )


def _entry_not_passed_on_cause(
    history: RunHistory, index: int, applied: Event, first: Call, last: Call
) -> Cause:
    """Claim that no request to a follower, from ``first`` on, has carried a committed entry that it lacks."""
    leader, follower = last.source, last.target

    def brings_entry(call: Call) -> bool | None:
        return call.target == follower and call.carries(index)

    return Cause(
        "entry_not_sent",
        (leader, follower),
        f"{_no_request_since_text(index, first)} has this entry: the last one ends at "
        f"index {last.last_index}",
        "send a follower the entries from its next_index onward, even when there is no new command",
        step=last.request,
        proofs=[applied],
        absences=[no_request(history, leader, brings_entry, first.request)],
    )


def _entry_not_sent_cause(history: RunHistory, start: Started, later: list[Call]) -> Cause:
    """Claim that no request of a leader's term has carried a command that it accepted."""

    def brings_entry(call: Call) -> bool | None:
        return call.term in (None, start.term) and call.carries(start.index)

    return Cause(
        "entry_not_sent",
        (start.server,),
        f"{who(start)}: it accepted {short_repr(start.command)} at index {start.index}, but none of its "
        f"{len(later):,} requests since then has an entry at that index",
        "send each follower all entries from its next_index onward",
        step=start,
        proofs=[later[-1].request],
        absences=[no_request(history, start.server, brings_entry)],
    )


def _majority_ignored_cause(
    history: RunHistory, start: Started, holders: set[int], deciding_answer: Event, later: list[Call]
) -> Cause:
    """Say who has an entry, and claim that its leader has neither applied it nor announced it as committed."""
    leader, index = start.server, start.index

    def announces(call: Call) -> bool | None:
        return call.term == start.term and _may_announce_commit(call, index)

    return Cause(
        "majority_ignored",
        (leader,),
        f"{who(deciding_answer)}: a majority had acknowledged index {index} of its term {start.term}. "
        f"{listed_servers(holders)} have it, but S{leader} has neither applied it nor said that it is committed",
        step=deciding_answer,
        proofs=[start, *(call.request for call in later[-1:])],
        absences=[
            no_request(history, leader, announces, start),
            Absence(leader, lambda event: type(event) is Applied and event.index >= index, start),
        ],
        rule=COMMIT,
    )
