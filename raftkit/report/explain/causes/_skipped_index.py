"""Why a server left a gap in what it applied: an index that was passed over, or one that was overtaken."""

from collections.abc import Sequence

from raftkit.evidence import LateIndex
from raftkit.model import LATE_INDEX_NS, MS, seconds
from raftkit.report.explain._cause import Cause, Proof
from raftkit.report.explain._messages import is_append
from raftkit.report.explain.causes._append_calls import append_calls
from raftkit.trace import Applied, Event, RpcDelivered, RpcSent, ServerCreated
from raftkit.trace.messages import number


def skipped_index(
    events: Sequence[Event], last: Applied, applied: int, late: LateIndex | None = None
) -> Cause:
    """Return the first index that is missing, since when the server knew of its commit, and who applied it.

    Args:
        events: The run.
        last: What was applied behind the gap.
        applied: The index in front of the gap.
        late: Whether the missing index came later, if that is known.
    """
    server, missing = last.server, applied + 1
    known = _known_since(events, server, missing)
    other = next(
        (e for e in events if type(e) is Applied and e.index == missing and e.server != server), None
    )
    elsewhere = "" if other is None else f"; S{other.server} applied it at t={seconds(other.at_ns)}"
    before = next(
        (e for e in reversed(events) if type(e) is Applied and (e.server, e.index) == (server, applied)), None
    )
    proofs = (
        *(() if before is None else (Proof(before, f"S{server} applied index {applied}"),)),
        *(() if known is None else (Proof(known, _commit_text(known, missing)),)),
        Proof(last, f"S{server} applied index {last.index}, but has not applied index {missing}"),
    )
    if late is not None and late.delay_ns is not None:
        return Cause(
            f"S{server} at t={seconds(last.at_ns)}: it applied index {last.index} before index {missing}, which came "
            f"{late.delay_ns / MS:.2g} ms later",
            "apply in one thread, in the order of the log",
            proofs=proofs,
        )
    if known is not None and last.at_ns - known.at_ns > LATE_INDEX_NS:
        return Cause(
            f"S{server} at t={seconds(known.at_ns)}: it knew that index {missing} is committed, but never applied it"
            f"{elsewhere}. After index {applied}, S{server} applied index {last.index}",
            "apply every index after last_applied; set last_applied to the index that you applied, not to commit_index",
            proofs=proofs,
        )
    if late is not None:
        return Cause(
            f"S{server} at t={seconds(last.at_ns)}: it skipped index {missing} and applied index {last.index} after "
            f"index {applied}; index {missing} did not come later",
            "apply every index from last_applied + 1 to commit_index",
            proofs=proofs,
        )
    return Cause(
        f"S{server} at t={seconds(last.at_ns)}: it applied index {last.index} after index {applied}. It skipped index "
        f"{missing}, or another thread applies index {missing} too late{elsewhere}",
        "apply in one thread; set last_applied to the index that you applied, not to commit_index",
        proofs=proofs,
    )


def _known_since(events: Sequence[Event], server: int, index: int) -> RpcSent | RpcDelivered | None:
    """Where a server first said, or was first told, that an index is committed, since its last start."""
    calls = {call.request.call: call for call in append_calls(events) if call.accepted}
    known: RpcSent | RpcDelivered | None = None
    for event in events:
        match event:
            case ServerCreated() if event.server == server:
                known = None
            case RpcSent() if event.source == server and is_append(event.method):
                if known is None and (number(event.args, "commit") or 0) >= index:
                    known = event
            case RpcDelivered() if event.target == server and (call := calls.get(event.call)):
                if known is None and min(call.commit, call.last) >= index:
                    known = event
    return known


def _commit_text(event: RpcSent | RpcDelivered, index: int) -> str:
    if type(event) is RpcSent:
        return f"S{event.source} says that index {index} is committed"
    return f"S{event.source} → S{event.target}  says that index {index} is committed"
