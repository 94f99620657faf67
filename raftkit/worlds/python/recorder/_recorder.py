"""Takes the calls of the instrumented code and of the world, and turns them into records."""

import sys
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass
from functools import partial
from types import FrameType
from typing import Any
from weakref import WeakKeyDictionary

import msgspec

from raftkit.contract import Location
from raftkit.invariants.recording.records import (
    NO_SITE,
    Blocked,
    Cancelled,
    Caught,
    ConnectFailed,
    DroppedCoroutine,
    Emitted,
    HeldLock,
    Ran,
    Received,
    Record,
    Spawned,
    Turn,
    Waiting,
)
from raftkit.simulator import BaseLock, Kernel, Task
from raftkit.support.own_errors import observer
from raftkit.worlds.messages import (
    MOST_RECORDED_BYTES,
    RECORDED_OUTPUTS,
    Answer,
    DeliverReply,
    LogLine,
    Recorded,
    RpcReply,
    ServerRaised,
)
from raftkit.worlds.python._incarnation import Incarnation
from raftkit.worlds.python._tracebacks import first_in_group, presentable, type_name
from raftkit.worlds.python.recorder._blocking import find_blocking_call
from raftkit.worlds.python.recorder._fields import UNRECORDED, ClassLayout, FieldScanner, scalar
from raftkit.worlds.python.recorder._hooks import ENTER, Hooks
from raftkit.worlds.python.recorder._own_classes import layout_of
from raftkit.worlds.python.recorder._sources import SourceCompiler

NO_THREAD = -1
LONGEST_TUPLE = 4
"""Elements of a tuple of scalars that is recorded as its text."""
LONGEST_ERROR = 200
_PLAIN = frozenset({int, bool, float, type(None)})
_encode = msgspec.msgpack.Encoder().encode


@observer
def _operand(value: Any) -> Any:
    """Like ``scalar``; a short tuple of scalars is its text."""
    if type(value) is not tuple or len(value) > LONGEST_TUPLE:
        return scalar(value)
    elements = tuple(map(scalar, value))
    return UNRECORDED if UNRECORDED in elements else str(elements)


class RecordedCall:
    """One call of a function of the implementation. The instrumented code reports to its methods."""

    def __init__(self, recorder: "Recorder", server: "_RecordedServer", first_argument: Any) -> None:
        self.wrote = server.enter(first_argument).wrote
        self._recorder = recorder
        self._server = server
        self._values: dict[str, Any] = {}
        self._error: Caught | None = None
        self.thread = recorder.running_thread()
        self.depth = len(recorder.sources.functions(sys._getframe(1)))
        self.last_site = NO_SITE
        self.has_ended = False

    def note(self, text: str, value: Any) -> Any:
        """An operand has been evaluated, or a variable assigned. Returns the value."""
        # Most values are numbers. Reading these cannot fail, so it does without the cost of an observer.
        shown = scalar(value) if type(value) in _PLAIN else _operand(value)
        if shown is not UNRECORDED:
            self._values[text] = shown
        return value

    def ran(self, site: int, outcome: bool | None = None) -> None:
        """A statement has ended."""
        recorder, values = self._recorder, self._values
        if not self.has_ended:  # else the statement is in a finally block
            self.last_site = site
        if self.depth == 1:
            recorder.outermost = self
        if recorder.thread == self.thread or recorder.begin_turn(self._server.server, self.thread):
            recorder.statements.pop(site, None)
            recorder.statements[site] = Ran(site, self.depth, outcome, tuple(values.items()))
        values.clear()

    def returned(self, site: int, value: Any) -> Any:
        """A return statement has its value. Returns the value."""
        self.note("return", value)
        self.ran(site)
        self.has_ended = True
        return value

    def ended(self) -> None:
        """The function has run to its end."""
        self.has_ended = True

    def locked(self, site: int) -> None:
        """A statement may have taken a lock, which this function may forget to release."""
        taking = self._recorder.last_taking
        if taking is not None and taking.thread == self.thread and taking.stack[:1] == (site,):
            taking.call = self

    def suppressing(self) -> None:
        """An exception leaves the body of ``with suppress(...)``, or enters an except block that does not raise."""
        self._error = self._describe_error(sys._getframe(2))

    def suppressed(self) -> None:
        """The function goes on after an exception, if there was one."""
        self._values.clear()
        error, self._error = self._error, None
        if error is not None:
            self._recorder.add(self._server.server, self.thread, error)

    def raised(self) -> None:
        """An exception ends the function. An executor keeps it in a future, which is seldom asked for it."""
        self.has_ended = True
        caller = sys._getframe(1).f_back
        if caller is not None and caller.f_globals.get("__name__") == "concurrent.futures.thread":
            self._error = self._describe_error(None)
            self.suppressed()

    @observer
    def _describe_error(self, caller: FrameType | None) -> Caught | None:
        error, sources = sys.exception(), self._recorder.sources
        if not isinstance(error, Exception):  # a thread is being ended, or a task cancelled
            return None
        error = first_in_group(error)
        if (app := self._server.server.space.app) is not None and app.expects(error):
            return None
        # str() might run the implementation's code.
        text = ", ".join(str(each) for each in error.args if type(each) in (str, int))
        stack = (*_raised_at(error, sources), *sources.stack(caller))
        return Caught(type_name(error), presentable(text, LONGEST_ERROR), stack)


@dataclass(slots=True)
class _RecordedServer:
    recorder: "Recorder"
    server: Incarnation
    fields: FieldScanner
    instance: Any = None

    def enter(self, first_argument: Any) -> "_RecordedServer":
        """A function begins."""
        if self.instance is None and type(first_argument) is self.server.cls:
            self.instance = first_argument  # the world gets it only when the constructor has returned
        return self

    def wrote(self, site: int, names: tuple[str, ...] | None, value: Any = None, only: Any = None) -> Any:
        """A statement may have changed fields, perhaps ``only`` by changing one object. Returns the value."""
        recorder = self.recorder
        if self.instance is None or not recorder.is_recording(self.server):
            return value
        if only is not None and type(only) not in self.fields.types_in_logs:
            names = ()  # `reply.term = 3` and `votes += 1` are no reason to read a log again
        if changes := self.fields.scan(self.instance, names):
            thread = recorder.running_thread()
            stack = (site, *recorder.sources.stack(sys._getframe(1).f_back))
            for kind, *fields in changes:
                recorder.add(self.server, thread, kind(*fields, stack))
        return value


@dataclass(slots=True)
class _Taking:
    """How a lock was last taken. ``call`` is None if a with statement took it."""

    thread: int
    stack: tuple[int, ...]
    at_ns: int
    call: RecordedCall | None = None


class Recorder:
    """Collects the records of one world.

    A thread's number is the serial number of its task, in the kernel or in an event loop.

    Attributes:
        thread: The thread whose turn the last records belong to; ``NO_THREAD`` when a new step has begun.
        statements: The statements that have run since the last record of another type, by site.
        outermost: The last call at depth 1 that has run a statement.
    """

    _hooks: type[Hooks] = Hooks

    def __init__(self, kernel: Kernel, locks: Any, location: Location) -> None:
        self.sources = SourceCompiler(location, self._hooks)
        self.thread = NO_THREAD
        self.statements: dict[int, Ran] = {}
        self.outermost: RecordedCall | None = None
        self.last_taking: _Taking | None = None
        self._kernel = kernel
        self._is_app = location.is_app
        self._recorded: set[int] = set()
        self._scanned: dict[int, _RecordedServer] = {}
        """The latest incarnation of each server whose Raft is recorded."""
        self._records: list[Record] = []
        self._room = MOST_RECORDED_BYTES
        self._takings: WeakKeyDictionary[Any, _Taking] = WeakKeyDictionary()
        self._reply_lines: dict[int, int] = {}
        self._proxies: dict[int, tuple[int, tuple[int, ...]]] = {}
        """Tasks without code of the implementation, as ``wait_for`` makes them, with their creator and its stack."""
        self._kernel.observe(self._begin_step)
        self._follow_locks(locks)

    def _follow_locks(self, locks: Any) -> None:
        for kind in (locks.Lock, locks.RLock):
            kind.place = self._noting_takings(kind.place)

    # -- for the world -------------------------------------------------------

    def enter(self, server: Incarnation) -> None:
        """Record a server, before its code is loaded."""
        space = server.space
        self._recorded.add(server.number)
        space.compile_own = self.sources.compile
        self._follow(server, partial(layout_of, space, self.sources))

    def _follow(self, server: Incarnation, layout_of: Callable[[type], ClassLayout]) -> None:
        space = server.space
        space.on_spawn = partial(self._on_spawn, server)
        space.on_cancel = partial(self._on_cancel, server)
        space.on_never_awaited = partial(self._on_never_awaited, server)
        space.on_async_lock = self._note_taking
        space.builtins[ENTER] = partial(RecordedCall, self, self._scan(server, layout_of))

    def _scan(self, server: Incarnation, layout_of: Callable[[type], ClassLayout]) -> _RecordedServer:
        recorded = self._scanned[server.number] = _RecordedServer(self, server, FieldScanner(layout_of))
        return recorded

    def begin_at(self, server: Incarnation, node: Any) -> None:
        """Record the fields of an app's node from now on. No statement is known to have given them their values."""
        if node is not None:
            recorded = self._scanned[server.number]
            recorded.instance = node
            for kind, *fields in recorded.fields.scan(node, None):
                self.add(server, self.running_thread(), kind(*fields, ()))

    def continues_in(self, task: int) -> None:
        """Count what another task does as done by the running thread, which only waits for it."""
        self._proxies[task] = self.running_thread(), self._stack()

    def as_running_thread(self) -> AbstractContextManager[None]:
        """Return a block in which a worker of a pool likewise counts as the thread that runs now."""
        waiting = self.running_thread(), self._stack()

        @contextmanager
        def block() -> Iterator[None]:
            self._proxies[worker := self._running_task()] = waiting
            try:
                yield
            finally:
                del self._proxies[worker]

        return block()

    def received(self, server: Incarnation, line: int) -> None:
        """The running thread gets the message that this line of the trace shows."""
        self.add(server, self.running_thread(), Received(line))

    def connect_failed(self, server: Incarnation) -> None:
        """The running thread has waited for a connection, and is about to raise."""
        if stack := self._stack():
            self.add(server, self.running_thread(), ConnectFailed(stack))

    def expect_reply(self, message: DeliverReply) -> None:
        """Remember the line of a reply until its caller runs."""
        self._reply_lines[message.call] = message.line

    def call_ended(self, server: Incarnation, call: int) -> None:
        """The running thread goes on after this call."""
        if (line := self._reply_lines.pop(call, None)) is not None:
            self.received(server, line)

    @observer
    def before(self, output: Any, server: Incarnation | None, error: BaseException | None) -> list[Any]:
        """Return the outputs that go before an output of the running server."""
        if type(output) is LogLine and not self._records:
            # Statements are summed up until the next flush. A loop that prints would use up the room line by line.
            return []
        if server is not None and isinstance(output, RECORDED_OUTPUTS):
            thread, last = self.running_thread(), self.outermost
            stack = self._stack() if error is None else _raised_at(first_in_group(error), self.sources)
            has_returned = isinstance(output, (RpcReply, Answer, ServerRaised)) and not stack
            if has_returned and last is not None and last.thread == thread and last.last_site != NO_SITE:
                stack = (last.last_site,)
            self.add(server, thread, Emitted(stack))
        return self._flush()

    def at_stop(self) -> list[Any]:
        """Return the last outputs of a stop."""
        self.thread = NO_THREAD
        return self._flush()

    def report_locks(self, server: Incarnation) -> Recorded:
        """Return the locks of a server for which threads wait, and where each of its threads waits."""
        records: list[Record] = []
        awaited = dict(self._awaited_locks(server))
        for lock, waiters in Counter(awaited.values()).items():
            if lock.owner is not None and (taking := self._takings.get(lock)) is not None:
                call = taking.call
                left = call.last_site if call is not None and call.has_ended else NO_SITE
                now = self._stack_of(server, lock.owner)
                records += [
                    Turn(server.number, server.incarnation, taking.thread, self._kernel.now_ns),
                    HeldLock(getattr(lock, "name", "a Lock"), taking.stack, taking.at_ns, now, left, waiters),
                ]
        threads: list[tuple[int, Any]] = [
            (task.id, task) for task in self._kernel.tasks(server.group) if task.on_park is None
        ]
        threads += (
            [(getattr(task, "_serial", 0), task) for task in server.loop.live_tasks()] if server.loop else []
        )
        for thread, task in threads:
            if stack := self._stack_of(server, task):
                taking = self._takings.get(awaited[task]) if task in awaited else None
                records += [
                    Turn(server.number, server.incarnation, thread, self._kernel.now_ns),
                    Waiting(stack, taking.stack[0] if taking and taking.stack else NO_SITE),
                ]
        for task in self._kernel.tasks(server.group):
            if blocked := self._find_block(server, task):
                records += [Turn(server.number, server.incarnation, task.id, self._kernel.now_ns), blocked]
        return Recorded(_encode(records))

    # -- for calls -----------------------------------------------------------

    def is_recording(self, server: Incarnation) -> bool:
        """Whether it is a server and no clerk, has not crashed, and there is room for records."""
        is_getter = self._is_app and self._kernel.current is None  # raftkit reads a property of the app
        return server.number in self._recorded and not server.cut and self._room > 0 and not is_getter

    def begin_turn(self, server: Incarnation, thread: int) -> bool:
        """Let the next records be of this thread; return False if nothing is recorded of it."""
        if not self.is_recording(server):
            return False
        self.thread = thread
        self._append(Turn(server.number, server.incarnation, thread, self._kernel.now_ns))
        return True

    def add(self, server: Incarnation, thread: int, record: Record) -> None:
        """Add a record of a thread."""
        if self.thread == thread or self.begin_turn(server, thread):
            self._append(record)

    def running_thread(self) -> int:
        """Return the number of the running thread; for a proxy, that of its creator."""
        task = self._running_task()
        return self._proxies[task][0] if task in self._proxies else task

    # -- inside --------------------------------------------------------------

    def _running_task(self) -> int:
        task = self._kernel.current
        if task is None:
            return 0
        if task.on_park is None:  # it runs no event loop
            return task.id
        return getattr(sys.modules["asyncio"].current_task(), "_serial", task.id)

    def _stack(self) -> tuple[int, ...]:
        stack = self.sources.stack(sys._getframe(2))
        if not stack and (proxy := self._proxies.get(self._running_task())) is not None:
            return proxy[1]
        return stack

    def _begin_step(self, task: Task) -> None:
        self.thread = NO_THREAD
        if task.on_park is None:  # it runs no event loop
            return
        for server in (recorded.server for recorded in self._scanned.values()):
            if server.group == task.group and (blocked := self._find_block(server, task)):
                self.add(server, task.id, blocked)

    def _find_block(self, server: Incarnation, task: Task) -> Blocked | None:
        kind = find_blocking_call(task)
        return None if kind is None else Blocked(kind, task.since_ns, self._stack_of(server, task))

    def _on_never_awaited(self, server: Incarnation, name: str) -> None:
        if self._kernel.current is not None and (stack := self._stack()):
            self.add(server, self.running_thread(), DroppedCoroutine(presentable(name, LONGEST_ERROR), stack))

    def _append(self, record: Record) -> None:
        if self.statements:
            self._records += self.statements.values()
            self.statements.clear()
        self._records.append(record)

    def _flush(self) -> list[Any]:
        outputs: list[Any] = self.sources.take_unsent() if self.sources.unsent else []
        records = [*self._records, *self.statements.values()]
        self._records.clear()
        self.statements.clear()
        if not records or self._room <= 0:
            return outputs
        data = _encode(records)
        self._room -= len(data)
        if self._room > 0:
            return [*outputs, Recorded(data)]
        self.thread = NO_THREAD
        return [*outputs, Recorded(_encode([]), is_complete=False)]

    def _on_spawn(self, server: Incarnation, task: int, coroutine: Any) -> None:
        if self._kernel.current is None:
            return  # the world begins a handler
        code, thread = getattr(coroutine, "cr_code", None), self.running_thread()
        if code is not None and code.co_qualname in _PROXIES and (stack := self._stack()):
            self._proxies[task] = thread, stack
        elif code is not None and self._is_app and code.co_filename not in self.sources:
            self.continues_in(task)  # a package has tasks of its own for a request
        else:
            self.add(server, thread, Spawned(task))

    def _on_cancel(self, server: Incarnation, task: int) -> None:
        if self._kernel.current is not None and (stack := self._stack()):
            self.add(server, self.running_thread(), Cancelled(task, stack))

    def _noting_takings(self, slot: Any) -> property:
        """Return a lock's attribute ``place``, which the lock sets whenever it is taken, as one that tells us."""

        def set_place(lock: Any, place: object) -> None:
            slot.__set__(lock, place)
            if place is not None:
                self._note_taking(lock)

        return property(slot.__get__, set_place)

    def _note_taking(self, lock: Any) -> None:
        self._takings[lock] = self.last_taking = _Taking(
            self.running_thread(), self._stack(), self._kernel.now_ns
        )

    def _awaited_locks(self, server: Incarnation) -> Iterator[tuple[Any, Any]]:
        """Yield each thread or task that waits for a lock, with that lock."""
        for task in self._kernel.tasks(server.group):
            if isinstance(task.waits_for, BaseLock):
                yield task, task.waits_for
        if server.loop is not None:
            yield from ((task, lock) for task, (lock, _) in server.loop.lock_waits.items())

    def _stack_of(self, server: Incarnation, owner: Any) -> tuple[int, ...]:
        """Return where a thread or a task of an event loop waits."""
        if isinstance(owner, Task):
            return self.sources.stack(None if owner.glet is None else owner.glet.gr_frame)
        frames = [] if owner.done() else server.loop.standing(owner).frames
        return self.sources.sites((frame.f_code, frame.f_lasti) for frame in reversed(frames))


_PROXIES = frozenset({"LocalPeer.call_async", "LocalApplyChannel.put_async", "SimLock.acquire", "wait_for"})
"""Coroutines that do one thing for the task that has made a task of them."""


def _raised_at(error: BaseException, sources: SourceCompiler) -> tuple[int, ...]:
    """Return the sites in an exception's traceback, innermost first."""
    places, entry = [], error.__traceback__
    while entry is not None:
        places.append((entry.tb_frame.f_code, entry.tb_lasti))
        entry = entry.tb_next
    return sources.sites(reversed(places))
