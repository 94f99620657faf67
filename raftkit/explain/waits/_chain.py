"""Follows a wait to the threads that could end it, and from those to the next."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cache
from itertools import islice
from pathlib import Path

from raftkit.course.go.locks import FOR_READING, Locks, held_locks
from raftkit.course.go.text import GoReader, read_text
from raftkit.course.python_tree import outline_of_text
from raftkit.explain.waits._source import Blocking, FileLine, Source, SyncOperation
from raftkit.model import ThreadPlace, WaitLink, seconds

MOST_LINKS = 5
"""The longest cycle that we have seen, through a service, its Raft and both their locks, has four."""
MOST_WAKERS = 2
"""Of one wait. A channel seldom has more readers, and those that signal a condition are all alike."""
_CALLED_BY_SERVICE = ("Snapshot", "CondInstallSnapshot", "snapshot")
"""The tester's service calls these from the thread that reads applyCh."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Thread:
    """A thread at the end of a run.

    Attributes:
        stack: Where it waits, then the calls that led there. For one that has ended, its last statement.
        wanted_lock: Any key for the lock that it waits for; ``held_locks`` has the same keys.
        visited: The heads of functions that it was the last to run. It may come there again.
        handler: The thread of another server that handles the request whose reply it waits for.
    """

    machine: int | None
    stack: tuple[FileLine, ...]
    wanted_lock: str = ""
    held_locks: frozenset[str] = frozenset()
    visited: frozenset[FileLine] = frozenset()
    handler: "Thread | None" = None
    ended_ns: int | None = None


class WaitGraph:
    """The threads of all machines. Equal ones count as one, so thousands at the same line cost nothing."""

    def __init__(self, threads: Iterable[Thread], source: Source) -> None:
        self._source = source
        self._threads: dict[int | None, list[Thread]] = {}
        for thread in dict.fromkeys(threads):
            self._threads.setdefault(thread.machine, []).append(thread)

    def awaited_by(self, thread: Thread) -> list[SyncOperation]:
        """Return what a thread waits for. One that was woken in ``cond.Wait()`` now waits for the lock."""
        awaited = self._source.awaited_at(thread.stack[0]) if thread.ended_ns is None else []
        if thread.wanted_lock and not any(each.kind is Blocking.LOCK for each in awaited):
            return [SyncOperation(Blocking.LOCK)]
        return awaited

    def state_of(self, thread: Thread) -> str:
        """Return a word for what a thread waits for, such as ``send``."""
        if self._source.is_select(thread.stack[0]):
            return "select"
        return next((each.kind.state for each in self.awaited_by(thread)), "waiting")

    def chain_behind(self, thread: Thread) -> tuple[WaitLink, ...]:
        """Return those that a thread waits for, each followed by those that it waits for itself."""
        return tuple(islice(self._links(thread, thread.machine, set()), MOST_LINKS))

    def _links(
        self, thread: Thread, home: int | None, seen: set[tuple[Thread, Blocking]]
    ) -> Iterator[WaitLink]:
        for awaited in self.awaited_by(thread):
            wakers = self.wakers(thread, awaited)
            if not wakers:
                yield from self._absent_waker(thread, awaited)
            for waker in wakers[:MOST_WAKERS]:
                if (waker, awaited.kind) in seen:
                    continue  # the cycle is closed
                seen.add((waker, awaited.kind))
                yield self._link(thread, waker, awaited, home)
                # Whoever waits in a select or on a condition is idle, unless it keeps a lock meanwhile.
                is_blocked = self.state_of(waker) in (Blocking.LOCK.state, Blocking.SEND.state)
                if is_blocked or awaited.kind in (Blocking.LOCK, Blocking.CALL):
                    yield from self._links(waker, home, seen)

    def wakers(self, thread: Thread, awaited: SyncOperation) -> list[Thread]:
        """Return the threads that could end a wait, one for each line; or else the last one that could have."""
        source, threads = self._source, self._threads.get(thread.machine, [])
        if awaited.kind is Blocking.LOCK:
            return [each for each in threads if thread.wanted_lock in each.held_locks]
        if awaited.kind is Blocking.CALL:
            return [thread.handler] if thread.handler else []
        functions = set(map(source.function_of, source.waking_lines(thread.stack, awaited))) - {None}
        alive = [each for each in threads if each.ended_ns is None]
        inside = [
            each
            for each in alive
            if functions.intersection(map(source.function_of, each.stack))
            or self._is_its_service(each, thread, awaited)
        ]
        # One that has been in such a function is elsewhere for now, and may come back.
        living = inside or [each for each in alive if functions & each.visited]
        if not living:
            ended = [each for each in threads if functions & each.visited]
            return sorted(ended, key=lambda each: each.ended_ns or 0)[-1:]
        by_line = {each.stack[0]: each for each in living if not self._would_meet(thread, each, awaited)}
        return [*by_line.values()]

    def _is_its_service(self, other: Thread, thread: Thread, awaited: SyncOperation) -> bool:
        """Whether a thread waits to apply, while the other one, its service, has called Raft and does not read."""
        is_called_by_service = self._source.name_of(other.stack[-1]) in _CALLED_BY_SERVICE
        is_send = awaited.kind is Blocking.SEND
        return is_send and is_called_by_service and self._source.is_on_apply_channel(thread.stack[0], awaited)

    def _would_meet(self, thread: Thread, other: Thread, awaited: SyncOperation) -> bool:
        """Whether a thread waits at the other end of what seems the same channel. Then it must be another one."""
        identity = self._source.identity(thread.stack, awaited)
        return any(
            {each.kind, awaited.kind} == {Blocking.SEND, Blocking.RECEIVE}
            and self._source.identity(other.stack, each) == identity
            for each in self.awaited_by(other)
        )

    def _absent_waker(self, thread: Thread, awaited: SyncOperation) -> Iterator[WaitLink]:
        """Name a line that could end a wait, if no thread is in the function of any such line."""
        source = self._source
        # ``kill`` wakes every thread, but only to end it.
        lines = [
            each
            for each in source.waking_lines(thread.stack, awaited)
            if source.name_of(each).lower() != "kill"
        ]
        running = {
            source.function_of(line) for each in self._threads.get(thread.machine, []) for line in each.stack
        }
        if lines and running.isdisjoint(map(source.function_of, lines)):
            yield WaitLink(
                function=source.name_of(lines[0]),
                text=f"{awaited.kind.waking.format(awaited.name)}, but is not running; see",
                file=lines[0].file,
                line=lines[0].number,
            )

    def _link(self, thread: Thread, waker: Thread, awaited: SyncOperation, home: int | None) -> WaitLink:
        """Say what a thread has to do with a wait, and what it does instead of ending it."""
        function, duty = self._source.name_of(waker.stack[-1]), awaited.kind.waking.format(awaited.name)
        if self._is_its_service(waker, thread, awaited):
            function = f"service (calling {function})"
        joint = "and" if awaited.kind in (Blocking.LOCK, Blocking.CALL) else "but"
        return WaitLink(
            function=function if waker.machine == home else f"S{waker.machine}'s {function}",
            text=f"{duty}, {joint} {self._doing(waker)} at",
            file=waker.stack[0].file,
            line=waker.stack[0].number,
        )

    def _doing(self, thread: Thread) -> str:
        if thread.ended_ns is not None:
            return f"has ended (t={seconds(thread.ended_ns)})"
        if self._source.is_select(thread.stack[0]):
            return "waits in a select"
        return next((each.kind.waiting.format(each.name) for each in self.awaited_by(thread)), "is")


# Where only stacks are known, as for a service, the source tells which locks a thread must hold.


def with_chains(
    stacks: Sequence[tuple[ThreadPlace, tuple[FileLine, ...]]], files: Sequence[Path], reader: GoReader
) -> list[ThreadPlace]:
    """Return the places of threads, with a chain for those that are blocked. Only ``files`` are read and quoted."""
    source = _read_source(files, reader)

    @cache
    def thread_of(machine: int | None, stack: tuple[FileLine, ...], is_blocked: bool) -> Thread:
        kinds = {each.kind: each.name for each in source.awaited_at(stack[0])}
        wanted = kinds.get(Blocking.LOCK) if is_blocked else None
        return Thread(
            machine=machine,
            stack=stack,
            wanted_lock=_key(source, stack[0], wanted) if wanted else "",
            # A wait on a condition releases a lock, and the source does not say which one.
            held_locks=frozenset() if Blocking.WAIT in kinds else _held(stack, source, reader),
        )

    threads = [thread_of(place.machine, stack, place.is_blocked) for place, stack in stacks]
    chain_behind = cache(WaitGraph(threads, source).chain_behind)
    return [
        replace(place, chain=chain_behind(thread)) if place.is_blocked and source.text(stack[0]) else place
        for (place, stack), thread in zip(stacks, threads, strict=True)
    ]


def _read_source(files: Sequence[Path], reader: GoReader) -> Source:
    texts = {str(file): read_text(file) for file in files}
    outlines = {
        str(each.path): each.outline for each in reader.files(file for file in files if file.suffix == ".go")
    }
    outlines |= {file: outline_of_text(text) for file, text in texts.items() if file.endswith(".py")}
    return Source({file: text.split("\n") for file, text in texts.items()}, outlines)


def _held(stack: tuple[FileLine, ...], source: Source, reader: GoReader) -> frozenset[str]:
    """Return the keys of the locks that are held on every path to the lines of a stack."""
    held: dict[str, str] = {}  # the name for each key
    for line in filter(source.text, reversed(stack)):
        if line.file.endswith(".go"):
            file = reader.file(Path(line.file))
            names = held_locks(file, file.start_of(line.number), Locks(held.values()))
            held = {key: name for key, name in held.items() if name in names}
            names -= set(held.values())
        else:
            names = Locks(source.locks_around(line))
        held |= {_key(source, line, name.removesuffix(FOR_READING)): name for name in names}
    return frozenset(held)


def _key(source: Source, line: FileLine, name: str) -> str:
    """A service and its Raft may both have a ``self.lock``. They are two packages in Go, and two files in Python."""
    return (
        f"{Path(line.file).parent if line.file.endswith('.go') else line.file} {source.lock_at(line, name)}"
    )
