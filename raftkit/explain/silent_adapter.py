"""Finds an adapter that passes no messages on: the usual state of one at its first run."""

from raftkit.explain.cause import MANY, Cause
from raftkit.explain.failed_run import FailedRun
from raftkit.model import SECOND, Verdict
from raftkit.model.failure_kinds import is_overdue
from raftkit.trace import RpcReplied

QUIET_NS = 2 * SECOND
"""A Raft that fits the tests has asked for votes by then. ``slow_timers`` recognises one that is only slow."""


def silent_adapter(run: FailedRun) -> Cause | None:
    """Return the cause if no server of an adapter has sent a message, or none has reacted to one."""
    history = run.history
    has_waited = is_overdue(run.failure.kind) or run.result.verdict is Verdict.VACUOUS
    if run.variations is None or not has_waited or history.size < 2 or history.end_ns < QUIET_NS:
        return None
    methods, replies = {call.request.method for call in history.calls}, history.all(RpcReplied)
    if len(methods) > 1 or not run.variations.is_adapter:
        return None
    if not methods:
        text = f"In {history.end_ns / SECOND:.1f} s, the adapter gave raftkit no message to send"
        advice = "check that the library runs, and that its messages reach self.send or self.call"
        return Cause("adapter_sends_nothing", (), text, advice, headline="no server sent anything")
    # The adapter's base class stamps each message that the adapter sends.
    if len(replies) < MANY or any(
        not isinstance(each.reply, dict) or "stamp" in each.reply for each in replies
    ):
        return None
    text = (
        f"{len(replies)} messages {methods.pop()!r} arrived, and the adapter sent no other kind, and no reply"
    )
    advice = "check that step gives each message to the library, and that its answer reaches self.send"
    return Cause("adapter_answers_nothing", (), text, advice, headline="no server answered a message")
