"""What a statement of Go or Python can wait for, and whom it can wake."""

from enum import Enum
from typing import NamedTuple

from raftkit.course.syntax_tree import NO_SYNTAX, Form, SyntaxNode


class Blocking(Enum):
    """A way in which threads wait for each other.

    Attributes:
        state: How a list of threads calls it.
        waiting: What a thread does that is stuck in it.
        waking: What a thread does that could end such a wait.
    """

    def __init__(self, state: str, waiting: str, waking: str) -> None:
        self.state, self.waiting, self.waking = state, waiting, waking

    LOCK = "lock", "waits for {}", "holds {}"
    SEND = "send", "waits to send on {}", "should read {}"
    RECEIVE = "receive", "waits to read {}", "sends on {}"
    WAIT = "wait", "waits on {}", "signals {}"
    SIGNAL = "running", "is", ""
    CALL = "in an RPC", "waits for a reply", "handles that request"
    SLEEP = "sleep", "sleeps", ""


WOKEN_BY = {Blocking.SEND: Blocking.RECEIVE, Blocking.RECEIVE: Blocking.SEND, Blocking.WAIT: Blocking.SIGNAL}

_METHODS = {
    method: kind
    for kind, methods in {
        Blocking.LOCK: ("Lock", "RLock", "acquire"),
        Blocking.SEND: ("put", "put_nowait", "put_async"),
        Blocking.RECEIVE: ("get", "get_nowait", "get_async"),
        Blocking.WAIT: ("Wait", "wait", "wait_for"),
        Blocking.SIGNAL: ("Signal", "Broadcast", "Done", "notify", "notify_all", "set"),
        Blocking.CALL: ("Call", "call", "call_async"),
    }.items()
    for method in methods
}
"""Those of Go's ``sync``, of Python's ``threading``, ``queue`` and ``asyncio``, and of the lab's contract."""


class SyncOperation(NamedTuple):
    """Such as a send on ``rf.wake``. ``subject`` is the lock, the channel or the condition."""

    kind: Blocking
    subject: SyntaxNode = NO_SYNTAX

    @property
    def name(self) -> str:
        """Its subject, as the source has it. A thread that was woken in ``cond.Wait()`` waits for an unnamed lock."""
        return str(self.subject) or "the lock"


def operations_in(statement: SyntaxNode) -> list[SyncOperation]:
    """Return the operations of a statement, without those of its body, in the order of ``Blocking``."""
    found = [operation for node in statement.walk() for operation in _operations_of(node)]
    return sorted(found, key=lambda each: list(Blocking).index(each.kind))


def _operations_of(node: SyntaxNode) -> list[SyncOperation]:
    if node.callee in ("Sleep", "sleep"):
        return [SyncOperation(Blocking.SLEEP)]
    kind, subjects = _kind_and_subjects(node)
    if kind is Blocking.CALL:
        return [SyncOperation(kind)]
    # The result of a call, as in `<-time.After(d)` or `with open(file)`, is nothing that another thread could name.
    return [SyncOperation(kind, each) for each in subjects if kind and each.is_path]


def _kind_and_subjects(node: SyntaxNode) -> tuple[Blocking | None, tuple[SyntaxNode, ...]]:
    if node.form is Form.WITH:
        return Blocking.LOCK, node.parts
    if node.form is Form.SEND:
        return Blocking.SEND, (node.first,)
    if node.form is Form.OPERATOR and node.name == "<-":
        return Blocking.RECEIVE, (node.first,)
    if node.form is Form.RANGE and node.name == "range" and len(node.parts) <= 2:
        return Blocking.RECEIVE, (node.last,)  # a channel gives one value at a time, and no key
    kind = _METHODS.get(node.method)
    has_positional = any(each.form is not Form.PAIR for each in node.arguments)
    is_namesake = node.method in ("get", "set") and has_positional  # `table.get(key)`, `cell.set(value)`
    is_of_asyncio = node.owner.key == "asyncio"  # what `asyncio.wait_for` waits for is its argument
    return (None, ()) if is_namesake or is_of_asyncio else (kind, (node.owner,))
