"""A leader that looks for an entry behind the end of its log: a late answer says that a follower has it."""

from collections.abc import Sequence

from raftkit.model import Failure, seconds
from raftkit.paper_rules import TERMS
from raftkit.report.explain._cause import UNKNOWN, Cause, Proof
from raftkit.report.explain.causes._append_calls import append_calls
from raftkit.trace import Event, RpcAnswered, Started
from raftkit.trace.messages import message_name

IGNORE = "ignore a reply if the term has changed since you sent the request"

_NOT_THERE = frozenset({"IndexError", "KeyError"})


def wanted_indexes(failure: Failure) -> set[int]:
    """The numbers in the line that has looked for an entry, and found none."""
    exception = failure.findings.exception
    return set(exception.numbers) if exception and failure.kind in _NOT_THERE else set()


def used_late_answer(events: Sequence[Event], server: int, failure: Failure) -> Cause:
    """Return the late answer that ends where a leader has looked for an entry, behind the end of its log."""
    wanted = wanted_indexes(failure)
    calls = [call for call in append_calls(events) if call.source == server] if wanted else []
    term = max((call.term for call in calls), default=0)
    now = [call for call in calls if call.term == term]
    taken = [
        e.index for e in events if type(e) is Started and e.accepted and (e.server, e.term) == (server, term)
    ]
    end = max([call.last for call in now] + taken, default=0)
    for call in calls:
        is_late = call.term < term and (call.answered_ns or 0) > now[0].request.at_ns
        if call.accepted and is_late and call.last > end and wanted & {call.last, call.last + 1}:
            answer = next(e for e in events if type(e) is RpcAnswered and e.call == call.request.call)
            leader, follower, name = f"S{server}", f"S{call.target}", message_name(call.request.method)
            return Cause(
                f"{leader} at t={seconds(answer.at_ns)}: in term {term}, it used an answer from term {call.term}. "
                f"That answer acknowledged entries up to index {call.last}",
                IGNORE,
                TERMS,
                (
                    Proof(
                        call.request,
                        f"{leader} → {follower}  {name}, term {call.term}, up to index {call.last}",
                    ),
                    Proof(now[0].request, f"{leader} leads term {term}; its log ends at index {end} now"),
                    Proof(answer, f"{follower} → {leader}  the answer from term {call.term} arrives"),
                ),
            )
    return UNKNOWN
