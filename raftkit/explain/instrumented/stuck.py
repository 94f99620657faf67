"""The threads of an instrumented Raft that are stuck at the end of its run, each with the chain of those it waits for.

A thread of a Raft counts as stuck after one second in a handler, in a call of the tester, at a lock, or in a send of
one of the server's own loops. If no violation is proved, so does such a loop that waits for its requests.
"""

from collections import Counter
from dataclasses import replace
from typing import NamedTuple

from raftkit.explain.waits import Blocking, FileLine, Source, Thread, WaitGraph
from raftkit.invariants.recording.execution import Execution
from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.incarnation import Life, Place
from raftkit.invariants.recording.program import mentions
from raftkit.invariants.recording.records import NO_SITE, HeldLock, Waiting
from raftkit.invariants.violation_kinds import ViolationKind
from raftkit.model import SECOND, Code, CodeBasis, Failure, ThreadPlace
from raftkit.model.failure_kinds import Trait, has_trait
from raftkit.trace import Held, RpcDelivered, RpcSent

STUCK_NS = SECOND
"""A run may end in the middle of any wait. In a run with injected pauses, its longest pause is added."""
MOST_CHAINS = 2
_OF_CONTRACT = "^(start|getstate|snapshot|condinstallsnapshot|kill|make|readindex)$"


class _Waiter(NamedTuple):
    """A thread that has not ended."""

    place: Place
    thread: Thread
    is_handler: bool
    waited_ns: int


def stuck_threads(history: History, failure: Failure) -> tuple[ThreadPlace, ...]:
    """Return the waits that may bear on a failure: first those of the server that it is about."""
    if has_trait(failure.kind, Trait.SAFETY | Trait.RAISED | Trait.TRAFFIC):
        return ()
    if failure.explanation and failure.explanation.cause == ViolationKind.EVENT_LOOP_BLOCKED.name.lower():
        return ()  # the tasks wait for their loop, and not for one another
    source = Source(history.recording.sources, history.recording.outlines)
    waiters, ended = _final_threads(history, source)
    graph = WaitGraph([*(each.thread for each in waiters), *ended], source)
    counts = Counter((each.place.server, each.thread.stack[0]) for each in waiters)
    suspects = (failure.explanation and failure.explanation.servers) or failure.servers
    least_ns = STUCK_NS + max((each.until_ns - each.at_ns for each in history.trace.all(Held)), default=0)
    stuck = [each for each in waiters if _is_stuck(each, least_ns, failure, graph, source)]
    if failure.code is None or failure.code.basis is CodeBasis.PATH:
        loops = [each for each in waiters if _is_own_loop(each.place) and each.waited_ns >= least_ns]
        loops = [each for each in loops if each.place.server in suspects or not suspects]
        stuck += [each for each in loops if _awaits_own_threads(each, waiters, graph, source)]
    # A chain reads best from its far end: from those who only suffer, to the holder of their lock.
    stuck.sort(
        key=lambda each: (
            each.place.server not in suspects[:1],
            bool(each.thread.held_locks),
            not each.is_handler,
            -counts[each.place.server, each.thread.stack[0]],
            each.place.thread,
        )
    )
    places: list[ThreadPlace] = []
    shown: set[FileLine] = set()
    for waiter in stuck:
        if (line := waiter.thread.stack[0]) in shown:
            continue
        place = _place_of(waiter, graph, source, counts[waiter.place.server, line])
        behind = {FileLine(each.file, each.line) for each in place.chain}
        if shown.isdisjoint(behind):  # else it waits for the same threads, or likewise on another server
            places.append(place)
        shown |= {line, *behind}
    return tuple(places[:MOST_CHAINS])


def _place_of(waiter: _Waiter, graph: WaitGraph, source: Source, count: int) -> ThreadPlace:
    line = waiter.thread.stack[0]
    return ThreadPlace(
        machine=waiter.place.server,
        owner=waiter.place.who,
        state=graph.state_of(waiter.thread),
        file=line.file,
        line=line.number,
        function=source.name_of(line),
        text=source.text(line),
        is_handler=waiter.is_handler,
        count=count,
        chain=graph.chain_behind(waiter.thread),
    )


def _is_stuck(waiter: _Waiter, least_ns: int, failure: Failure, graph: WaitGraph, source: Source) -> bool:
    """Whether a thread has waited for long where a healthy one does not stay.

    An idle loop receives, selects or sleeps. Many sound Rafts also leak the threads that send late votes on a channel.
    """
    thread = waiter.thread
    if failure.kind == "Deadlock" and thread.wanted_lock and waiter.place.server in failure.servers:
        return True  # the run has ended at once, so no time has passed
    if waiter.waited_ns < least_ns:
        return False
    if waiter.is_handler or _is_call_of_tester(waiter, source) or thread.wanted_lock:
        return True
    if _is_marked_wait(waiter, failure.code):  # the excerpt shows that line, so only a chain would be news
        return bool(graph.chain_behind(thread))
    return _is_own_loop(waiter.place) and graph.state_of(thread) == Blocking.SEND.state


def _awaits_own_threads(loop: _Waiter, waiters: list[_Waiter], graph: WaitGraph, source: Source) -> bool:
    """Whether a loop waits for the results of its own work, as a ticker that collects votes does, and not for new work.

    Either a thread that it has started could end the wait, but is in an RPC. Or the channel is its own variable, and
    all who could send on it have ended.
    """
    life = loop.place.life
    started = {thread for thread, (parent, _) in life.parents.items() if parent == loop.place.thread}
    children = {each.thread for each in waiters if each.place.life is life and each.place.thread in started}
    for awaited in graph.awaited_by(loop.thread):
        wakers = [each for each in graph.wakers(loop.thread, awaited) if each != loop.thread]
        if any(each in children and graph.state_of(each) == Blocking.CALL.state for each in wakers):
            return True
        have_ended = bool(wakers) and all(each.ended_ns is not None for each in wakers)
        if started and have_ended and source.is_local(loop.thread.stack[0], awaited):
            return True
    return False


def _is_call_of_tester(waiter: _Waiter, source: Source) -> bool:
    """Whether a thread has come from outside into a function of the contract, such as ``Start``."""
    is_from_outside = waiter.place.thread not in waiter.place.life.parents
    return is_from_outside and mentions(_OF_CONTRACT, [source.name_of(waiter.thread.stack[-1])])


def _is_marked_wait(waiter: _Waiter, code: Code | None) -> bool:
    """Whether an excerpt blames the very wait of this thread."""
    if code is None or code.moment is None or code.basis is not CodeBasis.WAIT:
        return False
    return (code.moment.server, code.file, code.line) == (waiter.place.server, *waiter.thread.stack[0])


def _is_own_loop(place: Place) -> bool:
    """Whether the constructor has started a thread, as it does the ticker and the applier."""
    started, born = place.life.parents.get(place.thread), place.life.born
    return bool(started and born and started[1] < born.position)


def _final_threads(history: History, source: Source) -> tuple[list[_Waiter], list[Thread]]:
    """Return the threads that wait, and those that have ended but hold a lock or were the last to run a function."""
    waits, locks = [*history.records_of(None, Waiting)], [*history.records_of(None, HeldLock)]
    waiters: list[_Waiter] = []
    ended: list[Thread] = []
    for life in dict.fromkeys(place.life for place, _ in waits):
        own_waits = [(place, wait) for place, wait in waits if place.life is life and wait.stack]
        own_locks = [(place, lock) for place, lock in locks if place.life is life and lock.taken]
        threads, handlers = (
            _with_locks(history, _past_threads(history, source, life), own_locks),
            life.handler_threads(),
        )
        since_ns = _waiting_since(history, own_waits, own_locks)
        for place, wait in own_waits:
            thread = replace(
                threads.pop(place.thread, Thread(machine=life.server, stack=())),
                stack=_lines(history, wait.stack),
                wanted_lock="" if wait.lock == NO_SITE else str(wait.lock),
                ended_ns=None,
            )
            waited_ns = place.at_ns - since_ns.get(place.thread, place.at_ns)
            waiters.append(_Waiter(place, thread, place.thread in handlers, waited_ns))
        ended += threads.values()
    return _with_handlers(history, waiters), ended


def _with_locks(
    history: History, threads: dict[int, Thread], locks: list[tuple[Place, HeldLock]]
) -> dict[int, Thread]:
    """Add the holders of locks. The key of a lock is the statement that has taken it."""
    threads = dict(threads)
    for place, lock in locks:
        left = _lines(history, lock.taken if lock.left == NO_SITE else (lock.left,))
        holder = threads.get(place.thread) or Thread(machine=place.server, stack=left, ended_ns=lock.taken_ns)
        threads[place.thread] = replace(holder, held_locks=holder.held_locks | {str(lock.taken[0])})
    return threads


def _lines(history: History, stack: tuple[int, ...]) -> tuple[FileLine, ...]:
    return tuple(FileLine(site.file, site.line) for site in map(history.program.sites.__getitem__, stack))


def _waiting_since(
    history: History, waits: list[tuple[Place, Waiting]], locks: list[tuple[Place, HeldLock]]
) -> dict[int, int]:
    """Return by thread since when it has not run, or since when the lock that it waits for is held."""
    since_ns = {}
    if waits and history.recording.is_complete:
        # The final reports have turns, too.
        first_report = min(place.position for place, _ in (*waits, *locks))
        since_ns = {turn.thread: turn.at_ns for at, turn in waits[0][0].life.turns if at < first_report - 1}
    taken_ns = {lock.taken[0]: lock.taken_ns for _, lock in locks}
    for place, wait in waits:
        if wait.lock in taken_ns:
            since_ns[place.thread] = min(taken_ns[wait.lock], since_ns.get(place.thread, place.at_ns))
    return since_ns


def _past_threads(history: History, source: Source, life: Life) -> dict[int, Thread]:
    """Return by number the threads that were the last to run some function, as if each had ended."""
    if not history.recording.is_complete:
        return {}
    by_site, by_thread = {}, {}
    for statement in Execution(history.recording, life).last_statements():
        by_site[statement.number] = by_thread[statement.thread] = statement
    by_function = {
        source.function_of(FileLine(each.site.file, each.site.line)): each.thread
        for each in sorted(by_site.values(), key=lambda each: each.position)
    }
    return {
        number: Thread(
            machine=life.server,
            stack=_lines(history, (by_thread[number].number,)),
            visited=frozenset(head for head, last in by_function.items() if head and last == number),
            ended_ns=by_thread[number].at_ns,
        )
        for number in by_function.values()
    }


def _with_handlers(history: History, waiters: list[_Waiter]) -> list[_Waiter]:
    """Tie each thread that holds a lock during an RPC to the handler of that RPC, if this is waiting, too."""
    threads = {(each.place.life, each.place.thread): each.thread for each in waiters}
    handlers = {
        got.event.call: threads.get((got.life, got.thread))
        for got in history.received
        if type(got.event) is RpcDelivered
    }
    last_calls = {
        (mark.life, mark.thread): mark.event.call for mark in history.emitted if type(mark.event) is RpcSent
    }

    def tied(waiter: _Waiter) -> _Waiter:
        handler = handlers.get(last_calls.get((waiter.place.life, waiter.place.thread), -1))
        return waiter._replace(thread=replace(waiter.thread, handler=handler))

    return [tied(each) if each.thread.held_locks else each for each in waiters]
