"""Finds an adapter that raises, or passes no messages on: the usual state of one at its first run."""

from raftkit.explain.cause import MANY, Cause
from raftkit.explain.failed_run import FailedRun
from raftkit.model import SECOND, Verdict
from raftkit.model.failure_kinds import is_overdue
from raftkit.model.stack_text import stack_frames
from raftkit.trace import RpcDropped, RpcReplied

QUIET_NS = 2 * SECOND
"""A Raft that fits the tests has asked for votes by then. ``slow_timers`` recognises one that is only slow."""


def raising_adapter(run: FailedRun) -> Cause | None:
    """Return the cause if an adapter has raised before anything was committed, even if the library went on.

    After a lost message an error may be meant: ``self.call(...)["term"]`` then tells the library of the loss.
    """
    failure, variations, headline = run.failure, run.variations, "the adapter raised an error"
    may_follow = is_overdue(failure.kind) or run.result.verdict in (Verdict.VACUOUS, Verdict.CRASHED)
    is_early = not (run.result.commits or run.history.all(RpcDropped))
    if not (variations and may_follow and is_early and variations.adapter):
        return None
    frames, exception = [*stack_frames(failure.details)], failure.findings.exception
    if exception and frames and variations.adapter.endswith(frames[-1].file):
        text = ", with ".join(filter(None, (failure.summary, exception.values)))
        return Cause("adapter_raised", (), text, headline=headline)
    if not (error := variations.adapter_error()):
        return None
    text = f"The adapter raised {error[0]}. Other code caught that error"
    return Cause("adapter_raised", (), text, headline=headline, code=error[1], is_final=True)


def silent_adapter(run: FailedRun) -> Cause | None:
    """Return the cause if no server of an adapter has sent a message, or none has reacted to one."""
    history = run.history
    has_waited = is_overdue(run.failure.kind) or run.result.verdict is Verdict.VACUOUS
    if run.variations is None or not has_waited or history.size < 2 or history.end_ns < QUIET_NS:
        return None
    is_slow = run.failure.explanation and run.failure.explanation.cause == "slow_timers"
    methods, replies = {call.request.method for call in history.calls}, history.all(RpcReplied)
    if is_slow or len(methods) > 1 or not run.variations.adapter:
        return None
    if not methods:
        text = f"In {history.end_ns / SECOND:.1f} s, the adapter gave raftkit no message to send"
        advice = "check that the library runs, and that its messages reach self.send or self.call"
        headline = "the adapter sent nothing"
        return Cause("adapter_sends_nothing", (), text, advice, headline=headline, is_final=True)
    # The adapter's base class stamps each message that the adapter sends.
    if len(replies) < MANY or any(type(each.reply) is not dict or "stamp" in each.reply for each in replies):
        return None
    text = f"{len(replies)} messages {methods.pop()!r} arrived; the adapter sent no other kind, and no reply"
    advice = "check that step gives each message to the library, and that its answer reaches self.send"
    headline = "the adapter answered no message"
    return Cause("adapter_answers_nothing", (), text, advice, headline=headline, is_final=True)
