"""Failures of the code and not of the algorithm: exceptions, locks, and threads that have ended."""

from collections.abc import Iterator
from textwrap import indent

from raftkit.explain.cause import Cause, FailureContext, at, no_event, who
from raftkit.explain.standstill import LastWait
from raftkit.model import SECOND, Failure, remedies, seconds
from raftkit.model.paper_rules import RELEASE
from raftkit.trace import (
    FaultBegan,
    FaultEnded,
    LockOverCall,
    Raised,
    ServerCrashed,
)
from raftkit.trace.causality import server_of
from raftkit.trace.history import RunHistory

LONG_NS = SECOND
"""A lock that is held so long over calls stops a server."""

CHECK_REPLY = "check the result: call() returns None if no reply comes"
_APPLY = "write apply_ch.put(ApplyMsg(command_valid=True, command=c, command_index=i))"
_AWAIT = "write `await` before this call; in a thread, call time.sleep instead"
_ON_MISUSE = {
    "LocalPeer": 'write reply = peers[i].call("request_vote", args): the handler\'s name, and one argument',
    "the persister saves bytes": "write persister.save_raft_state(pickle.dumps(state))",
    "LocalPersister": "write persister.save_raft_state(data); persister.read_raft_state() returns the data",
    "LocalApplyChannel": _APPLY,
    "apply_ch.put takes": _APPLY,
    "ApplyMsg.__init__": _APPLY,
}
"""How raftkit's interface is used, by the message of an AttributeError or a TypeError."""


def last_step(context: FailureContext) -> Iterator[Cause]:
    """Name only the server and the moment at which the failure showed. The failure itself says the rest."""
    step = context.last
    if step is not None and (server := server_of(step)) is not None:
        yield Cause("own_step", (server,), who(step), step=step, is_bare=True)


def exception(context: FailureContext) -> Iterator[Cause]:
    """Name the server whose code raised. Only a misused interface has advice: the trace does not show other reasons."""
    failure, history = context.failure, context.history
    if failure.servers and failure.where is not None:
        server = failure.servers[0]
        step = history.latest(Raised, server) or next(reversed(history.of(server)), None)
        text = f"S{server} at t={seconds(failure.where.at_ns)}"
        yield Cause("exception", (server,), text, misuse(failure), step, is_bare=True)


def misuse(failure: Failure) -> str:
    """Return how to use the part of raftkit's interface that an exception is about; empty if it is about none."""
    if failure.kind == "NeverAwaited":
        return _AWAIT
    if failure.kind not in ("AttributeError", "TypeError"):
        return ""
    return next((advice for words, advice in _ON_MISUSE.items() if words in failure.summary), "")


def is_about_none(failure: Failure) -> bool:
    """Whether an exception is such as ``reply.term`` raises, if the call has failed and returned None."""
    return failure.kind in ("AttributeError", "TypeError") and "'NoneType'" in failure.summary


def deadlock(context: FailureContext) -> Iterator[Cause]:
    """Point to the last step of a server whose threads wait for ever, or to the lock that an ended thread kept."""
    failure, step = context.failure, context.last
    if step is None or not failure.servers:
        return
    server, left_ns = failure.servers[0], failure.any_evidence.lock_left_ns
    if left_ns is None:
        yield Cause(
            "deadlock", (server,), f"S{server}: it has done nothing since {at(step)}", step=step, is_bare=True
        )
    else:
        text = f"S{server} at t={seconds(left_ns)}: a thread took a lock, and ended without releasing it"
        yield Cause("lock_not_released", (server,), text, "", step, rule=RELEASE)


def lock_over_call(context: FailureContext) -> Iterator[Cause]:
    """A thread held a lock while it waited for a reply, so long that its server stood still."""
    began_ns = LastWait(context.history).began_ns
    held = (each for each in context.history.all(LockOverCall) if each.at_ns >= began_ns)
    longest = max(held, key=lambda event: event.waited_ns, default=None)
    if longest is not None and longest.waited_ns >= LONG_NS:
        yield Cause(
            "lock_over_call",
            (longest.server,),
            f"S{longest.server} until {at(longest)}: a thread held a lock while it waited for {longest.over}; other "
            f"threads waited {seconds(longest.waited_ns)} for this lock",
            remedies.UNLOCK_FOR_CALL,
            longest,
            headline=f"server {longest.server} held a lock during a call",
            thread=f"server {longest.server}, thread {longest.holder!r} held {longest.lock} while it waited for "
            f"{longest.over}\n{indent(longest.holder_stack.rstrip(), '    ')}",
        )


def threads_ended(context: FailureContext) -> Iterator[Cause]:
    """A follower lacks threads that all other servers have, though it has not crashed.

    The last leader is never named, because a leader may rightly have other threads than its followers.
    """
    history, ended = context.history, context.failure.any_evidence.ended_threads
    if ended is None or ended.server == history.last_leader:
        return
    server, functions = ended.server, " and ".join(ended.functions)
    restart = history.restart(server)
    text = f"S{server}: its threads in {functions} have ended, though kill() was not called"
    # A pause is worth naming: a ticker that wakes up seconds late may take that for the end of its server.
    if resumed := _end_of_last_pause(history, server, restart.at_ns if restart else 0):
        text += f". It was paused until {at(resumed)}"
    yield Cause("threads_ended", (server,), text, absences=[no_event(ServerCrashed, server, restart)])


def _end_of_last_pause(history: RunHistory, server: int, after_ns: int) -> FaultEnded | None:
    """Return the last event after a time at which the test let a frozen server run again."""
    pauses = {
        each.fault for each in history.all(FaultBegan) if each.kind == "freeze" and server in each.servers
    }
    ends = [each for each in history.all(FaultEnded) if each.fault in pauses and each.at_ns > after_ns]
    return ends[-1] if ends else None
