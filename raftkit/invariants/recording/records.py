"""What a world records of its servers' code in an instrumented run. The records are the same for every language.

A recorder knows nothing of Raft. It reports which statements ran, and how the small fields of the server's object
changed. Everything in a recording comes from the implementation's process, and is untrusted.

A recording of fields alone has no ``Ran``, nothing about locks, and only the turns in which something is recorded. In
Python, its replies have no stack.

A run records either the Raft or the service above it. A service has only ``Turn``, ``Received``, ``Took``,
``PathRead`` and ``Changed``. Each element of its data has a path of its own, such as ``shards[3].State``, and its
strings are in quotes.
"""

from enum import IntEnum
from typing import Annotated

import msgspec

from raftkit.course.syntax_tree import NO_SYNTAX, FileOutline, SyntaxNode

_SHORT = msgspec.Meta(max_length=1_000)
"""The decoder refuses a longer name, path or value. In Python, this check would take seconds for a long test."""
Text = Annotated[str, _SHORT]
Scalar = None | bool | int | Text
"""A value that is recorded. An enumeration is its name; a long string is cut."""

NO_SITE = -1


class SiteKind(IntEnum):
    """What a statement does to the flow of control."""

    PLAIN = 0
    CONDITION = 1
    """The test of an ``if``, a loop or a ``case``."""
    RETURN = 2
    JUMP = 3
    """``break`` or ``continue``."""


class TimeKind(IntEnum):
    """What a field that holds a time stands for."""

    DURATION = 0
    MOMENT = 1
    RUNNING_TIMER = 2
    STOPPED_TIMER = 3
    ZERO_TIME = 4
    """Go's ``time.Time{}``."""


class TimeValue(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """The value of such a field. For a moment, and for the end of a timer, ``ns`` counts from the write."""

    kind: TimeKind
    ns: int


class Assignment(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """A name that a statement gives a value: a variable, a field, a key, or a field of an object that it builds.

    Attributes:
        name: The last name of the target: ``match_index`` for ``self.match_index[peer] = last``.
        reads: The variables, fields and functions in the value, each by its last name.
        is_local: Whether the target is a variable of the function.
    """

    name: Text
    line: int
    reads: tuple[Text, ...]
    is_local: bool


class Site(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """A statement in the source. Records name it by its position in ``Recording.sites``.

    In its names and in those of its assignments, a local variable or a parameter begins with ``$``.

    Attributes:
        file: A key of ``Recording.sources``.
        last_line: Where the statement ends; for one with a body, where its head ends.
        function: The declared function or method that it is in, without class. A nested function has its outer one's.
        parent: The nearest condition in the same function whose body holds it, or ``NO_SITE``.
        branch: The outcome of that condition under which it runs.
        reads: The variables and fields that it reads, each by its last name.
        calls: The functions that it calls or mentions, as it does to start a thread, each by its last name.
        syntax: Its tree, without its body.
    """

    file: str
    line: int
    last_line: int
    function: Text
    kind: SiteKind
    parent: int
    branch: bool
    assigns: tuple[Assignment, ...]
    reads: tuple[Text, ...]
    calls: tuple[Text, ...]
    syntax: SyntaxNode = NO_SYNTAX


class _Record(msgspec.Struct, frozen=True, array_like=True, tag_field="record", gc=False):
    pass


class Turn(_Record, frozen=True, tag=0, gc=False):
    """The records up to the next turn are of this thread. Threads are numbered within an incarnation.

    Attributes:
        line: How many events the trace has at this moment. The harness fills it in.
    """

    server: int
    incarnation: int
    thread: int
    at_ns: int
    line: int = 0


class Ran(_Record, frozen=True, tag=1, gc=False):
    """A statement has ended, after the statements of the functions that it calls.

    Between two records of other types a site appears once, where it ran last. So loops need no room.

    Attributes:
        depth: How many of the implementation's functions are under way in this thread, from 1.
        outcome: Of a condition.
        values: By their source text: the operands of its comparisons, and what it assigns to variables. The
            text of what it returns is ``return``.
    """

    site: int
    depth: int
    outcome: bool | None = None
    values: tuple[tuple[Text, Scalar], ...] = ()


class Changed(_Record, frozen=True, tag=2, gc=False):
    """A field has its first value, or a new one. The record comes before the ``Ran`` of the statement that wrote it.

    Attributes:
        path: The way from the server's object, such as ``log.base_index``. ``peers[].next`` is the field ``next`` of
            each element of ``peers``.
        value: A scalar or a time; or, by position or key, the numbers or flags in a short list or map. A set maps its
            numbers to True, an object is the name of its class, and a field that is gone or too large is None.
        stack: The statement that wrote it, then the calls that led there.
    """

    path: Text
    value: Scalar | float | TimeValue | Annotated[dict[int, int | bool], _SHORT]
    stack: tuple[int, ...]


class EntriesChanged(_Record, frozen=True, tag=3, gc=False):
    """The same for a sequence whose elements have a term: the first ``kept`` stay, and ``terms`` follow them.

    A sequence that has never had an element is a ``Changed`` to an empty map. No name says which number of a tuple is
    its term, so each position with numbers has a path of its own: ``log[0]``, ``log[1]``.

    Attributes:
        first_index: The index that the first element says it has, if elements have such a field.
    """

    path: Text
    kept: int
    terms: tuple[int, ...]
    first_index: int | None
    stack: tuple[int, ...]


class Spawned(_Record, frozen=True, tag=4, gc=False):
    """The thread has started another thread or task."""

    thread: int


class Received(_Record, frozen=True, tag=5, gc=False):
    """The thread begins a handler or ``snapshot``, or its call has ended.

    Attributes:
        line: The line of the trace that says so, from 1: ``rpc_delivered``, ``rpc_answered``, ``rpc_failed`` or
            ``snapshot_taken``. The world copies it from the harness's message.
    """

    line: int


class Emitted(_Record, frozen=True, tag=6, gc=False):
    """The thread sends, replies, saves, applies, answers the tester, raises, or ends the constructor.

    Attributes:
        stack: The statement that does so, then the calls that led there. For a reply or an answer, it is the last
            statement of the handler, other than deferred ones.
        line: The line of the trace that shows it, from 1; 0 if none does. The harness fills it in.
    """

    stack: tuple[int, ...]
    line: int = 0


class Caught(_Record, frozen=True, tag=7, gc=False):
    """The implementation has caught an exception. ``stack`` is where it was raised."""

    type: Text
    text: Text
    stack: tuple[int, ...]


class HeldLock(_Record, frozen=True, tag=8, gc=False):
    """At the end of the run: the thread holds a lock for which other threads wait, or it waits for itself.

    Attributes:
        taken: The statement that took the lock, then the calls that led there.
        now: The same for where the thread waits; empty if it has ended.
        left: The statement by which the function that took the lock has returned; ``NO_SITE`` if it has not.
    """

    name: Text
    taken: tuple[int, ...]
    taken_ns: int
    now: tuple[int, ...]
    left: int
    waiters: int


class Waiting(_Record, frozen=True, tag=9, gc=False):
    """The run has ended, and the thread has not.

    Attributes:
        stack: Where it waits, then the calls that led there.
        lock: If it waits for a lock: the statement by which the holder has taken that lock.
    """

    stack: tuple[int, ...]
    lock: int = NO_SITE


class ConnectFailed(_Record, frozen=True, tag=30, gc=False):
    """The statement ``stack`` has waited for a connection in vain. It raises, so it has no record of its own."""

    stack: tuple[int, ...]


class Cancelled(_Record, frozen=True, tag=10, gc=False):
    """The statement ``stack`` has cancelled a task of the event loop, perhaps its own."""

    thread: int
    stack: tuple[int, ...]


class Took(_Record, frozen=True, tag=11, gc=False):
    """A thread of a service works on this message of its Raft from now on. With the index 0, it works on none."""

    index: int
    is_snapshot: bool


class PathRead(_Record, frozen=True, tag=12, gc=False):
    """A thread of a service reads a field, for a command or a request. The path may end in a key that its map lacks."""

    path: Text


class DroppedCoroutine(_Record, frozen=True, tag=13, gc=False):
    """The statement ``stack`` has thrown away a coroutine of the function ``name``, which had not begun to run."""

    name: Text
    stack: tuple[int, ...]


class BlockingKind(IntEnum):
    """Which call has blocked an event loop."""

    OTHER = 0
    CALL = 1
    APPLY = 2
    SLEEP = 3


class Blocked(_Record, frozen=True, tag=14, gc=False):
    """The thread of an event loop has waited in the statement ``stack``, from ``since_ns`` until now."""

    kind: BlockingKind
    since_ns: int
    stack: tuple[int, ...]


ABSENT = "absent"
"""The value of a service's field whose key or element does not exist."""

Record = (
    Turn
    | Ran
    | Changed
    | EntriesChanged
    | Spawned
    | Received
    | Emitted
    | Caught
    | HeldLock
    | Waiting
    | ConnectFailed
    | Cancelled
    | Took
    | PathRead
    | DroppedCoroutine
    | Blocked
)


class Recording(msgspec.Struct, frozen=True):
    """All that was recorded in one run, in the order in which it happened. Every site in it is one of ``sites``.

    Attributes:
        sources: The lines of each file, by its path from the implementation's folder.
        is_complete: False if it stops early, at the limit of its size or soon after a violation.
        outlines: What the parser says of each file in ``sources``.
    """

    sources: dict[str, list[str]]
    sites: list[Site]
    records: list[Record]
    is_complete: bool = True
    outlines: dict[str, FileOutline] = {}
    asides: frozenset[int] = frozenset()
    """The sites that ``without_asides`` has taken out of the records."""
