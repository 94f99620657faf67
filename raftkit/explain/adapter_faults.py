"""Finds an adapter that raises, or passes no messages on: the usual state of one at its first run."""

from raftkit.explain.cause import MANY, Cause, Grounds
from raftkit.explain.failed_run import FailedRun
from raftkit.model import SECOND, Verdict
from raftkit.model.failure_kinds import is_overdue
from raftkit.model.stack_text import stack_frames
from raftkit.trace import RpcDropped, RpcReplied

QUIET_NS = 2 * SECOND
"""A Raft that fits the tests has asked for votes by then. ``slow_timers`` recognises one that is only slow."""


def raising_adapter(run: FailedRun) -> Cause | None:
    """Return the cause if an adapter has raised before anything was committed, even if the library went on."""
    failure, variations, headline = run.failure, run.variations, "the adapter raised an error"
    if variations is None or not _may_follow_from_error(run) or not variations.adapter:
        return None
    frames, exception = [*stack_frames(failure.details)], failure.any_evidence.exception
    if (
        exception and frames and variations.adapter.endswith(frames[-1].file)
    ):  # the failure is that very error
        text = ", with ".join(filter(None, (failure.summary, exception.values)))
        return Cause("adapter_raised", (), text, headline=headline, grounds=Grounds.FACT)
    caught = variations.adapter_error()
    if caught is None:
        return None
    error, code = caught
    text = f"The adapter raised {error}. Other code caught that error"
    return Cause(
        "adapter_raised", (), text, headline=headline, code=code, is_final=True, grounds=Grounds.FACT
    )


def _may_follow_from_error(run: FailedRun) -> bool:
    """Whether a run has crashed or got nowhere, before anything was committed and before any message was lost.

    After a lost message an error may be meant: ``self.call(...)["term"]`` then tells the library of the loss.
    """
    has_stopped = _has_waited_in_vain(run) or run.result.verdict is Verdict.CRASHED
    return has_stopped and not run.result.commits and not run.history.all(RpcDropped)


def _has_waited_in_vain(run: FailedRun) -> bool:
    """Whether what the test waited for never came, or the test never reached its situation."""
    return is_overdue(run.failure.kind) or run.result.verdict is Verdict.VACUOUS


def silent_adapter(run: FailedRun) -> Cause | None:
    """Return the cause if no server of an adapter has sent a message, or none has reacted to one."""
    history = run.history
    if run.variations is None or not _should_have_talked(run):
        return None
    methods = {call.request.method for call in history.calls}
    if len(methods) > 1 or not run.variations.adapter:  # a second kind of message is a reaction to the first
        return None
    if not methods:
        text = f"In {history.end_ns / SECOND:.1f} s, the adapter gave raftkit no message to send"
        advice = "check that the library runs, and that its messages reach self.send or self.call"
        headline = "the adapter sent nothing"
        return Cause(
            "adapter_sends_nothing", (), text, advice, headline=headline, is_final=True, grounds=Grounds.FACT
        )
    replies = history.all(RpcReplied)
    if len(replies) < MANY or any(map(_may_be_from_library, replies)):
        return None
    text = f"{len(replies)} messages {methods.pop()!r} arrived; the adapter sent no other kind, and no reply"
    advice = (
        "check that step gives each message to the library, and that the library's reply reaches self.send"
    )
    headline = "the adapter never replied"
    return Cause(
        "adapter_answers_nothing", (), text, advice, headline=headline, is_final=True, grounds=Grounds.FACT
    )


def _should_have_talked(run: FailedRun) -> bool:
    """Whether a test has waited in vain for so long that its servers should have held an election."""
    had_time_and_peers = run.history.end_ns >= QUIET_NS and run.history.size > 1
    return _has_waited_in_vain(run) and had_time_and_peers


def _may_be_from_library(reply: RpcReplied) -> bool:
    """Whether a reply may be more than the base class's receipt. That class stamps each message of the adapter."""
    return type(reply.reply) is not dict or "stamp" in reply.reply
