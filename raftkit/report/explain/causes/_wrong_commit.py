"""What a leader counted as a majority's copies, and was none."""

from collections.abc import Sequence

from raftkit.evidence import GrownEntries
from raftkit.model import Quorum, seconds
from raftkit.report.explain._cause import Cause
from raftkit.report.explain.causes._append_calls import AppendCall, append_calls
from raftkit.report.explain.causes._moved_twice import FROM_REQUEST, counted_twice
from raftkit.report.explain.causes._shared_list import sent_own_list
from raftkit.trace import Applied, Event, RpcSent, ServerCreated, Started, TestBegan
from raftkit.trace.messages import message_name

COUNT_ONCE = "count the leader once, and each other server only after it has accepted the entry"


def miscounted(
    events: Sequence[Event], last: Applied | RpcSent, index: int, grown: GrownEntries | None = None
) -> Cause:
    """Return what is known to have the entry, and what may have been counted instead.

    ``grown`` is a list in a request that has grown since it was sent.
    """
    leader = last.server if isinstance(last, Applied) else last.source
    calls = [call for call in append_calls(events) if call.source == leader]
    term = max((call.term for call in calls), default=0)
    restart, servers, taken_ns = None, 0, 0
    for event in events:
        match event:
            case TestBegan():
                servers = event.servers
            case ServerCreated() if event.server == leader and event.incarnation > 1:
                restart = event
            case Started() if event.server == leader and event.accepted:
                term = max(term, event.term)
                taken_ns = event.at_ns if event.index == index else taken_ns
    answered = [call for call in calls if call.accepted and call.answered_ns is not None]
    own = [call for call in answered if call.term == term]
    having = {leader, *(call.target for call in own if call.last >= index)}
    text = (
        f"S{leader} at t={seconds(last.at_ns)}: it commits index {index}, which is known to be on only {len(having)} "
        f"of {servers} servers"
    )
    if restart is not None and not any(call.request.at_ns > restart.at_ns for call in calls):
        return Cause(
            f"{text}. It had restarted at t={seconds(restart.at_ns)}, and could not know yet what was committed",
            "do not save commit_index; after a restart, set it to the snapshot's last index, or to 0",
        )
    if earlier := _earlier(calls, answered, term, index, having):
        return Cause(
            text + earlier,
            "ignore replies to requests of an earlier term; set match_index to 0 after each election",
        )
    if shared := sent_own_list(grown, own, index, last.at_ns):
        return shared
    if less := _less(own, index, having, taken_ns):
        return Cause(
            text + less,
            "set match_index to the request's prev_log_index + len(entries)",
        )
    if again := counted_twice(own, index, having):
        return Cause(f"{text}; {again}", FROM_REQUEST)
    return _too_few(text, leader, having, servers)


def _too_few(text: str, leader: int, having: set[int], servers: int) -> Cause:
    """Nothing else was counted: the count itself is wrong, or what it is compared with."""
    names = " and ".join(f"S{server}" for server in sorted(having))
    quorum = Quorum.of_size(servers)
    if quorum.is_majority(having):
        return Cause(text)
    if 2 * len(having) == servers:  # exactly half
        return Cause(f"{text}: {names}", f"a majority is more than half: {quorum.majority} of {servers}")
    if having == {leader}:
        names += " itself. No acknowledgement from another server has arrived"
    return Cause(f"{text}: {names}", COUNT_ONCE)


def _earlier(
    calls: Sequence[AppendCall], answered: Sequence[AppendCall], term: int, index: int, having: set[int]
) -> str:
    """An acknowledgement of an earlier term."""
    began_ns = next((call.request.at_ns for call in calls if call.term == term), None)
    for call in reversed(answered):
        if call.term < term and call.last >= index and call.target not in having and began_ns is not None:
            answer_ns = call.answered_ns or 0
            if answer_ns > began_ns:
                return (
                    f". At t={seconds(answer_ns)}, it got the answer from S{call.target} to an "
                    f"{message_name(call.request.method)} of term {call.term}. That answer does not count in term "
                    f"{term}"
                )
            return (
                f"; S{call.target} acknowledged index {index} in term {call.term}, but that does not count in "
                f"term {term}"
            )
    return ""


def _less(own: Sequence[AppendCall], index: int, having: set[int], taken_ns: int) -> str:
    """An acknowledgement of less than the entry, that came when the leader had the entry."""
    for call in reversed(own):
        is_new = call.last > call.prev or call.request.at_ns < taken_ns
        if call.target not in having and is_new and (call.answered_ns or 0) > taken_ns:
            when = f"t={seconds(call.replied_ns or 0)}"
            return f". At {when}, S{call.target} acknowledged only entries up to index {call.last}"
    return ""


def old_term(events: Sequence[Event], last: Applied | RpcSent, index: int) -> Cause:
    """Return who counted the copies of an entry that is older than its own term."""
    leader = last.server if isinstance(last, Applied) else last.source
    term = max((call.term for call in append_calls(events) if call.source == leader), default=0)
    return Cause(
        f"S{leader} at t={seconds(last.at_ns)}: it commits index {index} because a majority has it, but a leader of "
        f"term {term} may do so only for entries of term {term}"
    )
