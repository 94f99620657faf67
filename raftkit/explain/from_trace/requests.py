"""Raft §5.3: the first stage that is missing on an entry's way.

A leader accepts the entry and sends it. Followers acknowledge it. The leader commits it and says so, and all apply it.
"""

from collections.abc import Iterator
from itertools import takewhile

from raftkit.explain.cause import MANY, Absence, Cause, FailureContext, at, no_request, who
from raftkit.explain.from_trace.logs import contradicted_exchange
from raftkit.explain.from_trace.repairs import behind, last_exchanges
from raftkit.explain.history import RunHistory
from raftkit.model import MS, SECOND
from raftkit.model.paper_rules import COMMIT
from raftkit.support.text import listed, short_repr
from raftkit.trace import Applied, Event, RpcDelivered, RpcReplied, RpcSent, SnapshotApplied, Started
from raftkit.trace.calls import Call

PATIENCE_NS = 100 * MS
"""What should be done at once is not done after this time."""


def missing_stage(context: FailureContext) -> Iterator[Cause]:
    """Follow the first entry that a server lacks, and then the leader's first entry that no server has applied."""
    history = context.history
    for wrong in (each for each in history.starts if each.index < 1):
        text = f"{who(wrong)}: start() accepted a command, but returned index {wrong.index}, where no entry can be"
        advice = "let start() return the index of the new entry, and give the first entry index 1"
        yield Cause("index_below_one", (wrong.server,), text, advice, wrong)
    for server in behind(history):
        yield from _not_answered(history, server)
        for last in last_exchanges(history, server)[-1:]:
            if last.is_accepted:
                yield from contradicted_exchange(history, last)
        if not history.has_own_indexes:
            index = history.reached[server][0] + 1
            yield from _not_applied(history, server, index)
            yield from _not_brought(history, server, index)
    last_call = next((call for call in reversed(history.calls) if call.is_append), None)
    if last_call is None or history.has_own_indexes:
        return
    reign = [
        call
        for call in history.calls
        if (call.source, call.term) == (last_call.source, last_call.term) and not call.is_vote_request
    ]
    applied = history.reached.get(last_call.source, (0,))[0]
    own = (each for each in history.starts if (each.server, each.term) == (last_call.source, last_call.term))
    if start := next((each for each in own if each.index > applied), None):
        yield from _not_sent(history, start, reign)
        yield from _not_committed(history, start, reign)


def _not_answered(history: RunHistory, server: int) -> Iterator[Cause]:
    deliveries = (event for event in reversed(history.of(server)) if type(event) is RpcDelivered)
    handlings = (each for event in deliveries if (each := history.handling_of(event)) and each.call.is_append)
    waiting = list(takewhile(lambda each: each.reply is None, handlings))
    if len(waiting) >= MANY:
        first = waiting[-1]
        yield Cause(
            "request_not_answered",
            (server,),
            f"S{server} has answered none of the {len(waiting)} AppendEntries that it got since {at(first.delivery)}",
            step=first.delivery,
        )


def _not_applied(history: RunHistory, server: int, index: int) -> Iterator[Cause]:
    """The server knows that the entry is committed."""
    restart = history.restart(server)
    for event in history.of(server, restart):
        call, handling = history.call_of(event), history.handling_of(event)
        if call is None or not call.is_append or (call.leader_commit or 0) < index:
            continue
        if type(event) is RpcSent:
            text = f"it told S{call.target} that index {index} is committed"
            advice = "whenever commit_index grows, send each entry up to it on apply_ch, also on the leader"
        elif (
            type(event) is RpcReplied
            and handling
            and handling.is_accepted
            and (call.last_index or 0) >= index
        ):
            text = f"it accepted an AppendEntries that says that index {index} is committed"
            advice = "raise a follower's commit_index as leader_commit allows, and send each entry up to it on apply_ch"
        else:
            continue
        if handling:
            yield from contradicted_exchange(history, handling)
        if history.end_ns - event.at_ns >= PATIENCE_NS:
            never = "" if history.all(Applied) else ". No server has ever applied anything"
            absence = Absence(
                server, lambda e: isinstance(e, Applied | SnapshotApplied) and e.index >= index, restart
            )
            yield Cause(
                "not_applied",
                (server,),
                f"{who(event)}: {text}, but it has not applied this entry{never}",
                advice,
                event,
                absences=[absence],
            )
        return


def _not_brought(history: RunHistory, server: int, index: int) -> Iterator[Cause]:
    """The leader has applied the entry, but does not send it to a follower, or does not say that it is committed."""
    exchanges = last_exchanges(history, server)
    if not exchanges:
        return
    last = exchanges[-1].call
    applied = next(
        (e for e in history.of(last.source) if isinstance(e, Applied | SnapshotApplied) and e.index >= index),
        None,
    )
    since = [each for each in exchanges if applied and each.call.request.at_ns > applied.at_ns]
    if applied is None or len(since) < MANY or not all(each.is_accepted for each in since):
        return
    first, servers = since[0].call, (last.source, server)
    text = f"S{last.source} has applied index {index}. But since {at(first.request)}, no request to S{server}"

    def announces(call: Call) -> bool | None:
        commit = call.leader_commit
        return call.target == server and call.is_append and (None if commit is None else commit >= index)

    if (last.last_index or 0) >= index:
        absence = no_request(history, last.source, announces, first.request)
        advice = "send commit_index as leader_commit in every AppendEntries, also in a heartbeat"
        yield Cause(
            "commit_not_sent",
            servers,
            f"{text} says that it is committed: the last one has leader_commit={last.leader_commit}",
            advice,
            last.request,
            [applied],
            [absence],
        )
    else:
        absence = no_request(
            history, last.source, lambda call: call.target == server and call.carries(index), first.request
        )
        text += f" has this entry, and S{server} has acknowledged only index {last.last_index}"
        advice = "send a follower the entries from its next_index on, also when no new command has come"
        yield Cause("entry_not_sent", servers, text, advice, last.request, [applied], [absence])


def _not_sent(history: RunHistory, start: Started, reign: list[Call]) -> Iterator[Cause]:
    text = f"{who(start)}: it accepted {short_repr(start.command)} at index {start.index}"

    later = [call for call in reign if call.request.at_ns > start.at_ns]
    if len(later) >= MANY:
        yield Cause(
            "entry_not_sent",
            (start.server,),
            f"{text}, but none of its {len(later):,} requests since then has an entry at that index",
            "append the command to the log, and send each follower all entries from its next_index on",
            start,
            [later[-1].request],
            [
                no_request(
                    history,
                    start.server,
                    lambda call: call.term in (None, start.term) and call.carries(start.index),
                )
            ],
        )


def _not_committed(history: RunHistory, start: Started, reign: list[Call]) -> Iterator[Cause]:
    leader, index, majority = start.server, start.index, history.quorum.majority
    answers: dict[int, Event] = {}
    for call in reign:
        if (
            call.is_accepted
            and call.answer
            and call.is_append
            and (call.last_index or 0) >= index
            and call.target != leader
        ):
            answers.setdefault(call.target, call.answer)
    if not answers or len(answers) + 1 < majority:
        return
    enough = sorted(answers.values(), key=history.line)[majority - 2]
    later = [call for call in reign if call.request.at_ns > enough.at_ns and call.is_append]
    if history.end_ns - enough.at_ns < SECOND:
        return

    def announces(call: Call) -> bool | None:
        commit = call.leader_commit
        return call.is_append and call.term == start.term and (None if commit is None else commit >= index)

    having = listed(f"S{server}" for server in sorted({leader, *answers}))
    yield Cause(
        "not_committed",
        (leader,),
        f"{who(enough)}: a majority had acknowledged index {index} of its term {start.term}. {having} have it, but "
        f"S{leader} has neither applied it nor said that it is committed",
        "after a success, update match_index, and raise commit_index to an entry of this term that a majority has"
        if later
        else "",
        enough,
        [start, *(call.request for call in later[-1:])],
        [
            no_request(history, leader, announces, start),
            Absence(leader, lambda e: type(e) is Applied and e.index >= index, start),
        ],
        COMMIT,
    )
