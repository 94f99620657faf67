"""A server whose threads have ended, though it was not killed."""

from collections.abc import Sequence

from raftkit.evidence import EndedThreads
from raftkit.model import seconds
from raftkit.report.explain._cause import UNKNOWN, Cause
from raftkit.report.explain._messages import is_append
from raftkit.trace import Event, FaultBegan, FaultEnded, RpcSent, ServerCreated

GO_ON = "a thread that wakes up late must continue: only kill() may end it"
FIND = "find the `return` or `break` that ends these threads: only kill() may end them"


def cause_of_ended_threads(ended: EndedThreads | None, events: Sequence[Event]) -> Cause:
    """Return which threads of a follower are gone, and until when the server had stood still, if it had.

    A leader may have other threads than followers.
    """
    if ended is None:
        return UNKNOWN
    server, leader = ended.server, None
    thawed_ns = 0
    frozen = set[int]()
    for event in events:
        match event:
            case ServerCreated() if event.server == server:
                thawed_ns = 0
            case RpcSent() if is_append(event.method):
                leader = event.source
            case FaultBegan() if event.kind == "freeze" and server in event.servers:
                frozen.add(event.fault)
            case FaultEnded() if event.fault in frozen:
                thawed_ns = event.at_ns
    if server == leader:
        return UNKNOWN
    threads = f"its threads in {' and '.join(ended.functions)} have ended, though kill() was not called"
    if thawed_ns:
        return Cause(f"S{server} was paused until t={seconds(thawed_ns)}. Now {threads}", GO_ON)
    return Cause(f"S{server}: {threads}", FIND)
