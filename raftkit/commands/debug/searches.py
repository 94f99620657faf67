"""Where to stop: the statements to look for in a run, the best one first.

If the report marks no line, the run stops in the handler of the clerk's call that failed, or at the user's top line
in the stack of a panic, or else shortly before the failure.

If one server ran the marked line several times in the same nanosecond, the stop may be at an earlier one of them.
"""

from dataclasses import dataclass, replace
from itertools import islice
from pathlib import Path

from raftkit.model import MS, SECOND, CodeBasis, FailedCall, Failure, ThreadPlace
from raftkit.model.stack_text import stack_frames
from raftkit.runner.instruments.debugger import Breakpoints, Condition
from raftkit.runner.repeating.recipe import SavedFailure
from raftkit.trace import read_trace
from raftkit.worlds.go.race_report import KIND as DATA_RACE

BEFORE_FAILURE_NS = 200 * MS
"""How long before the failure --break-before-failure stops: a heartbeat or two, what the timeline shows first."""
END_OF_RUN = 1 << 62


@dataclass(frozen=True, slots=True, kw_only=True)
class DebugOptions:
    """The command's options. ``port`` is None without ``--listen``."""

    impl: str | None = None
    no_isolate: bool = False
    at_ns: int | None = None
    on: tuple[Condition, ...] = ()
    before_failure: bool = False
    server: int | None = None
    port: int | None = None

    @property
    def names_a_stop(self) -> bool:
        return self.at_ns is not None or bool(self.on) or self.before_failure

    def breakpoints(self, kept: SavedFailure) -> Breakpoints:
        """Return the stops that the options name."""
        at_ns = _shortly_before(kept) if self.before_failure else self.at_ns
        return Breakpoints(at_ns=at_ns, server=self.server, on=self.on)


@dataclass(frozen=True, slots=True, kw_only=True)
class StopSearch:
    """Asks for the first statement from a moment on; or with ``looks_back``, for the last one up to that moment.

    Attributes:
        file, line: Only the statement in this line counts. Without a file, every statement does.
        function: Only the beginning of a function with this name counts.
        visit: As in :class:`CodeMoment`.
        reason: Tells the user why the run stops there.
    """

    at_ns: int
    server: int | None
    looks_back: bool = False
    file: str = ""
    line: int = 0
    function: str = ""
    visit: int = 0
    reason: str = ""


def searches_for(kept: SavedFailure, trace: Path, options: DebugOptions) -> list[StopSearch]:
    """Return what to look for. The first search that finds a statement decides."""
    if options.names_a_stop:
        at_ns = options.breakpoints(kept).at_ns
        return [] if at_ns is None else _around(at_ns, options.server, "")
    failure = kept.failure
    marked = _reported_places(failure, trace) if failure else []
    if marked and options.server is not None:
        marked = _on_server(marked, options.server)
    why = "The reported statement was not found" if marked else "The report marks no line"
    reason = (
        f"{why}, so this is shortly before the failure." if failure else "This is shortly before the end."
    )
    suspect = _suspect(failure) if failure and options.server is None else options.server
    servers = dict.fromkeys((suspect, options.server))
    return [*marked, *(each for server in servers for each in _around(_shortly_before(kept), server, reason))]


def _on_server(marked: list[StopSearch], server: int) -> list[StopSearch]:
    """For another server than the report's, --server keeps only the moment."""
    if marked[0].server in (None, server):
        return [replace(each, server=server) for each in marked]
    return _around(
        marked[0].at_ns,
        server,
        "This is the first statement that the server runs at or after the reported time.",
    )


def _shortly_before(kept: SavedFailure) -> int:
    failure = kept.failure  # a lab's own test may go on after its first complaint
    end_ns = failure.where.at_ns if failure and failure.where else round(kept.lab_seconds * SECOND)
    return max(0, end_ns - BEFORE_FAILURE_NS)


def _around(at_ns: int, server: int | None, reason: str) -> list[StopSearch]:
    """After a deadlock or a crash, a server runs no further statement."""
    last = f"This is the last statement that {'your code' if server is None else f'S{server}'} runs in this test."
    search = StopSearch(at_ns=at_ns, server=server, reason=reason)
    return [search, replace(search, looks_back=True, reason=last)]


def _reported_places(failure: Failure, trace: Path) -> list[StopSearch]:
    # Without the race detector, the run goes on after its failure.
    end_ns = failure.where.at_ns if failure.where and failure.kind == DATA_RACE else END_OF_RUN
    last_run = StopSearch(at_ns=end_ns, server=_suspect(failure), looks_back=True)
    if code := failure.code:
        marked = replace(
            last_run, file=code.file, line=code.line, reason="This is the statement that the report marks."
        )
        if moment := code.moment:
            marked = replace(marked, at_ns=moment.at_ns, server=moment.server, visit=moment.visit)
            return [marked, replace(marked, looks_back=False)]
        if code.basis is CodeBasis.CRASH:  # whoever ran the line last has crashed; it may be a clerk
            return [replace(marked, server=None)]
        if code.basis is CodeBasis.WAIT:
            return [marked]
        at_ns = _time_of_cause(failure, trace)
        return [replace(marked, at_ns=at_ns), replace(marked, at_ns=at_ns, looks_back=False)]
    if failure.explanation and (call := failure.explanation.call) and call.method:
        return _places_of_call(call, failure.explanation.waits)
    frames = (each for each in stack_frames(failure.details) if each.file.endswith(".go"))
    reason = "This line is in the report's stack. This is the last time that it runs."
    return [
        replace(last_run, file=each.file, line=int(each.line), reason=reason) for each in islice(frames, 3)
    ]


def _places_of_call(call: FailedCall, waits: tuple[ThreadPlace, ...]) -> list[StopSearch]:
    """Above Raft, a report names a clerk's call, and perhaps the line at which its handler waits."""
    arrival = StopSearch(at_ns=call.at_ns, server=call.server)
    reason = "The failed call's handler is about to wait here."
    handlers = [each for each in waits if each.is_handler and each.operation == call.operation]
    waiting = [replace(arrival, file=each.file, line=each.line, reason=reason) for each in handlers[:1]]
    begins = replace(arrival, function=call.method, reason="The request of the failed call has just arrived.")
    return [*waiting, begins, replace(begins, server=None)]  # a server without a Raft has no number


def _suspect(failure: Failure) -> int | None:
    return next(iter((failure.explanation.servers if failure.explanation else ()) or failure.servers), None)


def _time_of_cause(failure: Failure, trace: Path) -> int:
    """For a line without a moment, such as one that was found in the source."""
    explanation = failure.explanation
    if explanation and explanation.cause_ns is not None:
        return explanation.cause_ns
    if explanation and explanation.cause_line > 0 and trace.is_file():
        for event in islice(read_trace(trace), explanation.cause_line - 1, None):
            return event.at_ns
    return failure.where.at_ns if failure.where else END_OF_RUN
