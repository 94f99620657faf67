"""Failures of the code and not of the algorithm: exceptions, locks, and threads that have ended."""

from collections.abc import Iterator
from textwrap import indent

from raftkit.explain.cause import Cause, FailureContext, at, no_event, who
from raftkit.explain.history import RunHistory
from raftkit.model import SECOND, Failure, seconds
from raftkit.model.failure_kinds import rule_of
from raftkit.model.paper_rules import GO_CODE, RELEASE
from raftkit.trace import (
    FaultBegan,
    FaultEnded,
    LockOverCall,
    Raised,
    ServerCrashed,
    SnapshotApplied,
    SnapshotTaken,
)
from raftkit.trace.causality import server_of

LONG_NS = SECOND
"""A lock that is held so long over calls stops a server."""

_TOO_SHORT = "check where this index comes from: the list is too short for it"
_AFTER_A_SNAPSHOT = "check that the log has this index: after a snapshot, the log no longer begins at index 1"
_APPLY = "write apply_ch.put(ApplyMsg(command_valid=True, command=c, command_index=i))"
_BY_KIND = {
    "NeverAwaited": "write `await` before this call; in a thread, call time.sleep instead",
    "IndexError": _TOO_SHORT,
}
_ON_MISUSE = {
    "LocalPeer": 'write reply = peers[i].call("request_vote", args): the handler\'s name, and one argument',
    "the persister saves bytes": "write persister.save_raft_state(pickle.dumps(state))",
    "LocalPersister": "write persister.save_raft_state(data); persister.read_raft_state() returns the data",
    "LocalApplyChannel": _APPLY,
    "apply_ch.put takes": _APPLY,
    "ApplyMsg.__init__": _APPLY,
    "'NoneType'": "find out what is None in this line: call() returns None if a message was lost",
}
"""By the message of an AttributeError or a TypeError."""
_ON_PANICS = {
    "out of range": _TOO_SHORT,
    "nil pointer dereference": "find out what is nil in this line",
    "concurrent map": "take the lock wherever this map is used",
}
"""By what Go says when it ends a program."""


def last_step(context: FailureContext) -> Iterator[Cause]:
    """The server and the moment at which the failure showed. The failure itself says the rest."""
    step = context.last
    if step is not None and (server := server_of(step)) is not None:
        yield Cause("own_step", (server,), who(step), step=step, is_bare=True)


def exception(context: FailureContext) -> Iterator[Cause]:
    """The server whose code raised, and what usually leads to such an exception."""
    failure, history = context.failure, context.history
    if failure.servers and failure.where is not None:
        server = failure.servers[0]
        step = history.latest(Raised, server) or next(reversed(history.of(server)), None)
        text = f"S{server} at t={seconds(failure.where.at_ns)}"
        yield Cause("exception", (server,), text, _advice_on(failure, history), step, is_bare=True)


def _advice_on(failure: Failure, history: RunHistory) -> str:
    by_message = _ON_MISUSE if failure.kind in ("AttributeError", "TypeError") else {}
    by_message = _ON_PANICS if rule_of(failure.kind) is GO_CODE else by_message
    advice = next(
        (text for words, text in by_message.items() if words in failure.summary),
        _BY_KIND.get(failure.kind, ""),
    )
    has_snapshots = bool(history.all(SnapshotTaken)) or bool(history.all(SnapshotApplied))
    return _AFTER_A_SNAPSHOT if advice == _TOO_SHORT and has_snapshots else advice


def deadlock(context: FailureContext) -> Iterator[Cause]:
    """The last step of the server whose threads wait for ever."""
    failure, step = context.failure, context.last
    if step is None or not failure.servers:
        return
    server, left_ns = failure.servers[0], failure.findings.lock_left_ns
    if left_ns is None:
        yield Cause(
            "deadlock", (server,), f"S{server}: it has done nothing since {at(step)}", step=step, is_bare=True
        )
    else:
        text = f"S{server} at t={seconds(left_ns)}: a thread took a lock, and ended without releasing it"
        yield Cause("lock_not_released", (server,), text, failure.advice, step, rule=RELEASE)


def lock_over_call(context: FailureContext) -> Iterator[Cause]:
    """A thread held a lock for long while it waited for a reply."""
    longest = max(context.history.all(LockOverCall), key=lambda event: event.waited_ns, default=None)
    if longest is not None and longest.waited_ns >= LONG_NS:
        yield Cause(
            "lock_over_call",
            (longest.server,),
            f"S{longest.server} until {at(longest)}: a thread held a lock while it waited for {longest.over}; other "
            f"threads waited {seconds(longest.waited_ns)} for this lock",
            "release the lock before call(), and take it again to handle the reply",
            longest,
            headline=f"server {longest.server} held a lock during a call",
            thread=f"server {longest.server}, thread {longest.holder!r} held {longest.lock} while it waited for "
            f"{longest.over}\n{indent(longest.holder_stack.rstrip(), '    ')}",
        )


def ended_threads(context: FailureContext) -> Iterator[Cause]:
    """A follower lacks threads that all other servers have. A leader may have other threads than followers."""
    history, ended = context.history, context.failure.findings.ended_threads
    leader = next((call.source for call in reversed(history.calls) if call.is_append), None)
    if ended is None or ended.server == leader:
        return
    server = ended.server
    created = history.restart(server)
    freezes = {
        each.fault for each in history.all(FaultBegan) if each.kind == "freeze" and server in each.servers
    }
    thaws = [
        each
        for each in history.all(FaultEnded)
        if each.fault in freezes and each.at_ns > (created.at_ns if created else 0)
    ]
    text = (
        f"S{server}: its threads in {' and '.join(ended.functions)} have ended, though kill() was not called"
    )
    advice = "find the `return` or `break` that ends these threads: only kill() may end them"
    if thaws:
        text, advice = f"{text}. It was paused until {at(thaws[-1])}", f"{advice}, even if they wake up late"
    yield Cause("threads_ended", (server,), text, advice, absences=[no_event(ServerCrashed, server, created)])
