"""What failures call a moment, a message, a place in the code, and what a leader did."""

from raftkit.model import seconds
from raftkit.trace import Event, RpcReplied, RpcSent, StateRead
from raftkit.trace.messages import message_name


def at(event_or_ns: Event | int) -> str:
    """A moment in words: ``t=2.314s``."""
    return f"t={seconds(event_or_ns if isinstance(event_or_ns, int) else event_or_ns.at_ns)}"


def unread(event: RpcSent | RpcReplied) -> str:
    """Name a message that an oracle gives up at, since it cannot tell what that says."""
    return f"{'a reply to ' if type(event) is RpcReplied else ''}{message_name(event.method):.40}"


def place_of(stack: str) -> str:
    """The innermost place of a stack that is the implementation's own: ``raft.py:189 in _run_ticker``."""
    lines = [line for line in stack.splitlines() if not line.startswith(" ")]
    return lines[-1] if lines else ""


def is_goroutine(thread: str) -> bool:
    """Whether a thread's name is one that a Go world gives: ``goroutine ticker``."""
    return thread.startswith("goroutine ")


def thread_text(thread: str) -> str:
    """``thread 'Thread-3'``, or ``goroutine ticker``."""
    return thread if is_goroutine(thread) else f"thread {thread!r}"


def deed_of(event: Event) -> str:
    """How a leader has shown itself, in words."""
    if type(event) is RpcSent:
        return f"sent {message_name(event.method)}"
    return "said that it leads" if type(event) is StateRead else "accepted a command"
